#include <broker/node.h>

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <base/collections.h>
#include <base/log.h>
#include <broker/config/memory_plan.h>
#include <broker/config/module_settings.h>
#include <metadata/broker_lifecycle.h>
#include <metadata/controller_registration.h>
#include <runtime/start_all.h>
#include <storage/directory_identity.h>
#include <storage/log_manager.h>
#include <security/rest_audit.h>
#include <security/rest_security.h>
#include <transport/login_observer.h>
#include <transport/server.h>

#include "audit/change_events.h"
#include "authentication/node_security.h"
#include "config/remote_settings.h"
#include "dispatch/controller_dispatcher.h"
#include "node/broker_part.h"
#include "node/change_log.h"
#include "node/controller_calls.h"
#include "node/delay_reporter.h"
#include "node/dynamic_config.h"
#include "node/known_directories.h"
#include "node/limit_resolver.h"
#include "node/metrics_endpoint.h"
#include "node/node_health.h"
#include "node/quorum_part.h"
#include "node/restore_detector.h"
#include "node/topic_deletions.h"
#include "node/watchdog.h"
#include "quotas/connection_quotas.h"
#include "remote/tiered_storage.h"
#include "telemetry/client_telemetry.h"

namespace dohle::broker {
namespace {

// A node runs while one of these is online. A controller must outlive its log directories to keep its vote, and a
// registration cannot be empty, so it includes a separate metadata directory.
std::vector<storage::LogDirectory*> registered_directories(const storage::LogManager& logs,
                                                           const config::ServerConfig& server) {
  if (!server.is_controller()) return logs.log_directories();
  return to_vector(logs.directories(), [](const auto& directory) { return directory.get(); });
}

// How long a stop waits for the controller to move leaderships away.
// As in Kafka. The systemd unit and the Helm chart allow for it.
constexpr auto kControlledShutdownLimit = std::chrono::minutes(5);
constexpr auto kUnwantedShutdownLimit = std::chrono::seconds(1);  // of a node that has not led anything yet

std::unexpected<Error> cannot_listen(const transport::ListenerOptions& listener, const Error& why) {
  return fail(why.code,
              fmt::format("cannot listen on {} for {}: {}", listener.bind.to_string(), listener.name, why.message));
}

// Sends a request to the broker or to the controller, by the listener it came in by. One per shard.
class ListenerSwitch final : public transport::RequestSink, public transport::LoginObserver {
 public:
  ListenerSwitch(std::vector<std::string> controller_listeners, transport::RequestSink& broker,
                 transport::RequestSink& controller)
      : controller_listeners_(std::move(controller_listeners)), broker_(broker), controller_(controller) {}

  runtime::Task<void> handle(std::unique_ptr<transport::Request> request) override {
    const auto& listener = request->connection().listener();
    const bool for_controller = std::ranges::find(controller_listeners_, listener) != controller_listeners_.end();
    return (for_controller ? controller_ : broker_).handle(std::move(request));
  }
  void on_failed_login(const transport::ConnectionContext& connection, std::string_view claimed_user,
                       std::string_view reason) override {
    transport::notify_failed_login(broker_, connection, claimed_user, reason);
  }

 private:
  std::vector<std::string> controller_listeners_;
  transport::RequestSink& broker_;
  transport::RequestSink& controller_;
};

// A broker, a controller or both. The parts of a broker are there in any case; without that role they have no listener
// and no partition.
class NodeOfRoles final : public Node {
 public:
  NodeOfRoles(runtime::Shards& shards, config::ServerConfig config, NodeOptions options)
      : shards_(shards),
        config_(std::move(config)),
        options_(std::move(options)),
        remote_cache_bytes_(config::remote_cache_bytes(config_, options_.memory_bytes)) {
    if (options_.memory_bytes > 0) {
      memory_ = config::plan_memory(options_.memory_bytes, shards_.size(), remote_cache_bytes_);
    }
  }

  runtime::Task<Result<>> start();
  runtime::Task<void> stop() override;
  runtime::Task<metadata::StopVerdict> check_safe_to_stop() override {
    return health_->wait_until_safe_to_stop(false, runtime::Duration(0));
  }
  const std::map<std::string, std::uint16_t>& ports() const override { return ports_; }
  std::uint16_t metrics_port() const override { return metrics_port_; }
  const std::string& cluster_id() const override { return cluster_id_; }

