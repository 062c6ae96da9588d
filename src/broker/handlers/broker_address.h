// Broker addresses in responses, including leader hints (KIP-951): a response that rejects a partition names its
// leader, which saves the client a Metadata request.
#pragma once

#include <algorithm>
#include <cstdint>
#include <tuple>

#include "handlers/handlers.h"

namespace dohle::broker {

// Sets the host, port and rack of a broker in a response. The broker must have the request's listener.
void set_broker_address(const RequestContext& ctx, std::int32_t broker_id, auto& row) {
  const auto& broker = *ctx.here.image()->cluster().broker(broker_id);
  std::tie(row.host, row.port) = ctx.broker.advertised(broker_id, *broker.endpoint(ctx.listener()), ctx.local());
  row.rack = broker.rack;
}

// Adds the broker's address to `nodes`, unless it is there already or the client cannot reach it.
void add_leader_endpoint(const RequestContext& ctx, std::int32_t broker_id, auto& nodes) {
  if (ctx.endpoint_of(broker_id) == nullptr) return;
  if (std::ranges::any_of(nodes, [&](const auto& node) { return node.node_id == broker_id; })) return;
  nodes.emplace_back().node_id = broker_id;
  set_broker_address(ctx, broker_id, nodes.back());
}

}  // namespace dohle::broker
