// Detects a directory store whose volume is not mounted, for the first upload of a cluster.
#pragma once

#include <string>

#include <base/result.h>
#include <runtime/file_system.h>

namespace dohle::broker {

// kInvalidConfig if an upload would move records from a volume, which has `log_path`, to the root file system. The
// directory `store` is then probably a bare mount point, or in a container's temporary layer. A file .dohle-store in it
// confirms that it is intended. Blocks.
[[nodiscard]] Result<> check_store_is_mounted(runtime::FileSystem& files, const std::string& store,
                                              const std::string& log_path);

}  // namespace dohle::broker
