// Counts of messages and wake-ups between the shards of a process.
#pragma once

#include <cstdint>

namespace dohle::runtime {

struct ShardTraffic {
  std::uint64_t messages = 0;  // from one shard to another
  std::uint64_t wakeups = 0;   // of a sleeping shard, by another shard or an I/O thread
};

}  // namespace dohle::runtime
