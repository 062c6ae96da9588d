#include "replica_world.h"

#include <algorithm>

#include <base/check.h>
#include <broker/config/module_settings.h>
#include <metadata/controller_channel.h>
#include <metadata/features.h>
#include <protocol/messages/add_raft_voter_request.h>
#include <protocol/messages/allocate_producer_ids_request.h>
#include <protocol/messages/alter_client_quotas_request.h>
#include <protocol/messages/alter_configs_request.h>
#include <protocol/messages/alter_partition_reassignments_request.h>
#include <protocol/messages/alter_partition_request.h>
#include <protocol/messages/alter_user_scram_credentials_request.h>
#include <protocol/messages/assign_replicas_to_dirs_request.h>
#include <protocol/messages/broker_heartbeat_request.h>
#include <protocol/messages/broker_registration_request.h>
#include <protocol/messages/controller_registration_request.h>
#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/create_delegation_token_request.h>
#include <protocol/messages/create_partitions_request.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/delete_acls_request.h>
#include <protocol/messages/delete_topics_request.h>
#include <protocol/messages/describe_quorum_request.h>
#include <protocol/messages/elect_leaders_request.h>
#include <protocol/messages/expire_delegation_token_request.h>
#include <protocol/messages/feature_level_record.h>
#include <protocol/messages/fetch_response.h>
#include <protocol/messages/incremental_alter_configs_request.h>
#include <protocol/messages/list_partition_reassignments_request.h>
#include <protocol/messages/produce_response.h>
#include <protocol/messages/remove_raft_voter_request.h>
#include <protocol/messages/renew_delegation_token_request.h>
#include <protocol/messages/unregister_broker_request.h>
#include <protocol/messages/unregister_controller_request.h>
#include <protocol/messages/update_features_request.h>
#include <records/batch.h>
#include <records/builder.h>
#include <records/reader.h>
#include <storage/log_manager.h>
#include <transport/server.h>

#include "dispatch/handler_table.h"
#include "node/partition_services.h"
#include "remote/tiered_storage.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr std::uint16_t kPort = 9092;
constexpr const char* kCluster = "4L6g3nShT-eMCtK--X86sw";
constexpr std::int16_t kChangeVersion = 2;
constexpr std::int16_t kMetadataLevel = 25;  // 4.0-IV3

std::string address_of(std::int32_t broker) { return "broker-" + std::to_string(broker); }

std::string first_value(const records::BatchView& batch) {
  std::string out;
  const auto read = records::for_each(batch, [&out](const records::RecordView& record) {
    if (record.value) out = as_text(*record.value);
    return Result<>{};
  });
  DOHLE_CHECK(read.has_value());
  return out;
}

}  // namespace

// Answers AlterPartition and AssignReplicasToDirs as Kafka's controller does, and nothing else.
class ReplicaWorld::Channel final : public metadata::ControllerChannel {
 public:
  Channel(ReplicaWorld& world, std::int32_t broker) : world_(world), broker_(broker) {}

#define DOHLE_X(name)                                                                              \
  Task<Result<protocol::name##Response>> send(const protocol::name##Request& request,              \
                                              metadata::ControllerRequestContext) override {       \
    co_await runtime::sleep_for(std::chrono::milliseconds(1));                                     \
    if (world_.member(broker_).cut) co_return fail(Errc::kTimedOut, "the controller is far away"); \
    co_return answer(request);                                                                     \
  }
  DOHLE_CONTROLLER_MESSAGES(DOHLE_X)
