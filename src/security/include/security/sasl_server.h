// The server side of SASL for one listener: messages of a client in, responses and an identity out. Framing, limits on
// size and time, the delay after a failure and sessions belong to the caller.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/expiry.h>
#include <base/result.h>
#include <runtime/clock.h>
#include <runtime/task.h>
#include <security/jaas.h>
#include <security/sasl.h>

namespace dohle::security {

// RFC 5802, section 3.
struct ScramCredential {
  std::vector<std::uint8_t> salt;
  std::vector<std::uint8_t> stored_key;
  std::vector<std::uint8_t> server_key;
  std::int32_t iterations = 0;
};

struct DelegationTokenCredential {
  std::string owner;               // the name of the principal, without "User:"
  std::vector<std::uint8_t> hmac;  // see delegation_token_hmac()
  std::int64_t expires_at_ms = 0;
};

// A token's HMAC under `delegation.token.secret.key` (KIP-48). Its base64 form is the client's password.
[[nodiscard]] std::vector<std::uint8_t> delegation_token_hmac(std::string_view secret_key, std::string_view token_id);

// The credentials in the cluster's metadata. Called on the shard of the SaslServer.
class CredentialStore {
 public:
  virtual ~CredentialStore() = default;
  [[nodiscard]] virtual std::optional<ScramCredential> find_scram(SaslMechanism mechanism,
                                                                  std::string_view user) const = 0;
  [[nodiscard]] virtual std::optional<DelegationTokenCredential> find_token(std::string_view token_id) const = 0;
};

struct SaslIdentity {
  std::string user;  // the principal is "User:" and this
  bool token_authenticated = false;
  std::optional<std::int64_t> expires_at_ms;  // wall clock; of an OAuth or delegation token (KIP-368)
  std::string token_id = {};                  // of the delegation token, if `token_authenticated`
};

struct SaslServerStep {
  enum class State : std::uint8_t { kContinue, kAuthenticated, kFailed };
  State state = State::kFailed;
  // For the client, unless failed. Absent after the last GSSAPI message: SaslAuthenticate then carries empty bytes, and
  // the raw framing of SaslHandshake v0 sends no frame.
  std::optional<std::string> response;
  SaslIdentity identity;  // when authenticated; when failed, `user` may be the name that the client gave

  // When failed: Kafka's text for SASL_AUTHENTICATION_FAILED, which does not reveal whether the user exists.
  std::string error_message;
  // For the log only; holds no secret. Set when failed, and with OAUTHBEARER's error challenge, after which a client
  // may disconnect instead of continuing.
  std::string cause;
  // When failed: the fault is temporary. Close the connection without a response, so that the client tries again.
  bool is_retriable = false;
};

// One authentication of one connection.
class SaslServerExchange {
 public:
  virtual ~SaslServerExchange() = default;
  // One call at a time; the exchange must outlive the task. Fails after a step that was not kContinue.
  [[nodiscard]] virtual runtime::Task<SaslServerStep> evaluate(std::string message) = 0;
};

// Immutable; may be shared between shards.
struct SaslServerConfig;

// Reads `sasl.enabled.mechanisms` and the settings of those mechanisms for the listener of that name, in any case.
// No I/O. Fails with kInvalidConfig, naming the setting, if a mechanism could not verify its clients.
[[nodiscard]] Result<std::shared_ptr<const SaslServerConfig>> read_sasl_server_config(const SettingLookup& settings,
                                                                                      const JavaEnvironment& java,
                                                                                      std::string_view listener);

// One for each listener and shard. It must outlive its exchanges. It starts no background task or timer.
class SaslServer {
 public:
  // `credentials` must outlive the server. `salt_key` is a random secret, the same on all shards: the salts of unknown
  // users and of delegation tokens are derived from it.
  SaslServer(std::shared_ptr<const SaslServerConfig> config, SaslRuntime runtime, const CredentialStore& credentials,
             std::string salt_key);
  ~SaslServer();
  SaslServer(const SaslServer&) = delete;
  SaslServer& operator=(const SaslServer&) = delete;

  // Loads the JWKS and checks the keytab, so that a node with a wrong setting fails to start. Optional: an exchange
  // loads what is missing.
  [[nodiscard]] runtime::Task<Result<>> start();
  // Reloads the key sets that are due, for the servers of all shards, and adds them to `expiries`, which outlives the
  // task. Returns the time until the next one is due. The owner of one shard's server calls it on a timer.
  [[nodiscard]] runtime::Task<runtime::Duration> refresh(std::vector<Expiry>& expiries);
  // Makes pending and later HTTP requests fail at once. For shutdown.
  void cancel();

  // In the order of the setting.
  [[nodiscard]] const std::vector<SaslMechanism>& mechanisms() const;
  // `connections.max.reauth.ms` with its prefixes; 0 means no limit.
  [[nodiscard]] std::int64_t max_reauth_ms(SaslMechanism mechanism) const;
  // Null if the mechanism is not enabled. `is_reauthentication` only changes the text of errors.
  [[nodiscard]] std::unique_ptr<SaslServerExchange> begin(SaslMechanism mechanism, bool is_reauthentication = false);
  // Whether the credential of an earlier login is gone: the user was deleted, the delegation token has expired or the
  // mechanism is disabled. A changed password does not count, so that a rotation interrupts no client. No I/O, so it is
  // false for the users of LDAP, Kerberos and OAuth issuers.
  [[nodiscard]] bool is_revoked(SaslMechanism mechanism, const SaslIdentity& identity) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace dohle::security
