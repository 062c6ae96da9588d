#include <mirror/migrating/differences.h>

#include <algorithm>
#include <array>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/property_lists.h>
#include <base/streams_topics.h>
#include <fmt/format.h>
#include <mirror/migrating/setting_copies.h>
#include <mirror/topic_limits.h>

namespace dohle::mirror {
namespace {

using security::Acl;
using security::AclResource;

bool has_no_authorizer(const Dependencies& cluster) {
  return !cluster.acls && cluster.acls.error().code == protocol::ErrorCode::kSecurityDisabled;
}

bool applies_to(const QuotaEntity& entity, const MigratedPrincipals& migrated) {
  const auto user = entity.find("user");
  return user == entity.end() || !user->second || migrated.contains("User:" + *user->second);
}

std::string entity_name(const QuotaEntity& entity) {
  std::string name;
  for (const auto& [type, value] : entity)
    name = fmt::format("{}={}{}{}", type, value.value_or("default"), name.empty() ? "" : ":", name);
  return name;
}

std::string acl_text(const Acl& acl) {
  return fmt::format("{} {} for {} from {} on the {} {} {}", acl_name(acl.permission), acl_name(acl.operation),
                     acl.principal, acl.host, acl_name(acl.pattern), acl_name(acl.resource), acl.name);
}

// The settings that the first cluster has set on a group, and that the second lacks.
std::map<std::string, SettingChanges> group_differences(const SettingsByName& source, const SettingsByName& target) {
  std::map<std::string, SettingChanges> groups;
  for (const auto& [name, settings] : source) {
    for (const auto& [key, value] : settings.values) {
      const bool is_equal = target.contains(name) && setting_text(target.at(name).values, key) == value;
      if (settings.is_from(key, SettingOrigin::kOwn) && !is_equal) groups[name][key] = value;
    }
  }
  return groups;
}

// The target's value must be at least or at most the source's number, the same, or have all items of the source's list.
enum class BrokerRule : std::uint8_t { kAtLeast, kAtMost, kEqual, kSuperset };
struct BrokerLimit {
  std::string_view key;
  BrokerRule rule = BrokerRule::kAtLeast;
  // Only for the authorizer's settings, which a broker does not list unless they are set.
  std::optional<std::string_view> default_value = std::nullopt;
};
// The settings with which a broker rejects requests that another one accepts.
constexpr auto kBrokerLimits = std::to_array<BrokerLimit>({
    {"allow.everyone.if.no.acl.found", BrokerRule::kEqual, "false"},
    {"super.users", BrokerRule::kSuperset, ""},
    {"auto.create.topics.enable"},
    {"delete.topic.enable"},
    {"group.consumer.max.size"},
    {"group.coordinator.rebalance.protocols", BrokerRule::kSuperset},
    {"group.max.session.timeout.ms"},
    {"group.max.size"},
    {"group.min.session.timeout.ms", BrokerRule::kAtMost},
    {"group.share.max.size"},
    {"group.streams.max.size"},
    {"offset.metadata.max.bytes"},
    {"offsets.retention.minutes"},
    {"socket.request.max.bytes"},
    {"transaction.max.timeout.ms"},
});

// The values that the cluster's brokers have.
std::set<std::string> values_of(const Dependencies& cluster, const BrokerLimit& limit) {
  std::set<std::string> values;
  if (!cluster.brokers) return values;
  for (const auto& [id, settings] : *cluster.brokers) {
    if (settings.values.contains(limit.key) || limit.default_value)
      values.emplace(setting_text(settings.values, limit.key, limit.default_value.value_or("")));
  }
  return values;
}

bool satisfies(const BrokerLimit& limit, std::string source, std::string target) {
  if (source == kHiddenValue || target == kHiddenValue) return source.empty();
  if (limit.rule == BrokerRule::kEqual) return ascii_upper(source) == ascii_upper(target);
  if (limit.rule == BrokerRule::kSuperset) {
    // A principal may have commas, so those of super.users are compared with the commas masked.
    for (std::string* text : {&source, &target}) {
      if (limit.default_value) std::ranges::replace(*text, ',', '\0');
      std::ranges::replace(*text, ';', ',');
    }
    const std::vector<std::string> items = list_items(target);
    return std::ranges::all_of(list_items(source),
                               [&items](const std::string& item) { return std::ranges::count(items, item) > 0; });
  }
  const auto number = [](const std::string& text) {
    return parse_number<std::int64_t>(text).value_or(text == "true" ? 1 : 0);
  };
  return limit.rule == BrokerRule::kAtLeast ? number(target) >= number(source) : number(target) <= number(source);
}

// Whether any broker has this value of allow.everyone.if.no.acl.found.
bool allows_everyone(const Dependencies& cluster, std::string_view value) {
  return std::ranges::any_of(values_of(cluster, kBrokerLimits.front()),
                             [value](const std::string& one) { return ascii_upper(one) == ascii_upper(value); });
}

struct Comparison {
  const Dependencies& source;
  const Dependencies& target;
  const MigrationScope& scope;
  MigratedPrincipals migrated{source.acls.value_or(Acls{}), scope.names};
  std::vector<Difference> found = {};

