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

  // Records a request. True if the sender has replaced that connection with a newer one.
  [[nodiscard]] bool is_replaced(Sender sender, std::uint64_t connection);
  // The sender still uses a replaced connection, so it has a pool of them. Holds until it uses a newer one again.
  void note_pool(Sender sender);

 private:
  struct Entry {
    std::uint64_t newest = 0;
    bool has_pool = false;
  };
  [[nodiscard]] Entry& entry_of(Sender sender);

  std::mutex mutex_;
  HashMap<Sender, Entry> current_;
  HashMap<Sender, Entry> previous_;
};

}  // namespace dohle::broker