 private:
  runtime::Task<Result<>> start_all_parts();
  runtime::Task<Result<>> begin_serving();
  void give_up();
  [[nodiscard]] Result<> still_wanted() const;
  Result<> open_directories();
  void connect_audit_log();
  Result<> open_listeners();
  void follow_connection_limits();
  [[nodiscard]] std::vector<transport::ListenerOptions> options_of(const std::vector<config::Endpoint>& endpoints);
  Result<> listen(const transport::ListenerOptions& listener);
  Result<> set_listeners(const std::vector<config::Endpoint>& endpoints);
  Result<> listen_for_clients();
  void watch_health(const Uuid& incarnation);
  Result<> open_metrics();
  runtime::Task<Result<>> load_logs();
  runtime::Task<Result<>> join_quorum(Uuid incarnation);
  void register_controller(const Uuid& incarnation);
  runtime::Task<Result<>> register_broker(Uuid incarnation);
  void apply_cordons(const config::ServerConfig& current);
  void report_cordons();
  runtime::Task<Result<>> report_lost_records();
  [[nodiscard]] bool knows_nobody_else() const;
  // The metadata log lies where this node will look for it, and nowhere else.
  Result<> check_metadata_place();
  // What the metadata log knows of the directories holds; new ones may be used then.
  Result<> accept_directories();
  // Waits until this node knows what the cluster had decided before it came.
  runtime::Task<void> hear_metadata();
  std::vector<metadata::EndpointImage> to_registered(const std::vector<config::Endpoint>& advertised);
  void on_directory_failed(storage::LogDirectory& directory, const Error& error);

  runtime::Shards& shards_;
  config::ServerConfig config_;
  NodeOptions options_;
  std::uint64_t remote_cache_bytes_;
  std::optional<config::MemoryPlan> memory_;  // of memory.limit
  bool given_up_ = false;
  std::string cluster_id_;
  std::map<std::string, std::uint16_t> ports_;
  std::uint16_t metrics_port_ = 0;

  std::unique_ptr<security::AuditLog> audit_log_;  // null if it is off
  std::unique_ptr<NodeSecurity> security_;
  std::unique_ptr<storage::LogManager> logs_;
  std::unique_ptr<QuorumPart> quorum_;
  std::unique_ptr<TieredStorage> tiered_storage_;  // null if it is off
  std::unique_ptr<BrokerPart> broker_;
  std::unique_ptr<ControllerDispatcher> controller_sink_;
  std::vector<std::unique_ptr<ListenerSwitch>> sinks_;
  std::unique_ptr<ConnectionQuotas> connection_quotas_;
  std::unique_ptr<transport::Server> server_;
  std::unique_ptr<LimitResolver> limit_resolver_;
  std::unique_ptr<DynamicConfig> connection_limits_;
  std::vector<transport::ListenerOptions> open_listeners_;
  std::unique_ptr<TopicDeletions> topic_deletions_;
  std::unique_ptr<ElectionCounts> elections_;
  std::unique_ptr<ClientTelemetry> telemetry_;
  std::unique_ptr<Watchdog> watchdog_;
  std::unique_ptr<NodeHealth> health_;
  std::unique_ptr<MetricsEndpoint> metrics_;
  std::unique_ptr<ChangeLog> change_log_;
  std::unique_ptr<metadata::ControllerRegistrar> registrar_;
  std::unique_ptr<metadata::BrokerLifecycle> lifecycle_;
  std::unique_ptr<ControllerCalls> controller_calls_;
  std::unique_ptr<DelayReporter> delay_reporter_;
  std::unique_ptr<DynamicConfig> cordons_;
  std::unique_ptr<DynamicConfig> file_overrides_;
};

Result<> NodeOfRoles::open_directories() {
  auto manager = config::log_manager_config(config_);
  if (memory_) {
    manager.tail_cache_bytes_per_shard = memory_->tail_cache_bytes;
    manager.buffer_bytes = memory_->buffer_bytes;
    manager.write_buffer_bytes = std::min(manager.write_buffer_bytes, memory_->buffer_bytes / 16);
  }
  manager.journal_bytes = std::min(manager.journal_bytes, options_.journal_bytes);
  manager.open_segments_per_shard = options_.open_segments_per_shard;
  manager.is_short_of_descriptors = options_.is_short_of_descriptors;
  manager.shard_of = [shards = shards_.size()](const TopicIdPartition& id) { return Broker::shard_of(id, shards); };
  DOHLE_ASSIGN(logs_, storage::LogManager::open(shards_, std::move(manager)));
  if (registered_directories(*logs_, config_).empty()) {
    return fail(Errc::kStorage, fmt::format("there is no online log directory: {} failed",
                                            fmt::join(logs_->failed_directories(), ", ")));
  }
  const auto& directories = logs_->directories();
  DOHLE_TRY(check_metadata_place());
  const auto& meta = logs_->metadata_directory().meta();
  if (!meta || !meta->cluster_id) {
    const std::string& path = logs_->metadata_directory().path();
    const auto used = std::ranges::find_if(directories, [](const auto& each) { return each->meta().has_value(); });
    if (used == directories.end()) {
      return fail(Errc::kNotFound, fmt::format("{} is not formatted: run kafka-storage.sh format on it first", path));
    }
    return fail(Errc::kNotFound, fmt::format("there is no meta.properties in {}, where the metadata log should be, but "
                                             "there is one in {}: mount the disk of {}, or set metadata.log.dir to "
                                             "where the metadata log is",
                                             path, (*used)->path(), path));
  }
  cluster_id_ = *meta->cluster_id;
  logs_->on_directory_failed([this](storage::LogDirectory& d, const Error& e) { on_directory_failed(d, e); });
  for (const auto& directory : directories) {
    if (!directory->meta()) continue;  // see accept_directories()
    DOHLE_TRY(storage::check_and_complete_identity(*directory, cluster_id_, config_.node_id(), shards_.at(0).random()));
  }
  return {};
}

Result<> NodeOfRoles::check_metadata_place() {
  const std::string& here = logs_->metadata_directory().path();
  auto& files = shards_.at(0).files();
  for (const auto& directory : logs_->directories()) {
    const std::string path = runtime::join_path(directory->path(), raft::kMetadataDirectory);
    if (directory->path() == here || !files.exists(path)) continue;
    DOHLE_ASSIGN(const auto entries, files.list(path));
    const bool has_records = std::ranges::any_of(entries, [](const runtime::DirectoryEntry& entry) {
      return entry.name.ends_with(".checkpoint") || (entry.name.ends_with(".log") && entry.size > 0);
    });
    if (has_records) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("the metadata log is in {}, and not in {}, the first of log.dirs or metadata.log.dir: "
                              "set metadata.log.dir={}",
                              path, here, directory->path()));
    }
    log::warn("broker", "{} is an empty, unused metadata log; it may be removed.", path);
  }
  return {};
}

