#include "authentication/node_security.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/format.h>

#include <base/collections.h>
#include <base/log.h>
#include <broker/config/alter.h>
#include <metadata/local_credentials.h>
#include <security/ldap_stores.h>

#include "config/listener_prefix.h"

namespace dohle::broker {
namespace {

constexpr auto kStoreCheckInterval = std::chrono::seconds(2);
constexpr auto kReloadTimeout = std::chrono::seconds(30);  // enough for the largest CRL
constexpr std::string_view kInterBrokerMechanism = "sasl.mechanism.inter.broker.protocol";
constexpr std::string_view kControllerMechanism = "sasl.mechanism.controller.protocol";

// `key` starts with listener.name.
Result<> check_listener_override(const config::ServerConfig& config, const std::string& key, std::string_view value) {
  const config::TextMap& file = config.originals();
  const auto dot = config::with_undotted_listener(config, key).find('.', std::string_view("listener.name.").size());
  if (dot == std::string::npos) return {};
  const std::string setting = key.substr(dot + 1);
  if (setting == "ssl.client.auth" && value.empty()) {
    return fail(Errc::kInvalidConfig, key + " is empty; allowed are none, requested and required");
  }
  // Kafka ignores such a line, so it must not quietly replace the value that Kafka used.
  const auto is_upper = [](char c) { return c >= 'A' && c <= 'Z'; };
  const auto general = file.find(setting);
  if (std::ranges::none_of(key, is_upper) || general == file.end() || config::trim(general->second) == value) return {};
  return fail(Errc::kInvalidConfig,
              fmt::format("{} differs from {}, and Kafka would ignore it; write its name in lower case, or remove it",
                          key, setting));
}

// Kafka ignores ssl.client.auth=required where it does not apply, and admits clients without a certificate.
Result<> check_required_certificates(const config::ServerConfig& config) {
  const auto is_required = [&config](const std::string& key) {
    return ascii_lower(config::trim(find_or(config.originals(), key))) == "required";
  };
  bool applies = false;  // the general setting, or the override of a listener
  bool is_ignored = false;
  for (const config::Endpoint& endpoint : config.listeners()) {
    const ListenerSettings settings(config, endpoint.listener);
    const std::string key = fmt::format("listener.name.{}.ssl.client.auth", ascii_lower(endpoint.listener));
    if (!settings.has_tls() && is_required(key)) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("{} is required, but that listener does not use TLS; change its protocol, or remove the "
                              "setting",
                              key));
    }
    if (settings.has_tls()) (settings.ignores_client_auth() ? is_ignored : applies) = true;
  }
  if (applies || !is_required("ssl.client.auth")) return {};
  return fail(Errc::kInvalidConfig,
              fmt::format("ssl.client.auth is required, but no listener would ask for a certificate; {}, or remove the "
                          "setting",
                          is_ignored ? "on SASL_SSL it needs the prefix listener.name.LISTENER."
                                     : "give a listener the protocol SSL"));
}

// Settings with which the node would be more open than the file says.
Result<> check_restrictions(const config::ServerConfig& config) {
  const config::TextMap& file = config.originals();
  const auto is_set = [&file](const std::string& key) { return !config::trim(find_or(file, key)).empty(); };
  for (const auto& [key, value] : file) {
    if (key.starts_with("listener.name.")) DOHLE_TRY(check_listener_override(config, key, config::trim(value)));
  }
  for (const char* key : {"create.topic.policy.class.name", "alter.config.policy.class.name"}) {
    if (!is_set(key)) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("{} is set, but Java classes cannot be loaded; remove it, and use ACLs", key));
  }
  return check_required_certificates(config);
}

std::map<std::string, ListenerUse> listener_uses(const config::ServerConfig& config) {
  std::map<std::string, ListenerUse> out;
  for (const auto& endpoint : config.listeners()) out[endpoint.listener].accepts = true;
  out[ascii_upper(config.controller_listener_names().front())].mechanism_key = kControllerMechanism;
  if (config.is_broker()) {
    out[config.inter_broker_listener()].mechanism_key = kInterBrokerMechanism;
    out[config.inter_broker_listener()].is_inter_broker = true;
  }
  return out;
}

