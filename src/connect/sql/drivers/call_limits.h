// Time-outs and cancellation of blocking database calls.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include <runtime/live/monitor.h>
#include <runtime/live/socket_canceller.h>

namespace dohle::connect {

// Lets another thread end a task's database call by shutting down its socket, or through the driver. Thread-safe.
class Cancellation {
 public:
  // Blocks only as long as the action does. Permanent: sockets that are watched later are shut down at once.
  void cancel();
  [[nodiscard]] bool is_cancelled();
  // Watches a connected socket for as long as the result lives.
  [[nodiscard]] std::shared_ptr<void> watch(int socket);
  // For a driver that hides its socket: cancel() runs `action` until it is replaced, which waits for a running one.
  // False, and without effect, after cancel().
  bool set_action(std::function<void()> action);

 private:
  runtime::Monitor monitor_;
  bool is_cancelled_ = false;
  runtime::SocketCanceller sockets_;
  std::function<void()> action_;
};

struct CallLimits {
  std::int64_t timeout_ms = 0;           // the longest silence of the server during a call; 0: no limit
  Cancellation* cancellation = nullptr;  // must outlive the connection
  bool is_fixed = false;                 // the URL cannot change the time-out

  // With the URL's socketTimeout, if it has one.
  [[nodiscard]] CallLimits with_timeout(std::optional<std::int64_t> socket_timeout_ms) const {
    return {is_fixed ? timeout_ms : socket_timeout_ms.value_or(timeout_ms), cancellation, is_fixed};
  }
};

}  // namespace dohle::connect
