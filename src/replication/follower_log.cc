#include "follower_log.h"

#include <algorithm>

namespace dohle::replication {

Offset end_in_common(storage::EpochEndOffset leader, storage::EpochEndOffset own, Offset log_end) {
  // No epoch that old is known here: the leader's word is all there is.
  if (own.epoch == kNoLeaderEpoch) return std::min(leader.end_offset, log_end);
  // The leader has an epoch that the follower has never seen: what the follower has of older ones may still be too
  // much, and its next fetch tells.
  if (own.epoch != leader.epoch) return std::min(own.end_offset, log_end);
  return std::min({leader.end_offset, own.end_offset, log_end});
}

Refit refit(Offset log_end, Offset leader_start, Offset leader_end) {
  if (leader_end < log_end) return {Refit::Way::kCut, leader_end};
  if (leader_start > log_end) return {Refit::Way::kStartAnew, leader_start};
  return {Refit::Way::kGoOn, log_end};
}

}  // namespace dohle::replication
