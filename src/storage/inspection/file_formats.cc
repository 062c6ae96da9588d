#include <storage/file_formats.h>

#include <base/collections.h>

#include "producers/producer_snapshot.h"
#include "segment/transaction_index.h"

namespace dohle::storage {

std::vector<OffsetIndexEntry> decode_offset_index(Bytes content, Offset base) {
  std::vector<OffsetIndexEntry> out(content.size() / kOffsetIndexEntryBytes);
  for (std::size_t n = 0; n < out.size(); ++n) {
    out[n] = OffsetIndexEntry::decode(&content[n * kOffsetIndexEntryBytes], base);
  }
  return out;
}

std::vector<TimeIndexEntry> decode_time_index(Bytes content, Offset base) {
  std::vector<TimeIndexEntry> out(content.size() / kTimeIndexEntryBytes);
  for (std::size_t n = 0; n < out.size(); ++n) {
    out[n] = TimeIndexEntry::decode(&content[n * kTimeIndexEntryBytes], base);
  }
  return out;
}

Result<std::vector<TransactionIndexEntry>> decode_transaction_index(Bytes content) {
  const std::size_t whole = content.size() - content.size() % TransactionIndex::kEntryBytes;
  return read_transaction_index(content.first(whole));
}

Result<std::vector<ProducerInfo>> decode_producer_snapshot(Bytes content) {
  DOHLE_ASSIGN(const auto producers, read_producer_snapshot(content));
  return to_vector(producers, [](const auto& each) { return describe_producer(each.first, each.second); });
}

}  // namespace dohle::storage