// For `only` one listener, or for all that the node accepts on or connects to.
security::OptionScope option_scope(const config::ServerConfig& config, std::string_view only = {}) {
  security::OptionScope scope{.program = security::OptionScope::Program::kNode};
  auto uses = listener_uses(config);
  if (!only.empty()) uses = {{std::string(only), {}}};
  for (const auto& [name, use] : uses) {
    const ListenerSettings settings(config, name);
    scope.uses_tls = scope.uses_tls || settings.has_tls();
    scope.uses_sasl = scope.uses_sasl || settings.has_sasl();
    scope.listeners.insert(ascii_lower(name));
    if (!settings.has_tls()) scope.listeners_without_tls.insert(ascii_lower(name));
    if (!settings.has_sasl()) scope.listeners_without_sasl.insert(ascii_lower(name));
  }
  if (only.empty() && setting_text(config.originals(), "metrics.listener").starts_with("https:")) {
    scope.uses_tls = true;
    scope.listeners.insert("metrics");
  }
  return scope;
}

// Leaving out a stored setting would restore the file's value for it.
Result<> check_none_is_invalid(const config::TextMap& invalid_settings, const std::string& listener) {
  for (const auto& [key, value] : invalid_settings) {
    if (!key.starts_with("listener.name.") || ascii_upper(key).starts_with("LISTENER.NAME." + listener + ".")) {
      return fail(Errc::kInvalidConfig, fmt::format("the dynamic setting {} is invalid", key));
    }
  }
  return {};
}

// Whether both have the listener with one protocol. Its address may differ.
bool is_listener_kept(const std::string& name, const std::vector<config::Endpoint>& before,
                      const std::vector<config::Endpoint>& after) {
  const auto old = std::ranges::find(before, name, &config::Endpoint::listener);
  const auto next = std::ranges::find(after, name, &config::Endpoint::listener);
  return old != before.end() && next != after.end() && old->protocol == next->protocol;
}

void add_expiry(const std::string& listener, std::string_view store,
                const std::vector<tls::CertificateInfo>& certificates, Samples& out) {
  if (certificates.empty()) return;
  const auto first = std::ranges::min_element(certificates, {}, &tls::CertificateInfo::not_after_ms);
  out.put(Metric::kCertificateExpiry, label_text({{"listener", listener}, {"store", store}}),
          first->not_after_ms / 1000);
}

}  // namespace

NodeSecurity::NodeSecurity(runtime::Shards& shards, const config::ServerConfig& config, std::string_view jvm_options,
                           VariableResolver resolver)
    : environment_{.shards = shards, .java = security::load_java_environment(jvm_options, shards.at(0).files())},
      resolver_(std::move(resolver)),
      config_(config),
      file_settings_(config.originals()),
      endpoints_(config.listeners()) {
  const std::string token_secret = config.values().find_string("delegation.token.secret.key").value_or("");
  for (std::size_t id = 0; id < shards.size(); ++id) {
    environment_.credentials.push_back(std::make_unique<ImageCredentials>(token_secret));
  }
}

NodeSecurity::Source NodeSecurity::source_of(const ListenerSettings& settings) const {
  Source out;
  if (settings.has_sasl()) out.sasl = settings.sasl();
  if (settings.has_tls()) out.tls = security::with_jvm_tls_defaults(settings.tls(), environment_.java.properties);
  out.files_digest = tls::store_files_digest(out.tls, environment_.shards.at(0).files());
  return out;
}

Result<> NodeSecurity::add(const std::string& name, ListenerUse use) {
  const ListenerSettings settings(config_.from_file(), name);
  if (!settings.has_tls() && !settings.has_sasl()) return {};
  if (use.accepts && settings.ignores_client_auth()) {
    log::warn("security", "ssl.client.auth has no effect on the SASL_SSL listener {} without the listener's prefix",
              name);
  }
  Entry entry{make_listener(settings, name, use), source_of(settings), {settings.tls(), settings.sasl()}};
  const std::int64_t now_ms = environment_.shards.at(0).clock().wall_ms();
  DOHLE_ASSIGN(auto prepared, entry.listener->prepare(settings, StoreCheck::kStandalone, now_ms));
  entry.listener->apply(std::move(prepared));
  entries_.push_back(std::move(entry));
  return {};
}

