#include "runtime/sink_positions.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include <base/collections.h>

#include "api/source_identity.h"
#include "data/json_members.h"
#include "runtime/first_of_partitions.h"

namespace dohle::connect {
namespace {

// An entry has at most one note: "gap", "truncation" or "acknowledged".
Value with_note(const Value& entry, std::string_view name, Value note) {
  return object({{kSourceIdentity, entry.text_at(kSourceIdentity)}, {name, std::move(note)}});
}

// A single offset is usually the transaction marker after the last record.
bool is_jump(std::int64_t expected, std::int64_t actual) { return expected >= 0 && actual - expected > 1; }

}  // namespace

Value acknowledged_entry(const Value& entry) { return with_note(entry, "acknowledged", true); }

Error gap_error(const std::string& gap) {
  return source_changed(gap + " (consumer.override.auto.offset.reset=earliest skips every such gap)");
}

Result<> SinkPositions::verify(const ConsumerLag& lag, RecordSpan records) {
  FirstOffsets doubtful;
  for (const kafka::ConsumerRecord* first : first_of_partitions(records)) {
    kafka::TopicPartition partition{std::string(first->topic), first->partition};
    const auto known = states_.find(partition);
    if (known != states_.end() && known->second.has_records && first->offset >= known->second.next) continue;
    doubtful.try_emplace(std::move(partition), first->offset);
  }
  for (const kafka::TopicPartition& partition : lag.partitions) {
    if (!states_.contains(partition)) doubtful.try_emplace(partition);
  }
  if (!doubtful.empty()) DOHLE_TRY(verify_with_brokers(doubtful));
  DOHLE_TRY(check_jumps(first_jumps(records)));
  return {};
}

PartitionOffsets SinkPositions::skip_empty_offsets() {
  Jumps jumps;
  for (const auto& [partition, position] : consumer_.idle_positions()) {
    const State* state = find_or_null(states_, partition);
    if (state != nullptr && is_jump(state->next, position)) jumps[partition] = {state->next, position};
  }
  PartitionOffsets skipped = check_jumps(jumps).value_or(PartitionOffsets());
  for (const auto& [partition, position] : skipped) advance(partition, position);
  return skipped;
}

SinkPositions::Jumps SinkPositions::first_jumps(RecordSpan records) const {
  Jumps out;
  PartitionOffsets expected;
  auto current = expected.end();
  for (std::size_t i = 0; i < records.size(); ++i) {
    const kafka::ConsumerRecord& record = records[i];
    if (starts_partition(records, i)) {
      const auto [at, is_new] = expected.try_emplace({std::string(record.topic), record.partition});
      if (is_new) at->second = states_.at(at->first).next;
      current = at;
    }
    if (is_jump(current->second, record.offset)) out.try_emplace(current->first, current->second, record.offset);
    current->second = record.offset + 1;
  }
  return out;
}

// Compaction and transactions cause jumps too, but above the log start offset.
Result<PartitionOffsets> SinkPositions::check_jumps(const Jumps& jumps) {
  PartitionOffsets harmless;
  if (jumps.empty()) return harmless;
  DOHLE_ASSIGN(const PartitionOffsets starts, consumer_.log_starts(map_keys(jumps)));
  for (const auto& [partition, jump] : jumps) {
    const auto [from, to] = jump;
    const std::int64_t end = std::min(starts.at(partition), to);
    if (is_jump(from, end)) {
      State& state = states_.at(partition);
      store(state, with_note(state.entry, "gap",
                             fmt::format("The offsets {} to {} of {}-{} were deleted before the task read them", from,
                                         end - 1, partition.topic, partition.partition)));
      if (stops_at_gap_) fatal_gap_ = state.entry.text_at("gap");
    } else {
      harmless[partition] = to;
    }
  }
  return harmless;
}

Result<> SinkPositions::verify_with_brokers(const FirstOffsets& partitions) {
  std::map<std::string, TopicIdentity> topics;
  for (const auto& [partition, first] : partitions) {
    if (topics.contains(partition.topic)) continue;
    DOHLE_ASSIGN(topics[partition.topic], consumer_.identify(partition.topic, interruption_));
  }
  DOHLE_ASSIGN(kafka::Offsets committed, consumer_.committed(map_keys(partitions), interruption_));
  // Another worker may have written the entries. An open transaction can delay this, which must not stop a sink.
  if (states_.empty()) static_cast<void>(services_.offsets_log->catch_up(std::chrono::seconds(2)));
  std::vector<kafka::TopicPartition> uncommitted;
  for (const auto& [partition, first] : partitions) {
    const TopicIdentity& topic = topics[partition.topic];
    if (topic.id.empty() && first) return fail(Errc::kTimedOut, "The topic " + partition.topic + " does not exist");
    State& state = states_[partition];
    if (state.key.is_null()) {
      state.key = object({{"kafka_cluster", topic.cluster_id},
                          {"kafka_topic", partition.topic},
                          {"kafka_partition", partition.partition}});
      state.entry = services_.offsets->find(connector_, state.key);
    }
    if (!state.has_records) state.next = std::max(state.next, committed[partition].offset);
    if (topic.id.empty()) continue;
    if (state.next < 0) uncommitted.push_back(partition);
    DOHLE_TRY(verify_partition(partition, topic.id, first, state));
  }
  if (stops_at_gap_) find_starts(uncommitted);
  return {};
}

// An unavailable partition must not delay the others, so this ignores errors.
void SinkPositions::find_starts(const std::vector<kafka::TopicPartition>& partitions) {
  std::vector<kafka::TopicPartition> unread = partitions;
  std::erase_if(unread, [this](const auto& partition) { return states_.at(partition).has_records; });
  if (!unread.empty()) {
    for (const auto& [partition, start] : consumer_.log_starts(unread).value_or(PartitionOffsets())) {
      states_.at(partition).next = start;
      states_.at(partition).is_at_log_start = true;
    }
  }
  for (const kafka::TopicPartition& partition : partitions) {
    if (const std::int64_t next = states_.at(partition).next; next >= 0) starts_[partition] = next;
  }
}

Result<> SinkPositions::verify_partition(const kafka::TopicPartition& partition, const std::string& topic_id,
                                         std::optional<std::int64_t> first, State& state) {
  constexpr std::string_view kAdvice = "its offsets repeat, so an S3 directory must be a new one";
  const std::string stored_id(state.entry.text_at(kSourceIdentity));
  if (stored_id.empty() && !first && state.next <= 0) return {};  // nothing has been read
  if (stored_id.empty() || state.entry.find("acknowledged") != nullptr) {
    store(state, object({{kSourceIdentity, topic_id}}));
  } else if (stored_id != topic_id) {
    return fail(source_changed(fmt::format("the topic {} was deleted and created again (its id was {}, and is {}); {}",
                                           partition.topic, stored_id, topic_id, kAdvice)));
  }
  if (first && std::exchange(state.is_at_log_start, false)) state.next = std::min(state.next, *first);
  if (first && *first < state.next) {
    store(state, with_note(state.entry, "truncation",
                           fmt::format("{}-{} was truncated below the task's position {}, and would be read from {}",
                                       partition.topic, partition.partition, state.next, *first)));
  }
  const std::string_view truncation = state.entry.text_at("truncation");
  if (!truncation.empty()) return fail(source_changed(fmt::format("{}; {}", truncation, kAdvice)));
  state.has_records = first.has_value();
  if (first && state.next < 0) state.next = *first;
  return {};
}

void SinkPositions::store(State& state, Value entry) {
  if (state.entry == entry) return;
  state.entry = std::move(entry);
  services_.store_offset(connector_, state.key, state.entry);
}

std::string SinkPositions::topic_id(const kafka::TopicPartition& partition) const {
  return std::string(states_.at(partition).entry.text_at(kSourceIdentity));
}

std::string SinkPositions::gap() const {
  for (const auto& [partition, state] : states_) {
    const std::string_view text = state.entry.text_at("gap");
    if (!text.empty()) return std::string(text);
  }
  return {};
}

std::vector<SinkPartition> SinkPositions::expiring(RecordSpan delivered, const BufferedOffsets& buffered) {
  constexpr std::int64_t kBatchOverheadBytes = 70;
  constexpr std::int64_t kMinWaitMs = 60'000;  // keeps a backlog of old records from becoming many small writes
  if (buffered.empty()) return {};
  const std::int64_t now_ms = services_.clock.wall_ms();
  std::vector<kafka::TopicPartition> partitions;
  for (const auto& [name, offset] : buffered) {
    partitions.push_back({name.first, name.second});
    Buffer& buffer = states_[partitions.back()].buffer;
    if (buffer.first_offset != offset) buffer = {.first_offset = offset, .opened_ms = now_ms, .oldest_ms = now_ms};
  }
  Buffer* current = nullptr;
  for (std::size_t i = 0; i < delivered.size(); ++i) {
    const kafka::ConsumerRecord& record = delivered[i];
    if (starts_partition(delivered, i)) current = &states_[{std::string(record.topic), record.partition}].buffer;
    if (record.offset < current->first_offset) continue;
    if (record.timestamp_ms >= 0) current->oldest_ms = std::min(current->oldest_ms, record.timestamp_ms);
    current->bytes += kBatchOverheadBytes + std::ssize(record.key.text()) + std::ssize(record.value.text());
  }
  if (services_.clock.now() >= next_retention_check_) {
    consumer_.update_retentions(partitions, retentions_);
    next_retention_check_ = services_.clock.now() + std::chrono::seconds(5);
  }
  std::vector<SinkPartition> out;
  for (const kafka::TopicPartition& partition : partitions) {
    const Buffer& buffer = states_[partition].buffer;
    const Retention& retention = retentions_[partition];
    const bool is_old = retention.ms >= 0 && now_ms - buffer.oldest_ms >= retention.ms / 2 &&
                        now_ms - buffer.opened_ms >= std::min(kMinWaitMs, retention.ms / 10);
    const bool is_large = retention.bytes >= 0 && buffer.bytes >= retention.bytes / 2;
    if (is_old || is_large || retention.log_start > buffer.first_offset) {
      out.emplace_back(partition.topic, partition.partition);
    }
  }
  return out;
}

}  // namespace dohle::connect