Result<> NodeOfRoles::accept_directories() {
  FoundDirectories found;
  for (const auto& directory : logs_->log_directories()) {
    found.all.push_back({directory->path(), directory->meta() ? std::optional(directory->id()) : std::nullopt});
  }
  found.metadata_id = logs_->metadata_directory().id();
  found.failed = logs_->failed_directories().size();
  found.has_log_of = [this](const TopicPartition& partition) {
    const std::string name = fmt::format("{}-{}", partition.topic, partition.partition);
    return std::ranges::any_of(logs_->directories(), [&](const auto& directory) {
      return shards_.at(0).files().exists(runtime::join_path(directory->path(), name));
    });
  };
  DOHLE_ASSIGN(const std::string given_up,
               compare_directories(*quorum_->publisher().image(), config_.node_id(), found));
  if (!given_up.empty()) log::warn("broker", "{}", given_up);
  return logs_->check_and_complete_meta(cluster_id_, config_.node_id());
}

void NodeOfRoles::on_directory_failed(storage::LogDirectory& directory, const Error& error) {
  log::error("broker", "Log directory {} is offline: {}", directory.path(), error.message);
  const bool last = std::ranges::all_of(registered_directories(*logs_, config_), &storage::LogDirectory::offline);
  if (last || &directory == &logs_->metadata_directory()) {
    if (quorum_) quorum_->publisher().close();  // what was committed last may never come out
    options_.fatal(fmt::format("log directory {} failed and the node cannot continue without it: {}", directory.path(),
                               error.message));
    return;
  }
  if (broker_) broker_->directory_failed(directory.path(), error);
  if (lifecycle_) lifecycle_->report_offline_directory(directory.id());
}

void NodeOfRoles::connect_audit_log() {
  broker_->broker().set_audit_log(audit_log_.get());
  if (!audit_log_ || !config_.is_controller()) return;
  quorum_->apis()->authorizer().set_audit_log(audit_log_.get());
  quorum_->apis()->set_observer([this](const metadata::ControllerApis::Request& request, Bytes response) {
    audit_request(*audit_log_, {.caller = {request.principal, request.host, request.listener},
                                .header = request.header,
                                .body = request.body,
                                .response = response,
                                .image = *quorum_->metadata(0).image(),
                                .is_forwarded = request.forwarded});
  });
}

Result<> NodeOfRoles::open_listeners() {
  const auto& controllers = config_.controller_listener_names();
  if (config_.is_controller()) {
    controller_sink_ = std::make_unique<ControllerDispatcher>(
        ControllerDispatcher::Home{shards_.at(0), *quorum_->apis(), quorum_->metadata(0), cluster_id_,
                                   config_.node_id(), broker_->broker().config(), options_.max_api_versions});
    for (std::size_t i = 0; i < shards_.size(); ++i) {
      sinks_.push_back(std::make_unique<ListenerSwitch>(controllers, broker_->sink(i), *controller_sink_));
    }
  }
  auto server_options = config::server_options(config_);
  server_options.times_requests = config_.metrics_listener().has_value();
  if (const auto queued = config_.values().get_long("queued.max.request.bytes"); queued > 0) {
    server_options.request_bytes = (static_cast<std::uint64_t>(queued) + shards_.size() - 1) / shards_.size();
  }
  if (memory_) {
    server_options.request_bytes = std::min(server_options.request_bytes, memory_->request_bytes);
    server_options.privileged_bytes = memory_->privileged_bytes;
    server_options.unauthenticated_bytes = memory_->unauthenticated_bytes;
    server_options.buffer_bytes = memory_->buffer_bytes;
    if (const auto largest = server_options.request_bytes * shards_.size(); largest < server_options.max_frame_bytes) {
      log::info("broker", "With memory.limit at {} MiB, requests may have {} KiB, less than socket.request.max.bytes.",
                options_.memory_bytes >> 20U, largest >> 10U);
    }
  }
  server_options.is_short_of_descriptors = options_.is_short_of_descriptors;
  server_options.audit_log = audit_log_.get();
  const QuotaWindow window = broker_->broker().settings().quota_window;
  connection_quotas_ = std::make_unique<ConnectionQuotas>(quorum_->metadata(0), window.burst());
  server_options.refusal = [this](const std::string& address) {
    return connection_quotas_->refusal(address, shards_.at(0).clock().now());
  };
  server_options.accept_delay = [this](const transport::ListenerOptions& listener) {
    return connection_quotas_->accept_delay(listener.name, listener.privileged, shards_.at(0).clock().now());
  };
  server_ = std::make_unique<transport::Server>(
      shards_,
      [this](std::size_t shard) -> transport::RequestSink& {
        if (sinks_.empty()) return broker_->sink(shard);
        return *sinks_[shard];
      },
      std::move(server_options));
  follow_connection_limits();
  for (const auto& listener : options_of(config_.listeners())) {
    // A client that was let in before this broker serves would wait here for as long as the logs take to load, while
    // others lead what it asks for. A port that is still to be chosen has to be known for the registration, though.
    if (listener.privileged || listener.bind.port == 0) {
      DOHLE_TRY(listen(listener));
      continue;
    }
    // No backlog: a client that connects during this test of the port must be rejected, not accepted and then reset.
    const auto free = shards_.at(0).network().listen(listener.bind, 0);
    if (!free) return cannot_listen(listener, free.error());
    ports_[listener.name] = listener.bind.port;
  }
  return {};
}

