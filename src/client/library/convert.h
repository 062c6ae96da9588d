// Between the types of the public headers and the client's own.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <base/bytes.h>
#include <base/ids.h>
#include <base/result.h>
#include <client/admin.h>
#include <client/cluster.h>
#include <client/cluster_metadata.h>
#include <client/consumer.h>
#include <client/kafka_error.h>
#include <dohle/consumer.h>
#include <dohle/record.h>
#include <dohle/result.h>

namespace dohle::v1::detail {

[[nodiscard]] inline Error error_of(const client::KafkaError& error) {
  return {static_cast<ErrorCode>(error.code), error.message, error.is_fatal};
}
[[nodiscard]] inline Error error_of(const dohle::Error& error) { return {ErrorCode::kInvalidConfig, error.message}; }
[[nodiscard]] inline Result<> result_of(const client::Answer<>& answer) {
  return answer ? Result<>() : Result<>(error_of(answer.error()));
}

[[nodiscard]] inline Bytes view_of(const std::optional<dohle::Bytes>& bytes) {
  return bytes ? Bytes(bytes->data(), bytes->size()) : Bytes();
}

[[nodiscard]] inline TopicPartition to_public(const dohle::TopicPartition& from) {
  return {from.topic, from.partition};
}
[[nodiscard]] inline dohle::TopicPartition to_own(const TopicPartition& from) { return {from.topic, from.partition}; }
[[nodiscard]] std::vector<TopicPartition> to_public(const std::vector<dohle::TopicPartition>& from);
[[nodiscard]] std::vector<dohle::TopicPartition> to_own(const std::vector<TopicPartition>& from);

[[nodiscard]] inline CommittedOffset to_public(const client::CommittedOffset& from) {
  return {from.offset, from.leader_epoch, from.metadata};
}
[[nodiscard]] std::map<dohle::TopicPartition, client::CommittedOffset> to_own(const Offsets& from);
template <typename T>
[[nodiscard]] std::map<dohle::TopicPartition, T> with_own_keys(const std::map<TopicPartition, T>& from) {
  std::map<dohle::TopicPartition, T> out;
  for (const auto& [partition, value] : from) out[to_own(partition)] = value;
  return out;
}
// Its headers are added to `headers`, which must not have to grow for them.
[[nodiscard]] ConsumerRecord to_public(const client::ConsumerRecord& record, std::vector<Header>& headers);
// With the memory they lie in.
[[nodiscard]] Records to_public(std::shared_ptr<const client::ConsumerRecords> polled);
// Of a topic that is asked for, and created where the cluster does that.
[[nodiscard]] runtime::Task<Result<std::vector<PartitionInfo>>> partitions_of(client::Cluster& cluster,
                                                                              std::string topic);
[[nodiscard]] client::Properties to_properties(const Settings& settings);

// Each outcome of `from`, its value by `convert`.
template <typename T, typename U, typename F>
[[nodiscard]] Each<TopicPartition, T> each_of(const client::PerPartition<U>& from, F convert) {
  Each<TopicPartition, T> out;
  for (const auto& [partition, outcome] : from) {
    if (!outcome) {
      out.emplace(to_public(partition), error_of(outcome.error()));
    } else if constexpr (std::is_void_v<T>) {
      out.emplace(to_public(partition), Result<>());
    } else {
      out.emplace(to_public(partition), convert(*outcome));
    }
  }
  return out;
}

// All values, or the first failure.
template <typename T, typename U, typename F>
[[nodiscard]] Result<std::map<TopicPartition, T>> all_of(const client::PerPartition<U>& from, F convert) {
  std::map<TopicPartition, T> out;
  for (const auto& [partition, outcome] : from) {
    if (!outcome) return error_of(outcome.error());
    out.emplace(to_public(partition), convert(*outcome));
  }
  return out;
}

}  // namespace dohle::v1::detail
