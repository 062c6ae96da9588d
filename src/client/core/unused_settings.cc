#include <client/unused_settings.h>

#include <algorithm>
#include <array>
#include <utility>

#include <base/ascii.h>
#include <base/config_keys.h>
#include <base/edit_distance.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <security/options.h>
#include <security/setting_names.h>

#include "core/foreign_settings.h"
#include "core/setting_names.h"

namespace dohle::client {
namespace {

constexpr std::string_view kUnusedPolicy = "unused.settings";

// Config providers and the Schema Registry client usually get the same settings as the Kafka client.
constexpr auto kSharedPrefixes = std::to_array<std::string_view>(
    {"config.providers", "schema.registry.", "basic.auth.", "bearer.auth.", "auto.register.schemas",
     "normalize.schemas", "use.latest.version", "key.subject.name.strategy", "value.subject.name.strategy"});

SettingNames names_read_by(ClientKind kind) {
  SettingNames names = common_setting_names();
  names.push_back(kUnusedPolicy);
  const auto add = [&](ClientKind owner, const SettingNames& more) {
    if (kind == owner || kind == ClientKind::kAny) names.insert(names.end(), more.begin(), more.end());
  };
  add(ClientKind::kProducer, producer_setting_names());
  add(ClientKind::kConsumer, consumer_setting_names());
  add(ClientKind::kShareConsumer, share_consumer_setting_names());
  return names;
}

bool has_setting(const SettingNames& names, std::string_view name) { return std::ranges::count(names, name) > 0; }

// The security module has the table of these, and rejects unknown ones if the protocol uses them.
std::optional<std::string> why_security_is_unused(const std::string& name, const Properties& properties) {
  const std::string protocol = ascii_upper(setting_text(properties, "security.protocol", "PLAINTEXT"));
  if (protocol == "PLAINTEXT") return "security.protocol uses neither TLS nor SASL";
  if (protocol == "SSL" && name.starts_with("sasl.")) return "security.protocol does not use SASL";
  if (protocol == "SASL_PLAINTEXT" && name.starts_with("ssl.")) return "security.protocol does not use TLS";
  security::OptionScope scope;
  scope.uses_tls = scope.uses_sasl = true;
  PropertyMap alone;
  alone.emplace(name, setting_text(properties, name));
  for (const auto& finding : security::review_options(alone, {}, scope)) {
    if (finding.option == name && finding.support == security::OptionSupport::kNoEffect) return finding.reason;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> why_unused(std::string_view name, const Properties& properties, ClientKind kind,
                                      std::span<const std::string_view> own_names) {
  const std::string ours = translated_name(name, properties);
  if (ours != name && properties.contains(ours)) return fmt::format("{} overrides it", ours);
  SettingNames names = names_read_by(kind);
  names.insert(names.end(), own_names.begin(), own_names.end());
  const auto is_prefix = [name](std::string_view prefix) { return name.starts_with(prefix); };
  if (has_setting(names, ours) || std::ranges::any_of(kSharedPrefixes, is_prefix)) return std::nullopt;
  if (has_setting(names_read_by(ClientKind::kAny), ours)) return "it is for another kind of client";
  if (const std::string_view advice = replacement_advice(name); !advice.empty()) return std::string(advice);
  if (is_prefix("ssl.") || is_prefix("sasl.")) return why_security_is_unused(ours, properties);
  for (const SettingNames& more :
       {librdkafka_aliases(), security::setting_names(security::OptionScope::Program::kClient)}) {
    names.insert(names.end(), more.begin(), more.end());
  }
  const auto closest = closest_name(ascii_lower(name), names, SIZE_MAX);
  return closest ? fmt::format("did you mean {}?", *closest) : "";
}

Result<> report_unused(const std::vector<UnusedSetting>& unused, const Properties& properties,
                       std::string_view log_module) {
  std::string policy = "warn";
  const ConfigKey key = choice_key(kUnusedPolicy, policy, {"warn", "error", "ignore"}, "For settings without effect.");
  DOHLE_TRY(read_keys(properties, {key}, kKafkaWording));
  if (unused.empty() || policy == "ignore") return {};
  std::vector<std::string> messages;
  messages.reserve(unused.size());
  for (const auto& [name, reason] : unused) {
    // A whole "name=secret" may have been passed as the name.
    const std::string shown = name.substr(0, name.find_first_of("=\"\r\n"));
    messages.push_back(fmt::format("The setting {} has no effect{}{}", shown, reason.empty() ? "" : "; ", reason));
  }
  if (policy == "error") return fail(Errc::kInvalidConfig, fmt::format("{}", fmt::join(messages, "\n")));
  for (const std::string& message : messages) log::warn(log_module, "{}", message);
  return {};
}

Result<> check_unused(const Properties& properties, ClientKind kind, std::span<const std::string_view> own_names) {
  std::vector<UnusedSetting> unused;
  for (const auto& [name, value] : properties) {
    if (auto reason = why_unused(name, properties, kind, own_names)) unused.push_back({name, std::move(*reason)});
  }
  return report_unused(unused, properties, "client");
}

Result<ClientConfig> checked_client_config(const Properties& properties, ClientKind kind) {
  DOHLE_TRY(check_unused(properties, kind));
  return ClientConfig::from(properties);
}

}  // namespace dohle::client