std::shared_ptr<SecuredListener> NodeSecurity::make_listener(const ListenerSettings& settings, const std::string& name,
                                                             ListenerUse use) {
  runtime::Shard& shard = environment_.shards.at(0);
  if (environment_.salt_key.empty()) {
    environment_.salt_key = shard.random().uuid().to_string() + shard.random().uuid().to_string();
  }
  // Providers read files too.
  if (!file_thread_ && (settings.has_tls() || !DynamicVariables(config_, name).empty())) {
    file_thread_ = environment_.shards.make_io_thread("tls-files");
  }
  return std::make_shared<SecuredListener>(environment_, name, use);
}

runtime::Task<Result<>> NodeSecurity::load() {
  const config::ServerConfig& config = config_.from_file();
  DOHLE_CO_TRY(check_restrictions(config));
  DOHLE_CO_TRY(security::check_options(config.originals(), environment_.java, option_scope(config)));
  for (const security::OptionFinding& finding : review_options()) {
    if (finding.support != security::OptionSupport::kNoEffect) continue;
    // ServerConfig::warnings() reports settings that never have an effect, but not those that are misplaced.
    const bool may_be_misplaced = finding.option.starts_with("listener.name.") || finding.option.starts_with("ldap.") ||
                                  finding.option == "ssl.principal.alternative.name";
    if (config.originals().contains(finding.option) && !may_be_misplaced) continue;
    log::warn("security", "{} has no effect: {}", finding.option, finding.reason);
  }
  const auto uses = listener_uses(config);
  for (const auto& [name, use] : uses) DOHLE_CO_TRY(add(name, use));
  const std::string& inter_broker = config.inter_broker_listener();
  if (!uses.contains(inter_broker)) {
    if (const auto added = add(inter_broker, {.mechanism_key = kInterBrokerMechanism}); !added) {
      log::info("security", "This controller cannot connect to brokers by {}", added.error().message);
    }
  }
  for (const Entry& entry : entries_) {
    const SecuredListener& listener = *entry.listener;
    Result<> usable;
    const auto server = listener.server() != nullptr ? listener.server()->get() : nullptr;
    if (server != nullptr && !server->sasl.empty()) usable = co_await server->sasl.at(0)->start();
    if (!usable) {
      co_return fail(Errc::kInvalidConfig, fmt::format("listener {}: {}", listener.name(), usable.error().message));
    }
    if (listener.use().mechanism_key == kControllerMechanism) to_controllers_ = listener.client();
    if (listener.use().mechanism_key == kInterBrokerMechanism) to_brokers_ = listener.client();
  }
  if (!config.is_broker() && to_brokers_ == nullptr) to_brokers_ = to_controllers_;
  co_await refresher_.refresh();
  co_return Result<>{};
}

Result<> NodeSecurity::start(const std::vector<metadata::ShardMetadata*>& metadata,
                             const std::string& metadata_log_dir) {
  metadata::ImageRef local;
  if (std::ranges::any_of(config_.from_file().controller_listeners(),
                          [this](const config::Endpoint& each) { return of_listener(each.listener) != nullptr; })) {
    DOHLE_ASSIGN(local, metadata::read_local_credentials(environment_.shards.at(0).files(), metadata_log_dir));
    // A controller's listeners open before the metadata is replayed, and must not admit by the file's settings.
    use_dynamic_settings(*local);
    local_offset_ = local->last_offset();
    for (Entry& entry : entries_) {
      Reload reload = begin_reload(entry);
      prepare_reload(entry, reload, environment_.shards.at(0).clock().wall_ms());
      finish_reload(entry, std::move(reload));
    }
  }
  for (std::size_t id = 0; id < metadata.size(); ++id) environment_.credentials[id]->attach(*metadata[id], local);
  metadata_ = metadata.front();
  metadata_->add_listener(this);
  runtime::spawn(watch(gate_.enter()));
  return {};
}

