// Detects requests of transactions that arrive after their sender has given up on them. Before KIP-890 a producer keeps
// its epoch, so such a request would act on the producer's next transaction.
#pragma once

#include <vector>

#include <runtime/task.h>

#include "handlers/request_context.h"
#include "shard/sender_connections.h"

namespace dohle::broker {

// True if one of `senders` has given up on the request and closed its connection. The request must then have no effect.
// For a doubtful request on a connection that stays open, this takes a second.
[[nodiscard]] runtime::Task<bool> is_abandoned(RequestContext& ctx, std::vector<SenderConnections::Sender> senders);

}  // namespace dohle::broker
