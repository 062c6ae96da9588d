// ShardSettings: the current values of the dynamic broker settings that requests read. Each shard has its own copy.
#pragma once

#include <cstdint>

namespace dohle::broker {

struct ShardSettings {
  bool verify_transactions = true;                   // transaction.partition.verification.enable
  std::int32_t consumer_assignment_interval_ms = 0;  // group.consumer.assignment.interval.ms
  std::int32_t share_assignment_interval_ms = 0;     // group.share.assignment.interval.ms
  std::int32_t streams_assignment_interval_ms = 0;   // group.streams.assignment.interval.ms
};

}  // namespace dohle::broker
