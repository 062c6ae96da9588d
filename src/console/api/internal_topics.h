// Which topics the page hides until the user shows internal ones. A name is no evidence: any application can use it.
// No I/O.
#pragma once

#include <set>
#include <string>

#include <console/config.h>

#include "monitor/snapshot.h"

namespace dohle::console {

// Those that the brokers mark, the console's audit log and group marks, and those from which a Connect worker or a
// Schema Registry reads its state, according to the brokers' list of clients.
[[nodiscard]] std::set<std::string> find_internal_topics(const Snapshot& snapshot, const ClusterConfig& cluster);

}  // namespace dohle::console
