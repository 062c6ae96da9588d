// CheckpointLedger: the contents of a log directory's four offset checkpoints, and what must be written next. No I/O.
//
// Kafka's checkpoints identify a log by topic name and partition only, and are written periodically. An entry therefore
// outlives a log that is deleted, moved or truncated, and recovery would apply it to whatever has that name and those
// offsets later. So entries are lowered, durably, before a log is created and before a truncated log grows again. An
// entry of zero is the same as no entry.
#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <span>

#include <base/ids.h>
#include <storage/log_directory.h>

namespace dohle::storage {

// Belongs to the directory's owner shard. One write of a file at a time.
class CheckpointLedger {
 public:
  // Files are numbered in the order of the members of LogCheckpoint.
  static constexpr std::size_t kFiles = 4;

  // What `file` holds at startup. `needs_rewrite`: the file also has entries that were rejected.
  void load(std::size_t file, OffsetMap offsets, bool needs_rewrite);
  // The partition's entries at startup, as far as they have not been lowered since.
  [[nodiscard]] LogCheckpoint initial(const TopicPartition& partition) const;

  // The partition's entries must not exceed `limits`. True if a file has to be written for that.
  bool lower(const TopicPartition& partition, const LogCheckpoint& limits);
  // The partition's log start offset must be at least `start`, until it is lowered. The file has to be written for
  // that.
  void raise_log_start(const TopicPartition& partition, Offset start);
  // Call before collecting the logs' offsets for begin_write(). Limits that arrive later are applied to those offsets.
  void begin_collecting();

  // The next content of `file`: `collected`, or else its present content, with the limits applied. Null if the file
  // already has that content; otherwise end_write() must follow. `unopened` keep their initial entries.
  [[nodiscard]] std::shared_ptr<const OffsetMap> begin_write(std::size_t file, std::optional<OffsetMap> collected,
                                                             std::span<const TopicPartition> unopened = {});
  void end_write(std::size_t file, bool succeeded);

 private:
  using Offsets = std::array<Offset, kFiles>;
  using Content = std::shared_ptr<const OffsetMap>;
  struct File {
    Content initial = std::make_shared<const OffsetMap>();
    OffsetMap initial_limits;
    Content written = initial;  // after a failed write: the larger entry of both attempts
    Content writing;            // null between writes
    OffsetMap limits;           // that `written` or `writing` exceed
    OffsetMap writing_limits;   // that `writing` satisfies
    OffsetMap floors;           // until they are written, and offsets are collected that include them
    bool has_new_floors = false;
    bool needs_rewrite = false;
    [[nodiscard]] Offset initial_entry(const TopicPartition& partition) const;
  };

  std::array<File, kFiles> files_;
  std::map<TopicPartition, Offsets> limits_while_collecting_;
};

}  // namespace dohle::storage
