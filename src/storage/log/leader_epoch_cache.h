// LeaderEpochCache: where each leader epoch begins in a log, and whether its checkpoint says the same. No I/O: the log
// writes the checkpoint.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <absl/container/inlined_vector.h>

#include <base/ids.h>
#include <storage/log.h>

#include "files/checkpoint_file.h"
#include "segment/file_work.h"

namespace dohle::storage {

class LeaderEpochCache {
 public:
  LeaderEpochCache() = default;
  // As the checkpoint has them.
  explicit LeaderEpochCache(const std::vector<EpochEntry>& entries);

  // True when it changed. Entries that contradict the new one go.
  bool assign(LeaderEpoch epoch, Offset start);
  [[nodiscard]] std::optional<EpochEntry> latest() const;
  [[nodiscard]] std::optional<EpochEntry> earliest() const;
  [[nodiscard]] std::optional<LeaderEpoch> epoch_at(Offset offset) const;
  [[nodiscard]] EpochEndOffset end_offset_for(LeaderEpoch epoch, Offset log_end) const;
  // Drops epochs that begin at or above `end`. True when it changed.
  bool truncate_from_end(Offset end);
  // Drops epochs that end at or below `start`; the one that holds it then begins there. True when it changed.
  bool truncate_from_start(Offset start);
  bool clear();
  [[nodiscard]] std::vector<EpochEntry> entries() const;
  [[nodiscard]] bool empty() const { return starts_.empty(); }
  // The invariant: epochs and their start offsets both ascend strictly.
  [[nodiscard]] bool is_ascending() const;

  // The checkpoint says something else.
  [[nodiscard]] bool is_unwritten() const { return is_unwritten_; }
  void set_unwritten(bool unwritten) { is_unwritten_ = unwritten; }
  // The checkpoint of the partition in `directory`, if it has to be written: for whoever runs that, on any thread, and
  // calls finish_write() then, whatever became of it.
  [[nodiscard]] std::optional<WholeFile> prepare_write(const std::string& directory);
  void finish_write(const WholeFile& checkpoint) { is_unwritten_ = is_unwritten_ || !checkpoint.file; }

 private:
  bool note(bool changed);
  // Both columns ascend. Most logs have seen one epoch, and each append looks at the last.
  absl::InlinedVector<EpochEntry, 1> starts_;
  bool is_unwritten_ = false;
};

}  // namespace dohle::storage
