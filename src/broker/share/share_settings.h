// The settings of share partitions: those of a group in the metadata, with the broker's as defaults and bounds.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <broker/config/server_config.h>
#include <broker/config/value.h>
#include <metadata/image.h>

#include "share/in_flight_records.h"

namespace dohle::broker {

// share.auto.offset.reset
struct ShareOffsetReset {
  enum class Kind : std::uint8_t { kEarliest, kLatest, kByDuration };
  Kind kind = Kind::kLatest;
  std::int64_t duration_ms = 0;  // for kByDuration
};

struct ShareSettings {
  DeliveryLimits limits;
  ShareOffsetReset offset_reset;
  bool read_committed = true;  // share.isolation.level
  // errors.deadletterqueue.topic.name (KIP-1191). Empty if the group has none, or if share.version is below 2.
  std::string dead_letter_topic;
  bool dead_letter_copies_record = false;  // errors.deadletterqueue.copy.record.enable
};

// These functions parse text: keep their results for as long as the image is current. `node` is the static
// configuration, Broker::config().from_file(), and `server` its values.
[[nodiscard]] ShareSettings share_settings(const config::ServerConfig& node, const metadata::MetadataImage& image,
                                           std::string_view group_id);
// Why the current settings do not allow dead letters in `topic`; empty if they do.
[[nodiscard]] std::string dead_letter_topic_problem(const config::Values& server, const metadata::MetadataImage& image,
                                                    std::int32_t broker_id, std::string_view topic);

}  // namespace dohle::broker
