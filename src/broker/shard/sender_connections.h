// SenderConnections: the newest connection on which each sender has sent a request.
//
// A sender whose request times out closes the connection and retries on a new one. The first request can still arrive
// after that, for example when TCP retransmits it after a network partition. Only its older connection gives it away.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>

#include <base/hash_map.h>

namespace dohle::broker {

// Any shard may use it. Connections are numbered in the order in which they were accepted.
class SenderConnections {
 public:
  // A hash of whatever identifies the sender.
  using Sender = std::uint64_t;

  // A sender is remembered until at least this many others have sent a request.
  static constexpr std::size_t kSendersPerGeneration = 25'000;

  // Records a request. True if the sender has used a newer connection, so that the request must wait to see whether its
  // own is closed. end_wait() must follow then.
  [[nodiscard]] bool begin_wait(Sender sender, std::uint64_t connection);
  // If the connection stays open, the sender has a pool of them. Until it uses a newer one again, its requests wait
  // only so as not to overtake one that does.
  void end_wait(Sender sender, bool stays_open);

 private:
  struct Entry {
    std::uint64_t newest = 0;
    std::uint32_t waiting = 0;
    bool has_pool = false;
  };
  [[nodiscard]] Entry& entry_of(Sender sender);

  std::mutex mutex_;
  HashMap<Sender, Entry> current_;
  HashMap<Sender, Entry> previous_;
};

}  // namespace dohle::broker
