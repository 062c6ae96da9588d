// Decides whether a query that has not found its key may say that the key does not exist.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <dohle/result.h>

#include "state/state_store.h"

namespace dohle::v1::streams::detail {

class KeyLookup {
 public:
  // `key` has the store's key type, and outlives the lookup.
  explicit KeyLookup(const void* key) : key_(key) {}

  void note_found() { is_found_ = true; }
  // After each partition has been read, on its thread. Throws as the store does.
  void note_partition(StateStore& store, std::int32_t partition, std::int32_t partition_count);
  // kNotLeaderOrFollower unless the key was found, or a partition that was read is the only one that could have it.
  [[nodiscard]] Result<> verdict(std::string_view store) const;

 private:
  const void* key_;
  bool is_found_ = false;
  std::int32_t partitions_read_ = 0;
  std::int32_t partition_count_ = 0;
  std::int32_t key_partition_ = -1;
  std::optional<bool> follows_default_partitioner_;  // known once the key's partition has been read
};

}  // namespace dohle::v1::streams::detail
