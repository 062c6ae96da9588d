#include "share/share_machine.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <base/collections.h>
#include <base/log.h>

namespace dohle::coordinator {
namespace {

using protocol::ErrorCode;

// Wraps around like Java's int, so that no stored value overflows.
std::int32_t incremented(std::int32_t value) {
  return static_cast<std::int32_t>(static_cast<std::uint32_t>(value) + 1);
}

ShareState with_update(ShareState state, const ShareState& update) {
  if (update.start_offset != kUnsetStartOffset) state.start_offset = update.start_offset;
  if (update.leader_epoch != kNoLeaderEpoch.value()) state.leader_epoch = update.leader_epoch;
  state.delivery_complete_count = update.delivery_complete_count;
  append_state_batches(state.batches, update.batches);
  state.batches = merge_state_batches(std::move(state.batches), state.start_offset);
  return state;
}

}  // namespace

// In Kafka's order, which decides the error of a request with several faults.
template <typename Request>
std::optional<StateResult<Request>> ShareMachine::check(const SharePartitionKey& key, const Entry* entry,
                                                        Checks checks) const {
  const auto invalid = [&](std::string_view message) {
    return state_error<Request>(key.partition, ErrorCode::kInvalidRequest, message);
  };
  if (key.partition < 0) return invalid("The partition is negative.");
  if (checks.leader_epoch.value_or(0) < 0) return invalid("The leader epoch is negative.");
  if (checks.state_epoch.value_or(0) < 0) return invalid("The state epoch is negative.");
  if (entry == nullptr && checks.must_be_initialized) return invalid("The share partition is not initialized.");
  if (entry != nullptr && checks.leader_epoch && *checks.leader_epoch < entry->max_leader_epoch) {
    return state_error<Request>(key.partition, ErrorCode::kFencedLeaderEpoch);
  }
  if (entry != nullptr && checks.state_epoch && *checks.state_epoch < entry->max_state_epoch) {
    return state_error<Request>(key.partition, ErrorCode::kFencedStateEpoch);
  }
  const auto topic = metadata_.find_topic(key.topic_id);
  if (topic && key.partition < topic->partitions) return std::nullopt;
  return state_error<Request>(key.partition, ErrorCode::kUnknownTopicOrPartition);
}

StateResult<ShareMachine::Initialize> ShareMachine::decide(Turn& turn, const SharePartitionKey& key,
                                                           const StateInput<Initialize>& input) const {
  const Entry* entry = find_or_null(entries_, key);
  if (auto rejection = check<Initialize>(key, entry, {.state_epoch = input.state_epoch})) return *rejection;
  ShareState state;
  state.snapshot_epoch = entry == nullptr ? 0 : incremented(entry->state.snapshot_epoch);
  state.state_epoch = input.state_epoch;
  state.start_offset = input.start_offset;
  if (input.start_offset != kUnsetStartOffset) state.delivery_complete_count = 0;
  state.create_timestamp_ms = turn.wall_ms();
  state.write_timestamp_ms = turn.wall_ms();
  turn.add(share_snapshot_record(key, state));
  return {.partition = key.partition};
}

StateResult<ShareMachine::Read> ShareMachine::decide(Turn& turn, const SharePartitionKey& key,
                                                     const StateInput<Read>& input) const {
  const Entry* entry = find_or_null(entries_, key);
  const Checks checks{.leader_epoch = input.leader_epoch, .must_be_initialized = true};
  if (auto rejection = check<Read>(key, entry, checks)) return *rejection;
  const ShareState& state = entry->state;
  if (input.leader_epoch != entry->max_leader_epoch) {
    // Once this is committed, no earlier leader can change what the new one has read.
    ShareState update;
    update.leader_epoch = input.leader_epoch;
    update.start_offset = state.start_offset;
    update.delivery_complete_count = state.delivery_complete_count;
    turn.add(record_for(turn, key, *entry, std::move(update)));
  }
  StateResult<Read> result{.partition = key.partition};
  result.state_epoch = state.state_epoch;
  result.start_offset = state.start_offset;
  append_state_batches(result.state_batches, state.batches);
  return result;
}

StateResult<ShareMachine::Write> ShareMachine::decide(Turn& turn, const SharePartitionKey& key,
                                                      const StateInput<Write>& input) const {
  const Entry* entry = find_or_null(entries_, key);
  const Checks checks{
      .leader_epoch = input.leader_epoch, .state_epoch = input.state_epoch, .must_be_initialized = true};
  if (auto rejection = check<Write>(key, entry, checks)) return *rejection;
  const ShareState& state = entry->state;
  ShareState update;
  update.leader_epoch = state.leader_epoch;
  // Writes may arrive out of order. The count is relative to a start offset, and neither may go back.
  std::tie(update.start_offset, update.delivery_complete_count) =
      std::max(std::pair(input.start_offset, input.delivery_complete_count),
               std::pair(state.start_offset, state.delivery_complete_count));
  append_state_batches(update.batches, input.state_batches);
  turn.add(record_for(turn, key, *entry, std::move(update)));
  return {.partition = key.partition};
}

StateResult<ShareMachine::Delete> ShareMachine::decide(Turn& turn, const SharePartitionKey& key,
                                                       const StateInput<Delete>& /*input*/) const {
  const Entry* entry = find_or_null(entries_, key);
  if (auto rejection = check<Delete>(key, entry, {})) return *rejection;
  if (entry != nullptr) turn.add(share_tombstone_record(key));
  return {.partition = key.partition};
}

StateResult<ShareMachine::ReadSummary> ShareMachine::decide(Turn& /*turn*/, const SharePartitionKey& key,
                                                            const StateInput<ReadSummary>& /*input*/) const {
  const Entry* entry = find_or_null(entries_, key);
  if (auto rejection = check<ReadSummary>(key, entry, {})) return *rejection;
  const ShareState uninitialized;
  const ShareState& state = entry == nullptr ? uninitialized : entry->state;
  StateResult<ReadSummary> result{.partition = key.partition};
  result.state_epoch = state.state_epoch;
  result.leader_epoch = state.leader_epoch;
  result.start_offset = state.start_offset;
  result.delivery_complete_count = state.delivery_complete_count;
  return result;
}

std::optional<LogTruncation> ShareMachine::pending_truncation(const SharePartitionKey& key) const {
  const Entry* entry = find_or_null(entries_, key);
  const auto truncation = metadata_.truncation({TopicId{key.topic_id}, key.partition});
  if (entry == nullptr || !truncation) return std::nullopt;
  // A state that was initialized later refers to the new records.
  const bool predates =
      entry->max_leader_epoch < truncation->leader_epoch && entry->state.create_timestamp_ms <= truncation->at_ms;
  return predates ? truncation : std::nullopt;
}

void ShareMachine::truncate(Turn& turn, const SharePartitionKey& key, std::int64_t end) const {
  if (!pending_truncation(key)) return;
  const ShareState& state = entries_.at(key).state;
  ShareState snapshot = state;
  snapshot.start_offset = std::min(state.start_offset, end);
  std::erase_if(snapshot.batches, [end](const StateBatch& batch) { return batch.first_offset >= end; });
  for (StateBatch& batch : snapshot.batches) batch.last_offset = std::min(batch.last_offset, end - 1);
  if (snapshot == state) return;
  log::warn("coordinator", "Partition {} of topic {} has lost records; moving share group {} back to offset {}",
            key.partition, key.topic_id.to_string(), key.group_id, end);
  snapshot.snapshot_epoch = incremented(snapshot.snapshot_epoch);
  snapshot.delivery_complete_count = 0;
  turn.add(share_snapshot_record(key, snapshot));
}

std::vector<ShareProgress> ShareMachine::progress() const {
  std::vector<ShareProgress> out;
  for (const auto& [key, entry] : entries_) {
    if (entry.state.start_offset < 0) continue;
    out.push_back({key, entry.state.start_offset, std::max(entry.state.delivery_complete_count, 0)});
  }
  return out;
}

CoordinatorRecord ShareMachine::record_for(const Turn& turn, const SharePartitionKey& key, const Entry& entry,
                                           ShareState update) const {
  if (entry.updates < config_.updates_per_snapshot) {
    update.snapshot_epoch = entry.state.snapshot_epoch;
    update.batches = merge_state_batches(std::move(update.batches), update.start_offset);
    return share_update_record(key, update);
  }
  ShareState snapshot = with_update(entry.state, update);
  snapshot.snapshot_epoch = incremented(snapshot.snapshot_epoch);
  snapshot.create_timestamp_ms = turn.wall_ms();
  snapshot.write_timestamp_ms = turn.wall_ms();
  return share_snapshot_record(key, snapshot);
}

ShareMachine::Entry ShareMachine::replayed(const Entry* previous, ShareRecord::Type type, ShareState state,
                                           Offset offset) const {
  const bool is_update = type == ShareRecord::Type::kUpdate;
  Entry entry{.state = {},
              .max_leader_epoch = state.leader_epoch,
              .max_state_epoch = state.state_epoch,
              .updates = is_update ? 1 : 0,
              .first_needed = offset};
  // An update without an entry belongs to a pruned snapshot. A later snapshot or tombstone replaces the result.
  if (previous != nullptr) {
    entry.max_leader_epoch = std::max(entry.max_leader_epoch, previous->max_leader_epoch);
    entry.max_state_epoch = std::max(entry.max_state_epoch, previous->max_state_epoch);
    if (is_update) {
      entry.updates = incremented(previous->updates);
      entry.first_needed = previous->first_needed;
      state = with_update(previous->state, state);
    } else if (previous->updates < config_.updates_per_snapshot) {
      entry.updates = previous->updates;
    }
  }
  entry.state = std::move(state);
  return entry;
}

Result<> ShareMachine::replay(const ReplayedRecord& record, UndoLog& undo) {
  DOHLE_ASSIGN(auto decoded, decode_share_record(record.key, record.value));
  if (!decoded) return {};
  std::optional<Entry> next;
  if (decoded->type == ShareRecord::Type::kTombstone) {
    undo.assign(last_tombstone_, record.offset);
  } else {
    next = replayed(find_or_null(entries_, decoded->key), decoded->type, std::move(decoded->state), record.offset);
  }
  undo.put(entries_, std::move(decoded->key), std::move(next));
  return {};
}

Offset ShareMachine::first_needed_offset() const {
  std::optional<Offset> first;
  for (const auto& [key, entry] : entries_) first = std::min(first.value_or(entry.first_needed), entry.first_needed);
  return first.value_or(last_tombstone_);
}

void ShareMachine::remove_deleted_topics(Turn& turn) {
  if (deleted_topics_.empty()) return;
  turn.may_split();
  for (const auto& [key, entry] : entries_) {
    if (deleted_topics_.contains(key.topic_id)) turn.add(share_tombstone_record(key));
  }
  turn.on_outcome([this, topics = deleted_topics_](Turn& /*turn*/, ErrorCode error) {
    if (error != ErrorCode::kNone) return;
    for (const Uuid& topic : topics) deleted_topics_.erase(topic);
  });
}

// An idle share partition would otherwise keep the log from being pruned beyond its last snapshot.
void ShareMachine::snapshot_cold_partitions(Turn& turn) const {
  const auto is_cold_snapshot = [](const auto& pair) {
    return pair.second.state.create_timestamp_ms != pair.second.state.write_timestamp_ms;
  };
  // No share partition has had a regular snapshot since the last round, so another round would free little.
  if (std::ranges::all_of(entries_, is_cold_snapshot)) return;
  turn.may_split();
  for (const auto& [key, entry] : entries_) {
    if (entry.state.write_timestamp_ms > turn.wall_ms() - config_.cold_snapshot_interval_ms) continue;
    ShareState snapshot = entry.state;
    snapshot.snapshot_epoch = incremented(snapshot.snapshot_epoch);
    snapshot.write_timestamp_ms = turn.wall_ms();
    turn.add(share_snapshot_record(key, snapshot));
  }
}

void ShareMachine::on_loaded(Turn& turn) {
  schedule_periodic(turn, "cold snapshots", config_.cold_snapshot_interval_ms, [this](Turn& fired) {
    if (deleted_topics_.empty()) {
      snapshot_cold_partitions(fired);
    } else {
      remove_deleted_topics(fired);  // the first attempt failed
    }
  });
  schedule_periodic(turn, "pruning", config_.prune_interval_ms, [this](Turn& fired) {
    // The snapshots that make older records redundant may not be committed yet.
    fired.on_outcome([this, offset = first_needed_offset()](Turn& /*turn*/, ErrorCode error) {
      if (error == ErrorCode::kNone && offset > Offset(0)) prune_(offset);
    });
  });
  remove_deleted_topics(turn);
}

}  // namespace dohle::coordinator
