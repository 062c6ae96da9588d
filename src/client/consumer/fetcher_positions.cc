// Where a consumer's partitions begin, and whether their positions still hold after a change of leader.
#include <algorithm>
#include <utility>

#include <base/log.h>
#include <fmt/core.h>
#include <protocol/messages/list_offsets_request.h>
#include <protocol/messages/offset_fetch_request.h>
#include <protocol/messages/offset_for_leader_epoch_request.h>

#include "consumer/fetcher.h"

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr std::int32_t kConsumerReplicaId = -1;
constexpr std::int16_t kFirstEndOffsetsForConsumers = 3;
constexpr std::int16_t kFirstFetchOfAllOffsets = 2;
constexpr std::int16_t kLastFetchOfOneGroup = 7;

}  // namespace

// A new leader's log may be shorter than the old one's: what was read from the old one is checked against it.
void Fetcher::notice_leaders() {
  const ClusterMetadata& metadata = cluster_.metadata();
  if (seen_metadata_ == metadata.updates) return;
  seen_metadata_ = metadata.updates;
  if (!knows_topics()) wants_refresh_ = true;
  for (auto& [partition, state] : states_) {
    notice_topic_id(partition, state);
    const PartitionInfo* info = metadata.partition(partition.topic, partition.partition);
    if (info == nullptr || info->leader == kNoNode || info->leader_epoch == state.leader_epoch) continue;
    outdate(state);  // the old leader need not be waited for
    state.leader_epoch = info->leader_epoch;
    state.read_replica = kNoNode;
    state.not_before = {};
    state.unvalidated = info->leader_epoch >= 0 && state.position && state.position->leader_epoch >= 0;
  }
}

// A position means nothing in a topic that was deleted and created again. All records of the new topic are unread.
void Fetcher::notice_topic_id(const TopicPartition& partition, State& state) {
  const TopicInfo* topic = cluster_.metadata().topic(partition.topic);
  if (topic == nullptr || topic->error != ErrorCode::kNone || topic->id.is_zero() || topic->id == state.topic_id) return;
  if (std::exchange(state.topic_id, topic->id).is_zero()) return;
  recreated_.insert(partition);
  outdate(state);
  state.fetched.reset();
  state.end_offset.reset();
  state.stored.reset();
  state.leader_epoch = -1;
  state.unvalidated = false;
  if (!state.position) return;
  state.position->leader_epoch = -1;
  state.obsolete_end = state.position->offset;
  if (state.obsolete_end == 0) return;
  state.position.reset();
  // It may be the old metadata that was out of date, and not the committed offset, which is requested again.
  if (std::exchange(state.is_from_commit, false)) return;
  const std::string what = fmt::format("Topic {} was re-created, so position {} of partition {} is no longer valid",
                                       partition.topic, state.obsolete_end, partition.partition);
  if (config_.auto_offset_reset == OffsetReset::kNone) {
    error_ = KafkaError{ErrorCode::kOffsetOutOfRange, what + ", and no reset policy is set"};
    return;
  }
  log::warn("client", "{}; reading it from the beginning", what);
  state.reset_to = kEarliestTimestamp;
}

void Fetcher::find_positions() {
  std::vector<Asked> uncommitted;
  std::vector<std::string> unknown_starts;
  std::map<std::int32_t, std::vector<Asked>> to_list;
  std::map<std::int32_t, std::vector<Asked>> moved;
  for (auto& [partition, state] : states_) {
    const bool has_valid_position = state.position && !state.unvalidated;
    if (state.asking || (has_valid_position && !state.needs_end_offset())) continue;
    if (state.not_before > cluster_.now()) continue;
    if (!state.position && !state.reset_to) {
      if (config_.group_id) {
        uncommitted.push_back({partition, 0, state.change});
        continue;
      }
      if (!begin_by_policy(partition, state)) continue;
    }
    if (state.reset_to == kByGroup && !begin_by_group(partition, state)) {
      if (!state.position) unknown_starts.push_back(partition.topic);
      continue;
    }
    const std::int32_t leader = cluster_.metadata().leader_of(partition);
    if (leader == kNoNode) {
      wants_refresh_ = true;
      continue;
    }
    state.asking = true;
    if (has_valid_position) {
      to_list[leader].push_back({partition, kLatestTimestamp, state.change});
    } else if (state.position) {
      moved[leader].push_back({partition, state.position->offset, state.change});
    } else {
      to_list[leader].push_back({partition, *state.reset_to, state.change});
    }
  }
  if (!uncommitted.empty() && !finding_committed_) {
    finding_committed_ = true;
    runtime::spawn(find_committed(std::move(uncommitted)));
  }
  starts_.request(unknown_starts);
  for (auto& [leader, asked] : to_list) runtime::spawn(list_offsets(leader, std::move(asked)));
  for (auto& [leader, asked] : moved) runtime::spawn(validate(leader, std::move(asked)));
}

