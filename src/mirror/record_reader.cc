#include <mirror/record_reader.h>

#include <algorithm>
#include <optional>
#include <string>

#include <base/hash_map.h>
#include <client/quota_fetch.h>
#include <mirror/log_bounds.h>
#include <protocol/messages/fetch_request.h>

namespace dohle::mirror {
namespace {

constexpr std::int64_t kFetchRetryMs = 5'000;

std::uint64_t hash_field(std::uint64_t before, const std::optional<Bytes>& field) {
  return mix_hash(before * 3 + (field ? fixed_hash(as_text(*field)) : 1));
}

Fingerprint fingerprint_of(const client::ConsumerRecord& record) {
  const std::uint64_t key = hash_field(1, record.key);
  std::uint64_t content = hash_field(key, record.value);
  const auto key_or_value = static_cast<std::uint32_t>(record.key ? key : content);
  for (const records::Header& header : record.headers)
    content = hash_field(hash_field(content, as_bytes(header.key)), header.value);
  return {record.offset, record.timestamp_ms, key,
          content,       !record.value,       record.timestamp_type == records::TimestampType::kLogAppendTime,
          key_or_value};
}

runtime::Task<client::Answer<FetchedLog>> fetch_once(client::Cluster& cluster, TopicPartition partition,
                                                     std::int64_t offset, client::IsolationLevel isolation,
                                                     std::int32_t max_bytes, bool is_retry) {
  constexpr std::int16_t kLastVersionByName = 12;
  if (is_retry) DOHLE_CO_TRY(co_await cluster.refresh_metadata(std::vector{partition.topic}));
  DOHLE_CO_ASSIGN(const client::TopicInfo* known, co_await cluster.topic(partition.topic, kFetchRetryMs));
  const client::PartitionInfo* info = known->partition(partition.partition);
  if (info == nullptr || info->leader == client::kNoNode)
    co_return client::failure(protocol::ErrorCode::kLeaderNotAvailable);
  protocol::FetchRequest request;
  // The records exist, but a broker may have to read them from remote storage.
  request.max_wait_ms = 2'000;
  request.min_bytes = 1;
  request.isolation_level = static_cast<std::int8_t>(isolation);
  request.topics.emplace_back().topic = partition.topic;
  auto& asked = request.topics.back().partitions.emplace_back();
  asked.partition = partition.partition;
  asked.current_leader_epoch = info->leader_epoch;
  asked.fetch_offset = offset;
  asked.partition_max_bytes = request.max_bytes = max_bytes;
  const auto reply = co_await client::fetch_within_quota(cluster, info->leader, std::move(request),
                                                         {.max_version = kLastVersionByName});
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->body.error_code != 0) co_return client::failure(reply->body.error_code);
  const auto& topics = reply->body.responses;
  if (topics.empty() || topics.front().partitions.empty())
    co_return client::failure(protocol::ErrorCode::kNetworkException, "The response has no records");
  const auto& data = topics.front().partitions.front();
  if (data.error_code != 0) co_return client::failure(data.error_code);
  const Bytes batches = data.records ? data.records->bytes() : Bytes{};
  if (batches.empty()) co_return client::failure(protocol::ErrorCode::kNetworkException, "The response has no records");
  std::vector<client::AbortedTransaction> aborted;
  if (data.aborted_transactions) {
    for (const auto& one : *data.aborted_transactions) aborted.push_back({one.producer_id, one.first_offset});
  }
  co_return FetchedLog{reply->frame, batches, std::move(aborted)};
}

}  // namespace

runtime::Task<client::Answer<FetchedLog>> fetch_log(client::Cluster& cluster, TopicPartition partition,
                                                    std::int64_t offset, client::IsolationLevel isolation,
                                                    std::int32_t max_bytes) {
  bool is_retry = false;
  const auto attempt = [&] {
    return fetch_once(cluster, partition, offset, isolation, max_bytes, std::exchange(is_retry, true));
  };
  co_return co_await cluster.retry(kFetchRetryMs, attempt);
}

