// PLAIN (RFC 4616), against the `user_NAME="password"` options of the JAAS entry or an LDAP directory.
#include <algorithm>
#include <string>
#include <utility>

#include <base/property_lists.h>
#include <fmt/format.h>
#include <security/digest.h>

#include "ascii.h"
#include "sasl/ldap/ldap_directory.h"
#include "sasl/server/server_mechanism.h"

namespace dohle::security {
namespace {

constexpr std::string_view kOAuthOverPlainHandler =
    "io.strimzi.kafka.oauth.server.plain.JaasServerOauthOverPlainValidatorCallbackHandler";
constexpr std::string_view kInvalidPlainLogin = "Authentication failed: Invalid username or password";

class PasswordServer : public SingleStepMechanism {
 public:
  runtime::Task<SaslServerStep> evaluate(std::string message) final {
    if (const auto fields = std::ranges::count(message, '\0') + 1; fields != 3) {
      co_return failed_step(
          "malformed PLAIN message",
          fmt::format("Invalid SASL/PLAIN response: expected 3 tokens, got {}", std::min<std::ptrdiff_t>(fields, 4)));
    }
    std::string_view password = message;
    const std::string_view authorization_id = *consume_until(password, '\0');
    const std::string_view user = *consume_until(password, '\0');
    if (user.empty()) co_return failed_step("empty user name", "Authentication failed: username not specified");
    if (password.empty()) {
      co_return failed_login(user, "empty password", "Authentication failed: password not specified");
    }
    auto principal = co_await authenticate(user, password);
    if (!principal) {
      SaslServerStep step = failed_login(user, principal.error().message, kInvalidPlainLogin);
      step.is_retriable = principal.error().code != Errc::kAuthenticationFailed;
      co_return step;
    }
    if (!authorization_id.empty() && authorization_id != user) {
      co_return failed_login(user, fmt::format("user '{}' asked to act as '{}'", user, abbreviated(authorization_id)),
                             kForeignAuthorizationId);
    }
    co_return authenticated_step({.user = std::move(*principal)}, "");
  }

  // Returns the name of the principal. Any error but kAuthenticationFailed is temporary.
  virtual runtime::Task<Result<std::string>> authenticate(std::string_view user, std::string_view password) = 0;
};

class PlainServer final : public PasswordServer {
 public:
  PlainServer(const PropertyMap& passwords, const SaslRuntime& /*runtime*/) : passwords_(passwords) {}
  runtime::Task<Result<std::string>> authenticate(std::string_view user, std::string_view password) override {
    const auto found = passwords_.find(user);
    const bool is_known = found != passwords_.end();
    // An unknown user costs the same comparison.
    if (!is_same_secret(password, is_known ? std::string_view(found->second) : "") || !is_known) {
      co_return fail(Errc::kAuthenticationFailed,
                     fmt::format("{} user '{}'", is_known ? "wrong password for" : "unknown", abbreviated(user)));
    }
    co_return std::string(user);
  }
  [[nodiscard]] bool is_revoked(const SaslIdentity& identity) const override {
    return !passwords_.contains(identity.user);
  }

 private:
  const PropertyMap& passwords_;
};

class LdapPlainServer final : public PasswordServer {
 public:
  LdapPlainServer(const LdapSettings& settings, const SaslRuntime& runtime) : directory_(settings, runtime) {}
  runtime::Task<Result<>> start() override { return directory_.prepare(); }
  void cancel() override { directory_.cancel(); }
  runtime::Task<Result<std::string>> authenticate(std::string_view user, std::string_view password) override {
    auto principal = co_await directory_.authenticate(user, password);
    if (!principal) principal.error().message.insert(0, fmt::format("user '{}': ", abbreviated(user)));
    co_return principal;
  }

 private:
  LdapDirectory directory_;
};

}  // namespace

Result<ServerMechanismFactory> configure_plain_server(const MechanismSettings& settings) {
  const std::string handler = settings.scoped_text(kServerHandlerSetting);
  if (handler == kOAuthOverPlainHandler) return configure_oauth_over_plain(settings);
  if (handler == kLdapHandlerClass) {
    DOHLE_ASSIGN(LdapSettings ldap, read_ldap_settings(settings));
    return factory_of<LdapPlainServer>(std::move(ldap));
  }
  DOHLE_TRY(settings.check_class(kServerHandlerSetting, {"plain.internals.PlainServerCallbackHandler"}));
  DOHLE_ASSIGN(const JaasEntry login, settings.require_login());
  return factory_of<PlainServer>(settings_under(login.options, "user_"));
}

}  // namespace dohle::security
