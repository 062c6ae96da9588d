// Serves a leader's frame of pushed records (replication/push_protocol.h): each shard gets the rows of its partitions.
#pragma once

#include <memory>

#include <runtime/task.h>
#include <transport/request.h>

#include "dispatch/service_table.h"
#include "shard/broker_shard.h"

namespace dohle::broker {

// Needs CLUSTER_ACTION. The rows reach each shard in the order of the connection's requests.
[[nodiscard]] runtime::Task<void> serve_push(BrokerShard& here, ServiceTable& services,
                                             std::unique_ptr<transport::Request> request);

}  // namespace dohle::broker
