// dohle restore-disks: checks a stopped node's directories, and declares that the cluster continues from copies.
// docs/decisions/016-restoring-disks.md explains what follows when the nodes start.
#pragma once

#include <cstdint>

#include <base/result.h>
#include <broker/config/server_config.h>
#include <runtime/file_system.h>

#include "cli/arguments.h"
#include "doctor/diagnosis.h"

namespace dohle::app {

// Changes nothing. An error means that the node runs, or that the directories are another node's.
[[nodiscard]] Result<Diagnosis> check_copy(runtime::FileSystem& files, const broker::config::ServerConfig& config);
// For a copy without obstacles. It may be repeated until the node has started.
[[nodiscard]] Result<> declare_restore(runtime::FileSystem& files, const broker::config::ServerConfig& config,
                                       const Diagnosis& copy, std::int64_t wall_ms);

int run_restore_disks(const Arguments& arguments);

}  // namespace dohle::app
