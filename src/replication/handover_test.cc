#include <replication/handover.h>

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <vector>

#include <replication/early_acks.h>
#include <runtime/memory/seeded_random.h>

namespace dohle::replication {
namespace {

// A leader with a producer that uses acks=1, in steps of 100 ms.
struct HandoverModel {
  Handover handover;
  runtime::MonotonicTime now{runtime::from_ms(1000)};
  std::int64_t appended = 0;
  std::int64_t acknowledged_early = 0;
  std::int64_t replicated = 0;
  int held_steps = 0;

  // `is_queued`: the append began earlier, and has waited for the disk.
  void step(HandoverNeed need, std::int64_t fetched, bool is_queued = false) {
    now = now + runtime::from_ms(100);
    replicated = std::min(replicated + fetched, appended);
    held_steps = handover.holds_appends() ? held_steps + 1 : 0;
    if (is_queued || !handover.holds_appends()) {
      ++appended;
      handover.on_weak_append(true, now);
      if (handover.allows_early_acks()) acknowledged_early = appended;
    }
    handover.step(need, {Offset(appended), Offset(replicated)}, now);
  }
};

TEST(Handover, IsDrainedOnlyWhileFollowersHaveEveryEarlyAcknowledgement) {
  int drains = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    runtime::SeededRandom random(seed);
    HandoverModel model;
    HandoverNeed need = HandoverNeed::kNone;
    std::uint64_t speed = 0;
    for (int step = 0; step < 1000; ++step) {
      if (random.below(60) == 0) need = static_cast<HandoverNeed>(random.below(3));
      if (random.below(30) == 0) speed = random.below(8);
      model.step(need, static_cast<std::int64_t>(random.below(speed + 1)), random.below(5) == 0);
      ASSERT_LE(model.held_steps, 21) << seed;
      if (!model.handover.is_drained()) continue;
      ++drains;
      ASSERT_GE(model.replicated, model.acknowledged_early) << seed;
    }
  }
  EXPECT_GT(drains, 1000);
}

TEST(Handover, APartitionThatCannotDrainGoesOnAndDrainsLater) {
  HandoverModel model;
  for (int step = 0; step < 600; ++step) model.step(HandoverNeed::kOptional, 0);
  EXPECT_EQ(model.acknowledged_early, 600);
  EXPECT_FALSE(model.handover.is_drained());
  for (int step = 0; step < 100; ++step) model.step(HandoverNeed::kOptional, 20);
  EXPECT_TRUE(model.handover.is_drained());
}

TEST(Handover, OnlyARequiredHandoverInterruptsProducersWithoutAcks) {
  Handover handover;
  const runtime::MonotonicTime now{runtime::from_ms(1000)};
  const Handover::Progress progress{Offset(5), Offset(5)};
  handover.on_weak_append(false, now);
  handover.step(HandoverNeed::kOptional, progress, now);
  EXPECT_FALSE(handover.is_active());
  EXPECT_FALSE(handover.is_idle(progress, now));
  EXPECT_TRUE(handover.is_idle(progress, now + std::chrono::minutes(3)));
  handover.step(HandoverNeed::kRequired, progress, now);
  EXPECT_TRUE(handover.is_drained());
  EXPECT_FALSE(handover.holds_appends());
}

TEST(Handover, ARequiredDrainEndsAlthoughTheFollowersNeverReachTheLogEnd) {
  HandoverModel model;
  for (int step = 0; step < 100; ++step) model.step(HandoverNeed::kNone, 0);
  for (int step = 0; step < 101; ++step) model.step(HandoverNeed::kRequired, 1);
  EXPECT_LT(model.replicated, model.appended);
  EXPECT_TRUE(model.handover.is_drained());
}

TEST(EarlyAcks, APinAfterAnOfferWaitsForAVersionThatVoidsTheOffer) {
  EarlyAcks early_acks;
  const TopicIdPartition partition{};
  EXPECT_TRUE(early_acks.is_granted(early_acks.pin(partition.topic), 0)) << "no controller logs the list yet";
  early_acks.set_logged(true);
  early_acks.offer(partition);
  metadata::DelayReport report;
  early_acks.add_to(report, 0);
  ASSERT_EQ(report.offers, std::vector{partition});
  ASSERT_EQ(report.early_ack_topics.topics, std::vector{partition.topic});
  const std::int64_t offered_version = report.early_ack_topics.version;
  early_acks.retract(partition);
  const EarlyAcks::Pin pin = early_acks.pin(partition.topic);
  EXPECT_FALSE(early_acks.is_granted(pin, offered_version));
  EXPECT_TRUE(early_acks.is_granted(pin, offered_version + 1));
}

}  // namespace
}  // namespace dohle::replication
