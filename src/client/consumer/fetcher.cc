#include "consumer/fetcher.h"

#include <algorithm>
#include <utility>

#include <base/log.h>
#include <fmt/core.h>

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {
constexpr std::int16_t kFirstFetchById = 13;
}

void Fetcher::set_partitions(const std::vector<TopicPartition>& partitions) {
  std::map<TopicPartition, State> kept;
  for (const auto& partition : partitions) {
    if (auto node = states_.extract(partition)) {
      kept.insert(std::move(node));
    } else {
      outdate(kept[partition]);
    }
  }
  states_ = std::move(kept);
  std::erase_if(recreated_, [this](const TopicPartition& partition) { return !has(partition); });
  seen_metadata_.reset();
}

void Fetcher::watch_topics(std::set<std::string> topics, bool may_create) {
  watched_topics_ = std::move(topics);
  may_create_topics_ = may_create;
  seen_metadata_.reset();
}

void Fetcher::outdate(State& state) {
  state.change = ++changes_;
  state.asking = false;
  state.fetching_from = kNoNode;
}

void Fetcher::drop_position(State& state) {
  state.position.reset();
  state.unvalidated = false;
  state.reset_to.reset();
  state.fetched.reset();
  outdate(state);
}

Fetcher::State* Fetcher::still(const Asked& asked) {
  const auto found = states_.find(asked.partition);
  return found == states_.end() || found->second.change != asked.change ? nullptr : &found->second;
}

const Fetcher::Asked* Fetcher::find(const std::vector<Asked>& asked, const TopicPartition& partition) {
  const auto found = std::ranges::lower_bound(asked, partition, {}, &Asked::partition);
  return found == asked.end() || found->partition != partition ? nullptr : &*found;
}

void Fetcher::seek(const TopicPartition& partition, std::int64_t offset, std::int32_t leader_epoch) {
  const auto found = states_.find(partition);
  if (found == states_.end()) return;
  notice_topic_id(partition, found->second);
  drop_position(found->second);
  found->second.position = ConsumerPosition{offset, leader_epoch};
  if (offset != found->second.uncommitted_start) found->second.uncommitted_start = 0;
  found->second.is_from_commit = false;
  found->second.obsolete_end = 0;
  found->second.unvalidated = leader_epoch >= 0 && found->second.leader_epoch > leader_epoch;
}

void Fetcher::seek_by(const TopicPartition& partition, std::int64_t timestamp) {
  const auto found = states_.find(partition);
  if (found == states_.end()) return;
  drop_position(found->second);
  found->second.is_from_commit = false;
  found->second.uncommitted_start = 0;
  found->second.reset_to = timestamp;
}

void Fetcher::rewind() {
  for (auto& [partition, state] : states_) {
    drop_position(state);
    state.not_before = {};
  }
}

std::size_t Fetcher::prefetched_bytes() const {
  constexpr std::size_t kDecompressorBytes = 1U << 20U;  // an estimate
  std::set<const std::uint8_t*> frames;
  std::size_t bytes = 0;
  for (const auto& [partition, state] : states_) {
    if (state.fetched && frames.insert(state.fetched->frame().data()).second) bytes += state.fetched->frame().size();
    if (state.fetched && state.is_partly_taken) bytes += kDecompressorBytes;
  }
  return bytes;
}

void Fetcher::give_back(const ConsumerPositions& unread) {
  notice_leaders();
  for (auto& [partition, state] : states_) {
    state.fetched.reset();
    outdate(state);
  }
  for (const auto& [partition, position] : unread) {
    if (!recreated_.contains(partition)) seek(partition, position.offset, position.leader_epoch);
  }
}

void Fetcher::set_paused(const TopicPartition& partition, bool paused) {
  if (const auto found = states_.find(partition); found != states_.end()) found->second.paused = paused;
}

std::vector<TopicPartition> Fetcher::paused() const {
  std::vector<TopicPartition> out;
  for (const auto& [partition, state] : states_) {
    if (state.paused) out.push_back(partition);
  }
  return out;
}

std::optional<ConsumerPosition> Fetcher::position(const TopicPartition& partition) const {
  const auto found = states_.find(partition);
  return found == states_.end() ? std::nullopt : found->second.position;
}

Offsets Fetcher::positions() const {
  Offsets out;
  for (const auto& [partition, state] : states_) {
    if (state.position) out[partition] = {state.position->offset, state.position->leader_epoch, ""};
  }
  return out;
}

void Fetcher::store_offset(const TopicPartition& partition, const CommittedOffset& offset) {
  states_.at(partition).stored = offset;
}

