#include "producers/producer_replay.h"

#include "files/log_files.h"
#include "producers/producer_history.h"

namespace dohle::storage {

Result<> ProducerReplay::open_segments() {
  for (const auto& [base, size] : setup_.segments) {
    const SegmentSetup where{.files = setup_.files, .pool = pool_, .directory = setup_.directory, .base = base};
    DOHLE_ASSIGN(auto opened, Segment::open(where, {.log = size}));
    Segment& segment = segments_.add(std::move(opened));
    // The index only shortens searches. Its file may lack the newest entries, or be absent on a full disk.
    const auto bytes = setup_.files.file_size(runtime::join_path(setup_.directory, file_name(base, kIndexSuffix)));
    if (bytes) DOHLE_TRY(segment.offset_index().load(*bytes - *bytes % kOffsetIndexEntryBytes, false));
  }
  return {};
}

Result<bool> ProducerReplay::step() {
  constexpr std::uint64_t kReplayStepBytes = std::uint64_t{4} << 20U;
  ProducerHistory history(segments_, setup_.snapshots, setup_.now_ms, setup_.expiration_ms);
  if (!std::exchange(has_begun_, true)) {
    DOHLE_TRY(open_segments());
    if (setup_.start) {
      state_ = std::move(*setup_.start);
    } else {
      DOHLE_ASSIGN(state_, history.snapshot_before(setup_.upto, setup_.from));
    }
  }
  return history.replay(state_, setup_.upto, kReplayStepBytes);
}

}  // namespace dohle::storage
