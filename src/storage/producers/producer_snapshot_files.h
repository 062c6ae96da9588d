// ProducerSnapshotFiles: which producer snapshots a partition directory holds.
#pragma once

#include <optional>
#include <set>
#include <string>

#include <base/ids.h>
#include <base/result.h>
#include <runtime/file_system.h>

#include "producers/producer_snapshot.h"
#include "segment/file_work.h"

namespace dohle::storage {

class ProducerSnapshotFiles {
 public:
  ProducerSnapshotFiles(runtime::FileSystem& fs, std::string directory) : fs_(fs), directory_(std::move(directory)) {}

  void add_existing(Offset offset) { offsets_.insert(offset); }
  // Leaves the file. False if there was none.
  bool forget(Offset offset);
  // The newest one after a clean stop is as large as one without producers: it need not be read.
  void note_empty(Offset offset) { empty_ = offset; }
  [[nodiscard]] const std::set<Offset>& offsets() const { return offsets_; }
  // Keeps the snapshots at segment bases, and the newest if it lies above them all: that of a clean stop.
  [[nodiscard]] Result<> remove_strays(const std::set<Offset>& segment_bases);
  // Writes the state at its end unless there is such a snapshot. The file, to be synced; nothing when not written.
  [[nodiscard]] Result<runtime::FileRef> write(const ProducerState& state);
  // The same for whoever writes it elsewhere, and calls add_existing() then.
  [[nodiscard]] std::optional<WholeFile> prepare(const ProducerState& state) const;
  // Loads the newest readable snapshot at or below `upto` into `state`; damaged ones are removed. False when there is
  // none.
  [[nodiscard]] Result<bool> load_newest(Offset upto, std::int64_t now_ms, ProducerState& state);
  [[nodiscard]] Result<> remove(Offset offset);
  // Snapshots outside (low, high].
  [[nodiscard]] Result<> remove_outside(Offset low, Offset high);
  // Snapshots above `low`, but one that says what `state` does.
  [[nodiscard]] Result<> remove_unconfirmed(Offset low, const ProducerState& state);
  // Renames to .deleted; the new path, empty when there was none.
  [[nodiscard]] Result<std::string> retire(Offset offset);
  // Forgets the snapshots that `copy`, a copy of this object, has removed.
  void forget_removed_by(const ProducerSnapshotFiles& copy);

 private:
  [[nodiscard]] std::string path(Offset offset) const;
  runtime::FileSystem& fs_;
  std::string directory_;
  std::set<Offset> offsets_;
  std::optional<Offset> empty_;
};

}  // namespace dohle::storage
