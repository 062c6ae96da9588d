#include "share/share_settings.h"

#include <base/duration.h>
#include <broker/config/alter.h>
#include <fmt/format.h>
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

ShareSettings share_settings(const config::ServerConfig& node, const metadata::MetadataImage& image,
                             std::string_view group_id) {
  const config::Values& server = node.values();
  const ConfigMap& group = image.configs().of(ConfigResourceType::kGroup, group_id);
  const auto bounded = [&](std::string_view name, std::string_view of_broker) {
    return config::bounded_group_value(server, group, name).value_or(server.get_int(of_broker));
  };
  const auto text = [&](std::string_view name) {
    return stored_value<std::string>(Table::kGroup, group, name).value_or("");
  };
  ShareSettings out;
  out.limits.lock_duration =
      std::chrono::milliseconds(bounded("share.record.lock.duration.ms", "group.share.record.lock.duration.ms"));
  out.limits.delivery_count = bounded("share.delivery.count.limit", "group.share.delivery.count.limit");
  out.limits.record_locks = bounded("share.partition.max.record.locks", "group.share.partition.max.record.locks");
  out.offset_reset = parse_offset_reset(text("share.auto.offset.reset"));
  out.read_committed = stored_value<std::string>(Table::kGroup, group, "share.isolation.level").or_else([&] {
    return server.find_string("group.share.isolation.level");
  }) != "read_uncommitted";
  out.limits.may_renew = stored_value<bool>(Table::kGroup, group, "share.renew.acknowledge.enable").value_or(true);
  if (image.features().level(metadata::kShareFeature) >= kShareVersionWithDeadLetters) {
    out.dead_letter_topic = text("errors.deadletterqueue.topic.name");
  }
  out.limits.has_dead_letter_topic = !out.dead_letter_topic.empty();
  out.limits.archives_at_limit = out.limits.has_dead_letter_topic || group.contains("share.delivery.count.limit") ||
                                 node.is_set("group.share.delivery.count.limit");
  out.dead_letter_copies_record =
      stored_value<bool>(Table::kGroup, group, "errors.deadletterqueue.copy.record.enable").value_or(false);
  return out;
}

std::string dead_letter_topic_problem(const config::Values& server, const metadata::MetadataImage& image,
                                      std::int32_t broker_id, std::string_view topic) {
  constexpr std::string_view kAutoCreate = "errors.deadletterqueue.auto.create.topics.enable";
  constexpr std::string_view kPrefix = "errors.deadletterqueue.topic.name.prefix";
  constexpr std::string_view kEnable = "errors.deadletterqueue.group.enable";
  bool auto_creates = server.get_bool(kAutoCreate);
  std::string prefix = server.find_string(kPrefix).value_or("");
  for (const std::string& resource : {std::string(), std::to_string(broker_id)}) {
    const ConfigMap& dynamic = image.configs().of(ConfigResourceType::kBroker, resource);
    auto_creates = stored_value<bool>(Table::kServer, dynamic, kAutoCreate).value_or(auto_creates);
    prefix = stored_value<std::string>(Table::kServer, dynamic, kPrefix).value_or(prefix);
  }
  if (topic.starts_with("__")) return "its name begins with __";
  if (!topic.starts_with(prefix)) return fmt::format("its name does not begin with {}, {}", kPrefix, prefix);
  if (image.topics().find(topic) == nullptr) {
    return auto_creates ? "" : fmt::format("it does not exist, and {} is false", kAutoCreate);
  }
  const ConfigMap& stored = image.configs().of(ConfigResourceType::kTopic, topic);
  const bool is_enabled = stored_value<bool>(Table::kTopic, stored, kEnable).value_or(false);
  return is_enabled ? "" : fmt::format("it does not have {}=true", kEnable);
}

}  // namespace dohle::broker
