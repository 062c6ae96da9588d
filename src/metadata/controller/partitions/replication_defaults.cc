#include <controller/partitions/replication_defaults.h>

#include <algorithm>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <lifecycle/registration_parts.h>

namespace dohle::metadata {

std::optional<std::int16_t> configured_replication_factor(const ClusterImage& cluster, std::int16_t of_controller) {
  if (of_controller != 0 && of_controller != 1) return of_controller;
  // The file of a dedicated controller often lacks the setting.
  std::int16_t highest = of_controller;
  for (const auto& [id, broker] : cluster.brokers) {
    if (const VersionRange* reported = find_or_null(broker->features, kFileReplicationFactorFeature)) {
      highest = std::max(highest, reported->max);
    }
  }
  return highest == 0 ? std::nullopt : std::optional(highest);
}

std::expected<std::int16_t, ApiError> automatic_replication_factor(const ControlView& view) {
  std::int16_t factor = 0;
  for (const auto& [id, broker] : view.image.cluster().brokers) {
    if (factor < kDefaultReplicationFactor && broker->has_uncordoned_directory()) ++factor;
  }
  if (view.is_forming) factor = kDefaultReplicationFactor;
  const std::size_t usable = view.usable_brokers().size();
  if (std::cmp_greater_equal(usable, factor)) return std::max<std::int16_t>(factor, 1);
  // The error on which Streams and Connect retry.
  return std::unexpected(ApiError(
      protocol::ErrorCode::kRequestTimedOut,
      fmt::format("The topic gets {} replicas by default, but only {} broker(s) can take one, because {}. Try again, "
                  "or specify a replication factor, or set default.replication.factor.",
                  factor, usable, view.is_forming ? "the cluster is new" : "a broker is shutting down")));
}

bool needs_default_min_isr(const ControlView& view, std::size_t replicas, bool is_in_controller_file) {
  constexpr std::string_view kSetting = "min.insync.replicas";
  if (std::cmp_less(replicas, kDefaultReplicationFactor) || is_in_controller_file) return false;
  const ConfigsImage& configs = view.image.configs();
  if (const std::string* stored = find_or_null(configs.of(ConfigResourceType::kBroker, ""), kSetting)) {
    // With the ELR, the controller stores a 1 by itself.
    if (!view.elr_enabled() || parse_number<std::int32_t>(trimmed(*stored, " \t")) != 1) return false;
  }
  for (const auto& [id, broker] : view.image.cluster().brokers) {
    const VersionRange* in_file = find_or_null(broker->features, kFileMinIsrFeature);
    if (in_file == nullptr || in_file->max != 0) return false;
    if (configs.of(ConfigResourceType::kBroker, std::to_string(id)).contains(kSetting)) return false;
  }
  return true;
}

}  // namespace dohle::metadata