// False when auto.offset.reset leaves it to the caller.
bool Fetcher::begin_by_policy(const TopicPartition& partition, State& state) {
  if (config_.auto_offset_reset == OffsetReset::kNone) {
    if (error_) return false;  // it may say why there is no position
    error_ = KafkaError{
        ErrorCode::kOffsetOutOfRange,
        fmt::format("Undefined offset with no reset policy for partition {}-{}", partition.topic, partition.partition)};
    back_off(state, cluster_.config().retry_backoff_ms);
    return false;
  }
  state.reset_to = kByPolicy;
  if (config_.auto_offset_reset == OffsetReset::kDefault) {
    state.reset_to = config_.group_id ? kByGroup : kLatestTimestamp;
  }
  return true;
}

void Fetcher::request_starts(const std::vector<std::string>& topics) {
  if (config_.auto_offset_reset == OffsetReset::kDefault) starts_.request(topics);
}

// Returns whether the leader has to be asked for the position.
bool Fetcher::begin_by_group(const TopicPartition& partition, State& state) {
  const auto start = starts_.find(partition);
  if (!start) {
    back_off(state, cluster_.config().retry_backoff_ms);
    return false;
  }
  state.reset_to = start;
  state.uncommitted_start = *start;
  if (*start < 0) return true;
  state.reset_to.reset();
  state.position = ConsumerPosition{.offset = *start};
  return false;
}

Offsets Fetcher::uncommitted_starts() const {
  Offsets offsets;
  for (const auto& [partition, state] : states_) {
    if (state.uncommitted_start <= 0 || !state.position || state.position->offset != state.uncommitted_start) continue;
    offsets[partition] = {state.uncommitted_start, -1, ""};
  }
  return offsets;
}

// One attempt, so that an unreachable coordinator does not delay a close.
Task<bool> Fetcher::has_lost_starts() {
  const auto coordinator = co_await cluster_.coordinator(CoordinatorType::kGroup, *config_.group_id);
  if (!coordinator) co_return false;
  protocol::OffsetFetchRequest request;
  request.group_id = Text(*config_.group_id);
  request.topics.reset();
  const auto reply = co_await cluster_.send(*coordinator, std::move(request),
                                            {.min_version = kFirstFetchOfAllOffsets, .max_version = kLastFetchOfOneGroup});
  if (!reply || reply->body.error_code != 0) {
    cluster_.forget_coordinator(CoordinatorType::kGroup, *config_.group_id);
    co_return false;
  }
  std::set<std::string> topics;
  for (const auto& topic : reply->body.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.committed_offset < 0) continue;
      topics.insert(topic.name.str());
      const auto found = states_.find({topic.name.str(), partition.partition_index});
      if (found != states_.end()) found->second.uncommitted_start = 0;
    }
  }
  co_return std::ranges::any_of(uncommitted_starts(), [&](const auto& one) { return topics.contains(one.first.topic); });
}

std::int64_t Fetcher::timestamp_of(std::int64_t reset_to) const {
  if (reset_to != kByPolicy) return reset_to;
  if (config_.auto_offset_reset == OffsetReset::kLatest) return kLatestTimestamp;
  if (config_.auto_offset_reset != OffsetReset::kByDuration) return kEarliestTimestamp;
  const std::int64_t now_ms = cluster_.shard().clock().wall_ms();
  return now_ms - std::min(config_.auto_offset_reset_duration_ms, now_ms);
}

Task<void> Fetcher::find_committed(std::vector<Asked> asked) {
  const auto pass = gate_.enter();
  // Where a transaction may still commit other offsets, its end is waited for, whatever the isolation level.
  const auto offsets = co_await admin_.list_group_offsets(*config_.group_id, to_vector(asked, &Asked::partition), true);
  finding_committed_ = false;
  if (!offsets && !offsets.error().is_retriable()) error_ = offsets.error();
  for (const auto& one : asked) {
    State* const state = still(one);
    if (state == nullptr || state->position || state->reset_to) continue;
    const Answer<CommittedOffset>* committed = offsets ? find_or_null(*offsets, one.partition) : nullptr;
    if (committed == nullptr || !*committed) {
      back_off(*state, cluster_.config().retry_backoff_ms);
      if (committed != nullptr && !committed->error().is_retriable()) error_ = committed->error();
    } else if ((*committed)->offset >= 0) {
      state->position = ConsumerPosition{(*committed)->offset, (*committed)->leader_epoch};
      state->unvalidated = state->position->leader_epoch >= 0;
      state->is_from_commit = true;
    } else {
      (void)begin_by_policy(one.partition, *state);
    }
  }
  wake_();
}

// What has no answer is asked again in a while.
void Fetcher::end_question(const std::vector<Asked>& asked, const std::optional<KafkaError>& error) {
  for (const auto& one : asked) {
    State* state = still(one);
    if (state == nullptr) continue;
    state->asking = false;
    back_off(*state, cluster_.config().retry_backoff_ms);
  }
  if (!error) return;
  wants_refresh_ = true;
  if (!error->is_retriable() && error->code != ErrorCode::kBrokerNotAvailable) error_ = *error;
}

