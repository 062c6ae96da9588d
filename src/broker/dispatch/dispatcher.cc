#include "dispatch/dispatcher.h"

#include <utility>

#include <fmt/format.h>

#include <protocol/header.h>
#include <protocol/messages/api_versions_response.h>
#include <protocol/push_api.h>

#include "audit/change_events.h"
#include "clients/client_table.h"
#include "dispatch/handler_table.h"
#include "dispatch/push_dispatch.h"
#include "handlers/api_versions.h"
#include "handlers/request_context.h"
#include "handlers/throttling.h"
#include "shard/broker_shard.h"

namespace dohle::broker {
namespace {
// Beside the bytes of its frame, a client's request takes no more memory than this.
constexpr std::size_t kMostDecodedBytes = 8U << 20U;

void send_answer(RequestContext& ctx, protocol::Writer writer) {
  if (security::AuditLog* log = ctx.broker.audit_log();
      log != nullptr && is_audited_api(ctx.request.header().api_key)) {
    audit_request(
        *log, {.caller = {ctx.request.connection().principal, ctx.peer().host, ctx.listener()},
               .header = ctx.request.header(),
               .body = ctx.request.body(),
               .response = writer.bytes(),
               .image = *ctx.here.image(),
               .is_from_broker_listener = ctx.listener() == ctx.broker.config().from_file().inter_broker_listener()});
  }
  ctx.request.respond(writer.finish_frame(), ctx.throttle);
}

void count_served(const RequestContext& ctx) {
  ctx.here.metrics().served(ctx.handler, ctx.here.shard().clock().now() - ctx.request.received_at());
  if (ctx.throttle > runtime::Duration{0}) [[unlikely]] {
    ctx.clients.add_throttle(ctx.request.connection(), ctx.client_id(), ctx.throttle.ms());
  }
}

// Decodes and authorizes a request whose API key and version match `row`, runs its handler, and sends the response.
runtime::Task<void> serve_request(BrokerShard& here, ServiceTable& services,
                                  std::unique_ptr<transport::Request> request, const HandlerRow& row) {
  RequestContext ctx{here,
                     here.broker(),
                     services.get<security::Authorizer>(here.index()),
                     services.get<ShardQuotas>(here.index()),
                     services.get<ClientTable>(here.index()),
                     *request,
                     static_cast<std::size_t>(&row - handler_table().data())};
  const Access access = access_of(ctx, row.request_name);
  Reader body(request->body());
  body.limit_claims(request->body().size() + kMostDecodedBytes);
  const auto call = row.decode(body, ctx.version());
  if (const Error* error = call->decode_error()) {
    request->close_connection(error->message);  // as Kafka does
    count_served(ctx);
    co_return;
  }
  if (const auto handler = call->authorize(ctx, access, services)) {
    if (ctx.client_quotas.has(metadata::QuotaKind::kRequest)) {
      co_await run_measured(ctx, *handler);
    } else {
      co_await *handler;
    }
  }
  if (call->collect_response(ctx)) {
    std::int32_t* const throttle_time_ms = call->throttle_time_ms();
    if (throttle_time_ms != nullptr && (ctx.client_quotas.has_any() || *throttle_time_ms != 0)) {
      *throttle_time_ms = co_await settle_throttle(ctx, *throttle_time_ms);
    }
    auto writer = begin_answer(request->header());
    call->encode_response(writer, ctx.version());
    send_answer(ctx, std::move(writer));
  }
  count_served(ctx);
}

}  // namespace

runtime::Task<void> reject_unserved(std::unique_ptr<transport::Request> request) {
  const auto& header = request->header();
  if (header.api_key == protocol::ApiVersionsRequest::kApiKey) {
    request->respond(refuse_api_versions(header));
  } else {
    request->close_connection(
        fmt::format("version {} of API key {} is not served on this listener", header.api_version, header.api_key));
  }
  co_return;
}

runtime::Task<void> Dispatcher::handle(std::unique_ptr<transport::Request> request) {
  if (!is_open_) return handle_once_open(std::move(request));
  const auto& header = request->header();
  if (header.api_key == protocol::kPushApiKey) return serve_push(here_, services_, std::move(request));
  const HandlerRow* row = find_handler(header.api_key);
  const bool served =
      row != nullptr && header.api_version >= row->min_version && header.api_version <= row->max_version;
  if (!served) return reject_unserved(std::move(request));
  return serve_request(here_, services_, std::move(request), *row);
}

runtime::Task<void> Dispatcher::handle_once_open(std::unique_ptr<transport::Request> request) {
  co_await settled_.wait();
  if (is_open_) co_await handle(std::move(request));
}

protocol::Writer begin_answer(const protocol::RequestHeader& header) {
  protocol::Writer writer;
  protocol::ResponseHeader{.correlation_id = header.correlation_id}.encode(writer, header.api_key, header.api_version);
  return writer;
}

void Dispatcher::on_failed_login(const transport::ConnectionContext& connection, std::string_view claimed_user,
                                 std::string_view reason) {
  auto& clients = services_.get<ClientTable>(here_.index());
  clients.record_failed_login(connection, claimed_user, reason, here_.shard().clock().now().ms());
}

}  // namespace dohle::broker
