#include "groups/group_metadata.h"

#include <algorithm>

#include <base/ascii.h>
#include <broker/config/value.h>

namespace dohle::broker {
namespace {

coordinator::GroupTopic to_group_topic(const metadata::TopicImage& topic) {
  return {topic.id.uuid, topic.name, static_cast<std::int32_t>(topic.partitions.size())};
}

std::optional<std::int64_t> number_of(const metadata::ConfigMap& settings, std::string_view name) {
  const auto at = settings.find(name);
  if (at == settings.end()) return std::nullopt;
  std::string_view text = config::trim(at->second);
  if (text.starts_with('+')) text.remove_prefix(1);
  return parse_number<std::int64_t>(text);
}

std::optional<std::int32_t> number_within(const metadata::ConfigMap& settings, std::string_view name,
                                          const coordinator::Bounds& bounds) {
  const auto value = number_of(settings, name);
  if (!value) return std::nullopt;
  return static_cast<std::int32_t>(std::clamp<std::int64_t>(*value, bounds.least, std::max(bounds.least, bounds.most)));
}

}  // namespace

GroupMetadata::GroupMetadata(metadata::ShardMetadata& metadata, const coordinator::GroupConfig& config,
                             const ShardSettings& shard_settings)
    : metadata_(metadata), config_(config), shard_settings_(shard_settings) {
  metadata_.add_listener(this);
}

void GroupMetadata::close() { metadata_.remove_listener(this); }

std::optional<coordinator::GroupTopic> GroupMetadata::find_topic(std::string_view name) const {
  const auto* topic = image().topics().find(name);
  if (topic == nullptr) return std::nullopt;
  return to_group_topic(*topic);
}

std::optional<coordinator::GroupTopic> GroupMetadata::find_topic(const Uuid& id) const {
  const auto* topic = image().topics().find(TopicId{id});
  if (topic == nullptr) return std::nullopt;
  return to_group_topic(*topic);
}

void GroupMetadata::for_each_topic(const std::function<void(std::string_view name)>& visit) const {
  for (const auto& [name, topic] : image().topics().by_name()) visit(name);
}

std::vector<std::string> GroupMetadata::racks(const Uuid& topic, std::int32_t partition) const {
  std::vector<std::string> out;
  const auto* registration = image().topics().find(TopicIdPartition{TopicId{topic}, partition});
  if (registration == nullptr) return out;
  for (const std::int32_t replica : registration->replicas) {
    const auto* broker = image().cluster().broker(replica);
    if (broker != nullptr && broker->rack) out.push_back(*broker->rack);
  }
  return out;
}

std::int64_t GroupMetadata::version() const { return image().last_offset().value(); }

coordinator::GroupOverrides GroupMetadata::overrides(std::string_view group_id) const {
  coordinator::GroupOverrides out = stored_overrides(group_id);
  const auto inherit = [](std::optional<std::int32_t>& own, std::int32_t of_broker) { own = own.value_or(of_broker); };
  inherit(out.consumer_assignment_interval_ms, shard_settings_.consumer_assignment_interval_ms);
  inherit(out.share_assignment_interval_ms, shard_settings_.share_assignment_interval_ms);
  inherit(out.streams_assignment_interval_ms, shard_settings_.streams_assignment_interval_ms);
  return out;
}

coordinator::GroupOverrides GroupMetadata::stored_overrides(std::string_view group_id) const {
  const auto& settings = image().configs().of(metadata::ConfigResourceType::kGroup, group_id);
  if (settings.empty()) return {};
  const auto& consumer = config_.consumer;
  const auto& streams = config_.streams;
  const auto tags = settings.find("streams.rack.aware.assignment.tags");
  return {number_within(settings, "consumer.session.timeout.ms", consumer.session_timeouts),
          number_within(settings, "consumer.heartbeat.interval.ms", consumer.heartbeat_intervals),
          number_within(settings, "consumer.assignment.interval.ms", consumer.assignment_intervals),
          number_within(settings, "streams.session.timeout.ms", streams.session_timeouts),
          number_within(settings, "streams.heartbeat.interval.ms", streams.heartbeat_intervals),
          number_within(settings, "streams.assignment.interval.ms", streams.assignment_intervals),
          number_within(settings, "streams.initial.rebalance.delay.ms", {}),
          number_within(settings, "streams.num.standby.replicas", streams.standby_replica_counts),
          number_within(settings, "streams.task.offset.interval.ms", streams.task_offset_intervals),
          number_of(settings, "streams.acceptable.recovery.lag"),
          tags == settings.end() ? std::nullopt : std::optional(config::split_list(tags->second)),
          number_within(settings, "share.session.timeout.ms", config_.share.session_timeouts),
          number_within(settings, "share.heartbeat.interval.ms", config_.share.heartbeat_intervals),
          number_within(settings, "share.assignment.interval.ms", config_.share.assignment_intervals)};
}

void GroupMetadata::on_metadata_update(const metadata::MetadataUpdate& update) {
  const std::int64_t version = update.image->last_offset().value();
  const auto& topics = update.changes->topics;
  if (!topics.empty() || !update.changes->brokers.empty()) changed_at_ = version;
  const bool created = std::ranges::any_of(
      topics, [&](const auto& topic) { return update.previous->topics().find(topic.first) == nullptr; });
  if (created) created_at_ = version;
}

}  // namespace dohle::broker