void NodeOfRoles::follow_connection_limits() {
  limit_resolver_ = std::make_unique<LimitResolver>(shards_, *server_, options_.look_up_host);
  const auto apply = [this](const config::ServerConfig& current) {
    limit_resolver_->apply(current);
    connection_quotas_->set_rates(current);
  };
  connection_limits_ = std::make_unique<DynamicConfig>(broker_->broker().config(), quorum_->metadata(0), apply);
}

std::vector<transport::ListenerOptions> NodeOfRoles::options_of(const std::vector<config::Endpoint>& endpoints) {
  auto listeners = config::listener_options(config_, endpoints);
  for (auto& listener : listeners) {
    listener.security = security_->of_listener(listener.name);
    listener.file_reader = security_->file_thread();
  }
  return listeners;
}

Result<> NodeOfRoles::listen(const transport::ListenerOptions& listener) {
  const auto port = server_->listen(listener);
  if (!port) return cannot_listen(listener, port.error());
  ports_[listener.name] = *port;
  open_listeners_.push_back(listener);
  return {};
}

// Closes first, so that a new listener can take the port of a removed one. Returns the first failure to open one.
Result<> NodeOfRoles::set_listeners(const std::vector<config::Endpoint>& endpoints) {
  const auto identity = [](const transport::ListenerOptions& of) { return std::tie(of.name, of.bind, of.security); };
  const auto wanted = options_of(endpoints);
  std::erase_if(open_listeners_, [&](const transport::ListenerOptions& listener) {
    if (std::ranges::count(wanted, identity(listener), identity) > 0) return false;
    server_->close_listener(listener.name);
    log::info("broker", "Closed listener {} and its connections.", listener.name);
    return true;
  });
  Result<> result;
  for (const auto& listener : wanted) {
    if (std::ranges::count(open_listeners_, identity(listener), identity) > 0) continue;
    const auto opened = listen(listener);
    if (result) result = opened;
    if (opened && std::ranges::count(config_.listeners(), listener.name, &config::Endpoint::listener) == 0) {
      log::info("broker", "Opened listener {} on port {}.", listener.name, ports_[listener.name]);
    }
  }
  return result;
}

// Only the advertised listeners have to open, since a dynamic setting is corrected through the running broker.
Result<> NodeOfRoles::listen_for_clients() {
  const auto opened = security_->follow_listeners([this](const auto& endpoints) { return set_listeners(endpoints); });
  const auto is_open = [this](const config::Endpoint& endpoint) {
    return std::ranges::count(open_listeners_, endpoint.listener, &transport::ListenerOptions::name) > 0;
  };
  return std::ranges::all_of(config_.advertised_broker_listeners(), is_open) ? Result<>{} : opened;
}

void NodeOfRoles::watch_health(const Uuid& incarnation) {
  const std::chrono::milliseconds stall_timeout(config_.values().get_int("log.dir.stall.timeout.ms"));
  watchdog_ = std::make_unique<Watchdog>(Watchdog::Parts{shards_, *logs_, *quorum_, *broker_, *server_, stall_timeout,
                                                         options_.is_short_of_descriptors});
  health_ =
      std::make_unique<NodeHealth>(NodeHealth::Parts{shards_, config_, *quorum_, *broker_, *watchdog_, incarnation});
  quorum_->raft().set_health_source([this] { return health_->local_problems(); });
}

