// Cancellation: lets another thread end the blocking calls that a library makes on its own sockets.
#pragma once

#include <vector>

#include <runtime/live/monitor.h>

namespace dohle::runtime {

// Thread-safe. It must outlive its watches.
class Cancellation {
 public:
  // While it lives, cancel() shuts the socket down. It holds a duplicate of the descriptor, so the library may close
  // its own at any time.
  class Watch {
   public:
    Watch(Cancellation& canceller, int socket);
    ~Watch();
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

   private:
    Cancellation& canceller_;
    int duplicate_;
  };

  // Shuts down all watched sockets, and all that are watched later.
  void cancel();

 private:
  Monitor monitor_;
  std::vector<int> sockets_;
  bool is_cancelled_ = false;
};

}  // namespace dohle::runtime
