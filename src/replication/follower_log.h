// Where a follower cuts its log when its leader's is another one (KIP-101, KIP-279, KIP-595). Never at the high
// watermark: what the follower knows of it may be old, and what lies above may be committed. Sans-I/O.
#pragma once

#include <base/ids.h>
#include <storage/log.h>

namespace dohle::replication {

// The leader's largest epoch that is not above the follower's last one ends at `leader`; `own` is where the follower's
// log has that epoch end, or its largest one below. The offset to cut at: nothing behind it is in both logs.
[[nodiscard]] Offset end_in_common(storage::EpochEndOffset leader, storage::EpochEndOffset own, Offset log_end);

// What to do with a log whose end lies outside of the leader's.
struct Refit {
  enum class Way : std::uint8_t {
    kGoOn,      // the leader has got there meanwhile
    kCut,       // at `at`: only after an election of a leader that was not in sync
    kStartAnew  // at `at`: the leader has deleted what comes next
  };
  Way way = Way::kGoOn;
  Offset at;
  friend bool operator==(const Refit&, const Refit&) = default;
};
[[nodiscard]] Refit refit(Offset log_end, Offset leader_start, Offset leader_end);

}  // namespace dohle::replication