#undef DOHLE_X

 private:
  template <typename Request>
  typename Request::Response answer(const Request& /*request*/) {
    return {};
  }
  protocol::AlterPartitionResponse answer(const protocol::AlterPartitionRequest& request) {
    protocol::AlterPartitionResponse out;
    for (const auto& topic : request.topics) {
      auto& result = out.topics.emplace_back();
      result.topic_id = topic.topic_id;
      for (const auto& asked : topic.partitions) {
        auto& row = result.partitions.emplace_back();
        row.partition_index = asked.partition_index;
        const ErrorCode error = decide({topic.topic_id}, asked);
        row.error_code = number(error);
        const auto* now = world_.image_->topics().find(TopicIdPartition{{topic.topic_id}, asked.partition_index});
        if (error != ErrorCode::kNone) continue;
        row.leader_id = now->leader;
        row.leader_epoch = now->leader_epoch;
        row.isr = now->isr;
        row.partition_epoch = now->partition_epoch;
      }
    }
    return out;
  }
  protocol::AssignReplicasToDirsResponse answer(const protocol::AssignReplicasToDirsRequest& request) {
    for (const auto& directory : request.directories) {
      for (const auto& topic : directory.topics) {
        const auto* known = world_.image_->topics().find(TopicId{topic.topic_id});
        if (known != nullptr && known->find(0)->is_replica(broker_)) assign(known->name, directory.id);
      }
    }
    return {};
  }
  void assign(const std::string& topic, const Uuid& directory) {
    const metadata::PartitionRegistration now = world_.partition(topic);
    const bool is_lost = directory == metadata::kDirectoryLost;
    auto isr = now.isr;
    if (is_lost && isr.size() > 1) std::erase(isr, broker_);
    const auto may_lead = [&](std::int32_t id) {
      return !(is_lost && id == broker_) && now.directory(id) != metadata::kDirectoryLost &&
             world_.image_->cluster().is_active(id);
    };
    world_.change(topic, [&](auto& record) {
      record.directories = now.directories;
      record.directories->at(
          static_cast<std::size_t>(std::ranges::find(now.replicas, broker_) - now.replicas.begin())) = directory;
      record.isr = isr;
      if (now.has_leader() && !(is_lost && now.leader == broker_)) return;
      const auto next = std::ranges::find_if(isr, may_lead);
      record.leader = next == isr.end() ? metadata::kNoLeader : *next;
    });
  }
  ErrorCode decide(const TopicId& topic, const protocol::AlterPartitionRequest::PartitionData& asked) {
    const auto* now = world_.image_->topics().find(TopicIdPartition{topic, asked.partition_index});
    if (now == nullptr) return ErrorCode::kUnknownTopicId;
    if (asked.leader_epoch < now->leader_epoch) return ErrorCode::kFencedLeaderEpoch;
    if (asked.partition_epoch < now->partition_epoch) return ErrorCode::kInvalidUpdateVersion;
    std::vector<std::int32_t> isr;
    for (const auto& replica : asked.new_isr_with_epochs) {
      const auto* broker = world_.image_->cluster().broker(replica.broker_id);
      const bool is_known = replica.broker_epoch == -1 || replica.broker_epoch == broker->epoch;
      if (!broker->is_active() || !is_known) return ErrorCode::kIneligibleReplica;
      isr.push_back(replica.broker_id);
    }
    world_.change(world_.image_->topics().find(topic)->name, [&isr](auto& record) { record.isr = std::move(isr); });
    return ErrorCode::kNone;
  }

  ReplicaWorld& world_;
  std::int32_t broker_;
};

// All that a broker's process has made, in that order.
struct ReplicaWorld::Process {
  runtime::MemoryShards* shards = nullptr;
  config::NodeConfig config;
  std::unique_ptr<Channel> controller;
  std::unique_ptr<storage::LogManager> logs;
  std::unique_ptr<Broker> broker;
  std::unique_ptr<TieredStorage> tiered_storage;
  std::vector<std::unique_ptr<metadata::ShardMetadata>> metadata;
  std::unique_ptr<ServiceTable> services;
  std::vector<std::unique_ptr<PartitionServices>> parts;
  std::unique_ptr<transport::Server> server;
};

