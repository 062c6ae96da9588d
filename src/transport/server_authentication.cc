// ServerConnection: the TLS handshake and the SASL exchange, and what follows when they fail.
#include <utility>

#include <fmt/format.h>

#include <security/audit_log.h>
#include <tls/tls_connection.h>
#include <transport/login_observer.h>

#include "sasl_session.h"
#include "server_connection.h"

namespace dohle::transport {

runtime::Task<bool> ServerConnection::accept_tls(std::shared_ptr<const ListenerSecurity> security) {
  auto& encrypted = static_cast<tls::TlsConnection&>(*connection_);
  Result<> accepted = co_await encrypted.handshake();
  // A health check connects and leaves.
  if (is_closed_ || (!accepted && !encrypted.has_received())) co_return false;
  if (accepted && sasl_ != nullptr) co_return true;
  auto name = accepted ? encrypted.peer_name() : std::nullopt;
  if (!name) {
    accepted = fail(std::move(name).error());
  } else if (const auto& subject = *name) {
    auto user = security->user_of_subject ? security->user_of_subject(*subject) : *subject;
    if (user) {
      principal = "User:" + *user;
    } else {
      accepted = fail(std::move(user).error());
    }
  }
  if (accepted) {
    authenticated_ = true;
    ++server_->authentications(listener_).successful;
    audit_login(std::nullopt, false);
    co_return true;
  }
  if (accepted.error().code == Errc::kClosed) {
    // The sink is not notified, because a healthy client that exits also abandons the connections that it is opening.
    record_failure("the client closed the connection during the TLS handshake", false);
  } else {
    report_failure(accepted.error().message);
  }
  co_await runtime::sleep_for(server_->options().failed_authentication_delay, &closed_);
  co_return false;
}

Result<bool> ServerConnection::start_sasl(const Slice& frame) {
  switch (sasl_->route(frame.bytes())) {
    case SaslSession::Route::kServe:
      return false;
    case SaslSession::Route::kExpired:
      record_session_end("its SASL session has expired");
      return fail(Errc::kClosed);
    case SaslSession::Route::kAuthenticate:
      break;
  }
  if (frame.size() > server_->options().max_unauthenticated_frame_bytes) {
    return fail(Errc::kMalformed, "a SASL message is larger than sasl.server.max.receive.size");
  }
  last_started_ = answers_.begin();
  counted_waiting_ = false;
  ++running_;
  spawn(authenticate(last_started_, frame, *std::exchange(charge_, std::nullopt)));
  return true;
}

// The next frame starts only after enqueued(), so nothing is served while this runs or after it has failed.
runtime::Task<void> ServerConnection::authenticate(std::uint64_t number, Slice frame, Charge charge) {
  const auto inside = server_->gate().enter();
  const ServerConnectionRef self(this);
  static_cast<void>(co_await server_->pacer().turn());
  SaslSession::Outcome outcome;
  if (!is_closed_) outcome = co_await sasl_->handle(std::move(frame));
  release(charge);
  if (outcome.failure) {
    report_failure(*outcome.failure, outcome.is_reauthentication);
    co_await runtime::sleep_for(server_->options().failed_authentication_delay, &closed_);
    closes_when_sent_ = true;
  } else {
    enqueued(number);
  }
  if (outcome.identity) {
    principal = "User:" + outcome.identity->user;
    token_authenticated = outcome.identity->token_authenticated;
    authenticated_ = true;
    AuthenticationCounts& counts = server_->authentications(listener_);
    ++(outcome.is_reauthentication ? counts.successful_reauthentications : counts.successful);
    if (!outcome.is_reauthentication && !outcome.can_reauthenticate) ++counts.successful_without_reauthentication;
    audit_login(std::nullopt, outcome.is_reauthentication);
  }
  complete(number, std::move(outcome.response), {});
}

void ServerConnection::record_session_end(std::string_view why) {
  ++server_->authentications(listener_).expired;
  server_->log_failure(
      fmt::format("Closed the connection of {} at {} on {}: {}", principal, peer_.to_string(), listener_, why));
}

void ServerConnection::report_failure(std::string_view why, bool is_reauthentication) {
  if (reported_failure_) return;
  notify_failed_login(server_->sink(), *this, sasl_ == nullptr ? std::string() : sasl_->claimed_user(), why);
  record_failure(why, is_reauthentication);
}

void ServerConnection::record_failure(std::string_view why, bool is_reauthentication) {
  if (std::exchange(reported_failure_, true)) return;
  AuthenticationCounts& counts = server_->authentications(listener_);
  ++(is_reauthentication ? counts.failed_reauthentications : counts.failed);
  audit_login(why, is_reauthentication);
  server_->log_failure(fmt::format("Failed {} with {} on {}: {}",
                                   is_reauthentication ? "re-authentication" : "authentication", peer_.to_string(),
                                   listener_, why));
}

void ServerConnection::audit_login(std::optional<std::string_view> failure, bool is_reauthentication) {
  security::AuditLog* log = server_->options().audit_log;
  if (log == nullptr) return;
  std::string user = !failure || is_reauthentication ? principal : "";
  if (user.empty() && sasl_ != nullptr && !sasl_->claimed_user().empty()) user = "User:" + sasl_->claimed_user();
  Json details = Json::object({{"port", int{peer_.port}}});
  if (sasl_ == nullptr) details.add("mechanism", "SSL");
  if (sasl_ != nullptr && sasl_->mechanism()) details.add("mechanism", to_string(*sasl_->mechanism()));
  if (token_authenticated) details.add("delegation_token", true);
  log->record({.category = security::AuditCategory::kLogin,
               .action = is_reauthentication ? "Reauthenticate" : "Login",
               .outcome = failure ? security::AuditOutcome::kFailure : security::AuditOutcome::kSuccess,
               .caller = {.principal = user, .address = peer_.host, .listener = listener_},
               .error = failure.value_or(""),
               .details = std::move(details)});
}

void ServerConnection::end_unauthenticated(const Error& why) {
  if (sasl_ != nullptr && !sasl_->pending_cause().empty()) {
    report_failure(sasl_->pending_cause());
  } else if (!why.message.empty()) {
    report_failure(why.message + "; check the client's security.protocol, and sasl.server.max.receive.size");
  }
  close();
}

}  // namespace dohle::transport
