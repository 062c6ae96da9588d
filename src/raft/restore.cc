#include <raft/restore.h>

#include <algorithm>

#include "core/election_state.h"

namespace dohle::raft {

Result<> declare_restore(runtime::FileSystem& files, const std::string& directory, LeaderEpoch min_epoch,
                         std::string_view marker) {
  const std::string path = runtime::join_path(directory, "quorum-state");
  ElectionState state{.epoch = min_epoch};
  if (files.exists(path)) {
    DOHLE_ASSIGN(const std::string text, runtime::read_file(files, path));
    DOHLE_ASSIGN(const ElectionState saved, decode_quorum_state(text));
    state.epoch = std::max(min_epoch, LeaderEpoch(std::min(saved.epoch.value(), INT32_MAX - 1) + 1));
  }
  DOHLE_TRY(runtime::write_file_atomically(files, path, encode_quorum_state(state, 1)));
  return runtime::write_file_atomically(files, runtime::join_path(directory, kRestoreFile), marker);
}

}  // namespace dohle::raft
