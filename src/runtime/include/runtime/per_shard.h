// PerShard: the instances of a service, one on each shard. It does not own them.
#pragma once

#include <cstddef>
#include <vector>

namespace dohle::runtime {

// Each shard sets its own instance during startup. After that any shard may look one up, but uses it only on the
// instance's shard.
template <typename T>
class PerShard {
 public:
  explicit PerShard(std::size_t shard_count) : instances_(shard_count) {}

  void set(std::size_t shard, T& instance) { instances_[shard] = &instance; }
  [[nodiscard]] T& at(std::size_t shard) const { return *instances_[shard]; }
  // In the order of the shards.
  [[nodiscard]] const std::vector<T*>& instances() const { return instances_; }

 private:
  std::vector<T*> instances_;
};

}  // namespace dohle::runtime
