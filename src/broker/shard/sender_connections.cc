#include "shard/sender_connections.h"

#include <utility>

namespace dohle::broker {

bool SenderConnections::begin_wait(Sender sender, std::uint64_t connection) {
  const std::scoped_lock lock(mutex_);
  Entry& entry = entry_of(sender);
  if (connection > entry.newest) {
    entry.newest = connection;
    entry.has_pool = false;
  }
  if (connection == entry.newest || (entry.has_pool && entry.waiting == 0)) return false;
  ++entry.waiting;
  return true;
}

void SenderConnections::end_wait(Sender sender, bool stays_open) {
  const std::scoped_lock lock(mutex_);
  Entry& entry = entry_of(sender);
  if (entry.waiting > 0) --entry.waiting;  // unless the sender was forgotten meanwhile
  if (stays_open) entry.has_pool = true;
}

SenderConnections::Entry& SenderConnections::entry_of(Sender sender) {
  if (Entry* const found = current_.find(sender)) return *found;
  const Entry* const old = previous_.find(sender);
  const Entry entry = old != nullptr ? *old : Entry{};
  if (current_.size() >= kSendersPerGeneration) previous_ = std::exchange(current_, {});
  return current_[sender] = entry;
}

}  // namespace dohle::broker
