#include "doctor/changed_defaults.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include <fmt/format.h>

namespace dohle::app {
namespace {

enum class AffectedRole : std::uint8_t { kAny, kBroker, kController, kSaslServer };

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
    {AffectedRole::kSaslServer, "connections.max.reauth.ms", "0", "A login with LDAP or Kerberos is valid for an hour"},
});

bool has_affected_role(const broker::config::ServerConfig& config, AffectedRole role) {
  if (role == AffectedRole::kSaslServer) {
    return std::ranges::any_of(config.originals(), [](const auto& entry) { return entry.first.contains("sasl."); });
  }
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
  return sentences;
}

}  // namespace dohle::app
