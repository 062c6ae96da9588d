#include "node/broker_part.h"

#include <chrono>
#include <functional>
#include <set>
#include <utility>

#include <base/backoff.h>
#include <base/log.h>
#include <base/topic_name.h>
#include <metadata/state_topics.h>
#include <broker/config/module_settings.h>
#include <broker/config/stored_settings.h>
#include <runtime/start_all.h>
#include <tiering/remote_segment.h>

#include "dispatch/handler_table.h"
#include "node/request_settings.h"

namespace dohle::broker {
namespace {

// Whether the groups are loaded is looked at after this time, then after twice as long, and so on.
constexpr std::chrono::milliseconds kFirstLook{20};
constexpr int kMaxLooks = 12;

}  // namespace

BrokerPart::BrokerPart(Parts parts)
    : parts_(std::move(parts)),
      node_config_(parts_.config),
      broker_(node_config_, parts_.cluster_id, request_settings(parts_.config, parts_.options), parts_.shards.size()),
      services_(parts_.shards.size(), limit_versions(announced_apis(), parts_.options.max_api_versions)),
      locals_(parts_.shards.size()) {
  broker_.set_controller(parts_.quorum.channel());
  broker_.set_broker_watch(parts_.quorum.broker_watch());
  broker_.set_logs(parts_.logs);
  const auto& values = parts_.config.values();
  const std::chrono::seconds window(values.get_int("replication.quota.window.size.seconds"));
  broker_.quotas().leader.set_window(window);
  broker_.quotas().follower.set_window(window);
  broker_.quotas().directories.set_window(
      std::chrono::seconds(values.get_int("alter.log.dirs.replication.quota.window.size.seconds")));
}

// Its own settings over the cluster's and this broker's dynamic ones.
storage::LogConfig BrokerPart::log_config_for(const metadata::MetadataImage& image, const std::string& topic) const {
  using metadata::ConfigResourceType;
  const auto& cluster = image.configs().of(ConfigResourceType::kBroker, "");
  const auto& broker = image.configs().of(ConfigResourceType::kBroker, std::to_string(parts_.config.node_id()));
  const auto overrides = metadata::with_safe_cleanup(topic, image.configs().of(ConfigResourceType::kTopic, topic));
  const auto values = node_config_.topic_under(cluster, broker, overrides);
  if (!values) log::error("broker", "Topic {} keeps the defaults, without cleanup: {}", topic, values.error().message);
  storage::LogConfig out = values ? config::log_config(*values) : config::log_config(*node_config_.topic({}));
  if (!values) out.cleanup_delete = out.cleanup_compact = false;
  out.segment_bytes = config::legacy_segment_bytes(image, parts_.config.node_id(), topic).value_or(out.segment_bytes);
  if (is_internal_topic(topic) || topic == tiering::kMetadataTopic) out.tiering.enabled = false;
  // The policy may come from a dynamic default. A tombstone must not be removed while older values are remote.
  if (out.tiering.enabled) out.cleanup_compact = false;
  out.producer_id_expiration_ms =
      std::get<std::int32_t>(node_config_.value_under(cluster, broker, "producer.id.expiration.ms"));
  out.max_dirty_ms = parts_.config.values().get_long("log.cleaner.max.dirty.ms");
  out.segment_reuse_max_ms = parts_.config.values().get_int("log.segment.reuse.max.ms");
  return out;
}

runtime::Task<void> BrokerPart::on_all_shards(runtime::Task<runtime::Unit> (BrokerPart::*work)(std::size_t)) {
  std::vector<runtime::Task<runtime::Unit>> tasks;
  for (std::size_t i = 0; i < locals_.size(); ++i) {
    tasks.push_back(runtime::submit_to(parts_.shards.at(i), [this, work, i] { return (this->*work)(i); }));
  }
  co_await runtime::start_all(std::move(tasks));
}

runtime::Task<void> BrokerPart::build() { return on_all_shards(&BrokerPart::build_on); }

runtime::Task<runtime::Unit> BrokerPart::build_on(std::size_t index) {
  Local& local = locals_[index];
  const auto session_slots =
      static_cast<std::size_t>(parts_.config.values().get_int("max.incremental.fetch.session.cache.slots"));
  const PartitionServices::Parts parts{
      .shards = parts_.shards,
      .broker = broker_,
      .services = services_,
      .metadata = parts_.quorum.metadata(index),
      .fetch_session_slots = (session_slots + locals_.size() - 1) / locals_.size(),
      .log_config = [this](const metadata::MetadataImage& image,
                           const std::string& topic) { return log_config_for(image, topic); },
      .topic_shape = [this](std::string_view topic) { return topic_shape(parts_.config, topic); },
      .tiered_storage = parts_.tiered_storage,
      .make_record_validator = parts_.options.make_record_validator,
      // Unlike the replicas, the groups follow the metadata while it is replayed at startup.
      .last_unclean_epoch = [&local](const TopicIdPartition& id) {
        const auto truncation = local.groups->metadata_view().truncation(id);
        return truncation ? LeaderEpoch(truncation->leader_epoch) : kNoLeaderEpoch;
      }};
  local.partitions = std::make_unique<PartitionServices>(index, parts);
  BrokerShard& here = local.partitions->shard();
  const auto& share_coordinators = services_.all<ShardShareCoordinator>();
  local.share_state =
      std::make_unique<ShareStateClient>(here, services_.get<AutoTopicCreator>(index), share_coordinators);
  local.groups = std::make_unique<ShardGroups>(here, parts_.shards, services_.all<coordinator::GroupCoordinator>(),
                                               *local.share_state, parts.metadata, config::group_config(parts_.config));
  local.share_coordinator = std::make_unique<ShardShareCoordinator>(
      here, share_coordinators, local.groups->metadata_view(), config::share_coordinator_config(parts_.config),
      std::bind_front(&EndOffsets::look_up_epoch_start, &local.groups->end_offsets()));
  local.transactions = std::make_unique<ShardTransactions>(
      here, parts_.shards, services_.all<coordinator::TransactionCoordinator>(), services_.get<ProducerIds>(index),
      services_.all<coordinator::GroupCoordinator>(), config::transaction_config(parts_.config));
  local.shares =
      std::make_unique<ShardShares>(here, services_.all<ShardShares>(), *local.share_state,
                                    services_.get<security::Authorizer>(index), services_.all<SlowAppends>(),
                                    services_.all<SchemaValidation>());
  services_.add(index, *local.share_state, *local.groups, local.groups->coordinator(), *local.share_coordinator,
                *local.transactions, local.transactions->coordinator(), *local.shares);
  replication::ReplicaManager& replicas = local.partitions->replicas();
  replicas.add_leadership_listener(local.groups.get());
  replicas.add_leadership_listener(local.share_coordinator.get());
  replicas.add_leadership_listener(local.transactions.get());
  replicas.add_leadership_listener(local.shares.get());
  co_return runtime::Unit{};
}

runtime::Task<void> BrokerPart::follow_metadata() { return on_all_shards(&BrokerPart::follow_on); }

runtime::Task<runtime::Unit> BrokerPart::follow_on(std::size_t index) {
  locals_[index].partitions->start();
  return settle_on(index);
}

runtime::Task<void> BrokerPart::settled() { return on_all_shards(&BrokerPart::settle_on); }

runtime::Task<runtime::Unit> BrokerPart::settle_on(std::size_t index) {
  co_await locals_[index].partitions->shard().settled();
  co_return runtime::Unit{};
}

runtime::Task<void> BrokerPart::open_for_requests() {
  runtime::spawn(tell_groups(gate_.enter()));
  return on_all_shards(&BrokerPart::open_on);
}

// Without the groups, which cost more to count, when only the partitions are asked for.
BrokerPart::GroupCounts BrokerPart::add_groups_on(std::size_t index, bool partitions_alone, GroupCounts out) {
  const metadata::ImageRef image = parts_.quorum.metadata(index).image();
  const auto* topic = image->topics().find(kConsumerOffsetsTopic);
  if (topic == nullptr) return out;
  const coordinator::GroupCoordinator& coordinator = locals_[index].groups->coordinator();
  std::set<std::string> groups;
  for (const auto& [partition, registration] : topic->partitions) {
    if (broker_.shard_of({topic->id, partition}) != index || !coordinator.is_active(partition)) continue;
    ++out.partitions;
    if (partitions_alone) continue;
    for (const auto& committed : coordinator.committed_positions(partition)) {
      groups.insert(committed.group);
      ++out.offsets;
    }
  }
  out.groups += groups.size();
  return out;
}

runtime::Task<BrokerPart::GroupCounts> BrokerPart::groups_everywhere(bool partitions_alone) {
  GroupCounts all;
  for (std::size_t i = 0; i < locals_.size(); ++i) {
    all = co_await runtime::submit_to(parts_.shards.at(i), [&] { return add_groups_on(i, partitions_alone, all); });
  }
  co_return all;
}

runtime::Task<void> BrokerPart::tell_groups(runtime::Gate::Pass /*pass*/) {
  const metadata::ImageRef image = parts_.quorum.metadata(0).image();
  const auto* topic = image->topics().find(kConsumerOffsetsTopic);
  if (topic == nullptr) co_return;
  std::size_t led = 0;
  for (const auto& [partition, registration] : topic->partitions) {
    if (registration->leader == parts_.config.node_id()) ++led;
  }
  // One that cannot be loaded is not waited for for ever.
  for (int looks = 0; looks < kMaxLooks; ++looks) {
    if ((co_await groups_everywhere(true)).partitions >= led) break;
    const auto pause = exponential_backoff(kFirstLook, std::chrono::milliseconds::max(), looks);
    if (!co_await runtime::sleep_for(pause, &stopping_)) co_return;
  }
  const GroupCounts all = co_await groups_everywhere(false);
  if (all.groups == 0) co_return;
  log::info("coordinator", "Loaded {} groups with {} committed offsets from {} partitions of __consumer_offsets.",
            all.groups, all.offsets, all.partitions);
}

runtime::Task<runtime::Unit> BrokerPart::open_on(std::size_t index) {
  locals_[index].partitions->dispatcher().open();
  co_return runtime::Unit{};
}

void BrokerPart::directory_failed(const std::string& path, const Error& error) {
  for (std::size_t i = 0; i < locals_.size(); ++i) {
    parts_.shards.at(i).executor().post(
        [this, i, path, error] { locals_[i].partitions->replicas().on_directory_failed(path, error); });
  }
}

void BrokerPart::directory_stalled() {
  for (std::size_t i = 0; i < locals_.size(); ++i) {
    parts_.shards.at(i).executor().post([this, i] { locals_[i].partitions->replicas().health().on_disk_stalled(); });
  }
}

void BrokerPart::set_demotions(const replication::DemotionView& view) {
  for (std::size_t i = 0; i < locals_.size(); ++i) {
    parts_.shards.at(i).executor().post(
        [this, i, view] { locals_[i].partitions->replicas().replicator().pace_watch().update(view); });
  }
}

const metadata::Demotions& BrokerPart::demotions() {
  return locals_[0].partitions->replicas().replicator().pace_watch().pace().demotions();
}

runtime::Task<void> BrokerPart::stop() {
  stopping_.stop();
  co_await on_all_shards(&BrokerPart::stop_on);
  co_await gate_.wait_empty();
}

runtime::Task<runtime::Unit> BrokerPart::stop_on(std::size_t index) {
  if (!locals_[index].partitions) co_return runtime::Unit{};  // the start never came that far
  locals_[index].partitions->dispatcher().close();
  co_await locals_[index].share_coordinator->stop();
  co_await locals_[index].share_state->stop();
  co_await locals_[index].transactions->stop();
  co_await locals_[index].shares->stop();
  co_await locals_[index].groups->stop();
  co_await locals_[index].partitions->close();
  co_await locals_[index].transactions->close();
  co_await locals_[index].shares->close();
  co_return runtime::Unit{};
}

}  // namespace dohle::broker
