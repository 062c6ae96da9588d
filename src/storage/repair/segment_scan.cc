#include "repair/segment_scan.h"

#include <algorithm>
#include <vector>

namespace dohle::storage {

namespace {
constexpr std::uint64_t kScanStepBytes = std::uint64_t{4} << 20U;
}  // namespace

Result<std::optional<DamagedBytes>> SegmentScan::advance(const Visitor& visit) {
  if (file_ == nullptr) {
    if (setup_.buffer) DOHLE_TRY(setup_.buffer->write_buffer());
    DOHLE_ASSIGN(file_, setup_.files.open(setup_.path, runtime::OpenMode::kRead));
  }
  BatchFileReader reader(file_, position_, setup_.size);
  for (const std::uint64_t until = position_ + kScanStepBytes; !is_done() && position_ < until;) {
    DOHLE_ASSIGN(const auto batch, next_valid(reader));
    if (!batch) return skip_damage(reader);
    position_ = reader.position();
    next_ = batch->next_offset();
    if (visit) DOHLE_TRY(visit(*batch));
  }
  return std::nullopt;
}

Result<std::optional<records::BatchView>> SegmentScan::next_valid(BatchFileReader& reader) const {
  DOHLE_ASSIGN(const auto batch, reader.next_sound());
  if (!batch || batch->base_offset() < next_ || batch->base_offset() >= setup_.offsets.end) return std::nullopt;
  if (setup_.latest_epoch && batch->leader_epoch() > *setup_.latest_epoch) return std::nullopt;
  if (batch->base_offset() == next_ || !batch->is_v2()) return batch;
  // A gap comes from compaction, or from a base offset that is too high: then the batch overlaps what follows it.
  if (batch->next_offset() > setup_.offsets.end) return std::nullopt;
  DOHLE_ASSIGN(const auto following, header_at(reader.position()));
  if (following && following->base_offset > next_ && following->base_offset < batch->next_offset()) return std::nullopt;
  return batch;
}

Result<std::optional<BatchPlace>> SegmentScan::header_at(std::uint64_t position) const {
  return BatchHeaderScanner(file_, position, setup_.size, nullptr, true).next_intact();
}

Result<DamagedBytes> SegmentScan::skip_damage(BatchFileReader& reader) {
  DamagedBytes out{.offsets = {next_, std::max(next_, setup_.offsets.end)}, .position = position_};
  // Where two intact batches overlap after a gap, either base offset may be the wrong one, so both are replaced.
  DOHLE_ASSIGN(const auto first, header_at(position_));
  if (first && first->base_offset > next_) {
    DOHLE_ASSIGN(const auto second, header_at(first->end()));
    const bool overlaps = second && second->base_offset > next_ && second->base_offset <= first->last_offset;
    const bool first_fills_gap =
        overlaps && second->base_offset - next_ == first->last_offset.next() - first->base_offset;
    if (overlaps && !first_fills_gap) position_ = second->position;
  }
  for (;;) {
    DOHLE_ASSIGN(const bool has_more, reader.skip_damage(position_, next_));
    position_ = reader.position();
    if (!has_more) break;
    DOHLE_ASSIGN(const auto batch, next_valid(reader));
    if (!batch) continue;
    out.offsets.end = batch->base_offset();
    break;
  }
  next_ = out.offsets.end;
  out.size = position_ - out.position;
  out.is_one_batch = first && first->size == out.size && first->base_offset == out.offsets.first &&
                     first->last_offset.next() == out.offsets.end;
  return out;
}

Result<> SegmentScan::save(const DamagedBytes& damage, const std::string& path) const {
  DOHLE_ASSIGN(const auto copy, setup_.files.open(path, runtime::OpenMode::kTruncate));
  std::vector<std::uint8_t> piece;
  for (std::uint64_t done = 0; done < damage.size; done += piece.size()) {
    piece.resize(std::min(kScanStepBytes, damage.size - done));
    DOHLE_ASSIGN(const std::size_t read, file_->read_at(damage.position + done, piece));
    if (read == 0) break;
    piece.resize(read);
    DOHLE_TRY(copy->write_at(done, Bytes(piece)));
  }
  return copy->sync();
}

}  // namespace dohle::storage