  void add(std::string name, std::string text, std::string command = {}) {
    found.push_back({std::move(name), std::move(text), std::move(command)});
  }
  [[nodiscard]] std::string tool(std::string_view name, const std::string& arguments) const {
    return fmt::format("kafka-{}.sh {} {}", name, scope.tool_options, arguments);
  }
  [[nodiscard]] std::string set_command(std::string_view type, const std::string& name, const std::string& key,
                                        const std::string& value) const {
    const std::string setting =
        value.contains(',') || value.empty() ? fmt::format("{}=[{}]", key, value) : fmt::format("{}={}", key, value);
    return tool("configs", fmt::format("--alter --entity-type {} --entity-name {} --add-config {}", type,
                                       shell_word(name), shell_word(setting)));
  }

  // A part that cannot be read is a difference.
  template <typename Part>
  bool is_known(client::Answer<Part> Dependencies::* part, const char* name, const char* right) {
    const bool is_source = !(source.*part);
    const client::Answer<Part>& failed = (is_source ? source : target).*part;
    if (failed) return true;
    add(name, fmt::format("not compared, since the {} does not list them; the mirror needs {}: {}",
                          is_source ? "source" : "target", right, failed.error().message));
    return false;
  }

  // Returns whether the source's retention.ms is too short for the copy. Either value is then a difference.
  bool compare_expiry(const std::string& topic, const PropertyMap& original, const PropertyMap& copy) {
    const std::int64_t lead_ms = find_or(source.marker_leads_ms, topic);
    const auto early = find_early_expiry(original, original, lead_ms);
    if (scope.keeps_offsets || !early) return false;
    if (find_early_expiry(copy, original, lead_ms)) {
      add("expiry:" + topic, early->cause + ", so the copy expires that much earlier",
          set_command("topics", topic, early->key, early->needed));
    } else {
      add("setting:retention.ms:" + topic,
          fmt::format(
              "the source has {0} and the target {1}, because {2}. Accept it, and lower it {0} ms after the switch",
              setting_text(original, "retention.ms"), setting_text(copy, "retention.ms"), early->cause));
    }
    return true;
  }