runtime::Task<Result<>> NodeSecurity::wait_reloaded() {
  constexpr std::chrono::milliseconds kPollInterval{5};
  if (metadata_ != nullptr && local_offset_) use_dynamic_settings(*metadata_->image());
  while (metadata_ != nullptr && (config_changed_ || pause_ == nullptr)) {
    co_await runtime::sleep_for(kPollInterval);
  }
  // A PLAINTEXT listener cannot be closed, but a stored principal.builder.class applies to it too.
  for (const auto& endpoint : endpoints_) {
    if (endpoint.protocol != config::SecurityProtocol::kPlaintext) continue;
    const auto scope = option_scope(config_.current(), endpoint.listener);
    DOHLE_CO_TRY(security::check_options(config_.current().originals(), environment_.java, scope));
  }
  // The setting can only be corrected while controllers run.
  if (why_closed().empty() || config_.from_file().is_controller()) co_return Result<>{};
  co_return fail(Errc::kInvalidConfig, "the dynamic configuration cannot be applied: " + why_closed());
}

Result<> NodeSecurity::follow_listeners(Listen listen) {
  listen_ = std::move(listen);
  auto opened = update_ports();
  if (!opened && pause_ != nullptr) pause_->stop();  // so that watch() retries
  return opened;
}

CredentialRefresher::Servers NodeSecurity::sasl_servers() const {
  CredentialRefresher::Servers servers;
  for (const Entry& entry : entries_) {
    const auto server = entry.listener->server() != nullptr ? entry.listener->server()->get() : nullptr;
    if (server != nullptr && !server->sasl.empty()) servers.push_back(server->sasl.at(0));
  }
  return servers;
}

Result<> NodeSecurity::update_ports() {
  if (!listen_ || metadata_ == nullptr) return {};
  auto loaded = endpoints_;
  std::erase_if(loaded, [this](const config::Endpoint& endpoint) {
    return endpoint.protocol != config::SecurityProtocol::kPlaintext && of_listener(endpoint.listener) == nullptr;
  });
  auto opened = listen_(loaded);
  const std::string cause = opened ? "" : opened.error().message;
  if (std::exchange(listen_failure_, cause) != cause && !opened)
    log::error("broker", "A listener is closed: {}", cause);
  return opened;
}

// The reload that follows loads the new entries. Ports are closed here, because a reload may hang.
runtime::Task<void> NodeSecurity::add_and_remove_entries() {
  const auto before = std::exchange(endpoints_, config_.current().listeners());
  std::vector<std::shared_ptr<SecuredListener>> removed;
  std::erase_if(entries_, [&](const Entry& entry) {
    if (!entry.listener->use().accepts || is_listener_kept(entry.listener->name(), before, endpoints_)) return false;
    removed.push_back(entry.listener);
    return true;
  });
  for (const config::Endpoint& endpoint : endpoints_) {
    const std::string& name = endpoint.listener;
    if (endpoint.protocol == config::SecurityProtocol::kPlaintext || is_listener_kept(name, before, endpoints_))
      continue;
    entries_.push_back({.listener = make_listener(ListenerSettings(config_.current(), name), name, {.accepts = true})});
  }
  (void)update_ports();
  for (const auto& listener : removed) co_await listener->cancel();
}

runtime::Task<void> NodeSecurity::stop() {
  if (metadata_ != nullptr) std::exchange(metadata_, nullptr)->remove_listener(this);
  if (pause_ != nullptr) pause_->stop();
  co_await gate_.wait_empty();
  co_await refresher_.stop();
  for (const Entry& entry : entries_) co_await entry.listener->cancel();
}

void NodeSecurity::on_metadata_update(const metadata::MetadataUpdate& update) {
  const bool has_changed = std::ranges::count(update.changes->configs, metadata::ConfigResourceType::kBroker,
                                              &metadata::ConfigResource::type) > 0;
  if (local_offset_ ? update.image->last_offset() >= *local_offset_ : has_changed) use_dynamic_settings(*update.image);
}

