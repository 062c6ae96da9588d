#include <dohle/streams/test_driver.h>

#include <algorithm>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <base/collections.h>

#include "task/commit_metadata.h"
#include "task/task.h"

namespace dohle::v1::streams {
namespace detail {
namespace {

std::optional<std::string> owned(Bytes bytes) { return bytes.is_null() ? std::nullopt : std::optional(bytes.str()); }
Bytes viewed(const std::optional<std::string>& bytes) { return bytes ? Bytes(*bytes) : Bytes(); }

TestBytes owned(const OutputRecord& record) {
  TestBytes copy{owned(record.key), owned(record.value), record.timestamp_ms};
  for (const Header& header : record.headers) copy.headers.emplace_back(header.key, owned(header.value));
  return copy;
}

// A record as a consumer would return it. `topic` must outlive it.
struct FetchedRecord {
  FetchedRecord(std::string_view topic, std::int64_t offset, TestBytes content) : bytes(std::move(content)) {
    for (const auto& [name, value] : bytes.headers) headers.push_back({name, viewed(value)});
    record = {topic, 0, offset, bytes.timestamp_ms, false, -1, viewed(bytes.key), viewed(bytes.value), headers};
  }
  FetchedRecord(const FetchedRecord&) = delete;
  FetchedRecord& operator=(const FetchedRecord&) = delete;

  TestBytes bytes;
  std::vector<Header> headers;
  ConsumerRecord record;
};

}  // namespace

class TestDriverCore final : public RecordCollector {
 public:
  TestDriverCore(std::shared_ptr<const TopologyPlan> plan, TaskConfig config, std::int64_t cache_bytes,
                 std::int64_t now_ms)
      : plan_(std::move(plan)),
        config_(std::move(config)),
        budget_(std::numeric_limits<std::int64_t>::max(), cache_bytes),
        now_ms_(now_ms) {}

  Result<> start_global_task() {
    STREAMS_ASSIGN(global_task_, open_task(true, {global_backend_.get(), nullptr, this, &budget_}));
    return global_task_->start(now_ms_, {});
  }

  // Replaces the task with one that has only the changelogs and the committed offsets.
  Result<> start_task() {
    const Offsets committed = task_ ? task_->committable_offsets() : Offsets();
    task_.reset();
    backend_ = make_memory_backend(budget_);
    STREAMS_ASSIGN(task_, open_task(false, {backend_.get(), global_backend_.get(), this, &budget_, false,
                                            retention_time_of(committed).value_or(kEndOfTimeMs)}));
    for (const std::string& topic : std::exchange(matched_topics_, {})) {
      STREAMS_TRY(match_patterns(topic));
    }
    for (StateStore* store : task_->stores()) {
      std::int64_t offset = 0;
      for (const TestBytes& bytes : changelogs_[store->changelog_topic()]) {
        const FetchedRecord fetched(store->changelog_topic(), offset++, bytes);
        STREAMS_TRY(task_->restore(*store, {&fetched.record, 1}));
      }
    }
    return task_->start(now_ms_, committed);
  }

  Result<> send(const OutputRecord& record) override {
    TestBytes bytes = owned(record);
    if (bytes.timestamp_ms < 0) bytes.timestamp_ms = now_ms_;
    if (record.is_changelog) changelogs_[std::string(record.topic)].push_back(bytes);
    if (!record.is_changelog) in_flight_.emplace_back(record.topic, bytes);
    output_[std::string(record.topic)].push_back(std::move(bytes));
    return {};
  }
  Result<std::int32_t> partition_count(std::string_view /*topic*/) override { return 1; }

  Result<> pipe(const std::string& topic, const TestBytes& bytes) {
    if (!has_task()) return no_task();
    STREAMS_TRY(match_patterns(topic));
    if (!enqueue(*task_, topic, bytes) && !enqueue(*global_task_, topic, bytes)) {
      return Error{ErrorCode::kUnknownTopicOrPartition, "The topology does not read topic " + topic};
    }
    return drain();
  }

