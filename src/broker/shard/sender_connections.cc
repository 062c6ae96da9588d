#include "shard/sender_connections.h"

#include <utility>

namespace dohle::broker {

bool SenderConnections::is_replaced(Sender sender, std::uint64_t connection) {
  const std::scoped_lock lock(mutex_);
  Entry& entry = entry_of(sender);
  if (connection > entry.newest) entry = {.newest = connection};
  return connection < entry.newest && !entry.has_pool;
}

void SenderConnections::note_pool(Sender sender) {
  const std::scoped_lock lock(mutex_);
  entry_of(sender).has_pool = true;
}

SenderConnections::Entry& SenderConnections::entry_of(Sender sender) {
  if (Entry* const found = current_.find(sender)) return *found;
  const Entry* const old = previous_.find(sender);
  const Entry entry = old != nullptr ? *old : Entry{};
  if (current_.size() >= kSendersPerGeneration) previous_ = std::exchange(current_, {});
  return current_[sender] = entry;
}

}  // namespace dohle::broker
