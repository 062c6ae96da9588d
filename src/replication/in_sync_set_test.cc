#include <replication/in_sync_set.h>

#include <gtest/gtest.h>

#include <map>

namespace dohle::replication {
namespace {

using protocol::ErrorCode;
using std::chrono::seconds;

const BrokerId kA{1};
const BrokerId kB{2};
const BrokerId kC{3};

class InSyncSetTest : public ::testing::Test, public ClusterView {
 protected:
  [[nodiscard]] std::optional<LiveBroker> live(BrokerId broker) const override {
    const auto at = brokers.find(broker);
    return at == brokers.end() ? std::nullopt : std::optional(at->second);
  }
  [[nodiscard]] ReplicaDirectory directory_of(const TopicIdPartition& /*partition*/, BrokerId broker) const override {
    return broker == kC ? directory_of_c : ReplicaDirectory::kOnline;
  }
  [[nodiscard]] Circumstances at_end(std::int64_t log_end) const {
    return {.now = now, .lag_time_max = seconds(30), .log_end = Offset(log_end), .cluster = *this};
  }
  bool fetch(BrokerId from, std::int64_t offset, std::int64_t log_end, std::int64_t broker_epoch = 7) {
    return set.on_fetch({.follower = from, .broker_epoch = broker_epoch, .log_start = Offset(0)}, Offset(offset),
                        at_end(log_end));
  }
  // Of a leader that holds and has flushed everything up to `end`.
  [[nodiscard]] std::optional<Offset> watermark(std::int64_t end, std::int32_t min_isr = 1) const {
    return set.replicated_end(Offset(end), min_isr, at_end(end));
  }
  // A leader of `epoch` since its log ended at 10.
  void decide(std::vector<BrokerId> isr, std::int32_t partition_epoch, std::int32_t epoch = 5) {
    EXPECT_TRUE(set.decide({.epoch = LeaderEpoch(epoch),
                            .partition_epoch = partition_epoch,
                            .replicas = {kA, kB, kC},
                            .isr = std::move(isr)},
                           Offset(10), now));
  }
  [[nodiscard]] static std::vector<BrokerId> ids(const std::optional<IsrProposal>& proposal) {
    std::vector<BrokerId> out;
    if (proposal) {
      for (const auto& replica : proposal->isr) out.push_back(replica.broker);
    }
    return out;
  }

