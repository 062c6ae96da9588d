#include "convert.h"

namespace dohle::v1::detail {

std::vector<TopicPartition> to_public(const std::vector<dohle::TopicPartition>& from) {
  std::vector<TopicPartition> out;
  out.reserve(from.size());
  for (const auto& partition : from) out.push_back(to_public(partition));
  return out;
}

std::vector<dohle::TopicPartition> to_own(const std::vector<TopicPartition>& from) {
  std::vector<dohle::TopicPartition> out;
  out.reserve(from.size());
  for (const auto& partition : from) out.push_back(to_own(partition));
  return out;
}

std::map<dohle::TopicPartition, client::CommittedOffset> to_own(const Offsets& from) {
  std::map<dohle::TopicPartition, client::CommittedOffset> out;
  for (const auto& [partition, offset] : from) {
    out[to_own(partition)] = {offset.offset, offset.leader_epoch, offset.metadata};
  }
  return out;
}

runtime::Task<Result<std::vector<PartitionInfo>>> partitions_of(client::Cluster& cluster, std::string topic) {
  const auto found = co_await cluster.topic(std::move(topic), cluster.config().default_api_timeout_ms, true);
  if (!found) co_return error_of(found.error());
  std::vector<PartitionInfo> out;
  for (const auto& partition : (*found)->partitions) {
    out.push_back({partition.index, partition.leader, partition.replicas, partition.isr});
  }
  co_return out;
}

client::Properties to_properties(const Settings& settings) { return {settings.begin(), settings.end()}; }

}  // namespace dohle::v1::detail
