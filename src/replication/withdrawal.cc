#include <replication/withdrawal.h>

namespace dohle::replication {

WithdrawalStep next_withdrawal_step(const ReplicaStatus& replica) {
  // The others were gone by the time this one withdrew: a leader that can only read is better than none. The first
  // assignment makes the replica electable, and a second one has the controller run the election.
  if (!replica.has_leader) {
    return replica.is_withdrawn || replica.is_electable ? WithdrawalStep::kReturn : WithdrawalStep::kNone;
  }
  if (replica.is_leader) {
    if (replica.is_unfit_to_lead && replica.successors > 0) return WithdrawalStep::kWithdraw;
    return replica.is_withdrawn ? WithdrawalStep::kReturn : WithdrawalStep::kNone;
  }
  // Otherwise acks=all would wait for this follower for replica.lag.time.max.ms. A leader also waits for one that is
  // about to join the ISR.
  const bool is_waited_for = replica.is_in_isr || !replica.is_withdrawn;
  const bool is_dispensable = replica.isr_size >= replica.min_isr + (replica.is_in_isr ? 1 : 0);
  if (replica.cannot_append && is_waited_for && is_dispensable) return WithdrawalStep::kWithdraw;
  return replica.is_withdrawn && replica.is_healthy ? WithdrawalStep::kReturn : WithdrawalStep::kNone;
}

}  // namespace dohle::replication
