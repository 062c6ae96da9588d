#include "runtime/key_lookup.h"

#include <cstdint>
#include <memory>
#include <string>

#include <client/partitioner.h>
#include <gtest/gtest.h>

namespace dohle::v1::streams::detail {
namespace {

// An instance with partition 0 of 2.
class MissingKey : public ::testing::Test {
 protected:
  static std::string key_of_partition(std::int32_t partition, const std::string& prefix) {
    std::string key = prefix;
    while (client::partition_for_key(as_bytes(key), 2) != partition) key += 'x';
    return key;
  }

  bool is_known_to_be_absent(const std::string& key, bool has_both_partitions = false) {
    KeyLookup lookup(&key);
    lookup.note_partition(store_, 0, 2);
    if (has_both_partitions) lookup.note_partition(store_, 1, 2);
    return lookup.verdict("s").has_value();
  }

  MemoryBudget budget_{1 << 20, 0};
  TaskContext context_{{0, 0}, "app", {}, nullptr, budget_};
  StoreDefinition definition_ = StoreBuilder::key_value<std::string, std::string>("s", {.logging = false}).definition();
  std::unique_ptr<ByteStore> rows_ = make_memory_store(budget_);
  StateStore store_{definition_, "log", *rows_, context_};
};

TEST_F(MissingKey, IsAbsentOnlyIfItsPartitionWasRead) {
  store_.write(key_of_partition(0, "stored"), {}, "v", 0);
  EXPECT_TRUE(is_known_to_be_absent(key_of_partition(0, "k")));
  EXPECT_FALSE(is_known_to_be_absent(key_of_partition(1, "k")));
}

TEST_F(MissingKey, NeedsAllPartitionsIfAnotherPartitionerPlacedTheKeys) {
  store_.write(key_of_partition(1, "stored"), {}, "v", 0);
  EXPECT_FALSE(is_known_to_be_absent(key_of_partition(0, "k")));
  EXPECT_TRUE(is_known_to_be_absent(key_of_partition(0, "k"), true));
}

}  // namespace
}  // namespace dohle::v1::streams::detail
