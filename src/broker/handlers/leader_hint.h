// Leader hints (KIP-951): a response that rejects a partition names its leader, which saves the client a Metadata
// request.
#pragma once

#include <algorithm>
#include <cstdint>

#include "handlers/handlers.h"

namespace dohle::broker {

// Adds the leader's address to the `node_endpoints` of a response, unless it is there already or unknown.
void add_leader_endpoint(RequestContext& ctx, std::int32_t leader_id, auto& node_endpoints) {
  const auto* leader = ctx.here.image()->cluster().broker(leader_id);
  const auto* endpoint = leader == nullptr || leader->fenced ? nullptr : leader->endpoint(ctx.listener());
  if (endpoint == nullptr) return;
  if (std::ranges::any_of(node_endpoints, [&](const auto& node) { return node.node_id == leader_id; })) return;
  auto& node = node_endpoints.emplace_back();
  const auto [host, port] = ctx.broker.advertised(leader_id, *endpoint, ctx.local());
  node.node_id = leader_id;
  node.host = host;
  node.port = port;
  if (leader->rack) node.rack = Text(*leader->rack);
}

}  // namespace dohle::broker