runtime::Task<std::int64_t> sample_marker_lead(client::Admin& admin, std::string topic, std::int32_t partitions) {
  constexpr std::int32_t kMaxPartitions = 3;
  constexpr int kMaxFetches = 8;
  constexpr auto kIsolation = client::IsolationLevel::kReadCommitted;
  std::vector<TopicPartition> keys;
  for (TopicPartition key{topic, 0}; key.partition < std::min(partitions, kMaxPartitions); ++key.partition)
    keys.push_back(key);
  std::int64_t lead_ms = 0;
  for (const auto logs = co_await list_log_bounds(admin, std::move(keys), kIsolation);
       const auto& [key, bounds] : logs) {
    MarkerLead lead;
    LogBounds unread = bounds.value_or(LogBounds{});
    for (int fetches = 0; fetches < kMaxFetches && unread.start < unread.end; ++fetches) {
      const auto log = co_await fetch_log(admin.cluster(), key, unread.start, kIsolation);
      records::BatchCursor cursor(log ? log->batches : Bytes{});
      while (const auto batch = cursor.next().value_or(std::nullopt)) {
        lead.add(*batch);
        unread.start = batch->next_offset().value();
      }
      if (!log || !lead.awaits_marker || lead.ms > 0) break;
    }
    lead_ms = std::max(lead_ms, lead.ms);
  }
  co_return lead_ms;
}

void RecordReader::read_headers(Bytes batches) {
  records::BatchCursor cursor(batches);
  std::int64_t expected = position_;
  producers_.clear();
  for (auto next = cursor.next(); next && *next; next = cursor.next()) {
    const records::BatchView& batch = **next;
    // The old formats do not say how many records a batch has.
    has_seen_gap_ |= batch.base_offset().value() > expected ||
                     batch.record_count().value_or(-1) != std::int64_t{batch.last_offset_delta()} + 1;
    expected = batch.next_offset().value();
    if (lead_ != nullptr) lead_->add(batch);
    producers_.emplace_back(expected - 1, batch.has_producer_id() ? batch.producer_id() : kNoProducerId);
  }
}

runtime::Task<client::Answer<>> RecordReader::fill() {
  constexpr std::size_t kChunkRecords = 2'048;
  while (needs_fill()) {
    const bool fetches = !fetched_ || fetched_->exhausted();
    if (fetches) {
      DOHLE_CO_ASSIGN(FetchedLog log, co_await fetch_log(cluster_, partition_, position_, isolation_, fetch_bytes_));
      read_headers(log.batches);
      fetched_ = std::make_unique<client::FetchedRecords>(partition_, log.frame, log.batches, position_,
                                                          std::move(log.aborted), isolation_, true);
    }
    client::ConsumerRecords chunk;
    DOHLE_CO_TRY(fetched_->take(kChunkRecords, chunk));
    if (fetches && fetched_->position() <= position_)
      co_return client::failure(protocol::ErrorCode::kCorruptMessage, "The response has no complete batch");
    records_.clear();
    taken_ = 0;
    for (const client::ConsumerRecord& record : chunk) {
      if (record.offset >= end_) break;
      records_.push_back(fingerprint_of(record));
      while (producers_.size() > 1 && producers_.front().first < record.offset) producers_.pop_front();
      if (!producers_.empty()) records_.back().producer = producers_.front().second;
      if (visit_) visit_(record);
    }
    position_ = fetched_->position();
  }
  co_return client::Answer<>{};
}

runtime::Task<client::Answer<std::vector<Fingerprint>>> RecordReader::take(std::size_t limit) {
  std::vector<Fingerprint> records;
  for (; records.size() < limit; pop()) {
    if (needs_fill()) DOHLE_CO_TRY(co_await fill());
    if (front() == nullptr) break;
    records.push_back(*front());
  }
  co_return records;
}

runtime::Task<client::Answer<>> RecordReader::refill() {
  taken_ = records_.size();
  return fill();
}

runtime::Task<client::Answer<>> LogFollower::read_new(client::Admin& admin, std::vector<TopicPartition> partitions,
                                                      RecordVisitor visit) {
  for (const auto logs = co_await list_log_bounds(admin, std::move(partitions), client::IsolationLevel::kReadCommitted);
       const auto& [key, log] : logs) {
    if (!log) co_return std::unexpected(log.error());
    const client::TopicInfo* topic = admin.cluster().metadata().topic(key.topic);
    std::int64_t& position = positions_[{topic == nullptr ? Uuid{} : topic->id, key}];
    RecordReader reader(admin.cluster(), key, position > log->end ? log->start : std::max(position, log->start),
                        log->end);
    reader.on_record([&](const client::ConsumerRecord& record) {
      position = record.offset + 1;
      visit(record);
    });
    do {
      DOHLE_CO_TRY(co_await reader.refill());
    } while (reader.front() != nullptr);
    position = log->end;
  }
  co_return client::Answer<>{};
}

}  // namespace dohle::mirror
