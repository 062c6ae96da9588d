// Admin requests that the controller decides: passed on as they are, answered when every shard has the outcome.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include <base/log.h>
#include <metadata/controller_channel.h>
#include <protocol/error_code.h>

#include "handlers/handlers.h"
#include "shard/settled.h"

namespace dohle::broker {

inline constexpr std::chrono::seconds kSettleLimit{1};

enum class AnswerOnce : std::uint8_t {
  kKnown,      // to every shard; what was deleted is not seen any more then, and its directories go in their own time
  kCarriedOut  // there: a Produce right after finds its log, and settings are in force
};

// The controller authorizes the request as if the client had sent it there.
[[nodiscard]] inline metadata::ControllerRequestContext on_behalf_of_client(const RequestContext& ctx,
                                                                            std::int16_t version) {
  const auto& connection = ctx.request.connection();
  return {.api_version = version,
          .principal = connection.principal,
          .client_id = std::string(ctx.client_id()),
          .client_host = ctx.peer().host,
          .token_authenticated = connection.token_authenticated};
}

// `refuse(error)` makes the answer for the case that no controller could be reached.
template <typename Request, typename Refuse>
Answer<typename Request::Response> forward_to_controller(RequestContext& ctx, const Request& request, AnswerOnce once,
                                                         Refuse refuse) {
  auto answer = co_await ctx.broker.controller().send(request, on_behalf_of_client(ctx, ctx.version()));
  if (answer) {
    if (once == AnswerOnce::kCarriedOut) co_await settled_everywhere(ctx.here, kSettleLimit);
    co_return std::move(*answer);
  }
  log::warn("broker", "The controller did not respond to {}: {}", Request::kName, answer.error().message);
  // The controller rejected the Envelope itself, for example because this broker lacks CLUSTER_ACTION.
  if (answer.error().code == Errc::kUnsupported) co_return refuse(protocol::ErrorCode::kUnknownServerError);
  co_return refuse(answer.error().code == Errc::kTimedOut ? protocol::ErrorCode::kRequestTimedOut
                                                          : protocol::ErrorCode::kNotController);
}

// For responses that report an unreachable controller in their top-level error code and message.
template <typename Request>
Answer<typename Request::Response> forward_to_controller(RequestContext& ctx, const Request& request, AnswerOnce once) {
  return forward_to_controller(ctx, request, once, [](protocol::ErrorCode error) {
    typename Request::Response refused;
    refused.error_code = number(error);
    refused.error_message = Text(protocol::message(error));
    return refused;
  });
}

}  // namespace dohle::broker
