// StableCopier: copies the selected partitions up to their last stable offsets, and keeps the manifest's topics equal
// to the cluster's.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/log_ranges.h"
#include "source/backup_run.h"

namespace dohle::backup {

class StableCopier {
 public:
  explicit StableCopier(BackupRun& run) : run_(run) {}

  // Copies in passes, each with a checkpoint, until one is short. Returns an empty range at the end of each copy, and
  // at the last stable offsets of __consumer_offsets. Those with an error could not be read for a long time.
  [[nodiscard]] runtime::Task<Result<LogRanges>> catch_up();
  // Like catch_up(). Once, it also removes from the manifest what the source has deleted or compacted away.
  [[nodiscard]] runtime::Task<Result<LogRanges>> catch_up_and_reclaim();
  // Continues these ranges until the source has nothing new.
  [[nodiscard]] runtime::Task<Result<>> copy_to_end(LogRanges ranges);

 private:
  [[nodiscard]] runtime::Task<Result<LogRanges>> survey();
  void follow_metadata();
  [[nodiscard]] runtime::Task<Result<>> describe_topics();
  [[nodiscard]] runtime::Task<Result<>> find_linked(std::vector<std::string> names);
  // For each of these copies whose end the source lacks by leader epoch, the offset at which they diverge.
  [[nodiscard]] runtime::Task<std::map<TopicPartition, std::int64_t>> find_diverged(
      LogRanges& ranges, std::function<const Log*(const TopicPartition&)> copy_of);
  [[nodiscard]] runtime::Task<void> find_rewinds(LogRanges& ranges);
  [[nodiscard]] runtime::Task<void> find_outdated(const LogRanges& ranges, std::int64_t purge_before_ms);
  void compare_new_log(const LogRange& range);
  void continue_log(LogRange& range, Log& log, bool has_diverged);
  [[nodiscard]] runtime::Task<Result<>> copy_pass(LogRanges& ranges);
  [[nodiscard]] runtime::Task<Result<>> store(const TopicPartition& partition, FetchedPiece piece);
  [[nodiscard]] Log new_log();

  BackupRun& run_;
  // New topics that were restored or mirrored, and so never had the offsets before their start.
  std::set<std::string> linked_;
  std::set<std::string> described_;
  std::int64_t described_ms_ = 0;
  std::int64_t listed_wall_ms_ = 0;  // before the last stable offsets of this pass were listed
  std::optional<std::int64_t> failing_since_ms_;
  std::set<TopicPartition> copied_again_;
  std::set<std::int64_t> outdated_;  // log ids
  bool has_reclaimed_ = false;
};

}  // namespace dohle::backup
