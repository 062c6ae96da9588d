// SenderConnections: decides which transactional requests may have been abandoned by their sender.
//
// A sender whose request times out closes the connection, and retries on a new one or aborts its transaction. The
// request can still arrive after that, for example when TCP retransmits it after a network partition.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include <base/hash_map.h>

namespace dohle::broker {

// Each shard has one for its share of the senders. Connections are numbered in the order in which they were accepted.
class SenderConnections {
 public:
  // A hash. Each API counts separately, because a client may use another connection for it.
  using Sender = std::uint64_t;
  // `scope` is whatever else identifies the sender.
  [[nodiscard]] static Sender sender_of(std::int16_t api_key, std::int64_t producer_id, std::int16_t producer_epoch,
                                        std::string_view scope = {});

  // A sender is remembered until at least this many others have sent a request.
  static constexpr std::size_t kSendersPerGeneration = 25'000;

  // Records a request. True if it may have been abandoned, so that it must wait to see whether its connection is
  // closed. end_wait() must follow then.
  [[nodiscard]] bool begin_wait(Sender sender, std::uint64_t connection);
  // If an older connection stays open, the sender has a pool of them. Until it uses a newer one again, its requests
  // wait only so as not to overtake one that does.
  void end_wait(Sender sender, std::uint64_t connection, bool stays_open);
  // For a transaction in which the sender has announced a request. If it was aborted without one, that request may
  // still arrive, on any connection.
  void end_transaction(Sender sender, bool is_committed);

 private:
  struct Entry {
    std::uint64_t newest = 0;
    std::uint32_t waiting = 0;
    bool has_pool = false;
    bool has_request = false;  // since the last end_transaction()
    bool is_request_missing = false;
  };
  [[nodiscard]] Entry& entry_of(Sender sender);

  HashMap<Sender, Entry> current_;
  HashMap<Sender, Entry> previous_;
};

}  // namespace dohle::broker
