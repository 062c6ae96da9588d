// The mechanisms that log in with a password: PLAIN (RFC 4616), and SCRAM for users and for delegation tokens.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <base/base64.h>
#include <fmt/format.h>
#include <runtime/shard.h>

#include "sasl/blocking_calls.h"
#include "sasl/client/client_mechanism.h"
#include "sasl/gs2_header.h"
#include "sasl/scram.h"

namespace dohle::security {
namespace {

struct PasswordLogin {
  std::string user;
  std::string password;
  bool is_token = false;
};

Result<PasswordLogin> read_password_login(const MechanismSettings& settings) {
  if (settings.scoped_text("sasl.jaas.config").empty() && !settings.scoped_text("sasl.username").empty()) {
    PasswordLogin login{settings.scoped_text("sasl.username"), settings.scoped_text("sasl.password")};
    if (login.password.empty()) return fail(Errc::kInvalidConfig, "sasl.username is set, but sasl.password is not");
    return login;
  }
  DOHLE_ASSIGN(const JaasEntry entry, settings.require_login());
  PasswordLogin login{option_of(entry, "username"), option_of(entry, "password"), is_option_true(entry, "tokenauth")};
  if (login.user.empty() || login.password.empty()) {
    return settings.login_error("the options username and password are required to log in");
  }
  return login;
}

class PlainClientExchange final : public SaslClientExchange {
 public:
  explicit PlainClientExchange(const PasswordLogin& login) : login_(login) {}

  runtime::Task<ClientStep> evaluate(std::string /*challenge*/) override {
    if (std::exchange(has_sent_, true)) co_return std::nullopt;
    co_return '\0' + login_.user + '\0' + login_.password;
  }

 private:
  const PasswordLogin& login_;
  bool has_sent_ = false;
};

class PlainClient final : public ClientMechanism {
 public:
  PlainClient(const PasswordLogin& login, const SaslRuntime& /*runtime*/) : login_(login) {}
  std::unique_ptr<SaslClientExchange> begin(std::string_view /*host*/) override {
    return std::make_unique<PlainClientExchange>(login_);
  }

 private:
  const PasswordLogin& login_;
};

class ScramClient final : public ClientMechanism {
 public:
  ScramClient(HashAlgorithm hash, const PasswordLogin& login, const SaslRuntime& runtime)
      : hash_(hash), login_(login), random_(runtime.shard->random()), blocking_(runtime, "sasl-scram") {}

  std::unique_ptr<SaslClientExchange> begin(std::string_view host) override;

  [[nodiscard]] HashAlgorithm hash() const { return hash_; }

  // All brokers send the same salt for a user, so the last keys are kept.
  runtime::Task<ScramKeys> keys(std::string salt, std::int32_t iterations) {
    if (salt != salt_ || iterations != iterations_) {
      keys_ = co_await blocking_.run([&] { return derive_scram_keys(hash_, login_.password, salt, iterations); });
      salt_ = salt;
      iterations_ = iterations;
    }
    co_return keys_;
  }

 private:
  HashAlgorithm hash_;
  const PasswordLogin& login_;
  runtime::Random& random_;
  BlockingCalls blocking_;
  std::string salt_;
  std::int32_t iterations_ = 0;
  ScramKeys keys_;
};

class ScramClientExchange final : public SaslClientExchange {
 public:
  ScramClientExchange(ScramClient& client, const PasswordLogin& login, std::string nonce)
      : client_(client),
        nonce_(std::move(nonce)),
        first_bare_(fmt::format("n={},r={}{}", escape_sasl_name(login.user), nonce_,
                                login.is_token ? ",tokenauth=true" : "")) {}

  runtime::Task<ClientStep> evaluate(std::string challenge) override {
    if (!std::exchange(has_started_, true)) co_return "n,," + first_bare_;
    if (server_signature_.empty()) co_return co_await prove(std::move(challenge));
    DOHLE_CO_ASSIGN(const std::string signature, parse_scram_server_final(challenge));
    if (is_same_secret(signature, server_signature_)) co_return std::nullopt;
    co_return fail(Errc::kPermissionDenied, "the server's SCRAM signature is invalid");
  }

 private:
  runtime::Task<ClientStep> prove(std::string challenge) {
    DOHLE_CO_ASSIGN(const ScramServerFirst first, parse_scram_server_first(challenge));
    if (!first.nonce.starts_with(nonce_) || first.nonce == nonce_) {
      co_return fail(Errc::kMalformed, "the server's SCRAM nonce does not extend the client's");
    }
    if (first.iterations < kMinScramIterations || first.iterations > kMaxScramClientIterations) {
      co_return fail(Errc::kMalformed, fmt::format("the server asks for {} SCRAM iterations; {} to {} are accepted",
                                                   first.iterations, kMinScramIterations, kMaxScramClientIterations));
    }
    const ScramKeys keys = co_await client_.keys(first.salt, first.iterations);
    const std::string without_proof = "c=biws,r=" + first.nonce;  // "biws" is "n,," in base64
    const std::string auth_message = fmt::format("{},{},{}", first_bare_, challenge, without_proof);
    server_signature_ = hmac_of(client_.hash(), keys.server_key, auth_message);
    const std::string proof = xor_client_signature(client_.hash(), keys.stored_key, auth_message, keys.client_key);
    co_return without_proof + ",p=" + base64_encode(as_bytes(proof));
  }

  ScramClient& client_;
  std::string nonce_;
  std::string first_bare_;
  bool has_started_ = false;
  std::string server_signature_;
};

std::unique_ptr<SaslClientExchange> ScramClient::begin(std::string_view /*host*/) {
  return std::make_unique<ScramClientExchange>(*this, login_, make_scram_nonce(random_));
}

}  // namespace

Result<ClientMechanismFactory> configure_password_client(const MechanismSettings& settings) {
  DOHLE_ASSIGN(PasswordLogin login, read_password_login(settings));
  if (settings.mechanism() == SaslMechanism::kPlain) return factory_of<PlainClient>(std::move(login));
  return [hash = scram_hash(settings.mechanism()), login = std::move(login)](const SaslRuntime& runtime) {
    return std::make_unique<ScramClient>(hash, login, runtime);
  };
}

}  // namespace dohle::security
