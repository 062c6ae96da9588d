#include <mirror/forwarding/batch_packer.h>

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <protocol/mirror_produce.h>
#include <records/builder.h>
#include <records/reader.h>

namespace dohle::mirror {
namespace {

using records::BatchView;

// Each 2^31 offsets of a gap cost the target a segment, until retention removes it.
constexpr std::int64_t kMaxGapOffsets = std::int64_t{1} << 46;

// The reader has parsed it before.
BatchView view_of_batch(const Slice& batch) { return *BatchView::parse(batch.bytes()); }

std::unexpected<Error> unreadable_batch(std::int64_t offset, const std::string& cause) {
  return fail(Errc::kCorrupt, fmt::format("The source's batch at offset {} cannot be read: {}", offset, cause));
}

void add_part(OutgoingBatch& out, Slice part) {
  out.bytes += part.size();
  out.parts.push_back(std::move(part));
}

bool is_small_batch(const BatchView& batch, const PackLimits& limits) {
  return batch.size_bytes() < limits.min_whole_bytes / (batch.is_compressed() ? 4 : 1);
}

// Records keep their codec, or the copy would outgrow its retention.bytes.
records::Compression compression_for(const BatchView& batch, const PackLimits& limits) {
  if (limits.compression.type != records::CompressionType::kNone) return limits.compression;
  return {*batch.compression(), std::nullopt};
}

class AppendingPacker final : public BatchPacker {
 public:
  Result<OutgoingBatch> next(const PackLimits& limits) override {
    OutgoingBatch out;
    if (goes_whole(limits)) return take_whole();
    std::optional<records::BatchBuilder> builder;
    do {
      if (!front().batch.empty()) {
        DOHLE_ASSIGN(const bool is_done, take_records(limits, builder, out));
        if (!is_done) break;
      }
      out.end = front().end;
      pop_front();
    } while (!empty() && !goes_whole(limits));
    if (builder) add_part(out, builder->build());
    return out;
  }

 private:
  // A broker takes from a producer only what a producer could have written: no gaps, and no times of a broker.
  [[nodiscard]] bool goes_whole(const PackLimits& limits) {
    if (reader_ || front().batch.empty()) return false;
    const BatchView batch = view_of_batch(front().batch);
    const auto wanted = limits.compression.type;
    return batch.is_v2() && batch.base_offset().value() >= front().from && *batch.record_count() > 0 &&
           *batch.record_count() - 1 == batch.last_offset_delta() && !batch.has_delete_horizon() &&
           batch.timestamp_type() == records::TimestampType::kCreateTime && !is_small_batch(batch, limits) &&
           batch.size_bytes() <= limits.max_bytes &&
           (wanted == records::CompressionType::kNone || batch.compression() == wanted);
  }

  OutgoingBatch take_whole() {
    const BatchView batch = view_of_batch(front().batch);
    OutgoingBatch out;
    out.records = *batch.record_count();
    out.ranges.push_back({batch.base_offset().value(), out.records});
    out.last = {batch.last_offset().value(), batch.max_timestamp()};
    out.end = front().end;
    const MutableBytes bytes = front().batch.mutable_bytes();
    records::set_base_offset(bytes, Offset(0));
    records::set_leader_epoch(bytes, kNoLeaderEpoch);
    store_be<std::int16_t>(bytes.data() + records::layout::kAttributes, batch.compression_id());
    add_part(out, front().batch);
    pop_front();
    return out;
  }

  // False if the builder is full before the first batch has ended.
  Result<bool> take_records(const PackLimits& limits, std::optional<records::BatchBuilder>& builder,
                            OutgoingBatch& out) {
    const BatchView batch = view_of_batch(front().batch);
    if (builder && !compresses_ && batch.is_compressed()) return false;
    if (!reader_) reader_.emplace(batch, &decompressor_);
    for (;; has_record_ = false) {
      if (!has_record_) {
        const auto found = reader_->next();
        if (!found) return unreadable_batch(front().from, found.error().message);
        if (!*found) break;
        has_record_ = true;
      }
      const records::RecordView& record = reader_->record();
      const std::int64_t offset = record.offset.value();
      if (offset < front().from) continue;
      const std::size_t max_bytes = std::min(limits.merged_bytes, limits.max_bytes);
      if (builder && builder->uncompressed_bytes() + record.size_bytes > max_bytes) return false;
      if (!builder) {
        builder.emplace(records::BuilderOptions{.compression = compression_for(batch, limits)});
        compresses_ = compression_for(batch, limits).type != records::CompressionType::kNone;
      }
      builder->append_at(Offset(out.records++), record.timestamp_ms, record.key, record.value, record.headers);
      if (out.ranges.empty() || out.ranges.back().first + out.ranges.back().count != offset) {
        out.ranges.push_back({offset, 0});
      }
      ++out.ranges.back().count;
      out.last = {offset, record.timestamp_ms};
      out.end = {record.offset.next().value(), front().end.leader_epoch};
    }
    reader_.reset();
    return true;
  }

