// What kafka-features is asked to change, and how it tells what came of it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "cli/options.h"
#include "cli/tool.h"

namespace dohle::app {

// New levels by feature.
using FeatureUpdates = std::map<std::string, std::int16_t>;

// "group.version=1"
[[nodiscard]] Checked<std::pair<std::string, std::int16_t>> feature_and_level(const std::string& text);
// Of upgrade, downgrade or disable.
[[nodiscard]] Checked<FeatureUpdates> feature_updates(std::string_view command, const ParsedOptions& options);
// One line about one feature; `error` is empty when there was none.
[[nodiscard]] std::string feature_result(std::string_view command, bool dry_run, const std::string& feature,
                                         std::int16_t level, std::string_view error);
// "4.4-IV2" for a level of metadata.version, the number for all others.
[[nodiscard]] std::string level_text(std::string_view feature, std::int16_t level);

}  // namespace dohle::app