Result<> NodeOfRoles::open_metrics() {
  const auto listener = config_.metrics_listener();
  if (!listener) return {};
  const bool is_https = config_.metrics_use_https();
  DOHLE_ASSIGN(auto secured, security::metrics_security({config_.originals(), is_https, shards_.at(0).files()}));
  secured.observer = security::rest_audit(audit_log_.get());
  elections_ = std::make_unique<ElectionCounts>(quorum_->metadata(0), shards_.at(0).clock().wall_ms());
  telemetry_ = std::make_unique<ClientTelemetry>(config_.values().get_int("telemetry.max.bytes"));
  quorum_->metadata(0).add_listener(telemetry_.get());
  broker_->broker().set_telemetry(telemetry_.get());
  const auto naming = prometheus::parse_naming(config_.values().get_string("metrics.naming"));
  metrics_ = std::make_unique<MetricsEndpoint>(ScrapeSources{.shards = shards_,
                                                             .broker = broker_->broker(),
                                                             .services = broker_->services(),
                                                             .raft = quorum_->raft(),
                                                             .controller = [this] { return quorum_->controller(); },
                                                             .elections = *elections_,
                                                             .logs = *logs_,
                                                             .server = *server_,
                                                             .health = [this] { return health_->problems(); },
                                                             .memory_bytes = options_.memory_bytes,
                                                             .buffer_bytes = memory_ ? memory_->buffer_bytes : 0,
                                                             .process_usage = options_.process_usage,
                                                             .shard_traffic = options_.shard_traffic,
                                                             .shard_threads = options_.shard_threads,
                                                             .kernel_counters = options_.kernel_counters,
                                                             .naming = naming.value(),
                                                             .version = options_.version},
                                               *health_, secured);
  const runtime::Endpoint bind{listener->host, static_cast<std::uint16_t>(listener->port)};
  const auto port = metrics_->listen(bind);
  if (!port) {
    return fail(port.error().code,
                fmt::format("cannot listen on {} for metrics.listener: {}", bind.to_string(), port.error().message));
  }
  metrics_port_ = *port;
  log::info("broker", "Metrics are at {}://{}/metrics", is_https ? "https" : "http",
            runtime::Endpoint{bind.host, *port}.to_string());
  return {};
}

runtime::Task<Result<>> NodeOfRoles::load_logs() {
  const auto image = quorum_->publisher().image();
  if (config_.is_broker() && !tiered_storage_) DOHLE_CO_TRY(check_no_tiered_replica(*image, config_.node_id()));
  storage::LoadOptions options;
  options.config_for = [this, image](const std::string& topic) { return broker_->log_config_for(*image, topic); };
  options.is_stray = [image, self = config_.node_id(), is_broker = config_.is_broker()](
                         const TopicPartition& partition, const std::optional<TopicId>& id) {
    if (!is_broker) return false;  // Logs of a former role stay as they are.
    const auto* topic = image->topics().find(partition.topic);
    if (topic == nullptr || (id && topic->id != *id)) return true;
    const auto* registration = topic->find(partition.partition);
    return registration == nullptr || !registration->is_replica(self);
  };
  options.topic_id_of = [image](const std::string& name) {
    const auto* topic = image->topics().find(name);
    return topic == nullptr ? std::nullopt : std::optional(topic->id);
  };
  options.has_topic = [image](const TopicId& id) { return image->topics().find(id) != nullptr; };
  // With a single replica the operator chooses between its logs.
  options.directory_of = [image, self = config_.node_id()](const TopicPartition& partition) -> std::optional<Uuid> {
    const auto* topic = image->topics().find(partition.topic);
    const auto* registration = topic == nullptr ? nullptr : topic->find(partition.partition);
    if (registration == nullptr || registration->replicas.size() < 2) return std::nullopt;
    return registration->directory(self);
  };
  options.on_progress = [this](const storage::LoadProgress& progress) {
    const bool shown = options_.on_load_progress && options_.on_load_progress(progress);
    if (!shown || progress.finished) log::info("storage", "{}", progress_line(progress));
  };
  DOHLE_CO_TRY(co_await logs_->load(std::move(options)));
  logs_->start();
  co_return Result<>{};
}

// An end of the start that was asked for: what waits for others, who may never come, waits no more.
void NodeOfRoles::give_up() {
  given_up_ = true;
  if (quorum_) quorum_->publisher().close();
  if (lifecycle_) lifecycle_->give_up();
}

Result<> NodeOfRoles::still_wanted() const {
  if (!given_up_) return {};
  return fail(Errc::kClosed, "the node was stopped during startup");
}

runtime::Task<Result<>> NodeOfRoles::start() {
  if (options_.unwanted == nullptr) co_return co_await start_all_parts();
  const auto cancellation = options_.unwanted->on_stop([this] { give_up(); });
  auto started = co_await start_all_parts();
  if (given_up_) co_return still_wanted();
  co_return started;
}

