#include "deferred_batches.h"

#include <array>

#include <gtest/gtest.h>

namespace dohle::validation {
namespace {

TEST(DeferredBatches, HoldsOnlyTheLaterBatchesOfTheSameProducer) {
  for (const std::int32_t sequence : {0, 77, INT32_MAX}) {
    const runtime::MonotonicTime now;
    const BatchPosition first{{}, LeaderEpoch(3), ProducerId(9), 1, sequence};
    BatchPosition later = first;
    later.sequence = sequence == INT32_MAX ? 4 : sequence + 5;
    DeferredBatches deferred;
    deferred.on_verdict(first, true, now);
    EXPECT_TRUE(deferred.is_behind_deferred(later, now));
    EXPECT_FALSE(deferred.is_behind_deferred(first, now));
    EXPECT_FALSE(deferred.is_behind_deferred(later, now + DeferredBatches::kExpiry));

    std::array others{later, later, later, later, later};
    others[0].partition.partition += 1;
    others[1].leader_epoch = LeaderEpoch(4);
    others[2].producer_id = ProducerId(10);
    others[3].producer_epoch = 2;
    others[4].sequence = sequence == 0 ? INT32_MAX : sequence - 1;
    for (const BatchPosition& other : others) EXPECT_FALSE(deferred.is_behind_deferred(other, now));

    deferred.on_verdict(first, false, now);
    EXPECT_FALSE(deferred.is_behind_deferred(later, now));
  }
}

}  // namespace
}  // namespace dohle::validation
