#include "handlers/throttling.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <runtime/future.h>

namespace dohle::broker {
namespace {

using metadata::QuotaKind;
using runtime::Duration;

ShardQuotas::Client client_of(const RequestContext& ctx) {
  const std::string_view principal = ctx.request.connection().principal;
  return {.user = principal.substr(principal.find(':') + 1), .client_id = ctx.client_id()};
}

runtime::Task<void> run_and_signal(runtime::Completion handler, runtime::Promise<> done) {
  co_await handler;
  done.set();
}

}  // namespace

runtime::Task<void> charge_bytes(RequestContext& ctx, QuotaKind kind, std::uint64_t bytes) {
  const Duration pause = co_await ctx.client_quotas.charge(kind, client_of(ctx), static_cast<double>(bytes));
  ctx.throttle = std::max(ctx.throttle, pause);
}

runtime::Task<bool> admit_fetch(RequestContext& ctx, std::uint64_t bytes) {
  const auto admission = co_await ctx.client_quotas.admit_fetch(client_of(ctx), static_cast<double>(bytes));
  ctx.throttle = std::max(ctx.throttle, admission.throttle);
  co_return admission.is_admitted;
}

std::uint64_t most_to_fetch(const RequestContext& ctx) {
  return ctx.client_quotas.most_at_once(QuotaKind::kFetch, client_of(ctx));
}

runtime::Task<std::int32_t> settle_throttle(RequestContext& ctx, std::int32_t by_controller_ms) {
  if (ctx.is_exempt) co_return 0;
  const double percent = 100 * std::chrono::duration<double>(ctx.worked).count();
  const Duration by_time = co_await ctx.client_quotas.charge(QuotaKind::kRequest, client_of(ctx), percent);
  ctx.throttle = std::max({ctx.throttle, by_time, Duration(std::chrono::milliseconds(by_controller_ms))});
  co_return static_cast<std::int32_t>(std::chrono::round<std::chrono::milliseconds>(ctx.throttle).count());
}

runtime::Task<void> run_measured(RequestContext& ctx, runtime::Completion handler) {
  runtime::Promise<> done;
  auto finished = done.future();
  const auto started = ctx.here.shard().clock().now();
  runtime::spawn(run_and_signal(handler, std::move(done)));
  ctx.worked = ctx.here.shard().clock().now() - started;
  co_await finished;
}

}  // namespace dohle::broker
