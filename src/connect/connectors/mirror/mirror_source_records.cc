// MirrorSourceTask, where it hands single records to the worker.
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "connectors/mirror/mirror_source_task.h"

namespace dohle::connect::mirror {
namespace {

// The task stays below this and kMaxPollsInFlight, and so never waits in the runtime: its shard keeps fetching and
// finding topics.
constexpr std::size_t kMaxBytesInFlight = std::size_t{14} << 20U;
// A small poll stays in the processor's cache on its way to the producer. With exactly-once, each is a transaction.
constexpr std::size_t kPipelinedPollBytes = std::size_t{256} << 10U;
constexpr std::size_t kAwaitedPollBytes = std::size_t{8} << 20U;
constexpr std::size_t kMaxPollRecords = 8'192;
constexpr std::size_t kRecordOverheadBytes = 64;

}  // namespace

// In place, because a SourceRecord is expensive to move.
void MirrorSourceTask::fill(SourceRecord& out, const client::ConsumerRecord& record,
                            const CopiedPartition& partition) const {
  const auto set = [this](SchemaAndValue& field, const std::optional<Bytes>& bytes) {
    field.schema = bytes_;
    if (bytes) field.value = Value::Octets{std::string(as_text(*bytes))};
  };
  out.topic = partition.remote_topic;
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

bool MirrorSourceTask::may_poll() const {
  const std::size_t max_polls = poll_limit_ < kMaxPollRecords ? 1 : kMaxPollsInFlight;
  return in_flight_.size() < max_polls && bytes_in_flight_ < kMaxBytesInFlight;
}

runtime::Task<Result<>> MirrorSourceTask::fetch(std::int64_t wait_ms) {
  if (taken_ < fetched_.size()) co_return Result<>{};
  auto polled = co_await consumer_->poll(wait_ms);
  if (!polled) {
    const auto failure = failed_to("read from " + policy_.source(), polled.error());
    // A topic that may not be read must not hold up the others.
    if (polled.error().code != protocol::ErrorCode::kTopicAuthorizationFailed) co_return failure;
    read_error_ = failure.error().message;
    co_return Result<>{};
  }
  fetched_ = std::move(*polled);
  taken_ = 0;
  ++fetches_;
  co_return Result<>{};
}

runtime::Task<Result<std::vector<SourceRecord>>> MirrorSourceTask::read() {
  std::vector<SourceRecord> records;
  is_pipelined_ |= !in_flight_.empty();
  if (!may_poll()) {
    // The runtime looks for acknowledgements between polls.
    co_await runtime::sleep_for(std::chrono::milliseconds(awaits_acknowledgements() ? 100 : 1));
    co_return records;
  }
  DOHLE_CO_TRY(co_await fetch(in_flight_.empty() ? 200 : 10));
  if (has_unstored_marks()) co_return co_await store_marks();
  PollInFlight poll{.records = {}, .sent_ms = now_ms()};
  // Before the records, whose offsets are later.
  for (const TopicPartition& key : std::exchange(unstored_, {})) {
    records.push_back({source_partition(key), encode(partitions_.at(key).position), {}});
    poll.records.push_back({nullptr});
  }
  const std::size_t max_bytes = is_pipelined_ ? kPipelinedPollBytes : kAwaitedPollBytes;
  while (taken_ < fetched_.size()) {
    take_fetched(records, poll, max_bytes);
    // With a timeout of 0 it does not suspend. An error recurs in the next poll.
    if (poll.bytes >= max_bytes || records.size() >= poll_limit_ || !co_await fetch(0)) break;
  }
  bytes_in_flight_ += poll.bytes;
  if (!records.empty()) in_flight_.push_back(std::move(poll));
  co_return records;
}

void MirrorSourceTask::take_fetched(std::vector<SourceRecord>& records, PollInFlight& poll, std::size_t max_bytes) {
  if (records.empty()) {
    // A poll continues with the next fetched records, and is usually as long as the one before.
    const std::size_t previous = in_flight_.empty() ? 0 : in_flight_.back().records.size();
    const std::size_t expected = std::min(std::max(fetched_.size() - taken_, previous), poll_limit_);
    records.reserve(expected);
    poll.records.reserve(expected);
  }
  const auto has_room = [&] {
    return taken_ < fetched_.size() && records.size() < poll_limit_ && poll.bytes < max_bytes;
  };
  while (has_room()) {
    const client::ConsumerRecord& first = fetched_[taken_];
    CopiedPartition* const partition = current_partition({std::string(first.topic), first.partition});
    const std::size_t before = records.size();
    for (; has_room() && fetched_[taken_].partition == first.partition && fetched_[taken_].topic == first.topic;
         ++taken_) {
      if (partition == nullptr) continue;
      const client::ConsumerRecord& record = fetched_[taken_];
      SourcePosition& position = partition->position;
      if (std::exchange(partition->rereads_last, false) && record.offset == position.next - 1 &&
          record.leader_epoch <= position.leader_epoch) {
        continue;
      }
      advance(*partition, record.offset);
      ++position.next;
      position.leader_epoch = record.leader_epoch;
      partition->last_timestamp_ms = record.timestamp_ms;
      fill(records.emplace_back(), record, *partition);
      poll.records.push_back({partition, record.offset, std::exchange(position.replaces, false)});
      poll.bytes +=
          kRecordOverheadBytes + (record.key ? record.key->size() : 0) + (record.value ? record.value->size() : 0);
      for (const records::Header& header : record.headers)
        poll.bytes += header.key.size() + (header.value ? header.value->size() : 0);
    }
    if (records.size() == before) continue;
    // Only the last offset of a partition is stored.
    records.back().partition = source_partition(partition->source);
    records.back().offset = encode(partition->position);
  }
}

void MirrorSourceTask::stored(std::span<const std::int64_t> offsets) {
  const PollInFlight poll = std::move(in_flight_.front());
  in_flight_.pop_front();
  bytes_in_flight_ -= poll.bytes;
  if (poll.bytes > 0) poll_limit_ = std::min(poll_limit_ * 2, kMaxPollRecords);
  if (!syncs_ || forwarder_) return;
  const std::int64_t max_unsynced = context_.config.number("offset.lag.max");
  clients_.on_shard([&] {
    for (std::size_t at = 0; at < poll.records.size(); ++at) {
      const auto& [partition, offset, replaces] = poll.records[at];
      if (partition == nullptr) continue;
      if (offsets[at] >= 0) syncs_->write(partition->source, partition->tracker->add(offset, offsets[at], replaces));
      if (at + 1 == poll.records.size() || poll.records[at + 1].partition != partition)
        syncs_->write(partition->source, partition->tracker->take_sync(max_unsynced));
    }
  });
}

}  // namespace dohle::connect::mirror
