#include "cluster/features_updates.h"

#include <base/property_lists.h>
#include <fmt/core.h>
#include <metadata/features.h>

namespace dohle::app {

namespace {

// All levels that a release has by default. An upgrade does not ask for level 0.
Checked<FeatureUpdates> levels_of_release(std::string_view release, bool is_upgrade) {
  DOHLE_ASSIGN(const auto version, metadata::MetadataVersion::parse(release, true));
  FeatureUpdates out{{std::string(metadata::kMetadataVersionFeature), version.level()}};
  for (const metadata::Feature& feature : metadata::features()) {
    const std::int16_t level = feature.default_level(version);
    if (!is_upgrade || level > 0) out.emplace(feature.name, level);
  }
  return out;
}

}  // namespace

Checked<std::pair<std::string, std::int16_t>> feature_and_level(const std::string& text) {
  const auto equals = text.find('=');
  if (equals == std::string::npos) {
    return complain(fmt::format("Can't parse feature=level string {}: equals sign not found.", text));
  }
  const std::string_view level = trimmed_setting(std::string_view(text).substr(equals + 1));
  const auto number = parse_number(level);
  if (!number || !std::in_range<std::int16_t>(*number)) {
    return complain(fmt::format("Can't parse feature=level string {}: unable to parse {} as a short.", text, level));
  }
  return std::pair(std::string(trimmed_setting(std::string_view(text).substr(0, equals))),
                   static_cast<std::int16_t>(*number));
}

Checked<FeatureUpdates> feature_updates(std::string_view command, const ParsedOptions& options) {
  const auto release = options.text("release-version");
  if (release) {
    if (options.count({"metadata", "feature"}) > 0) {
      return complain("Can not specify `release-version` with other feature flags.");
    }
    return levels_of_release(*release, command == "upgrade");
  }
  FeatureUpdates out;
  if (const auto metadata_release = options.text("metadata")) {
    fmt::print(" `metadata` flag is deprecated and may be removed in a future release.\n");
    DOHLE_ASSIGN(const auto version, metadata::MetadataVersion::parse(*metadata_release, true));
    out.emplace(metadata::kMetadataVersionFeature, version.level());
  }
  for (const std::string& text : options.all("feature")) {
    DOHLE_ASSIGN(const auto update, command == "disable" ? std::pair(text, std::int16_t{0}) : feature_and_level(text));
    if (!out.insert(update).second) return complain("Feature " + update.first + " was specified more than once.");
  }
  if (out.empty()) return complain(fmt::format("You must specify at least one feature to {}", command));
  return out;
}

std::string feature_result(std::string_view command, bool dry_run, const std::string& feature, std::int16_t level,
                           std::string_view error) {
  const bool disables = command == "disable";
  if (error.empty()) {
    return fmt::format("{} {} {}.", feature, dry_run ? "can be" : "was",
                       disables ? "disabled" : fmt::format("{}d to {}", command, level));
  }
  return fmt::format("{} {} {}{}. {}", dry_run ? "Can not" : "Could not", command, feature,
                     disables ? "" : fmt::format(" to {}", level), error);
}

std::string level_text(std::string_view feature, std::int16_t level) {
  if (feature != metadata::kMetadataVersionFeature) return std::to_string(level);
  const auto name = metadata::MetadataVersion(level).name();
  return name.empty() ? fmt::format("UNKNOWN {}", level) : std::string(name);
}

}  // namespace dohle::app