void NodeSecurity::use_dynamic_settings(const metadata::MetadataImage& image) {
  constexpr auto kBroker = metadata::ConfigResourceType::kBroker;
  local_offset_.reset();
  invalid_settings_ = image.configs().of(kBroker, std::to_string(config_.from_file().node_id()));
  config_ = config_.with_dynamic(image.configs().of(kBroker, ""), invalid_settings_);
  for (const std::string& cause : config_.rejected()) log::warn("config", "Invalid dynamic configuration: {}", cause);
  for (const security::OptionFinding& finding : unused_dynamic_settings(config_)) {
    log::warn("security", "The dynamic setting {} has no effect: {}", finding.option, finding.reason);
  }
  // Kafka also ignores what may not be set dynamically.
  std::erase_if(invalid_settings_, [this](const auto& entry) {
    return !is_authentication_setting(entry.first) || config_.broker().contains(entry.first) ||
           config::not_dynamic(entry.first, true);
  });
  // Providers read files, whose content may change.
  const auto has_variables = [this](const Entry& entry) {
    return !DynamicVariables(config_, entry.listener->name()).empty();
  };
  if (!file_thread_ && std::ranges::any_of(entries_, has_variables)) {
    file_thread_ = environment_.shards.make_io_thread("tls-files");
  }
  config_changed_ = true;
  if (pause_ != nullptr) pause_->stop();
}

runtime::Task<void> NodeSecurity::watch([[maybe_unused]] runtime::Gate::Pass pass) {
  while (metadata_ != nullptr) {
    refresher_.start(*metadata_);
    if (!config_changed_) {
      runtime::StopSource pause;
      pause_ = &pause;
      const bool polls = file_thread_ || !why_closed().empty();
      co_await runtime::sleep_for(polls ? kStoreCheckInterval : std::chrono::hours(1), &pause);
      pause_ = nullptr;
    }
    if (std::exchange(config_changed_, false)) co_await add_and_remove_entries();
    for (Entry& entry : entries_) {
      if (metadata_ != nullptr) co_await reload_if_changed(entry);
    }
    (void)update_ports();
  }
}

runtime::Task<void> NodeSecurity::reload_if_changed(Entry& entry) {
  Reload reload = begin_reload(entry);
  Source stored{reload.settings.tls(), reload.settings.sasl()};
  const std::int64_t now_ms = environment_.shards.at(0).clock().wall_ms();
  const auto prepare = [&] {
    prepare_reload(entry, reload, now_ms);
    return true;
  };
  if (file_thread_) {
    start_stall_timer();
    co_await runtime::run_on(*file_thread_, prepare);
    environment_.shards.at(0).executor().cancel_timer(stall_timer_);
  } else {
    prepare();
  }
  entry.stored = std::move(stored);
  finish_reload(entry, std::move(reload));
}

void NodeSecurity::start_stall_timer() {
  stall_timer_ = environment_.shards.at(0).executor().start_timer(kReloadTimeout, [this] {
    close_outdated_listeners();
    start_stall_timer();
  });
}

// A read that hangs, as on a lost network mount, holds up the reloads of all listeners.
void NodeSecurity::close_outdated_listeners() {
  constexpr std::string_view kCause = "reading a store, a CRL or the file of a config provider does not finish";
  log::error("security", "Security settings cannot be reloaded: {}", kCause);
  for (Entry& entry : entries_) {
    const ListenerSettings settings(config_.current(), entry.listener->name());
    if (entry.listener->is_closed() || entry.stored == Source{settings.tls(), settings.sasl()}) continue;
    entry.listener->close();
    entry.failure = fmt::format("listener {}: {}", entry.listener->name(), kCause);
    log::error("security", "Rejecting all connections until the dynamic configuration can be applied to {}",
               entry.failure);
  }
}

