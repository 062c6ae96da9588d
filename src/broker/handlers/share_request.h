// Helpers for the handlers of share group requests.
#pragma once

#include <metadata/features.h>

#include "handlers/handlers.h"
#include "share/shard_share_coordinator.h"

namespace dohle::broker {

inline constexpr std::size_t kMaxShareMemberIdLength = 36;  // that of a UUID

// Share groups need share.version 1. Without it, requests fail with UNSUPPORTED_VERSION before they are authorized.
[[nodiscard]] inline bool serves_share_groups(const RequestContext& ctx) {
  return ctx.here.image()->features().level(metadata::kShareFeature) >= 1;
}

// The handler of the five requests for the state of share partitions (83 to 87), which come from other brokers.
template <typename Request>
Answer<typename Request::Response> handle_share_state(RequestContext& /*ctx*/, const Request& request,
                                                      ShardShareCoordinator& share_coordinator) {
  co_return co_await share_coordinator.serve(request);
}

}  // namespace dohle::broker
