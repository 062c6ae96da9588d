#include "connectors/debezium/signal_topic.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <base/property_lists.h>
#include <connect/json_text.h>

#include "connectors/debezium/shared_settings.h"
#include "data/json_members.h"

namespace dohle::connect::debezium {
namespace {

constexpr std::string_view kSignalOffsetsEntry = "signal_offsets";

kafka::Settings signal_consumer_settings(const Config& config) {
  kafka::Settings out;
  out["bootstrap.servers"] = config.text("signal.kafka.bootstrap.servers");
  out["client.id"] = config.text("topic.prefix") + "-signals";
  out["group.id"] = config.text("signal.kafka.groupId");
  out["auto.offset.reset"] = "earliest";
  out["isolation.level"] = "read_committed";
  for (const auto& [key, value] : settings_under(config.all(), "signal.consumer.")) out[key] = value;
  out["enable.auto.commit"] = "false";
  return out;
}

}  // namespace

SignalTopic::SignalTopic(const Config& config, const Value& offset) : config_(config) {
  if (!has_signal_channel(config, "kafka")) return;
  topic_ = config.text("signal.kafka.topic");
  if (topic_.empty()) topic_ = config.text("topic.prefix") + "-signal";
  const auto saved = parse_json(offset.text_at(kSignalOffsetsEntry));
  const auto* offsets = saved ? json_member(*saved, topic_).as<Value::List>() : nullptr;
  for (std::size_t i = 0; offsets != nullptr && i < offsets->size(); ++i) {
    if (const auto* next = (*offsets)[i].as<std::int64_t>()) next_offsets_[static_cast<std::int32_t>(i)] = *next;
  }
}

void SignalTopic::save(Value& offset) const {
  auto* entries = offset.as<Value::Map>();
  if (next_offsets_.empty() || entries == nullptr) return;
  Value::List offsets(static_cast<std::size_t>(next_offsets_.rbegin()->first) + 1);
  for (const auto& [partition, next] : next_offsets_) offsets[static_cast<std::size_t>(partition)] = next;
  entries->push_back({kSignalOffsetsEntry, to_json(object({{topic_, std::move(offsets)}}))});
}

bool SignalTopic::has_new_partitions(runtime::MonotonicTime now) {
  constexpr auto kInterval = std::chrono::seconds(5);
  if (admin_ && !description_ && now >= next_description_) description_.emplace(admin_->describe_topic(topic_));
  if (!description_ || !description_->is_ready()) return false;
  const auto topic = description_->get();
  description_.reset();
  next_description_ = now + kInterval;
  return topic && topic->partitions.size() > assigned_partitions_;
}

Result<> SignalTopic::deliver(IncrementalSnapshot& snapshot, ChunkSource& source, runtime::Cancellation& interruption,
                              runtime::MonotonicTime now) {
  if (topic_.empty()) return {};
  if (has_new_partitions(now)) consumer_.reset();
  const Result<> done = read(snapshot, source, interruption);
  if (done) return {};
  return fail(done.error().code, fmt::format("signal topic {}: {}", topic_, done.error().message));
}

// A topic that does not exist yet is expected to get one partition.
Result<SignalTopic::Ends> SignalTopic::open(runtime::Cancellation& interruption) {
  DOHLE_ASSIGN(consumer_, open_client<kafka::Consumer>(signal_consumer_settings(config_)));
  DOHLE_ASSIGN(admin_, open_client<kafka::Admin>(signal_consumer_settings(config_)));
  DOHLE_ASSIGN(const std::vector<std::string> topics, wait_for(admin_->list_topics(), interruption));
  std::size_t count = 0;
  if (std::ranges::find(topics, topic_) != topics.end()) {
    DOHLE_ASSIGN(const kafka::TopicDescription known, wait_for(admin_->describe_topic(topic_), interruption));
    count = known.partitions.size();
  }
  std::vector<kafka::TopicPartition> partitions(std::max<std::size_t>(count, 1));
  for (std::size_t i = 0; i < partitions.size(); ++i) partitions[i] = {topic_, static_cast<std::int32_t>(i)};
  consumer_->assign(partitions);
  assigned_partitions_ = partitions.size();
  for (const auto& [partition, next] : next_offsets_) {
    if (std::cmp_less(partition, partitions.size())) consumer_->seek({topic_, partition}, next);
  }
  if (count == 0) return Ends();
  return wait_for(consumer_->end_offsets(partitions), interruption);
}

Result<> SignalTopic::read(IncrementalSnapshot& snapshot, ChunkSource& source, runtime::Cancellation& interruption) {
  DOHLE_ASSIGN(Ends ends, consumer_ ? Ends() : open(interruption));
  for (std::chrono::milliseconds wait(0); !interruption.is_cancelled(); wait = std::chrono::milliseconds(100)) {
    DOHLE_ASSIGN(const kafka::Records records, wait_for(consumer_->poll(wait), interruption));
    for (const kafka::ConsumerRecord& record : records) DOHLE_TRY(take(record, snapshot, source));
    while (!ends.empty()) {
      DOHLE_ASSIGN(const std::int64_t position, wait_for(consumer_->position(ends.begin()->first), interruption));
      if (position < ends.begin()->second) break;
      ends.erase(ends.begin());
    }
    if (ends.empty()) break;
  }
  return {};
}

Result<> SignalTopic::take(const kafka::ConsumerRecord& record, IncrementalSnapshot& snapshot, ChunkSource& source) {
  if (record.key.is_null() || record.key.str() != config_.text("topic.prefix") || record.value.empty()) return {};
  next_offsets_[record.partition] = record.offset + 1;
  const auto signal = parse_json(record.value.str());
  if (!signal) {
    snapshot.ignore_signal(fmt::format("offset {} of {} is not valid JSON", record.offset, topic_));
    return {};
  }
  return snapshot.on_signal(std::string(signal->text_at("type")), json_member(*signal, "data"), source);
}

}  // namespace dohle::connect::debezium
