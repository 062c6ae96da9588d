// Cancellation: lets one thread end the blocking calls of another. Coroutines on a shard use StopSource instead.
#pragma once

#include <functional>
#include <vector>

#include <runtime/clock.h>
#include <runtime/live/monitor.h>

namespace dohle::runtime {

// Thread-safe. It must outlive its watches.
class Cancellation {
 public:
  // While it lives, cancel() shuts the socket down. It holds a duplicate of the descriptor, so the library may close
  // its own at any time.
  class Watch {
   public:
    Watch(Cancellation& cancellation, int socket);
    ~Watch();
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

   private:
    Cancellation& cancellation_;
    int duplicate_;
  };

  // Ends all waits, shuts down all watched sockets, and runs the action. Permanent: it also applies to later waits and
  // watches. Blocks only as long as the action does.
  void cancel();
  [[nodiscard]] bool is_cancelled();
  // Blocks until cancel() or the timeout. Returns is_cancelled().
  [[nodiscard]] bool wait(Duration timeout);
  // For a library that hides its socket: cancel() runs `action` until it is replaced, which waits for a running one.
  // The action must not use this object. Returns false, and has no effect, after cancel().
  bool set_action(std::function<void()> action);

 private:
  Monitor monitor_;
  std::vector<int> sockets_;
  std::function<void()> action_;
  bool is_cancelled_ = false;
};

}  // namespace dohle::runtime
