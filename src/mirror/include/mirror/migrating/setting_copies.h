// The settings that a copy takes from its original. No I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include <mirror/describing/cluster_admin.h>

namespace dohle::mirror {

struct SettingRules {
  // The copy gets the effective values, wherever they come from. Otherwise MirrorMaker's rules apply, which leave out
  // the values of the brokers' files.
  bool is_migration = false;
  bool keeps_offsets = false;
  bool copies_defaults = false;  // MirrorMaker's use.defaults.from=source
  std::function<bool(std::string_view)> copies;
};

// Whether a migration requires the copy to have the source's value. It does not for replication throttles, nor for a
// built-in default that only tunes storage or that the target does not know.
[[nodiscard]] bool is_required_setting(std::string_view key, const EffectiveSettings& source,
                                       const EffectiveSettings& copy);
// Whether an ordinary copy would reject or change copied records with this value, and so gets it only at the switch.
[[nodiscard]] bool is_deferred_setting(const std::string& key, const std::string& value);

// Lowers min.insync.replicas in the source's settings to what a copy with fewer replicas can reach.
void limit_min_isr(EffectiveSettings& source, std::int32_t source_replicas, std::int32_t copy_replicas);

// `previous` has the source's values of the last call. A copy that keeps or accepts more records than its source is
// narrowed only together with its source, because it may have records of its own. For a new topic, `previous` is null,
// and `copy` has the target's defaults.
[[nodiscard]] SettingChanges settings_to_copy(const EffectiveSettings& source, const EffectiveSettings& copy,
                                              const PropertyMap* previous, const SettingRules& rules);

}  // namespace dohle::mirror
