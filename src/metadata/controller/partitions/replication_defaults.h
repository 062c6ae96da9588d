// The replication factor and the minimum ISR of a new topic for which nobody has chosen them. Sans-I/O.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>

#include <controller/core/control_view.h>

namespace dohle::metadata {

inline constexpr std::int16_t kDefaultReplicationFactor = 3;
inline constexpr std::int32_t kDefaultMinIsr = 2;
// How long after the first broker's registration a cluster with three or more voters is expected to get more brokers.
inline constexpr std::chrono::seconds kClusterFormationTime{60};

// The default.replication.factor of the controller's file if it is above 1, and otherwise the highest in any file.
// `of_controller` is 0 if that file has none. Empty if no file has one.
[[nodiscard]] std::optional<std::int16_t> configured_replication_factor(const ClusterImage& cluster,
                                                                        std::int16_t of_controller);

// For a cluster without a configured factor: three replicas, or one on each registered broker. Fails retriably while
// the missing brokers are starting or stopping.
[[nodiscard]] std::expected<std::int16_t, ApiError> automatic_replication_factor(const ControlView& view);

// Whether a new topic with that many replicas and no min.insync.replicas of its own gets kDefaultMinIsr. It must be
// stored as a setting of the topic: leaders of Apache Kafka and of earlier releases have to use the same value as the
// controller, or the ELR would name incomplete replicas.
[[nodiscard]] bool needs_default_min_isr(const ControlView& view, std::size_t replicas, bool is_in_controller_file);

}  // namespace dohle::metadata
