#include "groups/shard_groups.h"

#include <algorithm>
#include <iterator>

#include <runtime/turn.h>

namespace dohle::broker {

ShardGroups::ShardGroups(BrokerShard& here, runtime::Shards& shards,
                         const runtime::PerShard<coordinator::GroupCoordinator>& coordinators,
                         ShareStateClient& share_state, metadata::ShardMetadata& metadata,
                         const coordinator::GroupConfig& config)
    : serves_consumer_protocol_(config.consumer.enabled),
      serves_streams_protocol_(config.streams.enabled),
      end_offsets_(here),
      partitions_(here, kConsumerOffsetsTopic, config.offsets_topic_partitions),
      history_(config.adjusts_offsets),
      metadata_(metadata, here.broker().config().from_file().values(), here.settings(), history_),
      coordinator_(here.shard(), partitions_, share_state, here.settled_clock(), metadata_, config),
      router_(shards, coordinators, partitions_.placement()),
      adjuster_(here, metadata, history_, coordinator_, end_offsets_) {}

runtime::Task<std::vector<coordinator::CommittedPosition>> ShardGroups::committed_positions() {
  std::vector<coordinator::CommittedPosition> out;
  for (std::int32_t partition = 0; partition < partitions_.count(); ++partition) {
    if (!partitions_.contains(partition)) continue;
    std::ranges::move(coordinator_.committed_positions(partition), std::back_inserter(out));
    co_await runtime::maybe_yield();
  }
  co_return out;
}

runtime::Task<void> ShardGroups::stop() {
  partitions_.stop();
  co_await coordinator_.stop();
  co_await end_offsets_.close();
  co_await adjuster_.close();
  metadata_.close();
}

void ShardGroups::on_leading(const PartitionRef& partition) {
  if (!partitions_.add(partition)) return;
  coordinator_.elected(partition->id().partition, partition->leader_epoch());
  adjuster_.verify_offsets();
}

void ShardGroups::on_stopped_leading(const std::string& topic, std::int32_t partition) {
  if (topic != partitions_.topic()) return;
  coordinator_.resigned(partition, std::nullopt);
  partitions_.remove(partition);
}

void ShardGroups::on_topics_deleted(const std::vector<TopicId>& ids, const std::vector<std::string>& names) {
  std::vector<coordinator::DeletedTopic> deleted;
  for (std::size_t i = 0; i < ids.size(); ++i) deleted.push_back({names[i], ids[i]});
  coordinator_.topics_deleted(deleted);
}

}  // namespace dohle::broker
