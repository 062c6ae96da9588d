// kafka-features: the levels of the cluster's features.
#include <iostream>
#include <map>

#include <base/log.h>
#include <fmt/core.h>
#include <metadata/features.h>
#include <metadata/storage_format.h>
#include <protocol/messages/update_features_request.h>
#include <runtime/live/system.h>

#include "cli/admin_calls.h"
#include "cli/subcommands.h"
#include "cluster/features_updates.h"
#include "tools.h"

namespace dohle::app {

namespace {

// FeatureUpdate.UpgradeType.
constexpr std::int8_t kUpgrade = 1;
constexpr std::int8_t kSafeDowngrade = 2;
constexpr std::int8_t kUnsafeDowngrade = 3;

SubcommandParser parser() {
  const Argument dry_run{"dry-run", 0, Takes::kNothing, "Check the change, but do not make it."};
  const Argument unsafe{"unsafe", 0, Takes::kNothing, "Do it even if metadata may be lost."};
  const Argument release{"release-version", 0, Takes::kText,
                         "Set all features to the levels of this release; see version-mapping."};
  const Argument release_name{"metadata", 0, Takes::kText, "DEPRECATED: the level of metadata.version, as 3.3-IV3."};
  const Argument feature{"feature", 0, Takes::kText, "name=level, as group.version=1. Can be repeated.", true};
  SubcommandParser out("kafka-features", "This tool manages feature flags in Kafka.",
                       {"",
                        "",
                        {{"command-config", 0, Takes::kText, "Properties file for the admin client."},
                         {"bootstrap-server", 0, Takes::kText, "The brokers to connect to."},
                         {"bootstrap-controller", 0, Takes::kText,
                          "The controllers to connect to, instead of brokers."}},
                        {{{"bootstrap-server", "bootstrap-controller"}}}},
                       {{"describe",
                         "Describe the supported and finalized feature levels.",
                         {{"node-id", 0, Takes::kInt, "The node to query. (default: any)"}},
                         {}},
                        {"upgrade", "Upgrade features.", {release_name, release, feature, dry_run}, {}},
                        {"downgrade", "Downgrade features.", {release_name, release, feature, unsafe, dry_run}, {}},
                        {"disable",
                         "Disable features.",
                         {{"feature", 0, Takes::kText, "The feature's name. Can be repeated.", true}, unsafe, dry_run},
                         {}},
                        {"version-mapping",
                         "Show the levels that belong to a release.",
                         {{"release-version", 0, Takes::kText, "The release. (default: the latest)"}},
                         {}},
                        {"feature-dependencies",
                         "Show the dependencies of feature levels.",
                         {{"feature", 0, Takes::kText, "name=level, as group.version=1. Can be repeated.", true, true}},
                         {}}});
  return out.with_short_errors();
}

Task<Checked<>> describe(Admin& admin, std::optional<std::int64_t> node) {
  const auto request = api_versions_request();
  auto call = node ? admin.call_node(static_cast<std::int32_t>(*node), request) : admin.call(request);
  DOHLE_CO_ASSIGN(const auto answer, check_reply(co_await std::move(call)));
  std::map<std::string, std::int16_t> in_force;
  for (const auto& feature : answer->finalized_features) {
    in_force[feature.name.str()] = feature.max_version_level;
  }
  auto supported = answer->supported_features;
  std::ranges::sort(supported, {}, [](const auto& feature) { return feature.name.get(); });
  const std::int64_t epoch = answer->finalized_features_epoch;
  for (const auto& range : supported) {
    const std::string name = range.name.str();
    fmt::print(
        "Feature: {:<40}  SupportedMinVersion: {:<15}  SupportedMaxVersion: {:<15}  FinalizedVersionLevel: {:<15}  "
        "Epoch: {}\n",
        name, level_text(name, range.min_version), level_text(name, range.max_version),
        level_text(name, in_force[name]), epoch < 0 ? "-" : std::to_string(epoch));
  }
  co_return Checked<>{};
}

Task<Checked<>> update(Admin& admin, std::string_view command, const ParsedOptions& options, FeatureUpdates updates) {
  const std::int8_t downgrade = options.has("unsafe") ? kUnsafeDowngrade : kSafeDowngrade;
  const std::int8_t type = command == "upgrade" ? kUpgrade : downgrade;
  protocol::UpdateFeaturesRequest request;
  request.timeout_ms = static_cast<std::int32_t>(admin.cluster().config().request_timeout_ms);
  request.validate_only = options.has("dry-run");
  for (const auto& [feature, level] : updates) {
    request.feature_updates.push_back({.feature = feature, .max_version_level = level, .upgrade_type = type});
  }
  const auto answer = check_reply(co_await admin.call(std::move(request), {.min_version = 1}));
  std::map<std::string, std::string> errors;
  if (answer) {
    for (const auto& result : answer->body.results) {
      if (const auto done = outcome_of(result); !done) errors[result.feature.str()] = done.error().message;
    }
  }
  std::size_t failures = 0;
  for (const auto& [feature, level] : updates) {
    const std::string& error = answer ? errors[feature] : answer.error().message;
    fmt::print("{}\n", feature_result(command, options.has("dry-run"), feature, level, error));
    if (!error.empty()) ++failures;
  }
  if (failures == 0) co_return Checked<>{};
  co_return complain(fmt::format("{} out of {} operation(s) failed.", failures, updates.size()));
}

// What needs no cluster; kafka-storage has it too.
Checked<int> look_up(std::string_view command, const ParsedOptions& options) {
  const auto files = runtime::make_system_files();
  const auto random = runtime::make_system_random();
  const auto clock = runtime::make_system_clock();
  metadata::StorageTool tool{*files, *random, *clock, std::cout, std::cerr};
  if (command == "version-mapping") return tool.version_mapping(options.text("release-version"));
  for (const std::string& text : options.all("feature")) {
    DOHLE_ASSIGN(const auto asked, feature_and_level(text));
    const auto& [name, level] = asked;
    const metadata::Feature* feature = metadata::find_feature(name);
    if (feature != nullptr && feature->find(level) == nullptr) {
      return complain(fmt::format("No feature:{} with feature level {}", name, level));
    }
    if (const int code = tool.feature_dependencies({fmt::format("{}={}", name, level)}); code != 0) return code;
  }
  return 0;
}

Checked<int> run(std::string_view command, const ParsedOptions& options) {
  if (command == "version-mapping" || command == "feature-dependencies") return look_up(command, options);
  if (options.count({"bootstrap-server", "bootstrap-controller"}) == 0) {
    return complain_with_usage("You must specify either --bootstrap-controller or --bootstrap-server.");
  }
  DOHLE_ASSIGN(const auto properties, admin_properties(options));
  if (command == "describe") {
    const auto node = options.number("node-id");
    if (node && *node < 0) return complain(fmt::format("Invalid node id {}: must be non-negative.", *node));
    return run_admin(properties, [&](Admin& admin) { return describe(admin, node); });
  }
  DOHLE_ASSIGN(const auto updates, feature_updates(command, options));
  return run_admin(properties, [&](Admin& admin) { return update(admin, command, options, updates); });
}

}  // namespace

int run_features(const Arguments& arguments) {
  log::configure(log::Level::kError, log::Format::kText);
  return run_subcommand(parser(), arguments, run);
}

}  // namespace dohle::app