Offsets Fetcher::stored_offsets() const {
  Offsets out;
  for (const auto& [partition, state] : states_) {
    if (state.stored) out[partition] = *state.stored;
  }
  return out;
}

void Fetcher::note_committed(const Offsets& offsets) {
  for (const auto& [partition, committed] : offsets) {
    const auto found = states_.find(partition);
    if (found == states_.end()) continue;
    found->second.uncommitted_start = 0;
    auto& stored = found->second.stored;
    if (stored && stored->offset <= committed.offset) stored.reset();
  }
}

std::optional<std::int64_t> Fetcher::lag(const TopicPartition& partition) const {
  const auto found = states_.find(partition);
  if (found == states_.end() || !found->second.end_offset || !found->second.position) return std::nullopt;
  return *found->second.end_offset - found->second.position->offset;
}

Uuid Fetcher::topic_id(const TopicPartition& partition) const {
  const auto found = states_.find(partition);
  return found == states_.end() ? Uuid{} : found->second.topic_id;
}

void Fetcher::remove_obsolete(Offsets& offsets) {
  notice_leaders();
  std::erase_if(offsets, [this](const auto& entry) {
    const auto found = states_.find(entry.first);
    if (found == states_.end()) return false;
    const State& state = found->second;
    const std::int64_t offset = entry.second.offset;
    return offset > (state.position ? state.position->offset : 0) && offset <= state.obsolete_end;
  });
}

void Fetcher::request_end_offset(const TopicPartition& partition) {
  if (const auto found = states_.find(partition); found != states_.end()) found->second.wants_end_offset = true;
}

void Fetcher::work() {
  if (stopped_) return;
  notice_leaders();
  find_positions();
  send_fetches();
  if (wants_refresh_ || cluster_.metadata_is_old()) refresh_metadata();
}

void Fetcher::back_off(State& state, std::int64_t delay_ms) {
  state.not_before = cluster_.now() + std::chrono::milliseconds(delay_ms);
}

// An error of one partition: another leader may do better, unless the caller has to.
void Fetcher::raise(const TopicPartition& partition, ErrorCode code) {
  if (code == ErrorCode::kTopicAuthorizationFailed || code == ErrorCode::kCorruptMessage) {
    error_ = KafkaError{
        code, fmt::format("Fetching {}-{}: {}", partition.topic, partition.partition, protocol::message(code))};
    return;
  }
  wants_refresh_ = true;
  const bool is_routine = protocol::is_retriable(code) && code != ErrorCode::kKafkaStorageError;
  if (is_routine || std::exchange(states_.at(partition).logged_error, code) == code) return;
  log::warn("client", "Fetching {}-{} failed, and is retried: {}", partition.topic, partition.partition,
            protocol::message(code));
}

// --- fetching

// The leader, or for a while the replica it named as closer (KIP-392).
std::int32_t Fetcher::node_for(State& state, const PartitionInfo& info) const {
  const bool elsewhere = state.read_replica != kNoNode && cluster_.now() < state.read_replica_until &&
                         cluster_.metadata().nodes.contains(state.read_replica) &&
                         std::ranges::find(info.offline, state.read_replica) == info.offline.end();
  if (!elsewhere) state.read_replica = kNoNode;
  return elsewhere ? state.read_replica : cluster_.metadata().leader_of(info);
}

std::map<std::int32_t, Fetcher::Round> Fetcher::rounds() {
  std::map<std::int32_t, Round> out;
  const auto now = cluster_.now();
  for (auto& [partition, state] : states_) {
    if (!state.position || state.unvalidated || state.paused || state.fetching_from != kNoNode) continue;
    const PartitionInfo* info = cluster_.metadata().partition(partition.topic, partition.partition);
    const std::int32_t node = info == nullptr ? kNoNode : node_for(state, *info);
    if (node == kNoNode) wants_refresh_ = true;
    if (node == kNoNode || busy_nodes_.contains(node)) continue;
    Round& round = out[node];
    if (state.fetched) {
      round.holds_records = true;
    } else if (state.not_before <= now) {
      const bool behind = state.brought_some && state.end_offset && *state.end_offset > state.position->offset;
      const Asked asked{partition, state.position->offset, state.change, info->leader_epoch};
      (behind ? round.behind : round.rested).push_back(asked);
    }
  }
  return out;
}

