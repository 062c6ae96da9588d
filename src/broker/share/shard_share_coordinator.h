// ShardShareCoordinator: the share coordinator of one shard on the partitions of __share_group_state that it leads, and
// the route from this shard to the share coordinators of the node's other shards.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <coordinator/share/share_coordinator.h>
#include <replication/leadership_listener.h>
#include <runtime/per_shard.h>
#include <runtime/shard.h>
#include <runtime/start_all.h>

#include "shard/broker.h"
#include "shard/broker_shard.h"
#include "shard/led_partitions.h"
#include "share/request_limits.h"

namespace dohle::broker {

class ShardShareCoordinator final : public replication::LeadershipListener {
 public:
  // On the shard of `here`. `here`, `all` and `metadata` must outlive this object.
  ShardShareCoordinator(BrokerShard& here, const runtime::PerShard<ShardShareCoordinator>& all,
                        const coordinator::MetadataView& metadata, const coordinator::ShareCoordinatorConfig& config,
                        coordinator::ShareCoordinator::EpochStartLookup find_epoch_start);

  // The partition of __share_group_state for a key, whether or not the topic exists.
  [[nodiscard]] std::int32_t partition_for(const coordinator::SharePartitionKey& key) const {
    return key.state_partition(partitions_.count());
  }
  // ShareCoordinator::execute on the shard of `partition`; NOT_COORDINATOR if another broker leads it.
  template <typename Request>
  [[nodiscard]] runtime::Task<coordinator::StateResult<Request>> execute(std::int32_t partition,
                                                                         const coordinator::SharePartitionKey& key,
                                                                         const coordinator::StateInput<Request>& input);
  // Serves a whole request of another broker. `request` must outlive the task.
  template <typename Request>
  [[nodiscard]] runtime::Task<typename Request::Response> serve(const Request& request);

  [[nodiscard]] coordinator::ShareCoordinator::Metrics metrics() const { return coordinator_.metrics(); }
  [[nodiscard]] std::vector<coordinator::ShareProgress> progress() const { return coordinator_.progress(); }
  // Fails pending requests. Before the partitions close.
  [[nodiscard]] runtime::Task<void> stop();

  // LeadershipListener
  void on_leading(const PartitionRef& partition) override;
  void on_stopped_leading(const std::string& topic, std::int32_t partition) override;
  void on_topics_deleted(const std::vector<TopicId>& ids, const std::vector<std::string>& names) override;

 private:
  BrokerShard& here_;
  const runtime::PerShard<ShardShareCoordinator>& all_;
  LedPartitions partitions_;
  coordinator::ShareCoordinator coordinator_;
};

template <typename Request>
runtime::Task<coordinator::StateResult<Request>> ShardShareCoordinator::execute(
    std::int32_t partition, const coordinator::SharePartitionKey& key, const coordinator::StateInput<Request>& input) {
  ShardShareCoordinator& owner = all_.at(partitions_.shard_of(partition));
  return runtime::submit_to(owner.here_.shard(), [&owner, partition, &key, &input] {
    return owner.coordinator_.execute<Request>(partition, key, input);
  });
}

template <typename Request>
runtime::Task<typename Request::Response> ShardShareCoordinator::serve(const Request& request) {
  // As in Kafka, an incomplete request gets an empty response.
  constexpr bool kSkipsEmptyTopics = std::is_same_v<Request, protocol::InitializeShareGroupStateRequest>;
  typename Request::Response response;
  if (request.group_id.empty()) co_return response;
  if (names_too_many_partitions(request.topics)) {
    co_return coordinator::state_error_response(request, protocol::ErrorCode::kInvalidRequest);
  }
  std::vector<std::pair<Uuid, const coordinator::StateInput<Request>*>> inputs;
  for (const auto& topic : request.topics) {
    if (topic.partitions.empty() && !kSkipsEmptyTopics) co_return response;
    for (const auto& input : topic.partitions) inputs.emplace_back(topic.topic_id, &input);
  }
  // A partition that is named twice is executed twice, and has the second result.
  std::map<Uuid, std::map<std::int32_t, coordinator::StateResult<Request>>> results;
  for (std::size_t first = 0; first < inputs.size(); first += kMaxConcurrentStateCalls) {
    std::vector<coordinator::SharePartitionKey> keys(std::min(kMaxConcurrentStateCalls, inputs.size() - first));
    std::vector<runtime::Task<coordinator::StateResult<Request>>> tasks;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      const auto& [topic_id, input] = inputs[first + i];
      keys[i] = {.group_id = request.group_id.str(), .topic_id = topic_id, .partition = input->partition};
      tasks.push_back(execute<Request>(partition_for(keys[i]), keys[i], *input));
    }
    auto done = co_await runtime::start_all(std::move(tasks));
    for (std::size_t i = 0; i < keys.size(); ++i) results[keys[i].topic_id][keys[i].partition] = std::move(done[i]);
  }
  for (auto& [topic_id, partitions] : results) {
    auto& topic = response.results.emplace_back();
    topic.topic_id = topic_id;
    for (auto& [partition, result] : partitions) topic.partitions.push_back(std::move(result));
  }
  co_return response;
}

}  // namespace dohle::broker
