#include <security/sasl_server.h>

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/log_text.h>
#include <base/property_lists.h>
#include <fmt/format.h>

#include "sasl/ldap/ldap_settings.h"
#include "sasl/server/jwks_cache.h"
#include "sasl/server/server_mechanism.h"

namespace dohle::security {

struct SaslServerConfig {
  // These three have the same order.
  std::vector<SaslMechanism> mechanisms;
  std::vector<ServerMechanismFactory> factories;
  std::vector<std::int64_t> max_reauth_ms;

  // The number of mechanisms if it is not enabled.
  [[nodiscard]] std::size_t index_of(SaslMechanism mechanism) const {
    return std::ranges::find(mechanisms, mechanism) - mechanisms.begin();
  }
};

namespace {

Result<ServerMechanismFactory> configure_server_mechanism(const MechanismSettings& settings) {
  if (settings.mechanism() == SaslMechanism::kPlain) return configure_plain_server(settings);
  if (settings.mechanism() == SaslMechanism::kOAuthBearer) return configure_oauth_server(settings);
  if (settings.mechanism() == SaslMechanism::kGssapi) return configure_gssapi_server(settings);
  return configure_scram_server(settings);
}

// Only a new login shows that a user was disabled in LDAP or Kerberos.
std::int64_t default_max_reauth_ms(const MechanismSettings& settings) {
  constexpr std::int64_t kOneHourMs = 3'600'000;
  const bool uses_ldap = settings.scoped_text(kServerHandlerSetting) == kLdapHandlerClass;
  return uses_ldap || settings.mechanism() == SaslMechanism::kGssapi ? kOneHourMs : 0;
}

// Adds what all mechanisms share: an exchange ends once, and a failure has a text for the client.
class GuardedServerExchange final : public SaslServerExchange {
 public:
  GuardedServerExchange(std::unique_ptr<SaslServerExchange> inner, SaslMechanism mechanism, bool is_reauthentication)
      : inner_(std::move(inner)), mechanism_(mechanism), is_reauthentication_(is_reauthentication) {}

  runtime::Task<SaslServerStep> evaluate(std::string message) override {
    SaslServerStep step = failed_step("a SASL message arrived after the end of the exchange");
    if (inner_) step = co_await inner_->evaluate(std::move(message));
    if (step.state != SaslServerStep::State::kContinue) inner_.reset();
    if (step.state == SaslServerStep::State::kFailed && step.error_message.empty()) {
      step.error_message =
          fmt::format("Authentication failed during {} due to invalid credentials with SASL mechanism {}",
                      is_reauthentication_ ? "re-authentication" : "authentication", to_string(mechanism_));
    }
    step.cause = log::single_line(step.cause);
    co_return step;
  }

 private:
  std::unique_ptr<SaslServerExchange> inner_;
  SaslMechanism mechanism_;
  bool is_reauthentication_;
};

}  // namespace

Result<std::shared_ptr<const SaslServerConfig>> read_sasl_server_config(const SettingLookup& settings,
                                                                        const JavaEnvironment& java,
                                                                        std::string_view listener) {
  constexpr std::string_view kSetting = "sasl.enabled.mechanisms";
  auto enabled = settings(fmt::format("listener.name.{}.{}", ascii_lower(listener), kSetting));
  if (!enabled) enabled = settings(kSetting);
  auto config = std::make_shared<SaslServerConfig>();
  for (const std::string& name : list_items(enabled.value_or("GSSAPI"))) {
    DOHLE_ASSIGN(const SaslMechanism mechanism, read_mechanism_name(kSetting, name));
    if (config->index_of(mechanism) < config->mechanisms.size()) continue;
    const MechanismSettings own(settings, java, mechanism, listener);
    auto factory = configure_server_mechanism(own);
    if (!factory && !enabled) factory.error().message += " (GSSAPI is the default of sasl.enabled.mechanisms)";
    if (!factory) return fail(factory.error());
    std::int64_t max_reauth_ms = default_max_reauth_ms(own);
    DOHLE_TRY(own.read({config_key("connections.max.reauth.ms", max_reauth_ms, INT64_MIN, INT64_MAX, "0: no limit.")}));
    config->mechanisms.push_back(mechanism);
    config->factories.push_back(std::move(*factory));
    config->max_reauth_ms.push_back(std::max<std::int64_t>(max_reauth_ms, 0));
  }
  if (!config->mechanisms.empty()) return config;
  return fail(Errc::kInvalidConfig, fmt::format("{}: no mechanism is enabled for listener {}", kSetting, listener));
}

struct SaslServer::Impl {
  std::shared_ptr<const SaslServerConfig> config;
  ServerContext context;
  std::vector<std::unique_ptr<ServerMechanism>> mechanisms;
};

SaslServer::SaslServer(std::shared_ptr<const SaslServerConfig> config, SaslRuntime runtime,
                       const CredentialStore& credentials, std::string salt_key)
    : impl_(new Impl{std::move(config), {std::move(runtime), credentials, std::move(salt_key)}}) {
  for (const auto& make : impl_->config->factories) impl_->mechanisms.push_back(make(impl_->context));
}

SaslServer::~SaslServer() = default;

runtime::Task<Result<>> SaslServer::start() {
  for (const auto& mechanism : impl_->mechanisms) {
    DOHLE_CO_TRY(co_await mechanism->start());
  }
  co_return Result<>();
}

runtime::Task<runtime::Duration> SaslServer::refresh(std::vector<Expiry>& expiries) {
  runtime::Duration next = runtime::Duration::max();
  for (const auto& mechanism : impl_->mechanisms) {
    JwksCache* keys = mechanism->key_set();
    if (keys == nullptr) continue;
    const runtime::Duration time_left = co_await keys->refresh();
    next = std::min(next, time_left);
    if (auto expiry = keys->expiry()) expiries.push_back(std::move(*expiry));
  }
  co_return next;
}

void SaslServer::cancel() {
  for (const auto& mechanism : impl_->mechanisms) mechanism->cancel();
}

const std::vector<SaslMechanism>& SaslServer::mechanisms() const { return impl_->config->mechanisms; }

std::int64_t SaslServer::max_reauth_ms(SaslMechanism mechanism) const {
  const std::size_t index = impl_->config->index_of(mechanism);
  return index < impl_->mechanisms.size() ? impl_->config->max_reauth_ms[index] : 0;
}

std::unique_ptr<SaslServerExchange> SaslServer::begin(SaslMechanism mechanism, bool is_reauthentication) {
  const std::size_t index = impl_->config->index_of(mechanism);
  if (index == impl_->mechanisms.size()) return nullptr;
  return std::make_unique<GuardedServerExchange>(impl_->mechanisms[index]->begin(), mechanism, is_reauthentication);
}

bool SaslServer::is_revoked(SaslMechanism mechanism, const SaslIdentity& identity) const {
  const std::size_t index = impl_->config->index_of(mechanism);
  return index == impl_->mechanisms.size() || impl_->mechanisms[index]->is_revoked(identity);
}

}  // namespace dohle::security
