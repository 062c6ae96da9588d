#include "share/log_batches.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <records/batch.h>

namespace dohle::broker {
namespace {

// Follows which producers are inside an aborted transaction, batch by batch.
class AbortedProducers {
 public:
  explicit AbortedProducers(std::span<const storage::AbortedTransaction> aborted)
      : upcoming_(aborted.begin(), aborted.end()) {
    std::ranges::sort(upcoming_, std::greater(), &storage::AbortedTransaction::first_offset);
  }

  bool is_aborted(Bytes v2_header, std::int64_t last_offset) {
    const auto bits = load_be<std::int16_t>(v2_header.data() + records::layout::kAttributes);
    if ((bits & records::attributes::kTransactional) == 0) return false;
    for (; !upcoming_.empty() && upcoming_.back().first_offset.value() <= last_offset; upcoming_.pop_back()) {
      open_.insert(upcoming_.back().producer_id.value());
    }
    const auto producer = load_be<std::int64_t>(v2_header.data() + records::layout::kProducerId);
    // Consumers get the markers, and acknowledge them as gaps.
    if ((bits & records::attributes::kControl) != 0) open_.erase(producer);
    return open_.contains(producer);
  }

 private:
  std::vector<storage::AbortedTransaction> upcoming_;  // the next one last
  std::set<std::int64_t> open_;
};

// Reads batch headers from one fragment, at ascending positions.
class HeaderWindow {
 public:
  explicit HeaderWindow(const runtime::Fragment& fragment) : file_(std::get_if<runtime::FileRange>(&fragment)) {
    if (file_ == nullptr) window_ = std::get<Slice>(fragment).bytes();
  }

  // Shorter than a header only at the end of the fragment. `expects_small`: read the following headers as well.
  Result<Bytes> at(std::uint64_t position, bool expects_small) {
    if (file_ != nullptr && position + records::kBatchHeaderBytes > window_at_ + window_.size()) {
      const std::uint64_t wanted = expects_small ? kWindowBytes : records::kBatchHeaderBytes;
      const auto size = std::min(wanted, file_->length - position);
      if (expects_small) large_.resize(kWindowBytes);
      const MutableBytes into = (expects_small ? MutableBytes(large_) : MutableBytes(small_)).first(size);
      DOHLE_ASSIGN(const std::size_t got, file_->file->read_at(file_->offset + position, into));
      window_ = into.first(got);
      window_at_ = position;
    }
    return window_.subspan(position - window_at_);
  }

  static constexpr std::uint64_t kSmallBatchBytes = 2048;

 private:
  static constexpr std::uint64_t kWindowBytes = 16384;

  const runtime::FileRange* file_;
  Bytes window_;
  std::uint64_t window_at_ = 0;
  std::array<std::uint8_t, records::kBatchHeaderBytes> small_{};
  std::vector<std::uint8_t> large_;
};

// Appends to `out` until `last_wanted` is reached or a batch is cut off.
Result<> scan_fragments(const runtime::Fragments& fragments, std::int64_t from, std::int64_t last_wanted,
                        std::int64_t log_end, AbortedProducers& producers, std::vector<LogBatch>& out) {
  std::uint64_t total = 0;
  // Offsets are missing in or before the last batch. The next header shows whether that is compaction or corruption.
  bool has_gap = false;
  for (const runtime::Fragment& fragment : fragments) {
    HeaderWindow window(fragment);
    const std::uint64_t size = runtime::size_of(fragment);
    bool expects_small = false;
    for (std::uint64_t position = 0; position < size;) {
      DOHLE_ASSIGN(const Bytes header, window.at(position, expects_small));
      DOHLE_ASSIGN(const auto prefix, records::peek(header));
      if (has_gap && prefix && prefix->offset.value() <= out.back().last) {
        out.pop_back();
        return fail(Errc::kCorrupt, "a batch overlaps the next one");
      }
      if (has_gap && out.back().last >= last_wanted) return {};
      if (!prefix || prefix->size_bytes > size - position) return {};
      position += prefix->size_bytes;
      total += prefix->size_bytes;
      expects_small = prefix->size_bytes < HeaderWindow::kSmallBatchBytes;
      // The header of an old message set has only its last offset.
      const std::int64_t next = out.empty() ? from : out.back().last + 1;
      LogBatch batch{.first = next, .last = prefix->offset.value(), .end_position = total};
      std::int64_t record_count = 1;  // at least, in an old message set
      if (prefix->magic == records::kMagicV2) {
        if (std::min(prefix->size_bytes, header.size()) < records::kBatchHeaderBytes) {
          return fail(Errc::kCorrupt, "a batch is smaller than its header");
        }
        batch.first = prefix->offset.value();
        batch.last =
            (prefix->offset + load_be<std::int32_t>(header.data() + records::layout::kLastOffsetDelta)).value();
        record_count = load_be<std::int32_t>(header.data() + records::layout::kRecordCount);
        // Nothing in a batch without records is delivered either. A mirror's may span a billion offsets.
        batch.is_aborted = producers.is_aborted(header, batch.last) || record_count == 0;
      }
      if (batch.last < std::max(batch.first, next) || (!out.empty() && batch.first < next)) {
        return fail(Errc::kCorrupt, "the offsets of a batch are out of order");
      }
      if (batch.last >= log_end) return fail(Errc::kCorrupt, "a batch ends beyond the log");
      out.push_back(batch);
      has_gap = batch.first > next || Offset(batch.last) - Offset(batch.first) >= record_count;
      if (!has_gap && batch.last >= last_wanted) return {};
    }
  }
  return {};
}

}  // namespace

Result<std::vector<LogBatch>> scan_log_batches(const runtime::Fragments& records, std::int64_t from,
                                               std::int64_t last_wanted, std::int64_t log_end,
                                               std::span<const storage::AbortedTransaction> aborted) {
  std::vector<LogBatch> out;
  AbortedProducers producers(aborted);
  auto scanned = scan_fragments(records, from, last_wanted, log_end, producers, out);
  if (!out.empty()) return out;
  return scanned ? fail(Errc::kCorrupt, "the first batch is cut off") : fail(std::move(scanned).error());
}

runtime::Fragments acquired_fragments(const runtime::Fragments& records, std::span<const LogBatch> batches,
                                      std::span<const AcquiredRange> acquired) {
  // The batch that holds an offset, or the one before if the offset was compacted away.
  const auto floor = [batches](std::int64_t offset) {
    return std::ranges::upper_bound(batches.subspan(1), offset, {}, &LogBatch::first) - 1;
  };
  const auto first = floor(acquired.front().first);
  const std::uint64_t begin = first == batches.begin() ? 0 : (first - 1)->end_position;
  const std::uint64_t end = floor(acquired.back().last)->end_position;
  runtime::Fragments out;
  std::uint64_t position = 0;
  for (auto fragment = records.begin(); position < end; position += runtime::size_of(*fragment++)) {
    const std::uint64_t skip = std::max(begin, position) - position;
    const std::uint64_t stop = std::min(end - position, runtime::size_of(*fragment));
    if (skip >= stop) continue;
    if (const auto* slice = std::get_if<Slice>(&*fragment)) {
      out.emplace_back(slice->sub(skip, stop - skip));
    } else {
      const auto& range = std::get<runtime::FileRange>(*fragment);
      out.emplace_back(runtime::FileRange{range.file, range.offset + skip, stop - skip});
    }
  }
  return out;
}

}  // namespace dohle::broker