ReplicaWorld::ReplicaWorld(std::size_t brokers, std::size_t shards, config::TextMap overrides, std::uint64_t seed)
    : overrides_(std::move(overrides)),
      shards_(shards),
      world_(seed),
      client_files_(world_.clock()),
      client_(world_, {.machine = "client", .shards = 1, .clock = nullptr, .files = &client_files_}),
      image_(metadata::MetadataImage::empty()) {
  protocol::FeatureLevelRecord version;
  version.name = metadata::kMetadataVersionFeature;
  version.feature_level = kMetadataLevel;
  write(version, 0);
  members_.resize(brokers);
  for (std::size_t i = 0; i < brokers; ++i) {
    const auto id = static_cast<std::int32_t>(i + 1);
    members_[i].machine = std::make_unique<sim::Machine>(world_, address_of(id));
    start(id);
  }
}

ReplicaWorld::~ReplicaWorld() {
  for (Member& each : members_) {
    if (each.connection) client_.run(0, [&each] { return each.connection->close(); });
    const auto scope = client_.enter(0);
    each.connection.reset();
  }
  for (Member& each : members_) {
    if (!each.process) continue;
    each.machine->process().run(0, [&each] { return close(each.process.get()); });
    for (std::size_t i = 0; i < shards_; ++i) {
      const auto scope = each.machine->process().enter(i);
      each.process->parts[i].reset();
    }
    const auto scope = each.machine->process().enter(0);
    each.process.reset();
  }
  const auto scope = client_.enter(0);
  kept_.clear();
  sent_.clear();
}

config::NodeConfig ReplicaWorld::config_of(std::int32_t broker) const {
  config::TextMap properties = overrides_;
  properties["node.id"] = std::to_string(broker);
  properties["process.roles"] = "broker";
  properties["controller.listener.names"] = "CONTROLLER";
  properties["controller.quorum.bootstrap.servers"] = "127.0.0.1:9093";
  properties["listeners"] = "PLAINTEXT://" + address_of(broker) + ":" + std::to_string(kPort);
  properties.try_emplace("log.dirs", "/data");
  auto config = config::ServerConfig::from(std::move(properties));
  if (!config) fprintf(stderr, "settings: %s\n", config.error().message.c_str());
  DOHLE_CHECK(config.has_value());
  return config::NodeConfig(std::move(*config));
}

void ReplicaWorld::start(std::int32_t id) {
  Member& one = member(id);
  runtime::MemoryShards& shards = one.machine->start_process(shards_);
  one.process = std::make_shared<Process>(Process{.shards = &shards, .config = config_of(id)});
  Process& process = *one.process;
  process.controller = std::make_unique<Channel>(*this, id);
  {
    const auto scope = shards.enter(0);
    const auto make_store = [this](runtime::Shard& shard) {
      return objects::make_memory_store(bucket_, shard.clock());
    };
    const config::ServerConfig& server = process.config.from_file();
    const TieredStorage::Memory memory{.cache_bytes = config::remote_cache_bytes(server, 0)};
    process.tiered_storage = TieredStorage::open(shards, server, memory, make_store).value();
  }
  const auto opened = shards.run(0, [this, &process, id] { return open(&process, id, image_); });
  if (!opened) fprintf(stderr, "start: %s\n", opened.error().message.c_str());
  DOHLE_CHECK(opened.has_value());

  protocol::RegisterBrokerRecord record;
  record.broker_id = id;
  record.incarnation_id = world_.random().uuid();
  record.broker_epoch = image_->last_offset().next().value();
  record.fenced = false;
  record.rack = Text(std::string(1, static_cast<char>('a' + id - 1)));
  for (const auto& directory : process.logs->directories()) record.log_dirs.push_back(directory->id());
  auto& endpoint = record.end_points.emplace_back();
  endpoint.name = "PLAINTEXT";
  endpoint.host = address_of(id);
  endpoint.port = kPort;
  process.broker->set_epoch(record.broker_epoch);
  one.unheard.clear();
  tell(process, {metadata::MetadataImage::empty(), image_,
                 std::make_shared<metadata::MetadataChanges>(compare(*metadata::MetadataImage::empty(), *image_))});
  write(record, 3);
  commit();
  for (std::size_t i = 0; i < shards_; ++i) {
    shards.at(i).executor().post([&process, i] {
      process.parts[i]->start();
      process.parts[i]->dispatcher().open();
    });
  }
  world_.run_until_idle();
}

