#include "records/record_scan.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <utility>

#include <runtime/start_all.h>
#include <runtime/turn.h>

#include "records/partition_fetch.h"

namespace dohle::console {
namespace {

using client::Answer;
using protocol::ErrorCode;
using runtime::Task;

constexpr std::chrono::milliseconds kStepTime{700};
constexpr std::size_t kMaxKeptBytes = std::size_t{16} << 20U;
constexpr std::size_t kParallelPartitions = 8;
constexpr std::size_t kMaxDecodedRecords = 2'000;
constexpr std::int64_t kMinFetchBytes = 32 << 10;
constexpr std::int64_t kMaxFetchBytes = 2 << 20;
// A log can only be read forward, so the newest records are found in windows that grow to about this size.
constexpr std::int64_t kWindowBytes = 8 << 20;

// Of the first and the last record that was read.
struct Timestamps {
  std::optional<std::int64_t> first;
  std::optional<std::int64_t> last;
};

class Scan {
 public:
  Scan(client::Cluster& cluster, RecordView& view, ScanRequest request)
      : cluster_(cluster),
        view_(view),
        request_(std::move(request)),
        deadline_(cluster.now() + kStepTime),
        // A tail whose step ends early must not leave out the same partitions each time.
        merge_(request_.cursor, request_.is_newest_first,
               request_.cursor.empty() ? 0 : cluster.shard().random().below(request_.cursor.size())) {}

  Task<ScanResult> run() {
    do {
      std::vector<Task<runtime::Unit>> reads;
      for (PartitionScan* scan : merge_.next_reads(kParallelPartitions)) reads.push_back(advance(*scan));
      if (reads.empty()) break;
      co_await runtime::start_all(std::move(reads));
      merge_.take(result_.matches, request_.limit);
    } while (result_.matches.size() < request_.limit && cluster_.now() <= deadline_ && kept_bytes_ <= kMaxKeptBytes);
    result_.cursor = merge_.cursor();
    co_return std::move(result_);
  }

 private:
  // How many matches the next read of a partition looks for: a little more than its share of the page, and more
  // each time. What the page does not take is read again by the next step.
  [[nodiscard]] std::size_t wanted_matches(const PartitionScan& scan) const {
    constexpr std::size_t kMaxSurplus = 200;
    const std::size_t even_share = request_.limit / request_.cursor.size();
    const std::size_t share = even_share + std::min(even_share, kMaxSurplus) + 4;
    return std::min(share << std::min<std::size_t>(2 * scan.reads, 16), request_.limit - result_.matches.size());
  }

  Task<runtime::Unit> advance(PartitionScan& scan) {
    const auto done = co_await (request_.is_newest_first ? read_backward(scan) : read_forward(scan));
    ++scan.reads;
    if (done) co_return runtime::Unit{};
    result_.errors.emplace(scan.partition, done.error());
    scan.is_idle = true;
    if (scan.unread.to == OffsetRange::kNoEnd) co_return runtime::Unit{};
    // The rest of the partition is given up.
    const std::int64_t edge = request_.is_newest_first ? scan.unread.to : scan.unread.from;
    scan.unread = {edge, edge};
    co_return runtime::Unit{};
  }

  Task<Answer<>> read_forward(PartitionScan& scan) {
    Timestamps seen;
    DOHLE_CO_ASSIGN(const bool has_advanced,
                    co_await read(scan.partition, scan.unread, scan.matches, wanted_matches(scan), seen));
    scan.is_idle = !has_advanced;
    if (seen.last) scan.unread.next_timestamp_ms = seen.last;
    co_return Answer<>{};
  }

  Task<Answer<>> read_backward(PartitionScan& scan) {
    const std::size_t wanted = wanted_matches(scan);
    const auto growth = std::int64_t{1} << std::min<std::size_t>(3 * scan.misses, 24);
    const auto width =
        std::clamp<std::int64_t>(kWindowBytes / bytes_per_offset_, 1, static_cast<std::int64_t>(wanted) * growth);
    const OffsetRange window{std::max(scan.unread.from, scan.unread.to - width), scan.unread.to};
    std::deque<Match> found;
    Timestamps seen;
    bool is_partial = false;
    for (OffsetRange left = window; !left.empty();) {
      DOHLE_CO_TRY(co_await read(scan.partition, left, found, SIZE_MAX, seen));
      // Only the newest matches of a window are kept.
      for (; found.size() > request_.limit || (found.size() > 1 && kept_bytes_ > kMaxKeptBytes); found.pop_front()) {
        kept_bytes_ -= found.front().json.size();
        is_partial = true;
      }
    }
    scan.misses += found.size() < wanted / 2 + 1 ? 1 : 0;
    scan.unread.to = is_partial ? found.front().offset : window.from;
    if (seen.first) scan.unread.next_timestamp_ms = is_partial ? found.front().timestamp_ms : *seen.first;
    std::ranges::move(found.rbegin(), found.rend(), std::back_inserter(scan.matches));
    co_return Answer<>{};
  }

