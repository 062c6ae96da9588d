// The requests that the controller makes of a broker, apart from any connection. The caller authorizes them.
#pragma once

#include <optional>

#include <metadata/heartbeat_fields.h>
#include <storage/log.h>

#include "handlers/handlers.h"

namespace dohle::broker {

// For comparing the replicas of a partition without a leader (KIP-966).
[[nodiscard]] metadata::ReplicaLog describe_replica_log(const storage::Log& log);

// On the shard `here`. The arguments outlive the task.
[[nodiscard]] Answer<protocol::DescribeLogDirsResponse> describe_log_dirs(
    BrokerShard& here, const protocol::DescribeLogDirsRequest& request, AllShards<ShardTiering> tierings);
[[nodiscard]] Answer<protocol::AlterReplicaLogDirsResponse> alter_replica_log_dirs(
    BrokerShard& here, const protocol::AlterReplicaLogDirsRequest& request,
    AllShards<replication::DirectoryMover> movers);

}  // namespace dohle::broker
