#include "remote/store_mount.h"

#include <cstdint>

#include <fmt/format.h>

namespace dohle::broker {

Result<> check_store_is_mounted(runtime::FileSystem& files, const std::string& store, const std::string& log_path) {
  const std::string marker = runtime::join_path(store, ".dohle-store");
  DOHLE_ASSIGN(const std::uint64_t root_device, files.device_of("/"));
  DOHLE_ASSIGN(const std::uint64_t log_device, files.device_of(log_path));
  if (log_device == root_device || files.exists(marker)) return {};
  DOHLE_ASSIGN(const std::uint64_t store_device, files.device_of(store));
  if (store_device != root_device) return {};
  return fail(Errc::kInvalidConfig,
              fmt::format("the store {} is on the root file system, unlike the log: mount its volume, or create the "
                          "file {} to use it as it is",
                          store, marker));
}

}  // namespace dohle::broker
