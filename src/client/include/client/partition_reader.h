// PartitionReader: a Consumer of assigned partitions that ignores the group settings of its configuration.
#pragma once

#include <utility>

#include <client/consumer.h>

namespace dohle::client {

class PartitionReader : public Consumer {
 public:
  PartitionReader(Cluster& cluster, ConsumerConfig config) : Consumer(cluster, without_group(std::move(config))) {}

 private:
  static ConsumerConfig without_group(ConsumerConfig config) {
    config.group_id.reset();
    return config;
  }
};

}  // namespace dohle::client
