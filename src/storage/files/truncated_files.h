// TruncatedFiles: the files of truncated records in one log directory, and their limits of size and age.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include <runtime/file_system.h>
#include <storage/log_protection.h>
#include <storage/truncated_file.h>

namespace dohle::storage {

// sweep() runs on the directory's background thread, and so do reserve() and note_saved() except during a recovery. The
// others run on any thread.
class TruncatedFiles {
 public:
  TruncatedFiles(std::string directory, TruncationGuardConfig config);

  [[nodiscard]] const std::string& directory() const { return directory_; }
  // A file's path without its suffix. The same tail always gets the same one, so a retry saves it once.
  [[nodiscard]] std::string path_stem(const TruncatedHeader& header, LeaderEpoch last_epoch,
                                      std::optional<TopicId> topic_id) const;
  [[nodiscard]] ProtectionCounts counts() const;
  // False when sweep() is known to have nothing to do.
  [[nodiscard]] bool may_have_files() const { return may_have_files_.load(); }

  // How many more bytes the size limit allows. Unconfirmed records get a tenth of it, so they never use it up.
  [[nodiscard]] std::uint64_t room(bool is_committed) const;
  // Counts `bytes` against the limit; false, and counts nothing, if they exceed room().
  [[nodiscard]] bool reserve(std::uint64_t bytes, bool is_committed);
  void note_saved(bool is_committed);
  void note_unsaved(std::int64_t offsets) { unsaved_offsets_ += static_cast<std::uint64_t>(offsets); }
  // Removes the files that have expired or belong to `deleted_topics`, and recounts the others, which an operator may
  // have restored or deleted. Blocks.
  void sweep(runtime::FileSystem& files, std::int64_t wall_ms, const std::set<TopicId>& deleted_topics = {});

 private:
  const std::string directory_;
  const TruncationGuardConfig config_;
  std::atomic<bool> may_have_files_{true};
  std::atomic<std::uint64_t> committed_files_{0};
  std::atomic<std::uint64_t> bytes_{0};
  std::atomic<std::uint64_t> unsaved_offsets_{0};
};

}  // namespace dohle::storage
