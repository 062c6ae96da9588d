#include "log/log_reader.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <records/reader.h>

#include "segment/buffered_file.h"

namespace dohle::storage {

namespace {

// Smaller reads are copied: a sendfile of its own costs more than the bytes.
constexpr std::uint64_t kCopyBytes = 32U << 10U;
constexpr std::uint64_t kProbeStep = 512U << 10U;
constexpr std::uint64_t kPageBytes = 4096;
constexpr std::uint64_t kPlaces = 8;

std::unexpected<Error> file_is_short() { return fail(Errc::kCorrupt, "a segment file is shorter than it was"); }

// Is the range in the page cache, as far as samples tell? Its beginning is: who found it read a header there. A sample
// that fails brings its own page in: the next look, with another `turn`, is at others.
Result<> probe_range(const runtime::FileRef& file, std::uint64_t position, std::uint64_t length, std::uint64_t turn,
                     Probe probe) {
  if (probe == nullptr) return {};
  const std::uint64_t last = length - 1 - std::min(length - 1, turn % kPlaces * kPageBytes);
  for (std::uint64_t at = 0; at < last;) {
    at = std::min(at + kProbeStep, last);
    std::uint8_t byte = 0;
    const auto got = file->read_at_nowait(position + at, {&byte, 1});
    if (got && *got == 0 && file->size().value_or(position + length) < position + length) return file_is_short();
    if (got) continue;
    if (got.error().code == Errc::kWouldBlock) probe->bytes = {file, position, length};
    return fail(got.error());
  }
  return {};
}

// No checksum covers a base offset. One that is too high looks like a gap, except that its batch overlaps the next
// batch, or reaches beyond `segment_end`.
Result<> check_batch_after_gap(Segment& segment, const BatchPlace& batch, Offset segment_end, Probe probe) {
  DOHLE_ASSIGN(const auto file, segment.file(probe));
  DOHLE_ASSIGN(const auto following, BatchHeaderScanner(file, batch.end(), segment.size(), probe, true).next_intact());
  const Offset limit = following ? std::min(following->base_offset, segment_end) : segment_end;
  if (batch.last_offset < limit) return {};
  return fail(Errc::kCorrupt,
              fmt::format("{}: the batch at position {} overlaps the next one", segment.path(), batch.position));
}

}  // namespace

Result<ReadInfo> LogReader::read(Offset from, const ReadLimits& limits) {
  if (log_.follower_cache) log_.follower_cache->note_read();
  auto info = read_records(from, limits);
  if (!info && info.error().code == Errc::kCorrupt) log_.suspects.add(segment_);
  return info;
}

Result<ReadInfo> LogReader::read_records(Offset from, const ReadLimits& limits) {
  DOHLE_TRY(log_.check_online());
  if (from < log_.local_log_start() || from > log_.log_end) {
    return fail(Errc::kOffsetOutOfRange, fmt::format("offset {} is not in [{}, {}]", from.value(),
                                                     log_.local_log_start().value(), log_.log_end.value()));
  }
  ReadInfo info;
  const Offset upper = std::min(limits.upper_bound, log_.log_end);
  if (from >= upper) return info;
  const bool tell_aborted = limits.tell_aborted && log_.may_have_aborted;
  if (auto found =
          log_.tail.may_lend() ? log_.tail.read(from, upper, limits.max_bytes, limits.min_one_batch) : std::nullopt) {
    if (tell_aborted) found->aborted = aborted_between(from, upper);
    return std::move(*found);
  }
  for (auto at = log_.segments.floor(from); at != log_.segments.end(); ++at) {
    Segment& segment = *at->second;
    const auto next = std::next(at);
    if (segment.empty() && next == log_.segments.end()) break;
    info.segment = segment_ = at->first;
    OffsetIndex::Window window;
    DOHLE_ASSIGN(const auto first, segment.find(from, window, probe_));
    if (!first && next != log_.segments.end()) DOHLE_TRY(segment.check_tail(next->first, probe_));
    if (!first) continue;  // compaction or an emptied tail: the next segment has it
    if (first->magic == records::kMagicV2 && first->base_offset > from) {
      DOHLE_TRY(check_batch_after_gap(segment, *first, next == log_.segments.end() ? log_.log_end : next->first, probe_));
    }
    DOHLE_ASSIGN(const std::uint64_t end, end_position(at, upper));
    if (first->position >= end) return info;
    if (first->size > limits.max_bytes && !limits.min_one_batch) {
      info.has_more = true;
      return info;
    }
    const std::uint64_t wanted = std::max<std::uint64_t>(limits.max_bytes, first->size);
    info.bytes = end - first->position;
    info.has_more = info.bytes > wanted || (next != log_.segments.end() && next->first < upper);
    if (info.bytes <= wanted) {
      info.next_offset = info.has_more ? next->first : upper;
    } else if (limits.needs_next_offset) {
      DOHLE_TRY(end_before_indexed_batch(segment, window, *first, wanted, info));
    } else {
      DOHLE_ASSIGN(info.bytes, whole_batches(segment, window, *first, wanted));
    }
    if (tell_aborted) {
      DOHLE_ASSIGN(const auto behind,
                   segment.offset_index().offset_behind(first->position + info.bytes, window, probe_));
      info.aborted = aborted_between(from, std::min(upper, behind.value_or(upper)));
    }
    auto records = fragment(segment, first->position, info.bytes);
    if (!records && records.error().code == Errc::kCorrupt) {
      // The batches before the end of a short file are still served.
      log_.suspects.add(segment_);
      info.bytes = first->size;
      info.next_offset = kNoOffset;
      info.has_more = true;
      records = fragment(segment, first->position, info.bytes);
    }
    if (!records) return fail(records.error());
    info.records.push_back(std::move(*records));
    return info;
  }
  return info;
}

// Aborted transactions with records in [from, below). Their markers, by which they are indexed, may come much later.
std::vector<AbortedTransaction> LogReader::aborted_between(Offset from, Offset below) {
  std::vector<AbortedTransaction> out;
  for (auto at = log_.segments.floor(from); at != log_.segments.end(); ++at) {
    for (const AbortedTxn& txn : at->second->transaction_index().entries()) {
      if (txn.last_offset >= from && txn.first_offset < below) out.push_back({txn.producer_id, txn.first_offset});
      if (txn.last_stable_offset >= below) return out;
    }
  }
  return out;
}

// Of the bytes from `first` on, those before a large batch that would be cut: the reader could not use its beginning,
// and asks for it again.
Result<std::uint64_t> LogReader::whole_batches(Segment& segment, OffsetIndex::Window& window, const BatchPlace& first,
                                               std::uint64_t bytes) {
  if (first.size * OffsetIndex::kEntriesAtOnce < bytes) return bytes;
  const std::uint64_t end = first.position + bytes;
  DOHLE_ASSIGN(const auto last, segment.offset_index().batch_before(end, window, probe_));
  const bool is_cut = last && *last >= first.end() && end - *last < first.size;
  return is_cut ? *last - first.position : bytes;
}

// Limits `info` to at most `bytes` from `first` on, and finds its next offset if the index has a batch among them.
Result<> LogReader::end_before_indexed_batch(Segment& segment, OffsetIndex::Window& window, const BatchPlace& first,
                                             std::uint64_t bytes, ReadInfo& info) {
  info.bytes = bytes;
  DOHLE_ASSIGN(const auto last, segment.offset_index().batch_before(first.position + bytes, window, probe_));
  if (!last || *last < first.end()) return {};
  DOHLE_ASSIGN(const auto file, segment.file(probe_));
  DOHLE_ASSIGN(const auto batch, BatchHeaderScanner(file, *last, segment.size(), probe_, true).next_intact());
  if (!batch || batch->magic != records::kMagicV2) return {};
  info.bytes = *last - first.position;
  info.next_offset = batch->base_offset;
  return {};
}

// Where in `segment` the batches end that lie below `upper`.
Result<std::uint64_t> LogReader::end_position(Segments::Map::iterator segment, Offset upper) {
  Segment& here = *segment->second;
  const auto next = std::next(segment);
  if (upper >= log_.log_end || (next != log_.segments.end() && upper >= next->first)) return here.size();
  if (const auto cached = log_.tail.position_of(upper); cached && cached->segment_base == here.base())
    return cached->position;
  DOHLE_ASSIGN(const auto batch, here.find(upper, probe_));
  return batch ? batch->position : here.size();
}

Result<runtime::Fragment> LogReader::fragment(Segment& segment, std::uint64_t position, std::uint64_t length) {
  DOHLE_ASSIGN(auto file, segment.file(probe_));
  if (length <= kCopyBytes && log_.tail.may_lend()) {
    auto [slice, into] = Slice::allocate(length);
    DOHLE_ASSIGN(const std::size_t got, read_some(file, position, into, probe_));
    if (got != length) return file_is_short();
    return runtime::Fragment(std::move(slice));
  }
  if (const auto buffer = segment.buffer()) {
    if (auto written = buffer->if_written(position + length)) file = std::move(written);  // for sendfile
  }
  DOHLE_TRY(probe_range(file, position, length, log_.looks++, probe_));
  return runtime::Fragment(runtime::FileRange{std::move(file), position, length});
}

Result<std::optional<TimestampOffset>> LogReader::offset_for_timestamp(std::int64_t timestamp) {
  DOHLE_TRY(log_.check_online());
  switch (timestamp) {
    case kLatestTimestamp:
      return TimestampOffset{-1, log_.log_end, log_.epochs.latest() ? log_.epochs.latest()->epoch : kNoLeaderEpoch};
    case kEarliestLocalTimestamp: {
      const Offset start = log_.local_log_start();
      return TimestampOffset{-1, start, log_.epochs.epoch_at(start).value_or(kNoLeaderEpoch)};
    }
    case kEarliestTimestamp: {
      const auto earliest = log_.epochs.earliest();
      const bool known = earliest && earliest->start <= log_.log_start;
      return TimestampOffset{-1, log_.log_start, known ? earliest->epoch : kNoLeaderEpoch};
    }
    case kLatestTieredTimestamp:
    case kEarliestPendingUploadTimestamp:
      return TimestampOffset{};  // no remote storage
    case kMaxTimestamp:
      return offset_of_max_timestamp();
    default:
      break;
  }
  for (auto& [base, segment] : log_.segments) {
    // Kafka takes the time of the file for a segment without times, as of format 0. A copy or a recovery changes that,
    // and the segment would hide all behind it.
    DOHLE_ASSIGN(const TimeIndexEntry largest, segment->max_timestamp(probe_));
    if (largest.timestamp < timestamp) continue;
    DOHLE_ASSIGN(const auto found, segment->find_by_timestamp(timestamp, log_.log_start, probe_));
    // The largest timestamp may be that of a batch without records, such as a mirror's gap.
    if (found || segment->base() < log_.log_start) return found;
  }
  return std::optional<TimestampOffset>{};
}

Result<std::optional<TimestampOffset>> LogReader::offset_of_max_timestamp() {
  Segment* best = nullptr;
  TimeIndexEntry largest;
  for (auto& [base, segment] : log_.segments) {
    DOHLE_ASSIGN(const TimeIndexEntry max, segment->max_timestamp(probe_));
    if (best != nullptr && max.timestamp <= largest.timestamp) continue;
    best = segment.get();
    largest = max;
  }
  if (best == nullptr || best->empty()) return std::optional<TimestampOffset>{};
  DOHLE_ASSIGN(const OffsetIndexEntry start, best->offset_index().lookup(largest.offset, probe_));
  DOHLE_ASSIGN(const auto file, best->file(probe_));
  BatchHeaderScanner scanner(file, start.position, best->size(), probe_);
  for (;;) {
    DOHLE_ASSIGN(const auto place, scanner.next());
    if (!place) return std::optional<TimestampOffset>{};
    if (place->max_timestamp != largest.timestamp) continue;
    BatchFileReader reader(file, place->position, place->end(), probe_);
    DOHLE_ASSIGN(const auto batch, reader.next());
    if (!batch) return std::optional<TimestampOffset>{};
    if (batch->record_count() == 0 && largest.timestamp >= 0) {
      return TimestampOffset{largest.timestamp, place->last_offset, place->leader_epoch};
    }
    records::RecordReader records(*batch, &log_.services.decompressor);
    for (;;) {
      DOHLE_ASSIGN(const bool more, records.next());
      if (!more) return std::optional<TimestampOffset>{};
      if (records.record().timestamp_ms != largest.timestamp) continue;
      return TimestampOffset{largest.timestamp, records.record().offset, place->leader_epoch};
    }
  }
}

}  // namespace dohle::storage
