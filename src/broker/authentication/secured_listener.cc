#include "authentication/secured_listener.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/log.h>
#include <http/crl_download.h>
#include <security/options.h>
#include <tls/store_expiry.h>

namespace dohle::broker {
namespace {

template <typename T>
void publish_security(std::shared_ptr<transport::Reloadable<T>>& target, T value) {
  auto shared = std::make_shared<const T>(std::move(value));
  if (target == nullptr) {
    target = std::make_shared<transport::Reloadable<T>>(std::move(shared));
  } else {
    target->replace(std::move(shared));
  }
}

template <typename Mechanisms>
runtime::Task<void> cancel_on_shards(runtime::Shards& shards, Mechanisms by_shard) {
  for (const auto& [shard, mechanisms] : by_shard) {
    co_await runtime::submit_to(shards.at(shard), [target = mechanisms.get()] {
      target->cancel();
      return true;
    });
  }
}

// `key` is the setting that names `mechanism`.
Result<> check_mechanism_enabled(const security::SettingLookup& setting, std::string_view listener,
                                 std::string_view key, const std::string& mechanism) {
  auto enabled = setting(fmt::format("listener.name.{}.sasl.enabled.mechanisms", ascii_lower(listener)));
  if (!enabled) enabled = setting("sasl.enabled.mechanisms");
  if (std::ranges::count(config::split_list(ascii_upper(enabled.value_or("GSSAPI"))), mechanism) > 0) return {};
  return fail(Errc::kInvalidConfig, fmt::format("{} is {}, which is not in sasl.enabled.mechanisms", key, mechanism));
}

}  // namespace

Result<SecuredListener::Prepared> SecuredListener::read(const ListenerSettings& settings) const {
  runtime::FileSystem& files = environment_.shards.at(0).files();
  const bool connects = !use_.mechanism_key.empty();
  Prepared out{.sasl_settings = settings.sasl(), .protocol = settings.protocol()};
  const PropertyMap ssl = security::with_jvm_tls_defaults(settings.tls(), environment_.java.properties);
  const security::SettingLookup sasl = security::lookup_in(settings.sasl());
  if (use_.accepts && settings.has_tls()) {
    DOHLE_ASSIGN(out.server_tls, tls::TlsContext::load(ssl, tls::TlsRole::kServer, files, http::download_crl));
  }
  if (use_.accepts && settings.has_sasl()) {
    DOHLE_ASSIGN(out.server_sasl, security::read_sasl_server_config(sasl, environment_.java, name_));
  } else if (use_.accepts) {
    DOHLE_ASSIGN(out.mapper, security::PrincipalMapper::parse(find_or(ssl, "ssl.principal.mapping.rules", "DEFAULT")));
  }
  if (connects && settings.has_tls()) {
    DOHLE_ASSIGN(out.client_tls, tls::TlsContext::load(ssl, tls::TlsRole::kClient, files, http::download_crl));
  }
  if (!connects || !settings.has_sasl()) return out;
  const std::string_view key = use_.mechanism_key;
  const std::string mechanism(config::trim(sasl(key).value_or("GSSAPI")));
  auto login = security::read_sasl_node_config(sasl, environment_.java, name_, mechanism);
  if (!login) return fail(Errc::kInvalidConfig, fmt::format("{} is {}: {}", key, mechanism, login.error().message));
  out.client_sasl = std::move(*login);
  // The other nodes are expected to have the same mechanisms as this one.
  if (use_.accepts) DOHLE_TRY(check_mechanism_enabled(sasl, name_, key, ascii_upper(mechanism)));
  return out;
}

// Brokers replace their stores one after the other, so the old and the new ones have to accept each other.
Result<> SecuredListener::check_stores(const Prepared& next, const PropertyMap& settings, StoreCheck check,
                                       std::int64_t now_ms) const {
  const bool replaces = check == StoreCheck::kReplacement;
  const auto server = replaces && server_ != nullptr ? loaded()->tls : nullptr;
  const auto client = replaces && client_ != nullptr ? client_->get()->tls : nullptr;
  if (server != nullptr) DOHLE_TRY(tls::check_replacement(*server, *next.server_tls, settings));
  if (client != nullptr) DOHLE_TRY(tls::check_replacement(*client, *next.client_tls, settings));
  if (next.server_tls == nullptr || next.client_tls == nullptr) return {};
  // As in Kafka, the controller listener is not checked, unless the nodes need an alternative name for it.
  if (!use_.is_inter_broker && next.server_tls->principal_pattern().empty()) return {};
  auto handshake = tls::check_handshake(*next.client_tls, *next.server_tls, now_ms);
  if (!replaces && !handshake && handshake.error().code == Errc::kCertificateExpired) {
    // The dynamic configuration, which is not known at the start, may name a newer store.
    log::warn("security", "Listener {}: {}", name_, handshake.error().message);
    return {};
  }
  if (handshake && replaces) {
    handshake = tls::check_handshake(*client, *next.server_tls, now_ms);
    if (handshake) handshake = tls::check_handshake(*next.client_tls, *server, now_ms);
    // An expired certificate must be replaceable.
    if (!handshake && handshake.error().code == Errc::kCertificateExpired) return {};
  }
  if (handshake) return {};
  return fail(Errc::kInvalidConfig, "brokers could not connect to each other: " + handshake.error().message);
}

Result<SecuredListener::Prepared> SecuredListener::prepare(const ListenerSettings& settings, StoreCheck check,
                                                           std::int64_t now_ms) const {
  auto next = read(settings);
  if (protocol_ && protocol_ != settings.protocol()) {
    next = fail(Errc::kInvalidConfig, "its protocol in listener.security.protocol.map cannot change while it runs");
  }
  const Result<> checked = next ? check_stores(*next, settings.tls(), check, now_ms) : fail(next.error());
  if (!checked) return fail(Errc::kInvalidConfig, fmt::format("listener {}: {}", name_, checked.error().message));
  return next;
}

void SecuredListener::apply(Prepared prepared) {
  runtime::Shards& shards = environment_.shards;
  const auto make_thread = [&shards](std::string name) { return shards.make_io_thread(std::move(name)); };
  transport::ListenerSecurity server{.tls = std::move(prepared.server_tls)};
  transport::ClientSecurity client{.tls = std::move(prepared.client_tls)};
  expiries_ = {tls::watch_stores(server.tls), tls::watch_stores(client.tls)};
  if (prepared.mapper) {
    server.user_of_subject = [mapper = *prepared.mapper](std::string_view subject) { return mapper.map(subject); };
  }
  // New certificates do not discard the keys, tokens and tickets that the mechanisms have cached.
  if (prepared.sasl_settings == sasl_settings_) {
    if (server_ != nullptr) server.sasl = loaded()->sasl;
    if (client_ != nullptr) client.sasl = client_->get()->sasl;
  }
  sasl_settings_ = std::move(prepared.sasl_settings);
  if (!protocol_) protocol_ = prepared.protocol;
  for (std::size_t id = 0; id < shards.size(); ++id) {
    const security::SaslRuntime runtime{&shards.at(id), make_thread};
    if (prepared.server_sasl != nullptr && !server.sasl.contains(id)) {
      server.sasl[id] = std::make_shared<security::SaslServer>(prepared.server_sasl, runtime,
                                                               *environment_.credentials[id], environment_.salt_key);
    }
    if (prepared.client_sasl != nullptr && !client.sasl.contains(id)) {
      client.sasl[id] = std::make_shared<security::SaslClient>(prepared.client_sasl, runtime);
    }
  }
  if (use_.accepts) {
    publish_security(loaded_, std::move(server));
    publish_security(server_, *loaded_->get());
  }
  is_closed_ = false;
  if (!use_.mechanism_key.empty()) publish_security(client_, std::move(client));
}

void SecuredListener::close() {
  is_closed_ = true;
  if (server_ != nullptr) publish_security(server_, transport::ListenerSecurity());
}

runtime::Task<void> SecuredListener::cancel() {
  if (server_ != nullptr) co_await cancel_on_shards(environment_.shards, loaded()->sasl);
  if (client_ != nullptr) co_await cancel_on_shards(environment_.shards, client_->get()->sasl);
}

}  // namespace dohle::broker
