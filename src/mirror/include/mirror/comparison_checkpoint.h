// ComparisonCheckpoint: a comparison that found no difference, from which another process can continue. No I/O.
//
// It is stored as big-endian int64: the format number 1, and then the fields in the order of their declarations.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/uuid.h>
#include <mirror/expired_prefix.h>

namespace dohle::mirror {

struct LogState {
  Uuid topic_id;
  std::int32_t leader_epoch = -1;
  std::int64_t start = 0;
  std::int64_t end = 0;  // the last stable offset
  bool is_compacted = false;
  std::int64_t retention_ms = -1;  // these two are -1 without a limit, and unless the cleanup policy deletes
  std::int64_t retention_bytes = -1;
  friend bool operator==(const LogState&, const LogState&) = default;
};

// The last record that a comparison has read of a log.
struct LastRecord {
  std::int64_t offset = -1;  // -1 if there is none
  std::int64_t timestamp_ms = -1;
  std::uint64_t content = 0;
  friend bool operator==(const LastRecord&, const LastRecord&) = default;
};

// Matched records with consecutive offsets on both sides.
struct MatchedRun {
  std::int64_t source = 0;
  std::int64_t target = 0;
  std::int64_t length = 1;
};

struct ComparisonCheckpoint {
  bool has_equal_offsets = false;
  bool allows_extra_records = false;
  LogState source;  // its start is the first offset that was required
  LogState target;
  LastRecord last_source;
  LastRecord last_target;
  ExpiredPrefix expired;
  std::int64_t matched = 0;
  std::int64_t first_copy = 0;  // no required record has its copy before this offset
  MatchedRun last_run;
  MarkerLead lead;  // of the source

  [[nodiscard]] std::string encode() const;
  // Nothing for another format, or for values that no comparison has.
  [[nodiscard]] static std::optional<ComparisonCheckpoint> decode(std::string_view bytes);
};

}  // namespace dohle::mirror
