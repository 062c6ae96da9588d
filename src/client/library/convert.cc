#include "convert.h"

#include <base/collections.h>

namespace dohle::v1::detail {

std::vector<TopicPartition> to_public(const std::vector<dohle::TopicPartition>& from) {
  return to_vector(from, [](const auto& partition) { return to_public(partition); });
}

std::vector<dohle::TopicPartition> to_own(const std::vector<TopicPartition>& from) {
  return to_vector(from, [](const auto& partition) { return to_own(partition); });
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
  co_return to_vector((*found)->partitions, [](const client::PartitionInfo& partition) {
    return PartitionInfo{partition.index, partition.leader, partition.replicas, partition.isr};
  });
}

client::Properties to_properties(const Settings& settings) { return {settings.begin(), settings.end()}; }

}  // namespace dohle::v1::detail
