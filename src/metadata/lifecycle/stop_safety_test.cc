#include <metadata/stop_safety.h>

#include <bit>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include <gtest/gtest.h>
#include <protocol/error_code.h>
#include <protocol/messages/describe_quorum_response.h>
#include <protocol/messages/list_offsets_request.h>
#include <runtime/memory/memory_shards.h>

namespace dohle::metadata {
namespace {

constexpr std::int64_t kLeaderClockMs = 1'000'000;

std::set<std::int32_t> all_nodes() { return {0, 1, 2, 3, 4, 5}; }

// Voter i was last caught up lags_ms[i] ago; -1 means never.
protocol::DescribeQuorumResponse quorum_with_lags(const std::vector<std::int64_t>& lags_ms) {
  protocol::DescribeQuorumResponse response;
  auto& voters = response.topics.emplace_back().partitions.emplace_back().current_voters;
  for (const std::int64_t lag_ms : lags_ms) {
    const auto id = static_cast<std::int32_t>(voters.size());
    voters.emplace_back().replica_id = id;
    voters.back().last_caught_up_timestamp = lag_ms < 0 ? -1 : kLeaderClockMs - lag_ms;
    voters.back().last_fetch_timestamp = voters.back().last_caught_up_timestamp;
  }
  return response;
}

StopVerdict quorum_verdict(std::int32_t node, const std::vector<std::int64_t>& lags_ms, bool ignore = false) {
  StopCheck check(node, ignore, all_nodes());
  check.add_quorum(quorum_with_lags(lags_ms));
  return check.verdict();
}

StopVerdict partition_verdict(std::size_t replicas, const std::vector<std::int32_t>& isr, std::int32_t min_isr,
                              bool ignore = false, const std::set<std::int32_t>& live = all_nodes()) {
  StopCheck check(1, ignore, live);
  check.add_partition({"t", 7, replicas, isr, min_isr});
  return check.verdict();
}

TEST(StopCheck, ProtectsMinIsrAndTheLastReplica) {
  EXPECT_EQ(partition_verdict(3, {1, 2, 3}, 2).text, "Node 1 is safe to stop.");
  EXPECT_EQ(partition_verdict(3, {1, 3}, 2).text,
            "Node 1 is not safe to stop:\n- partition t-7 would fall below min.insync.replicas=2: its ISR is 1,3");
  EXPECT_EQ(partition_verdict(3, {1}, 1).text,
            "Node 1 is not safe to stop:\n- partition t-7 would lose its only in-sync replica");
  EXPECT_TRUE(partition_verdict(3, {1, 3}, 1).is_safe);
  EXPECT_TRUE(partition_verdict(3, {2}, 2).is_safe) << "a replica outside the ISR makes nothing worse";
  EXPECT_FALSE(partition_verdict(5, {1, 2}, 3).is_safe) << "already below the minimum";
}

TEST(StopCheck, IgnoresOnlyWhatWaitingCannotFix) {
  EXPECT_TRUE(partition_verdict(1, {1}, 2).text.ends_with("only in-sync replica (unavoidable)"));
  EXPECT_TRUE(partition_verdict(1, {1}, 2, true).is_safe);
  EXPECT_FALSE(partition_verdict(2, {1, 2}, 2).is_safe);
  EXPECT_TRUE(partition_verdict(2, {1, 2}, 2, true).is_safe);
  EXPECT_FALSE(partition_verdict(2, {1}, 2, true).is_safe);
  EXPECT_FALSE(partition_verdict(3, {1, 2}, 2, true).is_safe);
  EXPECT_FALSE(quorum_verdict(0, {0}).is_safe);
  EXPECT_TRUE(quorum_verdict(0, {0}, true).is_safe);
  EXPECT_TRUE(quorum_verdict(0, {0, 10}, true).is_safe);
  EXPECT_FALSE(quorum_verdict(0, {0, 10, -1}, true).is_safe);
}

// Every set of live voters, for quorums of up to six. Voter 0 leads.
TEST(StopCheck, RequiresAMajorityOfTheOtherVoters) {
  for (int size = 1; size <= 6; ++size) {
    for (unsigned live = 1; live < (1U << size); live += 2) {
      std::vector<std::int64_t> lags_ms{0};
      for (int id = 1; id < size; ++id) lags_ms.push_back(kMaxVoterLag.count() + (((live >> id) & 1U) != 0 ? 0 : 1));
      for (int node = 0; node < size; ++node) {
        EXPECT_EQ(quorum_verdict(node, lags_ms).is_safe, 2 * std::popcount(live & ~(1U << node)) > size)
            << size << " voters, live " << live << ", node " << node;
      }
      EXPECT_TRUE(quorum_verdict(size, lags_ms).is_safe) << "not a voter";
    }
  }
  EXPECT_TRUE(quorum_verdict(1, {0, 0, -1}).text.ends_with("with 1 of 3 voters left; down or lagging: 2"));
}

TEST(StopCheck, CountsOnlyLiveReplicasAndVoters) {
  EXPECT_TRUE(partition_verdict(3, {1, 2, 3}, 2, false, {1, 2}).text.ends_with("its ISR is 1,2,3; not responding: 3"));
  EXPECT_FALSE(partition_verdict(3, {1, 2, 3}, 2, true, {1, 2}).is_safe) << "a dead replica is not unavoidable";
  EXPECT_FALSE(partition_verdict(2, {1, 2}, 1, true, {1}).is_safe);
  EXPECT_TRUE(partition_verdict(4, {1, 2, 3, 4}, 2, false, {1, 2, 3}).is_safe);
  EXPECT_TRUE(partition_verdict(3, {1, 2, 3}, 2, false, {2, 3}).is_safe) << "the node itself may be dead";
  StopCheck check(1, true, {0, 1});
  check.add_quorum(quorum_with_lags({0, 0, 0}));
  EXPECT_TRUE(check.verdict().text.ends_with("down or lagging: 2"));
}

runtime::Task<bool> odd_ids_respond(std::int32_t id, std::vector<std::int32_t>* probed) {
  probed->push_back(id);
  co_await runtime::sleep_for(std::chrono::seconds(1));
  co_return id % 2 == 1;
}

TEST(FindLiveNodes, RequiresARecentFetchAndAResponseFromBrokers) {
  auto quorum = quorum_with_lags({0, kMaxFetchAge.count(), kMaxFetchAge.count() + 1, -1});
  // Broker 11 has a new disk, and its old directory is still listed.
  for (const auto& [id, age_ms] : {std::pair{11, 60'000}, {11, 10}, {12, 10}, {13, 1001}}) {
    auto& observer = quorum.topics[0].partitions[0].observers.emplace_back();
    observer.replica_id = id;
    observer.last_fetch_timestamp = kLeaderClockMs - age_ms;
  }
  runtime::MemoryShards shards(1, 1);
  const auto start = shards.at(0).clock().now();
  std::vector<std::int32_t> probed;
  const auto live = shards.run(0, [&] {
    return find_live_nodes(&quorum, {1, 11, 12, 13, 15}, [&](std::int32_t id) { return odd_ids_respond(id, &probed); });
  });
  EXPECT_EQ(live, (std::set<std::int32_t>{0, 1, 11}));
  EXPECT_EQ(probed.size(), 3U) << "brokers that do not fetch get no request";
  EXPECT_TRUE(shards.at(0).clock().now() < start + std::chrono::seconds(2)) << "the requests are concurrent";
}

// Partition t-7 with the ISR 1,2,3, whose log end offsets are functions of the time in ms. A negative one is an error.
class LaggingReplicas : public testing::Test {
 protected:
  static std::int64_t leader_end(std::int64_t ms) { return 1'000'000 + (1000 * ms); }

  StopVerdict verdict_for(std::int32_t node, std::int32_t min_isr = 2, bool ignore = false) {
    const std::vector<std::int32_t> isr{1, 2, 3};
    std::vector<StopCheck::Partition> partitions{{"t", 7, 3, isr, min_isr}};
    start_ = shards_.at(0).clock().now();
    shards_.run(0, [&] {
      return mark_lagging_replicas(partitions, node, live_, shards_.at(0).clock(),
                                   std::bind_front(&LaggingReplicas::read, this));
    });
    StopCheck check(node, ignore, live_);
    check.add_partition(partitions[0]);
    return check.verdict();
  }

  std::int64_t elapsed_ms() { return (shards_.at(0).clock().now() - start_) / std::chrono::milliseconds(1); }

  runtime::Task<LogEnds> read(std::int32_t broker, protocol::ListOffsetsRequest request) {
    EXPECT_TRUE(live_.contains(broker));
    protocol::ListOffsetsResponse response;
    response.topics.emplace_back().name = request.topics.at(0).name;
    auto& partition = response.topics[0].partitions.emplace_back();
    partition.partition_index = request.topics[0].partitions.at(0).partition_index;
    partition.offset = end_of_.at(broker)(elapsed_ms());
    if (partition.offset < 0) partition.error_code = number(protocol::ErrorCode::kKafkaStorageError);
    co_await runtime::sleep_for(response_delay_);
    co_return log_ends_of(response);
  }

  runtime::MemoryShards shards_{1, 1};
  runtime::MonotonicTime start_;
  std::chrono::milliseconds response_delay_{1};
  std::set<std::int32_t> live_ = all_nodes();
  std::map<std::int32_t, std::function<std::int64_t(std::int64_t)>> end_of_{
      {1, leader_end}, {2, leader_end}, {3, leader_end}};
};

TEST_F(LaggingReplicas, FollowersThatKeepUpCountAlthoughTheyNeverReachTheLeader) {
  EXPECT_TRUE(verdict_for(1).is_safe);
  EXPECT_LT(elapsed_ms(), 10) << "no wait without lag";
  end_of_[3] = [](std::int64_t ms) { return leader_end(ms - 900); };
  EXPECT_TRUE(verdict_for(1).is_safe);
  EXPECT_LT(elapsed_ms(), 1500);
  response_delay_ = 2 * kMaxCatchUpTime;
  EXPECT_TRUE(verdict_for(1).is_safe) << "an old response does not prove lag";
}

TEST_F(LaggingReplicas, AFollowerThatFallsBehindDoesNotCount) {
  end_of_[3] = [](std::int64_t ms) { return leader_end(ms) / 10; };
  EXPECT_TRUE(
      verdict_for(1).text.ends_with("t-7 would fall below min.insync.replicas=2: its ISR is 1,2,3; lagging: 3"));
  EXPECT_FALSE(verdict_for(2).is_safe);
  EXPECT_FALSE(verdict_for(1, 3, true).is_safe) << "lag is not unavoidable";
  EXPECT_TRUE(verdict_for(1, 1).is_safe);
  EXPECT_TRUE(verdict_for(3).is_safe) << "the lagging node itself";
  EXPECT_LT(elapsed_ms(), 10);
}

TEST_F(LaggingReplicas, TheStoppingNodeSetsTheTargetToo) {
  end_of_[2] = end_of_[3] = [](std::int64_t /*ms*/) { return 5; };
  EXPECT_TRUE(verdict_for(1, 1).text.ends_with("lagging: 2,3"));
}

TEST_F(LaggingReplicas, AReplicaCountsOnlyOnceItReportsItsLogEnd) {
  end_of_[3] = [](std::int64_t ms) { return ms < 1000 ? -1 : leader_end(ms); };
  EXPECT_TRUE(verdict_for(1).is_safe);
  end_of_[3] = [](std::int64_t /*ms*/) { return -1; };
  EXPECT_TRUE(verdict_for(1).text.ends_with("lagging: 3"));
  EXPECT_TRUE(verdict_for(3).is_safe);
  live_.erase(3);
  EXPECT_TRUE(verdict_for(1).text.ends_with("its ISR is 1,2,3; not responding: 3"));
}

TEST(StopCheck, AnUnknownQuorumIsUnsafe) {
  auto response = quorum_with_lags({0, 0, 0});
  response.topics[0].partitions[0].error_code = number(protocol::ErrorCode::kNotLeaderOrFollower);
  for (const auto& unusable : {response, protocol::DescribeQuorumResponse{}}) {
    StopCheck check(9, true, all_nodes());
    check.add_quorum(unusable);
    EXPECT_FALSE(check.verdict().is_safe);
  }
}

TEST(StopCheck, ListsAFewPartitionsAndCountsTheRest) {
  StopCheck check(1, false, all_nodes());
  const std::vector<std::int32_t> isr{1};
  for (std::int32_t index = 0; index < 5000; ++index) check.add_partition({"t", index, 3, isr, 2});
  EXPECT_LT(check.verdict().text.size(), 1000U);
  EXPECT_TRUE(check.verdict().text.ends_with("5000 partitions are affected in total"));
}

runtime::Task<StopVerdict> next_verdict(std::deque<bool>* script) {
  const bool is_safe = script->at(0);
  script->pop_front();
  co_return StopVerdict{is_safe, ""};
}

// Returns the outcome, and expects that the whole script was needed for it.
bool outcome_of(std::deque<bool> script, std::chrono::seconds wait) {
  runtime::MemoryShards shards(1, 1);
  const StopVerdict verdict = shards.run(0, [&] {
    return wait_until_safe_to_stop([&] { return next_verdict(&script); }, shards.at(0).clock(), wait, nullptr);
  });
  EXPECT_TRUE(script.empty());
  return verdict.is_safe;
}

TEST(WaitUntilSafeToStop, NeedsTwoSafeVerdictsInARow) {
  using std::chrono::seconds;
  EXPECT_FALSE(outcome_of({false}, seconds(0)));
  EXPECT_FALSE(outcome_of({true, false}, seconds(0)));
  EXPECT_TRUE(outcome_of({true, true}, seconds(0)));
  EXPECT_TRUE(outcome_of({false, true, false, true, true}, seconds(60)));
  EXPECT_FALSE(outcome_of({false, false, false}, seconds(2)));
}

}  // namespace
}  // namespace dohle::metadata
