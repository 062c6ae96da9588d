#include <controller/core/control_view.h>

#include <algorithm>

#include <demotion/demotion_policy.h>
#include <fmt/format.h>
#include <metadata/node_health.h>
#include <placement/settings.h>

namespace dohle::metadata {

bool ControlView::is_avoided(std::int32_t broker) const { return demotion != nullptr && demotion->is_avoided(broker); }

bool ControlView::is_avoided_for_new_partitions(std::int32_t broker) const {
  return demotion != nullptr && demotion->is_avoided_for_new_partitions(broker);
}

Uuid ControlView::default_directory(std::int32_t broker) const {
  if (!version().has_directory_assignment()) return kDirectoryMigrating;
  const BrokerRegistration* registration = image.cluster().broker(broker);
  if (registration == nullptr) return kDirectoryUnassigned;
  if (registration->directories.empty()) return kDirectoryMigrating;
  return registration->directories.size() == 1 ? registration->directories.front() : kDirectoryUnassigned;
}

std::vector<UsableBroker> ControlView::usable_brokers() const {
  std::vector<UsableBroker> out;
  for (const auto& [id, broker] : image.cluster().brokers) {
    if (heartbeats.is_shutting_down(id) || !broker->has_uncordoned_directory()) continue;
    out.push_back({id, broker->rack, broker->fenced});
  }
  std::vector<UsableBroker> preferred = out;
  for (const protocol::HealthReport& report : health) {
    if (!blocks_placement(report.problems)) continue;
    const auto broker = std::ranges::find(preferred, report.node_id, &UsableBroker::id);
    if (broker != preferred.end()) broker->fenced = true;
  }
  const auto settings = placement::Settings::from({}, image.configs().of(ConfigResourceType::kBroker, ""));
  for (UsableBroker& broker : preferred) broker.fenced |= settings.drained_brokers.contains(broker.id);
  return std::ranges::all_of(preferred, &UsableBroker::fenced) ? out : preferred;
}

ApiError ControlView::check_broker_epoch(std::int32_t broker, std::int64_t epoch) const {
  const BrokerRegistration* registration = image.cluster().broker(broker);
  if (registration == nullptr) {
    return {protocol::ErrorCode::kStaleBrokerEpoch,
            fmt::format("No broker registration found for broker id {}", broker)};
  }
  if (registration->epoch != epoch) {
    return {protocol::ErrorCode::kStaleBrokerEpoch,
            fmt::format("Expected broker epoch {}, but got broker epoch {}", registration->epoch, epoch)};
  }
  return {};
}

}  // namespace dohle::metadata
