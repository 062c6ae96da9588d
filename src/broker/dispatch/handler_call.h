// The steps of serving a request that depend on its API. They are behind an interface, so that the coroutine that runs
// them (dispatcher.cc) is compiled once and not for each API.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include <base/reader.h>
#include <base/result.h>
#include <protocol/writer.h>
#include <runtime/task.h>

#include "dispatch/authorization.h"
#include "dispatch/client_outcomes.h"
#include "dispatch/service_table.h"
#include "handlers/request_context.h"
#include "shard/broker_shard.h"

namespace dohle::broker {

// Owns a decoded request, its running handler and its response. The functions are called in the order of declaration.
class HandlerCall : public runtime::PooledFrame {
 public:
  virtual ~HandlerCall() = default;
  // Null if the request was decoded.
  [[nodiscard]] virtual const Error* decode_error() const = 0;
  // Applies the API's authorization rule, and returns the handler to await. A denied request has none. The arguments
  // must outlive the handler.
  [[nodiscard]] virtual std::optional<runtime::Completion> authorize(RequestContext& ctx, const Access& access,
                                                                     ServiceTable& services) = 0;
  // Destroys the finished handler, and counts the response in the metrics. False if there is no response to send,
  // because the handler has dealt with the connection itself.
  [[nodiscard]] virtual bool collect_response(RequestContext& ctx) = 0;
  // That field of the response; null if the API has none.
  [[nodiscard]] virtual std::int32_t* throttle_time_ms() = 0;
  virtual void encode_response(protocol::Writer& writer, std::int16_t version) = 0;
};

// What a handler returns: the API's response, or a type that encodes like it.
template <typename Response, typename... Parameters>
Response response_of_handler(Answer<Response> (*handle)(Parameters...));

// `Rule` is one of dispatch/authorization.h.
template <typename Request, auto kHandle, typename Rule>
class TypedHandlerCall final : public HandlerCall {
 public:
  [[nodiscard]] static std::unique_ptr<HandlerCall> decode(Reader& body, std::int16_t version) {
    return std::unique_ptr<HandlerCall>(new TypedHandlerCall(body, version));
  }

  [[nodiscard]] const Error* decode_error() const override { return request_ ? nullptr : &request_.error(); }

  [[nodiscard]] std::optional<runtime::Completion> authorize(RequestContext& ctx, const Access& access,
                                                             ServiceTable& services) override {
    if constexpr (std::is_same_v<Rule, rule::ByController>) {
      static_assert(metadata::is_forwarded(Request::kApiKey));
    } else if constexpr (!std::is_base_of_v<rule::Unrestricted, Rule>) {
      const auto error =
          access.is_restricted() ? Rule::check(access, *request_, ctx.version()) : protocol::ErrorCode::kNone;
      if (error != protocol::ErrorCode::kNone) {
        response_.emplace(rule::denied_response(*request_, ctx.version(), error));
        return std::nullopt;
      }
    }
    if constexpr (requires { Rule::kPassesAccess; }) {
      handler_ = call(kHandle, services, ctx, access);
    } else {
      handler_ = call(kHandle, services, ctx);
    }
    return handler_.completion();
  }

  [[nodiscard]] bool collect_response(RequestContext& ctx) override {
    if (!response_) {
      Handler finished = std::move(handler_);
      if (!finished.result()) return false;
      response_.emplace(std::move(*finished.result()));
    }
    if constexpr (requires { response_->error_code; }) {
      if (response_->error_code != 0) count_error(ctx, response_->error_code);
    }
    if constexpr (std::is_same_v<Response, typename Request::Response>) count_outcome(ctx, *request_, *response_);
    return true;
  }

  [[nodiscard]] std::int32_t* throttle_time_ms() override {
    if constexpr (requires { response_->throttle_time_ms; }) {
      return &response_->throttle_time_ms;
    } else {
      return nullptr;
    }
  }

  void encode_response(protocol::Writer& writer, std::int16_t version) override { response_->encode(writer, version); }

 private:
  using Response = decltype(response_of_handler(kHandle));
  using Handler = Answer<Response>;

  TypedHandlerCall(Reader& body, std::int16_t version) : request_(Request::decode(body, version)) {}

  // Calls the handler with the services that its signature names.
  template <typename... Services>
  Handler call(Handler (* /*handle*/)(RequestContext&, const Request&, Services&...), ServiceTable& services,
               RequestContext& ctx) {
    return kHandle(ctx, *request_, services.get<Services>(ctx.here.index())...);
  }
  template <typename... Services>
  Handler call(Handler (* /*handle*/)(RequestContext&, const Request&, const Access&, Services&...),
               ServiceTable& services, RequestContext& ctx, const Access& access) {
    return kHandle(ctx, *request_, access, services.get<Services>(ctx.here.index())...);
  }

  const Result<Request> request_;
  Handler handler_ = Handler::empty();
  std::optional<Response> response_;
};

}  // namespace dohle::broker
