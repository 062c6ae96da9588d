// Unclean recovery (KIP-966): chooses a leader by comparing the replicas' logs when no member of the ISR or ELR can
// lead. Sans-I/O. docs/decisions/012-unclean-recovery.md explains why the rules are safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <metadata/heartbeat_fields.h>
#include <metadata/partition_registration.h>
#include <runtime/clock.h>

namespace dohle::metadata {

// How long a good candidate waits for replicas that are about to return.
inline constexpr std::chrono::seconds kRecoveryShortWait{5};

struct ReplicaState {
  std::int32_t broker = -1;
  bool eligible = false;  // in the ISR or ELR
  // Had every committed record before it restarted, and still has the same log directory.
  bool was_complete = false;
  bool directory_has_data = false;  // another partition shows that its log directory was not wiped
  bool online = false;              // can lead now
  bool starting = false;            // registered and sending heartbeats, but still fenced
  std::optional<ReplicaLog> log;    // only of online replicas
};

struct RecoveryState {
  std::vector<ReplicaState> replicas;  // in assignment order, which breaks ties
  bool unclean_allowed = false;        // unclean.leader.election.enable
  runtime::Duration waited{0};         // since a candidate came online
};

struct RecoveryChoice {
  std::int32_t leader = kNoLeader;
  bool lossless = false;  // the leader is known to have every committed record
  // Of the reported logs, if it is above the partition's leader epoch: the metadata has gone back in time.
  std::int32_t highest_epoch = -1;
  friend bool operator==(const RecoveryChoice&, const RecoveryChoice&) = default;
};

// The replica with the most complete of the reported logs, never one that a high watermark shows to be behind; null
// when none was reported.
[[nodiscard]] const ReplicaState* most_complete_replica(const RecoveryState& state);
// The leader to elect now, or nothing while it is better to wait.
[[nodiscard]] std::optional<RecoveryChoice> choose_recovery_leader(const RecoveryState& claimed);
// For the log: "broker 1 ends at offset 100 in epoch 2 with high watermark 90, broker 3 is offline".
[[nodiscard]] std::string describe_replica_logs(const RecoveryState& state);

}  // namespace dohle::metadata
