// GSSAPI (RFC 4752, section 3.2).
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <base/property_lists.h>

#include "sasl/blocking_calls.h"
#include "sasl/kerberos/gss_context.h"
#include "sasl/server/kerberos_rules.h"
#include "sasl/server/server_mechanism.h"

namespace dohle::security {
namespace {

struct GssapiServerSettings {
  KerberosCredentialSource source;
  KerberosRules rules;
};

class GssapiServerExchange final : public SaslServerExchange {
 public:
  GssapiServerExchange(const GssapiServerSettings& settings, BlockingCalls& blocking)
      : settings_(settings), blocking_(blocking) {}

  runtime::Task<SaslServerStep> evaluate(std::string message) override {
    Result<SaslServerStep> step = co_await blocking_.run([&] { return advance(message); });
    if (step) co_return std::move(*step);
    co_return SaslServerStep{.cause = step.error().message, .is_retriable = step.error().code == Errc::kClosed};
  }

 private:
  Result<SaslServerStep> advance(std::string_view message) {
    if (has_offered_layer_) return finish(message);
    if (!context_) {
      // The library would respond to an empty token with a SPNEGO offer.
      if (message.empty()) return fail(Errc::kMalformed, "empty GSSAPI token");
      DOHLE_ASSIGN(context_, GssContext::make_acceptor(settings_.source));
      DOHLE_ASSIGN(std::string token, context_->accept(message));
      // Kerberos needs one token from the client. More would mean another mechanism, such as SPNEGO or IAKERB.
      if (!context_->is_established()) return fail(Errc::kMalformed, "the GSSAPI token is not a Kerberos ticket");
      if (!token.empty()) return challenge_step(std::move(token));  // mutual authentication
    } else if (!message.empty()) {
      return fail(Errc::kMalformed, "expected an empty GSSAPI message after mutual authentication");
    }
    DOHLE_ASSIGN(std::string offer, context_->wrap(kNoSecurityLayer));
    has_offered_layer_ = true;
    return challenge_step(std::move(offer));
  }

  // As in Kafka, the authorization id after the choice is ignored: the user is always the ticket's principal.
  Result<SaslServerStep> finish(std::string_view message) {
    DOHLE_ASSIGN(const std::string choice, context_->unwrap(message));
    if (choice.size() < kNoSecurityLayer.size() || choice.front() != kNoSecurityLayer.front()) {
      return fail(Errc::kPermissionDenied, "the client chose a GSSAPI security layer, which Kafka does not use");
    }
    DOHLE_ASSIGN(const std::string principal, context_->peer_principal());
    DOHLE_ASSIGN(std::string user, settings_.rules.short_name(principal, kerberos_default_realm()));
    if (user.empty())
      return fail(Errc::kPermissionDenied, "Kerberos principal " + principal + " maps to an empty name");
    return authenticated_step({.user = std::move(user)}, std::nullopt);
  }

  const GssapiServerSettings& settings_;
  BlockingCalls& blocking_;
  std::unique_ptr<GssContext> context_;
  bool has_offered_layer_ = false;
};

class GssapiServer final : public ServerMechanism {
 public:
  GssapiServer(const GssapiServerSettings& settings, const SaslRuntime& runtime)
      : settings_(settings), blocking_(runtime, "sasl-gssapi") {}

  runtime::Task<Result<>> start() override {
    return blocking_.run([this]() -> Result<> {
      DOHLE_TRY(GssContext::make_acceptor(settings_.source));
      return {};
    });
  }
  std::unique_ptr<SaslServerExchange> begin() override {
    return std::make_unique<GssapiServerExchange>(settings_, blocking_);
  }

 private:
  const GssapiServerSettings& settings_;
  BlockingCalls blocking_;
};

}  // namespace

Result<ServerMechanismFactory> configure_gssapi_server(const MechanismSettings& settings) {
  DOHLE_TRY(settings.check_class(kServerHandlerSetting, {"authenticator.SaslServerCallbackHandler"}));
  DOHLE_ASSIGN(const JaasEntry login, settings.require_login());
  GssapiServerSettings server{.source = {option_of(login, "principal"), option_of(login, "keyTab")}};
  if (!is_option_true(login, "useKeyTab") || server.source.principal.empty()) {
    return settings.login_error("a GSSAPI listener needs useKeyTab=true and a principal");
  }
  if (server.source.principal == "*") server.source.principal.clear();
  DOHLE_ASSIGN(server.rules,
               KerberosRules::parse(list_items(settings.text("sasl.kerberos.principal.to.local.rules", "DEFAULT"))));
  return factory_of<GssapiServer>(std::move(server));
}

}  // namespace dohle::security