  void compare_settings(const std::string& topic, const EffectiveSettings& original, const EffectiveSettings& copy) {
    const std::vector<Shortfall> shortfalls = find_shortfalls(copy.values, original.values);
    const bool needs_longer_retention = compare_expiry(topic, original.values, copy.values);
    for (const auto& [key, value] : original.values) {
      if (key == "retention.ms" && needs_longer_retention) continue;
      const auto there = copy.values.find(key);
      if ((there != copy.values.end() && there->second == value) || !is_required_setting(key, original, copy)) continue;
      const std::string name = fmt::format("setting:{}:{}", key, topic);
      if (there == copy.values.end()) {
        add(name, fmt::format("the source has {}, and the target has no such setting", value));
        continue;
      }
      const auto shortfall = std::ranges::find(shortfalls, key, &Shortfall::key);
      const bool deletes = shortfall != shortfalls.end() && shortfall->effect == Shortfall::Effect::kDeletes;
      add(name,
          fmt::format("the source has {} and the target {}{}", value, there->second,
                      deletes ? ", so it deletes records that the source keeps" : ""),
          set_command("topics", topic, key, value));
      if (scope.keeps_offsets || !is_deferred_setting(key, value)) continue;
      found.back().deferred = {topic, key, value};
      found.back().command.clear();
    }
  }

  void compare_topics() {
    const bool knows_replicas = is_known(&Dependencies::replicas, "replicas", "Describe on the cluster");
    for (const auto& [topic, original] : source.topics) {
      if (!target.topics.contains(topic)) continue;
      EffectiveSettings wanted_settings = original;
      if (knows_replicas)
        limit_min_isr(wanted_settings, find_or(*source.replicas, topic), find_or(*target.replicas, topic));
      compare_settings(topic, wanted_settings, target.topics.at(topic));
      if (const std::int32_t count = target.partitions.at(topic); count > source.partitions.at(topic))
        add("partitions:" + topic, fmt::format("the source has {} and the target {}, so keys will change partitions",
                                               source.partitions.at(topic), count));
      if (!knows_replicas || !source.replicas->contains(topic) || !target.replicas->contains(topic)) continue;
      const std::int32_t wanted = source.replicas->at(topic);
      if (target.replicas->at(topic) >= wanted) continue;
      add("replicas:" + topic, fmt::format("the source has {} and the target {}", wanted, target.replicas->at(topic)),
          tool("reassign-partitions", fmt::format("--set-replication-factor {} --topics {} --wait", wanted, topic)));
    }
  }

  void compare_offsets() {
    if (scope.keeps_offsets) return;
    for (const std::string& topic : source.renumbered_topics) {
      if (streams_topic_kind(topic) != StreamsTopic::kChangelog) {
        add("offsets:" + topic,
            "the copy does not keep the source's offsets, so an application that stores them outside Kafka would skip "
            "or repeat records. Either mirror into new topics of Dohle with --keep-offsets, or add --accept offsets if "
            "no application does so");
        continue;
      }
      add("changelog:" + topic,
          "the copy does not keep the source's offsets, which Streams instances store with their local state, so they "
          "would compute wrong results. Either mirror into new topics with --keep-offsets, or delete the "
          "application's state directory (state.dir) on every stopped instance and accept this difference");
    }
  }

  void add_acl(const Acl& acl, bool is_missing) {
    std::string resource = "--cluster";
    for (const auto& [type, option] : {std::pair(AclResource::kTopic, "topic"), std::pair(AclResource::kGroup, "group"),
                                       std::pair(AclResource::kTransactionalId, "transactional-id"),
                                       std::pair(AclResource::kDelegationToken, "delegation-token"),
                                       std::pair(AclResource::kUser, "user-principal")}) {
      if (acl.resource == type) resource = fmt::format("--{} {}", option, shell_word(acl.name));
    }
    std::string operation(acl_name(acl.operation));
    std::erase(operation, '_');
    add(fmt::format("acl:{}:{}:{}", acl.principal, acl_name(acl.resource), acl.name),
        fmt::format("only the {} has {}", is_missing ? "source" : "target", acl_text(acl)),
        tool("acls",
             fmt::format("{0} --{1}-principal {2} --{1}-host {3} --operation {4} {5} --resource-pattern-type {6}",
                         is_missing ? "--add" : "--remove --force",
                         acl.permission == security::AclPermission::kAllow ? "allow" : "deny",
                         shell_word(acl.principal), shell_word(acl.host), operation, resource, acl_name(acl.pattern))));
    if (!is_missing || !is_freeze(acl)) return;
    Difference& freeze = found.back();
    freeze.text += ", which would stop the mirror. Accept it; unless it is only for the switch, run this afterwards: " +
                   std::exchange(freeze.command, {});
  }

