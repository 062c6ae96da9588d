#include "runtime/key_lookup.h"

#include <client/partitioner.h>
#include <fmt/format.h>

namespace dohle::v1::streams::detail {

void KeyLookup::note_partition(StateStore& store, std::int32_t partition, std::int32_t partition_count) {
  constexpr int kSampledKeys = 16;
  ++partitions_read_;
  partition_count_ = partition_count;
  if (is_found_ || partition_count <= 1) return;
  const auto partition_of = [&](std::string_view key) {
    return client::partition_for_key(as_bytes(key), partition_count);
  };
  key_partition_ = partition_of(store.key_bytes(key_).text());
  if (key_partition_ != partition) return;
  // The input may come from a producer with another partitioner, such as librdkafka's default one.
  follows_default_partitioner_ = true;
  Cursor stored(store, {});
  for (int count = 0; count < kSampledKeys && stored.next(); ++count) {
    if (partition_of(stored.key()) != partition) follows_default_partitioner_ = false;
  }
}

Result<> KeyLookup::verdict(std::string_view store) const {
  if (is_found_ || partitions_read_ >= partition_count_ || follows_default_partitioner_.value_or(false)) return {};
  if (!follows_default_partitioner_) {
    return Error{ErrorCode::kNotLeaderOrFollower,
                 fmt::format("The key belongs to partition {} of store {}, which is not on this instance",
                             key_partition_, store)};
  }
  return Error{ErrorCode::kNotLeaderOrFollower,
               fmt::format("The key is not on this instance, and the keys of store {} do not follow the default "
                           "partitioner; set QueryOptions::partition",
                           store)};
}

}  // namespace dohle::v1::streams::detail
