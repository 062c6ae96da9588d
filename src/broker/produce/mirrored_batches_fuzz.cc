#include <cstddef>
#include <cstdint>
#include <vector>

#include "produce/mirrored_batches.h"

// What is accepted has valid CRCs, no producer, and no hole between its batches.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle;
  std::vector<std::uint8_t> bytes(data, data + size);
  // Mutated batches get past the CRC check.
  for (records::BatchCursor cursor(bytes); const auto batch = cursor.next().value_or(std::nullopt);) {
    std::uint8_t* const at = bytes.data() + cursor.consumed() - batch->size_bytes();
    if (batch->is_v2()) store_be<std::uint32_t>(at + records::layout::kCrc, batch->computed_crc());
  }
  broker::MirroredBatches batches(bytes);
  if (!batches.advance(std::size_t{1} << 20U).value_or(false)) return 0;
  batches.set_leader_epoch(LeaderEpoch(3));
  Offset next = kNoOffset;
  for (records::BatchCursor cursor(bytes); const auto batch = cursor.next().value_or(std::nullopt);) {
    if (!batch->crc_ok() || batch->has_producer_id() || batch->is_transactional()) __builtin_trap();
    if (next != kNoOffset && batch->base_offset() != next) __builtin_trap();
    next = batch->next_offset();
  }
  return 0;
}
