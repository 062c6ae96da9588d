// Reads the health of connectors from Connect's REST API, Dohle's or Apache Kafka's. No I/O.
#pragma once

#include <base/json.h>

#include "monitor/snapshot.h"

namespace dohle::console {

// Adds the connectors of a response to GET /connectors?expand=status, and a gap for those whose progress is unknown.
// A sink is judged by its consumer group, so the groups, their lag and the clients must be collected.
void add_connectors(const Json& response, Snapshot& snapshot);

}  // namespace dohle::console
