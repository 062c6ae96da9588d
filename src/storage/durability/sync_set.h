// Makes a set of files and directories durable, all at once.
#pragma once

#include <string>

#include <base/result.h>
#include <runtime/file_system.h>
#include <storage/commit_log.h>

namespace dohle::storage {

// Blocks. The set may name a file twice, or by a path that no longer exists. `directory` is the log directory, whose
// file system is synced instead if the set is large.
[[nodiscard]] Result<> sync_set(runtime::FileSystem& fs, const std::string& directory, CommitSet set);

}  // namespace dohle::storage
