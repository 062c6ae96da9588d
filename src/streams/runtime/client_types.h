// Between the client's types and those of tasks.
#pragma once

#include <algorithm>
#include <chrono>
#include <span>
#include <vector>

#include <base/collections.h>
#include <client/consumer.h>
#include <client/kafka_error.h>
#include <client/requests.h>
#include <dohle/record.h>
#include <dohle/result.h>

#include "core/try.h"

namespace dohle::v1::streams::detail {

using Partition = dohle::TopicPartition;  // the client's

// In this folder, Error::is_fatal means that trying again does not help, even if the code is retriable.
[[nodiscard]] inline Error to_error(const client::KafkaError& error) {
  return {static_cast<ErrorCode>(error.code), error.message, error.code == protocol::ErrorCode::kCorruptMessage};
}

// Whether starting again from the last commit, with a new producer, may get past `error`.
[[nodiscard]] bool is_recoverable(const Error& error);

// Whether the cluster's metadata has `topic` with another id than `id`.
[[nodiscard]] inline bool was_recreated(const client::Cluster& cluster, std::string_view topic, dohle::Uuid id) {
  const client::TopicInfo* known = cluster.metadata().topic(topic);
  return known != nullptr && known->error == protocol::ErrorCode::kNone && known->id != id;
}

// How often a thread looks for changes of its topics.
[[nodiscard]] inline std::chrono::milliseconds topic_watch_interval(const client::Cluster& cluster) {
  return std::chrono::milliseconds(std::clamp<std::int64_t>(cluster.config().metadata_max_age_ms, 100, 5000));
}

// The result of one poll, as a task takes it.
class PolledRecords {
 public:
  explicit PolledRecords(client::ConsumerRecords polled);
  // Each has consecutive records of one partition.
  [[nodiscard]] const std::vector<std::span<const ConsumerRecord>>& runs() const { return runs_; }

 private:
  client::ConsumerRecords polled_;
  std::vector<ConsumerRecord> records_;
  std::vector<Header> headers_;
  std::vector<std::span<const ConsumerRecord>> runs_;
};

[[nodiscard]] inline Partition partition_of(std::span<const ConsumerRecord> run) {
  return {std::string(run.front().topic), run.front().partition};
}

}  // namespace dohle::v1::streams::detail
