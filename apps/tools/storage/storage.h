// What kafka-storage shares with the other tools that work on a stopped node.
#pragma once

#include <memory>
#include <string>

#include <broker/config/server_config.h>
#include <metadata/storage_format.h>
#include <runtime/file_system.h>

#include "cli/tool.h"

namespace dohle::app {

// Reads a node's properties file, and resolves its config providers.
[[nodiscard]] Checked<broker::config::ServerConfig> load_server_config(const std::string& path);

// The node's settings that matter for formatting its directories.
[[nodiscard]] metadata::StorageSettings storage_settings(const broker::config::ServerConfig& config);

// Locks a log directory, so that no broker starts on it. kLocked while one runs. Null if there is no lock file, or no
// permission to lock it.
[[nodiscard]] Result<std::unique_ptr<runtime::FileLock>> hold_directory(runtime::FileSystem& files,
                                                                        const std::string& log_directory);

}  // namespace dohle::app
