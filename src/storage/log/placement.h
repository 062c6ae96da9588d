// Placement: everything an append writes, in one piece. FileWork of several files; see there who runs it.
#pragma once

#include <memory>
#include <optional>

#include <runtime/clock.h>
#include <storage/disk.h>

#include "segment/file_work.h"
#include "segment/segment.h"

namespace dohle::storage {

// The active segment is sealed and another one begun.
struct Roll {
  Offset base;
  std::unique_ptr<Segment> fresh;
  SegmentSeal seal;
  SegmentFiles files;
  std::optional<WholeFile> snapshot;  // of the producers
  [[nodiscard]] Result<> run(runtime::FileSystem& fs);
};

struct Placement {
  std::optional<WholeFile> metadata;
  std::unique_ptr<Roll> roll;
  std::optional<WholeFile> epochs;
  Segment* segment = nullptr;  // that is written to
  bool grows_by_much = false;  // the active one, or it is rolled for that
  SegmentWrite write;
  // Does it if that needs no I/O, and returns whether it did.
  [[nodiscard]] bool run_in_memory() { return !metadata && !roll && !epochs && write.run_in_memory(); }
  // On whichever thread. Tells the directory how long it took, which may count as slow for that.
  [[nodiscard]] Result<> run(runtime::FileSystem& fs, const runtime::Clock& clock, Disk& directory);
};

}  // namespace dohle::storage
