#include "runtime/global_thread.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <base/log.h>
#include <fmt/format.h>

namespace dohle::v1::streams::detail {
namespace {

class SharedStore final : public ByteStore {
 public:
  SharedStore(ByteStore& store, runtime::Monitor& monitor) : store_(store), monitor_(monitor) {}
  bool get(std::string_view key, std::string& value) override {
    const auto hold = monitor_.enter();
    return store_.get(key, value);
  }
  void put(std::string_view key, std::string_view value) override {
    const auto hold = monitor_.enter();
    store_.put(key, value);
  }
  void remove(std::string_view key) override {
    const auto hold = monitor_.enter();
    store_.remove(key);
  }
  void remove_range(KeyRange range) override {
    const auto hold = monitor_.enter();
    store_.remove_range(range);
  }
  void scan(KeyRange range, bool backward, const Visitor& visit) override {
    const auto hold = monitor_.enter();
    store_.scan(range, backward, visit);
  }
  [[nodiscard]] StoreSize estimate_size() const override {
    const auto hold = monitor_.enter();
    return store_.estimate_size();
  }

 private:
  ByteStore& store_;
  runtime::Monitor& monitor_;
};

constexpr const char* kGlobalTask = "global";

std::string offset_name_of(const Subtopology& subtopology, std::int32_t partition) {
  return fmt::format("{}/{}", subtopology.stores.front(), partition);
}

}  // namespace

// The global task's state, behind a lock for the stream threads.
class GlobalThread::SharedState final : public StateBackend {
 public:
  explicit SharedState(std::unique_ptr<LocalState> state) : local(std::move(state)) {}

  Result<ByteStore*> open(const StoreDefinition& store) override {
    const auto hold = monitor.enter();
    STREAMS_ASSIGN(ByteStore * opened, local->open(store));
    return &stores_.try_emplace(store.name, *opened, monitor).first->second;
  }
  [[nodiscard]] std::optional<std::int64_t> committed_offset(const std::string& name) const override {
    const auto hold = monitor.enter();
    return local->committed_offset(name);
  }
  Result<> commit(const std::map<std::string, std::int64_t>& next_offsets) override {
    const auto hold = monitor.enter();
    return local->commit(next_offsets);
  }

  std::unique_ptr<LocalState> local;
  mutable runtime::Monitor monitor;

