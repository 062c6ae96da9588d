// MirrorSourceTask, where it hands single records to the worker.
#include <algorithm>
#include <chrono>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "connectors/mirror/mirror_source_task.h"

namespace dohle::connect::mm2 {
namespace {

// The task stays below this and kMaxPollsInFlight, and so never waits in the runtime: its shard keeps fetching and
// finding topics.
constexpr std::size_t kMaxBytesInFlight = std::size_t{14} << 20U;
// A small poll stays in the processor's cache on its way to the producer. With exactly-once, each is a transaction.
constexpr std::size_t kPipelinedPollBytes = std::size_t{256} << 10U;
constexpr std::size_t kAwaitedPollBytes = std::size_t{8} << 20U;
constexpr std::size_t kMaxPollRecords = 8'192;
constexpr std::size_t kRecordOverheadBytes = 64;
constexpr std::int64_t kMarkerWaitMs = 500;

}  // namespace

// In place, because a SourceRecord is expensive to move.
void MirrorSourceTask::fill(SourceRecord& out, const client::ConsumerRecord& record,
                            const CopiedPartition& partition) const {
  const auto set = [this](SchemaAndValue& field, const std::optional<Bytes>& bytes) {
    field.schema = bytes_;
    if (bytes) field.value = Value::Octets{std::string(as_text(*bytes))};
  };
  out.topic = partition.copy->target().topic;
  out.topic_partition = record.partition;
  if (record.timestamp_ms >= 0) out.timestamp_ms = record.timestamp_ms;
  set(out.key, record.key);
  set(out.value, record.value);
  out.headers.reserve(record.headers.size());
  for (const records::Header& header : record.headers) {
    Header& copy = out.headers.emplace_back();
    copy.name = header.key;
    set(copy.value, header.value);
  }
}

runtime::Task<Result<>> MirrorSourceTask::fetch(std::int64_t wait_ms) {
  if (taken_ < fetched_.size()) co_return Result<>{};
  auto polled = co_await copier_->fetch_records(wait_ms);
  if (!polled) co_return check_read(polled.error());
  fetched_ = std::move(*polled);
  taken_ = 0;
  co_return Result<>{};
}

runtime::Task<Result<std::vector<SourceRecord>>> MirrorSourceTask::read() {
  std::vector<SourceRecord> records;
  is_pipelined_ |= !in_flight_.empty();
  if (in_flight_.size() >= kMaxPollsInFlight || bytes_in_flight_ >= kMaxBytesInFlight) {
    // The runtime looks for acknowledgements between polls.
    co_await runtime::sleep_for(std::chrono::milliseconds(awaits_acknowledgements() ? 100 : 1));
    co_return records;
  }
  DOHLE_CO_TRY(co_await fetch(in_flight_.empty() ? 200 : 10));
  while (!stop_.stopped() && expiry_check_.schedule.is_due(now_ms())) co_await check_expiry();
  if (has_unstored_marks()) co_return co_await store_marks();
  PollInFlight poll{.records = {}, .sent_ms = now_ms()};
  // Before the records, whose offsets are later.
  for (const TopicPartition& key : std::exchange(copier_->changed(), {})) {
    records.push_back({source_partition(key), encode(partitions_.at(key).copy->position()), {}});
    poll.records.push_back({nullptr});
  }
  const std::size_t max_bytes = is_pipelined_ ? kPipelinedPollBytes : kAwaitedPollBytes;
  // With a timeout of 0, fetch() does not suspend. An error recurs in the next poll.
  while (taken_ < fetched_.size() && take_fetched(records, poll, max_bytes) && co_await fetch(0)) {
  }
  bytes_in_flight_ += poll.bytes;
  if (!records.empty()) in_flight_.push_back(std::move(poll));
  // A probe is waiting for the polls in flight.
  if (records.empty() && taken_ < fetched_.size()) co_await runtime::sleep_for(std::chrono::milliseconds(1));
  co_return records;
}

// Takes the next fetched record. False if a warning has to be stored before it.
bool MirrorSourceTask::take_record(CopiedPartition& partition, std::vector<SourceRecord>& records, PollInFlight& poll) {
  const client::ConsumerRecord& record = fetched_[taken_];
  partition.copy->move_to(record.offset, record.leader_epoch);
  if (!unstored_warnings_.empty()) return false;
  partition.last_timestamp_ms = record.timestamp_ms;
  fill(records.emplace_back(), record, partition);
  poll.records.push_back({&partition, record.offset, partition.copy->take_record(record.timestamp_ms),
                          record.leader_epoch, record.timestamp_ms});
  poll.bytes +=
      kRecordOverheadBytes + (record.key ? record.key->size() : 0) + (record.value ? record.value->size() : 0);
  for (const records::Header& header : record.headers)
    poll.bytes += header.key.size() + (header.value ? header.value->size() : 0);
  return true;
}

bool MirrorSourceTask::take_fetched(std::vector<SourceRecord>& records, PollInFlight& poll, std::size_t max_bytes) {
  if (records.empty()) {
    // A poll continues with the next fetched records, and is usually as long as the one before.
    const std::size_t previous = in_flight_.empty() ? 0 : in_flight_.back().records.size();
    const std::size_t expected = std::min(std::max(fetched_.size() - taken_, previous), kMaxPollRecords);
    records.reserve(expected);
    poll.records.reserve(expected);
  }
  bool has_room = records.size() < kMaxPollRecords && poll.bytes < max_bytes;
  while (has_room && taken_ < fetched_.size()) {
    const client::ConsumerRecord& first = fetched_[taken_];
    const TopicPartition key{std::string(first.topic), first.partition};
    CopiedPartition* const partition = copier_->fetched_partition(key) == nullptr ? nullptr : &partitions_.at(key);
    const std::size_t probe = partition == nullptr ? 0 : partition->probe_records;
    if (probe > 0 && (poll.bytes > 0 || !in_flight_.empty())) return false;
    const std::size_t before = records.size();
    const std::size_t bytes_before = poll.bytes;
    const std::size_t limit = probe > 0 ? before + probe : kMaxPollRecords;
    for (; has_room && taken_ < fetched_.size() && fetched_[taken_].partition == first.partition &&
           fetched_[taken_].topic == first.topic;
         ++taken_) {
      if (partition == nullptr) continue;
      has_room = take_record(*partition, records, poll);
      if (!has_room) break;
      has_room = records.size() < limit && poll.bytes < max_bytes;
    }
    if (records.size() == before) continue;
    const std::size_t bytes = poll.bytes - bytes_before - (records.size() - before) * kRecordOverheadBytes;
    record_metric(Sensor::kMirroredBytes, *partition, static_cast<std::int64_t>(bytes));
    record_age(Sensor::kRecordAge, *partition, partition->last_timestamp_ms);
    // Only the last offset of a partition is stored.
    records.back().partition = source_partition(key);
    records.back().offset = encode(partition->copy->position());
    if (probe > 0) return false;
  }
  return has_room;
}

// Halts the partition of that record of the oldest poll, and moves its position back to the record.
void MirrorSourceTask::rewind_to(std::size_t index, const std::string& cause) {
  const PolledRecord first = in_flight_.front().records[index];
  CopiedPartition& partition = *first.partition;
  bool replaces = false;
  for (PollInFlight& poll : in_flight_) {
    for (PolledRecord& record : std::span(poll.records).subspan(std::exchange(index, 0))) {
      if (record.partition != &partition) continue;
      replaces |= record.replaces;
      record.partition = nullptr;
    }
  }
  // The epoch of the record before may end below this offset, which would look like a truncation.
  partition.copy->rewind(first.offset, first.leader_epoch, replaces);
  copier_->halt(*partition.copy, now_ms() + (cause.empty() ? kMarkerWaitMs : mirror::PartitionCopy::kRetryMs), cause);
  copier_->changed().insert(partition.copy->source());
  if (!cause.empty()) partition.probe_records = 1;
}

std::vector<Value> MirrorSourceTask::rewind(std::span<const Rejection> rejections) {
  std::vector<Value> rewound;
  const std::vector<PolledRecord>& records = in_flight_.front().records;
  std::map<TopicPartition, const Rejection*> firsts;
  for (const Rejection& rejection : rejections) {
    if (const CopiedPartition* partition = records[rejection.record].partition)
      firsts.emplace(partition->copy->source(), &rejection);
  }
  clients_.on_shard([&] {
    for (std::size_t at = 0; at < records.size(); ++at) {
      if (records[at].partition == nullptr) continue;
      const TopicPartition& key = records[at].partition->copy->source();
      const auto first = firsts.find(key);
      if (!is_transactional_ && (first == firsts.end() || first->second->record != at)) continue;
      rewound.push_back(source_partition(key));
      rewind_to(at, first == firsts.end() ? "" : first->second->cause);
    }
  });
  // The aborted transaction may also have had positions without records.
  for (const auto& [key, partition] : copier_->partitions()) {
    if (is_transactional_ && partition.is_assigned() && partition.position().next >= 0) copier_->changed().insert(key);
  }
  return rewound;
}

void MirrorSourceTask::stored(std::span<const std::int64_t> offsets) {
  const PollInFlight poll = std::move(in_flight_.front());
  in_flight_.pop_front();
  bytes_in_flight_ -= poll.bytes;
  if (forwarder_ != nullptr) return;
  std::int64_t acknowledged = 0;
  for (std::size_t at = 0; at < poll.records.size(); ++at) {
    CopiedPartition* const partition = poll.records[at].partition;
    acknowledged += partition != nullptr && offsets[at] >= 0 ? 1 : 0;
    if (acknowledged == 0 || (at + 1 < poll.records.size() && poll.records[at + 1].partition == partition)) continue;
    record_metric(Sensor::kMirroredRecords, *partition, std::exchange(acknowledged, 0));
    record_age(Sensor::kReplicationLatency, *partition, poll.records[at].timestamp_ms);
  }
  // A probe's records are the last of their poll.
  CopiedPartition* const probed = poll.records.empty() ? nullptr : poll.records.back().partition;
  if (probed != nullptr && probed->probe_records > 0) {
    probed->probe_records = probed->probe_records < kMaxPollRecords ? probed->probe_records * 2 : 0;
    probed->copy->clear_problem();
  }
  if (!syncs_) return;
  clients_.on_shard([&] {
    for (std::size_t at = 0; at < poll.records.size(); ++at) {
      CopiedPartition* const partition = poll.records[at].partition;
      if (partition == nullptr) continue;
      if (offsets[at] >= 0)
        partition->copy->on_record_stored(poll.records[at].offset, offsets[at], poll.records[at].replaces);
      if (at + 1 == poll.records.size() || poll.records[at + 1].partition != partition)
        partition->copy->sync(max_unsynced_records_);
    }
  });
  for (std::size_t at = 0; is_transactional_ && at < poll.records.size(); ++at) {
    if (poll.records[at].partition != nullptr && offsets[at] >= 0)
      poll.records[at].partition->copy->on_transaction_committed();
  }
}

}  // namespace dohle::connect::mm2
