// When a replica withdraws, and when it returns. Sans-I/O.
//
// A replica withdraws by assigning itself to the reserved directory LOST (AssignReplicasToDirs, KIP-858). Any KRaft
// controller then removes it from the ISR, elects another leader if it led, and does not elect it again until it
// assigns itself to its real directory. Its files stay where they are.
#pragma once

#include <cstddef>
#include <cstdint>

namespace dohle::replication {

struct ReplicaStatus {
  // From the metadata.
  bool has_leader = true;
  bool is_leader = false;
  bool is_in_isr = false;
  bool is_electable = false;  // when there is no leader: it is in the ISR or the ELR, or the last known leader
  bool is_withdrawn = false;  // or has asked to be
  std::size_t isr_size = 0;
  std::size_t min_isr = 1;
  std::size_t successors = 0;  // other members of the ISR that the controller could elect
  // From the replica.
  bool is_unfit_to_lead = false;  // its disk is full, or others have what is damaged here
  bool is_healthy = true;
  bool cannot_append = false;  // an append has just failed for lack of space
};

enum class WithdrawalStep : std::uint8_t {
  kNone,
  kWithdraw,  // a leader drains first
  kReturn,
};

[[nodiscard]] WithdrawalStep next_withdrawal_step(const ReplicaStatus& replica);

}  // namespace dohle::replication
