#include "sasl_session.h"

#include <algorithm>

#include <fmt/format.h>

#include <protocol/api_table.h>
#include <protocol/error_code.h>
#include <protocol/messages/api_versions_request.h>
#include <protocol/messages/sasl_authenticate_request.h>
#include <protocol/messages/sasl_handshake_request.h>

namespace dohle::transport {
namespace {

using StepState = security::SaslServerStep::State;

// A client repeats ApiVersions only to fall back to an older version.
constexpr int kMaxVersionRequests = 3;
constexpr int kMaxAuthenticationFrames = 16;
constexpr auto kMinReauthenticationInterval = std::chrono::seconds(1);
constexpr std::size_t kMaxLoggedMechanism = 40;

template <typename Response>
runtime::Fragments sasl_response(const protocol::RequestHeader& header, const Response& response) {
  protocol::Writer writer;
  protocol::ResponseHeader{.correlation_id = header.correlation_id}.encode(writer, header.api_key, header.api_version);
  response.encode(writer, header.api_version);
  return writer.finish_frame();
}

// ILLEGAL_SASL_STATE for a client that starts over in the middle of an exchange. Other requests get no response.
runtime::Fragments illegal_state_response(protocol::RequestHeader header) {
  const auto respond = [&header]<typename Response>(Response response) {
    header.api_version = std::clamp(header.api_version, Response::kMinVersion, Response::kMaxVersion);
    response.error_code = number(protocol::ErrorCode::kIllegalSaslState);
    return sasl_response(header, response);
  };
  if (header.api_key == protocol::ApiVersionsRequest::kApiKey) return respond(protocol::ApiVersionsResponse());
  if (header.api_key == protocol::SaslHandshakeRequest::kApiKey) return respond(protocol::SaslHandshakeResponse());
  return {};
}

runtime::Fragments bare_frame(std::string_view message) {
  auto [frame, bytes] = Slice::allocate(sizeof(std::int32_t) + message.size());
  store_be(bytes.data(), static_cast<std::int32_t>(message.size()));
  std::ranges::copy(as_bytes(message), bytes.begin() + sizeof(std::int32_t));
  return {std::move(frame)};
}

}  // namespace

SaslSession::Route SaslSession::route(Bytes frame) {
  const auto api_key = Reader(frame).read<std::int16_t>();
  if (state_ != State::kAuthenticated) {
    ++frames_;
    const bool asks_versions = state_ == State::kHandshake && api_key == protocol::ApiVersionsRequest::kApiKey;
    return asks_versions && frames_ <= kMaxVersionRequests ? Route::kServe : Route::kAuthenticate;
  }
  if (!expires_at_) return Route::kServe;
  const auto now = shard_->clock().now();
  if (api_key == protocol::SaslHandshakeRequest::kApiKey &&
      (!reauthenticated_at_ || now - *reauthenticated_at_ >= kMinReauthenticationInterval)) {
    reauthenticated_at_ = now;
    state_ = State::kHandshake;
    frames_ = 1;
    return Route::kAuthenticate;
  }
  return now > *expires_at_ ? Route::kExpired : Route::kServe;
}

bool SaslSession::is_revoked() const {
  if (!is_authenticated()) return false;
  // A closed listener has no SASL server, and keeps its connections.
  const auto current = security_->get();
  return !current->sasl.empty() && current->sasl.at(shard_->id())->is_revoked(*mechanism_, *identity_);
}

runtime::Task<SaslSession::Outcome> SaslSession::handle(Slice frame) {
  Outcome out{.is_reauthentication = identity_.has_value()};
  if (frames_ > kMaxAuthenticationFrames) {
    out.failure = "the SASL exchange has too many messages";
    co_return out;
  }
  if (state_ == State::kRawExchange) {
    const auto step = co_await evaluate(frame.bytes(), out);
    if (!out.failure && step.response) out.response = bare_frame(*step.response);
    if (out.identity) begin_session(*out.identity);
    co_return out;
  }
  Reader reader(frame.bytes());
  const auto header = protocol::RequestHeader::decode(reader);
  const bool in_handshake = state_ == State::kHandshake;
  if (!header || !reader.ok()) {
    out.failure = "the client sent something that is not a Kafka request; check its security.protocol";
  } else if (in_handshake && header->api_key == protocol::SaslHandshakeRequest::kApiKey) {
    on_handshake(*header, reader, out);
  } else if (!in_handshake && header->api_key == protocol::SaslAuthenticateRequest::kApiKey) {
    co_await on_authenticate(*header, reader, out);
  } else {
    out.failure = fmt::format("the client sent {} instead of {}", protocol::find_api(header->api_key)->name,
                              in_handshake ? "SaslHandshake; check its security.protocol" : "SaslAuthenticate");
    if (!in_handshake) out.response = illegal_state_response(*header);
  }
  co_return out;
}

void SaslSession::on_handshake(const protocol::RequestHeader& header, Reader& body, Outcome& out) {
  const auto request = protocol::SaslHandshakeRequest::decode(body, header.api_version);
  if (!request) {
    out.failure = "the SaslHandshake request is malformed";
    return;
  }
  // The current settings, so that a re-authentication sees users that were removed meanwhile.
  const auto current = security_->get();
  if (current->sasl.empty()) {
    out.failure = "the listener is closed, because its security settings cannot be loaded";
    return;
  }
  server_ = current->sasl.at(shard_->id());
  protocol::SaslHandshakeResponse response;
  std::vector<std::string_view> names;
  for (const auto enabled : server_->mechanisms()) names.push_back(to_string(enabled));
  response.mechanisms.assign(names.begin(), names.end());
  const auto mechanism = security::parse_sasl_mechanism(request->mechanism);
  exchange_ = mechanism ? server_->begin(*mechanism, out.is_reauthentication) : nullptr;
  if (exchange_ == nullptr) {
    response.error_code = number(protocol::ErrorCode::kUnsupportedSaslMechanism);
    out.failure = fmt::format("the client asked for the mechanism '{}', but sasl.enabled.mechanisms is {}",
                              request->mechanism.get().substr(0, kMaxLoggedMechanism), fmt::join(names, ","));
  } else {
    changes_mechanism_ = mechanism_ && mechanism_ != mechanism;
    mechanism_ = mechanism;
    state_ = header.api_version == 0 ? State::kRawExchange : State::kExchange;
  }
  out.response = sasl_response(header, response);
}

runtime::Task<void> SaslSession::on_authenticate(const protocol::RequestHeader& header, Reader& body, Outcome& out) {
  const auto request = protocol::SaslAuthenticateRequest::decode(body, header.api_version);
  if (!request) {
    out.failure = "the SaslAuthenticate request is malformed";
    co_return;
  }
  out.can_reauthenticate = header.api_version >= 1;
  const auto step = co_await evaluate(request->auth_bytes.get(), out);
  if (out.failure && step.is_retriable) co_return;
  protocol::SaslAuthenticateResponse response;
  if (out.failure) {
    response.error_code = number(protocol::ErrorCode::kSaslAuthenticationFailed);
    response.error_message = Text(step.error_message);
  } else if (step.response) {
    response.auth_bytes = Blob::copy_of(as_bytes(*step.response));
  }
  if (out.identity) {
    const std::int64_t lifetime_ms = begin_session(*out.identity);
    if (out.can_reauthenticate) response.session_lifetime_ms = lifetime_ms;
  }
  out.response = sasl_response(header, response);
}

// Sets the failure or the identity of `out`.
runtime::Task<security::SaslServerStep> SaslSession::evaluate(Bytes message, Outcome& out) {
  security::SaslServerStep step;
  if (changes_mechanism_) {
    step.cause = step.error_message = "The SASL mechanism cannot change during re-authentication";
  } else {
    step = co_await exchange_->evaluate(std::string(as_text(message)));
  }
  if (step.state == StepState::kAuthenticated && identity_ && identity_->user != step.identity.user) {
    step.state = StepState::kFailed;
    step.cause = step.error_message = fmt::format(
        "Cannot change principals during re-authentication from User.{}: User.{}", identity_->user, step.identity.user);
  }
  if (!step.cause.empty()) pending_cause_ = fmt::format("{}: {}", to_string(*mechanism_), step.cause);
  if (step.state == StepState::kFailed) claimed_user_ = step.identity.user;
  if (step.state == StepState::kFailed) out.failure = std::exchange(pending_cause_, {});
  if (step.state == StepState::kAuthenticated) out.identity = step.identity;
  co_return step;
}

std::int64_t SaslSession::begin_session(const security::SaslIdentity& identity) {
  std::optional<std::int64_t> lifetime_ms;
  if (const std::int64_t limit_ms = server_->max_reauth_ms(*mechanism_); limit_ms > 0) lifetime_ms = limit_ms;
  if (identity.expires_at_ms) {
    const std::int64_t now_ms = shard_->clock().wall_ms();
    const std::int64_t left_ms = std::max(*identity.expires_at_ms, now_ms) - now_ms;
    lifetime_ms = std::min(left_ms, lifetime_ms.value_or(left_ms));
  }
  expires_at_.reset();
  if (lifetime_ms) {
    lifetime_ms = runtime::from_ms(*lifetime_ms).ms();  // Java clients convert it to nanoseconds too
    expires_at_ = shard_->clock().now() + std::chrono::milliseconds(*lifetime_ms);
  }
  state_ = State::kAuthenticated;
  identity_ = identity;
  pending_cause_.clear();
  exchange_.reset();
  server_.reset();
  return lifetime_ms.value_or(0);
}

}  // namespace dohle::transport
