// PLAIN (RFC 4616), against the `user_NAME="password"` options of the JAAS entry or an LDAP directory.
#include <algorithm>
#include <expected>
#include <memory>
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

constexpr std::string_view kInvalidPlainLogin = "Authentication failed: Invalid username or password";

struct PlainMessage {
  std::string_view authorization_id;
  std::string_view user;
  std::string_view password;
};

std::expected<PlainMessage, SaslServerStep> parse_plain_message(std::string_view message) {
  if (const auto fields = std::ranges::count(message, '\0') + 1; fields != 3) {
    return std::unexpected(failed_step(
        "malformed PLAIN message",
        fmt::format("Invalid SASL/PLAIN response: expected 3 tokens, got {}", std::min<std::ptrdiff_t>(fields, 4))));
  }
  const std::string_view authorization_id = *consume_until(message, '\0');
  const std::string_view user = *consume_until(message, '\0');
  const std::string_view password = message;
  if (user.empty()) {
    return std::unexpected(failed_step("empty user name", "Authentication failed: username not specified"));
  }
  if (password.empty()) {
    return std::unexpected(failed_login(user, "empty password", "Authentication failed: password not specified"));
  }
  return PlainMessage{authorization_id, user, password};
}

// After the password was verified.
SaslServerStep admit_plain_user(const PlainMessage& login, std::string principal) {
  if (!login.authorization_id.empty() && login.authorization_id != login.user) {
    return failed_login(login.user,
                        fmt::format("user '{}' asked to act as '{}'", login.user, abbreviated(login.authorization_id)),
                        kForeignAuthorizationId);
  }
  return authenticated_step({.user = std::move(principal)}, "");
}

SaslServerStep check_plain_message(std::string_view message, const PropertyMap& passwords) {
  const auto login = parse_plain_message(message);
  if (!login) return login.error();
  const std::string_view user = login->user;
  const auto found = passwords.find(user);
  const bool is_known = found != passwords.end();
  // An unknown user costs the same comparison.
  if (!is_same_secret(login->password, is_known ? std::string_view(found->second) : "") || !is_known) {
    return failed_login(user,
                        fmt::format("{} user '{}'", is_known ? "wrong password for" : "unknown", abbreviated(user)),
                        kInvalidPlainLogin);
  }
  return admit_plain_user(*login, std::string(user));
}

class PlainServer final : public SingleStepMechanism {
 public:
  explicit PlainServer(const PropertyMap& passwords) : passwords_(passwords) {}
  runtime::Task<SaslServerStep> evaluate(std::string message) override {
    co_return check_plain_message(message, passwords_);
  }

 private:
  const PropertyMap& passwords_;
};

class LdapPlainServer final : public SingleStepMechanism {
 public:
  LdapPlainServer(const LdapSettings& settings, const SaslRuntime& runtime) : directory_(settings, runtime) {}
  runtime::Task<Result<>> start() override { return directory_.prepare(); }
  void cancel() override { directory_.cancel(); }
  runtime::Task<SaslServerStep> evaluate(std::string message) override {
    const auto login = parse_plain_message(message);
    if (!login) co_return login.error();
    auto principal = co_await directory_.authenticate(login->user, login->password);
    if (principal) co_return admit_plain_user(*login, std::move(*principal));
    SaslServerStep step =
        failed_login(login->user, fmt::format("user '{}': {}", abbreviated(login->user), principal.error().message),
                     kInvalidPlainLogin);
    step.is_retriable = principal.error().code != Errc::kAuthenticationFailed;
    co_return step;
  }

 private:
  LdapDirectory directory_;
};

}  // namespace

Result<ServerMechanismFactory> configure_plain_server(const MechanismSettings& settings) {
  if (is_oauth_over_plain(settings)) return configure_oauth_over_plain(settings);
  if (settings.scoped_text(kServerHandlerSetting) == kLdapHandlerClass) {
    DOHLE_ASSIGN(LdapSettings ldap, read_ldap_settings(settings));
    return [ldap = std::move(ldap)](const ServerContext& context) {
      return std::make_unique<LdapPlainServer>(ldap, context.runtime);
    };
  }
  DOHLE_TRY(settings.check_class(kServerHandlerSetting, {"plain.internals.PlainServerCallbackHandler"}));
  DOHLE_ASSIGN(const JaasEntry login, settings.require_login());
  PropertyMap passwords = settings_under(login.options, "user_");
  return [passwords = std::move(passwords)](const ServerContext&) { return std::make_unique<PlainServer>(passwords); };
}

}  // namespace dohle::security
