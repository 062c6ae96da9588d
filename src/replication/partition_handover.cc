// Partition: early acknowledgements, and the handover that protects them.
#include <algorithm>
#include <utility>

#include <base/mark.h>
#include <replication/early_acks.h>
#include <replication/partition.h>

namespace dohle::replication {

bool Partition::may_acknowledge_early(bool expects_response) {
  if (!is_leader() || failed_) return false;
  EarlyAcks* const early_acks = in_sync_.has_followers() ? host_->early_acks() : nullptr;
  if (early_acks == nullptr) return true;
  handover_.on_weak_append(expects_response, host_->now());
  if (!handover_.allows_early_acks()) return false;
  if (is_pin_granted_) return true;
  if (!pin_) pin_ = early_acks->pin(id_.topic);
  const auto logged = host_->logged_early_acks(*this);
  if (!logged) return false;
  is_pin_granted_ = early_acks->is_granted(pin_, *logged);
  // Below the minimum ISR the high watermark does not move.
  return is_pin_granted_ || !has_enough_in_sync() || in_sync_.electable_followers().empty();
}

void Partition::review_handover() {
  const bool leads = is_leader() && !failed_;
  HandoverNeed need = HandoverNeed::kNone;
  Handover::Progress progress;
  if (leads) {
    leader_acknowledged_end_ = std::min(leader_acknowledged_end_, log_->log_end());
    progress = {leader_acknowledged_end_, std::max(high_watermark(), in_sync_.electable_end(log_->log_end()))};
    if (in_sync_.has_followers()) need = is_unfit_ ? HandoverNeed::kRequired : host_->handover_need(*this);
  }
  const runtime::MonotonicTime now = host_->now();
  const bool was_drained = is_drained();
  handover_.step(need, progress, now);
  if (handover_.is_active() && !std::exchange(is_pace_watched_, true)) host_->watch_pace(*this);

  EarlyAcks* const early_acks = host_->early_acks();
  if (early_acks == nullptr) return;
  if (pin_ && (!leads || !in_sync_.has_followers() || is_drained() || handover_.is_idle(progress, now))) {
    if (is_drained()) DOHLE_MARK("replication.drained");
    early_acks->unpin(id_.topic);
    pin_.reset();
    is_pin_granted_ = false;
  }
  if (is_drained() != was_drained) was_drained ? early_acks->retract(id_) : early_acks->offer(id_);
}

}  // namespace dohle::replication
