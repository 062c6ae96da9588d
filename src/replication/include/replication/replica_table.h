// ReplicaTable: a shard's partitions, found by id for each request, and in the order of their ids for whoever goes over
// all of them.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include <base/hash_map.h>
#include <base/ids.h>
#include <replication/partition.h>

namespace dohle::replication {

using PartitionRef = std::shared_ptr<Partition>;

class ReplicaTable {
 public:
  // Null: it is not here. The reference is good until the table changes.
  [[nodiscard]] const PartitionRef* find(const TopicIdPartition& id) const { return by_id_.find(id); }
  void add(const TopicIdPartition& id, PartitionRef partition) {
    by_id_.try_emplace(id, partition);
    in_order_.emplace(id, std::move(partition));
  }
  // What it was; null when it was not here.
  PartitionRef remove(const TopicIdPartition& id) {
    by_id_.erase(id);
    auto node = in_order_.extract(id);
    return node ? std::move(node.mapped()) : nullptr;
  }
  [[nodiscard]] const std::map<TopicIdPartition, PartitionRef>& all() const { return in_order_; }
  void clear() {
    by_id_.clear();
    in_order_.clear();
  }

 private:
  std::map<TopicIdPartition, PartitionRef> in_order_;
  HashMap<TopicIdPartition, PartitionRef> by_id_;
};

}  // namespace dohle::replication
