// A copy-on-write view of directories, in which code that repairs files can run without changing them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <runtime/file_system.h>

namespace dohle::app {

// Reads the trees at `roots` from `base`, which outlives the result, and keeps all changes in memory. Other paths do
// not exist. Locks and syncs have no effect. One thread.
[[nodiscard]] std::unique_ptr<runtime::FileSystem> make_file_overlay(runtime::FileSystem& base,
                                                                     const std::vector<std::string>& roots);

}  // namespace dohle::app
