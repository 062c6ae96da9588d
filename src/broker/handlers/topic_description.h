// A partition as the image has it, in the terms of Metadata (3) and DescribeTopicPartitions (75).
#pragma once

#include <cstdint>

#include "handlers/request_context.h"

namespace dohle::broker {

// Appends a partition of the current image to `rows`. Its leader is -1 if the client cannot reach it.
auto& add_partition_row(const RequestContext& ctx, std::int32_t index, const metadata::PartitionRegistration& partition,
                        auto& rows) {
  auto& row = rows.emplace_back();
  row.partition_index = index;
  row.leader_id = ctx.endpoint_of(partition.leader) == nullptr ? -1 : partition.leader;
  row.leader_epoch = partition.leader_epoch;
  row.replica_nodes = partition.replicas;
  row.isr_nodes = partition.isr;
  for (const std::int32_t id : partition.replicas) {
    const bool is_online = ctx.endpoint_of(id) != nullptr &&
                           ctx.here.image()->cluster().broker(id)->has_online_directory(partition.directory(id));
    if (!is_online) row.offline_replicas.push_back(id);
  }
  return row;
}

}  // namespace dohle::broker
