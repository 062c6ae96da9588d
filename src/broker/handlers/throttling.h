// What a request costs its client where there are quotas, and how long the client has to wait for it (KIP-219).
#pragma once

#include <cstdint>

#include <metadata/client_quotas.h>
#include <runtime/task.h>

#include "handlers/request_context.h"

namespace dohle::broker {

// Bytes that went in or out. The wait is told in the answer and holds for the connection.
[[nodiscard]] runtime::Task<void> charge_bytes(RequestContext& ctx, metadata::QuotaKind kind, std::uint64_t bytes);
// Like charge_bytes() for a fetch, but charges nothing and returns false if the client is already over its quota.
[[nodiscard]] runtime::Task<bool> admit_fetch(RequestContext& ctx, std::uint64_t bytes);
// More than this at once would have to be waited for, however little was read before.
[[nodiscard]] std::uint64_t most_to_fetch(const RequestContext& ctx);
// The answer's throttle_time_ms: the longest of what its bytes, its time and the controller ask for.
[[nodiscard]] runtime::Task<std::int32_t> settle_throttle(RequestContext& ctx, std::int32_t by_controller_ms);
// Runs `handler`, and sets ctx.worked to the time until it first waits.
[[nodiscard]] runtime::Task<void> run_measured(RequestContext& ctx, runtime::Completion handler);

}  // namespace dohle::broker
