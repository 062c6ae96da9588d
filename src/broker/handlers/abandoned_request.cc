#include "handlers/abandoned_request.h"

#include <chrono>

#include <base/log.h>
#include <base/mark.h>
#include <runtime/sync.h>

namespace dohle::broker {
namespace {

// The end of the stream follows the last request within a round trip.
constexpr std::chrono::seconds kWaitForClose{1};

}  // namespace

runtime::Task<bool> is_abandoned(RequestContext& ctx, std::vector<SenderConnections::Sender> senders) {
  SenderConnections& known = ctx.broker.sender_connections();
  transport::ConnectionContext& connection = ctx.request.connection();
  std::erase_if(senders, [&](auto sender) { return !known.begin_wait(sender, connection.number()); });
  if (senders.empty()) co_return false;

  ctx.request.enqueued();  // the end of the stream may be behind further requests
  const bool stays_open = co_await runtime::sleep_for(kWaitForClose, &connection.closed());
  for (const auto sender : senders) known.end_wait(sender, connection.number(), stays_open);
  if (stays_open) co_return false;
  DOHLE_MARK("transactions.abandoned_request_ignored");
  log::info("coordinator", "Ignoring a transactional request from {}: it may be late, and its connection is closed",
            connection.peer().to_string());
  co_return true;
}

}  // namespace dohle::broker
