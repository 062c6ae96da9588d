// What SaslServer needs from each mechanism.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <security/sasl_server.h>

#include "sasl/mechanism_settings.h"

namespace dohle::security {

inline constexpr std::string_view kServerHandlerSetting = "sasl.server.callback.handler.class";
inline constexpr std::string_view kForeignAuthorizationId =
    "Authentication failed: Client requested an authorization id that is different from username";

class JwksCache;

// Outlives the mechanisms.
struct ServerContext : SaslRuntime {
  const CredentialStore& credentials;
  std::string salt_key;
};

// The state of a mechanism on one shard. Its exchanges are not called after their last step.
class ServerMechanism {
 public:
  virtual ~ServerMechanism() = default;
  [[nodiscard]] virtual runtime::Task<Result<>> start() { co_return Result<>(); }
  virtual void cancel() {}
  [[nodiscard]] virtual JwksCache* key_set() { return nullptr; }
  [[nodiscard]] virtual std::unique_ptr<SaslServerExchange> begin() = 0;
  [[nodiscard]] virtual bool is_revoked(const SaslIdentity& /*identity*/) const { return false; }
};

// A mechanism whose exchanges have one step, and therefore no state.
class SingleStepMechanism : public ServerMechanism {
 public:
  [[nodiscard]] std::unique_ptr<SaslServerExchange> begin() final { return std::make_unique<Exchange>(*this); }
  [[nodiscard]] virtual runtime::Task<SaslServerStep> evaluate(std::string message) = 0;

 private:
  struct Exchange final : SaslServerExchange {
    explicit Exchange(SingleStepMechanism& of) : owner(of) {}
    runtime::Task<SaslServerStep> evaluate(std::string message) override { return owner.evaluate(std::move(message)); }

    SingleStepMechanism& owner;
  };
};

// Holds the mechanism's settings, and outlives what it makes.
using ServerMechanismFactory = std::function<std::unique_ptr<ServerMechanism>(const ServerContext&)>;

[[nodiscard]] Result<ServerMechanismFactory> configure_plain_server(const MechanismSettings& settings);
[[nodiscard]] Result<ServerMechanismFactory> configure_scram_server(const MechanismSettings& settings);
[[nodiscard]] Result<ServerMechanismFactory> configure_oauth_server(const MechanismSettings& settings);
[[nodiscard]] Result<ServerMechanismFactory> configure_oauth_over_plain(const MechanismSettings& settings);
[[nodiscard]] Result<ServerMechanismFactory> configure_gssapi_server(const MechanismSettings& settings);

[[nodiscard]] inline SaslServerStep challenge_step(std::string response) {
  return {.state = SaslServerStep::State::kContinue, .response = std::move(response)};
}

[[nodiscard]] inline SaslServerStep authenticated_step(SaslIdentity identity, std::optional<std::string> response) {
  return {
      .state = SaslServerStep::State::kAuthenticated, .response = std::move(response), .identity = std::move(identity)};
}

// Without an `error_message`, the client gets Kafka's general text about invalid credentials.
[[nodiscard]] inline SaslServerStep failed_step(std::string cause, std::string_view error_message = {}) {
  return {.error_message = std::string(error_message), .cause = std::move(cause)};
}

// failed_step() for a client that has given its name.
[[nodiscard]] inline SaslServerStep failed_login(std::string_view user, std::string cause,
                                                 std::string_view error_message = {}) {
  SaslServerStep step = failed_step(std::move(cause), error_message);
  step.identity.user = user;
  return step;
}

// A name from a client, short enough for a log line.
[[nodiscard]] inline std::string_view abbreviated(std::string_view name) { return name.substr(0, 200); }

}  // namespace dohle::security
