// RecordReader: reads the records in an offset range of one partition, without a consumer or a group.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <client/admin.h>
#include <client/fetched_records.h>
#include <mirror/expired_prefix.h>

namespace dohle::mirror {

// What a comparison needs of a record. The hashes have 64 bits, and detect accidents, not forgeries.
struct Fingerprint {
  std::int64_t offset = -1;
  std::int64_t timestamp_ms = -1;
  std::uint64_t key = 0;
  std::uint64_t content = 0;  // of the key, the value and the headers
  bool is_tombstone = false;
  bool has_append_time = false;
  std::uint32_t key_or_value = 0;  // a hash of the key, or of the value if there is no key
  ProducerId producer = kNoProducerId;

  // A record without a timestamp gets one when it is copied.
  [[nodiscard]] bool is_copied_as(const Fingerprint& copy) const {
    return content == copy.content && (timestamp_ms < 0 || timestamp_ms == copy.timestamp_ms);
  }
  friend bool operator==(const Fingerprint&, const Fingerprint&) = default;
};

// What one Fetch request returns for a partition: at least one batch.
struct FetchedLog {
  Slice frame;
  Bytes batches;  // in `frame`; the last may be incomplete
  std::vector<client::AbortedTransaction> aborted;
};
inline constexpr std::int32_t kDefaultFetchBytes = 1 << 20;
// Asks the leader. It retries for a few seconds, and refreshes the topic's metadata if necessary.
[[nodiscard]] runtime::Task<client::Answer<FetchedLog>> fetch_log(client::Cluster& cluster, TopicPartition partition,
                                                                  std::int64_t offset, client::IsolationLevel isolation,
                                                                  std::int32_t max_bytes = kDefaultFetchBytes);

// The largest MarkerLead at the start of the topic's first partitions. It is an estimate, and ignores errors.
[[nodiscard]] runtime::Task<std::int64_t> sample_marker_lead(client::Admin& admin, std::string topic,
                                                             std::int32_t partitions);

using RecordVisitor = std::function<void(const client::ConsumerRecord&)>;

class RecordReader {
 public:
  // Reads the offsets [from, end). `cluster` outlives the reader.
  RecordReader(client::Cluster& cluster, TopicPartition partition, std::int64_t from, std::int64_t end,
               client::IsolationLevel isolation = client::IsolationLevel::kReadCommitted)
      : cluster_(cluster), partition_(std::move(partition)), position_(from), end_(end), isolation_(isolation) {}

  [[nodiscard]] bool needs_fill() const { return taken_ == records_.size() && position_ < end_; }
  // Fetches until there is a record, or the range ends.
  [[nodiscard]] runtime::Task<client::Answer<>> fill();
  // Drops the records that have been read, and reads the next ones.
  [[nodiscard]] runtime::Task<client::Answer<>> refill();
  // Null at the end of the range, and while needs_fill().
  [[nodiscard]] const Fingerprint* front() const { return taken_ < records_.size() ? &records_[taken_] : nullptr; }
  void pop() { ++taken_; }
  // Whether it has passed offsets that hold neither a record nor a marker, as after compaction.
  [[nodiscard]] bool has_seen_gap() const { return has_seen_gap_; }
  // Has `visit` called with each record when it is read.
  void on_record(RecordVisitor visit) { visit_ = std::move(visit); }
  // Adds each fetched batch to `lead`, which outlives the reader.
  void measure(MarkerLead& lead) { lead_ = &lead; }
  void limit_fetches(std::int32_t bytes) { fetch_bytes_ = bytes; }
  // Takes up to `limit` records.
  [[nodiscard]] runtime::Task<client::Answer<std::vector<Fingerprint>>> take(std::size_t limit);

 private:
  void read_headers(Bytes batches);

  client::Cluster& cluster_;
  TopicPartition partition_;
  std::int64_t position_;
  std::int64_t end_;
  client::IsolationLevel isolation_;
  std::unique_ptr<client::FetchedRecords> fetched_;
  std::deque<std::pair<std::int64_t, ProducerId>> producers_;  // of the fetched batches, by their last offsets
  std::vector<Fingerprint> records_;
  RecordVisitor visit_;
  std::int32_t fetch_bytes_ = kDefaultFetchBytes;
  MarkerLead* lead_ = nullptr;
  std::size_t taken_ = 0;
  bool has_seen_gap_ = false;
};

// Reads the committed records of partitions from their beginnings, and on later calls those that have been added. A
// partition that has become shorter or was re-created is read again.
class LogFollower {
 public:
  [[nodiscard]] runtime::Task<client::Answer<>> read_new(client::Admin& admin, std::vector<TopicPartition> partitions,
                                                         RecordVisitor visit);

 private:
  std::map<std::pair<Uuid, TopicPartition>, std::int64_t> positions_;
};

}  // namespace dohle::mirror