// A node answers one fetch at a time, and waits with it while there is nothing new. It is let wait only when all of its
// records have been taken, or else a partition that lags would wait with those that do not. Meanwhile what is known to
// be there is fetched ahead, and every fetch.max.wait.ms the others are looked at.
void Fetcher::send_fetches() {
  const auto now = cluster_.now();
  for (auto& [node, round] : rounds()) {
    auto& all_not_before = all_asked_not_before_[node];
    std::vector<Asked> asked = std::move(round.behind);
    if (!round.holds_records || now >= all_not_before) {
      asked.insert(asked.end(), round.rested.begin(), round.rested.end());
      std::ranges::sort(asked, {}, &Asked::partition);
      all_not_before = now + std::chrono::milliseconds(config_.fetch_max_wait_ms);
    }
    if (asked.empty()) continue;
    busy_nodes_.insert(node);
    for (const auto& one : asked) states_.at(one.partition).fetching_from = node;
    runtime::spawn(fetch(node, std::move(asked), !round.holds_records));
  }
}

protocol::FetchRequest Fetcher::fetch_request(std::vector<Asked> asked, bool by_id, bool waits) const {
  // Whoever was read last comes last, so that no partition starves behind a large one.
  const auto after =
      std::ranges::find_if(asked, [this](const Asked& one) { return last_taken_ && *last_taken_ < one.partition; });
  std::rotate(asked.begin(), after, asked.end());
  protocol::FetchRequest request;
  request.max_wait_ms = waits ? static_cast<std::int32_t>(config_.fetch_max_wait_ms) : 0;
  request.min_bytes = waits ? config_.fetch_min_bytes : 0;
  request.max_bytes = config_.fetch_max_bytes;
  request.isolation_level = static_cast<std::int8_t>(config_.isolation_level);
  request.rack_id = Text(cluster_.config().client_rack);
  for (const auto& one : asked) {
    auto& topic = topic_entry(request.topics, one.partition.topic);
    if (by_id && topic.partitions.empty()) topic.topic_id = cluster_.metadata().topic(one.partition.topic)->id;
    auto& partition = topic.partitions.emplace_back();
    partition.partition = one.partition.partition;
    partition.current_leader_epoch = one.leader_epoch;
    partition.fetch_offset = one.offset;
    partition.partition_max_bytes = config_.max_partition_fetch_bytes;
  }
  return request;
}

Task<Answer<Reply<protocol::FetchResponse>>> Fetcher::ask(std::int32_t node, const std::vector<Asked>& asked,
                                                          bool waits) {
  DOHLE_CO_ASSIGN(const auto range, co_await cluster_.versions(node, protocol::FetchRequest::kApiKey));
  const auto has_id = [this](const Asked& one) { return !cluster_.metadata().topic_id(one.partition.topic).is_zero(); };
  const bool by_id = range && range->max >= kFirstFetchById && std::ranges::all_of(asked, has_id);
  CallOptions options;
  options.max_version = by_id ? std::int16_t{32767} : static_cast<std::int16_t>(kFirstFetchById - 1);
  options.timeout_ms = std::max(cluster_.config().request_timeout_ms, config_.fetch_max_wait_ms);
  auto request = fetch_request(asked, by_id, waits);
  options.long_poll_ms = request.max_wait_ms;
  // A fetch ahead names few partitions: the session, which has them all, stays as it is.
  const bool in_session = waits && range && range->max >= FetchSession::kFirstVersion;
  if (in_session) sessions_[node].shorten(request);
  auto reply = co_await cluster_.send(node, std::move(request), options);
  if (in_session && reply) sessions_[node].take_answer(reply->body);
  if (in_session && !reply) sessions_[node].lose_answer();
  co_return reply;
}

Task<void> Fetcher::fetch(std::int32_t node, std::vector<Asked> asked, bool waits) {
  const auto pass = gate_.enter();
  const runtime::MonotonicTime sent = cluster_.now();
  const auto reply = co_await ask(node, asked, waits);
  if (reply) {
    counts_.latency_ms.add(std::chrono::duration<double, std::milli>(cluster_.now() - sent).count());
    counts_.fetch_bytes.add(static_cast<double>(reply->frame.size()));
  }
  busy_nodes_.erase(node);
  const ErrorCode code = reply ? protocol::error_code_from(reply->body.error_code) : reply.error().code;
  for (const auto& one : asked) {
    if (State* state = still(one)) {
      state->fetching_from = kNoNode;
      state->was_omitted = code == ErrorCode::kNone;  // until take_answer() finds it in the response
    }
  }
  if (code == ErrorCode::kNone) {
    take_answers(asked, *reply);
  } else if (!FetchSession::is_outdated(code)) {
    wants_refresh_ = true;
    for (const auto& one : asked) {
      if (State* state = still(one)) back_off(*state, cluster_.config().retry_backoff_ms);
    }
    // A node that has left the metadata is no error: its partitions have other leaders.
    if (!protocol::is_retriable(code) && code != ErrorCode::kBrokerNotAvailable) {
      error_ = reply ? KafkaError{code, std::string(protocol::message(code))} : reply.error();
    }
  }
  wake_();
}

