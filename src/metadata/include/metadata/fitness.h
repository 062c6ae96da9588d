// Which of its duties a node has to give up, and why. No I/O. docs/decisions/030-demotion.md has the design.
#pragma once

#include <optional>
#include <string_view>

#include <metadata/demotion.h>

namespace dohle::metadata {

struct FitnessEvidence {
  // The node's own measurements.
  bool is_metadata_disk_stalled = false;  // for log.dir.stall.timeout.ms
  bool is_metadata_disk_hung = false;     // for DemotionLimits::hung_disk()
  bool has_unusable_disk = false;         // stalled or offline
  bool has_frozen_shard = false;          // it runs nothing
  bool has_blocked_shard = false;         // it is frozen, or its metadata updates wait for a stalled disk
  // The controller's comparison with the other brokers.
  std::optional<DemotionCause> demotion;
  // From the metadata.
  bool has_other_voter = false;
  bool has_other_broker = false;  // unfenced
  bool can_withdraw = true;       // single replicas, with AssignReplicasToDirs
};

struct Fitness {
  bool bypasses_metadata_disk = false;  // it follows the metadata log in memory
  std::string_view resignation_cause;   // why it must not be the active controller; empty if it may
  bool resigns_once = false;            // it may be the only voter that can win the election
  bool gives_up_session = false;        // it drains all its partitions, and then asks to be fenced
};

[[nodiscard]] Fitness decide_fitness(const FitnessEvidence& node);

}  // namespace dohle::metadata