runtime::Task<Result<>> NodeOfRoles::start_all_parts() {
  security_ = std::make_unique<NodeSecurity>(shards_, config_, options_.jvm_options, options_.resolve_variables);
  DOHLE_CO_TRY(co_await security_->load());
  if (const auto warning = config::remote_memory_warning(config_, options_.memory_bytes, shards_.size())) {
    log::warn("tiering", "{}", *warning);
  }
  const TieredStorage::Memory remote_memory{.cache_bytes = remote_cache_bytes_,
                                            .buffer_bytes = memory_ ? memory_->buffer_bytes : 0};
  DOHLE_CO_ASSIGN(tiered_storage_, TieredStorage::open(shards_, config_, remote_memory, options_.make_object_store));
  DOHLE_CO_TRY(open_directories());
  DOHLE_CO_ASSIGN(audit_log_, security::AuditLog::open(config_.originals(),
                                                       {shards_, config_.is_broker() ? "broker" : "controller",
                                                        std::to_string(config_.node_id()), options_.open_audit_topic,
                                                        cluster_id_}));
  const Uuid incarnation = shards_.at(0).random().uuid();
  std::vector<runtime::Task<Result<>>> at_once;
  at_once.push_back(logs_->scan());
  at_once.push_back(join_quorum(incarnation));
  for (const auto results = co_await runtime::start_all(std::move(at_once)); const auto& done : results) DOHLE_CO_TRY(done);
  DOHLE_CO_TRY(still_wanted());
  // After the scan, which may find that the last stop no longer counts as clean.
  if (config_.is_broker()) DOHLE_CO_TRY(co_await register_broker(incarnation));
  DOHLE_CO_TRY(still_wanted());
  DOHLE_CO_TRY(co_await load_logs());
  DOHLE_CO_TRY(still_wanted());
  watchdog_->start(lifecycle_.get());
  if (config_.is_broker()) DOHLE_CO_TRY(co_await report_lost_records());
  if (config_.is_broker()) DOHLE_CO_TRY(co_await begin_serving());
  file_overrides_ = std::make_unique<DynamicConfig>(broker_->broker().config(), quorum_->metadata(0),
                                                    [this](const auto&) { health_->check_file_overrides(); });
  co_await watchdog_->first_probes();
  health_->set_phase(NodeHealth::Phase::kRunning);
  co_return Result<>{};
}

runtime::Task<Result<>> NodeOfRoles::begin_serving() {
  co_await broker_->follow_metadata();
  DOHLE_CO_TRY(co_await security_->wait_reloaded());  // the file may admit clients that dynamic settings reject
  // Before others hear that this broker is there: whom it refused then would take it for dead.
  DOHLE_CO_TRY(listen_for_clients());
  lifecycle_->set_ready();
  co_await lifecycle_->wait_unfenced();
  DOHLE_CO_TRY(still_wanted());
  co_await broker_->settled();
  change_log_ = std::make_unique<ChangeLog>(quorum_->metadata(0));
  co_await broker_->open_for_requests();
  controller_calls_ =
      std::make_unique<ControllerCalls>(ControllerCalls::Parts{*quorum_, *broker_, *lifecycle_, config_.node_id()});
  controller_calls_->start();
  delay_reporter_ = std::make_unique<DelayReporter>(
      DelayReporter::Parts{shards_.at(0).clock(), *quorum_, *broker_, *lifecycle_});
  watchdog_->start_reports(*delay_reporter_);
  co_return Result<>{};
}

// Nobody could tell this node who the voters are.
bool NodeOfRoles::knows_nobody_else() const {
  const auto own = config_.controller_listeners();
  const std::string host = shards_.at(0).network().canonical_host_name();
  return std::ranges::all_of(config_.quorum_bootstrap_servers(), [&](const config::HostPort& server) {
    const bool is_here = server.host == "localhost" || server.host == "127.0.0.1" || server.host == host;
    return std::ranges::any_of(own, [&](const config::Endpoint& endpoint) {
      return endpoint.port == server.port && (is_here || endpoint.host == server.host);
    });
  });
}

runtime::Task<Result<>> NodeOfRoles::join_quorum(Uuid incarnation) {
  DOHLE_CO_ASSIGN(quorum_, co_await QuorumPart::open(shards_, *logs_, config_, cluster_id_, *security_,
                                                     [this](Error error) { options_.fatal(error.message); }));
  if (quorum_->raft().voters().empty() && knows_nobody_else()) {
    co_return fail(Errc::kInvalidConfig,
                   fmt::format("the metadata log in {} has no voters, and controller.quorum.bootstrap.servers names "
                               "this node alone: the directory needs kafka-storage.sh format --standalone",
                               logs_->metadata_directory().path()));
  }
  topic_deletions_ = std::make_unique<TopicDeletions>(quorum_->metadata(0), *logs_);
  broker_ = std::make_unique<BrokerPart>(BrokerPart::Parts{.shards = shards_,
                                                           .logs = *logs_,
                                                           .quorum = *quorum_,
                                                           .config = config_,
                                                           .cluster_id = cluster_id_,
                                                           .options = options_,
                                                           .tiered_storage = tiered_storage_.get()});
  broker_->broker().set_node_security(*security_);
  broker_->broker().set_peer_security(security_->to_brokers());
  const transport::ServerOptions limits = config::server_options(config_);
  broker_->broker().set_max_push_request_bytes(
      std::min<std::uint64_t>(limits.max_frame_bytes, memory_ ? memory_->privileged_bytes : limits.privileged_bytes));
  connect_audit_log();
  co_await broker_->build();
  std::vector<metadata::ShardMetadata*> images;
  for (std::size_t i = 0; i < shards_.size(); ++i) images.push_back(&quorum_->metadata(i));
  DOHLE_CO_TRY(security_->start(images, logs_->metadata_directory().path()));
  DOHLE_CO_TRY(open_listeners());
  cordons_ = std::make_unique<DynamicConfig>(broker_->broker().config(), quorum_->metadata(0),
                                             [this](const config::ServerConfig& current) { apply_cordons(current); });
  watch_health(incarnation);
  DOHLE_CO_TRY(open_metrics());
  // From here on the metadata log is written to: what a power loss tears there is not to be taken for rot.
  DOHLE_CO_TRY(logs_->metadata_directory().begin_use());
  if (options_.on_bound) options_.on_bound();
  co_await quorum_->start();
  DOHLE_CO_TRY(still_wanted());
  if (config_.is_controller()) register_controller(incarnation);
  if (config_.is_broker()) co_await hear_metadata();
  DOHLE_CO_TRY(still_wanted());
  co_return accept_directories();
}