void Fetcher::take_answers(const std::vector<Asked>& asked, const Reply<protocol::FetchResponse>& reply) {
  notice_leaders();
  cluster_.learn_nodes(reply->node_endpoints);
  for (const auto& topic : reply->responses) {
    const TopicInfo* known = topic.topic_id == Uuid{} ? nullptr : cluster_.metadata().topic(topic.topic_id);
    const std::string name = known != nullptr ? known->name : topic.topic.str();
    for (const auto& answer : topic.partitions) {
      const TopicPartition partition{name, answer.partition_index};
      if (const Asked* one = find(asked, partition)) take_answer(*one, reply.frame, answer);
      if (answer.error_code != 0) {
        cluster_.learn_leader(partition, answer.current_leader.leader_id, answer.current_leader.leader_epoch);
      }
    }
  }
}

void Fetcher::take_answer(const Asked& asked, const Slice& frame,
                          const protocol::FetchResponse::PartitionData& answer) {
  State* const current = still(asked);
  if (current == nullptr) return;
  State& state = *current;
  state.was_omitted = false;
  state.brought_some = false;
  if (const ErrorCode code = protocol::error_code_from(answer.error_code); code != ErrorCode::kNone) {
    take_fetch_error(state, asked, code);
    return;
  }
  state.is_from_commit = false;
  state.logged_error = ErrorCode::kNone;
  if (answer.preferred_read_replica != kNoNode) {
    state.read_replica = answer.preferred_read_replica;
    state.read_replica_until = cluster_.now() + std::chrono::milliseconds(cluster_.config().metadata_max_age_ms);
  }
  const bool committed = config_.isolation_level == IsolationLevel::kReadCommitted;
  state.end_offset = committed ? answer.last_stable_offset : answer.high_watermark;
  const Bytes bytes = answer.records ? answer.records->bytes() : Bytes{};
  if (bytes.empty()) return;
  state.brought_some = true;
  if (observer_) observer_(asked.partition, bytes);
  std::vector<AbortedTransaction> aborted;
  if (answer.aborted_transactions) {
    for (const auto& one : *answer.aborted_transactions) aborted.push_back({one.producer_id, one.first_offset});
  }
  state.is_partly_taken = false;
  state.fetched = std::make_unique<FetchedRecords>(asked.partition, frame, bytes, asked.offset, std::move(aborted),
                                                   config_.isolation_level, config_.check_crcs);
}

void Fetcher::take_fetch_error(State& state, const Asked& asked, ErrorCode code) {
  if (code != ErrorCode::kOffsetOutOfRange) {
    state.read_replica = kNoNode;
    back_off(state, cluster_.config().retry_backoff_ms);
    raise(asked.partition, code);
  } else if (state.read_replica != kNoNode) {
    state.read_replica = kNoNode;  // a follower may not have it yet
  } else if (config_.auto_offset_reset == OffsetReset::kNone) {
    error_ = KafkaError{code,
                        fmt::format("Fetch position {} is out of range for partition {}-{}, and no reset policy is set",
                                    asked.offset, asked.partition.topic, asked.partition.partition)};
  } else {
    log::warn("client", "Fetch position {} is out of range for partition {}-{}; resetting it {}", asked.offset,
              asked.partition.topic, asked.partition.partition,
              config_.auto_offset_reset == OffsetReset::kDefault ? "to the log start" : "by auto.offset.reset");
    seek_by(asked.partition, kByPolicy);
  }
}

void Fetcher::advance(State& state) {
  state.position->offset = state.fetched->position();
  if (state.fetched->leader_epoch() >= 0) state.position->leader_epoch = state.fetched->leader_epoch();
}

