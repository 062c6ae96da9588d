#include "task/task_node.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace dohle::v1::streams::detail {
namespace {

class Sink final : public Operator {
 public:
  Sink(const SinkDefinition& sink, std::string topic)
      : sink_(sink),
        topic_(std::move(topic)),
        window_bytes_(sink.partitions_by_bare_key ? sink.key.codec->window_size() : 0) {}

  void process_raw(const RawRecord& record) override {
    if (sink_.topic_extractor) {
      topic_ = sink_.topic_extractor(record);
      if (!is_valid_topic_name(topic_)) fail_record(fmt::format("'{}' is not a legal topic name", topic_));
    }
    const Serialized key(*sink_.key.codec, topic_, record.key);
    const Serialized value(*sink_.value.codec, topic_, record.value);
    const Bytes bare_key = record.key != nullptr ? key.text().substr(0, key.text().size() - window_bytes_) : Bytes();
    task().send({topic_, sink_.partitioner ? partition_of(record) : -1, record.timestamp_ms, key.bytes(), value.bytes(),
                 record.headers, bare_key});
  }

 private:
  std::int32_t partition_of(const RawRecord& record) const {
    const std::int32_t count = task().partition_count(topic_);
    const std::optional<std::int32_t> partition = sink_.partitioner(topic_, record, count);
    if (partition && (*partition < 0 || *partition >= count)) {
      fail_record(
          fmt::format("The partitioner chose partition {} of topic {}, which has {}", *partition, topic_, count));
    }
    return partition.value_or(-1);
  }

  const SinkDefinition& sink_;
  std::string topic_;
  std::size_t window_bytes_;
};

}  // namespace

std::unique_ptr<RawProcessor> make_sink(const SinkDefinition& sink, std::string topic) {
  return std::make_unique<Sink>(sink, std::move(topic));
}

Cancellable PunctuationQueue::add(const std::string& node, std::int64_t first_ms, std::int64_t interval_ms,
                                  std::function<void(std::int64_t)> punctuator) {
  auto is_cancelled = std::make_shared<bool>(false);
  schedules_.push(first_ms, {&node, interval_ms, std::move(punctuator), is_cancelled});
  return Cancellable(std::move(is_cancelled));
}

std::int64_t PunctuationQueue::next_after(std::int64_t time_ms, std::int64_t first_ms, std::int64_t interval_ms) {
  return add_ms(time_ms - (time_ms - first_ms) % interval_ms, interval_ms);
}

void PunctuationQueue::run(TaskContext& task, std::int64_t time_ms) {
  const RawRecord punctuation{.timestamp_ms = time_ms};
  const ScopedValue record(task.record, &punctuation);
  const ScopedValue origin(task.origin, Origin{});
  while (is_due(time_ms)) {
    const std::int64_t due_ms = next_ms();
    Schedule schedule = schedules_.pop();
    if (*schedule.is_cancelled) continue;
    ++task.metrics.punctuations;
    task.is_commit_needed = true;
    task.guard(*schedule.node, [&] { schedule.punctuator(time_ms); });
    const std::int64_t next = next_after(time_ms, due_ms, schedule.interval_ms);
    if (next > time_ms) schedules_.push(next, std::move(schedule));
  }
}

void TaskNode::forward_as(const void* key, const void* value, const ForwardOptions& options) {
  if (!task_.is_running) fail_record("A processor cannot forward records from init() or close()");
  const RawRecord record{key, value, options.timestamp_ms.value_or(task_.record->timestamp_ms),
                         options.headers.value_or(task_.record->headers)};
  if (record.timestamp_ms < 0)
    fail_record(fmt::format("Cannot forward the negative timestamp {}", record.timestamp_ms));
  if (options.child.empty()) return forward(record);
  const auto child = std::ranges::find(children_, options.child, &TaskNode::name);
  if (child == children_.end()) fail_record(fmt::format("'{}' is not a child of this node", options.child));
  const ScopedValue current(task_.record, &record);
  (*child)->receive(record);
}

std::optional<RecordOrigin> TaskNode::record_metadata() const {
  if (task_.origin.topic == nullptr) return std::nullopt;
  return RecordOrigin{*task_.origin.topic, task_.origin.partition, task_.origin.offset};
}

Cancellable TaskNode::add_schedule(std::int64_t interval_ms, PunctuationType type,
                                   std::function<void(std::int64_t)> punctuator, std::optional<std::int64_t> start_ms) {
  if (interval_ms < 1 || start_ms.value_or(0) < 0) {
    fail_record("A punctuation needs an interval of at least 1 ms, and a start that is not negative");
  }
  const bool by_stream_time = type == PunctuationType::kStreamTime;
  const std::int64_t time_ms = by_stream_time ? task_.settled_time_ms() : task_.now_ms;
  std::int64_t first_ms = start_ms.value_or(by_stream_time ? 0 : add_ms(time_ms, interval_ms));
  // A task that starts with a stream time has run the punctuations up to it before its last commit.
  const bool has_run = by_stream_time && !task_.is_running && first_ms <= time_ms;
  if (has_run || (start_ms && first_ms < time_ms))
    first_ms = PunctuationQueue::next_after(time_ms, first_ms, interval_ms);
  PunctuationQueue& queue = by_stream_time ? resources_.by_stream_time : resources_.by_wall_clock;
  return queue.add(name(), first_ms, interval_ms, std::move(punctuator));
}

std::shared_ptr<RawStore> TaskNode::find_store(std::string_view name, const StoreSignature& type) {
  const auto reject = [&](std::string_view reason) {
    return TaskFailure{{ErrorCode::kStreamsInvalidTopology,
                        fmt::format("Processor {} asked for store {}, which {}", definition_.name, name, reason)}};
  };
  if (std::ranges::count(definition_.stores, name) + std::ranges::count(resources_.global_stores, name) == 0) {
    throw reject("is not connected to it");
  }
  if (!store(name).matches(type)) throw reject("is of another kind, or has other key or value types");
  return {std::shared_ptr<void>(), &store(name)};
}

}  // namespace dohle::v1::streams::detail
