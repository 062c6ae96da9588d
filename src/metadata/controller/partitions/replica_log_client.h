// Asks a broker where the logs of its replicas end, for unclean recovery. A broker that does not poll for calls is
// asked with ListOffsets as the debugging replica, and DescribeConfigs.
#pragma once

#include <vector>

#include <controller/core/broker_calls.h>
#include <controller/partitions/recovery_tracker.h>
#include <runtime/task.h>

namespace dohle::metadata {

// One result for each query, in order; none where the broker has not reported the log. `calls` outlives the task.
[[nodiscard]] runtime::Task<ReplicaLogs> fetch_replica_logs(BrokerCalls* calls, BrokerRef broker,
                                                            std::vector<ReplicaLogQuery> queries);

}  // namespace dohle::metadata