NodeSecurity::Reload NodeSecurity::begin_reload(const Entry& entry) const {
  const std::string& name = entry.listener->name();
  const config::ServerConfig& config = config_.current();
  Reload reload{.settings = ListenerSettings(config, name), .variables = DynamicVariables(config_, name)};
  reload.was_closed = entry.listener->is_closed() || !entry.listener->is_loaded();
  reload.accepted = check_none_is_invalid(invalid_settings_, name);
  if (reload.accepted && !config_.broker().empty()) {
    reload.accepted = security::check_options(config.originals(), environment_.java, option_scope(config, name));
  }
  return reload;
}

Result<ListenerSettings> NodeSecurity::resolve(const DynamicVariables& variables, const std::string& listener) const {
  DOHLE_ASSIGN(const auto config, variables.resolve(resolver_, environment_.java.properties));
  const auto known = security::check_options(config.originals(), environment_.java, option_scope(config, listener));
  if (!known) return fail(variables.without_values(known.error()));
  ListenerSettings settings(config, listener);
  settings.hide_store_locations();
  return settings;
}

void NodeSecurity::prepare_reload(Entry& entry, Reload& reload, std::int64_t now_ms) const {
  if (reload.accepted && !reload.variables.empty()) {
    if (auto resolved = resolve(reload.variables, entry.listener->name())) {
      reload.settings = std::move(*resolved);
    } else {
      reload.accepted = fail(std::move(resolved).error());
    }
  }
  if (reload.accepted) {
    reload.accepted = check_dynamic_logins(reload.settings.sasl(), file_settings_, environment_.java.properties);
  }
  Source source = source_of(reload.settings);
  const bool is_failing = !reload.accepted || reload.was_closed;
  if (source == entry.source && !is_failing) return;
  // Changed settings were validated before they were committed, one step at a time. After a restart they arrive at
  // once, and need not fit the static stores any more.
  const bool has_same_stores = source.tls == entry.source.tls && !is_failing;
  reload.is_changed = !has_same_stores || source.sasl != entry.source.sasl;
  entry.source = std::move(source);
  if (reload.accepted) {
    const StoreCheck check = has_same_stores ? StoreCheck::kReplacement : StoreCheck::kStandalone;
    reload.prepared = entry.listener->prepare(reload.settings, check, now_ms);
    if (!*reload.prepared) reload.prepared = fail(reload.variables.without_values(reload.prepared->error()));
  } else {
    reload.prepared = fail(Errc::kInvalidConfig,
                           fmt::format("listener {}: {}", entry.listener->name(), reload.accepted.error().message));
  }
}

void NodeSecurity::finish_reload(Entry& entry, Reload reload) {
  if (!reload.prepared) return;
  if (*reload.prepared) {
    entry.listener->apply(std::move(**reload.prepared));
    entry.failure.clear();
    log::info("security", "Reloaded the security settings of listener {}", entry.listener->name());
    return;
  }
  const std::string& cause = reload.prepared->error().message;
  if (!reload.is_changed) {
    // Only the content of a store has changed, and it may be in the middle of being written.
    log::error("security", "Keeping the previous security settings of {}", cause);
    return;
  }
  entry.listener->close();
  if (std::exchange(entry.failure, cause) == cause) return;
  log::error("security", "Rejecting all connections until the dynamic configuration can be applied to {}", cause);
}

std::string NodeSecurity::why_closed() const {
  std::string causes = listen_failure_;
  for (const Entry& entry : entries_) {
    if (entry.listener->is_closed()) causes += (causes.empty() ? "" : "; ") + entry.failure;
  }
  return causes;
}

std::vector<security::OptionFinding> NodeSecurity::review_options() const {
  const config::ServerConfig& config = config_.from_file();
  return security::review_options(config.originals(), environment_.java, option_scope(config));
}

std::vector<security::OptionFinding> NodeSecurity::unused_dynamic_settings(const config::NodeConfig& node) const {
  if (node.broker().empty() && node.cluster().empty()) return {};
  auto findings = security::review_options(node.current().originals(), environment_.java, option_scope(node.current()));
  std::erase_if(findings, [&node](const security::OptionFinding& finding) {
    // An option of a JAAS entry is named "OPTION in SETTING".
    const std::string setting = finding.option.substr(finding.option.rfind(' ') + 1);
    return finding.support != security::OptionSupport::kNoEffect ||
           !(node.broker().contains(setting) || node.cluster().contains(setting));
  });
  return findings;
}

