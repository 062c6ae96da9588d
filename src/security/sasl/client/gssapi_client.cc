// GSSAPI (RFC 4752, section 3.1), with mutual authentication.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <runtime/shard.h>

#include "sasl/blocking_calls.h"
#include "sasl/client/client_mechanism.h"
#include "sasl/kerberos/gss_context.h"

namespace dohle::security {
namespace {

struct GssapiClientSettings {
  std::string service;
  std::optional<KerberosCredentialSource> ticket_cache;  // tried first, as in Java
  std::optional<KerberosCredentialSource> keytab;
};

class GssapiClientExchange final : public SaslClientExchange {
 public:
  GssapiClientExchange(const GssapiClientSettings& settings, BlockingCalls& blocking, std::string_view host)
      : settings_(settings), blocking_(blocking), host_(host) {}

  runtime::Task<ClientStep> evaluate(std::string challenge) override {
    if (has_chosen_layer_) co_return std::nullopt;
    co_return co_await blocking_.run([&] { return advance(challenge); });
  }

 private:
  Result<std::string> start(const KerberosCredentialSource& source) {
    DOHLE_ASSIGN(context_, GssContext::make_initiator(source, settings_.service, host_));
    return context_->initiate({});
  }

  Result<std::string> advance(std::string_view challenge) {
    if (!context_) {
      if (!settings_.ticket_cache) return start(*settings_.keytab);
      auto token = start(*settings_.ticket_cache);
      return token || !settings_.keytab ? token : start(*settings_.keytab);
    }
    if (!context_->is_established()) return context_->initiate(challenge);
    DOHLE_ASSIGN(const std::string offer, context_->unwrap(challenge));
    if (offer.size() != kNoSecurityLayer.size() || (offer.front() & kNoSecurityLayer.front()) == 0) {
      return fail(Errc::kUnsupported, "the server requires a GSSAPI security layer, which Kafka does not use");
    }
    has_chosen_layer_ = true;
    return context_->wrap(kNoSecurityLayer);
  }

  const GssapiClientSettings& settings_;
  BlockingCalls& blocking_;
  std::string host_;
  std::unique_ptr<GssContext> context_;
  bool has_chosen_layer_ = false;
};

class GssapiClient final : public ClientMechanism {
 public:
  GssapiClient(GssapiClientSettings settings, const SaslRuntime& runtime)
      : settings_(std::move(settings)), blocking_(runtime, "sasl-gssapi") {
    // Tickets from a keytab go to a private cache, so that they neither replace nor mix with the user's.
    if (settings_.keytab) settings_.keytab->cache = fmt::format("MEMORY:dohle-{:x}", runtime.shard->random().next());
  }
  ~GssapiClient() override {
    if (settings_.keytab) destroy_kerberos_cache(settings_.keytab->cache);
  }

  std::unique_ptr<SaslClientExchange> begin(std::string_view host) override {
    return std::make_unique<GssapiClientExchange>(settings_, blocking_, host);
  }

 private:
  GssapiClientSettings settings_;
  BlockingCalls blocking_;
};

}  // namespace

Result<ClientMechanismFactory> configure_gssapi_client(const MechanismSettings& settings) {
  DOHLE_ASSIGN(const JaasEntry login, settings.require_login());
  const std::string jaas_service = option_of(login, "serviceName");
  GssapiClientSettings client{.service = settings.text("sasl.kerberos.service.name", jaas_service)};
  if (client.service.empty()) return fail(Errc::kInvalidConfig, "GSSAPI needs sasl.kerberos.service.name");
  if (!jaas_service.empty() && jaas_service != client.service) {
    return settings.login_error("serviceName differs from sasl.kerberos.service.name");
  }
  const std::string principal = option_of(login, "principal");
  if (is_option_true(login, "useTicketCache")) {
    client.ticket_cache = {.principal = principal, .cache = option_of(login, "ticketCache")};
  }
  if (is_option_true(login, "useKeyTab")) {
    if (principal.empty()) return settings.login_error("useKeyTab=true needs a principal");
    const std::string keytab = option_of(login, "keyTab");
    client.keytab = {.principal = principal, .keytab = keytab.empty() ? "/etc/krb5.keytab" : keytab};
  }
  if (!client.ticket_cache && !client.keytab) {
    return settings.login_error("GSSAPI needs useKeyTab=true or useTicketCache=true");
  }
  return factory_of<GssapiClient>(std::move(client));
}

}  // namespace dohle::security
