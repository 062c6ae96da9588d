// Detects requests of transactions that arrive after their own retry. Before KIP-890 a producer keeps its epoch, so
// such a request would act on the producer's next transaction.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <runtime/task.h>

#include "handlers/request_context.h"
#include "shard/sender_connections.h"

namespace dohle::broker {

// The sender of this kind of request for a producer. `scope` separates senders that have their own connections.
[[nodiscard]] SenderConnections::Sender sender_of(const RequestContext& ctx, std::int64_t producer_id,
                                                  std::int16_t producer_epoch, std::string_view scope);

// True if one of `senders` has replaced the request's connection and closed it. The request must then have no effect.
// On a replaced connection that stays open, this takes a second.
[[nodiscard]] runtime::Task<bool> is_abandoned(RequestContext& ctx, std::vector<SenderConnections::Sender> senders);

}  // namespace dohle::broker
