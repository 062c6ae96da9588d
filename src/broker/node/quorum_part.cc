#include "node/quorum_part.h"

#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <broker/config/authorizer_settings.h>
#include <broker/config/controller_settings.h>
#include <broker/config/module_settings.h>
#include <metadata/storage_format.h>
#include <raft/restore.h>
#include <runtime/sync.h>

#include "authentication/node_security.h"

namespace dohle::broker {
namespace {

using std::chrono::milliseconds;

metadata::ControllerConfig controller_config(const config::ServerConfig& server, const std::string& cluster_id) {
  const auto& values = server.values();
  metadata::ControllerConfig out;
  out.node_id = server.node_id();
  out.cluster_id = cluster_id;
  out.broker_session_timeout = milliseconds(values.get_int("broker.session.timeout.ms"));
  out.max_idle_interval = milliseconds(values.get_int("metadata.max.idle.interval.ms"));
  out.leader_imbalance_check = values.get_bool("auto.leader.rebalance.enable")
                                   ? std::chrono::seconds(values.get_long("leader.imbalance.check.interval.seconds"))
                                   : std::chrono::seconds(0);
  out.unclean_election_check = values.get_duration("unclean.leader.election.interval.ms");
  out.mutation_burst = std::chrono::seconds(values.get_int("controller.quota.window.size.seconds")) *
                       values.get_int("controller.quota.window.num");
  out.default_partitions = values.get_int("num.partitions");
  if (server.is_set("default.replication.factor")) {
    out.default_replication_factor = static_cast<std::int16_t>(values.get_int("default.replication.factor"));
  }
  out.unprotected_topics = values.get_list("unprotected.internal.topics");
  out.authorizer = config::authorizer_config(server);
  out.tokens = config::token_config(server);
  out.delete_topic_enable = values.get_bool("delete.topic.enable");
  out.inter_broker_listener = server.inter_broker_listener();
  for (const std::string_view name :
       {"balancer.mode", "balancer.interval.ms", "balancer.throttle.bytes.per.second", "balancer.max.moves.per.broker",
        "balancer.disk.limit.percent", "balancer.tolerance.percent", "balancer.dead.broker.timeout.ms",
        "balancer.restart.wait.ms", "balancer.excluded.topics"}) {
    out.balancer_settings.emplace(name, config::to_text(values.get(name)).value_or(""));
  }
  return out;
}

metadata::SnapshotPolicy snapshot_policy(const config::ServerConfig& server) {
  metadata::SnapshotPolicy out;
  out.max_new_bytes = server.values().get_long("metadata.log.max.record.bytes.between.snapshots");
  out.max_interval = server.values().get_duration("metadata.log.max.snapshot.interval.ms");
  return out;
}

}  // namespace

runtime::Task<Result<std::unique_ptr<QuorumPart>>> QuorumPart::open(runtime::Shards& shards, storage::LogManager& logs,
                                                                    const config::ServerConfig& server,
                                                                    const std::string& cluster_id,
                                                                    const NodeSecurity& security,
                                                                    std::function<void(Error)> fault) {
  std::unique_ptr<QuorumPart> part(new QuorumPart);
  runtime::Shard& shard = shards.at(0);
  auto raft = config::raft_config(server, shard.network().canonical_host_name());
  raft.cluster_id = cluster_id;
  const std::string client_id = fmt::format("node-{}", server.node_id());
  part->fault_ = fault;
  part->self_ = {server.node_id(), logs.metadata_directory().id()};
  part->outbound_ =
      raft::make_network_outbound(shard, fmt::format("raft-{}", server.node_id()),
                                  milliseconds(raft.request_timeout_ms), security.to_controllers());
  DOHLE_CO_ASSIGN(part->raft_, co_await raft::RaftNode::open(std::move(raft), {.shard = shard,
                                                                               .directory = logs.metadata_directory(),
                                                                               .logs = logs.on(0),
                                                                               .outbound = part->outbound_.get()}));
  std::vector<metadata::Publisher::Target> targets;
  for (std::size_t i = 0; i < shards.size(); ++i) {
    part->metadata_.push_back(std::make_unique<metadata::ShardMetadata>());
    targets.push_back({&shards.at(i).executor(), part->metadata_.back().get()});
  }
  part->publisher_ = std::make_unique<metadata::Publisher>(std::move(targets));
  part->snapshots_ = shards.make_io_thread("snapshots");
  part->loader_ = std::make_unique<metadata::MetadataLoader>(shard, *part->raft_, *part->snapshots_, *part->publisher_,
                                                             snapshot_policy(server), std::move(fault));
  if (server.is_controller()) part->planner_ = shards.make_io_thread("planner");
  if (server.is_controller())
    DOHLE_CO_TRY(part->add_controller(shard, logs, server, cluster_id, security.to_brokers()));
  part->broker_watch_ =
      std::make_unique<metadata::BrokerWatch>(metadata::BrokerWatch::Parts{.shard = shard,
                                                                           .metadata = *part->metadata_[0],
                                                                           .controller = part->controller_.get(),
                                                                           .node_id = server.node_id(),
                                                                           .listener = server.inter_broker_listener(),
                                                                           .client_id = client_id,
                                                                           .security = security.to_brokers()});
  part->is_broker_ = server.is_broker();
  for (auto& channel : part->channels_) {
    channel = metadata::make_quorum_channel(
        {.shard = shard, .raft = *part->raft_, .publisher = *part->publisher_, .controller = part->controller_.get()},
        {.client_id = client_id,
         .request_timeout = milliseconds(server.values().get_int("request.timeout.ms")),
         .security = security.to_controllers()});
  }
  co_return part;
}

Result<> QuorumPart::add_controller(runtime::Shard& shard, storage::LogManager& logs,
                                    const config::ServerConfig& server, const std::string& cluster_id,
                                    const transport::ClientSecurityRef& to_brokers) {
  validator_ = config::make_config_validator(server);
  auto settings = controller_config(server, cluster_id);
  settings.broker_security = to_brokers;
  settings.restore_file =
      fmt::format("{}/{}/{}", logs.metadata_directory().path(), raft::kMetadataDirectory, raft::kRestoreFile);
  DOHLE_ASSIGN(settings.fallback_bootstrap_records,
               metadata::read_bootstrap_records(shard.files(), logs.metadata_directory().path()));
  controller_ = std::make_unique<metadata::Controller>(
      std::move(settings), metadata::Controller::Surroundings{shard, *raft_, *loader_, *validator_, planner_.get()});
  raft_->set_health_amendment([this](auto& reports) { controller_->add_demotions(reports); });
  apis_ = std::make_unique<metadata::ControllerApis>(
      cluster_id, metadata::ControllerApis::Surroundings{*controller_, *raft_, *loader_});
  return {};
}

runtime::Task<void> QuorumPart::start() {
  const Offset before = raft_->log_end();
  raft_->register_listener(*loader_);
  raft_->start();
  if (is_broker_) broker_watch_->start();
  if (decides_alone()) runtime::spawn(look_for_other_quorum());
  if (decides_alone() && before > Offset(0)) co_await publisher_->wait_published(before.prev());
}

runtime::Task<void> QuorumPart::look_for_other_quorum() {
  const auto pass = gate_.enter();
  const std::string found = co_await raft_->find_other_quorum();
  if (!found.empty()) fault_({Errc::kInvalidConfig, found});
}

bool QuorumPart::decides_alone() const { return raft_->voters().is_only_voter(self_); }

void QuorumPart::begin_stop() {
  for (const auto& channel : channels_) channel->begin_close();
  if (controller_) controller_->close_broker_calls();
  if (!decides_alone()) raft_->resign(raft_->leader_and_epoch().epoch);
}

runtime::Task<void> QuorumPart::stop() {
  co_await broker_watch_->stop();
  co_await loader_->leave_snapshot();
  co_await raft_->shutdown();
  if (controller_) co_await controller_->close();
  for (const auto& channel : channels_) co_await channel->close();
  co_await outbound_->close();
  co_await gate_.wait_empty();
  raft_->unregister_listener(*loader_);
  co_await loader_->close();
}

}  // namespace dohle::broker
