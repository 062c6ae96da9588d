// What a manager sees when it decides: the newest state, uncommitted changes included, and who is alive.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include <controller/core/broker_heartbeats.h>
#include <controller/core/mutation_allowance.h>
#include <controller/core/partition_index.h>
#include <metadata/config_validator.h>
#include <metadata/features.h>
#include <metadata/image.h>
#include <metadata/replica_placer.h>
#include <protocol/health_report.h>

namespace dohle::metadata {

class DemotionPolicy;
class RecoveryTracker;

// Preferred elections that wait for the leader's offer, each with its deadline once the leader has been asked.
using RequestedOffers = std::map<TopicIdPartition, std::optional<runtime::MonotonicTime>>;

struct ControlView {
  const MetadataImage& image;
  const PartitionIndex& index;  // covers `image`
  const BrokerHeartbeats& heartbeats;
  MutationAllowance* mutations = nullptr;     // null: no limit
  const RecoveryTracker* recovery = nullptr;  // null: no logs were compared
  std::span<const protocol::HealthReport> health = {};  // for placement
  const DemotionPolicy* demotion = nullptr;             // null: no broker is demoted
  RequestedOffers* requested_offers = nullptr;          // null: elections do not wait
  bool is_forming = false;  // the cluster is new, and more brokers are expected to register

  [[nodiscard]] MetadataVersion version() const { return MetadataVersion(image.features().metadata_version()); }
  [[nodiscard]] bool elr_enabled() const { return image.features().level(kElrFeature) > 0; }
  [[nodiscard]] bool is_active(std::int32_t broker) const { return image.cluster().is_active(broker); }
  // Whether the broker should lead only where no other replica can.
  [[nodiscard]] bool is_avoided(std::int32_t broker) const;
  [[nodiscard]] bool is_avoided_for_new_partitions(std::int32_t broker) const;
  // Where a new replica of a broker goes: its only directory, or not decided yet.
  [[nodiscard]] Uuid default_directory(std::int32_t broker) const;
  // Unhealthy brokers count as fenced, so that they get replicas last, unless no other broker is active.
  [[nodiscard]] std::vector<UsableBroker> usable_brokers() const;
  // Counts partitions that are created or deleted; see MutationAllowance.
  [[nodiscard]] ApiError take_partitions(std::size_t count) const {
    return mutations == nullptr ? ApiError{} : mutations->take(count);
  }
  // STALE_BROKER_EPOCH unless this incarnation is registered.
  [[nodiscard]] ApiError check_broker_epoch(std::int32_t broker, std::int64_t epoch) const;
};

}  // namespace dohle::metadata
