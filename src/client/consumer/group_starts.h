// GroupStarts: where a partition without a committed offset begins if auto.offset.reset is not set.
//
// The consumer looks at each topic once. If its group has no offset in the topic, the group is new there, and starts at
// the end offsets of that moment. Any other partition was added later, or has had no commit yet, so the group needs all
// of its records. A subscriber looks before it joins: afterwards another member of a new group may have committed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <base/ids.h>
#include <client/admin.h>
#include <client/cluster.h>
#include <client/consumer_config.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::client {

class GroupStarts {
 public:
  // `wake` is called when more topics are known. All arguments outlive this object.
  GroupStarts(Cluster& cluster, const ConsumerConfig& config, const std::function<void()>& wake)
      : cluster_(cluster), config_(config), wake_(wake) {}

  // Looks at the unknown ones of `topics` in the background. After a failure they stay unknown. Needs group.id.
  void request(const std::vector<std::string>& topics);
  // An offset, kEarliestTimestamp or kLatestTimestamp; nothing while the topic is unknown.
  [[nodiscard]] std::optional<std::int64_t> find(const TopicPartition& partition) const;
  // Must be awaited before destruction.
  [[nodiscard]] runtime::Task<void> stop();

 private:
  struct Topic {
    Uuid id = {};
    std::map<std::int32_t, std::int64_t> ends = {};  // kLatestTimestamp until the leader has responded
  };

  runtime::Task<void> look_up(std::vector<std::string> topics);
  // Returns the partitions whose end offsets are needed.
  runtime::Task<std::map<TopicPartition, std::int64_t>> classify(std::vector<std::string> topics);

  Cluster& cluster_;
  const ConsumerConfig& config_;
  const std::function<void()>& wake_;
  Admin admin_{cluster_};
  std::map<std::string, Topic> topics_;
  std::set<std::string> requested_;
  bool is_stopped_ = false;
  runtime::Gate gate_;
};

}  // namespace dohle::client
