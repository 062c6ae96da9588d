// LeadershipListener: is notified when this broker gains or loses the leadership of a partition on the listener's
// shard.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <base/ids.h>
#include <replication/replica_table.h>

namespace dohle::replication {

class LeadershipListener {
 public:
  virtual ~LeadershipListener() = default;
  virtual void on_leading(const PartitionRef& partition) = 0;
  virtual void on_stopped_leading(const std::string& topic, std::int32_t partition) = 0;
  // For listeners that keep state by topic.
  virtual void on_topics_deleted(const std::vector<TopicId>& ids, const std::vector<std::string>& names) = 0;
};

}  // namespace dohle::replication
