// Handover: how the leader of a partition gets ready to be replaced, without losing a record that it has acknowledged
// early, that is with acks=1 before its followers had it. A demotion, a preferred election, an unusable disk and a
// shutdown all use it. No I/O.
//
//   kLeading -> kWaiting <-> kDraining -> kDrained, and from each back to kLeading when the need ends
//
// Only kDrained lets the leadership move. No timeout leads there.
#pragma once

#include <cstdint>

#include <base/ids.h>
#include <runtime/clock.h>

namespace dohle::replication {

enum class HandoverNeed : std::uint8_t {
  kNone,
  kOptional,  // the partition is only slow here, so the handover must not harm its producers
  kRequired,
};

class Handover {
 public:
  struct Progress {
    Offset acknowledged;  // the end of the records that were appended with acks=1 or acks=0
    Offset replicated;    // every replica that could be elected has the log up to here
  };

  // Call it when the need or the progress has changed, and at short intervals while is_active().
  void step(HandoverNeed need, Progress progress, runtime::MonotonicTime now);
  // An append with acks=1 or acks=0 has completed.
  void on_weak_append(bool expects_response, runtime::MonotonicTime now);

  [[nodiscard]] bool is_active() const { return state_ != State::kLeading; }
  [[nodiscard]] bool is_drained() const { return state_ == State::kDrained; }
  // Otherwise acks=1 waits for the ISR.
  [[nodiscard]] bool allows_early_acks() const { return state_ < State::kDraining; }
  // For a short time, appends with acks=1 wait before they are written. The election then rejects them once, and
  // their retries make no duplicates.
  [[nodiscard]] bool holds_appends() const { return holds_appends_; }
  // Whether an election without the leader's consent would lose nothing, and no such append is expected soon.
  [[nodiscard]] bool is_idle(Progress progress, runtime::MonotonicTime now) const;

 private:
  enum class State : std::uint8_t {
    kLeading,
    kWaiting,  // for followers that are so close behind that a drain would be short
    kDraining,
    kDrained,
  };
  void enter(State state, Offset target, runtime::MonotonicTime now);

  State state_ = State::kLeading;
  bool holds_appends_ = false;
  Offset target_ = kNoOffset;  // what was acknowledged when kWaiting or kDraining began
  runtime::MonotonicTime since_;
  runtime::MonotonicTime busy_until_;
  runtime::MonotonicTime unanswered_until_;  // for this long, producers with acks=0 are assumed to be active
};

}  // namespace dohle::replication
