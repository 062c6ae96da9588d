#include "node/partition_services.h"

#include <broker/config/module_settings.h>
#include <storage/log_manager.h>

#include "clients/client_table.h"
#include "dispatch/handler_table.h"
#include "remote/shard_tiering.h"

namespace dohle::broker {

PartitionServices::PartitionServices(std::size_t index, const Parts& parts)
    : services_(parts.services),
      here_(parts.shards.at(index), parts.broker, parts.metadata, parts.broker.logs().on(index),
            handler_table().size()),
      authorizer_(parts.broker.settings().authorizer, {.acls = [this] { return &here_.image()->security().acls; },
                                                       .now_ms = [this] { return here_.shard().clock().now().ms(); }}),
      fetch_sessions_(parts.fetch_session_slots, index, parts.broker.shard_count(), here_.shard().random()),
      resting_partitions_(here_, services_.all<RestingPartitions>(), services_.all<FetchSessions>()),
      topic_creator_(parts.broker.controller(), parts.topic_shape, parts.broker.settings().request_timeout_ms,
                     parts.broker.audit_log()),
      producer_ids_(parts.broker),
      schema_validation_(here_, parts.shards, parts.make_record_validator),
      client_quotas_(here_.shard(), parts.shards.at(0), parts.broker.meters(), parts.broker.settings().quota_window),
      clients_(std::make_unique<ClientTable>(ClientTable::kBrokerBytes / parts.broker.shard_count(),
                                             here_.shard().clock().now().ms())),
      replicas_(here_, services_.all<replication::ReplicaHealth>(),
                {.log_config = parts.log_config,
                 .before_update = [this](const auto& update) { client_quotas_.on_metadata_update(update); },
                 .on_topic_deleted = [this](const TopicId& topic) { here_.metrics().forget(topic); },
                 .wake_followers = [this] { wake_followers(); },
                 .last_unclean_epoch = parts.last_unclean_epoch}),
      dispatcher_(here_, services_),
      dynamic_config_(parts.broker.config(), parts.metadata,
                      [this](const config::ServerConfig& server) { apply_settings(server); }) {
  authorizer_.set_audit_log(parts.broker.audit_log());
  fetch_sessions_.set_watcher(&resting_partitions_);
  parts.broker.set_shard(index, here_);
  services_.add(index, authorizer_, fetch_sessions_, resting_partitions_, topic_creator_, producer_ids_, slow_appends_,
                schema_validation_, client_quotas_, *clients_, replicas_.replicator(), replicas_.directory_mover());
  if (parts.tiered_storage == nullptr) return;
  tiering_ = std::make_unique<ShardTiering>(here_, *parts.tiered_storage, topic_creator_);
  replicas_.add_leadership_listener(tiering_.get());
  services_.add(index, *tiering_);
}

PartitionServices::~PartitionServices() = default;

void PartitionServices::start() {
  replicas_.start();
  if (tiering_) tiering_->start();
}

void PartitionServices::apply_settings(const config::ServerConfig& server) {
  const config::Values& values = server.values();
  here_.set_settings({.verify_transactions = values.get_bool("transaction.partition.verification.enable"),
                      .consumer_assignment_interval_ms = values.get_int("group.consumer.assignment.interval.ms"),
                      .share_assignment_interval_ms = values.get_int("group.share.assignment.interval.ms"),
                      .streams_assignment_interval_ms = values.get_int("group.streams.assignment.interval.ms")});
  here_.broker().logs().on(here_.index()).set_cleaner_config(config::cleaner_config(server));
  replicas_.replicator().set_starts_after_uploads(values.get_bool("follower.fetch.last.tiered.offset.enable"));
}

void PartitionServices::wake_followers() {
  for (std::size_t i = 0; i < here_.broker().shard_count(); ++i) {
    auto& sessions = services_.get<FetchSessions>(i);
    here_.broker().at(i).shard().executor().post([&sessions] { sessions.call_followers(); });
  }
}

runtime::Task<void> PartitionServices::close() {
  dynamic_config_.close();
  co_await schema_validation_.close();
  if (tiering_) co_await tiering_->stop();
  co_await replicas_.stop();
  co_await topic_creator_.close();
  co_await here_.leadership_check().close();
  co_await replicas_.drain();
  resting_partitions_.close();
  co_await replicas_.close();
}

}  // namespace dohle::broker
