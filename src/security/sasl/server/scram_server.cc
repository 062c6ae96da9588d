// SCRAM for users and for delegation tokens. Unlike in Kafka, an unknown name gets a challenge too and fails where a
// wrong password does, so that names cannot be enumerated.
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <base/base64.h>
#include <fmt/format.h>
#include <runtime/shard.h>

#include "sasl/blocking_calls.h"
#include "sasl/scram.h"
#include "sasl/server/server_mechanism.h"

namespace dohle::security {
namespace {

class ScramServer final : public ServerMechanism {
 public:
  ScramServer(SaslMechanism mechanism, const ServerContext& context)
      : mechanism_(mechanism), context_(context), blocking_(context, "sasl-scram") {}

  std::unique_ptr<SaslServerExchange> begin() override;

  [[nodiscard]] bool is_revoked(const SaslIdentity& identity) const override {
    if (!identity.token_authenticated) return !context_.credentials.find_scram(mechanism_, identity.user);
    const auto token = context_.credentials.find_token(identity.token_id);
    return !token || token->expires_at_ms <= context_.shard->clock().wall_ms();
  }

  [[nodiscard]] SaslMechanism mechanism() const { return mechanism_; }
  [[nodiscard]] const ServerContext& context() const { return context_; }

  // For a name without a stored salt: always the same, and in the form of those that kafka-configs makes.
  [[nodiscard]] std::string derive_salt(std::string_view name) const {
    constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuvwxyz";
    std::string salt = hmac_of(scram_hash(mechanism_), context_.salt_key, name).substr(0, 25);
    for (char& c : salt) c = kDigits[static_cast<unsigned char>(c) % kDigits.size()];
    return salt;
  }

  // The metadata holds no SCRAM keys for a token, so they are derived at its first login.
  runtime::Task<ScramKeys> token_keys(std::string password, std::string salt) {
    constexpr std::size_t kMaxCachedTokens = 1024;
    const std::string cache_key = salt + password;
    if (const auto found = token_keys_.find(cache_key); found != token_keys_.end()) co_return found->second;
    ScramKeys keys = co_await blocking_.run(
        [&] { return derive_scram_keys(scram_hash(mechanism_), password, salt, kMinScramIterations); });
    if (token_keys_.size() >= kMaxCachedTokens) token_keys_.erase(token_keys_.begin());
    token_keys_.emplace(cache_key, keys);
    co_return keys;
  }

 private:
  SaslMechanism mechanism_;
  const ServerContext& context_;
  BlockingCalls blocking_;
  std::map<std::string, ScramKeys> token_keys_;
};

class ScramServerExchange final : public SaslServerExchange {
 public:
  explicit ScramServerExchange(ScramServer& server) : server_(server) {}

  runtime::Task<SaslServerStep> evaluate(std::string message) override {
    if (server_first_.empty()) co_return challenge(message);
    // Looked up again, so that a credential that was removed during the exchange no longer counts.
    Account account = find_account();
    if (!account.token_password.empty()) {
      account.keys = co_await server_.token_keys(account.token_password, account.salt);
    }
    co_return verify(message, std::move(account));
  }

 private:
  struct Account {
    std::string salt;
    std::int32_t iterations = kMinScramIterations;
    ScramKeys keys;
    std::string token_password;
    SaslIdentity identity;
    std::string problem;  // if not empty, no proof is accepted
  };

  [[nodiscard]] Account find_account() const {
    const ServerContext& context = server_.context();
    Account account{.salt = server_.derive_salt(first_.user)};
    if (first_.is_token) {
      const auto token = context.credentials.find_token(first_.user);
      if (!token || token->hmac.empty()) {
        account.problem = "is unknown";
      } else if (token->expires_at_ms <= context.shard->clock().wall_ms()) {
        account.problem = "has expired";
      } else {
        account.token_password = base64_encode(token->hmac);
        account.identity = {.user = token->owner,
                            .token_authenticated = true,
                            .expires_at_ms = token->expires_at_ms,
                            .token_id = first_.user};
      }
    } else if (const auto credential = context.credentials.find_scram(server_.mechanism(), first_.user); !credential) {
      account.problem = fmt::format("has no {} credential", to_string(server_.mechanism()));
    } else if (credential->iterations < kMinScramIterations) {
      account.problem = fmt::format("has a credential with fewer than {} iterations", kMinScramIterations);
    } else {
      account.salt = as_text(credential->salt);
      account.iterations = credential->iterations;
      account.keys.stored_key = as_text(credential->stored_key);
      account.keys.server_key = as_text(credential->server_key);
      account.identity.user = first_.user;
    }
    return account;
  }

  SaslServerStep challenge(std::string_view message) {
    auto first = parse_scram_client_first(message);
    if (!first) return failed_step(first.error().message);
    first_ = std::move(*first);
    if (!first_.authorization_id.empty() && first_.authorization_id != first_.user) {
      return reject("asked to act as another user", kForeignAuthorizationId);
    }
    const Account account = find_account();
    nonce_ = first_.nonce + make_scram_nonce(server_.context().shard->random());
    server_first_ = fmt::format("r={},s={},i={}", nonce_, base64_encode(as_bytes(account.salt)), account.iterations);
    return challenge_step(server_first_);
  }

  [[nodiscard]] SaslServerStep verify(std::string_view message, Account account) const {
    const auto last = parse_scram_client_final(message);
    if (!last) return failed_step(last.error().message);
    // librdkafka before 2.6.1 repeats its own nonce in front. The proof covers the server's part all the same.
    if (last->nonce != nonce_ && last->nonce != first_.nonce + nonce_) return reject("sent a wrong nonce");
    if (last->channel_binding != first_.gs2_header) return reject("sent a wrong channel binding");

    const HashAlgorithm hash = scram_hash(server_.mechanism());
    const std::string auth_message = fmt::format("{},{},{}", first_.bare, server_first_, last->without_proof);
    const std::string client_key = xor_client_signature(hash, account.keys.stored_key, auth_message, last->proof);
    const bool is_proven = is_same_secret(hash_of(hash, client_key), account.keys.stored_key) && !client_key.empty();
    if (!account.problem.empty()) return reject(account.problem);
    if (!is_proven) return reject("sent a wrong password");
    const std::string signature = hmac_of(hash, account.keys.server_key, auth_message);
    return authenticated_step(std::move(account.identity), "v=" + base64_encode(as_bytes(signature)));
  }

  [[nodiscard]] SaslServerStep reject(std::string_view problem, std::string_view error_message = {}) const {
    return failed_login(
        first_.is_token ? "" : first_.user,
        fmt::format("{} '{}' {}", first_.is_token ? "delegation token" : "user", abbreviated(first_.user), problem),
        error_message);
  }

  ScramServer& server_;
  ScramClientFirst first_;
  std::string nonce_;
  std::string server_first_;
};

std::unique_ptr<SaslServerExchange> ScramServer::begin() { return std::make_unique<ScramServerExchange>(*this); }

}  // namespace

std::vector<std::uint8_t> delegation_token_hmac(std::string_view secret_key, std::string_view token_id) {
  const std::string hmac = hmac_of(HashAlgorithm::kSha512, secret_key, token_id);
  return {hmac.begin(), hmac.end()};
}

Result<ServerMechanismFactory> configure_scram_server(const MechanismSettings& settings) {
  DOHLE_TRY(settings.check_class(kServerHandlerSetting, {"scram.internals.ScramServerCallbackHandler"}));
  DOHLE_TRY(settings.find_login());  // not needed, but a syntax error is reported
  return factory_of<ScramServer>(settings.mechanism());
}

}  // namespace dohle::security
