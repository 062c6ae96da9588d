#include "handlers/abandoned_request.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/log.h>
#include <base/mark.h>
#include <runtime/start_all.h>
#include <runtime/sync.h>

namespace dohle::broker {
namespace {

// The end of the stream follows the last request within a round trip.
constexpr std::chrono::seconds kWaitForClose{1};

}  // namespace

runtime::Task<bool> is_abandoned(RequestContext& ctx, std::vector<SenderConnections::Sender> senders) {
  transport::ConnectionContext& connection = ctx.request.connection();
  const std::uint64_t number = connection.number();
  std::vector<runtime::Task<bool>> asked;
  asked.reserve(senders.size());
  for (const auto sender : senders) {
    const auto begin = [sender, number](SenderConnections& known) { return known.begin_wait(sender, number); };
    asked.push_back(ctx.here.on_shard_of(sender, begin));
  }
  const std::vector<bool> waits = co_await runtime::start_all(std::move(asked));
  if (std::ranges::find(waits, true) == waits.end()) co_return false;

  ctx.request.enqueued();  // the end of the stream may be behind further requests
  const bool stays_open = co_await runtime::sleep_for(kWaitForClose, &connection.closed());
  for (std::size_t i = 0; i < senders.size(); ++i) {
    if (!waits[i]) continue;
    const auto end = [sender = senders[i], number, stays_open](SenderConnections& known) {
      known.end_wait(sender, number, stays_open);
      return runtime::Unit{};
    };
    co_await ctx.here.on_shard_of(senders[i], end);
  }
  if (stays_open) co_return false;
  DOHLE_MARK("transactions.abandoned_request_ignored");
  log::info("coordinator", "Ignoring a transactional request from {}: it may be late, and its connection is closed",
            connection.peer().to_string());
  co_return true;
}

}  // namespace dohle::broker
