#include "task/task.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include <base/log.h>
#include <fmt/format.h>

#include "state/suppression_buffer.h"
#include "task/commit_metadata.h"
#include "task/registry_codec.h"

namespace dohle::v1::streams::detail {

// Turns exceptions into the task's failure.
template <typename Work>
Result<> Task::run(const Work& work) {
  if (failure_) return *failure_;
  try {
    work();
    return {};
  } catch (const TaskFailure& failure) {
    failure_ = failure.error;
  } catch (const std::exception& failure) {
    failure_ = {ErrorCode::kUnknownServerError, fmt::format("Task {} failed: {}", context_.name(), failure.what())};
  } catch (...) {
    failure_ = {ErrorCode::kUnknownServerError,
                fmt::format("Task {} failed with an exception that is not a std::exception", context_.name())};
  }
  return *failure_;
}

Task::Task(std::shared_ptr<const TopologyPlan> plan, TaskId id, const TaskConfig& config,
           const TaskEnvironment& environment)
    : plan_(std::move(plan)), context_(id, plan_->application_id, config, environment.collector, *environment.budget) {
  context_.handlers = &plan_->graph.handlers;
  if (config.has_watermarks()) context_.retention_time_ms = environment.retention_time_ms;
  has_upstream_ = environment.has_upstream && config.max_lag_ms != 0;
}

Task::~Task() { close(); }

Result<std::unique_ptr<Task>> Task::open(std::shared_ptr<const TopologyPlan> plan, TaskId id,
                                         std::span<const std::int32_t> subtopologies, const TaskConfig& config,
                                         const TaskEnvironment& environment) {
  std::unique_ptr<Task> task(new Task(std::move(plan), id, config, environment));
  const TopologyGraph& graph = task->plan_->graph;
  const Result<> opened = task->run([&] {
    for (const std::int32_t subtopology : subtopologies) {
      const std::vector<std::size_t>& nodes = task->plan_->subtopologies.at(subtopology).nodes;
      task->node_indexes_.insert(task->node_indexes_.end(), nodes.begin(), nodes.end());
    }
    std::ranges::sort(task->node_indexes_);
    for (const std::size_t index : task->node_indexes_) {
      const NodeDefinition& node = graph.nodes()[index];
      for (const std::string& store : node.stores) {
        if (task->find_store(store) == nullptr) task->stores_.push_back(&task->open_store(store, *environment.backend));
      }
      for (const std::string& topic : node.source.topics) task->add_input(index, topic);
    }
    for (const auto& [name, store] : graph.stores()) {
      if (!graph.is_global_store(name) || environment.global_backend == nullptr || task->find_store(name)) continue;
      task->open_store(name, *environment.global_backend).make_read_only();
      task->resources_.global_stores.push_back(name);
    }
  });
  if (!opened) return opened.error();
  return task;
}

std::size_t Task::add_input(std::size_t source, const std::string& topic) {
  Input& input = *inputs_.emplace_back(std::make_unique<Input>());
  input.topic = context_.intern(input_topics_.emplace_back(plan_->full_name(topic)));
  input.source = source;
  input.is_own_topic = plan_->writes(*input.topic);
  if (!plan_->graph.nodes()[source].is_global && !plan_->graph.repartition_topics().contains(topic)) {
    input.default_timestamp = context_.config.default_timestamp;
  }
  if (!nodes_.empty()) input.node = nodes_[std::ranges::find(node_indexes_, source) - node_indexes_.begin()].get();
  return inputs_.size() - 1;
}

StateStore& Task::open_store(const std::string& name, StateBackend& backend) {
  const StoreDefinition& definition = plan_->graph.stores().at(name);
  StoreDefinition placed = definition;
  placed.partition = plan_->graph.is_global_store(name) ? -1 : id().partition;
  const Result<ByteStore*> rows = backend.open(placed);
  if (!rows) throw TaskFailure{rows.error()};
  const std::string topic = plan_->changelog_topic(name);
  std::unique_ptr<StateStore> store;
  if (definition.kind == StoreKind::kKeyValue) {
    store = std::make_unique<StateStore>(definition, topic, **rows, context_);
  } else if (definition.kind == StoreKind::kSuppressionBuffer) {
    store = std::make_unique<SuppressionBuffer>(definition, topic, **rows, context_);
  } else if (definition.kind == StoreKind::kVersioned) {
    store = make_versioned_store(definition, topic, **rows, context_);
  } else {
    store = make_segmented_store(definition, topic, **rows, context_);
  }
  return *(resources_.stores[name] = std::move(store));
}

StateStore* Task::find_store(std::string_view name) const {
  const auto found = resources_.stores.find(name);
  return found == resources_.stores.end() ? nullptr : found->second.get();
}

Result<> Task::restore(StateStore& store, std::span<const ConsumerRecord> records) {
  return run([&] {
    for (const ConsumerRecord& record : records) {
      try {
        std::string key;
        std::string value;
        ConsumerRecord stored = record;
        if (!store.definition().source_topic.empty()) {
          stored.key = self_contained(store.key_codec(), record, true, key);
          stored.value = self_contained(store.value_codec(), record, false, value);
        }
        if (!record.key.is_null()) store.restore(stored);
      } catch (const std::exception& failure) {
        throw TaskFailure{{ErrorCode::kInvalidRecord,
                           fmt::format("The record at topic {}, partition {}, offset {} does not fit store {}; the "
                                       "topology may have changed: {}",
                                       store.changelog_topic(), record.partition, record.offset,
                                       store.definition().name, failure.what())}};
      }
    }
    context_.metrics.restored_records += static_cast<std::int64_t>(records.size());
  });
}

Result<> Task::limit_restore(std::int64_t retention_time_ms) {
  return run([&] {
    for (StateStore* store : stores_) store->limit_time(retention_time_ms);
  });
}

void Task::create_nodes() {
  std::map<std::size_t, TaskNode*> by_index;
  for (const std::size_t index : node_indexes_) {
    const NodeDefinition& definition = plan_->graph.nodes()[index];
    std::unique_ptr<RawProcessor> processor;
    if (definition.kind == NodeDefinition::Kind::kSink) {
      processor = make_sink(definition.sink, plan_->full_name(definition.sink.topic));
    } else if (definition.kind == NodeDefinition::Kind::kProcessor) {
      processor = definition.factory();
      if (!processor) fail_record("The supplier of " + definition.name + " returned null");
    }
    nodes_.push_back(std::make_unique<TaskNode>(definition, std::move(processor), context_, resources_));
    by_index[index] = nodes_.back().get();
    for (const std::size_t parent : definition.parents) by_index.at(parent)->add_child(*nodes_.back());
  }
  for (const auto& input : inputs_) input->node = by_index.at(input->source);
}

Result<> Task::start(std::int64_t now_ms, const Offsets& committed) {
  return run([&] {
    last_input_ms_ = context_.now_ms = now_ms;
    for (const auto& input : inputs_) {
      const auto found = committed.find({*input->topic, id().partition});
      if (found == committed.end()) continue;
      const CommitMetadata metadata = CommitMetadata::decode(found->second.metadata);
      input->partition_time_ms = metadata.partition_time_ms;
      context_.stream_time_ms = std::max(context_.stream_time_ms, metadata.partition_time_ms);
      context_.operator_times.restore(metadata.operator_times_ms);
      merge_latest(context_.processor_times_ms, metadata.processor_times_ms);
    }
    is_caching_ = context_.budget.allows_caching() &&
                  std::ranges::any_of(stores_, [](const StateStore* store) { return store->definition().caching; });
    if (is_caching_) {
      context_.budget.count_caching_task(1);
      for (StateStore* store : stores_) store->enable_cache();
    }
    create_nodes();
    start_time();
    const RawRecord initialization{.timestamp_ms = now_ms};
    const ScopedValue record(context_.record, &initialization);
    for (const auto& node : nodes_) {
      if (node->processor() == nullptr) continue;
      node->processor()->attach(*node);
      node->on_close([processor = node->processor()] { processor->close(); });
    }
    context_.is_running = true;
    warn_about_commit_size();
  });
}

void Task::warn_about_commit_size() const {
  const CommitMetadata metadata{.operator_times_ms = context_.operator_times.values(), .summary = summary_};
  if (metadata.operator_times_ms.size() > CommitMetadata::max_operator_times()) {
    dohle::log::warn("streams",
                     "Task {} has {} operator times, and a commit holds only {}; after a restart the others may accept "
                     "late records. Split the sub-topology with repartition()",
                     context_.name(), metadata.operator_times_ms.size(), CommitMetadata::max_operator_times());
  }
  if (CommitMetadata::decode(metadata.encode()).summary.stores.size() < summary_.stores.size()) {
    dohle::log::warn("streams",
                     "Task {} has {} stores and repartition topics, which a commit cannot describe, so an upgrade will "
                     "not check them. Split the sub-topology with repartition()",
                     context_.name(), summary_.stores.size());
  }
}

void Task::close() {
  context_.is_running = false;
  for (const auto& [node, close_object] : std::exchange(resources_.on_close, {})) {
    try {
      close_object();
    } catch (...) {
      dohle::log::warn("streams", "Task {}: processor {} threw while closing", context_.name(), node);
    }
  }
  if (std::exchange(is_caching_, false)) context_.budget.count_caching_task(-1);
  if (!failure_) failure_ = {ErrorCode::kInvalidRequest, "The task is closed"};
}

void Task::add_records(std::size_t index, std::span<const ConsumerRecord> records, std::shared_ptr<const void> owner) {
  if (records.empty()) return;
  Input& input = *inputs_[index];
  input.batches.push_back({records, std::move(owner)});
  input.buffered += records.size();
  input.idle_deadline_ms.reset();
  if (input.buffered == records.size()) read_head(input);
}

void Task::set_position(std::size_t index, std::int64_t next_offset, std::int64_t lag) {
  Input& input = *inputs_[index];
  input.lag = lag;
  if (lag == 0 && input.buffered == 0 && !input.drained_at_ms) input.drained_at_ms = context_.now_ms;
  if (lag == 0 && input.buffered == 0 && input.unconfirmed_ms != kNoTimeMs) {
    advance_partition_time(input, std::exchange(input.unconfirmed_ms, kNoTimeMs));
    context_.is_commit_needed = true;
  }
  if (next_offset <= input.next_offset) return;
  // Transaction markers move the position without any record.
  if (input.next_offset >= 0 && input.buffered == 0) context_.is_commit_needed = true;
  input.next_offset = next_offset;
}

std::int64_t Task::next_offset(std::size_t index) const {
  const Input& input = *inputs_[index];
  return input.buffered > 0 ? input.batches.front().records.front().offset : input.next_offset;
}

// Returns the timestamp. `part` names what it was reading when it threw.
std::int64_t Task::read_record(const Input& input, const ConsumerRecord& record, Box& key, Box& value,
                               const char*& part) const {
  const SourceDefinition& source = plan_->graph.nodes()[input.source].source;
  const auto read = [&](const Codec& codec, bool is_key, Box& out) {
    if (!record.headers.empty() && read_with_schema_header(codec, record, is_key, out)) return;
    deserialize(codec, *input.topic, is_key ? record.key : record.value, out);
  };
  part = "key";
  read(*source.key.codec, true, key);
  part = "value";
  read(*source.value.codec, false, value);
  part = "timestamp";
  if (source.timestamp_extractor) {
    return source.timestamp_extractor({key.get(), value.get(), record.timestamp_ms, record.headers},
                                      input.partition_time_ms);
  }
  if (input.default_timestamp == DefaultTimestamp::kWallClock) return context_.now_ms;
  if (record.timestamp_ms >= 0) return record.timestamp_ms;
  if (input.default_timestamp == DefaultTimestamp::kPartitionTimeOnInvalid && input.partition_time_ms >= 0) {
    return input.partition_time_ms;
  }
  if (input.default_timestamp != DefaultTimestamp::kSkipInvalid) {
    fail_record("It is negative; a timestamp extractor can replace it");
  }
  return kNoTimeMs;
}

// A failure is kept until it is the record's turn.
void Task::read_head(Input& input) {
  const ConsumerRecord& record = input.batches.front().records.front();
  input.timestamp_ms = kNoTimeMs;
  const char* part = "";
  try {
    input.timestamp_ms = read_record(input, record, input.key, input.value, part);
  } catch (const TaskFailure& failure) {
    input.failure = failure.error;
    input.failure->message =
        fmt::format("Task {} cannot deserialize the record at topic {}, partition {}, offset {}: {}", context_.name(),
                    *input.topic, record.partition, record.offset, failure.error.message);
  } catch (const std::exception& failure) {
    input.error = fmt::format("invalid {}: {}", part, failure.what());
  } catch (...) {
    input.error = fmt::format("invalid {}", part);
  }
  // An outlier would hold up its input while the others run ahead.
  const bool leaps = input.timestamp_ms > add_ms(input.partition_time_ms, context_.config.max_skew_ms);
  input.verdict = leaps ? judge_head(input) : Verdict::kPlausible;
  ready_inputs_.push(input.verdict == Verdict::kOutlier ? input.partition_time_ms : input.timestamp_ms, &input);
}

bool Task::is_ready() {
  if (ready_inputs_.empty()) return false;
  if (ready_inputs_.size() == inputs_.size()) return true;
  if (context_.config.max_task_idle_ms >= 0) {
    bool is_waiting = false;
    for (const auto& input : inputs_) {
      if (input->buffered > 0) continue;
      if (input->lag != 0) {
        input->idle_deadline_ms.reset();
      } else if (!input->idle_deadline_ms) {
        input->idle_deadline_ms = add_ms(context_.now_ms, context_.config.max_task_idle_ms);
      }
      // With a limit of 0 it does not wait, even if the wall clock has been set back.
      is_waiting = is_waiting || !input->idle_deadline_ms ||
                   (context_.config.max_task_idle_ms > 0 && context_.now_ms < *input->idle_deadline_ms);
    }
    if (is_waiting) return false;
  }
  ++context_.metrics.enforced_records;
  return true;
}

void Task::process_head(Input& input) {
  if (input.failure) throw TaskFailure{*input.failure};
  Batch& batch = input.batches.front();
  const ConsumerRecord& record = batch.records.front();
  {
    const ScopedValue origin(context_.origin, Origin{input.topic, record.partition, record.offset, &record});
    if (input.error) {
      context_.handle_error({}, *std::exchange(input.error, std::nullopt));
    } else if (input.timestamp_ms < 0) {
      context_.drop(dropped::kNegativeTimestamp, plan_->graph.nodes()[input.source].name);
    } else {
      const SourceDefinition& source = plan_->graph.nodes()[input.source].source;
      // The task's clock is old when a record arrives after a pause.
      if (input.default_timestamp == DefaultTimestamp::kWallClock && !source.timestamp_extractor) {
        input.timestamp_ms = context_.now_ms;
      }
      observe_head(input);
      std::vector<Header> buffer;
      auto headers = record.headers;
      if (!headers.empty()) headers = forwarded_headers(*source.key.codec, *source.value.codec, record, buffer);
      input.node->forward({input.key.get(), input.value.get(), input.timestamp_ms, headers});
    }
  }
  input.next_offset = std::max(input.next_offset, add_ms(record.offset, 1));
  input.leader_epoch = record.leader_epoch;
  batch.records = batch.records.subspan(1);
  if (batch.records.empty()) input.batches.pop_front();
  if (--input.buffered > 0) read_head(input);
}

Result<std::size_t> Task::process(std::int64_t now_ms, std::size_t max_records) {
  std::size_t count = 0;
  const Result<> processed = run([&] {
    context_.now_ms = now_ms;
    cache_share_ = context_.budget.cache_share();
    const bool was_commit_requested = context_.is_commit_requested;
    while (context_.is_running && count < max_records && context_.is_commit_requested == was_commit_requested &&
           is_ready()) {
      context_.is_commit_needed = true;
      process_head(*ready_inputs_.pop());
      ++count;
      if (context_.watermark_ms != kEndOfTimeMs && next_watermark_ms() == kEndOfTimeMs) apply_watermark();
      punctuate_stream_time();
      if (context_.cache_bytes > cache_share_) shrink_caches();
    }
  });
  context_.metrics.processed_records += static_cast<std::int64_t>(count);
  if (count > 0) last_input_ms_ = now_ms;
  if (!processed) return processed.error();
  return count;
}

Result<> Task::punctuate(std::int64_t now_ms) {
  return run([&] {
    if (!context_.is_running) return;
    context_.now_ms = now_ms;
    if (resources_.by_wall_clock.is_due(now_ms)) resources_.by_wall_clock.run(context_, now_ms);
    if (is_watermark_due()) apply_watermark();
    if (context_.config.stream_time_idle_ms >= 0) advance_if_idle();
    cache_share_ = context_.budget.cache_share();
    shrink_caches();
  });
}

Result<> Task::emit_deferred(std::int64_t now_ms) {
  return run([&] {
    if (!context_.is_running) return;
    context_.now_ms = now_ms;
    for (const auto& node : nodes_) {
      if (node->built_in() != nullptr) context_.guard(node->name(), [&] { node->built_in()->emit_deferred(); });
    }
  });
}

void Task::shrink_caches() {
  while (context_.cache_bytes > cache_share_)
    (*std::ranges::max_element(stores_, {}, &StateStore::cache_bytes))->evict();
}

// A store that processors share can become dirty again through a later one.
void Task::flush_caches() {
  while (std::ranges::any_of(stores_, &StateStore::is_dirty)) {
    for (StateStore* store : stores_) {
      if (store->is_dirty()) store->flush();
    }
  }
}

Result<> Task::flush() {
  return run([&] {
    if (context_.is_running && context_.watermark_ms != kEndOfTimeMs) apply_watermark();
    flush_caches();
    for (StateStore* store : stores_) store->flush();
    if (!reports_held_time_) return;
    held_time_ms_ = kEndOfTimeMs;
    for (const auto& node : nodes_) {
      if (node->built_in() != nullptr) held_time_ms_ = std::min(held_time_ms_, node->built_in()->held_time_ms());
    }
  });
}

Offsets Task::committable_offsets() const {
  Offsets offsets;
  for (const auto& input : inputs_) {
    CommittedOffset next{input->next_offset, input->leader_epoch};
    if (input->buffered > 0) {
      const ConsumerRecord& head = input->batches.front().records.front();
      next = {head.offset, head.leader_epoch};
    }
    if (next.offset < 0) continue;
    const CommitMetadata metadata{input->partition_time_ms,
                                  context_.processor_times_ms,
                                  input->topic_id,
                                  held_time_ms_,
                                  context_.operator_times.values(),
                                  summary_};
    next.metadata = metadata.encode();
    offsets.emplace(TopicPartition{*input->topic, id().partition}, std::move(next));
  }
  return offsets;
}

}  // namespace dohle::v1::streams::detail
