#include <mirror/foreign_records.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <utility>

#include <mirror/log_bounds.h>
#include <mirror/record_reader.h>

namespace dohle::mirror {
namespace {

// How far the source is read beyond the expected originals, for filters and timestamps that are out of order.
constexpr std::int64_t kSlackRecords = 100'000;

// Records of a copy whose originals have not been found.
class UnexplainedRecords {
 public:
  void add(const Fingerprint& copy) {
    Copies& copies = records_[{copy.content, copy.has_append_time ? -1 : copy.timestamp_ms}];
    copies.offsets.add({copy.offset, copy.offset + 1});
    copies.key_or_value = copy.key_or_value;
    unseen_.emplace(copy.timestamp_ms, copy.key_or_value);
  }
  void explain_by(const Fingerprint& original) {
    const std::size_t before = records_.size();
    const std::int64_t last = original.timestamp_ms < 0 ? INT64_MAX : -1;
    records_.erase(records_.lower_bound({original.content, -1}), records_.upper_bound({original.content, last}));
    records_.erase({original.content, original.timestamp_ms});
    has_equal_record_ |= records_.size() < before;
    unseen_.erase({original.timestamp_ms, original.key_or_value});
  }

  [[nodiscard]] bool empty() const { return records_.empty(); }
  // Before the first explain_by(), and unless empty().
  [[nodiscard]] std::pair<std::int64_t, std::int64_t> time_span() const {
    return {unseen_.begin()->first, unseen_.rbegin()->first};
  }
  [[nodiscard]] ForeignRange range(bool may_be_changed) const {
    ForeignRange foreign;
    for (const auto& [key, copies] : records_) {
      const bool is_changed_copy = may_be_changed && !has_equal_record_ && key.second >= 0 &&
                                   !unseen_.contains({key.second, copies.key_or_value});
      if (!is_changed_copy) foreign.add(copies.offsets);
    }
    return foreign;
  }

 private:
  struct Copies {
    ForeignRange offsets;
    std::uint32_t key_or_value = 0;
  };
  std::map<std::pair<std::uint64_t, std::int64_t>, Copies> records_;  // by content and timestamp; -1 for any
  std::set<std::pair<std::int64_t, std::uint32_t>> unseen_;  // timestamps and key_or_value that no original has had
  bool has_equal_record_ = false;
};

// Leaves out the records of the producer that wrote `own_offset`.
runtime::Task<client::Answer<UnexplainedRecords>> read_unexplained(LogRange copy, std::int64_t own_offset) {
  UnexplainedRecords records;
  ProducerId own = kNoProducerId;
  RecordReader reader(copy.cluster, copy.partition, own_offset < 0 ? copy.first : own_offset, copy.end);
  for (;; reader.pop()) {
    if (reader.needs_fill()) DOHLE_CO_TRY(co_await reader.fill());
    const Fingerprint* record = reader.front();
    if (record == nullptr) co_return records;
    if (record->offset == own_offset) own = record->producer;
    if (record->offset >= copy.first && (own == kNoProducerId || record->producer != own)) records.add(*record);
  }
}

// Until all are explained, or `limit` records that are newer than `newest_ms` have been read.
runtime::Task<client::Answer<>> read_originals(RecordReader& source, UnexplainedRecords& records, std::int64_t limit,
                                               std::int64_t newest_ms) {
  for (; !records.empty() && limit > 0; source.pop()) {
    if (source.needs_fill()) DOHLE_CO_TRY(co_await source.fill());
    if (source.front() == nullptr) break;
    records.explain_by(*source.front());
    limit -= source.front()->timestamp_ms > newest_ms;
  }
  co_return client::Answer<>{};
}

}  // namespace

runtime::Task<client::Answer<ForeignRange>> find_foreign_records(LogRange original, LogRange copy,
                                                                 InspectionOptions options) {
  if (copy.first >= copy.end) co_return ForeignRange{};
  const std::int64_t end = std::exchange(copy.end, std::min(copy.end, copy.first + kMaxInspectedOffsets));
  DOHLE_CO_ASSIGN(UnexplainedRecords records, co_await read_unexplained(copy, options.own_offset));
  RecordReader source(original.cluster, original.partition, original.first, original.end, options.isolation);
  const std::int64_t limit = copy.end - copy.first + (options.may_be_changed ? kSlackRecords : 0);
  DOHLE_CO_TRY(co_await read_originals(source, records, limit, INT64_MIN));
  ForeignRange foreign = records.range(options.may_be_changed);
  foreign.add({copy.end, end});
  co_return foreign;
}

runtime::Task<client::Answer<ForeignRange>> find_inherited_foreign_records(client::Admin& source,
                                                                           TopicPartition original, LogRange copy) {
  // The other mirror may have copied aborted records.
  const auto isolation = client::IsolationLevel::kReadUncommitted;
  DOHLE_CO_ASSIGN(UnexplainedRecords records, co_await read_unexplained(copy, -1));
  if (records.empty()) co_return ForeignRange{};
  const auto [oldest_ms, newest_ms] = records.time_span();
  std::vector<TopicPartition> partitions{original};
  const auto bounds =
      co_await list_log_bounds(source, std::move(partitions), isolation, std::max<std::int64_t>(oldest_ms, 0));
  DOHLE_CO_ASSIGN(const LogBounds log, bounds.at(original));
  RecordReader reader(source.cluster(), original, log.start, log.end, isolation);
  DOHLE_CO_TRY(co_await read_originals(reader, records, kSlackRecords, newest_ms));
  co_return records.range(true);
}

}  // namespace dohle::mirror
