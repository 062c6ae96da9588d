#include "groups/group_metadata.h"

#include <algorithm>

#include <broker/config/alter.h>

namespace dohle::broker {
namespace {

std::optional<coordinator::GroupTopic> to_group_topic(const metadata::TopicImage* topic) {
  if (topic == nullptr) return std::nullopt;
  return coordinator::GroupTopic{topic->id.uuid, topic->name, static_cast<std::int32_t>(topic->partitions.size())};
}

}  // namespace

GroupMetadata::GroupMetadata(metadata::ShardMetadata& metadata, const config::Values& server,
                             const ShardSettings& shard_settings, const TopicHistory& history)
    : metadata_(metadata), server_(server), shard_settings_(shard_settings), history_(history) {
  metadata_.add_listener(this);
}

void GroupMetadata::close() { metadata_.remove_listener(this); }

std::optional<coordinator::GroupTopic> GroupMetadata::find_topic(std::string_view name) const {
  return to_group_topic(image().topics().find(name));
}

std::optional<coordinator::GroupTopic> GroupMetadata::find_topic(const Uuid& id) const {
  return to_group_topic(image().topics().find(TopicId{id}));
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
  const auto bounded = [&](std::string_view name) { return config::bounded_group_value(server_, settings, name); };
  const auto tags = settings.find("streams.rack.aware.assignment.tags");
  return {bounded("consumer.session.timeout.ms"),
          bounded("consumer.heartbeat.interval.ms"),
          bounded("consumer.assignment.interval.ms"),
          bounded("streams.session.timeout.ms"),
          bounded("streams.heartbeat.interval.ms"),
          bounded("streams.assignment.interval.ms"),
          bounded("streams.initial.rebalance.delay.ms"),
          bounded("streams.num.standby.replicas"),
          bounded("streams.task.offset.interval.ms"),
          config::stored_value<std::int64_t>(config::Table::kGroup, settings, "streams.acceptable.recovery.lag"),
          tags == settings.end() ? std::nullopt : std::optional(config::split_list(tags->second)),
          bounded("share.session.timeout.ms"),
          bounded("share.heartbeat.interval.ms"),
          bounded("share.assignment.interval.ms")};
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
