// What replaces the beginning of a damaged range, given what the other replicas hold there. Sans-I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include <base/bytes.h>
#include <base/ids.h>
#include <protocol/error_code.h>
#include <storage/damage.h>

namespace dohle::replication {

// What another replica holds at the offset that was asked for.
struct PeerCopy {
  enum class Kind : std::uint8_t {
    kUnknown,      // no response, or one that does not say
    kRecords,      // valid batches
    kGap,          // its log is intact and has no records there
    kPlaceholder,  // the records were found to be lost before
    kMissing,      // its copy is damaged too, or it has none
  };
  Kind kind = Kind::kUnknown;
  Offset end = kNoOffset;  // up to where that holds
  std::size_t bytes = 0;   // of kRecords: the usable prefix of the response
  bool is_leader = false;
  Offset log_start = kNoOffset;  // of the other replica, if it reported the offset as out of range
};

// A consumer's fetch from another replica, which serves committed records only (KIP-392).
struct RepairFetch {
  storage::DamagedRange range;
  Offset from;  // the range's first offset, or the log start if that is later
  bool is_compacted = false;
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  Offset high_watermark = kNoOffset;
  Offset known_log_end = kNoOffset;  // of a follower, if the damaged replica is its leader
  Bytes records;                     // untrusted
};
[[nodiscard]] PeerCopy classify_copy(const RepairFetch& fetch);

// For damage at the start of the log, when none of `copies` has records: up to where retention or DeleteRecords has
// removed them from another replica. They are not lost then, and this log may start there too.
[[nodiscard]] std::optional<Offset> deleted_elsewhere(std::span<const PeerCopy> copies, const RepairFetch& fetch);

// When none of `copies`, one for each other replica, has records: a gap, a loss, or nothing while a replica might still
// have them. Only a leader declares a loss; its followers take that over.
[[nodiscard]] std::optional<storage::Replacement> replacement_without_records(std::span<const PeerCopy> copies,
                                                                              bool is_leader, bool is_compacted);

}  // namespace dohle::replication
