#include <replication/handover.h>

#include <chrono>

namespace dohle::replication {
namespace {

constexpr std::chrono::seconds kMaxLagBeforeDrain{1};
constexpr std::chrono::seconds kMaxAppendHold{2};
constexpr std::chrono::minutes kWeakAppendMemory{2};

}  // namespace

void Handover::enter(State state, Offset target, runtime::MonotonicTime now) {
  state_ = state;
  target_ = target;
  since_ = now;
}

void Handover::step(HandoverNeed need, Progress progress, runtime::MonotonicTime now) {
  using enum State;
  // Any election loses the records that a producer with acks=0 sends until it notices.
  if (need == HandoverNeed::kOptional && now < unanswered_until_ && state_ != kDrained) need = HandoverNeed::kNone;
  const bool is_required = need == HandoverNeed::kRequired;
  const bool has_drained = progress.replicated >= progress.acknowledged;
  if (need == HandoverNeed::kNone) {
    state_ = kLeading;
  } else if (allows_early_acks()) {
    const bool has_reached_target = state_ == kWaiting && progress.replicated >= target_;
    if (is_required || has_drained || (has_reached_target && now - since_ <= kMaxLagBeforeDrain)) {
      enter(kDraining, progress.acknowledged, now);
    } else if (state_ == kLeading || has_reached_target) {
      enter(kWaiting, progress.acknowledged, now);
    }
  }
  // What was appended since the drain began has waited for the ISR.
  if (state_ == kDraining && (has_drained || progress.replicated >= target_)) {
    state_ = kDrained;
  } else if (state_ == kDraining && !is_required && now - since_ >= kMaxAppendHold) {
    enter(kWaiting, progress.acknowledged, now);
  }
  // A held append with acks=0 would be dropped, and never retried.
  holds_appends_ = !allows_early_acks() && now - since_ < kMaxAppendHold && now >= unanswered_until_;
}

void Handover::on_weak_append(bool expects_response, runtime::MonotonicTime now) {
  busy_until_ = now + kWeakAppendMemory;
  if (!expects_response) unanswered_until_ = busy_until_;
}

bool Handover::is_idle(Progress progress, runtime::MonotonicTime now) const {
  return now >= busy_until_ && progress.replicated >= progress.acknowledged;
}

}  // namespace dohle::replication
