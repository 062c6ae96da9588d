#include <dohle/streams/kafka_streams.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include <client/partitioner.h>
#include <fmt/format.h>
#include <runtime/live/guest_shard.h>
#include <runtime/live/system.h>

#include "rocksdb/rocksdb_state.h"
#include "runtime/global_thread.h"
#include "runtime/key_lookup.h"
#include "runtime/stream_thread.h"

namespace dohle::v1::streams {
namespace detail {

// An instance on real threads.
class KafkaStreamsCore {
 public:
  // `stream` and `global` are used only on the shard.
  struct Thread {
    std::unique_ptr<StreamThread> stream;
    std::unique_ptr<GlobalThread> global;
    runtime::GuestShard guest{runtime::GuestShard::Drive::kByOwnThread};
  };

  KafkaStreamsCore(std::shared_ptr<const TopologyPlan> plan, StreamsConfig config, Listeners listeners)
      : instance(std::move(plan), std::move(config), std::move(listeners), *files_,
                 [this](MemoryBudget& budget) { return rocksdb_opener(budget, *files_); }) {}

  Result<> start() {
    STREAMS_TRY(check_may_block());
    const auto hold = monitor_.enter();
    if (!instance.start()) return Error{ErrorCode::kInvalidRequest, "An instance can be started only once"};
    const auto count = static_cast<std::size_t>(instance.live_threads());
    heartbeats_ = std::make_unique<runtime::GuestShard>(runtime::GuestShard::Drive::kByOwnThread);
    for (std::size_t i = 0; i < count; ++i) threads_.push_back(std::make_unique<Thread>());
    has_threads_ = true;
    for (std::size_t i = 0; i < count; ++i) {
      runtime::spawn_on(threads_[i]->guest.shard().executor(), run(i, i + 1 == count && instance.has_global_stores()));
    }
    return {};
  }

  Result<> clean_up() {
    STREAMS_TRY(check_may_block());
    const auto hold = monitor_.enter();
    if (instance.state() != State::kCreated)
      return Error{ErrorCode::kInvalidRequest, "clean_up() comes before start()"};
    return instance.directory.clear();
  }

  [[nodiscard]] std::span<const std::unique_ptr<Thread>> threads() const {
    return has_threads_ ? std::span(threads_) : std::span<const std::unique_ptr<Thread>>();
  }

  [[nodiscard]] Result<> check_may_block() const {
    const auto is_here = [](const auto& thread) { return thread->guest.is_here(); };
    // A listener can also run on the thread that calls start() or wait().
    if (!instance.is_in_listener() && std::ranges::none_of(threads(), is_here)) return {};
    return Error{ErrorCode::kInvalidRequest, "This call blocks, so it cannot be made from a processor or listener"};
  }

 private:
  runtime::Task<void> run(std::size_t index, bool is_global) {
    Thread& thread = *threads_[index];
    if (is_global) {
      thread.global = std::make_unique<GlobalThread>(thread.guest.shard(), instance, index);
      co_await thread.global->run();
    } else {
      thread.stream = std::make_unique<StreamThread>(thread.guest.shard(), heartbeats_->shard(), instance, index);
      co_await thread.stream->run();
    }
    thread.global.reset();
    thread.stream.reset();
    instance.set_thread_state(index, State::kNotRunning);
  }

  std::unique_ptr<runtime::FileSystem> files_ = runtime::make_system_files();

 public:
  Instance instance;

 private:
  runtime::Monitor monitor_;
  std::atomic<bool> has_threads_ = false;
  std::vector<std::unique_ptr<Thread>> threads_;
  std::unique_ptr<runtime::GuestShard> heartbeats_;  // stops first, since it posts to the threads
};

namespace {

Result<const Subtopology*> subtopology_of(const TopologyPlan& plan, std::string_view store) {
  for (const Subtopology& subtopology : plan.subtopologies) {
    if (std::ranges::count(subtopology.stores, store) > 0) return &subtopology;
  }
  return Error{ErrorCode::kInvalidRequest, fmt::format("The topology has no store {}", store)};
}

// One query, on its way through the threads.
struct StoreVisit {
  std::string_view name;
  const Subtopology& subtopology;
  const StoreSignature& type;
  const QueryOptions& options;
  const std::function<bool(std::shared_ptr<RawStore>)>& find;
  std::optional<KeyLookup> lookup = {};
  std::set<std::int32_t> visited = {};
  std::optional<Error> error = {};

