#include "failed_batches.h"

#include <array>

#include <gtest/gtest.h>

namespace dohle::validation {
namespace {

TEST(FailedBatches, HoldsOnlyTheLaterBatchesOfTheSameProducer) {
  using enum BatchFailure;
  for (const std::int32_t sequence : {0, 77, INT32_MAX}) {
    const runtime::MonotonicTime now;
    const BatchPosition first{{}, LeaderEpoch(3), ProducerId(9), 1, sequence};
    BatchPosition later = first;
    later.sequence = sequence == INT32_MAX ? 4 : sequence + 5;
    FailedBatches failed;
    failed.on_verdict(first, kDeferred, now);
    EXPECT_EQ(failed.failure_before(later, now), kDeferred);
    EXPECT_EQ(failed.failure_before(first, now), kNone);
    EXPECT_EQ(failed.failure_before(later, now + FailedBatches::kDeferredExpiry), kNone);

    std::array others{later, later, later, later, later};
    others[0].partition.partition += 1;
    others[1].leader_epoch = LeaderEpoch(4);
    others[2].producer_id = ProducerId(10);
    others[3].producer_epoch = 2;
    others[4].sequence = sequence == 0 ? INT32_MAX : sequence - 1;
    for (const BatchPosition& other : others) EXPECT_EQ(failed.failure_before(other, now), kNone);

    failed.on_verdict(first, kRejected, now);
    EXPECT_EQ(failed.failure_before(later, now + FailedBatches::kDeferredExpiry), kRejected);
    EXPECT_EQ(failed.failure_before(later, now + FailedBatches::kRejectedExpiry), kNone);

    failed.on_verdict(first, kNone, now);
    EXPECT_EQ(failed.failure_before(later, now), kNone);
  }
}

}  // namespace
}  // namespace dohle::validation
