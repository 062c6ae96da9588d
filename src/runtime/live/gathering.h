// Gathering: whether what comes to a thread's sockets is read later, several at once. To be woken may cost more than to
// answer a small request, on both sides; with a thousand connections that each ask now and then, every request wakes.
// See docs/decisions/009-gathering.md.
#pragma once

#include <chrono>

#include <runtime/clock.h>

namespace dohle::runtime {

class Gathering {
 public:
  // So long a shard that has nothing to read leaves its sockets alone.
  static constexpr Duration kMoment = std::chrono::microseconds(200);

  // There is something to read from a peer, which was heard last at `heard`. True when it is time to look().
  [[nodiscard]] bool hear(MonotonicTime& heard) {
    if (now_ - heard < kOften) ++often_;
    heard = now_;
    return ++heard_ == kPeersPerLook;
  }
  // `busy`: for how long the thread has run so far.
  void look(MonotonicTime now, Duration busy) {
    const Duration passed = now - now_;
    const bool is_awake = kLeastAwake * (busy - busy_) > passed;
    pays_ = is_awake && often_ <= kMostOften && passed <= kPeersPerLook * kMostApart;
    now_ = now;
    busy_ = busy;
    heard_ = often_ = 0;
  }
  // The shard has much to do, in a moment more than one peer is likely to speak, and none of them waits for an answer
  // before it speaks again.
  [[nodiscard]] bool pays() const { return pays_; }

 private:
  // Who was heard so shortly before asks for one thing after the other, and would be held up each time.
  static constexpr Duration kOften = std::chrono::milliseconds(20);
  static constexpr int kPeersPerLook = 32;
  static constexpr int kMostOften = kPeersPerLook / 4;
  static constexpr Duration kMostApart = std::chrono::microseconds(150);
  static constexpr int kLeastAwake = 3;  // a third of the time: where to be woken is cheap, it is less

  MonotonicTime now_;  // at the last look
  Duration busy_{0};   // then
  int heard_ = 0;      // since then
  int often_ = 0;
  bool pays_ = false;
};

}  // namespace dohle::runtime
