// dohle recover: the recovery of a node's startup, without the node. Afterwards every acknowledged record is in its
// segment, and Apache Kafka can start on the directories.
#pragma once

#include <base/result.h>
#include <broker/config/server_config.h>
#include <runtime/file_system.h>

#include "cli/arguments.h"

namespace dohle::app {

// False if no directory needed it; nothing has changed then. It may be interrupted and repeated. kLocked while the node
// runs. Blocks.
[[nodiscard]] Result<bool> recover_node(runtime::FileSystem& files, const broker::config::ServerConfig& config);

int run_recover(const Arguments& arguments);

}  // namespace dohle::app