  Result<> advance(Duration advance) {
    if (!has_task()) return no_task();
    if (advance.count() < 0) return Error{ErrorCode::kInvalidRequest, "The wall clock cannot go back"};
    now_ms_ = add_ms(now_ms_, advance.count());
    for (Task* task : {global_task_.get(), task_.get()}) {
      STREAMS_TRY(task->punctuate(now_ms_));
    }
    if (is_auto_commit) STREAMS_TRY(flush());
    return drain();
  }

  Result<> commit() {
    if (!has_task()) return no_task();
    while (true) {
      if (Result<> flushed = flush(); !flushed || in_flight_.empty()) return flushed;
      STREAMS_TRY(drain());
    }
  }

  std::vector<TestBytes> take(const std::string& topic) {
    const auto found = output_.find(topic);
    return found == output_.end() ? std::vector<TestBytes>() : std::exchange(found->second, {});
  }
  [[nodiscard]] const std::map<std::string, std::vector<TestBytes>>& output() const { return output_; }
  [[nodiscard]] bool has_task() const { return task_ != nullptr; }
  [[nodiscard]] Task& task() const { return *task_; }
  [[nodiscard]] Task& global_task() const { return *global_task_; }
  [[nodiscard]] std::int64_t now_ms() const { return now_ms_; }
  static Error no_task() { return {ErrorCode::kInvalidRequest, "The driver could not be restarted"}; }

  bool is_auto_commit = true;

 private:
  Result<std::unique_ptr<Task>> open_task(bool is_global, const TaskEnvironment& environment) {
    std::vector<std::int32_t> ids;
    for (const Subtopology& subtopology : plan_->subtopologies) {
      if (subtopology.is_global == is_global) ids.push_back(subtopology.id);
    }
    STREAMS_ASSIGN(auto task, Task::open(plan_, {}, ids, config_, environment));
    for (std::size_t input = 0; input < task->input_topics().size(); ++input) task->set_position(input, -1, 0);
    return task;
  }

  // A topic exists from its first record on.
  Result<> match_patterns(const std::string& topic) {
    if (!plan_->graph.has_patterns() || std::ranges::count(task_->input_topics(), topic) > 0) return {};
    STREAMS_ASSIGN(const auto source, plan_->pattern_source_of(topic));
    if (source) task_->set_position(task_->add_input(*source, topic), -1, 0);
    matched_topics_.insert(topic);
    return {};
  }

  bool enqueue(Task& task, const std::string& topic, const TestBytes& bytes) {
    const auto input = std::ranges::find(task.input_topics(), topic);
    if (input == task.input_topics().end()) return false;
    for (const StateStore* store : task.stores()) {
      if (store->definition().source_topic == topic) changelogs_[topic].push_back(bytes);
    }
    const auto fetched = std::make_shared<FetchedRecord>(*input, end_offsets_[topic]++, bytes);
    task.add_records(input - task.input_topics().begin(), {&fetched->record, 1}, fetched);
    return true;
  }

  Result<> flush() {
    Result<> flushed = task_->flush();
    task_->mark_committed();
    return flushed;
  }

  // Records that the topology writes and also reads come back after each step.
  Result<> drain() {
    while (true) {
      for (const auto& [topic, bytes] : std::exchange(in_flight_, {})) {
        STREAMS_TRY(match_patterns(topic));
        if (!enqueue(*task_, topic, bytes)) enqueue(*global_task_, topic, bytes);
      }
      STREAMS_ASSIGN(const std::size_t global_records, global_task_->process(now_ms_, 1));
      if (global_records > 0) continue;
      STREAMS_ASSIGN(const std::size_t records, task_->process(now_ms_, 1));
      if (records == 0) return {};
      if (is_auto_commit || task_->is_commit_requested()) STREAMS_TRY(flush());
    }
  }

