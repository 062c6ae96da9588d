#include "scrape/share_lag.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>
#include <string>
#include <vector>

namespace dohle::broker {

runtime::Task<Samples> share_lag_samples(Broker& broker, const runtime::PerShard<ShardShareCoordinator>& coordinators,
                                         EndOffsets& end_offsets) {
  constexpr std::chrono::seconds kLeaderTimeout{1};
  std::vector<coordinator::ShareProgress> all;
  for (std::size_t i = 0; i < broker.shard_count(); ++i) {
    BrokerShard& shard = broker.at(i);
    auto part =
        co_await runtime::submit_to(shard.shard(), [&coordinators, i] { return coordinators.at(i).progress(); });
    std::ranges::move(part, std::back_inserter(all));
  }
  std::set<TopicIdPartition> partitions;
  for (const auto& progress : all) partitions.insert({TopicId{progress.key.topic_id}, progress.key.partition});
  BrokerShard& here = broker.at(0);
  const auto ends = co_await end_offsets.look_up(std::vector(partitions.begin(), partitions.end()), kLeaderTimeout);

  Samples out;
  for (const auto& [key, start_offset, delivery_complete_count] : all) {
    const auto* topic = here.image()->topics().find(TopicId{key.topic_id});
    if (topic == nullptr) continue;
    const std::string labels =
        label_text({{"group", key.group_id}, {"topic", topic->name}, {"partition", std::to_string(key.partition)}});
    out.put(Metric::kShareStartOffset, labels, start_offset);
    const auto& end = ends.at({topic->id, key.partition});
    if (!end) continue;
    const std::int64_t remaining = std::max<std::int64_t>(*end - start_offset, 0);
    out.put(Metric::kShareLag, labels, std::max<std::int64_t>(remaining - delivery_complete_count, 0));
  }
  co_return out;
}

}  // namespace dohle::broker