Task<Result<>> ReplicaWorld::open(Process* process, std::int32_t id, metadata::ImageRef image) {
  runtime::MemoryShards& shards = *process->shards;
  auto manager = config::log_manager_config(process->config.from_file());
  manager.shard_of = [count = shards.size()](const TopicIdPartition& at) { return Broker::shard_of(at, count); };
  manager.journal_bytes = 256U << 10U;
  DOHLE_CO_ASSIGN(process->logs, storage::LogManager::open(shards, std::move(manager)));
  DOHLE_CO_TRY(process->logs->check_and_complete_meta(kCluster, id));
  storage::LoadOptions load;
  load.config_for = [process, &image](const std::string& topic) {
    const auto& configs = image->configs().of(metadata::ConfigResourceType::kTopic, topic);
    storage::LogConfig of_broker = config::log_config(*process->config.topic({}));
    of_broker.tiering = config::log_config(*process->config.topic(configs)).tiering;
    return of_broker;
  };
  load.directory_of = [&image, id](const TopicPartition& partition) -> std::optional<Uuid> {
    const metadata::TopicImage* topic = image->topics().find(partition.topic);
    if (topic == nullptr || topic->find(0)->replicas.size() < 2) return std::nullopt;
    return topic->find(0)->directory(id);
  };
  DOHLE_CO_TRY(co_await process->logs->load(std::move(load)));
  process->logs->start();
  process->logs->on_directory_failed([process](storage::LogDirectory& directory, const Error& error) {
    for (std::size_t i = 0; i < process->parts.size(); ++i) {
      process->shards->at(i).executor().post([process, i, path = directory.path(), error] {
        process->parts[i]->replicas().on_directory_failed(path, error);
      });
    }
  });

  RequestSettings settings;
  settings.prefer_near_replicas = config::prefers_near_replicas(process->config.from_file());
  process->broker = std::make_unique<Broker>(process->config, kCluster, settings, shards.size());
  process->broker->session().set_timeout(std::chrono::seconds(9));
  process->broker->set_controller(*process->controller);
  process->broker->set_logs(*process->logs);
  process->services = std::make_unique<ServiceTable>(shards.size(), announced_apis());
  for (std::size_t i = 0; i < shards.size(); ++i) {
    const auto scope = shards.enter(i);
    process->metadata.push_back(std::make_unique<metadata::ShardMetadata>());
    const auto log_config = [process](const metadata::MetadataImage& image, const std::string& topic) {
      const auto& configs = image.configs().of(metadata::ConfigResourceType::kTopic, topic);
      return config::log_config(*process->config.topic(configs));
    };
    const PartitionServices::Parts parts{.shards = shards,
                                         .broker = *process->broker,
                                         .services = *process->services,
                                         .metadata = *process->metadata[i],
                                         .log_config = log_config,
                                         .topic_shape = [](std::string_view) { return InternalTopicShape(); },
                                         .tiered_storage = process->tiered_storage.get()};
    process->parts.push_back(std::make_unique<PartitionServices>(i, parts));
  }
  process->server = std::make_unique<transport::Server>(
      shards, [process](std::size_t shard) -> transport::RequestSink& { return process->parts[shard]->dispatcher(); },
      transport::ServerOptions{});
  DOHLE_CO_TRY(process->server->listen({.name = "PLAINTEXT", .bind = {address_of(id), kPort}}));
  co_return Result<>{};
}

