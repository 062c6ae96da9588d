// ProducerReplay: rebuilds a log's producer state at an earlier offset in bounded steps, for a thread other than the
// log's shard. It opens the files for itself; they must not change meanwhile. Blocks; any thread, one at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <runtime/file_system.h>

#include "producers/producer_snapshot_files.h"
#include "producers/producer_state.h"
#include "segment/open_files.h"
#include "segment/segments.h"

namespace dohle::storage {

class ProducerReplay {
 public:
  struct Setup {
    runtime::FileSystem& files;
    std::string directory;                                   // the partition's
    std::vector<std::pair<Offset, std::uint64_t>> segments;  // base offset and size
    ProducerSnapshotFiles snapshots;
    Offset from;  // where reading begins if there is no snapshot
    Offset upto;  // exclusive
    std::int64_t now_ms = 0;
    std::int64_t expiration_ms = 0;
    std::optional<ProducerState> start;  // at or below `upto`; replaces the snapshot
  };
  explicit ProducerReplay(Setup setup) : setup_(std::move(setup)), state_(setup_.expiration_ms) {}

  // Reads a few MiB. True when the state is complete.
  [[nodiscard]] Result<bool> step();
  [[nodiscard]] ProducerState take_state() { return std::move(state_); }
  // Without those that were found damaged and removed.
  [[nodiscard]] const ProducerSnapshotFiles& snapshots() const { return setup_.snapshots; }

 private:
  static constexpr std::size_t kOpenFiles = 4;
  [[nodiscard]] Result<> open_segments();

  Setup setup_;
  OpenFiles pool_{kOpenFiles};
  Segments segments_;
  ProducerState state_;
  bool has_begun_ = false;
};

}  // namespace dohle::storage