// Its registration tells the controller of its directories, so what they should be has to be known before. Without a
// leader in time the registration says so.
runtime::Task<void> NodeOfRoles::hear_metadata() {
  constexpr std::chrono::milliseconds kLookAgain{10};
  const auto limit = std::chrono::milliseconds(config_.values().get_int("initial.broker.registration.timeout.ms"));
  const auto deadline = shards_.at(0).clock().now() + limit;
  const auto& raft = quorum_->raft();
  while (!given_up_ && !(raft.leader_and_epoch().leader && raft.high_watermark())) {
    if (shards_.at(0).clock().now() >= deadline) co_return;
    co_await runtime::sleep_for(kLookAgain);
  }
  const auto mark = raft.high_watermark();
  if (mark && *mark > Offset(0)) co_await quorum_->publisher().wait_published(mark->prev(), limit);
}

void NodeOfRoles::register_controller(const Uuid& incarnation) {
  registrar_ = std::make_unique<metadata::ControllerRegistrar>(
      metadata::ControllerRegistrationConfig{.controller_id = config_.node_id(),
                                             .incarnation_id = incarnation,
                                             .endpoints = to_registered(config_.advertised_controller_listeners())},
      shards_.at(0), quorum_->channel(), quorum_->metadata(0));
  registrar_->start();
}

// Registers this incarnation, and waits until its own registration has come back through the metadata log.
runtime::Task<Result<>> NodeOfRoles::register_broker(Uuid incarnation) {
  const auto& values = config_.values();
  metadata::BrokerLifecycleConfig lifecycle;
  lifecycle.broker_id = config_.node_id();
  lifecycle.cluster_id = cluster_id_;
  lifecycle.incarnation_id = incarnation;
  lifecycle.endpoints = to_registered(config_.advertised_broker_listeners());
  const auto if_set = [&](std::string_view name) { return config_.is_set(name) ? values.get_int(name) : 0; };
  lifecycle.min_insync_replicas = if_set("min.insync.replicas");
  lifecycle.default_replication_factor = if_set("default.replication.factor");
  lifecycle.rack = values.find_string("broker.rack");
  for (const auto& directory : registered_directories(*logs_, config_)) {
    if (!directory->offline()) lifecycle.directories.push_back(directory->id());
  }
  lifecycle.previous_broker_epoch = logs_->previous_broker_epoch();
  lifecycle.heartbeat_interval = std::chrono::milliseconds(values.get_int("broker.heartbeat.interval.ms"));
  lifecycle.registration_timeout = std::chrono::milliseconds(values.get_int("initial.broker.registration.timeout.ms"));
  replication::BrokerSession& session = broker_->broker().session();
  session.set_timeout(std::chrono::milliseconds(values.get_int("broker.session.timeout.ms")));
  lifecycle.on_counted = [&session, &clock = shards_.at(0).clock()](runtime::MonotonicTime sent) {
    session.heard(sent, clock.now());
  };
  const auto log_dirs = logs_->log_directories();
  RestoreDetector detector(log_dirs, shards_.at(0).files(), quorum_->metadata(0), config_.node_id(), incarnation);
  co_await detector.begin();
  lifecycle_ = std::make_unique<metadata::BrokerLifecycle>(std::move(lifecycle), shards_.at(0), quorum_->channel(),
                                                           quorum_->metadata(0));
  report_cordons();
  quorum_->broker_watch().set_reporter(
      [this](std::int32_t id, std::int64_t epoch) {
        lifecycle_->report_ended_broker(id, epoch);
        // If a firewall has refused the connection, that broker takes this one for dead too.
        broker_->broker().session().note_disconnected(shards_.at(0).clock().now());
      });
  lifecycle_->start();
  if (given_up_) lifecycle_->give_up();
  const auto registered = co_await lifecycle_->wait_caught_up();
  co_await detector.end();
  DOHLE_CO_TRY(registered);
  broker_->broker().set_epoch(lifecycle_->broker_epoch());
  co_return Result<>{};
}

