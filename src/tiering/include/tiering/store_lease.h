// StoreLease: detects that a copy of this broker's disk runs in another cluster with the same object store. Both would
// take the same objects for their own.
//
// A broker rewrites one small object at intervals. After a start it only reads that object, until it has stopped
// changing. The object is one line: the format's number 1, the writer's interval in milliseconds, a random id of its
// process, a counter, and a checksum.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/uuid.h>
#include <runtime/clock.h>

namespace dohle::tiering {

enum class LeaseState : std::uint8_t {
  kWaiting,     // another process may still renew the lease
  kUnreadable,  // the same, and the last read has failed
  kHeld,
  kContested,  // another process does renew it. Final, because that one may only pause for a restart
};

class StoreLease {
 public:
  static constexpr std::chrono::seconds kMaxInterval{30};
  // A lease expires after this many of its writer's intervals.
  static constexpr int kIntervalsToExpire = 3;
  // Fewer changes may be late writes of this broker's previous process.
  static constexpr int kChangesToContest = 3;

  // The interval is limited to kMaxInterval.
  StoreLease(const Uuid& process, runtime::Duration interval);

  // Call one of these at each interval. `content` is empty if the object is missing. Returns what to write, if
  // anything.
  [[nodiscard]] std::optional<std::string> on_read(std::string_view content, runtime::MonotonicTime now);
  void on_read_failed();

  [[nodiscard]] LeaseState state() const { return state_; }
  [[nodiscard]] runtime::Duration interval() const { return interval_; }

 private:
  const runtime::Duration interval_;
  const std::string own_prefix_;  // the line without the counter
  LeaseState state_ = LeaseState::kWaiting;
  std::uint64_t counter_ = 0;
  // Of another process, since this one last held the lease.
  std::string foreign_content_;
  runtime::MonotonicTime changed_at_;
  int changes_ = 0;
};

}  // namespace dohle::tiering
