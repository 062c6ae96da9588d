// RunWriter: what one run of a backup writes to an archive. One call at a time, except for add().
//
// From begin() to publish() the run has a progress manifest. It lets the next run continue after a kill, and keeps a
// prune from removing what this run has written or relies on (docs/decisions/023-backup.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <backup/stored/archive.h>
#include <runtime/shard.h>
#include <runtime/sync.h>

namespace dohle::backup {

class RunWriter {
 public:
  // Both outlive this object.
  RunWriter(Archive& archive, runtime::Shard& shard);

  // The newest manifest of the archive, to be continued; an empty one if there is none, or with `is_full`.
  [[nodiscard]] runtime::Task<Result<Manifest>> begin(std::string cluster_id, bool is_full);

  // Appends the chunk to a pack that has only chunks of the same `lifetime`, so that its chunks expire together. Waits
  // while the store is behind. `batches` outlives the call.
  [[nodiscard]] runtime::Task<Result<>> add(std::string lifetime, Chunk chunk, Bytes batches);
  // Waits for the uploads, and returns the packs since the last call. Follows add() even after an error.
  [[nodiscard]] runtime::Task<Result<Index>> finish_packs();

  // Adds the packs to the manifest's indexes, and stores it as the run's progress.
  [[nodiscard]] runtime::Task<Result<>> checkpoint(Manifest& manifest, Index packs);
  // Stores the manifest as a restore point, with `tail` as its tail.
  [[nodiscard]] runtime::Task<Result<>> publish(Manifest& manifest, Index tail);

 private:
  struct OpenPack {
    std::string bytes;
    std::vector<Chunk> chunks;
  };

  [[nodiscard]] runtime::Task<Result<std::optional<Manifest>>> pin_newest(const std::string& cluster_id, bool is_full);
  [[nodiscard]] runtime::Task<void> upload_largest();
  [[nodiscard]] runtime::Task<void> await_uploads(std::size_t keep);
  [[nodiscard]] runtime::Task<Result<>> drop_unneeded_indexes(Manifest& manifest);
  [[nodiscard]] runtime::Task<Result<bool>> write_successor(std::string key, const Manifest& manifest,
                                                            std::string predecessor);
  [[nodiscard]] runtime::Task<Result<>> replace_progress(std::string key, const Manifest& manifest);
  [[nodiscard]] std::string next_progress_key();

  Archive& archive_;
  runtime::Shard& shard_;
  std::string run_;
  std::int64_t sequence_ = 0;
  std::string progress_key_;

  std::map<std::string, OpenPack> open_packs_;  // by lifetime
  std::size_t open_bytes_ = 0;
  runtime::Mutex adding_;
  std::deque<runtime::Future<std::vector<Result<>>>> uploads_;
  Result<> uploaded_;  // the first error
  Index packs_;

  std::optional<Index> last_index_;  // of the manifest, once it has been read
  std::size_t added_indexes_ = 0;
};

}  // namespace dohle::backup