  Task<Answer<FetchedPartition>> fetch(std::int32_t index, OffsetRange range) {
    const TopicPartition partition{request_.topic, index};
    const client::PartitionInfo* info = cluster_.metadata().partition(partition.topic, index);
    if (info == nullptr) co_return client::failure(ErrorCode::kUnknownTopicOrPartition);
    const std::int32_t leader = cluster_.metadata().leader_of(*info);
    if (leader == client::kNoNode) co_return client::failure(ErrorCode::kLeaderNotAvailable);
    const std::int64_t offsets =
        std::min(range.to - range.from, view_.is_search() ? kMaxFetchBytes : static_cast<std::int64_t>(request_.limit));
    const auto bytes =
        static_cast<std::int32_t>(std::min(offsets * bytes_per_offset_ + kMinFetchBytes, kMaxFetchBytes));
    DOHLE_CO_ASSIGN(auto fetched, co_await fetch_partitions(cluster_, leader, {{partition, range.from}},
                                                            {bytes, request_.isolation}));
    if (fetched.empty()) co_return client::failure(ErrorCode::kUnknownTopicOrPartition);
    co_return std::move(fetched.begin()->second);
  }

  // Retention has removed the start of `range`, or the log was truncated.
  Task<Answer<bool>> skip_missing(std::int32_t index, OffsetRange& range) {
    const TopicPartition partition{request_.topic, index};
    client::Admin admin(cluster_);
    auto starts = co_await admin.list_offsets({{partition, client::kEarliestTimestamp}});
    DOHLE_CO_ASSIGN(const client::ListedOffset start, starts.at(partition));
    if (start.offset <= range.from) co_return client::failure(ErrorCode::kOffsetOutOfRange);
    range.from = std::min(start.offset, range.to);
    result_.has_skipped_deleted = true;
    co_return true;
  }

  // Reads one response from the start of `range`, and advances it. False at the end of a log that is being tailed.
  Task<Answer<bool>> read(std::int32_t partition, OffsetRange& range, std::deque<Match>& matches, std::size_t limit,
                          Timestamps& seen) {
    auto fetched = co_await fetch(partition, range);
    if (!fetched && fetched.error().code == ErrorCode::kOffsetOutOfRange)
      co_return co_await skip_missing(partition, range);
    if (!fetched) co_return std::unexpected(fetched.error());
    const std::int64_t from = range.from;
    client::FetchedRecords& source = *fetched->records;
    while (!source.exhausted() && !range.empty()) {
      client::ConsumerRecords records;
      const auto taken = source.take(
          std::min<std::size_t>(kMaxDecodedRecords, static_cast<std::size_t>(range.to - range.from)), records);
      count(records);
      for (const client::ConsumerRecord& record : records) {
        if (record.offset >= range.to) break;
        co_await runtime::maybe_yield();
        seen = {seen.first.value_or(record.timestamp_ms), record.timestamp_ms};
        if (view_.needs_schemas(record)) co_await view_.load_schemas(record);
        if (!view_.matches(record, &result_.filter_error)) continue;
        std::string text = request_.describe ? request_.describe(record) : view_.describe(record).dump();
        matches.push_back({record.offset, record.timestamp_ms, std::move(text), record.partition});
        kept_bytes_ += matches.back().json.size();
        if (matches.size() < limit && kept_bytes_ <= kMaxKeptBytes) continue;
        range.from = record.offset + 1;
        co_return true;
      }
      range.from = std::min(source.position(), range.to);
      if (!taken && !range.empty()) co_return std::unexpected(taken.error());
    }
    if (range.from == from && range.to == OffsetRange::kNoEnd) {
      const OffsetRange held{fetched->last_stable_offset, fetched->high_watermark};
      if (request_.isolation == client::IsolationLevel::kReadCommitted && held.from >= 0 && !held.empty())
        result_.uncommitted[partition] = held;
      co_return false;
    }
    if (range.from == from) range.from = range.to;  // the rest was removed by compaction, or is not committed
    co_return true;
  }

  void count(const client::ConsumerRecords& records) {
    result_.scanned_records += static_cast<std::int64_t>(records.size());
    result_.scanned_bytes += static_cast<std::int64_t>(records.bytes());
    constexpr std::int64_t kRecordOverheadBytes = 16;
    if (!records.empty()) bytes_per_offset_ = result_.scanned_bytes / result_.scanned_records + kRecordOverheadBytes;
  }

  client::Cluster& cluster_;
  RecordView& view_;
  ScanRequest request_;
  runtime::MonotonicTime deadline_;
  PartitionMerge merge_;
  std::size_t kept_bytes_ = 0;
  std::int64_t bytes_per_offset_ = 1'000;
  ScanResult result_;
};

}  // namespace

Task<ScanResult> scan_records(client::Cluster& cluster, RecordView& view, ScanRequest request) {
  Scan scan(cluster, view, std::move(request));
  co_return co_await scan.run();
}

}  // namespace dohle::console