  records::Decompressor decompressor_;
  std::optional<records::RecordReader> reader_;  // of the first batch, once it has been begun
  bool has_record_ = false;                      // the reader's record has not been taken yet
  bool compresses_ = false;                      // the batch that is being built
};

// The records of `batch` from offset `from` on, with magic 2 and the same offsets. Empty if there are none.
Result<Slice> rebuild_batch(const BatchView& batch, std::int64_t from) {
  std::optional<records::BatchBuilder> builder;
  const Result<> read = records::for_each(batch, [&](const records::RecordView& record) -> Result<> {
    if (record.offset.value() < from) return {};
    if (!builder) {
      const bool is_append_time = record.timestamp_type == records::TimestampType::kLogAppendTime;
      records::BuilderOptions options{.compression = {*batch.compression(), std::nullopt}};
      options.base_offset = record.offset;
      if (is_append_time) options.timestamp_type = record.timestamp_type;
      options.log_append_time_ms = record.timestamp_ms;
      builder.emplace(options);
    }
    if (record.offset < builder->next_offset() || record.offset > batch.last_offset() ||
        batch.last_offset() - record.offset >= protocol::kMaxMirrorSpan) {
      return fail(Errc::kCorrupt, "its offsets are out of order");
    }
    builder->append_at(record.offset, record.timestamp_ms, record.key, record.value, record.headers);
    return {};
  });
  if (!read) return unreadable_batch(from, read.error().message);
  return builder ? builder->build() : Slice();
}

class OffsetKeepingPacker final : public BatchPacker {
 public:
  OffsetKeepingPacker(std::int64_t log_end, bool is_log_empty) : end_(log_end), is_log_empty_(is_log_empty) {}

  Result<OutgoingBatch> next(const PackLimits& limits) override {
    OutgoingBatch out;
    const std::int64_t first = end_;
    if (front().end.offset - first > kMaxGapOffsets) {
      return fail(Errc::kUnsupported, fmt::format("The gap from offset {} to {} is larger than the limit of 2^46",
                                                  first, front().end.offset));
    }
    is_log_empty_ = is_log_empty_ && front().from > end_;
    if (is_log_empty_) {
      out.moves_log_start = true;
      add_gap(out, first, front().from);
    }
    while (!is_log_empty_ && !empty()) {
      DOHLE_ASSIGN(const bool is_taken, take_front(out, first, limits));
      if (!is_taken) break;
      leader_epoch_ = front().end.leader_epoch;
      pop_front();
    }
    out.end = {end_, leader_epoch_};
    return out;
  }

 private:
  // As far as the append that begins at `first` has room for it.
  void add_gap(OutgoingBatch& out, std::int64_t first, std::int64_t gap_end) {
    gap_end = std::min(gap_end, first + kMaxGapBatchOffsets);
    if (gap_end > end_) add_part(out, gap_batch(std::exchange(end_, gap_end), gap_end, front().marker_time_ms));
  }

  // False if the rest of it has to go into the next append.
  Result<bool> take_front(OutgoingBatch& out, std::int64_t first, const PackLimits& limits) {
    Item& item = front();
    if (!item.batch.empty()) {
      const BatchView batch = view_of_batch(item.batch);
      const std::int64_t from = std::max(item.from, end_);
      if (!batch.is_v2() || batch.base_offset().value() < from || *batch.record_count() == 0) {
        DOHLE_ASSIGN(item.batch, rebuild_batch(batch, from));
      }
    }
    if (!item.batch.empty()) {
      const BatchView batch = view_of_batch(item.batch);
      add_gap(out, first, batch.base_offset().value());
      const bool fits = out.bytes + batch.size_bytes() <= limits.merged_bytes &&
                        batch.next_offset().value() - first <= protocol::kMaxMirrorSpan;
      if (end_ < batch.base_offset().value() || (!fits && !out.parts.empty())) return false;
      out.records += *batch.record_count();
      end_ = batch.next_offset().value();
      add_part(out, std::exchange(item.batch, {}));
    }
    add_gap(out, first, item.end.offset);
    return end_ >= item.end.offset;
  }

  std::int64_t end_;  // of the target's log, after all that has been packed
  std::int32_t leader_epoch_ = -1;
  bool is_log_empty_;
};

}  // namespace

Slice gap_batch(std::int64_t first, std::int64_t end, std::int64_t timestamp_ms) {
  records::BatchBuilder builder({.base_offset = Offset(first)});
  builder.set_max_timestamp_ms(timestamp_ms);
  builder.override_last_offset(Offset(end - 1));
  return builder.build();
}

std::unique_ptr<BatchPacker> BatchPacker::appending() { return std::make_unique<AppendingPacker>(); }

std::unique_ptr<BatchPacker> BatchPacker::keeping_offsets(std::int64_t log_end, bool is_log_empty) {
  return std::make_unique<OffsetKeepingPacker>(log_end, is_log_empty);
}

void BatchPacker::add(client::FetchedBatches fetched) {
  std::int64_t from = fetched.from;
  auto marker = fetched.marker_times.begin();
  const auto take_markers = [&](std::int64_t end) {
    std::int64_t latest_ms = -1;
    for (; marker != fetched.marker_times.end() && marker->first < end; ++marker)
      latest_ms = std::max(latest_ms, marker->second);
    return latest_ms;
  };
  for (Slice& batch : fetched.batches) {
    const BatchView view = view_of_batch(batch);
    const client::ConsumerPosition end{view.next_offset().value(), view.leader_epoch().value()};
    bytes_ += view.size_bytes();
    items_.push_back(
        {std::move(batch), std::exchange(from, end.offset), end, view.size_bytes(), take_markers(end.offset)});
  }
  if (fetched.batches.empty() || from < fetched.to.offset)
    items_.push_back({{}, from, fetched.to, 0, take_markers(INT64_MAX)});
}

void BatchPacker::pop_front() {
  bytes_ -= items_.front().bytes;
  items_.pop_front();
}

}  // namespace dohle::mirror
