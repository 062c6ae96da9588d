// SaslSession: the server's side of Kafka's SASL protocol on one connection (KIP-43, KIP-152, KIP-368). No I/O.
//
//   [ApiVersions] -> SaslHandshake -> SaslAuthenticate ... -> requests -> [SaslHandshake -> SaslAuthenticate ... ->
//   ...]
//
// After SaslHandshake v0 the messages are bare frames instead of SaslAuthenticate requests.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <base/buffer.h>
#include <base/result.h>
#include <protocol/header.h>
#include <runtime/fragment.h>
#include <runtime/shard.h>
#include <security/sasl_server.h>
#include <transport/connection_security.h>

namespace dohle::transport {

class SaslSession {
 public:
  enum class Route : std::uint8_t {
    kServe,         // a request for the sink
    kAuthenticate,  // for handle()
    kExpired,       // the client did not re-authenticate in time; close the connection
  };
  struct Outcome {
    runtime::Fragments response;         // may be empty
    std::optional<std::string> failure;  // for the log; send the response and close the connection
    std::optional<security::SaslIdentity> identity;
    bool is_reauthentication = false;
    bool can_reauthenticate = false;  // the client has used SaslAuthenticate v1 or later
  };

  SaslSession(runtime::Shard& shard, ListenerSecurityRef security) : shard_(&shard), security_(std::move(security)) {}

  // Once for each frame, in order, and not while handle() runs.
  [[nodiscard]] Route route(Bytes frame);
  [[nodiscard]] runtime::Task<Outcome> handle(Slice frame);
  // False again during a re-authentication.
  [[nodiscard]] bool is_authenticated() const { return state_ == State::kAuthenticated; }
  // Whether the listener's current settings or the cluster no longer have the credential of the last login.
  [[nodiscard]] bool is_revoked() const;
  // Only while it is authenticated: an exchange belongs to its shard.
  void move_to(runtime::Shard& shard) { shard_ = &shard; }
  // Why the mechanism has turned the client down, if the client may have left before that became a failure.
  [[nodiscard]] const std::string& pending_cause() const { return pending_cause_; }
  // For the audit log: the mechanism once it is agreed, and the name that a client gave in a failed step.
  [[nodiscard]] std::optional<security::SaslMechanism> mechanism() const { return mechanism_; }
  [[nodiscard]] const std::string& claimed_user() const { return claimed_user_; }

 private:
  enum class State : std::uint8_t { kHandshake, kExchange, kRawExchange, kAuthenticated };
  void on_handshake(const protocol::RequestHeader& header, Reader& body, Outcome& out);
  [[nodiscard]] runtime::Task<void> on_authenticate(const protocol::RequestHeader& header, Reader& body, Outcome& out);
  [[nodiscard]] runtime::Task<security::SaslServerStep> evaluate(Bytes message, Outcome& out);
  // Returns the session's lifetime in milliseconds; 0 for no limit.
  std::int64_t begin_session(const security::SaslIdentity& identity);

  runtime::Shard* shard_;
  ListenerSecurityRef security_;
  State state_ = State::kHandshake;
  int frames_ = 0;  // of the current authentication
  std::optional<security::SaslMechanism> mechanism_;
  bool changes_mechanism_ = false;
  std::shared_ptr<security::SaslServer> server_;
  std::unique_ptr<security::SaslServerExchange> exchange_;
  std::string pending_cause_;
  std::string claimed_user_;
  std::optional<security::SaslIdentity> identity_;  // of the last successful authentication
  std::optional<runtime::MonotonicTime> expires_at_;
  std::optional<runtime::MonotonicTime> reauthenticated_at_;
};

}  // namespace dohle::transport
