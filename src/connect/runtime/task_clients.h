// The parts of the Kafka clients that the source and sink loops use. Tests replace them with fakes.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/clients.h"

namespace dohle::connect {

using PartitionOffsets = std::map<kafka::TopicPartition, std::int64_t>;
// Asks ListOffsets for the log start offset.
inline constexpr std::int64_t kEarliestOffset = -2;

struct ConsumerLag {
  std::vector<kafka::TopicPartition> partitions = {};  // assigned
  std::optional<std::int64_t> records = {};            // after the positions of all of them
  std::string unknown_because = {};
  bool is_confirmed = false;  // the brokers have responded about all partitions since the last call
  std::string warning = {};   // about records that the task does not get
};

struct TopicIdentity {
  std::string cluster_id;
  std::string id;  // empty if the topic does not exist
  std::size_t partitions = 0;
};

// A negative limit is none. The defaults apply while the topic's settings cannot be read.
struct Retention {
  std::int64_t ms = 7'200'000;
  std::int64_t bytes = -1;
  std::int64_t log_start = 0;
};
using Retentions = std::map<kafka::TopicPartition, Retention>;

// Each method is that of kafka::Consumer.
class TaskConsumer {
 public:
  virtual ~TaskConsumer() = default;
  [[nodiscard]] virtual kafka::Result<> subscribe(std::vector<std::string> topics,
                                                  kafka::RebalanceListener listener) = 0;
  [[nodiscard]] virtual kafka::Result<> subscribe(std::function<bool(std::string_view)> matches,
                                                  kafka::RebalanceListener listener) = 0;
  [[nodiscard]] virtual kafka::Result<kafka::Records> poll(std::chrono::milliseconds timeout) = 0;
  virtual kafka::Future<> commit(kafka::Offsets offsets) = 0;
  [[nodiscard]] virtual Result<kafka::Offsets> committed(std::vector<kafka::TopicPartition> partitions,
                                                         runtime::Cancellation& interruption) = 0;
  // Does nothing for a partition that is no longer assigned.
  virtual void seek(const kafka::TopicPartition& partition, std::int64_t offset) = 0;
  // The assigned partitions whose lag was not known to be 0 after the last poll. Does not wait for the brokers.
  [[nodiscard]] virtual std::vector<kafka::TopicPartition> unread() = 0;
  // Pauses these partitions if they are assigned, and resumes the others.
  virtual void pause_only(const std::set<kafka::TopicPartition>& partitions) = 0;
  // Does not wait for the brokers. With `confirm`, it asks them for the end offsets, which a later call uses.
  [[nodiscard]] virtual ConsumerLag lag(bool confirm) = 0;
  // The positions of the assigned partitions whose lag is 0.
  [[nodiscard]] virtual PartitionOffsets idle_positions() = 0;
  // Waits briefly for the brokers. Returns all of these partitions, or an error.
  [[nodiscard]] virtual Result<PartitionOffsets> log_starts(const std::vector<kafka::TopicPartition>& partitions) = 0;
  [[nodiscard]] virtual Result<TopicIdentity> identify(const std::string& topic,
                                                       runtime::Cancellation& interruption) = 0;
  // Waits briefly for the brokers, and keeps the values that they do not provide.
  virtual void update_retentions(const std::vector<kafka::TopicPartition>& partitions, Retentions& known) = 0;
  virtual void close(std::chrono::milliseconds timeout) = 0;
};

// Each method is that of kafka::Producer.
class TaskProducer {
 public:
  virtual ~TaskProducer() = default;
  [[nodiscard]] virtual kafka::Result<> send(const kafka::ProducerRecord& record,
                                             kafka::Producer::Callback callback) = 0;
  [[nodiscard]] virtual kafka::Future<> flush() = 0;
  [[nodiscard]] virtual kafka::Future<> init_transactions() = 0;
  [[nodiscard]] virtual kafka::Result<> begin_transaction() = 0;
  [[nodiscard]] virtual kafka::Future<> commit_transaction() = 0;
  [[nodiscard]] virtual kafka::Future<> abort_transaction() = 0;
  virtual void close(std::chrono::milliseconds timeout) = 0;
};

// Thread-safe. Invalid settings fail with kInvalidConfig.
class TaskClients {
 public:
  virtual ~TaskClients() = default;
  [[nodiscard]] virtual Result<std::unique_ptr<TaskConsumer>> open_consumer(const kafka::Settings& settings) = 0;
  [[nodiscard]] virtual Result<std::unique_ptr<TaskProducer>> open_producer(const kafka::Settings& settings) = 0;
  // Succeeds if the topic exists already. kCancelled if the task is interrupted first.
  [[nodiscard]] virtual Result<> create_topic(const kafka::Settings& settings, kafka::NewTopic topic,
                                              runtime::Cancellation& interruption) = 0;
};

// The real clients.
[[nodiscard]] TaskClients& kafka_clients();

}  // namespace dohle::connect
