#include "stored/chunk_batches.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <records/reader.h>

namespace dohle::backup {
namespace {

// The hidden transactions whose markers have not been passed yet.
class HiddenTransactions {
 public:
  explicit HiddenTransactions(const Chunk& chunk) {
    for (const auto& [producer, first] : chunk.hidden) open_.emplace(producer, first);
  }

  // Takes the batches in order. False for a marker, and for a batch of a hidden transaction.
  bool pass(const records::BatchView& batch) {
    const auto first = open_.lower_bound({batch.producer_id().value(), INT64_MIN});
    const auto last = open_.upper_bound({batch.producer_id().value(), batch.last_offset().value()});
    if (!batch.is_control()) return !batch.is_transactional() || first == last;
    open_.erase(first, last);
    return false;
  }

  [[nodiscard]] bool is_open(const client::AbortedTransaction& one) const {
    return open_.contains({one.producer_id, one.first_offset});
  }

 private:
  std::set<std::pair<std::int64_t, std::int64_t>> open_;  // producer id and first offset
};

}  // namespace

Bytes narrow_chunk(Chunk& chunk, Bytes batches, std::int64_t start, std::int64_t end) {
  if (start <= chunk.from && chunk.to <= end) return batches;
  HiddenTransactions hidden(chunk);
  std::size_t first_byte = 0;
  std::size_t end_byte = 0;
  records::BatchCursor cursor(batches);
  while (const auto batch = cursor.next().value_or(std::nullopt)) {
    if (batch->base_offset().value() >= end) break;
    end_byte = cursor.consumed();
    if (batch->last_offset().value() >= start) continue;
    hidden.pass(*batch);
    first_byte = end_byte;
  }
  std::erase_if(chunk.hidden, [&hidden](const client::AbortedTransaction& one) { return !hidden.is_open(one); });
  chunk.from = std::max(chunk.from, start);
  chunk.to = std::min(chunk.to, end);
  chunk.records = -1;
  return batches.first(end_byte).subspan(first_byte);
}

std::int64_t count_records(const Chunk& chunk, Bytes batches) {
  HiddenTransactions hidden(chunk);
  std::int64_t count = 0;
  records::BatchCursor cursor(batches);
  while (const auto batch = cursor.next().value_or(std::nullopt)) {
    if (!hidden.pass(*batch)) continue;
    if (batch->is_v2() && batch->base_offset().value() >= chunk.from) {
      count += batch->record_count().value_or(0);
      continue;
    }
    // A record that cannot be decoded is stored nevertheless, and does not count.
    static_cast<void>(records::for_each(*batch, [&](const records::RecordView& record) -> Result<> {
      count += record.offset.value() >= chunk.from ? 1 : 0;
      return {};
    }));
  }
  return std::clamp<std::int64_t>(count, 0, chunk.to - chunk.from);
}

}  // namespace dohle::backup
