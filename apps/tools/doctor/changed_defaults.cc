#include "doctor/changed_defaults.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include <base/property_lists.h>
#include <fmt/format.h>

namespace dohle::app {
namespace {

enum class AffectedRole : std::uint8_t { kAny, kBroker, kController, kLdapOrKerberos };

struct ChangedDefault {
  AffectedRole role;
  std::string_view setting;
  std::string_view previous_value;
  std::string_view effect;
};

constexpr std::array kChangedDefaults = std::to_array<ChangedDefault>({
    {AffectedRole::kAny, "default.replication.factor", "1",
     "New topics get up to three replicas, unless another node's file has this setting"},
    {AffectedRole::kAny, "min.insync.replicas", "1",
     "New topics with three replicas need two for a write, unless another node's file has this setting"},
    {AffectedRole::kController, "controller.quorum.first.election.wait.ms", "15000",
     "The first election of a new cluster waits for all voters"},
    {AffectedRole::kController, "unprotected.internal.topics",
     "__consumer_offsets,__transaction_state,__share_group_state,__remote_log_metadata",
     "Internal topics cannot be deleted, grown or shortened"},
    {AffectedRole::kBroker, "offsets.retention.minutes", "10080",
     "A group without members keeps its offsets for 30 days"},
    {AffectedRole::kBroker, "offsets.adjustment.enable", "false",
     "A group starts an added partition at offset 0, and is moved back to where a partition lost records"},
    {AffectedRole::kBroker, "group.share.isolation.level", "read_uncommitted",
     "Share groups skip aborted records, and wait for open transactions"},
    {AffectedRole::kBroker, "group.share.delivery.count.limit", "5",
     "A share group without a dead letter topic redelivers a record until it is accepted or rejected"},
    {AffectedRole::kBroker, "log.cleaner.max.dirty.ms", "9223372036854775807",
     "A compacted topic is compacted a week after a segment's last write"},
    {AffectedRole::kBroker, "log.erase.delay.ms", "-1",
     "A segment with deleted records is rewritten without them after a day"},
    {AffectedRole::kLdapOrKerberos, "connections.max.reauth.ms", "0",
     "A login with LDAP or Kerberos is valid for an hour"},
});

// No setting of the node restores these.
constexpr std::array kChangesOfBrokers = {
    "A quiet partition keeps records for at most about twice its retention.ms, even if segment.ms is longer",
    "Records that arrive expired stay for about the whole retention.ms, and need disk space for that long",
    "The shards divide replica.fetch.response.max.bytes"};

bool is_for_ldap_or_kerberos(const PropertyMap::value_type& entry) {
  const auto& [name, value] = entry;
  return name.contains("ldap.") || name.contains("sasl.kerberos.") ||
         (name.ends_with("sasl.enabled.mechanisms") && value.contains("GSSAPI"));
}

void add_unlimited_providers(const PropertyMap& settings, std::vector<std::string>& sentences) {
  for (const auto& provider : list_items(setting_text(settings, "config.providers"))) {
    const std::string prefix = fmt::format("config.providers.{}.", provider);
    const bool is_environment = setting_text(settings, prefix + "class").ends_with(".EnvVarConfigProvider");
    const std::string limit = prefix + (is_environment ? "param.allowlist.pattern" : "param.allowed.paths");
    if (!setting_text(settings, limit).empty()) continue;
    sentences.push_back(fmt::format(
        "A listener stays closed if its dynamic settings use the config provider '{}', which has no limit. To keep the "
        "previous behaviour: {}={}",
        provider, limit, is_environment ? ".*" : "/"));
  }
}

bool has_affected_role(const broker::config::ServerConfig& config, AffectedRole role) {
  if (role == AffectedRole::kLdapOrKerberos) return std::ranges::any_of(config.originals(), is_for_ldap_or_kerberos);
  return role == AffectedRole::kAny || (role == AffectedRole::kBroker ? config.is_broker() : config.is_controller());
}

}  // namespace

std::vector<std::string> changed_defaults_in_effect(const broker::config::ServerConfig& config) {
  std::vector<std::string> sentences;
  for (const ChangedDefault& change : kChangedDefaults) {
    if (has_affected_role(config, change.role) && !config.is_set(change.setting)) {
      sentences.push_back(fmt::format("{}. To keep the previous behaviour: {}={}", change.effect, change.setting,
                                      change.previous_value));
    }
  }
  add_unlimited_providers(config.originals(), sentences);
  if (config.is_broker()) sentences.insert(sentences.end(), kChangesOfBrokers.begin(), kChangesOfBrokers.end());
  return sentences;
}

}  // namespace dohle::app
