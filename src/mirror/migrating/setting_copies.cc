#include <mirror/migrating/setting_copies.h>

#include <algorithm>
#include <array>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <mirror/topic_limits.h>

namespace dohle::mirror {

bool is_required_setting(std::string_view key, const EffectiveSettings& source, const EffectiveSettings& copy) {
  constexpr std::array<std::string_view, 8> kStoragePrefixes{"flush.", "preallocate", "index.",  "segment.index.",
                                                             "file.",  "internal.",   "remote.", "local."};
  if (key.ends_with(".throttled.replicas")) return false;
  if (!source.is_from(key, SettingOrigin::kDefault)) return true;
  return copy.values.contains(key) &&
         std::ranges::none_of(kStoragePrefixes, [key](std::string_view prefix) { return key.starts_with(prefix); });
}

bool is_deferred_setting(const std::string& key, const std::string& value) {
  const PropertyMap only{{key, value}};
  return !find_shortfalls(only, only).empty();
}

void limit_min_isr(EffectiveSettings& source, std::int32_t source_replicas, std::int32_t copy_replicas) {
  const auto min_isr = source.values.find("min.insync.replicas");
  if (min_isr == source.values.end() || copy_replicas < 1 || copy_replicas >= source_replicas) return;
  if (parse_number<std::int32_t>(min_isr->second) > copy_replicas) min_isr->second = std::to_string(copy_replicas);
}

SettingChanges settings_to_copy(const EffectiveSettings& source, const EffectiveSettings& copy,
                                const PropertyMap* previous, const SettingRules& rules) {
  const std::vector<Shortfall> shortfalls = find_shortfalls(copy.values, source.values);
  SettingChanges changes;
  for (const auto& [key, value] : source.values) {
    const bool is_own = source.is_from(key, SettingOrigin::kOwn);
    const bool has_own = copy.is_from(key, SettingOrigin::kOwn);
    const bool is_equal = copy.values.contains(key) && copy.values.at(key) == value;
    const bool is_wider = previous != nullptr && is_topic_limit(key) && (has_own || (rules.is_migration && !is_own)) &&
                          setting_text(copy.values, key) != setting_text(*previous, key) &&
                          std::ranges::count(shortfalls, key, &Shortfall::key) == 0;
    if (!rules.copies(key) || is_wider || (is_equal && has_own && (rules.is_migration || is_own))) continue;
    if (rules.is_migration) {
      const bool is_deferred = !rules.keeps_offsets && is_deferred_setting(key, value);
      // The target rejects a topic with a setting that it does not know; the operator has to exclude it.
      const bool may_set = is_own || (!is_equal && copy.values.contains(key));
      if (may_set && !is_deferred && is_required_setting(key, source, copy)) changes[key] = value;
      // Dohle lists a setting of schema validation only if it is set, and a promotion changes only listed ones.
      if (is_deferred && is_own && !copy.values.contains(key) && key.ends_with(".schema.validation")) {
        changes[key] = "false";
      }
    } else if (source.is_from(key, SettingOrigin::kDefault) && !rules.copies_defaults) {
      if (has_own) changes[key] = std::nullopt;
    } else if (!source.is_from(key, SettingOrigin::kFile) && !(is_equal && has_own)) {
      changes[key] = value;
    }
  }
  return changes;
}

}  // namespace dohle::mirror
