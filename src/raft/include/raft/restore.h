// What `dohle restore-disks` leaves in the metadata log's directory of a controller.
#pragma once

#include <string>
#include <string_view>

#include <base/ids.h>
#include <base/result.h>
#include <runtime/file_system.h>

namespace dohle::raft {

// A voter that starts with this file needs the pre-votes of all voters until it has seen a leader, so the newest copy
// wins in whatever order they start. The content belongs to the state machine, which also removes the file.
inline constexpr std::string_view kRestoreFile = "quorum-restored";

// Raises the epoch of a stopped voter to at least `min_epoch`, and writes kRestoreFile. Blocks until both are durable.
[[nodiscard]] Result<> declare_restore(runtime::FileSystem& files, const std::string& directory, LeaderEpoch min_epoch,
                                       std::string_view marker);

}  // namespace dohle::raft
