// PushTelemetry (72): a client's metrics, shown on the node's metrics page (KIP-714).
#include <protocol/messages/push_telemetry_request.h>
#include <records/decompress.h>
#include <runtime/shard.h>

#include "handlers/telemetry_request.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;

// Numbers and repeated names compress well; honest clients stay far below this.
constexpr std::size_t kMostExpansion = 8;

}  // namespace

Answer<protocol::PushTelemetryResponse> handle_push_telemetry(RequestContext& ctx,
                                                              const protocol::PushTelemetryRequest& request) {
  constexpr Uuid kReserved{0, 1};
  protocol::PushTelemetryResponse out;
  ClientTelemetry* telemetry = ctx.broker.telemetry();
  if (telemetry == nullptr) {
    ctx.request.close_connection("client metrics are not served without metrics.listener");
    co_return std::nullopt;
  }
  if (request.client_instance_id.is_zero() || request.client_instance_id == kReserved) {
    out.error_code = number(ErrorCode::kInvalidRequest);
    co_return out;
  }
  const TelemetryClient client = telemetry_client(ctx, request.client_instance_id);
  const ClientTelemetry::Push push{.subscription_id = request.subscription_id,
                                   .compression = request.compression_type,
                                   .bytes = request.metrics.size(),
                                   .terminating = request.terminating};
  const auto now = ctx.here.shard().clock().now();
  runtime::Shard& home = ctx.broker.at(0).shard();
  const ErrorCode refused = co_await runtime::submit_to(home, [&] { return telemetry->accept(client, push, now); });
  out.error_code = number(refused);
  if (refused != ErrorCode::kNone || request.metrics.empty()) co_return out;

  // Here and not there: shard 0 has the controller's work.
  const auto most = kMostExpansion * static_cast<std::size_t>(telemetry->max_bytes());
  const auto compression = static_cast<records::CompressionType>(request.compression_type);
  const auto message = records::decompress(compression, request.metrics.get(), most);
  auto points = message ? read_metrics(*message, ClientTelemetry::kMostSeriesEach) : std::unexpected(message.error());
  if (!points) {
    out.error_code = number(ErrorCode::kInvalidRecord);
    co_return out;
  }
  co_await runtime::submit_to(home, [&] {
    telemetry->store(client, std::move(*points));
    return runtime::Unit{};
  });
  co_return out;
}

}  // namespace dohle::broker