  void compare_access() {
    if (has_no_authorizer(source) != has_no_authorizer(target)) {
      return add("authorizer", has_no_authorizer(source)
                                   ? "only the target has an authorizer, so it may deny the applications"
                                   : "only the source has an authorizer, so the target allows everything");
    }
    if (has_no_authorizer(source) || !is_known(&Dependencies::acls, "acl", "Describe on the cluster")) return;
    // Where a resource without ACLs is open, the mirror's own ACL closes it to the applications.
    const AclDifferences acls = compare_acls(*source.acls, *target.acls, scope.names, allows_everyone(target, "true"));
    for (const Acl& acl : acls.missing) add_acl(acl, true);
    for (const Acl& acl : acls.extra) add_acl(acl, false);
  }

  void compare_brokers() {
    if (!is_known(&Dependencies::brokers, "broker", "DescribeConfigs on the cluster")) return;
    for (const BrokerLimit& limit : kBrokerLimits) {
      if (limit.default_value && (has_no_authorizer(source) || has_no_authorizer(target))) continue;
      std::string text;
      for (const std::string& wanted : values_of(source, limit)) {
        for (const std::string& there : values_of(target, limit)) {
          if (satisfies(limit, wanted, there)) continue;
          text = fmt::format("the source has {} and the target {}; {}", wanted, there.empty() ? "none" : there,
                             wanted == kHiddenValue || there == kHiddenValue
                                 ? "compare the brokers' properties files, and then accept it"
                                 : "change the properties files of the target's brokers");
        }
      }
      if (!text.empty()) add(fmt::format("broker:{}", limit.key), text);
    }
  }

  void compare_quotas() {
    if (!is_known(&Dependencies::quotas, "quota", "DescribeConfigs on the cluster")) return;
    Quotas all = *source.quotas;
    all.insert(target.quotas->begin(), target.quotas->end());
    for (const auto& entry : all) {
      const auto& [entity, key] = entry.first;
      const auto value_in = [&entry](const Quotas& quotas) {
        return quotas.contains(entry.first) ? fmt::format("{}", quotas.at(entry.first)) : "none";
      };
      const std::string wanted = value_in(*source.quotas);
      if (wanted == value_in(*target.quotas) || !applies_to(entity, migrated)) continue;
      std::string arguments =
          wanted == "none" ? "--alter --delete-config " + key : fmt::format("--alter --add-config {}={}", key, wanted);
      for (const auto& [type, name] : entity)
        arguments += fmt::format(" --entity-type {}s {}", type == "client-id" ? "client" : type,
                                 name ? "--entity-name " + shell_word(*name) : "--entity-default");
      add(fmt::format("quota:{}:{}", entity_name(entity), key),
          fmt::format("the source has {} and the target {}", wanted, value_in(*target.quotas)),
          tool("configs", arguments));
    }
  }

  void compare_users() {
    if ((source.users && source.users->empty()) || !is_known(&Dependencies::users, "user", "Describe on the cluster"))
      return;
    // A user without an ACL on a topic may be a super user, or may need none.
    std::set<std::string> others;
    for (const Acl& acl : source.acls.value_or(Acls{})) {
      if (acl.resource == AclResource::kTopic && acl.permission == security::AclPermission::kAllow)
        others.insert(acl.principal);
    }
    if (allows_everyone(source, "true") || allows_everyone(source, kHiddenValue)) others.clear();
    for (const auto& user : *source.users) {
      const auto& [name, mechanism] = user;
      if (target.users->contains(user) || (!migrated.contains("User:" + name) && others.contains("User:" + name)))
        continue;
      add("user:" + name, fmt::format("only the source has a password for {}, and passwords cannot be read", mechanism),
          tool(
              "configs",
              fmt::format("--alter --entity-type users --entity-name {} --add-config \"{}=[password=${{PASSWORD:?}}]\"",
                          shell_word(name), mechanism)));
    }
  }