// --- by time, or by policy

Task<void> Fetcher::list_offsets(std::int32_t leader, std::vector<Asked> asked) {
  const auto pass = gate_.enter();
  protocol::ListOffsetsRequest request;
  request.replica_id = kConsumerReplicaId;
  request.isolation_level = static_cast<std::int8_t>(config_.isolation_level);
  request.timeout_ms = static_cast<std::int32_t>(cluster_.config().request_timeout_ms);
  for (const auto& one : asked) {
    auto& partition = topic_entry(request.topics, one.partition.topic).partitions.emplace_back();
    partition.partition_index = one.partition.partition;
    partition.current_leader_epoch = states_.at(one.partition).leader_epoch;
    partition.timestamp = timestamp_of(one.offset);
  }
  const auto reply = co_await cluster_.send(leader, std::move(request));
  end_question(asked, reply ? std::nullopt : std::optional(reply.error()));
  if (reply) {
    for (const auto& topic : reply->body.topics) {
      for (const auto& answer : topic.partitions) {
        const Asked* one = find(asked, {topic.name.str(), answer.partition_index});
        if (one != nullptr) take_listed(*one, answer);
      }
    }
  }
  wake_();
}

void Fetcher::take_listed(const Asked& asked,
                          const protocol::ListOffsetsResponse::ListOffsetsPartitionResponse& answer) {
  State* state = still(asked);
  if (state == nullptr) return;
  if (answer.error_code != 0) return raise(asked.partition, protocol::error_code_from(answer.error_code));
  if (answer.offset < 0) return back_off(*state, cluster_.config().retry_backoff_max_ms);  // nothing is so new yet
  state->not_before = {};
  if (state->position) {  // the request was for the end offset, which a fetch may have provided meanwhile
    if (!state->end_offset) state->end_offset = answer.offset;
    return;
  }
  state->position = ConsumerPosition{answer.offset, answer.leader_epoch};
  if (state->uncommitted_start == kLatestTimestamp) state->uncommitted_start = answer.offset;
  state->reset_to.reset();
  state->unvalidated = false;
}

// --- after a change of leader

Task<void> Fetcher::validate(std::int32_t leader, std::vector<Asked> asked) {
  const auto pass = gate_.enter();
  protocol::OffsetForLeaderEpochRequest request;
  request.replica_id = kConsumerReplicaId;
  for (const auto& one : asked) {
    const State* state = still(one);
    if (state == nullptr) continue;
    auto& partition = topic_entry(request.topics, one.partition.topic).partitions.emplace_back();
    partition.partition = one.partition.partition;
    partition.current_leader_epoch = state->leader_epoch;
    partition.leader_epoch = state->position->leader_epoch;
  }
  const auto reply = co_await cluster_.send(leader, std::move(request), {.min_version = kFirstEndOffsetsForConsumers});
  if (!reply && reply.error().code == ErrorCode::kUnsupportedVersion) {
    // An old node cannot say: its offsets are taken as they are.
    for (const auto& one : asked) {
      if (State* state = still(one)) state->asking = state->unvalidated = false;
    }
    co_return wake_();
  }
  end_question(asked, reply ? std::nullopt : std::optional(reply.error()));
  if (reply) {
    for (const auto& topic : reply->body.topics) {
      for (const auto& answer : topic.partitions) {
        const Asked* one = find(asked, {topic.topic.str(), answer.partition});
        if (one != nullptr) take_end_offset(*one, answer);
      }
    }
  }
  wake_();
}

// Where the epoch of the position ends in the new leader's log. What lies behind was never there, or is lost.
void Fetcher::take_end_offset(const Asked& asked,
                              const protocol::OffsetForLeaderEpochResponse::EpochEndOffset& answer) {
  State* state = still(asked);
  if (state == nullptr) return;
  if (answer.error_code != 0) return raise(asked.partition, protocol::error_code_from(answer.error_code));
  const bool known = answer.end_offset >= 0 && answer.leader_epoch >= 0;
  if (known && answer.end_offset >= asked.offset) {
    state->unvalidated = false;
    state->not_before = {};
    return;
  }
  const std::string what =
      fmt::format("The log of {}-{} was truncated below the position {}{}",
                  asked.partition.topic, asked.partition.partition,
                  asked.offset, known ? fmt::format(", to {}", answer.end_offset) : "");
  if (config_.auto_offset_reset == OffsetReset::kNone) {
    error_ = KafkaError{ErrorCode::kOffsetOutOfRange, what + ", and no reset policy is set"};
    return;
  }
  log::warn("client", "{}", what);
  drop_position(*state);
  state->not_before = {};
  if (known) {
    state->position = ConsumerPosition{answer.end_offset, answer.leader_epoch};
  } else {
    state->reset_to = kByPolicy;
  }
}

}  // namespace dohle::client