void NodeOfRoles::apply_cordons(const config::ServerConfig& current) {
  const auto& cordoned = current.values().get_list("cordoned.log.dirs");
  for (const auto& directory : logs_->log_directories()) {
    directory->set_cordoned(config::contains(cordoned, "*") || config::contains(cordoned, directory->path()));
  }
  if (lifecycle_) report_cordons();
}

void NodeOfRoles::report_cordons() {
  std::vector<Uuid> ids;
  for (const auto& directory : logs_->log_directories()) {
    if (directory->is_cordoned()) ids.push_back(directory->id());
  }
  // A registered metadata directory must not make the broker look open for new replicas.
  for (const auto& directory : registered_directories(*logs_, config_)) {
    if (!ids.empty() && logs_->directory(directory->id()) == nullptr) ids.push_back(directory->id());
  }
  lifecycle_->set_cordoned_directories(std::move(ids));
}

// While the broker is still fenced, so that no election relies on a replica that may lack committed records.
runtime::Task<Result<>> NodeOfRoles::report_lost_records() {
  co_await check_logs_against_metadata(shards_, *logs_, quorum_->publisher().image());
  std::vector<Uuid> lost;
  for (const auto& directory : logs_->log_directories()) {
    if (!directory->incarnations() || !directory->incarnations()->has_lost_records) continue;
    log::warn("broker",
              "Log directory {} may lack committed records. Its replicas lead only after they have caught up, or after "
              "the controller has compared them with the others.",
              directory->path());
    lost.push_back(directory->id());
  }
  if (lost.empty()) co_return Result<>{};
  co_await lifecycle_->report_lost_records(lost);
  DOHLE_CO_TRY(still_wanted());
  for (const Uuid& id : lost) co_await logs_->directory(id)->set_lost_records(false);
  co_return Result<>{};
}

// Hosts and ports as they turned out: a wildcard is this machine's name, port 0 the one that was free.
std::vector<metadata::EndpointImage> NodeOfRoles::to_registered(const std::vector<config::Endpoint>& advertised) {
  std::vector<metadata::EndpointImage> out;
  const auto host = shards_.at(0).network().canonical_host_name();
  for (const auto& endpoint : config::with_hosts(advertised, host)) {
    const auto bound = ports_.find(endpoint.listener);
    const auto port = endpoint.port != 0 || bound == ports_.end() ? endpoint.port : bound->second;
    out.push_back({.listener = endpoint.listener,
                   .host = endpoint.host.value_or(host),
                   .port = static_cast<std::uint16_t>(port),
                   .security_protocol = static_cast<std::int16_t>(endpoint.protocol)});
  }
  return out;
}

// Also called on a node whose start failed half-way.
runtime::Task<void> NodeOfRoles::stop() {
  if (health_) health_->set_phase(NodeHealth::Phase::kStopping);
  if (audit_log_) co_await audit_log_->flush();  // its topic may depend on this broker
  // A controller whose log has failed moves nothing.
  if (lifecycle_) {
    if (!logs_->metadata_directory().offline() && config_.values().get_bool("controlled.shutdown.enable")) {
      if (watchdog_) co_await watchdog_->drain();
      co_await lifecycle_->controlled_shutdown(given_up_ ? kUnwantedShutdownLimit : kControlledShutdownLimit);
    }
    if (server_) server_->stop_accepting();
  }
  change_log_.reset();
  if (cordons_) cordons_->close();
  if (file_overrides_) file_overrides_->close();
  if (connection_limits_) connection_limits_->close();
  if (limit_resolver_) co_await limit_resolver_->stop();
  if (security_) co_await security_->stop();
  if (quorum_) quorum_->begin_stop();
  if (controller_calls_) co_await controller_calls_->stop();
  if (delay_reporter_) co_await delay_reporter_->stop();
  if (metrics_) co_await metrics_->stop();
  elections_.reset();
  topic_deletions_.reset();
  if (telemetry_) quorum_->metadata(0).remove_listener(telemetry_.get());
  if (logs_) logs_->stop_making_logs();
  if (watchdog_) co_await watchdog_->stop();
  if (broker_) co_await broker_->stop();
  if (server_) co_await server_->stop();
  const auto broker_epoch = lifecycle_ ? lifecycle_->broker_epoch() : -1;
  if (lifecycle_) co_await lifecycle_->stop();
  if (registrar_) co_await registrar_->stop();
  if (quorum_) co_await quorum_->stop();
  if (audit_log_) co_await audit_log_->stop();
  if (!logs_) co_return;
  if (auto stopped = co_await logs_->shutdown(broker_epoch); !stopped) {
    log::error("storage", "Clean shutdown failed: {}", stopped.error().message);
  }
}

}  // namespace

runtime::Task<Result<std::unique_ptr<Node>>> Node::start(runtime::Shards& shards, config::ServerConfig config,
                                                         NodeOptions options) {
  auto node = std::make_unique<NodeOfRoles>(shards, std::move(config), std::move(options));
  auto started = co_await node->start();
  if (!started) {
    co_await node->stop();
    co_return std::unexpected(std::move(started).error());
  }
  co_return node;
}

}  // namespace dohle::broker