  void compare_groups() {
    if (!is_known(&Dependencies::groups, "group", "DescribeConfigs on the groups")) return;
    auto missing = group_differences(*source.groups, *target.groups);
    for (const auto& [group, settings] : group_differences(*target.groups, *source.groups)) {
      for (const auto& [key, value] : settings) {
        if (missing[group].contains(key)) continue;
        add(fmt::format("group:{}:{}", group, key), fmt::format("only the target has the value {}", *value),
            tool("configs", fmt::format("--alter --entity-type groups --entity-name {} --delete-config {}",
                                        shell_word(group), shell_word(key))));
      }
    }
    for (const auto& [group, settings] : missing) {
      for (const auto& [key, value] : settings)
        add(fmt::format("group:{}:{}", group, key), fmt::format("only the source has the value {}", *value),
            set_command("groups", group, key, *value));
    }
  }
};

}  // namespace

std::string shell_word(std::string_view text) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.,:=/@";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string_view::npos) return std::string(text);
  std::string word = "'";
  for (const char next : text) word += next == '\'' ? std::string("'\\''") : std::string(1, next);
  return word + "'";
}

bool Difference::is_among(const std::vector<std::string>& names) const {
  return std::ranges::any_of(names,
                             [this](const std::string& one) { return name == one || name.starts_with(one + ":"); });
}

std::string Difference::describe() const {
  return fmt::format("{}: {}{}{}", name, text, command.empty() ? "" : "\n  Fix: ", command);
}

std::vector<Difference> find_differences(const Dependencies& source, const Dependencies& target,
                                         const MigrationScope& scope) {
  Comparison comparison{source, target, scope};
  comparison.compare_topics();
  comparison.compare_offsets();
  comparison.compare_access();
  comparison.compare_brokers();
  comparison.compare_quotas();
  comparison.compare_users();
  comparison.compare_groups();
  return std::move(comparison.found);
}

AccessChanges access_to_copy(const Dependencies& source, const Dependencies& target, const AclScope& scope) {
  AccessChanges changes;
  if (source.acls && target.acls) changes.acls = acls_to_copy(*source.acls, scope);
  std::erase_if(changes.acls, [&](const Acl& acl) {
    return target.acls->contains(acl) || is_leftover_copy(acl, *source.acls, *target.acls);
  });
  if (source.quotas && target.quotas) changes.quotas = *source.quotas;
  const MigratedPrincipals migrated(source.acls.value_or(Acls{}), scope);
  std::erase_if(changes.quotas, [&](const auto& quota) {
    const QuotaEntity& entity = quota.first.first;
    const bool is_default = std::ranges::none_of(entity, [](const auto& part) { return part.second.has_value(); });
    return is_default || target.quotas->contains(quota.first) || !applies_to(entity, migrated);
  });
  if (source.groups && target.groups) changes.groups = group_differences(*source.groups, *target.groups);
  return changes;
}

std::vector<std::string> AccessChanges::describe() const {
  std::vector<std::string> texts = to_vector(acls, [](const Acl& acl) { return "the ACL " + acl_text(acl); });
  for (const auto& [key, value] : quotas)
    texts.push_back(fmt::format("the quota {}={} of {}", key.second, value, entity_name(key.first)));
  for (const auto& [group, settings] : groups) {
    for (const auto& [key, value] : settings)
      texts.push_back(fmt::format("the setting {}={} of the group {}", key, *value, group));
  }
  return texts;
}

void AccessChanges::apply_to(Dependencies& target) const {
  for (const Acl& acl : acls) target.acls->insert(acl);
  for (const auto& quota : quotas) target.quotas->insert(quota);
  for (const auto& [group, settings] : groups) {
    for (const auto& [key, value] : settings) (*target.groups)[group].values[key] = *value;
  }
}

}  // namespace dohle::mirror
