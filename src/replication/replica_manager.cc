#include <replication/replica_manager.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/log.h>
#include <replication/broker_peers.h>
#include <replication/cleaned_end_query.h>
#include <runtime/start_all.h>
#include <runtime/turn.h>
#include <storage/log_manager.h>

namespace dohle::replication {
namespace {

constexpr std::chrono::seconds kMakeLogsAgain{2};

// Settings of one broker, or of all.
bool concerns_brokers(const metadata::MetadataUpdate& update) {
  return std::ranges::any_of(update.changes->configs, [](const auto& resource) {
    return resource.type == metadata::ConfigResourceType::kBroker;
  });
}

// Whether the broker has registered its directories for the first time, after an upgrade of metadata.version.
bool adds_directories(const metadata::MetadataUpdate& update, BrokerId broker) {
  const auto* before = update.previous->cluster().broker(broker.value());
  const auto* after = update.image->cluster().broker(broker.value());
  return before != nullptr && before->directories.empty() && after != nullptr && !after->directories.empty();
}

}  // namespace

ReplicaManager::ReplicaManager(ShardReplicas& here, runtime::PerShard<ReplicaHealth>& healths, Callbacks callbacks)
    : here_(here),
      broker_(here.broker()),
      logs_(here.logs_),
      callbacks_(std::move(callbacks)),
      directory_assigner_(broker_),
      replica_health_(here, logs_, directory_assigner_, healths),
      replicator_(here, replica_health_, callbacks_.wake_followers),
      directory_mover_(here, logs_, replicator_, directory_assigner_, here.in_order_) {
  healths.set(here.index(), replica_health_);
  if (here.index() == 0) broker_.early_acks().set_home(here.shard().executor());
  logs_.set_replication_check([this](const TopicIdPartition& id) { return is_fully_replicated(id); });
  logs_.set_cleaned_end_query(
      [this](const TopicIdPartition& id) { return query_cleaned_end(&here_, id, here_.gate_.enter()); });
}

void ReplicaManager::start() { here_.metadata_.add_listener(this); }

void ReplicaManager::on_metadata_update(const metadata::MetadataUpdate& update) {
  for (const std::int32_t broker : update.changes->brokers) {
    if (here_.live(BrokerId(broker))) continue;
    for (BrokerPeers* const peers : here_.peers_) peers->disconnect(broker);
  }
  runtime::spawn(carry_out(update));
}

runtime::Task<void> ReplicaManager::carry_out(metadata::MetadataUpdate update) {
  const auto pass = here_.gate_.enter();
  const auto hold = co_await here_.in_order_.lock();
  // First, as what is done next copies at once.
  here_.throttled_.on_metadata_update(update);
  callbacks_.before_update(update);
  if (!update.changes->configs.empty()) {
    set_replication_rates(*update.image, broker_.id(), broker_.quotas(), here_.shard().clock().now());
  }
  if (!carried_out_) co_await remove_orphaned_logs(update.image);
  // What goes makes way for what comes: a new topic waits for the old one of its name, on whichever shard it lives.
  for (const bool goes : {true, false}) {
    std::vector<TopicIdPartition> due;
    for (const auto& [topic, partitions] : update.changes->topics) {
      if ((update.image->topics().find(topic) == nullptr) != goes) continue;
      for (const std::int32_t partition : partitions) {
        const TopicIdPartition id{topic, partition};
        if (broker_.shard_of(id) == here_.index()) due.push_back(id);
      }
    }
    co_await apply_partitions(*update.image, due);
  }
  carried_out_ = update.image;
  if (adds_directories(update, broker_.id())) assign_all_directories();
  replicator_.on_brokers_changed(update);
  co_await apply_configs(update);
  tell_deleted_topics(update);
}

// Many at once, so that they share the disk's syncs and nobody waits for the files of one before those of the next.
runtime::Task<void> ReplicaManager::apply_partitions(const metadata::MetadataImage& image,
                                                     std::span<const TopicIdPartition> due) {
  constexpr std::size_t kTogether = 256;
  while (!due.empty()) {
    std::vector<runtime::Task<runtime::Unit>> together;
    for (const auto& id : due.first(std::min(kTogether, due.size()))) together.push_back(apply_partition(image, id));
    due = due.subspan(together.size());
    co_await runtime::start_all(std::move(together));
    if (!due.empty()) co_await runtime::maybe_yield();
  }
}

runtime::Task<runtime::Unit> ReplicaManager::apply_partition(const metadata::MetadataImage& image,
                                                             TopicIdPartition id) {
  const auto* registration = image.topics().find(id);
  const std::int32_t self = broker_.id().value();
  if (registration == nullptr || !registration->is_replica(self)) {
    here_.without_log_.erase(id);
    co_await remove(id);
    co_return runtime::Unit{};
  }
  const auto* topic = image.topics().find(id.topic);
  auto partition = co_await replica(image, id, topic->name, registration->directory(self));
  if (!partition) {
    const bool is_news = here_.without_log_.insert(id).second && partition.error().code != Errc::kClosed;
    if (is_news) log::error("broker", "No log for {}-{} yet: {}", topic->name, id.partition, partition.error().message);
    if (partition.error().code == Errc::kNoSpace) replica_health_.on_no_space(id);
    if (!std::exchange(making_logs_, true)) runtime::spawn(make_missing_logs());
    co_return runtime::Unit{};
  }
  here_.without_log_.erase(id);
  // Null: the topic is gone, and an update will say so.
  if (*partition == nullptr) co_return runtime::Unit{};
  co_await apply_leadership(*partition, *registration);
  replica_health_.on_applied(**partition, *registration);
  co_return runtime::Unit{};
}

runtime::Task<void> ReplicaManager::make_missing_logs() {
  const auto pass = here_.gate_.enter();
  while (!here_.without_log_.empty() && co_await runtime::sleep_for(kMakeLogsAgain, &stop_)) {
    const auto hold = co_await here_.in_order_.lock();
    // Not the newest image: a log may wait for another shard's to go, and all shards go through the updates in order.
    const auto known = carried_out_;
    for (const auto& id : std::set(here_.without_log_)) co_await apply_partition(*known, id);
  }
  making_logs_ = false;
}

runtime::Task<Result<PartitionRef>> ReplicaManager::replica(const metadata::MetadataImage& image,
                                                            const TopicIdPartition& id, const std::string& topic,
                                                            const Uuid& directory) {
  if (const auto* known = here_.partitions_.find(id)) co_return *known;
  // A directory that is neither there nor has failed was given up (see broker/node/known_directories.h): the log begins
  // anew.
  storage::LogManager& manager = broker_.logs();
  const bool is_lost = manager.directory(directory) == nullptr && manager.failed_directories().empty();
  auto wanted = metadata::is_reserved_directory(directory) || is_lost ? std::nullopt : std::optional(directory);
  const storage::LogDirectory* const assigned = manager.directory(directory);
  // While all log directories are offline, the controller assigns new replicas to a registered metadata directory.
  if (assigned == nullptr && directory == manager.metadata_directory().id()) wanted.reset();
  // The log of a withdrawn replica may be in a directory that has failed: it is opened where it is, and not re-created.
  if (directory == metadata::kDirectoryLost && !manager.failed_directories().empty()) wanted = directory;
  // A log in an offline directory cannot be moved: an empty one would take its place.
  const bool is_offline = wanted && (assigned == nullptr || assigned->offline());
  const auto wish = directory_mover_.take_wish({topic, id.partition});
  const storage::LogDirectory* const wished = wish ? manager.directory(*wish) : nullptr;
  if (wished != nullptr && !wished->offline() && !wished->is_cordoned() && !is_offline) wanted = wish;
  const storage::LogConfig config = log_config(image, topic);
  // Unfinished moves are known by name, and concern only the logs that were found at startup.
  const bool was_loaded = logs_.find({topic, id.partition}) != nullptr;
  DOHLE_CO_ASSIGN(storage::Log* const log,
                  co_await logs_.get_or_create({topic, id.partition}, id.topic, config, wanted, image.last_offset()));
  if (log == nullptr) co_return PartitionRef();
  log->update_config(config);
  auto partition = std::make_shared<Partition>(id, topic, replicator_, *log);
  here_.partitions_.add(id, partition);
  const auto* placed = logs_.directory_of({topic, id.partition});
  if (placed != nullptr && placed->id() != directory) directory_assigner_.assigned(id, placed->id());
  if (const auto to = manager.unfinished_move({topic, id.partition}); to && was_loaded)
    directory_mover_.resume(id, *to);
  co_return partition;
}

// Replicas in a directory that has already failed are included: the controller then removes them from their ISRs.
void ReplicaManager::assign_all_directories() {
  for (const auto& [id, partition] : here_.partitions_.all()) {
    const storage::LogDirectory* placed = logs_.directory_of(partition->name());
    if (placed == nullptr || here_.directory_of(id, broker_.id()) == ReplicaDirectory::kWithdrawn) continue;
    directory_assigner_.assigned(id, placed->id());
  }
}

const storage::LogConfig& ReplicaManager::log_config(const metadata::MetadataImage& image, const std::string& topic) {
  if (!last_config_ || last_config_->topic != topic || last_config_->known_at != image.last_offset()) {
    last_config_ = {.topic = topic, .known_at = image.last_offset(), .config = callbacks_.log_config(image, topic)};
  }
  return last_config_->config;
}

runtime::Task<void> ReplicaManager::apply_leadership(PartitionRef partition,
                                                     const metadata::PartitionRegistration& registration) {
  const bool leads = registration.leader == broker_.id().value();
  const bool goes_on = partition->leader_epoch() == LeaderEpoch(registration.leader_epoch) &&
                       (leads ? partition->is_leader() : partition->is_follower());
  const bool is_in_isr = registration.is_in_sync(broker_.id().value());
  if (is_in_isr) partition->note_in_isr();
  if (is_in_isr && registration.has_leader()) partition->log().clear_doubt();
  if (goes_on && !leads) co_return replicator_.set_in_isr(partition->id(), is_in_isr);
  // Nobody begins to write under the epoch that has ended, and who has begun comes to an end first.
  if (partition->is_leader() && !leads) {
    partition->stop_leading();
    for (auto* each : leadership_) each->on_stopped_leading(partition->topic(), partition->id().partition);
  }
  std::optional<runtime::Mutex::Hold> turn;
  if (!goes_on) turn.emplace(co_await partition->log().hold_writes());
  leads ? apply_leading(partition, registration) : apply_following(partition, registration);
}

void ReplicaManager::apply_following(const PartitionRef& partition,
                                     const metadata::PartitionRegistration& registration) {
  partition->follow(LeaderEpoch(registration.leader_epoch));
  if (callbacks_.last_unclean_epoch) {
    partition->log().note_unclean_election(callbacks_.last_unclean_epoch(partition->id()));
  }
  if (registration.has_leader() && !partition->has_failed()) {
    replicator_.follow(partition, BrokerId(registration.leader), registration.is_in_sync(broker_.id().value()));
  } else {
    replicator_.unfollow(partition->id());
  }
}

void ReplicaManager::apply_leading(const PartitionRef& partition, const metadata::PartitionRegistration& registration) {
  const bool led = partition->is_leader();
  const LeaderEpoch old_epoch = partition->leader_epoch();
  replicator_.unfollow(partition->id());
  const auto result = partition->lead({.epoch = LeaderEpoch(registration.leader_epoch),
                                       .partition_epoch = registration.partition_epoch,
                                       .replicas = {registration.replicas.begin(), registration.replicas.end()},
                                       .isr = {registration.isr.begin(), registration.isr.end()}});
  if (!result) {
    log::error("broker", "Cannot lead {}-{}: {}", partition->topic(), partition->id().partition,
               result.error().message);
    return;
  }
  const bool news = !led || old_epoch != partition->leader_epoch();
  replicator_.leads(partition, news);
  if (!news) return;
  for (auto* each : leadership_) each->on_leading(partition);
}

runtime::Task<void> ReplicaManager::remove(const TopicIdPartition& id) {
  directory_mover_.forget(id);
  const PartitionRef partition = here_.partitions_.remove(id);
  if (partition == nullptr) co_return;
  if (partition->is_leader()) {
    for (auto* each : leadership_) each->on_stopped_leading(partition->topic(), id.partition);
  }
  replicator_.unfollow(id);
  co_await partition->close({Errc::kUnknownTopicOrPartition, "the topic was deleted"});
  const auto removed = co_await logs_.remove({partition->topic(), id.partition});
  if (!removed) log::error("broker", "Removing {}-{}: {}", partition->topic(), id.partition, removed.error().message);
}

runtime::Task<void> ReplicaManager::remove_orphaned_logs(metadata::ImageRef image) {
  std::vector<TopicPartition> orphans;
  for (const storage::Log* log : logs_.all()) {
    const auto topic = log->topic_id();
    if (!topic) continue;
    const auto* registration = image->topics().find(TopicIdPartition{*topic, log->partition().partition});
    if (registration == nullptr || !registration->is_replica(broker_.id().value())) {
      orphans.push_back(log->partition());
    }
  }
  for (const TopicPartition& name : orphans) {
    const auto removed = co_await logs_.remove(name);
    if (!removed) log::error("broker", "Removing {}-{}: {}", name.topic, name.partition, removed.error().message);
  }
}

bool ReplicaManager::is_fully_replicated(const TopicIdPartition& id) {
  const PartitionRef* partition = here_.partitions_.find(id);
  const auto* registration = here_.image()->topics().find(id);
  if (partition == nullptr || registration == nullptr) return false;
  // The metadata of a broker that has lost the controller may be out of date.
  if (broker_.session().may_be_over(here_.shard().clock().now())) return false;
  // A leader learns of a smaller ISR from the controller's response, before its metadata has it.
  const std::size_t replicas = registration->replicas.size();
  if ((*partition)->is_leader() && (*partition)->in_sync().isr_size() < replicas) return false;
  return registration->isr.size() >= replicas;
}

runtime::Task<void> ReplicaManager::apply_configs(const metadata::MetadataUpdate& update) {
  const auto& changed = update.changes->configs;
  // The lowest segment size depends on metadata.version.
  const bool everywhere = update.changes->features || concerns_brokers(update);
  if (changed.empty() && !everywhere) co_return;
  const auto& all = here_.partitions_.all();
  std::optional<TopicId> topic;              // the partitions of a topic are adjacent
  std::optional<storage::LogConfig> config;  // none if the topic's settings are unchanged
  for (auto at = all.begin(); at != all.end();) {
    const auto [id, partition] = *at;
    if (std::exchange(topic, id.topic) != id.topic) {
      const bool is_changed =
          everywhere || changed.contains({metadata::ConfigResourceType::kTopic, partition->topic()});
      config = is_changed ? std::optional(log_config(*update.image, partition->topic())) : std::nullopt;
    }
    if (config) {
      partition->log().update_config(*config);
      partition->on_config_changed();
    }
    at = co_await runtime::maybe_yield() ? all.upper_bound(id) : std::next(at);
  }
}

void ReplicaManager::tell_deleted_topics(const metadata::MetadataUpdate& update) {
  std::vector<TopicId> ids;
  std::vector<std::string> names;
  for (const auto& [id, partitions] : update.changes->topics) {
    const auto* before = update.previous->topics().find(id);
    if (before == nullptr || update.image->topics().find(id) != nullptr) continue;
    callbacks_.on_topic_deleted(id);
    ids.push_back(id);
    names.push_back(before->name);
  }
  if (ids.empty()) return;
  for (auto* each : leadership_) each->on_topics_deleted(ids, names);
}

void ReplicaManager::on_directory_failed(const std::string& path, const Error& error) {
  for (const auto& [id, partition] : here_.partitions_.all()) {
    if (!partition->log().path().starts_with(path + "/")) continue;
    partition->fail_storage(error);
    replicator_.unfollow(id);
  }
}

runtime::Task<void> ReplicaManager::stop() {
  here_.metadata_.remove_listener(this);
  logs_.set_replication_check([](const TopicIdPartition&) { return false; });
  logs_.set_cleaned_end_query({});
  stop_.stop();
  co_await replica_health_.close();
}

runtime::Task<void> ReplicaManager::drain() {
  co_await directory_assigner_.close();
  co_await here_.gate_.wait_empty();
  co_await directory_mover_.close();
  co_await replicator_.close();
}

runtime::Task<void> ReplicaManager::close() {
  for (auto& [id, partition] : here_.partitions_.all()) {
    co_await partition->close({Errc::kNotLeader, "the broker is stopping"});
  }
  here_.partitions_.clear();
}

}  // namespace dohle::replication