Answer<> Fetcher::take(ConsumerRecords& out) {
  notice_leaders();
  // From where the last call stopped, round.
  std::vector<TopicPartition> ready;
  for (const auto& [partition, state] : states_) {
    if (state.fetched && !state.paused && !state.unvalidated) ready.push_back(partition);
  }
  const auto after =
      std::ranges::find_if(ready, [this](const auto& partition) { return last_taken_ && *last_taken_ < partition; });
  std::rotate(ready.begin(), after, ready.end());
  // Taking turns within fetches would keep a decompressor for each partition.
  if (config_.max_poll_bytes && !ready.empty() && states_.at(ready.back()).is_partly_taken) {
    std::rotate(ready.begin(), ready.end() - 1, ready.end());
  }
  Answer<> taken;
  const std::size_t max_bytes = config_.max_poll_bytes.value_or(kMaxPollBytes);
  for (const auto& partition : ready) {
    if (!taken || out.size() >= config_.max_poll_records || out.bytes() >= max_bytes) break;
    State& state = states_.at(partition);
    out.begin_partition(*state.position);
    taken = state.fetched->take(config_.max_poll_records - out.size(), out, max_bytes);
    state.is_partly_taken = true;
    advance(state);
    last_taken_ = partition;
    if (!taken || state.fetched->exhausted()) state.fetched.reset();
  }
  if (out.empty()) return taken;
  if (!taken) error_ = taken.error();  // what came before it is given first
  counts_.records += out.size();
  counts_.bytes += out.bytes();
  return {};
}

Answer<> Fetcher::take(std::vector<FetchedBatches>& out) {
  notice_leaders();
  for (auto& [partition, state] : states_) {
    if (!state.fetched || state.paused || state.unvalidated) continue;
    FetchedBatches taken{.partition = partition, .from = state.fetched->position(), .to = {}, .batches = {}};
    const Answer<> outcome = state.fetched->take_batches(taken.batches, taken.marker_times);
    advance(state);
    state.fetched.reset();
    taken.to = *state.position;
    if (taken.to.offset > taken.from) {
      out.push_back(std::move(taken));
    }
    if (outcome) continue;
    if (out.empty()) return outcome;
    error_ = outcome.error();  // what came before it is returned first
  }
  // The next fetch begins after the last partition that this one had room for, in the order of its request.
  const auto after = std::ranges::find_if(out, [this](const auto& one) { return last_taken_ < one.partition; });
  if (!out.empty()) last_taken_ = (after == out.begin() ? out.back() : *(after - 1)).partition;
  return {};
}

// --- metadata

bool Fetcher::knows_topics() const {
  const auto is_known = [this](const std::string& name) {
    const TopicInfo* topic = cluster_.metadata().topic(name);
    return topic != nullptr && topic->error == ErrorCode::kNone;
  };
  return std::ranges::all_of(watched_topics_, is_known) &&
         std::ranges::all_of(states_, [&](const auto& state) { return is_known(state.first.topic); });
}

bool Fetcher::knows_leaders() const {
  const auto has_leader = [this](const auto& state) { return cluster_.metadata().leader_of(state.first) != kNoNode; };
  return std::ranges::all_of(states_, has_leader);
}

void Fetcher::refresh_metadata() {
  if (refreshing_ || cluster_.now() < refresh_not_before_) return;
  std::set<std::string> topics = watched_topics_;
  for (const auto& [partition, state] : states_) topics.insert(partition.topic);
  if (topics.empty()) return;
  refreshing_ = true;
  wants_refresh_ = false;
  runtime::spawn(refresh({topics.begin(), topics.end()}));
}

Task<void> Fetcher::refresh(std::vector<std::string> topics) {
  const auto pass = gate_.enter();
  const bool may_create = may_create_topics_ && config_.allow_auto_create_topics;
  const auto refreshed = co_await cluster_.refresh_metadata(topics, may_create);
  refreshing_ = false;
  if (refreshed) refreshed_topics_ = std::move(topics);
  if (!refreshed && refreshed.error().is_authentication_failure()) error_ = refreshed.error();
  if (!refreshed && refreshed.error().code == ErrorCode::kUnsupportedVersion) error_ = refreshed.error();
  // A topic that does not exist yet, or a partition without a leader, is asked for again, less and less often.
  const bool complete = refreshed && knows_topics() && knows_leaders();
  if (complete) refresh_backoff_.reset();
  if (!complete) wants_refresh_ = true;
  const std::int64_t pause_ms = complete ? cluster_.config().retry_backoff_ms : refresh_backoff_.next_ms();
  refresh_not_before_ = cluster_.now() + std::chrono::milliseconds(pause_ms);
  wake_();
}

Task<void> Fetcher::stop() {
  stopped_ = true;
  states_.clear();
  co_await starts_.stop();
  co_await gate_.wait_empty();
}

}  // namespace dohle::client
