#include <storage/damage.h>

#include <records/builder.h>

namespace dohle::storage {

namespace {
constexpr std::int32_t kPlaceholderSequence = 0x4c4f5354;  // "LOST"
}  // namespace

void append_placeholder(OffsetSpan lost, LeaderEpoch epoch, std::vector<std::uint8_t>& out) {
  records::BatchBuilder builder(
      {.base_offset = lost.first, .base_sequence = kPlaceholderSequence, .leader_epoch = epoch});
  builder.override_last_offset(lost.end.prev());
  builder.build_onto(out);
}

bool is_placeholder(const records::BatchView& batch) {
  return batch.record_count() == 0 && !batch.has_producer_id() && batch.base_sequence() == kPlaceholderSequence;
}

std::optional<std::size_t> find_damaged_batch(Bytes records, Offset log_end, std::optional<LeaderEpoch> latest_epoch) {
  records::BatchCursor cursor(records);
  std::size_t previous_at = 0;
  Offset next{0};
  for (;;) {
    const std::size_t at = cursor.consumed();
    const auto parsed = cursor.next();
    if (!parsed) return at;
    if (!*parsed) return at == 0 && !records.empty() ? std::optional(at) : std::nullopt;
    const records::BatchView& batch = **parsed;
    const bool is_future_epoch = latest_epoch && batch.leader_epoch() > *latest_epoch;
    if (!batch.crc_ok() || batch.base_offset() >= log_end || is_future_epoch) return at;
    if (batch.base_offset() < next) return previous_at;  // either base offset may be the wrong one
    previous_at = at;
    next = batch.next_offset();
  }
}

}  // namespace dohle::storage
