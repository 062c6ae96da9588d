#include "shard/sender_connections.h"

#include <utility>

namespace dohle::broker {

SenderConnections::Sender SenderConnections::sender_of(std::int16_t api_key, std::int64_t producer_id,
                                                       std::int16_t producer_epoch, std::string_view scope) {
  const FixedHash hash;
  Sender sender = hash(scope);
  for (const auto part : {hash(api_key), hash(producer_id), hash(producer_epoch)}) sender = mix_hash(sender + part);
  return sender;
}

bool SenderConnections::begin_wait(Sender sender, std::uint64_t connection) {
  Entry& entry = entry_of(sender);
  entry.has_request = true;
  if (connection > entry.newest) {
    entry.newest = connection;
    entry.has_pool = false;
  }
  const bool is_replaced = connection < entry.newest && (!entry.has_pool || entry.waiting > 0);
  if (!is_replaced && !entry.is_request_missing) return false;
  ++entry.waiting;
  return true;
}

void SenderConnections::end_wait(Sender sender, std::uint64_t connection, bool stays_open) {
  Entry& entry = entry_of(sender);
  if (entry.waiting > 0) --entry.waiting;  // unless the sender was forgotten meanwhile
  if (!stays_open) return;
  if (connection < entry.newest) entry.has_pool = true;
  if (entry.waiting == 0) entry.is_request_missing = false;
}

void SenderConnections::end_transaction(Sender sender, bool is_committed) {
  Entry& entry = entry_of(sender);
  const bool had_request = std::exchange(entry.has_request, false);
  if (!had_request && !is_committed) entry.is_request_missing = true;
}

SenderConnections::Entry& SenderConnections::entry_of(Sender sender) {
  if (Entry* const found = current_.find(sender)) return *found;
  const Entry* const old = previous_.find(sender);
  const Entry entry = old != nullptr ? *old : Entry{};
  if (current_.size() >= kSendersPerGeneration) previous_ = std::exchange(current_, {});
  return current_[sender] = entry;
}

}  // namespace dohle::broker
