#include <metadata/fitness.h>

namespace dohle::metadata {

Fitness decide_fitness(const FitnessEvidence& node) {
  Fitness fitness;
  // A demoted node must learn of the elections without waiting for the stall timeout.
  fitness.bypasses_metadata_disk = node.is_metadata_disk_stalled || (node.is_metadata_disk_hung && node.demotion);
  const bool needs_fencing = node.has_blocked_shard || (node.has_unusable_disk && !node.can_withdraw);
  fitness.gives_up_session = needs_fencing && node.has_other_broker;
  if (!node.has_other_voter) return fitness;
  if (fitness.bypasses_metadata_disk) {
    fitness.resignation_cause = "the disk of the metadata log has stalled";
  } else if (node.has_frozen_shard) {
    // The controller responds only when all its shards have the metadata.
    fitness.resignation_cause = "a shard is blocked";
  } else if (node.demotion == DemotionCause::kLink) {
    fitness.resignation_cause = "this node's link is slow";
    fitness.resigns_once = true;
  }
  return fitness;
}

}  // namespace dohle::metadata
