#include "authentication/node_security.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>

#include <base/log.h>
#include <metadata/local_credentials.h>

#include "authentication/dynamic_settings.h"

namespace dohle::broker {
namespace {

constexpr auto kStoreCheckInterval = std::chrono::seconds(2);
constexpr std::string_view kInterBrokerMechanism = "sasl.mechanism.inter.broker.protocol";
constexpr std::string_view kControllerMechanism = "sasl.mechanism.controller.protocol";

// `key` starts with listener.name.
Result<> check_listener_override(const config::TextMap& file, const std::string& key, std::string_view value) {
  const auto dot = key.find('.', std::string_view("listener.name.").size());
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

// Settings with which the node would be more open than Kafka is with the same file.
Result<> check_restrictions(const config::TextMap& file) {
  const auto is_set = [&file](const std::string& key) {
    const auto found = file.find(key);
    return found != file.end() && !config::trim(found->second).empty();
  };
  for (const auto& [key, value] : file) {
    if (key.starts_with("listener.name.")) DOHLE_TRY(check_listener_override(file, key, config::trim(value)));
  }
  // Without an authorizer they only cause a warning: such files were accepted before there was security.
  for (const char* key : {"create.topic.policy.class.name", "alter.config.policy.class.name"}) {
    if (!is_set(key) || !is_set("authorizer.class.name")) continue;
    return fail(Errc::kInvalidConfig, fmt::format("{} is set, but Java classes cannot be loaded; use ACLs", key));
  }
  return {};
}

// Kafka, or a request sent directly to a controller, may have stored variables.
Result<> check_stored_variables(const config::NodeConfig& node, const ListenerSettings& settings) {
  const auto contains_value = [](const PropertyMap& used, const std::string& value) {
    return std::ranges::count(used, value, &PropertyMap::value_type::second) > 0;
  };
  for (const config::TextMap* level : {&node.cluster(), &node.broker()}) {
    for (const auto& [key, value] : *level) {
      if (contains_value(settings.tls(), value) || contains_value(settings.sasl(), value)) {
        DOHLE_TRY(check_no_variable(key, value));
      }
    }
  }
  return {};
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

bool accepts_scram(const transport::ListenerSecurityRef& listener) {
  if (listener == nullptr || listener->get()->sasl.empty()) return false;
  return std::ranges::any_of(listener->get()->sasl.at(0)->mechanisms(), [](security::SaslMechanism mechanism) {
    return mechanism == security::SaslMechanism::kScramSha256 || mechanism == security::SaslMechanism::kScramSha512;
  });
}

void add_expiry(const std::string& listener, std::string_view store,
                const std::vector<tls::CertificateInfo>& certificates, Samples& out) {
  if (certificates.empty()) return;
  const auto first = std::ranges::min_element(certificates, {}, &tls::CertificateInfo::not_after_ms);
  out.put(Metric::kCertificateExpiry, label_text({{"listener", listener}, {"store", store}}),
          first->not_after_ms / 1000);
}

}  // namespace

NodeSecurity::NodeSecurity(runtime::Shards& shards, const config::ServerConfig& config, std::string_view jvm_options)
    : environment_{.shards = shards, .java = security::load_java_environment(jvm_options, shards.at(0).files())},
      config_(config) {
  const std::string token_secret = config.values().find_string("delegation.token.secret.key").value_or("");
  for (std::size_t id = 0; id < shards.size(); ++id) {
    environment_.credentials.push_back(std::make_unique<ImageCredentials>(token_secret));
  }
}

NodeSecurity::Source NodeSecurity::source_of(const ListenerSettings& settings) const {
  Source out;
  if (settings.has_sasl()) out.sasl = settings.sasl();
  if (settings.has_tls()) out.tls = settings.tls();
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
  runtime::Shard& shard = environment_.shards.at(0);
  if (environment_.salt_key.empty()) {
    environment_.salt_key = shard.random().uuid().to_string() + shard.random().uuid().to_string();
  }
  if (settings.has_tls() && !file_thread_) file_thread_ = environment_.shards.make_io_thread("tls-files");
  Entry entry{std::make_unique<SecuredListener>(environment_, name, use), source_of(settings)};
  DOHLE_ASSIGN(auto prepared, entry.listener->prepare(settings, StoreCheck::kStandalone, shard.clock().wall_ms()));
  entry.listener->apply(std::move(prepared));
  entries_.push_back(std::move(entry));
  return {};
}

runtime::Task<Result<>> NodeSecurity::load() {
  const config::ServerConfig& config = config_.from_file();
  DOHLE_CO_TRY(check_restrictions(config.originals()));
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
  co_return Result<>{};
}

Result<> NodeSecurity::start(const std::vector<metadata::ShardMetadata*>& metadata,
                             const std::string& metadata_log_dir) {
  if (entries_.empty()) return {};
  metadata::ImageRef local;
  if (std::ranges::any_of(config_.from_file().controller_listeners(),
                          [this](const config::Endpoint& each) { return accepts_scram(of_listener(each.listener)); })) {
    DOHLE_ASSIGN(local, metadata::read_local_credentials(environment_.shards.at(0).files(), metadata_log_dir));
  }
  for (std::size_t id = 0; id < metadata.size(); ++id) environment_.credentials[id]->attach(*metadata[id], local);
  metadata_ = metadata.front();
  metadata_->add_listener(this);
  runtime::spawn(watch(gate_.enter()));
  return {};
}

runtime::Task<void> NodeSecurity::wait_reloaded() {
  constexpr std::chrono::milliseconds kPollInterval{5};
  while (metadata_ != nullptr && (config_changed_ || pause_ == nullptr)) co_await runtime::sleep_for(kPollInterval);
}

runtime::Task<void> NodeSecurity::stop() {
  if (metadata_ != nullptr) std::exchange(metadata_, nullptr)->remove_listener(this);
  if (pause_ != nullptr) pause_->stop();
  co_await gate_.wait_empty();
  for (const Entry& entry : entries_) co_await entry.listener->cancel();
}

void NodeSecurity::on_metadata_update(const metadata::MetadataUpdate& update) {
  constexpr auto kBroker = metadata::ConfigResourceType::kBroker;
  if (std::ranges::count(update.changes->configs, kBroker, &metadata::ConfigResource::type) == 0) return;
  const auto& configs = update.image->configs();
  config::TextMap own = configs.of(kBroker, std::to_string(config_.from_file().node_id()));
  config_ = config_.with_dynamic(configs.of(kBroker, ""), own);
  for (const std::string& cause : config_.rejected()) log::warn("config", "Invalid dynamic configuration: {}", cause);
  // A conflict between any two settings discards all of them. That must not restore the file's passwords and stores.
  if (config_.broker().empty() && !own.empty()) {
    std::erase_if(own, [](const auto& entry) { return !is_authentication_setting(entry.first); });
    config_ = config_.with_dynamic({}, std::move(own));
  }
  config_changed_ = true;
  if (pause_ != nullptr) pause_->stop();
}

runtime::Task<void> NodeSecurity::watch([[maybe_unused]] runtime::Gate::Pass pass) {
  while (metadata_ != nullptr) {
    if (!config_changed_) {
      runtime::StopSource pause;
      pause_ = &pause;
      co_await runtime::sleep_for(file_thread_ ? kStoreCheckInterval : std::chrono::hours(1), &pause);
      pause_ = nullptr;
    }
    config_changed_ = false;
    for (Entry& entry : entries_) {
      if (metadata_ != nullptr) co_await reload_if_changed(entry);
    }
  }
}

runtime::Task<void> NodeSecurity::reload_if_changed(Entry& entry) {
  const ListenerSettings settings(config_.current(), entry.listener->name());
  const std::int64_t now_ms = environment_.shards.at(0).clock().wall_ms();
  const Result<> literal = check_stored_variables(config_, settings);
  const auto look = [&]() -> std::optional<Result<SecuredListener::Prepared>> {
    Source source = source_of(settings);
    if (source == entry.source) return std::nullopt;
    // Changed settings were validated before they were committed, one step at a time. After a restart they arrive at
    // once, and need not fit the static stores any more.
    const StoreCheck check = source.tls == entry.source.tls ? StoreCheck::kReplacement : StoreCheck::kStandalone;
    entry.source = std::move(source);
    if (!literal) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("listener {}: {}", entry.listener->name(), literal.error().message));
    }
    return entry.listener->prepare(settings, check, now_ms);
  };
  std::optional<Result<SecuredListener::Prepared>> prepared;
  if (file_thread_) {
    prepared = co_await runtime::run_on(*file_thread_, look);
  } else {
    prepared = look();
  }
  if (!prepared) co_return;
  if (!*prepared) {
    log::error("security", "Keeping the previous security settings of {}", prepared->error().message);
    co_return;
  }
  entry.listener->apply(std::move(**prepared));
  log::info("security", "Reloaded the security settings of listener {}", entry.listener->name());
}

transport::ListenerSecurityRef NodeSecurity::of_listener(std::string_view name) const {
  const auto found = std::ranges::find_if(entries_, [&](const Entry& entry) { return entry.listener->name() == name; });
  return found == entries_.end() ? nullptr : found->listener->server();
}

Result<> NodeSecurity::validate(const config::ServerConfig& proposed, std::int64_t now_ms) const {
  DOHLE_TRY(check_restrictions(proposed.originals()));
  for (const Entry& entry : entries_) {
    const ListenerSettings settings(proposed, entry.listener->name());
    DOHLE_TRY(entry.listener->prepare(settings, StoreCheck::kReplacement, now_ms));
  }
  return {};
}

void NodeSecurity::add_samples(Samples& out) const {
  for (const Entry& entry : entries_) {
    const SecuredListener& listener = *entry.listener;
    const auto context = listener.server() != nullptr ? listener.server()->get()->tls : listener.client()->get()->tls;
    if (context == nullptr) continue;
    add_expiry(listener.name(), "keystore", context->own_certificates(), out);
    add_expiry(listener.name(), "truststore", context->trusted_certificates(), out);
  }
}

}  // namespace dohle::broker
