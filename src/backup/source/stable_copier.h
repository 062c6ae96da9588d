// StableCopier: copies the selected partitions up to their last stable offsets, and keeps the manifest's topics equal
// to the cluster's.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "cluster/log_ranges.h"
#include "source/backup_run.h"

namespace dohle::backup {

class StableCopier {
 public:
  explicit StableCopier(BackupRun& run) : run_(run) {}

  // Copies in passes, each with a checkpoint, until one is short. Returns an empty range at the end of each copy, and
  // at the last stable offsets of __consumer_offsets. Those with an error could not be read for a long time.
  [[nodiscard]] runtime::Task<Result<LogRanges>> catch_up();
  // Continues these ranges until the source has nothing new.
  [[nodiscard]] runtime::Task<Result<>> copy_to_end(LogRanges ranges);

 private:
  [[nodiscard]] runtime::Task<Result<LogRanges>> survey();
  void follow_metadata();
  [[nodiscard]] runtime::Task<Result<>> describe_topics();
  [[nodiscard]] runtime::Task<std::set<TopicPartition>> find_diverged(LogRanges& ranges);
  void continue_log(LogRange& range, Log& log, bool has_diverged);
  [[nodiscard]] runtime::Task<Result<>> copy_pass(LogRanges& ranges);
  [[nodiscard]] runtime::Task<Result<>> store(const TopicPartition& partition, FetchedPiece piece);
  [[nodiscard]] Log new_log();

  BackupRun& run_;
  std::set<std::string> described_;
  std::int64_t described_ms_ = 0;
  std::int64_t listed_wall_ms_ = 0;  // before the last stable offsets of this pass were listed
  std::optional<std::int64_t> failing_since_ms_;
  std::set<TopicPartition> copied_again_;
};

}  // namespace dohle::backup