  std::shared_ptr<const TopologyPlan> plan_;
  TaskConfig config_;
  MemoryBudget budget_;
  std::int64_t now_ms_;
  std::map<std::string, std::vector<TestBytes>> output_;  // not read yet
  std::map<std::string, std::vector<TestBytes>> changelogs_;
  std::vector<std::pair<std::string, TestBytes>> in_flight_;
  std::map<std::string, std::int64_t> end_offsets_;
  std::set<std::string> matched_topics_;
  std::unique_ptr<StateBackend> global_backend_ = make_memory_backend(budget_);
  std::unique_ptr<StateBackend> backend_;
  std::unique_ptr<Task> global_task_;
  std::unique_ptr<Task> task_;
};

Result<> pipe(TestDriverCore& driver, const std::string& topic, const DataType& key_type, const DataType& value_type,
              const RawRecord& record, bool has_timestamp) {
  TestBytes bytes = owned(
      OutputRecord{.timestamp_ms = has_timestamp ? record.timestamp_ms : driver.now_ms(), .headers = record.headers});
  if (record.key != nullptr) {
    STREAMS_ASSIGN(bytes.key, try_write(key_type.codec.get(), topic, record.key));
  }
  if (record.value != nullptr) {
    STREAMS_ASSIGN(bytes.value, try_write(value_type.codec.get(), topic, record.value));
  }
  return driver.pipe(topic, bytes);
}

std::vector<TestBytes> take_output(TestDriverCore& driver, const std::string& topic) { return driver.take(topic); }

}  // namespace detail

TopologyTestDriver::TopologyTestDriver(std::unique_ptr<detail::TestDriverCore> core) : core_(std::move(core)) {}
TopologyTestDriver::TopologyTestDriver(TopologyTestDriver&& other) noexcept = default;
TopologyTestDriver& TopologyTestDriver::operator=(TopologyTestDriver&& other) noexcept = default;
TopologyTestDriver::~TopologyTestDriver() = default;

Result<TopologyTestDriver> TopologyTestDriver::open(const Topology& topology, const Settings& settings,
                                                    std::int64_t wall_clock_ms) {
  Settings all = settings;
  all.emplace("application.id", "test");
  STREAMS_ASSIGN(auto plan, detail::plan_topology(topology, all));
  STREAMS_ASSIGN(auto config, detail::TaskConfig::parse(all));
  std::int64_t cache_bytes = 10 << 20;
  const ConfigKey cache = config_key("statestore.cache.max.bytes", cache_bytes, 0, INT64_MAX, "Record cache size.");
  STREAMS_TRY(detail::read_settings(all, {cache}));
  auto core = std::make_unique<detail::TestDriverCore>(std::move(plan), std::move(config), cache_bytes, wall_clock_ms);
  STREAMS_TRY(core->start_global_task());
  STREAMS_TRY(core->start_task());
  return TopologyTestDriver(std::move(core));
}

std::vector<std::string> TopologyTestDriver::produced_topic_names() const { return map_keys(core_->output()); }

Result<> TopologyTestDriver::advance_wall_clock_time(Duration advance) { return core_->advance(advance); }
void TopologyTestDriver::set_auto_commit(bool is_enabled) { core_->is_auto_commit = is_enabled; }
Result<> TopologyTestDriver::commit() { return core_->commit(); }

Result<> TopologyTestDriver::restart() {
  STREAMS_TRY(commit());
  return core_->start_task();
}

std::int64_t TopologyTestDriver::dropped_records() const {
  return core_->has_task() ? core_->task().metrics().dropped_records + core_->global_task().metrics().dropped_records
                           : 0;
}

Result<std::shared_ptr<detail::RawStore>> TopologyTestDriver::find_store(std::string_view name,
                                                                         const detail::StoreSignature& type) {
  if (!core_->has_task()) return detail::TestDriverCore::no_task();
  detail::StateStore* store = core_->global_task().find_store(name);
  if (store == nullptr) store = core_->task().find_store(name);
  if (store == nullptr) return Error{ErrorCode::kResourceNotFound, "The topology has no store " + std::string(name)};
  if (!store->matches(type)) {
    return Error{ErrorCode::kInvalidRequest,
                 "Store " + std::string(name) + " is of another kind, or has other key or value types"};
  }
  return std::shared_ptr<detail::RawStore>(std::shared_ptr<void>(), store);
}

}  // namespace dohle::v1::streams
