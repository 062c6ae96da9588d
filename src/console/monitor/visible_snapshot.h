// The part of a snapshot that a user with limited rights may see. No I/O.
#pragma once

#include <security/grants.h>

#include "monitor/snapshot.h"

namespace dohle::console {

// Without the other topics, groups and connectors, and without any text that could name them. The brokers remain.
[[nodiscard]] Snapshot visible_snapshot(Snapshot snapshot, const security::Rights& rights);

}  // namespace dohle::console
