// The core against its safety properties.
#include "core/core.h"

#include <gtest/gtest.h>

#include <limits>

#include "core_cluster.h"

namespace dohle::raft {
namespace {

TEST(Core, OneVoterElectsItselfAtOnce) {
  Cluster cluster(1, 1);
  Node& only = *cluster.nodes()[0];
  EXPECT_TRUE(only.core->is_leader());
  EXPECT_EQ(only.core->epoch(), LeaderEpoch(1));
  EXPECT_EQ(only.saved->leader, 1);
  EXPECT_FALSE(only.core->high_watermark());  // nothing of this epoch is on disk yet
  only.log.flushed_count = 1;
  only.core->on_flushed(cluster.now());
  EXPECT_EQ(only.core->high_watermark(), Offset(1));
}

TEST(Core, OneVoterLeadsANewEpochAfterEveryStart) {
  Cluster cluster(1, 1);
  Node& only = *cluster.nodes()[0];
  for (int epoch = 1; epoch < 5; ++epoch) {
    EXPECT_EQ(only.core->epoch(), LeaderEpoch(epoch));
    cluster.run(100);
    cluster.crash(only);
    cluster.start(only);
  }
}

TEST(Core, StartsNoElectionAfterTheLastEpoch) {
  const LeaderEpoch last(std::numeric_limits<std::int32_t>::max());
  Cluster cluster(1, 1);
  Node& only = *cluster.nodes()[0];
  cluster.crash(only);
  only.saved->epoch = last;
  cluster.start(only);
  cluster.run(10'000);
  EXPECT_EQ(only.core->epoch(), last);
  EXPECT_FALSE(only.core->is_leader());
}

TEST(Core, OneVoterResignsAndComesBackInALaterEpoch) {
  Cluster cluster(1, 1);
  Node& only = *cluster.nodes()[0];
  only.core->resign(LeaderEpoch(1));
  cluster.settle(only);
  EXPECT_FALSE(only.core->is_leader());
  EXPECT_EQ(only.core->leader_and_epoch().leader, std::nullopt);
  cluster.run(5000);
  EXPECT_TRUE(only.core->is_leader());
  EXPECT_GT(only.core->epoch(), LeaderEpoch(1));
}

TEST(Core, ThreeVotersAgreeAndSurviveTheLeader) {
  Cluster cluster(3, 7);
  cluster.run(5000);
  Node* first = cluster.leader();
  ASSERT_NE(first, nullptr);
  EXPECT_GT(cluster.committed(), 10U);
  const std::size_t before = cluster.committed();
  cluster.crash(*first);
  cluster.run(10'000);
  Node* second = cluster.leader();
  ASSERT_NE(second, nullptr);
  EXPECT_NE(second, first);
  EXPECT_GT(cluster.committed(), before + 10);
}

// Evidence that the leader's process has ended is worth more than its silence: Kafka's fetch time-out is 2 s.
TEST(Core, VotersDoNotWaitForALeaderWhoseProcessHasEnded) {
  Cluster cluster(3, 7);
  cluster.run(5000);
  Node* first = cluster.leader();
  ASSERT_NE(first, nullptr);
  cluster.crash(*first);
  cluster.run(10);  // its last replies arrive
  for (auto& node : cluster.nodes()) {
    if (!node->core) continue;
    node->core->on_peer_gone(first->id == 1 ? 2 : 1, cluster.now());  // somebody else: no reason to act
    EXPECT_EQ(node->core->role_name(), "follower");
    node->core->on_peer_gone(first->id, cluster.now());
    cluster.settle(*node);
  }
  cluster.run(300);
  ASSERT_NE(cluster.leader(), nullptr);
  EXPECT_NE(cluster.leader(), first);
}

TEST(Core, LeaderCutOffFromTheMajorityResigns) {
  Cluster cluster(3, 11);
  cluster.run(5000);
  Node* leader = cluster.leader();
  ASSERT_NE(leader, nullptr);
  for (auto& node : cluster.nodes()) {
    if (node.get() != leader) cluster.crash(*node);
  }
  cluster.run(4000);
  EXPECT_FALSE(leader->core->is_leader());
}

TEST(Core, ObserverFollowsAndIsReported) {
  Cluster cluster(1, 3, 1);
  cluster.run(5000);
  Node& leader = *cluster.nodes()[0];
  Node& observer = *cluster.nodes()[1];
  EXPECT_EQ(observer.core->role_name(), "follower");
  EXPECT_EQ(observer.core->leader(), 1);
  EXPECT_GT(observer.core->high_watermark().value_or(kNoOffset), Offset(10));
  const auto observers = leader.core->observers(cluster.now());
  ASSERT_EQ(observers.size(), 1U);
  EXPECT_EQ(observers[0].key, (ReplicaKey{2, observer.directory}));
  EXPECT_GT(observers[0].last_caught_up, cluster.now() - 500);
  EXPECT_GT(observers[0].last_fetch, cluster.now() - 500);
  cluster.crash(observer);
  cluster.run(100);
  EXPECT_EQ(leader.core->observers(cluster.now() + 300'001).size(), 0U);
}

TEST(Core, ObserverIgnoresAnEpochThatDiesWithItsCandidate) {
  Cluster cluster(3, 3, 1);
  cluster.run(5000);
  Node& observer = *cluster.nodes()[3];
  const LeaderEpoch epoch = observer.core->epoch();
  const TimeMs after_timeout = cluster.now() + 60'000;
  static_cast<void>(observer.core->poll(after_timeout));
  const auto fetches = observer.core->take_outgoing();
  ASSERT_EQ(fetches.size(), 1U);
  const FetchReply reply{.head = {.error = ErrorCode::kFencedLeaderEpoch, .epoch = LeaderEpoch(epoch.value() + 1)}};
  static_cast<void>(observer.core->on_reply(fetches[0].to, fetches[0].correlation, reply, after_timeout));
  EXPECT_EQ(observer.core->epoch(), epoch);
}

// Raft, figure 8: what a new leader finds in its log is not committed by being on a majority, only by a later record of
// its own epoch.
TEST(LeaderProgress, OldEpochsAreNotCommittedByCounting) {
  const VoterSet voters({{.key = {1, Uuid{7, 1}}}, {.key = {2, Uuid{7, 2}}}, {.key = {3, Uuid{7, 3}}}});
  LeaderProgress progress({1, Uuid{7, 1}}, voters, Offset(10), 0, 3000);
  EXPECT_FALSE(progress.update_local(Offset(10)));
  EXPECT_FALSE(progress.update_replica({2, Uuid{7, 2}}, Offset(10), Offset(11), 1));
  EXPECT_EQ(progress.high_watermark(), std::nullopt);
  EXPECT_FALSE(progress.update_replica({2, Uuid{7, 2}}, Offset(11), Offset(11), 2));  // not on the leader's own disk
  EXPECT_TRUE(progress.update_local(Offset(11)));
  EXPECT_EQ(progress.high_watermark(), Offset(11));
  EXPECT_FALSE(progress.update_replica({3, Uuid{9, 9}}, Offset(12), Offset(12), 3));  // another directory: no voter
  EXPECT_EQ(progress.observers(3).size(), 1U);
}

TEST(LeaderProgress, ReplacedVoterIsNoObserver) {
  const ReplicaKey leader{1, Uuid{7, 1}};
  const ReplicaKey lost{2, Uuid{7, 2}};
  const ReplicaKey replacement{2, Uuid{8, 2}};
  LeaderProgress progress(leader, VoterSet({{.key = leader}, {.key = lost}}), Offset(10), 0, 3000);
  for (const ReplicaKey& key : {lost, replacement, ReplicaKey{3, Uuid{7, 3}}})
    progress.update_replica(key, Offset(10), Offset(10), 1);
  progress.update_voters(VoterSet({{.key = leader}}), 2);
  EXPECT_EQ(progress.observers(2).size(), 3U);
  progress.update_voters(VoterSet({{.key = leader}, {.key = replacement}}), 3);
  ASSERT_EQ(progress.observers(3).size(), 1U);
  EXPECT_EQ(progress.observers(3).front().key.id, 3);
}

TEST(LeaderProgress, InventedReplicasAreBounded) {
  const VoterSet voters({{.key = {1, Uuid{7, 1}}}});
  LeaderProgress progress({1, Uuid{7, 1}}, voters, Offset(10), 0, 3000);
  for (std::int32_t id = 2; id < 30'000; ++id) progress.update_replica({id, Uuid{1, 1}}, Offset(1), Offset(11), 1);
  EXPECT_EQ(progress.observers(1).size(), 10'000U);
  progress.update_replica({50'000, Uuid{1, 1}}, Offset(1), Offset(11), 400'000);  // the others have gone silent
  EXPECT_EQ(progress.observers(400'000).size(), 1U);
}

TEST(Core, AnOldLeaderNeitherLeadsNorVotesInItsEpochAgain) {
  Cluster cluster(2, 5);
  Node& node = *cluster.nodes()[0];
  cluster.crash(*cluster.nodes()[1]);
  node.saved = ElectionState{.epoch = LeaderEpoch(4), .leader = 1};
  cluster.start(node);
  EXPECT_EQ(node.core->role_name(), "resigned");
  const VoteCall ask{.candidate = {2, Uuid{7, 2}}, .epoch = LeaderEpoch(4), .last = {Offset(50), LeaderEpoch(3)}};
  EXPECT_FALSE(node.core->handle(ask, cluster.now()).granted);
  VoteCall later = ask;
  later.epoch = LeaderEpoch(5);
  EXPECT_TRUE(node.core->handle(later, cluster.now()).granted);
  later.candidate = {2, Uuid{9, 9}};
  EXPECT_FALSE(node.core->handle(later, cluster.now()).granted) << "one vote an epoch";
}

TEST(Core, VoteRequestsAreChecked) {
  Cluster cluster(3, 5);
  Node& node = *cluster.nodes()[0];
  VoteCall ask{.candidate = {2, Uuid{7, 2}}, .epoch = LeaderEpoch(3), .last = {Offset(0), LeaderEpoch(3)}};
  EXPECT_EQ(node.core->handle(ask, cluster.now()).head.error, ErrorCode::kInvalidRequest);
  ask.last.epoch = LeaderEpoch(0);
  ask.voter = ReplicaKey{1, Uuid{1, 1}};
  EXPECT_EQ(node.core->handle(ask, cluster.now()).head.error, ErrorCode::kInvalidVoterKey);
  EXPECT_EQ(node.core->epoch(), LeaderEpoch(3));
  ask.epoch = LeaderEpoch(2);
  EXPECT_EQ(node.core->handle(ask, cluster.now()).head.error, ErrorCode::kFencedLeaderEpoch);
  ask.epoch = LeaderEpoch(0x7fff'ffff);
  EXPECT_EQ(node.core->handle(ask, cluster.now()).head.error, ErrorCode::kInvalidRequest);
  EXPECT_EQ(node.core->epoch(), LeaderEpoch(3));
}

// An observer with two fetches from the same offset in flight: one to a bootstrap server, which has timed out, and
// one to the same process as the leader.
class TwoFetchesInFlight : public ::testing::TestWithParam<bool> {
 protected:
  static constexpr NodeId kLeader = 1;
  static constexpr NodeId kBootstrap = -2;

  void SetUp() override {
    core.initialize(std::nullopt, now);
    ASSERT_EQ(reply_to(next_fetch()).kind, FollowerStep::Kind::kNothing);  // it learns who leads
    ASSERT_EQ(next_fetch().to, kLeader);
    now += CoreConfig{}.request_timeout_ms;
    second = next_fetch();
    now += CoreConfig{}.request_timeout_ms;
    first = next_fetch();
    ASSERT_EQ(first.to, kLeader);
    ASSERT_EQ(second.to, kBootstrap);
    if (GetParam()) std::swap(first, second);
  }
  Outgoing next_fetch() {
    static_cast<void>(core.poll(now));
    auto outgoing = core.take_outgoing();
    EXPECT_EQ(outgoing.size(), 1U);
    return outgoing.at(0);
  }
  FollowerStep reply_to(const Outgoing& fetch, std::optional<OffsetAndEpoch> diverging = std::nullopt) {
    FetchReply reply{.head = {.error = ErrorCode::kNone,
                              .epoch = LeaderEpoch(1),
                              .leader = kLeader,
                              .leader_endpoints = {Cluster::endpoint(kLeader)}}};
    reply.diverging = diverging;
    return core.on_reply(fetch.to, fetch.correlation, reply, now);
  }

  ModelLog log;
  runtime::SeededRandom random{1};
  Core core{{.node_id = 2, .directory = Uuid{7, 2}, .bootstrap = {kBootstrap}}, log, random, VoterHistory{VoterSet()}};
  TimeMs now = 1000;
  Outgoing first;
  Outgoing second;
};

TEST_P(TwoFetchesInFlight, OnlyTheFirstResponseIsApplied) {
  ASSERT_EQ(reply_to(first).kind, FollowerStep::Kind::kAppend);
  log.entries.push_back({LeaderEpoch(1)});
  core.on_applied();
  EXPECT_EQ(reply_to(second).kind, FollowerStep::Kind::kNothing);
  EXPECT_EQ(reply_to(first).kind, FollowerStep::Kind::kNothing);
  const Outgoing next = next_fetch();
  EXPECT_EQ(std::get<FetchCall>(next.call).offset, Offset(1));
  EXPECT_EQ(reply_to(next).kind, FollowerStep::Kind::kAppend);
}

TEST_P(TwoFetchesInFlight, ALateResponseDoesNotTruncateWhileTheFirstIsWritten) {
  ASSERT_EQ(reply_to(first).kind, FollowerStep::Kind::kAppend);
  EXPECT_EQ(reply_to(second, OffsetAndEpoch{Offset(0), LeaderEpoch(0)}).kind, FollowerStep::Kind::kNothing);
}

INSTANTIATE_TEST_SUITE_P(EitherOrder, TwoFetchesInFlight, ::testing::Bool());

TEST(CheckPosition, FollowsTheLogsHistory) {
  ModelLog log;
  for (const int epoch : {1, 1, 2, 2, 2, 5}) log.entries.push_back({LeaderEpoch(epoch)});
  using Kind = PositionCheck::Kind;
  EXPECT_EQ(check_position(log, Offset(0), LeaderEpoch(0)).kind, Kind::kValid);
  EXPECT_EQ(check_position(log, Offset(6), LeaderEpoch(5)).kind, Kind::kValid);
  EXPECT_EQ(check_position(log, Offset(2), LeaderEpoch(1)).kind, Kind::kValid);
  const PositionCheck beyond = check_position(log, Offset(4), LeaderEpoch(1));
  EXPECT_EQ(beyond.kind, Kind::kDiverging);
  EXPECT_EQ(beyond.point, (OffsetAndEpoch{Offset(2), LeaderEpoch(1)}));
  const PositionCheck unknown = check_position(log, Offset(6), LeaderEpoch(4));
  EXPECT_EQ(unknown.kind, Kind::kDiverging);
  EXPECT_EQ(unknown.point, (OffsetAndEpoch{Offset(5), LeaderEpoch(2)}));
}

class Chaos : public ::testing::TestWithParam<std::tuple<std::size_t, std::uint64_t>> {};

TEST_P(Chaos, NeverTwoLeadersNeverALostRecord) {
  const auto [voters, seed] = GetParam();
  Cluster cluster(voters, seed, 0, seed % 3 != 0);
  cluster.unsupported_percent = seed % 2 == 0 ? 50 : 0;
  cluster.loss_percent = 10;
  cluster.max_delay_ms = 30;
  runtime::SeededRandom random(seed * 31);
  for (int round = 0; round < 40 && !HasFailure(); ++round) {
    cluster.run(static_cast<TimeMs>(100 + random.below(900)));
    cluster.disturb();
  }
  cluster.heal();
  const std::size_t before = cluster.committed();
  cluster.run(8000);
  EXPECT_NE(cluster.leader(), nullptr) << "seed " << seed;
  EXPECT_GT(cluster.committed(), before) << "seed " << seed;
}

INSTANTIATE_TEST_SUITE_P(Seeds, Chaos,
                         ::testing::Combine(::testing::Values(std::size_t{1}, std::size_t{2}, std::size_t{3},
                                                              std::size_t{5}),
                                            ::testing::Range(std::uint64_t{1}, std::uint64_t{7})));

}  // namespace
}  // namespace dohle::raft