transport::ListenerSecurityRef NodeSecurity::of_listener(std::string_view name) const {
  const auto found = std::ranges::find_if(entries_, [&](const Entry& entry) { return entry.listener->name() == name; });
  return found == entries_.end() ? nullptr : found->listener->server();
}

runtime::Task<Result<>> NodeSecurity::validate(const config::NodeConfig& after,
                                               const config::NodeConfig* before_deletion, std::int64_t now_ms) const {
  const SecuredListeners listeners =
      co_await runtime::submit_to(environment_.shards.at(0), [this, &after] { return listeners_for(after); });
  const auto check = [&] { return check_listeners(listeners, after, before_deletion, now_ms); };
  if (listeners.empty()) co_return check();
  // A large CRL takes seconds, and fetches over TLS wait for file_thread_.
  const auto thread = environment_.shards.make_io_thread("tls-validate");
  co_return co_await runtime::run_on(*thread, check);
}

NodeSecurity::SecuredListeners NodeSecurity::listeners_for(const config::NodeConfig& after) const {
  const auto& endpoints = after.current().listeners();
  SecuredListeners out;
  for (const Entry& entry : entries_) {
    const SecuredListener& listener = *entry.listener;
    const bool is_kept = !listener.use().accepts || is_listener_kept(listener.name(), endpoints_, endpoints);
    if (is_kept && listener.is_loaded()) out.push_back(entry.listener);
  }
  for (const config::Endpoint& endpoint : endpoints) {
    const auto is_same = [&endpoint](const auto& listener) { return listener->name() == endpoint.listener; };
    if (endpoint.protocol == config::SecurityProtocol::kPlaintext || std::ranges::any_of(out, is_same)) continue;
    out.push_back(std::make_shared<SecuredListener>(environment_, endpoint.listener, ListenerUse{.accepts = true}));
  }
  return out;
}

Result<> NodeSecurity::check_listeners(const SecuredListeners& listeners, const config::NodeConfig& after,
                                       const config::NodeConfig* before_deletion, std::int64_t now_ms) const {
  const config::ServerConfig& proposed = after.current();
  DOHLE_TRY(check_restrictions(proposed));
  DOHLE_TRY(security::check_options(proposed.originals(), environment_.java, option_scope(proposed)));
  for (const auto& listener : listeners) {
    const std::string& name = listener->name();
    const DynamicVariables variables(after, name);
    const auto settings = variables.empty() ? ListenerSettings(proposed, name) : resolve(variables, name);
    if (!settings && before_deletion != nullptr && !resolve(DynamicVariables(*before_deletion, name), name)) continue;
    if (!settings) return fail(Errc::kInvalidConfig, settings.error().message);
    DOHLE_TRY(check_dynamic_logins(settings->sasl(), file_settings_, environment_.java.properties));
    const auto prepared = listener->prepare(*settings, StoreCheck::kReplacement, now_ms);
    if (!prepared) return fail(variables.without_values(prepared.error()));
    if (prepared->server_sasl == nullptr) continue;
    const auto stores =
        security::check_ldap_stores(settings->sasl(), environment_.java, name, environment_.shards.at(0).files());
    if (!stores) return fail(variables.without_values(stores.error()));
  }
  return {};
}

void NodeSecurity::add_samples(Samples& out) const {
  for (const Entry& entry : entries_) {
    const SecuredListener& listener = *entry.listener;
    if (listener.use().accepts) {
      out.put(Metric::kListenerClosed, label_text({{"listener", listener.name()}}), listener.is_closed() ? 1 : 0);
    }
    if (!listener.is_loaded()) continue;
    const auto context = listener.server() != nullptr ? listener.loaded()->tls : listener.client()->get()->tls;
    if (context == nullptr) continue;
    add_expiry(listener.name(), "keystore", context->own_certificates(), out);
    add_expiry(listener.name(), "truststore", context->trusted_certificates(), out);
  }
}

}  // namespace dohle::broker
