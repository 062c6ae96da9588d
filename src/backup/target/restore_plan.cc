#include "target/restore_plan.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <base/topic_name.h>
#include <fmt/format.h>
#include <mirror/migrating/setting_copies.h>
#include <protocol/mirror_produce.h>

namespace dohle::backup {
namespace {

// With these, the target removes no record.
constexpr auto kKeepingSettings = std::to_array<std::pair<const char*, const char*>>(
    {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}});

mirror::EffectiveSettings wanted_settings(const Manifest& manifest, const PlannedTopic& topic,
                                          const RestoreOptions& options) {
  mirror::EffectiveSettings wanted = manifest.settings_of(*topic.stored);
  PropertyMap overrides = options.settings;
  const auto min_isr = parse_number<std::int32_t>(setting_text(wanted.values, "min.insync.replicas"));
  if (topic.replicas < topic.stored->replicas && min_isr > topic.replicas)
    overrides.try_emplace("min.insync.replicas", std::to_string(topic.replicas));
  for (const auto& [key, value] : overrides) {
    wanted.values[key] = value;
    wanted.origins[key] = mirror::SettingOrigin::kOwn;
  }
  return wanted;
}

mirror::SettingChanges changes_to_reach(const mirror::EffectiveSettings& wanted,
                                        const mirror::EffectiveSettings& present) {
  const auto all = [](std::string_view /*key*/) { return true; };
  return mirror::settings_to_copy(wanted, present, nullptr,
                                  {.is_migration = true, .keeps_offsets = true, .copies = all});
}

}  // namespace

Result<RestorePlan> plan_restore(const RestorePoint& point, const RestoreOptions& options, std::int32_t brokers) {
  const Manifest& manifest = point.manifest;
  const auto is_selected = [&options](const std::string& name) {
    return (!options.selects_topic || options.selects_topic(name)) && !options.excludes_topic(name);
  };
  for (const auto& [name, new_name] : options.new_names) {
    if (!manifest.topics.contains(name) || !is_selected(name))
      return fail(Errc::kNotFound, fmt::format("{} is to be renamed, but is not among the restored topics", name));
    DOHLE_TRY(validate_topic_name(new_name));
  }
  RestorePlan plan;
  for (const auto& [name, stored] : manifest.topics) {
    if (options.excludes_topic(name) || (!is_selected(name) && name != manifest.schemas_topic)) continue;
    const std::string& new_name = options.new_names.contains(name) ? options.new_names.at(name) : name;
    const PlannedTopic topic{name, &stored,
                             fmt::format("backup/{}/{}/{}", time_text(point.name.time_ms), point.name.run, name),
                             options.replicas.value_or(std::min(stored.replicas, brokers)), !is_selected(name)};
    if (is_internal_topic(new_name) || !plan.try_emplace(new_name, topic).second)
      return fail(Errc::kInvalidConfig, fmt::format("{} cannot be restored as {}: that name is taken", name, new_name));
  }
  if (options.selects_topic && std::ranges::all_of(plan, [](const auto& entry) { return entry.second.is_optional; }))
    return fail(Errc::kNotFound,
                fmt::format("The restore point of {} has no such topic; choose an earlier one with --at",
                            time_text(point.name.time_ms)));
  return plan;
}

mirror::NewTopic topic_to_create(const Manifest& manifest, std::string name, const PlannedTopic& topic,
                                 const RestoreOptions& options) {
  PropertyMap settings;
  for (const auto& [key, value] : changes_to_reach(wanted_settings(manifest, topic, options), {})) {
    if (value) settings[key] = *value;
  }
  settings[std::string(protocol::kMirrorSourceConfig)] = topic.link;
  return {std::move(name), static_cast<std::int32_t>(topic.stored->logs.size()), topic.replicas, std::move(settings)};
}

SettingSteps plan_settings(const Manifest& manifest, const PlannedTopic& topic, const RestoreOptions& options,
                           const mirror::EffectiveSettings& present, std::int64_t now_ms) {
  const mirror::EffectiveSettings wanted = wanted_settings(manifest, topic, options);
  SettingSteps steps{.before_writing = changes_to_reach(wanted, present)};
  for (const auto& [key, keeping] : kKeepingSettings) {
    const std::string value(setting_text(wanted.values, key, keeping));
    if (value == keeping) continue;
    const bool is_inherited = !steps.before_writing.contains(key) && !present.is_from(key, mirror::SettingOrigin::kOwn);
    steps.after_writing[key] = is_inherited ? std::nullopt : std::optional(value);
    steps.before_writing[key] = keeping;
  }
  // Records keep their timestamps, so the target would at once delete those of as long a time as the point is old.
  constexpr std::int64_t kMaxLostFraction = 10;
  const std::int64_t age_ms = now_ms - manifest.summary.time_ms;
  const std::int64_t retention_ms =
      parse_number<std::int64_t>(setting_text(wanted.values, "retention.ms")).value_or(-1);
  if (setting_text(wanted.values, "cleanup.policy").contains("delete") && !options.settings.contains("retention.ms") &&
      retention_ms >= 0 && age_ms > retention_ms / kMaxLostFraction) {
    steps.after_writing["retention.ms"] = std::to_string(retention_ms + std::min(age_ms, INT64_MAX - retention_ms));
    steps.extended_retention_ms = std::to_string(retention_ms);
  }
  steps.after_writing[std::string(protocol::kMirrorSourceConfig)] = std::nullopt;
  steps.after_writing[std::string(protocol::kMirrorPromotedFromConfig)] = topic.link;
  return steps;
}

std::map<std::string, Group> plan_groups(const Manifest& manifest, const RestorePlan& plan,
                                         const RestoreOptions& options) {
  std::map<std::string, std::string> new_names;
  for (const auto& [name, topic] : plan) new_names[topic.source_name] = name;
  std::map<std::string, Group> groups;
  for (const auto& [name, stored] : manifest.groups) {
    Group group{stored.is_share_group, stored.settings};
    for (const auto& [partition, offset] : stored.offsets) {
      const auto topic = new_names.find(partition.topic);
      if (topic != new_names.end()) group.offsets[{topic->second, partition.partition}] = offset;
    }
    const bool is_wanted = !group.offsets.empty() || (!options.selects_topic && !group.settings.empty());
    if (is_wanted && options.selects_group(name)) groups[name] = std::move(group);
  }
  return groups;
}

}  // namespace dohle::backup