  std::map<BrokerId, LiveBroker> brokers{{kA, {7, true}}, {kB, {7, true}}, {kC, {7, true}}};
  runtime::MonotonicTime now{seconds(1000)};
  ReplicaDirectory directory_of_c = ReplicaDirectory::kOnline;
  InSyncSet set{kA};
};

using Ids = std::vector<BrokerId>;

// Each second brings ten offsets. Both followers stay three seconds behind, but only B is being sent the log's end.
TEST_F(InSyncSetTest, PushedFollowerIsInSyncWhileItReceivesTheLogEnd) {
  decide({kA, kB, kC}, 1);
  for (std::int64_t end = 40; end <= 1000; end += 10) {
    now = now + seconds(1);
    set.on_read_to_end(kB, at_end(end));
    for (const BrokerId follower : {kB, kC}) {
      ASSERT_TRUE(set.on_fetch({.follower = follower, .is_acknowledgement = true}, Offset(end - 30), at_end(end)));
    }
  }
  EXPECT_EQ(ids(set.propose(Offset(970), true, at_end(1000))), (Ids{kA, kB}));
}

TEST_F(InSyncSetTest, AcknowledgementDoesNotCountAfterAFetch) {
  decide({kA, kB}, 1);
  FollowerFetch pushed{.follower = kB, .push_token = PushToken{1}};
  ASSERT_TRUE(set.on_fetch(pushed, Offset(10), at_end(20)));
  pushed.is_acknowledgement = true;
  EXPECT_TRUE(set.on_fetch(pushed, Offset(12), at_end(20)));
  EXPECT_TRUE(set.is_pushed_in_sync(pushed));
  EXPECT_TRUE(fetch(kB, 8, 20));
  EXPECT_FALSE(set.on_fetch(pushed, Offset(20), at_end(20)));
  EXPECT_FALSE(set.is_pushed_in_sync(pushed));
  EXPECT_EQ(watermark(20), Offset(8));
}

TEST_F(InSyncSetTest, TheSlowestInSyncReplicaDecides) {
  decide({kA, kB}, 1);
  EXPECT_EQ(watermark(12), kNoOffset) << "nothing is known of a follower that has not asked yet";
  EXPECT_TRUE(fetch(kB, 11, 12));
  EXPECT_EQ(watermark(12), Offset(11));
  EXPECT_TRUE(fetch(kB, 12, 12));
  EXPECT_EQ(watermark(12), Offset(12));
  EXPECT_FALSE(fetch(BrokerId(9), 12, 12)) << "it is no replica";
  EXPECT_FALSE(fetch(kA, 12, 12)) << "nor does the leader follow itself";
}

TEST_F(InSyncSetTest, ReplicaWithoutAnOnlineDirectoryIsNeitherAddedNorWaitedFor) {
  decide({kA, kB, kC}, 1);
  EXPECT_TRUE(fetch(kC, 10, 10));
  directory_of_c = ReplicaDirectory::kOffline;
  decide({kA, kB}, 2);
  EXPECT_FALSE(set.propose(Offset(10), false, at_end(10)));
  EXPECT_TRUE(fetch(kB, 12, 12));
  EXPECT_EQ(watermark(12), Offset(12));
  directory_of_c = ReplicaDirectory::kWithdrawn;
  EXPECT_EQ(watermark(12), Offset(12));
  EXPECT_FALSE(set.propose(Offset(10), false, at_end(12)));
  EXPECT_TRUE(fetch(kC, 12, 12));
  EXPECT_EQ(ids(set.propose(Offset(12), false, at_end(12))), Ids({kA, kB, kC})) << "it has shown that it can append";
}

TEST_F(InSyncSetTest, TheMinimumIsCappedByTheReplicasAndStopsTheWatermark) {
  InSyncSet one(kA);
  EXPECT_TRUE(one.decide({.replicas = {kA}, .isr = {kA}}, Offset(0), now));
  EXPECT_TRUE(one.has_enough(2)) << "one replica with min.insync.replicas=2 accepts acks=all";
  decide({kA}, 1);
  EXPECT_FALSE(set.has_enough(2));
  EXPECT_EQ(watermark(12, 2), std::nullopt);
  EXPECT_EQ(watermark(12, 1), Offset(12));
}

// What another leader had it cut it holds no longer.
TEST_F(InSyncSetTest, ANewEpochForgetsWhatFollowersHad) {
  decide({kA, kB}, 1);
  EXPECT_TRUE(fetch(kB, 12, 12));
  decide({kA, kB}, 2);
  EXPECT_EQ(watermark(12), Offset(12)) << "the same epoch goes on";
  decide({kA, kB}, 5, 7);
  EXPECT_EQ(watermark(12), kNoOffset);
}

TEST_F(InSyncSetTest, AFollowerJoinsOnceItHasReachedTheWatermarkAndTheEpoch) {
  decide({kA}, 1);
  EXPECT_TRUE(fetch(kB, 9, 20));
  EXPECT_EQ(set.propose(Offset(5), false, at_end(20)), std::nullopt) << "it lacks what this leader began with";
  EXPECT_TRUE(fetch(kB, 11, 20));
  EXPECT_EQ(set.propose(Offset(12), false, at_end(20)), std::nullopt) << "it lacks what clients may have read";
  EXPECT_TRUE(fetch(kB, 12, 20));
  const auto proposal = set.propose(Offset(12), false, at_end(20));
  EXPECT_EQ(ids(proposal), Ids({kA, kB}));
  EXPECT_EQ(proposal->isr[1].epoch, 7);
  EXPECT_EQ(proposal->partition_epoch, 1);
  EXPECT_EQ(set.propose(Offset(12), false, at_end(20)), std::nullopt) << "one at a time";
  EXPECT_EQ(watermark(20), Offset(12)) << "it counts before the controller has answered";
  EXPECT_FALSE(set.has_enough(2)) << "but not among those who are there";
}

TEST_F(InSyncSetTest, WhoIsFencedLeavesOrHasAnotherLifeDoesNotJoin) {
  decide({kA}, 1);
  EXPECT_TRUE(fetch(kB, 20, 20));
  const auto wanted = [&] { return ids(set.propose(Offset(12), false, at_end(20))); };
  brokers.erase(kB);
  EXPECT_EQ(wanted(), Ids());
  brokers[kB] = {7, false};
  EXPECT_EQ(wanted(), Ids());
  brokers[kB] = {8, true};
  EXPECT_EQ(wanted(), Ids()) << "whoever asked has died since";
  EXPECT_FALSE(fetch(kB, 20, 20)) << "and is not heard any more";
  EXPECT_TRUE(fetch(kB, 20, 20, 8));
  EXPECT_EQ(wanted(), Ids({kA, kB}));
}

TEST_F(InSyncSetTest, WhoHasNotCaughtUpForLongLeaves) {
  decide({kA, kB, kC}, 1);
  EXPECT_TRUE(fetch(kB, 20, 20));
  EXPECT_TRUE(fetch(kC, 19, 20));
  now = now + seconds(29);
  const auto wanted = [&](std::int64_t log_end) { return ids(set.propose(Offset(12), true, at_end(log_end))); };
  EXPECT_EQ(wanted(20), Ids());
  now = now + seconds(2);
  EXPECT_EQ(ids(set.propose(Offset(12), false, at_end(20))), Ids()) << "nobody looks for them now";
  EXPECT_EQ(wanted(20), Ids({kA, kB})) << "one that is at the end stays, however long it is silent";
  EXPECT_EQ(watermark(20), Offset(19)) << "until the controller has agreed it counts";
  EXPECT_EQ(set.settle(1, {.epoch = LeaderEpoch(5), .partition_epoch = 2, .isr = {kA, kB}}), IsrOutcome::kDone);
  EXPECT_EQ(watermark(20), Offset(20));
  EXPECT_EQ(ids(set.propose(Offset(19), false, at_end(20))), Ids()) << "who is silent does not come back by itself";
  // The log goes on: from now on the other one has to follow.
  set.on_append(Offset(20), now);
  now = now + seconds(30);
  EXPECT_EQ(wanted(21), Ids());
  now = now + seconds(1);
  EXPECT_EQ(wanted(21), Ids({kA}));
}

// Where there is always more to come, a follower that gets all there was each time is never quite at the end.
TEST_F(InSyncSetTest, WhoKeepsPaceStays) {
  decide({kA, kB}, 1);
  for (int i = 0; i < 100; ++i) {
    EXPECT_TRUE(fetch(kB, 20 + i, 21 + i));
    now = now + seconds(1);
  }
  EXPECT_EQ(set.propose(Offset(12), true, at_end(121)), std::nullopt);
}

TEST_F(InSyncSetTest, TheWatermarkWaitsForWhoIsAboutToJoin) {
  decide({kA}, 1);
  EXPECT_TRUE(fetch(kB, 20, 20));
  set.on_append(Offset(20), now);
  EXPECT_EQ(watermark(21), Offset(20));
  now = now + seconds(31);
  EXPECT_EQ(watermark(21), Offset(21)) << "but not for ever";
}

TEST_F(InSyncSetTest, EveryAnswerOfTheController) {
  decide({kA}, 1);
  EXPECT_TRUE(fetch(kB, 20, 20));
  const auto propose = [&] { return set.propose(Offset(12), false, at_end(20)); };
  const auto counts = [&] { return watermark(30) == Offset(20); };
  const auto first = propose();
  ASSERT_TRUE(first);
  EXPECT_EQ(set.settle(first->number + 1, {}), IsrOutcome::kOutdated);
  EXPECT_EQ(set.settle(first->number, {.error = ErrorCode::kNotController}), IsrOutcome::kAgain);
  EXPECT_EQ(ids(set.open_proposal()), Ids({kA, kB}));
  EXPECT_EQ(set.settle(first->number, {.error = ErrorCode::kIneligibleReplica}), IsrOutcome::kRefused);
  const auto second = propose();
  ASSERT_TRUE(second) << "another one may be better";
  for (const auto error : {ErrorCode::kFencedLeaderEpoch, ErrorCode::kInvalidUpdateVersion, ErrorCode::kInvalidRequest,
                           ErrorCode::kNewLeaderElected, ErrorCode::kUnknownTopicId}) {
    EXPECT_EQ(set.settle(second->number, {.error = error}), IsrOutcome::kWaiting);
    EXPECT_EQ(propose(), std::nullopt);
    EXPECT_TRUE(counts());
  }
  decide({kA, kB}, 2);
  EXPECT_EQ(set.settle(second->number, {}), IsrOutcome::kOutdated) << "the metadata was faster";
  EXPECT_TRUE(set.has_enough(2));
}

// The answer to one proposal, the next proposal, and only then the metadata of the first.
TEST_F(InSyncSetTest, LateMetadataDoesNotHideWhatWasProposedSince) {
  decide({kA}, 1);
  EXPECT_TRUE(fetch(kB, 20, 20));
  const auto first = set.propose(Offset(12), false, at_end(20));
  ASSERT_TRUE(first);
  EXPECT_EQ(set.settle(first->number, {.epoch = LeaderEpoch(5), .partition_epoch = 2, .isr = {kA, kB}}),
            IsrOutcome::kDone);
  EXPECT_TRUE(fetch(kC, 15, 20));
  const auto second = set.propose(Offset(12), false, at_end(20));
  EXPECT_EQ(ids(second), Ids({kA, kB, kC}));
  now = now + seconds(31);
  decide({kA, kB}, 2);
  EXPECT_EQ(watermark(20), Offset(15)) << "the controller may have agreed already";
  EXPECT_FALSE(
      set.decide({.epoch = LeaderEpoch(5), .partition_epoch = 1, .replicas = {kA}, .isr = {kA}}, Offset(10), now))
      << "older than what is known";
  EXPECT_EQ(set.isr_size(), 2U);
}

TEST_F(InSyncSetTest, RecordsAreDeletedOnceAllWhoLiveHaveDeletedThem) {
  decide({kA, kB}, 1);
  EXPECT_EQ(set.low_watermark(Offset(5), *this), kNoOffset) << "nothing is known of the others";
  EXPECT_TRUE(set.on_fetch({.follower = kB, .broker_epoch = 7, .log_start = Offset(3)}, Offset(15), at_end(20)));
  brokers.erase(kC);
  EXPECT_EQ(set.low_watermark(Offset(5), *this), Offset(3));
}

TEST_F(InSyncSetTest, ReadersAreSentToWhoHasWhatTheyWant) {
  decide({kA, kB}, 1);
  EXPECT_TRUE(fetch(kB, 15, 20));
  EXPECT_TRUE(fetch(kC, 20, 20));
  EXPECT_EQ(set.readable_from(Offset(15), now).size(), 1U);
  EXPECT_EQ(set.readable_from(Offset(15), now)[0].broker, kB);
  EXPECT_TRUE(set.readable_from(Offset(16), now).empty()) << "the one in sync does not have it yet";
}

}  // namespace
}  // namespace dohle::replication
