// Finds out from the brokers which records can still be on their way to a sub-topology. The tasks upstream may be
// anywhere, or nowhere, so only their commits count as evidence.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/time_math.h"
#include "runtime/task_offsets.h"
#include "task/arrival_delay.h"

namespace dohle::v1::streams::detail {

struct Upstream {
  std::int32_t subtopology = 0;
  // It also reads the results of the sub-topology that waits, so waiting for its buffers could last forever.
  bool is_in_cycle = false;
  friend bool operator==(const Upstream&, const Upstream&) = default;
};

// The sub-topologies whose results reach `subtopology` through topics, writers before their readers.
[[nodiscard]] std::vector<Upstream> upstream_of(const TopologyPlan& plan, std::int32_t subtopology);

// The sub-topologies without any upstream whose tasks must not run far ahead of each other, because `subtopology` keeps
// its open windows in memory.
[[nodiscard]] std::vector<std::int32_t> aligned_sources_of(const TopologyPlan& plan, std::int32_t subtopology);

// How far the group has processed a partition.
struct InputProgress {
  std::int64_t offset = 0;  // committed; the start of the log if there is no commit
  std::int64_t end = 0;     // read after the commit. Open transactions count as unread
  std::int64_t partition_time_ms = kNoTimeMs;
  std::int64_t held_time_ms = kEndOfTimeMs;
  std::int64_t outlier_ms = kNoTimeMs;
  std::optional<ArrivalDelay> delay = ArrivalDelay();  // nothing in a commit by Java
};
using Progress = std::map<Partition, InputProgress>;

[[nodiscard]] runtime::Task<Result<Progress>> read_progress(client::Admin& admin, const TopologyPlan& plan,
                                                            std::vector<std::string> topics);

// What holds for a task once it has processed its inputs up to their ends.
struct UpstreamMark {
  std::int64_t watermark_ms = kNoTimeMs;
  std::int64_t drained_ms = kNoTimeMs;       // all input from before this wall-clock time has passed the tasks upstream
  std::int64_t held_time_ms = kEndOfTimeMs;  // the oldest timestamp that still waits in a buffer there
};

// Computes the marks of one sub-topology from repeated readings of the progress. It does no I/O.
class WatermarkTracker {
 public:
  // A source partition is idle once it is committed up to its end, and has received nothing for `idle_ms`. If that is
  // negative, the tracker follows the arrival delays of the source tasks instead.
  WatermarkTracker(const TopologyPlan& plan, std::int32_t subtopology, std::int64_t idle_ms);

  // Those whose progress it needs.
  [[nodiscard]] const std::vector<std::string>& topics() const { return topics_; }
  // `stream_time_ms`, that of the sub-topology's tasks, and `wall_ms` are from before the reading. The result refers to
  // the ends in `progress`.
  [[nodiscard]] UpstreamMark update(const Progress& progress, std::int64_t stream_time_ms, std::int64_t wall_ms);
  // The committed stream time of the slowest task of aligned_sources_of() that has input left, or kEndOfTimeMs.
  [[nodiscard]] std::int64_t slowest_ms() const { return slowest_ms_; }
  // For how long a source partition had to be silent to be idle, as of the last update.
  [[nodiscard]] std::int64_t idle_ms() const { return silence_.idle_ms; }
  // A partition whose task kept the last watermark back.
  [[nodiscard]] const std::optional<Partition>& blocker() const { return blocker_; }

 private:
  using Topics = std::map<std::string, Upstream>;  // with their readers
  // The ends of the source topics, with what was known before they were read.
  struct Reading {
    PartitionOffsets ends;
    std::int64_t stream_time_ms = kNoTimeMs;
    std::int64_t wall_ms = kNoTimeMs;
    std::int64_t committed_time_ms = kNoTimeMs;  // the latest of their partitions
  };
  // A mark that waits until the reader of `levels_[level]` has committed `ends`.
  struct Pending {
    UpstreamMark mark;
    std::size_t level = 0;
    PartitionOffsets ends = {};
  };
  // The end of a source partition, and the wall-clock time at which it was first read.
  struct Activity {
    std::int64_t end = -1;
    std::int64_t wall_ms = kNoTimeMs;
  };
  // What a silent source partition is expected to do.
  struct Silence {
    std::int64_t idle_ms = 0;     // until then it may continue at its own time
    std::int64_t max_age_ms = 0;  // of its next record after that
  };

  [[nodiscard]] Silence expected_silence(const Progress& progress, std::int64_t wall_ms);
  [[nodiscard]] UpstreamMark mark_of_sources(const Progress& progress, const Reading& reading);
  void wait_for_producers(UpstreamMark& mark, const Progress& progress, const Reading& reading);
  [[nodiscard]] std::int64_t find_slowest(const Progress& progress) const;
  // Whether it has passed all levels.
  [[nodiscard]] bool advance(Pending& pending, const Progress& progress);
  void hold_back(UpstreamMark& mark, const Partition& partition, std::int64_t time_ms);

  std::vector<std::string> topics_;
  Topics sources_;              // that the application does not write
  std::vector<Topics> levels_;  // the others, writers before their readers
  std::vector<std::int32_t> aligned_;
  std::int64_t configured_idle_ms_;
  std::optional<std::int64_t> began_ms_;  // wall clock of the first update
  Silence silence_;
  std::map<Partition, Activity> activity_;
  std::optional<Reading> target_;  // kept until all source partitions are committed up to it
  std::deque<Pending> pending_;
  std::int64_t slowest_ms_ = kNoTimeMs;
  std::optional<Partition> blocker_;
};

// Decides when a task of aligned_sources_of() pauses. It counts records, since they and not the time fill the memory.
class Alignment {
 public:
  static constexpr std::int64_t kMaxLeadRecords = 100'000;

  // Whether the task has processed too many records since its stream time passed `allowed_ms`.
  [[nodiscard]] bool is_too_far_ahead(std::int64_t allowed_ms, std::int64_t stream_time_ms, std::int64_t records);

 private:
  std::deque<std::pair<std::int64_t, std::int64_t>> samples_;  // stream time and records, beyond the allowed time
};

}  // namespace dohle::v1::streams::detail