  void read(const Task* task, std::int32_t partition, std::int32_t partition_count) {
    if (task == nullptr) {
      error = {ErrorCode::kRebalanceInProgress, fmt::format("Store {} is being restored; try again", name)};
      return;
    }
    StateStore* store = task->find_store(name);
    if (!store->matches(type)) {
      error = {ErrorCode::kInvalidRequest, fmt::format("Store {} is of another kind, or has other types", name)};
      return;
    }
    try {
      if (!visited.insert(partition).second) return;
      const bool is_found = find({std::shared_ptr<void>(), store});
      if (lookup && is_found) lookup->note_found();
      if (lookup) lookup->note_partition(*store, partition, partition_count);
    } catch (const TaskFailure& failure) {
      error = failure.error;
    } catch (const std::exception& failure) {
      error = {ErrorCode::kInvalidRecord, fmt::format("Cannot read store {}: {}", name, failure.what())};
    } catch (...) {
      error = {ErrorCode::kUnknownServerError, fmt::format("The query of store {} threw", name)};
    }
  }

  void run_on(const KafkaStreamsCore::Thread& thread) {
    if (subtopology.is_global && thread.global) read(thread.global->task(), 0, 1);
    if (!thread.stream) return;
    for (const auto& [id, owned] : thread.stream->tasks()) {
      if (error || id.subtopology != subtopology.id || options.partition.value_or(id.partition) != id.partition)
        continue;
      const bool is_readable = options.stale_stores || owned->phase == OwnedTask::Phase::kRunning;
      if (owned->is_active || (options.stale_stores && owned->task)) {
        read(is_readable ? owned->task.get() : nullptr, id.partition, owned->task ? (*owned->offsets)->task_count : 0);
      }
    }
  }
};

}  // namespace
}  // namespace detail

std::string_view to_string(State state) {
  constexpr std::string_view kNames[] = {"CREATED",     "REBALANCING",   "RUNNING", "PENDING_SHUTDOWN",
                                         "NOT_RUNNING", "PENDING_ERROR", "ERROR"};
  return kNames[static_cast<std::size_t>(state)];
}

Result<KafkaStreams> KafkaStreams::open(const Topology& topology, const Settings& settings, Listeners listeners) {
  STREAMS_TRY(detail::check_rocksdb_version());
  STREAMS_ASSIGN(auto plan, detail::plan_topology(topology, settings));
  STREAMS_ASSIGN(auto config, detail::StreamsConfig::parse(settings, plan->graph.has_patterns()));
  STREAMS_TRY(detail::make_state_directory_private(config.state_dir, plan->application_id));
  auto core = std::make_unique<detail::KafkaStreamsCore>(plan, std::move(config), std::move(listeners));
  STREAMS_TRY(core->instance.directory.lock(*runtime::make_system_random()));
  return KafkaStreams(std::move(core));
}

KafkaStreams::KafkaStreams(std::unique_ptr<detail::KafkaStreamsCore> core) : core_(std::move(core)) {}
KafkaStreams::KafkaStreams(KafkaStreams&& other) noexcept = default;

KafkaStreams& KafkaStreams::operator=(KafkaStreams&& other) noexcept {
  KafkaStreams previous(std::move(other));
  std::swap(core_, previous.core_);
  return *this;
}

KafkaStreams::~KafkaStreams() {
  if (!core_) return;
  request_close();
  (void)wait();
}

Result<> KafkaStreams::clean_up() { return core_->clean_up(); }
Result<> KafkaStreams::start() { return core_->start(); }

Result<> KafkaStreams::wait() {
  STREAMS_TRY(core_->check_may_block());
  return core_->instance.wait();
}

void KafkaStreams::request_close() { core_->instance.is_closing = true; }

Result<> KafkaStreams::close(Duration timeout) {
  core_->instance.close_timeout_ms = timeout.count();
  request_close();
  return wait();
}

void KafkaStreams::pause() { core_->instance.is_paused = true; }
void KafkaStreams::resume() { core_->instance.is_paused = false; }
bool KafkaStreams::is_paused() const { return core_->instance.is_paused; }
State KafkaStreams::state() const { return core_->instance.state(); }
Metrics KafkaStreams::metrics() const { return core_->instance.metrics(); }
std::string KafkaStreams::prometheus_metrics() const { return core_->instance.prometheus_metrics(); }

Result<> KafkaStreams::query_raw(std::string_view store, const detail::StoreSignature& type,
                                 const QueryOptions& options, const void* key,
                                 const std::function<bool(std::shared_ptr<detail::RawStore>)>& find) const {
  STREAMS_TRY(core_->check_may_block());
  STREAMS_ASSIGN(const auto subtopology, detail::subtopology_of(*core_->instance.plan, store));
  // A partition that is between two threads, or being started again, would look like a key that does not exist.
  const auto is_settled = [&] {
    return options.partition || options.stale_stores || core_->instance.state() == State::kRunning;
  };
  const Error unsettled{ErrorCode::kRebalanceInProgress,
                        fmt::format("The instance is {}", to_string(core_->instance.state()))};
  if (!is_settled()) return unsettled;
  detail::StoreVisit query{store, *subtopology, type, options, find};
  if (key != nullptr && !options.partition) query.lookup.emplace(key);
  for (const auto& thread : core_->threads()) {
    thread->guest.run([&] { query.run_on(*thread); });
    if (query.error) return *query.error;
  }
  if (!is_settled()) return Error{ErrorCode::kRebalanceInProgress, "A rebalance began during the query"};
  if (!query.visited.empty()) return query.lookup ? query.lookup->verdict(store) : Result<>();
  return Error{ErrorCode::kNotLeaderOrFollower, fmt::format("This instance has no such partition of store {}", store)};
}

Result<KeyQueryMetadata> KafkaStreams::locate(std::string_view store, const std::type_info& type,
                                              const void* key) const {
  const auto ownership = core_->instance.ownership();
  const detail::TopologyPlan& plan = *ownership->plan;
  STREAMS_ASSIGN(const auto subtopology, detail::subtopology_of(plan, store));
  const std::optional<HostInfo>& self = core_->instance.config.server;
  if (!self) return Error{ErrorCode::kInvalidConfig, "application.server is not set"};
  if (subtopology->is_global) return KeyQueryMetadata{*self, {}, -1};
  const detail::DataType& key_type = plan.graph.stores().at(std::string(store)).key;
  if (*key_type.id != type)
    return Error{ErrorCode::kInvalidRequest, fmt::format("Store {} has another key type", store)};

  TopicPartition input;
  std::int32_t count = 0;
  for (const std::string& topic : detail::input_topics_of(*subtopology)) {
    const auto found = ownership->partition_counts.find(topic);
    if (found == ownership->partition_counts.end() || found->second <= count) continue;
    input.topic = topic;
    count = found->second;
  }
  const Error unknown{ErrorCode::kRebalanceInProgress,
                      fmt::format("The key's owner in store {} is not known yet", store)};
  if (count == 0) return unknown;
  STREAMS_ASSIGN(const std::string bytes, detail::try_write(key_type.codec.get(), input.topic, key));
  input.partition = client::partition_for_key(as_bytes(bytes), count);
  if (!ownership->active.contains(input)) return unknown;
  return KeyQueryMetadata{ownership->active.at(input), to_vector(find_or(ownership->standby, input)), input.partition};
}

Result<std::vector<HostInfo>> KafkaStreams::hosts_for_store(std::string_view store) const {
  const auto ownership = core_->instance.ownership();
  STREAMS_ASSIGN(const auto subtopology, detail::subtopology_of(*ownership->plan, store));
  const std::vector<std::string> topics = detail::input_topics_of(*subtopology);
  std::set<HostInfo> hosts;
  for (const auto& [partition, host] : ownership->active) {
    if (subtopology->is_global || std::ranges::count(topics, partition.topic) > 0) hosts.insert(host);
  }
  return std::vector<HostInfo>(hosts.begin(), hosts.end());
}

}  // namespace dohle::v1::streams
