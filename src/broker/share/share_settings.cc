#include "share/share_settings.h"

#include <base/duration.h>
#include <broker/config/alter.h>
#include <metadata/features.h>

namespace dohle::broker {
namespace {

using config::stored_value;
using config::Table;
using metadata::ConfigMap;
using metadata::ConfigResourceType;

constexpr std::int16_t kShareVersionWithDeadLetters = 2;

ShareOffsetReset parse_offset_reset(std::string_view text) {
  constexpr std::string_view kByDuration = "by_duration:";
  if (text == "earliest") return {.kind = ShareOffsetReset::Kind::kEarliest};
  if (!text.starts_with(kByDuration)) return {};
  const auto duration_ms = parse_duration_ms(text.substr(kByDuration.size()));
  if (!duration_ms || *duration_ms < 0) return {};
  return {.kind = ShareOffsetReset::Kind::kByDuration, .duration_ms = *duration_ms};
}

}  // namespace

ShareSettings share_settings(const config::Values& server, const metadata::MetadataImage& image,
                             std::string_view group_id) {
  const ConfigMap& group = image.configs().of(ConfigResourceType::kGroup, group_id);
  const auto bounded = [&](std::string_view name, std::string_view of_broker) {
    return config::bounded_group_value(server, group, name).value_or(server.get_int(of_broker));
  };
  const auto text = [&](std::string_view name) {
    return stored_value<std::string>(Table::kGroup, group, name).value_or("");
  };
  ShareSettings out;
  out.record_lock_duration_ms = bounded("share.record.lock.duration.ms", "group.share.record.lock.duration.ms");
  out.delivery_count_limit = bounded("share.delivery.count.limit", "group.share.delivery.count.limit");
  out.max_record_locks = bounded("share.partition.max.record.locks", "group.share.partition.max.record.locks");
  out.offset_reset = parse_offset_reset(text("share.auto.offset.reset"));
  out.read_committed = text("share.isolation.level") == "read_committed";
  out.renew_enabled = stored_value<bool>(Table::kGroup, group, "share.renew.acknowledge.enable").value_or(true);
  if (image.features().level(metadata::kShareFeature) >= kShareVersionWithDeadLetters) {
    out.dead_letter_topic = text("errors.deadletterqueue.topic.name");
  }
  out.dead_letter_copies_record =
      stored_value<bool>(Table::kGroup, group, "errors.deadletterqueue.copy.record.enable").value_or(false);
  return out;
}

DeadLetterSettings dead_letter_settings(const config::Values& server, const metadata::MetadataImage& image,
                                        std::int32_t broker_id) {
  constexpr std::string_view kAutoCreate = "errors.deadletterqueue.auto.create.topics.enable";
  constexpr std::string_view kPrefix = "errors.deadletterqueue.topic.name.prefix";
  DeadLetterSettings out{.auto_create_topics = server.get_bool(kAutoCreate),
                         .topic_prefix = server.find_string(kPrefix).value_or("")};
  for (const std::string& resource : {std::string(), std::to_string(broker_id)}) {
    const ConfigMap& dynamic = image.configs().of(ConfigResourceType::kBroker, resource);
    out.auto_create_topics = stored_value<bool>(Table::kServer, dynamic, kAutoCreate).value_or(out.auto_create_topics);
    out.topic_prefix = stored_value<std::string>(Table::kServer, dynamic, kPrefix).value_or(out.topic_prefix);
  }
  return out;
}

bool accepts_dead_letters(const metadata::MetadataImage& image, std::string_view topic) {
  const ConfigMap& stored = image.configs().of(ConfigResourceType::kTopic, topic);
  return stored_value<bool>(Table::kTopic, stored, "errors.deadletterqueue.group.enable").value_or(false);
}

std::int32_t max_share_sessions(const config::Values& server) {
  return server.get_int("group.share.max.share.sessions");
}

}  // namespace dohle::broker
