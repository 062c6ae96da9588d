#include "handlers/abandoned_request.h"

#include <chrono>

#include <base/hash_map.h>
#include <base/log.h>
#include <base/mark.h>
#include <runtime/sync.h>

namespace dohle::broker {
namespace {

// The end of the stream follows the last request within a round trip.
constexpr std::chrono::seconds kWaitForClose{1};

}  // namespace

SenderConnections::Sender sender_of(const RequestContext& ctx, std::int64_t producer_id, std::int16_t producer_epoch,
                                    std::string_view scope) {
  const FixedHash hash;
  std::uint64_t sender = hash(scope);
  for (const auto part : {hash(ctx.request.header().api_key), hash(producer_id), hash(producer_epoch)}) {
    sender = mix_hash(sender + part);
  }
  return sender;
}

runtime::Task<bool> is_abandoned(RequestContext& ctx, std::vector<SenderConnections::Sender> senders) {
  SenderConnections& known = ctx.broker.sender_connections();
  transport::ConnectionContext& connection = ctx.request.connection();
  std::erase_if(senders, [&](auto sender) { return !known.begin_wait(sender, connection.number()); });
  if (senders.empty()) co_return false;

  ctx.request.enqueued();  // the end of the stream may be behind further requests
  const bool stays_open = co_await runtime::sleep_for(kWaitForClose, &connection.closed());
  for (const auto sender : senders) known.end_wait(sender, stays_open);
  if (stays_open) co_return false;
  DOHLE_MARK("transactions.abandoned_request_ignored");
  log::info("coordinator",
            "Ignoring a transactional request from {}: its connection is closed, and the sender has used a newer one",
            connection.peer().to_string());
  co_return true;
}

}  // namespace dohle::broker