Task<runtime::Unit> ReplicaWorld::close(Process* process) {
  process->server->stop_accepting();
  for (std::size_t i = 0; i < process->parts.size(); ++i) {
    static_cast<void>(co_await runtime::submit_to(process->shards->at(i), [process, i]() -> Task<runtime::Unit> {
      process->parts[i]->dispatcher().close();
      co_await process->parts[i]->close();
      co_return runtime::Unit{};
    }));
  }
  co_await process->server->stop();
  DOHLE_CHECK((co_await process->logs->shutdown(-1)).has_value());
  co_return runtime::Unit{};
}

void ReplicaWorld::stop(std::int32_t id, runtime::CrashLoss loss) {
  Member& one = member(id);
  if (one.connection) {
    client_.run(0, [&one] { return one.connection->close(); });
    const auto scope = client_.enter(0);
    one.connection.reset();
  }
  one.machine->power_off(loss, true, std::exchange(one.process, nullptr));
}

void ReplicaWorld::tell(Process& process, const metadata::MetadataUpdate& update) {
  for (std::size_t i = 0; i < process.metadata.size(); ++i) {
    process.shards->at(i).executor().post([&process, i, update] { process.metadata[i]->accept(update); });
  }
}

void ReplicaWorld::commit() {
  metadata::MetadataDelta delta(image_);
  for (const auto& record : std::exchange(records_, {})) {
    const auto replayed = delta.replay(record);
    if (!replayed) fprintf(stderr, "metadata: %s\n", replayed.error().message.c_str());
    DOHLE_CHECK(replayed.has_value());
  }
  metadata::MetadataUpdate update{.previous = image_, .image = nullptr, .changes = nullptr};
  image_ = delta.apply({.last_offset = image_->last_offset().next(), .last_epoch = LeaderEpoch(1)});
  update.image = image_;
  update.changes = std::make_shared<metadata::MetadataChanges>(delta.changes());
  for (Member& each : members_) {
    if (!each.process || each.process->metadata.empty()) continue;
    if (each.cut) {
      each.unheard.push_back(update);
    } else {
      tell(*each.process, update);
    }
  }
}

void ReplicaWorld::cut_off(std::int32_t broker, bool cut) {
  Member& one = member(broker);
  one.cut = cut;
  if (cut) return;
  for (const auto& update : std::exchange(one.unheard, {})) tell(*one.process, update);
}

void ReplicaWorld::create_topic(const std::string& name, const std::vector<std::int32_t>& replicas,
                                const std::map<std::string, std::string>& configs) {
  protocol::TopicRecord topic;
  topic.name = name;
  topic.topic_id = world_.random().uuid();
  write(topic, 0);
  protocol::PartitionRecord partition;
  partition.partition_id = 0;
  partition.topic_id = topic.topic_id;
  partition.replicas = replicas;
  partition.isr = replicas;
  partition.leader = replicas.front();
  partition.leader_epoch = 0;
  partition.partition_epoch = 0;
  partition.directories.assign(replicas.size(), metadata::kDirectoryUnassigned);
  write(partition, 1);
  for (const auto& [key, value] : configs) write_config(metadata::ConfigResourceType::kTopic, name, key, value);
  commit();
  world_.run_until_idle();
}

void ReplicaWorld::write_config(metadata::ConfigResourceType type, const std::string& resource, const std::string& name,
                                const std::string& value) {
  protocol::ConfigRecord config;
  config.resource_type = static_cast<std::int8_t>(type);
  config.resource_name = resource;
  config.name = name;
  config.value = Text(value);
  write(config, 0);
}

void ReplicaWorld::configure_brokers(const std::string& name, const std::string& value) {
  write_config(metadata::ConfigResourceType::kBroker, "", name, value);
  commit();
  world_.run_until_idle();
}

const metadata::PartitionRegistration& ReplicaWorld::partition(const std::string& topic) const {
  return *image_->topics().find(topic, 0);
}

void ReplicaWorld::change(const std::string& topic, const std::function<void(protocol::PartitionChangeRecord&)>& edit) {
  protocol::PartitionChangeRecord record;
  record.partition_id = 0;
  record.topic_id = image_->topics().find(topic)->id.uuid;
  edit(record);
  write(record, kChangeVersion);
  commit();
}

