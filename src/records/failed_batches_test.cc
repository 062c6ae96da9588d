#include <records/failed_batches.h>

#include <array>

#include <gtest/gtest.h>

namespace dohle::records {
namespace {

constexpr std::int64_t kInFlightMs = kInFlightExpiry.count();

TEST(FailedBatches, HoldsOnlyTheLaterBatchesOfTheSameProducer) {
  for (const std::int32_t sequence : {0, 77, INT32_MAX}) {
    const BatchPosition first{{}, LeaderEpoch(3), ProducerId(9), 1, sequence, 5};
    BatchPosition later = first;
    later.sequence = sequence == INT32_MAX ? 4 : sequence + 5;
    FailedBatches<char> failed;
    failed.add(first, 'a', 0);
    EXPECT_EQ(failed.failure_before(later, 0), 'a');
    EXPECT_EQ(failed.failure_before(first, 0), std::nullopt);
    EXPECT_EQ(failed.failure_before(later, kInFlightMs), std::nullopt);

    for (const std::int32_t gap : {-1, 0, 1}) {
      BatchPosition next = later;
      next.sequence += gap;
      EXPECT_EQ(failed.failure_before(next, 0), 'a');
      EXPECT_EQ(failed.failure_directly_before(next, 0), gap == 0 ? std::optional('a') : std::nullopt);
    }

    std::array others{later, later, later, later, later};
    others[0].partition.partition += 1;
    others[1].leader_epoch = LeaderEpoch(4);
    others[2].producer_id = ProducerId(10);
    others[3].producer_epoch = 2;
    others[4].sequence = sequence == 0 ? INT32_MAX : sequence - 1;
    for (const BatchPosition& other : others) EXPECT_EQ(failed.failure_before(other, 0), std::nullopt);

    failed.add(first, 'b', 0, 2 * kInFlightExpiry);
    EXPECT_EQ(failed.failure_before(later, kInFlightMs), 'b');
    EXPECT_EQ(failed.failure_before(later, 2 * kInFlightMs), std::nullopt);

    failed.remove(first);
    EXPECT_EQ(failed.failure_before(later, 0), std::nullopt);
  }
}

TEST(FailedBatches, IgnoresFurtherProducersUntilEntriesExpire) {
  const auto batch = [](std::int64_t producer, std::int32_t sequence) {
    return BatchPosition{{}, LeaderEpoch(0), ProducerId(producer), 0, sequence};
  };
  FailedBatches<char> failed(1);
  failed.add(batch(1, 0), 'a', 0);
  failed.add(batch(2, 0), 'b', 0);
  failed.add(batch(1, 1), 'c', 0);
  EXPECT_EQ(failed.failure_before(batch(1, 2), 0), 'c');
  EXPECT_EQ(failed.failure_before(batch(2, 1), 0), std::nullopt);
  failed.add(batch(2, 0), 'b', kInFlightMs);
  EXPECT_EQ(failed.failure_before(batch(2, 1), kInFlightMs), 'b');
}

}  // namespace
}  // namespace dohle::records
