#include "state/topic_log.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/collections.h>
#include <fmt/format.h>

#include <base/log.h>

#include "api/topic_creation.h"

namespace dohle::connect {
namespace {

constexpr auto kLongestWrite = std::chrono::seconds(30);

void warn_of_missing_replicas(const kafka::NewTopic& topic, const kafka::TopicDescription& found,
                              const std::string& servers) {
  std::int64_t replicas = topic.replication_factor;
  for (const auto& partition : found.partitions) {
    replicas = std::min<std::int64_t>(replicas, std::ssize(partition.replicas));
  }
  if (replicas == topic.replication_factor) return;
  log::warn("connect",
            "Topic {0} has {1} of the {2} configured replicas. When {2} brokers are up, run: dohle reassign-partitions "
            "--bootstrap-server {3} --set-replication-factor {2} --topics {0} --wait",
            topic.name, replicas, topic.replication_factor, servers.substr(0, servers.find(',')));
}

Result<std::int32_t> prepare(kafka::Admin& admin, kafka::NewTopic topic, const std::string& servers) {
  topic.configs["cleanup.policy"] = "compact";
  runtime::Cancellation never;
  const auto made = ensure_topic(admin, topic, never);
  if (!made) {
    return fail(made.error().code, fmt::format("topic {} cannot be created with {} replicas: {}", topic.name,
                                               topic.replication_factor, made.error().message));
  }
  DOHLE_ASSIGN(auto configs,
               to_result(admin.describe_configs({.type = kafka::ResourceType::kTopic, .name = topic.name}).get()));
  const auto policy = configs.find("cleanup.policy");
  if (policy != configs.end() && policy->second.value != "compact") {
    return fail(Errc::kInvalidConfig,
                fmt::format("topic {} has cleanup.policy={}, and would lose connectors; it has to be compact",
                            topic.name, policy->second.value.value_or("")));
  }
  DOHLE_ASSIGN(const auto described, to_result(admin.describe_topic(topic.name).get()));
  warn_of_missing_replicas(topic, described, servers);
  return static_cast<std::int32_t>(described.partitions.size());
}

}  // namespace

Result<std::unique_ptr<TopicLog>> TopicLog::open(const PropertyMap& worker, kafka::NewTopic topic,
                                                 std::unique_ptr<runtime::IoThread> thread, Listener listener) {
  kafka::Settings asking = client_settings(worker, "admin");
  asking.try_emplace("default.api.timeout.ms", "15000");  // after which the log says what it waits for
  asking.try_emplace("request.timeout.ms", "10000");
  DOHLE_ASSIGN(auto admin, open_client<kafka::Admin>(asking));
  DOHLE_ASSIGN(const std::int32_t partitions, prepare(admin, topic, asking["bootstrap.servers"]));
  kafka::Settings writing = client_settings(worker, "producer");
  writing.try_emplace("client.id", "connect-worker");
  DOHLE_ASSIGN(auto producer, open_client<kafka::Producer>(writing));
  kafka::Settings reading = client_settings(worker, "consumer");
  reading.try_emplace("client.id", "connect-worker");
  reading["auto.offset.reset"] = "earliest";
  reading["isolation.level"] = "read_committed";
  reading.erase("group.id");
  DOHLE_ASSIGN(auto consumer, open_client<kafka::Consumer>(reading));
  std::unique_ptr<TopicLog> out(new TopicLog(std::move(topic.name), std::move(listener), std::move(producer),
                                             std::move(consumer), std::move(admin)));
  DOHLE_TRY(out->read_to_end(partitions));
  out->thread_ = std::move(thread);
  out->thread_->post([log = out.get()] { log->follow(); });
  return out;
}

TopicLog::~TopicLog() {
  closing_ = true;
  if (thread_) consumer_.wakeup();
  thread_.reset();
}

Result<> TopicLog::read_to_end(std::int32_t partitions) {
  for (std::int32_t partition = 0; partition < partitions; ++partition) partitions_.push_back({topic_, partition});
  consumer_.assign(partitions_);
  consumer_.seek_to_beginning();
  DOHLE_ASSIGN(const auto ends, to_result(consumer_.end_offsets(partitions_).get()));
  for (const auto& [partition, end] : ends) {
    for (;;) {
      // Beyond the last record there may be marks of transactions, which no poll gives.
      DOHLE_ASSIGN(const auto position, to_result(consumer_.position(partition).get()));
      if (position >= end) break;
      DOHLE_TRY(read_some(std::chrono::milliseconds(200)));
    }
  }
  return {};
}

Result<> TopicLog::read_some(std::chrono::milliseconds at_most) {
  DOHLE_ASSIGN(const auto records, to_result(consumer_.poll(at_most).get()));
  for (const auto& record : records) {
    StateRecord one{record.key.str(), std::nullopt};
    if (!record.value.is_null()) one.value = record.value.str();
    if (!record.key.is_null()) listener_(one);
  }
  const auto hold = monitor_.enter();
  for (const auto& record : records) seen_[record.partition] = record.offset + 1;
  if (!records.empty()) monitor_.notify();
  return {};
}

void TopicLog::follow() {
  runtime::Cancellation pause;
  while (!closing_) {
    if (const auto read = read_some(std::chrono::seconds(1)); !read) {
      log::warn("connect", "Topic {} cannot be read: {}", topic_, read.error().message);
      static_cast<void>(pause.wait(std::chrono::seconds(1)));
    }
    tell_waiting();
  }
}

// Beyond transactions that others have open too: among those that end later may be what matters.
Result<> TopicLog::catch_up(std::chrono::milliseconds at_most) {
  constexpr std::int64_t kLatest = -1;
  const auto sent = producer_.flush().get(at_most);  // write() has reported the records that failed
  if (!sent && sent.error().code == kafka::ErrorCode::kRequestTimedOut) return fail(error_of(sent.error()));
  Offsets missing;
  for (const auto& partition : partitions_) missing[partition] = kLatest;
  DOHLE_ASSIGN(const auto ends, to_result(admin_.list_offsets(missing).get(at_most)));
  for (const auto& [partition, end] : ends) {
    DOHLE_ASSIGN(missing[partition], to_result(end));
  }
  const auto hold = monitor_.enter();
  waiting_.push_back(&missing);
  bool goes_on = true;
  while (!missing.empty() && goes_on) goes_on = monitor_.wait(at_most);
  std::erase(waiting_, &missing);
  return missing.empty() ? Result<>() : fail(Errc::kTimedOut, fmt::format("topic {} cannot be read", topic_));
}

void TopicLog::tell_waiting() {
  {
    const auto hold = monitor_.enter();
    if (waiting_.empty()) return;
  }
  Offsets positions;
  for (const auto& partition : partitions_) positions[partition] = consumer_.position(partition).get().value_or(0);
  const auto hold = monitor_.enter();
  std::size_t reached = 0;
  for (Offsets* missing : waiting_) {
    reached += std::erase_if(*missing, [&](const auto& end) { return positions[end.first] >= end.second; });
  }
  if (reached > 0) monitor_.notify();  // who hears nothing for long gives up
}

kafka::ProducerRecord TopicLog::to_send(const StateRecord& record) const {
  return {.topic = topic_, .key = record.key, .value = record.value ? kafka::Bytes(*record.value) : kafka::Bytes()};
}

Result<> TopicLog::write(std::vector<StateRecord> records) {
  auto sent = to_vector(records, [this](const StateRecord& record) { return producer_.send(to_send(record)); });
  std::map<std::int32_t, std::int64_t> last;
  for (auto& one : sent) {
    const auto stored = one.get(kLongestWrite);
    if (!stored)
      return fail(Errc::kTimedOut, fmt::format("cannot write to topic {}: {}", topic_, stored.error().message));
    last[stored->partition.partition] = stored->offset;
  }
  const auto hold = monitor_.enter();
  for (const auto& [partition, offset] : last) {
    while (seen_[partition] <= offset) {
      if (!monitor_.wait(kLongestWrite)) return fail(Errc::kTimedOut, fmt::format("topic {} cannot be read", topic_));
    }
  }
  return {};
}

void TopicLog::write_soon(StateRecord record) {
  const auto taken =
      producer_.send(to_send(record), [topic = topic_](const kafka::Result<kafka::RecordMetadata>& stored) {
        if (!stored) log::warn("connect", "Failed to write a record to topic {}: {}", topic, stored.error().message);
      });
  if (!taken) log::warn("connect", "Cannot write to topic {}: {}", topic_, taken.error().message);
}

}  // namespace dohle::connect
