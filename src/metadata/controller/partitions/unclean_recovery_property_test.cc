// Drawn recoveries in which the metadata may be wrong about any replica.
#include <controller/partitions/unclean_recovery.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <random>

#include <gtest/gtest.h>

namespace dohle::metadata {
namespace {

// All logs are prefixes of one history, in which every tenth offset starts an epoch.
RecoveryState draw_recovery(std::mt19937& random) {
  const auto below = [&random](std::int64_t bound) { return static_cast<std::int64_t>(random()) % bound; };
  RecoveryState state;
  for (std::int32_t broker = 1, count = 2 + static_cast<std::int32_t>(below(3)); broker <= count; ++broker) {
    ReplicaState& replica = state.replicas.emplace_back();
    replica.broker = broker;
    replica.was_complete = below(2) == 0;
    replica.directory_has_data = below(2) == 0;
    replica.online = below(4) != 0;
    replica.eligible = !replica.online && below(3) == 0;
    if (!replica.online) continue;
    ReplicaLog& log = replica.log.emplace();
    log.end_offset = 5 * below(7);
    if (log.end_offset > 0) log.last_epoch = static_cast<std::int32_t>((log.end_offset - 1) / 10);
    log.flushes = below(5) != 0;
    log.high_watermark = below(log.end_offset + 1);
  }
  state.unclean_allowed = below(4) == 0;
  state.waited = below(2) == 0 ? runtime::Duration(std::chrono::hours(24)) : runtime::Duration(kRecoveryShortWait);
  return state;
}

TEST(ChooseRecoveryLeader, NeverElectsALogThatEndsBelowAReportedHighWatermark) {
  int elections = 0;
  for (std::uint32_t seed = 0; seed < 50'000; ++seed) {
    std::mt19937 random(seed);
    const RecoveryState state = draw_recovery(random);
    const auto choice = choose_recovery_leader(state);
    if (!choice) continue;
    ++elections;
    const auto elected = std::ranges::find(state.replicas, choice->leader, &ReplicaState::broker)->log;
    for (const ReplicaState& other : state.replicas) {
      ASSERT_GE(elected.value_or(ReplicaLog{}).end_offset, other.log.value_or(ReplicaLog{}).high_watermark.value_or(0))
          << "seed " << seed << ": " << describe_replica_logs(state);
    }
  }
  EXPECT_GT(elections, 15'000);
}

TEST(ChooseRecoveryLeader, NeverRisksRecordsThatAnAbsentReplicaMayHave) {
  for (std::uint32_t seed = 0; seed < 50'000; ++seed) {
    std::mt19937 random(seed);
    const RecoveryState state = draw_recovery(random);
    const auto choice = choose_recovery_leader(state);
    if (!choice || choice->lossless || state.unclean_allowed) continue;
    for (const ReplicaState& replica : state.replicas) {
      ASSERT_TRUE(replica.log || !(replica.was_complete || replica.eligible))
          << "seed " << seed << ": " << describe_replica_logs(state);
    }
  }
}

}  // namespace
}  // namespace dohle::metadata