void ReplicaWorld::elect(const std::string& topic, std::int32_t leader) {
  change(topic, [leader](auto& record) { record.leader = leader; });
  world_.run_until_idle();
}

void ReplicaWorld::elect_uncleanly(const std::string& topic, std::int32_t leader) {
  change(topic, [leader](auto& record) {
    record.leader = leader;
    record.isr = std::vector{leader};
  });
  world_.run_until_idle();
}

void ReplicaWorld::configure_topic(const std::string& topic, const std::map<std::string, std::string>& configs) {
  for (const auto& [key, value] : configs) write_config(metadata::ConfigResourceType::kTopic, topic, key, value);
  commit();
  world_.run_until_idle();
}

void ReplicaWorld::delete_topic(const std::string& topic) {
  protocol::RemoveTopicRecord record;
  record.topic_id = image_->topics().find(topic)->id.uuid;
  write(record, 0);
  commit();
  world_.run_until_idle();
}

void ReplicaWorld::assign(const std::string& topic, const std::vector<std::int32_t>& replicas) {
  auto isr = partition(topic).isr;
  const bool shrinks =
      std::erase_if(isr, [&](std::int32_t id) { return std::ranges::find(replicas, id) == replicas.end(); }) > 0;
  change(topic, [&](auto& record) {
    record.replicas = replicas;
    if (shrinks) record.isr = isr;
    record.directories = std::vector<Uuid>(replicas.size(), metadata::kDirectoryUnassigned);
  });
  world_.run_until_idle();
}

void ReplicaWorld::give_up(std::int32_t broker) {
  protocol::BrokerRegistrationChangeRecord fence;
  fence.broker_id = broker;
  fence.broker_epoch = image_->cluster().broker(broker)->epoch;
  fence.fenced = 1;
  write(fence, 1);
  for (const auto& [name, topic] : image_->topics().by_name()) {
    const auto& now = *topic->find(0);
    if (!now.is_in_sync(broker)) continue;
    protocol::PartitionChangeRecord record;
    record.partition_id = 0;
    record.topic_id = topic->id.uuid;
    auto isr = now.isr;
    if (isr.size() > 1) std::erase(isr, broker);
    if (now.leader == broker) record.leader = isr.front() == broker ? metadata::kNoLeader : isr.front();
    record.isr = std::move(isr);
    write(record, kChangeVersion);
  }
  commit();
  world_.run_until_idle();
}

transport::ClientConnection& ReplicaWorld::connection(std::int32_t broker) {
  auto& connection = member(broker).connection;
  if (!connection) {
    auto made = client_.run(0, [this, broker] {
      return transport::ClientConnection::connect(client_.at(0), {address_of(broker), kPort}, {.client_id = "test"});
    });
    DOHLE_CHECK(made.has_value());
    connection = std::move(*made);
  }
  return *connection;
}

std::shared_ptr<std::optional<Produced>> ReplicaWorld::start_produce(std::int32_t broker, const std::string& topic,
                                                                     const std::string& value, std::int16_t acks,
                                                                     records::BuilderOptions options) {
  protocol::ProduceRequest request;
  {
    const auto scope = client_.enter(0);
    records::BatchBuilder builder(options);
    builder.append(runtime::ManualClock::kStartWallMs, std::nullopt, as_bytes(value));
    sent_.push_back(builder.build());
  }
  request.acks = acks;
  request.timeout_ms = 30'000;
  auto& data = request.topic_data.emplace_back();
  data.name = topic;
  data.partition_data.emplace_back().records = protocol::Records::view(sent_.back().bytes());
  auto out = std::make_shared<std::optional<Produced>>();
  start_call(broker, request, NodeWorld::kProduceVersion, [this, out](const protocol::ProduceResponse& answer) {
    const auto& row = answer.responses.at(0).partition_responses.at(0);
    *out = Produced{protocol::error_code_from(row.error_code), row.base_offset, now()};
  });
  return out;
}

