#include "planning/topic_plan.h"

#include <algorithm>
#include <array>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/ranges.h>
#include <mirror/topic_limits.h>

namespace dohle::apply {
namespace {

// A topic setting that decides which records are deleted.
struct RetentionSetting {
  const char* key;
  const char* broker_key;
  const char* worst_value;  // assumed if the inherited value is not known
};
constexpr std::array kRetentionSettings{
    RetentionSetting{"cleanup.policy", "log.cleanup.policy", "compact,delete"},
    RetentionSetting{"retention.ms", "log.retention.ms", "0"},
    RetentionSetting{"retention.bytes", "log.retention.bytes", "0"},
    RetentionSetting{"delete.retention.ms", "log.cleaner.delete.retention.ms", "0"},
    RetentionSetting{"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", "0"},
};

// Brokers return a value as they have parsed it, such as "0.5" for ".50".
std::string canonical_value(std::string_view text) {
  std::string value = fmt::format("{}", fmt::join(list_items(text), ","));
  const std::string_view digits = std::string_view(value).substr(value.starts_with('+') ? 1 : 0);
  if (const auto integer = parse_number<std::int64_t>(digits)) return std::to_string(*integer);
  if (const auto number = parse_number<double>(digits)) return fmt::format("{}", *number);
  const std::string lower = ascii_lower(value);
  return lower == "true" || lower == "false" ? lower : value;
}

// The retention settings of a topic without overrides.
PropertyMap inherited_retention(const PropertyMap& broker) {
  PropertyMap values;
  for (const RetentionSetting& setting : kRetentionSettings) {
    if (const auto* value = find_or_null(broker, setting.broker_key)) values[setting.key] = *value;
  }
  for (const auto& [key, unit_ms] :
       {std::pair("log.retention.minutes", 60'000), std::pair("log.retention.hours", 3'600'000)}) {
    if (const auto count = parse_number<std::int32_t>(setting_text(broker, key))) {
      values.try_emplace("retention.ms", std::to_string(std::int64_t{*count} * unit_ms));
    }
  }
  return values;
}

// Why records that `before` keeps may be deleted with `after`, which lacks the unknown values. Empty if none are.
std::string retention_harm(const PropertyMap& before, const PropertyMap& after) {
  PropertyMap worst = after;
  for (const RetentionSetting& setting : kRetentionSettings) worst.try_emplace(setting.key, setting.worst_value);
  for (const mirror::Shortfall& shortfall : mirror::find_shortfalls(worst, before)) {
    if (shortfall.effect != mirror::Shortfall::Effect::kDeletes) continue;
    if (!after.contains(shortfall.key)) {
      return fmt::format("{} falls back to a default that is not known, and may delete records", shortfall.key);
    }
    return fmt::format("{}={} deletes records that {} keeps", shortfall.key, shortfall.present, shortfall.needed);
  }
  return "";
}

mirror::SettingChanges settings_to_set(const PropertyMap& wanted, const PropertyMap& present) {
  mirror::SettingChanges changes;
  for (const auto& [key, value] : wanted) {
    const std::string* old = find_or_null(present, key);
    if (old == nullptr || (*old != value && canonical_value(*old) != canonical_value(value))) changes[key] = value;
  }
  return changes;
}

mirror::SettingChanges settings_to_change(Planner& planner, const std::string& owner, const PropertyMap& wanted,
                                          const PropertyMap& present) {
  mirror::SettingChanges changes = settings_to_set(wanted, present);
  if (planner.declared.edit) {
    for (const std::string& key : find_or(planner.edit().removed_settings, owner)) {
      if (present.contains(key)) changes[key] = std::nullopt;
    }
    return changes;
  }
  for (const auto& [key, value] : present) {
    if (wanted.contains(key) || is_operational_setting(key) || value == mirror::kHiddenValue) continue;
    // With eligible leader replicas (KIP-966), the controller sets it and rejects its removal.
    if (owner == kClusterOwner && key == "min.insync.replicas") {
      if (planner.options.prune.contains(owner) || planner.options.prune.contains(setting_name(owner, key))) {
        planner.plan.warnings.push_back(
            planner.message(owner, fmt::format("{}={} is never pruned; declare it", key, value)));
      }
      continue;
    }
    // The controller gives this to new topics, and pruning it would let one replica acknowledge records.
    if (key == "min.insync.replicas" && value == "2" &&
        !planner.options.prune.names_exactly(setting_name(owner, key))) {
      continue;
    }
    if (planner.options.prune.contains(setting_name(owner, key)) ||
        planner.prunes(owner, fmt::format("{}={}", key, value), planner.declared.locations.contains(owner))) {
      changes[key] = std::nullopt;
    }
  }
  return changes;
}

std::vector<ValueChange> changed_settings(const mirror::SettingChanges& changes, const PropertyMap& present) {
  return to_vector(changes, [&present](const auto& change) {
    const std::string* old = find_or_null(present, change.first);
    return ValueChange{change.first, old != nullptr ? std::optional(*old) : std::nullopt, change.second};
  });
}

std::string settings_text(const mirror::SettingChanges& changes, const PropertyMap& present) {
  return values_text(changed_settings(changes, present), "(default)");
}

// Brokers store a dynamic setting with any name, so they do not report a misspelt one.
void check_default(Planner& planner, const std::string& key, const PropertyMap& broker) {
  constexpr std::string_view kListener = "listener.name.";
  const std::string base = key.starts_with(kListener) ? key.substr(key.find('.', kListener.size()) + 1) : key;
  const std::string* value = find_or_null(broker, base);
  if (value != nullptr ? *value != mirror::kHiddenValue : planner.options.unlisted_broker_settings.contains(base))
    return;
  planner.plan.errors.push_back(located(find_or(planner.declared.locations, setting_name(kClusterOwner, key)),
                                        key + " is not a broker setting, or is a secret that brokers do not return"));
}

// Returns the retention settings that topics inherit afterwards, as far as they are known.
PropertyMap plan_defaults(Planner& planner) {
  const ObservedState& observed = planner.observed;
  const PropertyMap broker = observed.broker.value_or(PropertyMap{});
  PropertyMap before = inherited_retention(broker);
  if (planner.declared.unmanaged.contains(kClusterOwner)) return before;
  const std::size_t errors = planner.plan.errors.size();
  for (const auto& [key, value] : planner.declared.defaults) check_default(planner, key, broker);
  const auto changes = settings_to_change(planner, kClusterOwner, planner.declared.defaults, observed.defaults);
  if (changes.empty() || planner.plan.errors.size() > errors) return before;

  PropertyMap after = before;
  std::string harm;
  for (const RetentionSetting& setting : kRetentionSettings) {
    const auto* value = find_or_null(changes, setting.broker_key);
    if (value == nullptr) continue;
    after.erase(setting.key);
    if (*value) after[setting.key] = canonical_value(**value);
    // A topic may override each of the other settings with any value.
    PropertyMap old_topic{{"cleanup.policy", "compact,delete"}, {"retention.ms", "0"}};
    PropertyMap new_topic = old_topic;
    old_topic[setting.key] = find_or(before, setting.key);
    new_topic.erase(setting.key);
    if (*value) new_topic[setting.key] = after[setting.key];
    if (harm.empty()) harm = retention_harm(old_topic, new_topic);
  }
  if (observed.topics.empty() && !observed.may_hide_topics) harm.clear();
  planner.plan.changes.push_back({Step::kAlterDefaults, AlterSettings{"", changes, after}, '~', kClusterOwner,
                                  settings_text(changes, observed.defaults), harm,
                                  changed_settings(changes, observed.defaults)});
  return after;
}

void plan_overrides(Planner& planner, const std::string& name, const mirror::SettingChanges& changes,
                    const PropertyMap& inherited) {
  const std::string owner = topic_owner(name);
  const PropertyMap& present = planner.observed.topics.at(name).settings;
  if (changes.empty()) return;
  const PropertyMap before = find_or(planner.observed.limits, name);
  PropertyMap after = before;
  const PropertyMap old_inherited =
      planner.observed.broker ? inherited_retention(*planner.observed.broker) : PropertyMap{};
  Step step = Step::kSetOverrides;
  for (const auto& [key, value] : changes) {
    after.erase(key);
    if (value || inherited.contains(key)) after[key] = value ? canonical_value(*value) : inherited.at(key);
    // An override stays until the default that replaces it has its new value.
    if (!value && find_or(inherited, key) != find_or(old_inherited, key)) step = Step::kRemoveOverrides;
  }
  std::string harm = retention_harm(before, after);
  if (changes.contains("remote.storage.enable") && setting_text(present, "remote.storage.enable") == "true") {
    harm = "turning remote.storage.enable off deletes the remote segments";
  }
  planner.plan.changes.push_back({step, AlterSettings{name, changes, after}, '~', owner,
                                  settings_text(changes, present), harm, changed_settings(changes, present)});
}

// A partition accepts writes with acks=all while its ISR has min.insync.replicas members, or all its replicas. Those
// that are still being added count.
void check_min_isr(Planner& planner, const std::string& name, const mirror::SettingChanges& changes) {
  const std::string key = "min.insync.replicas";
  const auto min_isr_in = [&key](const PropertyMap& settings, std::int32_t default_value) {
    return parse_number<std::int32_t>(setting_text(settings, key)).value_or(default_value);
  };
  const Topic& wanted = planner.declared.topics.at(name);
  const Topic& present = planner.observed.topics.at(name);
  const std::int32_t inherited = planner.observed.broker ? min_isr_in(*planner.observed.broker, 1) : 1;
  const std::int32_t before = min_isr_in(present.settings, inherited);
  const std::int32_t after = min_isr_in(changes.contains(key) ? wanted.settings : present.settings,
                                        min_isr_in(planner.declared.defaults, inherited));
  const std::int32_t replicas = wanted.replicas == kUnspecified ? present.replicas : wanted.replicas;
  const std::int32_t in_sync = find_or(planner.observed.in_sync, name, present.replicas);
  if (replicas < present.replicas && after > replicas) {
    planner.reject(topic_owner(name), fmt::format("{}={} needs as many replicas; lower it too", key, after));
  } else if (std::min(after, replicas) > std::max(in_sync, std::min(before, present.replicas))) {
    planner.reject(topic_owner(name),
                   fmt::format("with {0}={1}, writes would fail until more replicas are in sync; set "
                               "{0}={2} until then",
                               key, after, std::max(in_sync, 1)));
  }
}

void plan_existing_topic(Planner& planner, const std::string& name, const PropertyMap& inherited) {
  const std::string owner = topic_owner(name);
  const Topic& wanted = planner.declared.topics.at(name);
  const Topic& present = planner.observed.topics.at(name);
  const bool has_other_partitions = wanted.partitions != kUnspecified && wanted.partitions != present.partitions;
  const bool has_other_replicas = wanted.replicas != kUnspecified && wanted.replicas != present.replicas;
  const auto partitions = [&] { return fmt::format("partitions {} -> {}", present.partitions, wanted.partitions); };
  const auto replicas = [&] { return fmt::format("replicas {} -> {}", present.replicas, wanted.replicas); };
  if (planner.declared.create_only.contains(owner)) {
    for (const std::string& text :
         {has_other_partitions ? partitions() : "", has_other_replicas ? replicas() : "",
          settings_text(settings_to_set(wanted.settings, present.settings), present.settings)}) {
      if (text.empty()) continue;
      planner.plan.warnings.push_back(planner.message(owner, text + " is not applied: the topic is create-only"));
    }
    return;
  }
  if (has_other_replicas) {
    planner.plan.changes.push_back({Step::kSetReplicas,
                                    SetReplicas{name, wanted.replicas},
                                    '~',
                                    owner,
                                    replicas(),
                                    wanted.replicas < present.replicas ? "each record has fewer copies" : "",
                                    {{"replicas", std::to_string(present.replicas), std::to_string(wanted.replicas)}}});
  }
  if (wanted.partitions > present.partitions) {
    planner.plan.changes.push_back(
        {Step::kAddPartitions,
         AddPartitions{name, wanted.partitions},
         '~',
         owner,
         partitions(),
         "keys move to other partitions",
         {{"partitions", std::to_string(present.partitions), std::to_string(wanted.partitions)}}});
  } else if (has_other_partitions) {
    planner.reject(owner, partitions() + ": the number of partitions cannot be reduced");
  }
  const auto changes = settings_to_change(planner, owner, wanted.settings, present.settings);
  check_min_isr(planner, name, changes);
  plan_overrides(planner, name, changes, inherited);
}

Change topic_creation(const std::string& name, const Topic& topic) {
  std::vector<ValueChange> values;
  if (topic.partitions != kUnspecified) values.push_back({"partitions", {}, std::to_string(topic.partitions)});
  if (topic.replicas != kUnspecified) values.push_back({"replicas", {}, std::to_string(topic.replicas)});
  for (const auto& [key, value] : topic.settings) values.push_back({key, {}, value});
  return {Step::kCreateTopics, CreateTopic{name, topic}, '+', topic_owner(name), creation_text(values), "", values};
}

}  // namespace

void plan_topics_and_defaults(Planner& planner) {
  const PropertyMap inherited = plan_defaults(planner);
  // A controller validates a name only against the topics that exist.
  std::map<std::string, std::string> new_names;
  for (const auto& [name, topic] : planner.declared.topics) {
    if (planner.observed.topics.contains(name)) {
      plan_existing_topic(planner, name, inherited);
      continue;
    }
    std::string normalized = name;
    std::ranges::replace(normalized, '.', '_');
    if (const auto [other, is_new] = new_names.try_emplace(normalized, name); !is_new) {
      planner.reject(topic_owner(name), "Kafka treats . and _ alike, so the name collides with " + other->second);
    }
    planner.plan.changes.push_back(topic_creation(name, topic));
  }
  for (const auto& [name, topic] : planner.observed.topics) {
    if (planner.declared.topics.contains(name) || !planner.prunes(topic_owner(name), "", false)) continue;
    if (planner.observed.broker && setting_text(*planner.observed.broker, "delete.topic.enable") == "false") {
      planner.reject(topic_owner(name), "it cannot be deleted, because the brokers have delete.topic.enable=false");
    }
    planner.plan.changes.push_back(
        {Step::kDeleteTopics, DeleteTopic{name}, '-', topic_owner(name), "delete", "all its records are deleted"});
  }
  if (planner.observed.may_hide_topics && planner.options.prune.has_all("topic:")) {
    planner.plan.warnings.emplace_back("topics that you may not describe are not pruned");
  }
}

}  // namespace dohle::apply
