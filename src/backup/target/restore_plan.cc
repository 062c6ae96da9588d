#include "target/restore_plan.h"

#include <algorithm>
#include <array>
#include <optional>
#include <tuple>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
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
  mirror::limit_min_isr(wanted, topic.stored->replicas, topic.replicas);
  // As for a new topic with that many replicas. A cluster-wide 1 is no choice, because controllers store it unasked.
  constexpr const char* kMinIsr = "min.insync.replicas";
  if (topic.stored->replicas < 3 && topic.replicas >= 3 && setting_text(wanted.values, kMinIsr) == "1" &&
      !wanted.is_from(kMinIsr, mirror::SettingOrigin::kOwn))
    wanted.values[kMinIsr] = "2";
  for (const auto& [key, value] : options.settings) {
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

bool applies_to_topic(const security::Acl& acl, std::string_view topic) {
  return acl.resource == security::AclResource::kTopic && mirror::matches_name(acl, topic);
}

// A denial for everyone would keep the restore from reading the records back.
bool hides_records(const security::Acl& denial) {
  return (denial.operation == security::AclOperation::kRead || denial.operation == security::AclOperation::kAll) &&
         (denial.principal != security::kWildcardPrincipal || denial.host != security::kWildcard);
}

}  // namespace

Result<RestorePlan> plan_restore(const RestorePoint& point, const RestoreOptions& options) {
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
                             options.replicas.value_or(stored.replicas), !is_selected(name)};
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

AclSteps plan_acls(const Manifest& manifest, const RestorePlan& plan, const RestoreOptions& options,
                   const mirror::Acls& present, bool is_source) {
  AclSteps steps;
  if (options.excludes_acls) return steps;
  const auto add = [&present](security::Acl acl, mirror::Acls& step) {
    if (!present.contains(acl)) step.insert(std::move(acl));
  };
  const auto renamed = [&options](security::Acl acl) {
    if (acl.resource == security::AclResource::kTopic && acl.pattern == security::AclPattern::kLiteral)
      acl.name = find_or(options.new_names, acl.name, acl.name);
    return acl;
  };
  if (!options.selects_topic) {
    for (const security::Acl& acl : manifest.acls) add(renamed(acl), steps.after_writing);
  }
  mirror::Acls denials = manifest.acls;
  if (is_source) denials.insert(present.begin(), present.end());
  std::erase_if(denials, [](const security::Acl& acl) { return acl.permission != security::AclPermission::kDeny; });
  for (const auto& [name, topic] : plan) {
    if (is_source && options.selects_topic && name == topic.source_name) continue;
    const auto applies = [&name](const security::Acl& acl) { return applies_to_topic(acl, name); };
    for (security::Acl denial : denials) {
      if (!applies_to_topic(denial, topic.source_name) || (applies(denial) && present.contains(denial))) continue;
      // A pattern that is restored as it is may cover the topic; otherwise it must not reach the target's own topics.
      if (options.selects_topic || !applies(denial))
        std::tie(denial.name, denial.pattern) = std::pair(name, security::AclPattern::kLiteral);
      // With allow.everyone.if.no.acl.found, a topic's first ACL closes it to the restore too.
      const bool is_early = hides_records(denial) && std::ranges::any_of(present, applies);
      add(std::move(denial), is_early ? steps.before_writing : steps.after_writing);
    }
  }
  for (const security::Acl& acl : steps.before_writing) steps.after_writing.erase(acl);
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