Produced ReplicaWorld::produce(std::int32_t broker, const std::string& topic, const std::string& value,
                               std::int16_t acks) {
  const auto out = start_produce(broker, topic, value, acks);
  run_until([&out] { return out->has_value(); });
  return **out;
}

ErrorCode ReplicaWorld::produce_in_order(std::int32_t broker, const std::string& topic, std::int32_t sequence) {
  const auto out = start_produce(broker, topic, "in order", -1,
                                 {.producer_id = ProducerId(7), .producer_epoch = 0, .base_sequence = sequence});
  run_until([&out] { return out->has_value(); });
  return (**out).error;
}

void ReplicaWorld::break_disk(std::int32_t broker) {
  member(broker).machine->disk().inject({.operation = runtime::FileOperation::kSync, .path_part = "/data"});
}

void ReplicaWorld::rot(std::int32_t broker, const std::string& topic) {
  auto& disk = member(broker).machine->disk();
  for (const auto& file : disk.files_below("/data")) {
    if (!file.ends_with(".log") || file.find("/" + topic + "-0/") == std::string::npos) continue;
    DOHLE_CHECK(disk.flip_bit(file, disk.content(file)->size() * 8 / 2));
  }
}

replication::ReplicaTraffic ReplicaWorld::replica_traffic(std::int32_t broker) {
  replication::ReplicaTraffic out;
  for (const auto& part : member(broker).process->parts) {
    out.pushed_frames += part->shard().traffic().pushed_frames;
    out.repaired_offsets += part->shard().traffic().repaired_offsets;
    out.lost_offsets += part->shard().traffic().lost_offsets;
  }
  return out;
}

replication::BrokerSession& ReplicaWorld::session(std::int32_t broker) {
  return member(broker).process->broker->session();
}

namespace {

protocol::FetchRequest fetch_request(const std::string& topic, std::int64_t offset, const std::string& rack) {
  protocol::FetchRequest request;
  request.max_wait_ms = 0;
  request.rack_id = Text(rack);
  auto& asked = request.topics.emplace_back();
  asked.topic = topic;
  auto& part = asked.partitions.emplace_back();
  part.fetch_offset = offset;
  part.partition_max_bytes = 1 << 20;
  return request;
}

}  // namespace

Fetched ReplicaWorld::fetch(std::int32_t broker, const std::string& topic, std::int64_t offset,
                            const std::string& rack) {
  const auto answer = call(broker, fetch_request(topic, offset, rack), NodeWorld::kFetchVersion);
  const auto& row = answer.responses.at(0).partitions.at(0);
  return {.error = protocol::error_code_from(row.error_code),
          .high_watermark = row.high_watermark,
          .bytes = row.records ? row.records->size() : 0,
          .preferred_replica = row.preferred_read_replica};
}

std::vector<std::string> ReplicaWorld::read(std::int32_t broker, const std::string& topic) {
  std::vector<std::string> out;
  for (std::int64_t next = 0;;) {
    const auto answer = call(broker, fetch_request(topic, next, ""), NodeWorld::kFetchVersion);
    const auto& row = answer.responses.at(0).partitions.at(0);
    DOHLE_CHECK(row.error_code == 0);
    if (!row.records || row.records->empty()) return out;
    records::BatchCursor cursor(row.records->bytes());
    for (;;) {
      const auto batch = cursor.next();
      DOHLE_CHECK(batch.has_value());
      if (!*batch) break;
      next = (*batch)->next_offset().value();
      out.push_back(first_value(**batch));
    }
  }
}

replication::Partition& ReplicaWorld::replica(std::int32_t broker, const std::string& topic) {
  const TopicIdPartition id{image_->topics().find(topic)->id, 0};
  Process& process = *member(broker).process;
  return **process.parts[process.broker->shard_of(id)]->shard().replica_of(id);
}

}  // namespace dohle::broker