 private:
  std::map<std::string, SharedStore> stores_;
};

GlobalThread::GlobalThread(runtime::Shard& shard, Instance& instance, std::size_t index)
    : shard_(shard),
      instance_(instance),
      index_(index),
      cluster_(shard, instance.client_config(instance.config.global_consumer.client, index, "global-consumer")),
      consumer_(cluster_, instance.config.global_consumer.own) {
  for (const Subtopology& subtopology : instance.plan->subtopologies) {
    if (subtopology.is_global) subtopologies_.push_back(subtopology.id);
  }
}

runtime::Task<void> GlobalThread::watch() {
  const auto pass = gate_.enter();
  constexpr int kTicksPerReport = 5;
  for (int tick = 0; !instance_.is_closing; tick = (tick + 1) % kTicksPerReport) {
    if (tick == 0 && task_) publish_metrics();
    co_await runtime::sleep_for(std::chrono::milliseconds(100));
  }
  cluster_.cut();
}

void GlobalThread::publish_metrics() {
  std::vector<MetricSample> samples;
  append_rates_and_sizes(*task_, instance_.plan->graph, metric_history_, cluster_.now().ms(), samples);
  instance_.set_metrics(index_, std::move(samples));
}

runtime::Task<Result<>> GlobalThread::look_up() {
  fingerprint_.clear();
  sources_.clear();
  std::vector<Partition> partitions;
  std::vector<std::string> topics;
  for (const std::int32_t id : subtopologies_) {
    const Subtopology& subtopology = instance_.plan->subtopologies[id];
    STREAMS_CO_TRY(co_await require_topics(cluster_, subtopology.source_topics));
    const client::TopicInfo& topic = *cluster_.metadata().topic(subtopology.source_topics.front());
    const std::string& store = subtopology.stores.front();
    topics.push_back(topic.name);
    fingerprint_ += fingerprint_of(instance_.plan->graph.stores().at(store)) + topic.id.to_string();
    for (const client::PartitionInfo& partition : topic.partitions) {
      partitions.push_back({topic.name, partition.index});
      sources_[partitions.back()] = {&subtopology, offset_name_of(subtopology, partition.index), topic.id, {}};
    }
  }
  client::Admin admin(cluster_);
  tombstone_retention_ms_ = co_await tombstone_retention(admin, std::move(topics));
  // A running instance cannot read past an open transaction either, so the start does not wait for one.
  const client::IsolationLevel isolation = instance_.config.global_consumer.own.isolation_level;
  STREAMS_CO_ASSIGN(const auto ranges, co_await offset_ranges(admin, std::move(partitions), isolation));
  for (const auto& [partition, range] : ranges) sources_.at(partition).range = range;
  co_return Result<>();
}

Result<> GlobalThread::open_task() {
  const bool is_new = state_ == nullptr;
  if (is_new) state_ = std::make_shared<SharedState>(instance_.directory.acquire(kGlobalTask, fingerprint_));
  TaskConfig config = instance_.config.task;
  config.max_task_idle_ms = config.max_lag_ms = 0;
  config.max_skew_ms = -1;
  STREAMS_ASSIGN(task_, Task::open(instance_.plan, {-1, -1}, subtopologies_, config,
                                   {.backend = state_.get(), .budget = &instance_.budget}));
  metric_history_ = {};
  // Each partition gets an input of its own instead, so that the task merges them by timestamp.
  for (std::size_t input = 0; input < task_->input_topics().size(); ++input) task_->set_position(input, -1, 0);
  if (!is_new) return {};
  for (auto& [partition, source] : sources_) {
    source.next_offset = state_->committed_offset(source.offset_name).value_or(source.range.start);
    source.caught_up = empty_now(partition.topic);
    source.caught_up.load(*state_, source.offset_name);
  }
  return {};
}

CatchUpTime GlobalThread::empty_now(const std::string& topic) const {
  return {tombstone_retention_ms_.at(topic), shard_.clock().wall_ms()};
}

// The next commit stores the new offsets together with the deletion.
Result<> GlobalThread::clear_outdated_stores() {
  for (const auto& [outdated, known] : sources_) {
    if (known.next_offset >= known.range.end || !known.caught_up.may_miss_tombstones(shard_.clock().wall_ms()))
      continue;
    const std::string& store = known.subtopology->stores.front();
    STREAMS_ASSIGN(ByteStore * rows, state_->open(instance_.plan->graph.stores().at(store)));
    STREAMS_TRY(clear_outdated_store(*rows, store, outdated.topic));
    for (auto& [partition, source] : sources_) {
      if (partition.topic != outdated.topic) continue;
      source.next_offset = source.range.start;
      source.caught_up = empty_now(partition.topic);
    }
    // A window or versioned store has read its metadata, which is gone now.
    STREAMS_TRY(open_task());
  }
  return {};
}

Result<> GlobalThread::close_task(StateDirectory::Release how) {
  task_.reset();
  if (!state_) return {};
  return instance_.directory.release(kGlobalTask, std::move(std::exchange(state_, nullptr)->local), how);
}

runtime::Task<Result<>> GlobalThread::open() {
  constexpr int kAttemptsForTopic = 10;  // it may have just been created
  Result<> result;
  for (int attempt = 1; !(result = co_await look_up()); ++attempt) {
    const Error& error = result.error();
    const bool is_missing = error.code == ErrorCode::kUnknownTopicOrPartition && attempt >= kAttemptsForTopic;
    if (is_missing || !is_recoverable(error) || instance_.is_closing) co_return result;
    if (attempt % kAttemptsForTopic == 0) log::warn("streams", "Cannot load global stores yet: {}", error.message);
    co_await runtime::sleep_for(std::chrono::milliseconds(500));
  }
  result = open_task();
  const auto fits = [](const auto& entry) { return entry.second.range.contains(entry.second.next_offset); };
  if (result && !std::ranges::all_of(sources_, fits)) {
    log::warn("streams", "A global store no longer matches its topic; rebuilding the global stores");
    result = close_task(StateDirectory::Release::kInvalid);
    if (result) result = open_task();
  }
  if (result) result = clear_outdated_stores();
  checkpoint_at_ms_ = cluster_.now().ms();
  polled_at_ms_ = shard_.clock().wall_ms();
  co_return result ? start_task() : result;
}

void GlobalThread::start_reading(const Partition& partition, Source& source) {
  source.input = task_->add_input(source.subtopology->nodes.front(), partition.topic);
  task_->set_position(source.input, source.next_offset, is_loaded_ ? 0 : -1);
  consumer_.seek(partition, source.next_offset);
  consumer_.resume({partition});
}

Result<> GlobalThread::start_task() {
  consumer_.assign(map_keys(sources_));
  for (auto& [partition, source] : sources_) start_reading(partition, source);
  return task_->start(shard_.clock().wall_ms(), {});
}

// In the background, so that a broker that is slow to respond does not hold up the known partitions.
runtime::Task<void> GlobalThread::watch_partitions() {
  const auto pass = gate_.enter();
  client::Admin admin(cluster_);
  while (co_await runtime::sleep_for(topic_watch_interval(cluster_), &cluster_.stop())) {
    for (const std::int32_t id : subtopologies_) {
      const Subtopology& subtopology = instance_.plan->subtopologies[id];
      if (!co_await require_topics(cluster_, subtopology.source_topics)) continue;
      const client::TopicInfo& topic = *cluster_.metadata().topic(subtopology.source_topics.front());
      const dohle::Uuid topic_id = topic.id;
      std::vector<Partition> added;
      for (const client::PartitionInfo& partition : topic.partitions) {
        if (!sources_.contains({topic.name, partition.index})) added.push_back({topic.name, partition.index});
      }
      if (added.empty()) continue;
      const auto ranges =
          co_await offset_ranges(admin, std::move(added), instance_.config.global_consumer.own.isolation_level);
      if (!ranges) continue;
      for (const auto& [partition, range] : *ranges) {
        const std::string name = offset_name_of(subtopology, partition.partition);
        added_sources_[partition] = {&subtopology, name, topic_id, range, range.start, empty_now(partition.topic)};
      }
    }
  }
}

void GlobalThread::add_new_partitions() {
  for (const auto& [partition, source] : std::exchange(added_sources_, {})) {
    if (!sources_.emplace(partition, source).second) continue;
    log::info("streams", "Reading the new partition {} of global topic {}", partition.partition, partition.topic);
    consumer_.assign(map_keys(sources_));
    start_reading(partition, sources_.at(partition));
  }
}

// The stream threads are reading the stores, so these cannot be rebuilt before a restart.
Result<> GlobalThread::check_topics() const {
  for (const auto& [partition, source] : sources_) {
    if (!was_recreated(cluster_, partition.topic, source.topic_id)) continue;
    return Error{
        ErrorCode::kInconsistentTopicId,
        fmt::format("Topic {} of a global store was re-created; a restart rebuilds the store", partition.topic), true};
  }
  return {};
}

Result<> GlobalThread::commit() {
  STREAMS_TRY(task_->flush());
  std::map<std::string, std::int64_t> offsets;
  for (const auto& [partition, source] : sources_) {
    // An offset outside the topic makes the next start rebuild the stores.
    offsets[source.offset_name] = source.needs_rebuild ? -1 : source.next_offset;
    source.caught_up.save(source.offset_name, offsets);
  }
  STREAMS_TRY(state_->commit(offsets));
  task_->mark_committed();
  if (cluster_.now().ms() - checkpoint_at_ms_ < instance_.config.checkpoint_interval_ms) return {};
  checkpoint_at_ms_ = cluster_.now().ms();
  const auto hold = state_->monitor.enter();
  return state_->local->checkpoint();
}

// After a long outage or freeze, the offsets that are missing may have been tombstones. The stream threads are reading
// the store, so it cannot be rebuilt now. Transactions leave gaps too, so this is no reason to stop.
void GlobalThread::check_for_compaction(Source& source, std::span<const ConsumerRecord> records) const {
  const std::int64_t wall_ms = shard_.clock().wall_ms();
  if (!is_loaded_ || source.needs_rebuild || records.empty() || task_->buffered_records(source.input) > 0) return;
  if (!source.caught_up.may_miss_tombstones(wall_ms)) return;
  const ConsumerRecord& first = records.front();
  const CatchUpTime written(tombstone_retention_ms_.at(source.subtopology->source_topics.front()), first.timestamp_ms);
  const bool has_inner_gap = records.back().offset - first.offset >= std::ssize(records);
  source.needs_rebuild = first.offset > source.next_offset || (has_inner_gap && written.may_miss_tombstones(wall_ms));
  if (!source.needs_rebuild) return;
  log::warn("streams",
            "Global store {} may have been further behind its topic than delete.retention.ms, and may keep deleted "
            "rows; a restart rebuilds it",
            source.subtopology->stores.front());
}

// Adding partitions moves keys, so the older values of a key can be in another partition. While the stores are being
// loaded, a record therefore waits until each other partition has a newer one, or has been read to its end.
Result<> GlobalThread::process(client::ConsumerRecords polled, std::int64_t fetched_ms) {
  const auto batch = std::make_shared<const PolledRecords>(std::move(polled));
  for (const auto run : batch->runs()) {
    Source& source = sources_.at(partition_of(run));
    check_for_compaction(source, run);
    task_->add_records(source.input, run, batch);
  }
  for (const auto& [partition, position] : consumer_.positions()) {
    const Source& source = sources_.at(partition);
    const std::int64_t lag = is_loaded_ ? 0 : std::max<std::int64_t>(source.range.end - position.offset, 0);
    task_->set_position(source.input, position.offset, lag);
  }
  const std::int64_t wall_ms = shard_.clock().wall_ms();
  Result<std::size_t> processed = task_->process(wall_ms, std::numeric_limits<std::size_t>::max());
  // It has stopped early if a processor has asked for a commit, and does so only once.
  if (processed && task_->is_commit_requested())
    processed = task_->process(wall_ms, std::numeric_limits<std::size_t>::max());
  for (auto& [partition, source] : sources_) {
    const std::size_t buffered = task_->buffered_records(source.input);
    const std::int64_t previous = std::exchange(source.next_offset, task_->next_offset(source.input));
    if (previous != source.next_offset && buffered == 0 && consumer_.lag(partition).value_or(1) <= 0) {
      source.caught_up.advance(fetched_ms);
    }
    const bool is_full = std::cmp_greater_equal(buffered, instance_.config.buffered_records);
    is_full ? consumer_.pause({partition}) : consumer_.resume({partition});
  }
  if (!processed) return processed.error();
  if (!batch->runs().empty()) failing_since_ms_.reset();
  return task_->punctuate(wall_ms);
}

runtime::Task<Result<>> GlobalThread::step() {
  add_new_partitions();
  // A response can be from before a freeze, so its lag counts for the time of the previous poll.
  const std::int64_t fetched_ms = std::exchange(polled_at_ms_, shard_.clock().wall_ms());
  auto polled = co_await consumer_.poll(std::clamp<std::int64_t>(instance_.config.poll_ms, 1, 100));
  STREAMS_CO_TRY(check_topics());
  if (!polled && polled.error().code == protocol::ErrorCode::kOffsetOutOfRange) {
    co_return Error{ErrorCode::kOffsetOutOfRange,
                    "A global store no longer matches its topic; a restart rebuilds it: " + polled.error().message,
                    true};
  }
  if (!polled) co_return to_error(polled.error());
  STREAMS_CO_TRY(process(std::move(*polled), fetched_ms));
  STREAMS_CO_TRY(commit());
  const auto is_at_end = [](const auto& entry) { return entry.second.next_offset >= entry.second.range.end; };
  if (!is_loaded_ && std::ranges::all_of(sources_, is_at_end)) {
    is_loaded_ = true;
    instance_.global_backend = state_.get();
    instance_.set_thread_state(index_, State::kRunning);
  }
  co_return Result<>();
}

// Continues on the same stores with a new task, at the first record that was not processed.
runtime::Task<Result<>> GlobalThread::recover(Error error) {
  if (!failing_since_ms_) failing_since_ms_ = cluster_.now().ms();
  if (!is_recoverable(error) || instance_.is_closing) co_return error;
  if (cluster_.now().ms() - *failing_since_ms_ > instance_.config.task_timeout_ms) co_return error;
  log::warn("streams", "Restarting the global task: {}", error.message);
  co_await runtime::sleep_for(std::chrono::seconds(1));
  task_->close();
  const Result<> opened = open_task();
  co_return opened ? start_task() : opened;
}

runtime::Task<void> GlobalThread::run() {
  runtime::spawn(watch());
  Result<> result = co_await open();
  if (result) runtime::spawn(watch_partitions());
  while (result && !instance_.is_closing) {
    result = co_await step();
    if (!result) result = co_await recover(result.error());
    co_await runtime::sleep_for({});  // gives the network a turn
  }
  if (!result && !(instance_.is_closing && is_recoverable(result.error()))) {
    (void)instance_.handle_error(result.error(), false);
  }
  instance_.set_thread_state(index_, State::kPendingShutdown);
  while (instance_.live_threads() > 1) co_await runtime::sleep_for(std::chrono::milliseconds(20));
  is_loaded_ = false;
  result = close_task(result ? StateDirectory::Release::kCommitted : StateDirectory::Release::kUncommitted);
  if (!result) (void)instance_.handle_error(result.error(), false);
  co_await gate_.wait_empty();
  co_await consumer_.close();
  co_await cluster_.close();
}

}  // namespace dohle::v1::streams::detail
