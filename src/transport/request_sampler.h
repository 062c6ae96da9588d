// RequestSampler: times the phases of some requests of one shard. Timing all would cost four clock readings each.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>

#include <runtime/clock.h>
#include <transport/server.h>

namespace dohle::transport {

struct TimedRequest {
  std::uint64_t number = 0;  // on its connection
  std::int16_t api_key = 0;
  runtime::MonotonicTime received;
  runtime::MonotonicTime started;
  runtime::MonotonicTime suspended = {};  // its handler waited for the first time, or returned
  runtime::MonotonicTime completed = {};
};

class RequestSampler {
 public:
  // Chooses every 127th request of a kind, and the first after 250 ms without a sample.
  [[nodiscard]] bool should_time(RequestKind kind, runtime::MonotonicTime now) {
    Turn& turn = turns_[(static_cast<std::size_t>(kind.api_key) * 2 + (kind.is_replica ? 1 : 0)) % turns_.size()];
    if (--turn.requests_left > 0 && now < turn.due) return false;
    turn = {127, now + std::chrono::milliseconds(250)};
    return true;
  }

  void record(const TimedRequest& request, bool is_replica, runtime::MonotonicTime sending,
              runtime::MonotonicTime sent) {
    RequestTimes& times = times_[{request.api_key, is_replica}];
    const auto add = [&sent](RecentValues& phase, runtime::Duration time) {
      phase.record(std::chrono::duration<double, std::milli>(time).count(), sent.ms());
    };
    const runtime::MonotonicTime local_end = std::min(request.suspended, request.completed);
    add(times.queue, request.started - request.received);
    add(times.local, local_end - request.started);
    add(times.remote, request.completed - local_end);
    add(times.response_queue, sending - request.completed);
    add(times.send, sent - sending);
    add(times.total, sent - request.received);
  }
  [[nodiscard]] const auto& times() const { return times_; }

 private:
  struct Turn {
    int requests_left = 0;
    runtime::MonotonicTime due;
  };
  std::array<Turn, 256> turns_{};
  std::map<RequestKind, RequestTimes> times_;
};

}  // namespace dohle::transport
