// The cleaner of one shard: of its compacted logs the dirtiest is cleaned, then the next, until none is worth it.
// The shards take turns, so that each log gets the whole buffer and rate.
#include <algorithm>
#include <chrono>
#include <utility>

#include <base/log.h>
#include <runtime/turn.h>
#include <storage/batch_time.h>

#include "cleaner/key_offsets.h"
#include "directories/shard_logs.h"
#include "directories/unless_stalled.h"

namespace dohle::storage {

runtime::Task<void> ShardLogsImpl::keep_clean(ShardLogsImpl* self) {
  const auto pass = self->gate_.enter();
  self->cleaner_looked_ = self->shard_.clock().now();
  self->cleaner_status_.emplace();
  constexpr std::chrono::milliseconds kCheckpointWait{1000};
  bool follows_checkpoint = false;
  while (!self->stop_.stopped()) {
    std::chrono::milliseconds backoff(std::max<std::int64_t>(self->cleaner_config_.backoff_ms, 1));
    if (follows_checkpoint) backoff = std::min(backoff, kCheckpointWait);
    runtime::StopSource pause;
    self->cleaner_pause_ = &pause;
    const bool has_elapsed = co_await runtime::sleep_for(backoff, &pause);
    self->cleaner_pause_ = nullptr;
    if (!has_elapsed) continue;
    self->not_cleaned_.clear();
    for (;;) {
      const auto dirtiest = co_await find_dirtiest(self);
      if (!dirtiest) break;
      self->is_cleaner_queued_ = true;
      if (!co_await self->locks_.cleaner.lock()) co_return;
      self->is_cleaner_queued_ = false;
      self->cleaner_looked_ = self->shard_.clock().now();
      if (!co_await clean(self, *dirtiest)) self->not_cleaned_.insert(*dirtiest);
      co_await self->locks_.cleaner.unlock();
    }
    // Beside busy logs, the journal would keep their entries until it is full. An early round then compacts them. It
    // requests no checkpoint itself, so that there is at most one for each backoff.
    follows_checkpoint = !follows_checkpoint && !self->wanted_checkpoints_.empty();
    if (!follows_checkpoint) continue;
    for (Disk* const disk : self->wanted_checkpoints_) disk->commit_log().settle_journal();
  }
}

void ShardLogsImpl::set_cleaner_config(const CleanerConfig& config) {
  const CleanerConfig previous = std::exchange(cleaner_config_, config);
  // A larger buffer may have room for the keys of a log that failed.
  if (config.buffer_bytes > previous.buffer_bytes || config.buffer_load_factor > previous.buffer_load_factor) {
    uncleanable_.clear();
  }
  if (config.backoff_ms != previous.backoff_ms && cleaner_pause_ != nullptr) cleaner_pause_->stop();
}

std::optional<CleanerStatus> ShardLogsImpl::cleaner_status() {
  auto out = cleaner_status_;
  if (!out) return out;
  // A cleaner that is stuck shows on the shard that has the lock.
  if (!is_cleaner_queued_) out->since_look_ms = (shard_.clock().now() - cleaner_looked_) / std::chrono::milliseconds(1);
  for (const auto& [partition, dirty_bytes] : uncleanable_) {
    const LogDirectory* const directory = directory_of(partition);
    if (directory != nullptr) out->uncleanable.push_back({partition, directory->path(), dirty_bytes});
  }
  return out;
}

std::optional<CleanerStatus> cleaner_status(ShardLogs& logs) {
  return static_cast<ShardLogsImpl&>(logs).cleaner_status();  // there are no others
}

// For how long the first dirty record should have been compacted.
runtime::Task<std::int64_t> ShardLogsImpl::delay_of(ShardLogsImpl* self, TopicPartition partition) {
  Log* const log = self->find(partition);
  if (log == nullptr || log->config().max_compaction_lag_ms == kMaxLong) co_return 0;
  const std::int64_t due_ms = self->settled_clock_.wall_ms() - log->config().max_compaction_lag_ms;
  const auto written = co_await timestamp_at(*log, std::max(log->cleaned_end(), log->log_start()));
  co_return written && *written > 0 ? std::max<std::int64_t>(due_ms - *written, 0) : 0;
}

// One log after the other: each may wait for the disk, and meanwhile logs come and go.
runtime::Task<std::optional<TopicPartition>> ShardLogsImpl::find_dirtiest(ShardLogsImpl* self) {
  std::optional<TopicPartition> looked_at;
  std::optional<TopicPartition> dirtiest;
  double most = -1;
  double largest_ratio = 0;
  std::int64_t longest_delay_ms = 0;
  self->cleaner_looked_ = self->shard_.clock().now();
  self->wanted_checkpoints_.clear();
  std::erase_if(self->uncleanable_, [&](const auto& each) { return !self->logs_.contains(each.first); });
  for (;;) {
    co_await runtime::maybe_yield();
    const auto next = looked_at ? self->logs_.upper_bound(*looked_at) : self->logs_.begin();
    if (next == self->logs_.end() || self->stop_.stopped()) break;
    looked_at = next->first;
    Log& log = *next->second.log;
    if (!log.config().cleanup_compact) continue;
    if (log.take_repaired()) self->uncleanable_.erase(*looked_at);
    Disk* const disk = &next->second.slot->directory->disk();
    const auto checked =
        co_await unless_stalled(disk, log.needs_cleaning(self->settled_clock_.wall_ms()), self->gate_.enter());
    if (!checked || !*checked) continue;
    const CleaningNeed& need = **checked;
    if (const auto at = self->uncleanable_.find(*looked_at); at != self->uncleanable_.end()) {
      const Log* const there = self->find(*looked_at);
      const std::uint64_t bytes = there == nullptr ? 0 : there->size_bytes();
      at->second = static_cast<std::uint64_t>(need.dirty_ratio * static_cast<double>(bytes));
      continue;
    }
    if (need.awaits_checkpoint && std::ranges::count(self->wanted_checkpoints_, disk) == 0) {
      self->wanted_checkpoints_.push_back(disk);
    }
    largest_ratio = std::max(largest_ratio, need.dirty_ratio);
    if (need.dirty_ratio > 0) longest_delay_ms = std::max(longest_delay_ms, co_await delay_of(self, *looked_at));
    if (!need.is_due || need.dirty_ratio <= most || self->not_cleaned_.contains(*looked_at)) continue;
    most = need.dirty_ratio;
    dirtiest = looked_at;
  }
  self->cleaner_status_->dirtiest_ratio = largest_ratio;
  self->cleaner_status_->longest_delay_ms = longest_delay_ms;
  co_return self->stop_.stopped() ? std::nullopt : dirtiest;
}

// Whether it is cleaner than before.
runtime::Task<bool> ShardLogsImpl::clean(ShardLogsImpl* self, TopicPartition partition) {
  Log* const log = self->find(partition);
  if (log == nullptr) co_return true;
  const TopicIdPartition id{log->topic_id().value_or(TopicId{}), partition.partition};
  Offset replicas_cleaned_end(kMaxLong);
  if (self->cleaned_end_query_) replicas_cleaned_end = co_await self->cleaned_end_query_(id);
  if (self->find(partition) != log || log->topic_id().value_or(TopicId{}) != id.topic) co_return true;
  const CleanerConfig& config = self->cleaner_config_;
  const std::uint64_t buffer = config.buffer_bytes;
  // Kafka's default, if the factor is above 1 or leaves no room for a key: the table would then exceed the buffer.
  const bool is_share =
      config.buffer_load_factor <= 1 &&
      static_cast<double>(buffer) * config.buffer_load_factor >= static_cast<double>(KeyOffsets::kEntryBytes);
  const double load_factor = is_share ? config.buffer_load_factor : CleanerConfig{}.buffer_load_factor;
  const CleaningLimits limits{
      .most_keys = static_cast<std::size_t>(static_cast<double>(buffer) * load_factor) / KeyOffsets::kEntryBytes,
      .load_factor = load_factor,
      .bytes_per_second = config.bytes_per_second,
      .is_fully_replicated = [self, id] { return !self->replication_check_ || self->replication_check_(id); },
      .replicas_cleaned_end = replicas_cleaned_end};
  const Offset before = log->cleaned_end();
  const std::string name = partition_directory_name(partition);
  const auto began = self->shard_.clock().now();
  const auto outcome =
      co_await unless_stalled(&self->directory_of(partition)->disk(),
                              log->clean(limits, self->settled_clock_.wall_ms(), self->stop_), self->gate_.enter());
  if (!outcome) co_return false;
  const Result<CleaningReport>& done = *outcome;
  if (!done) {
    const Errc code = done.error().code;
    // The log or one of its files was removed. A file stays missing until the next check of the files.
    if (code == Errc::kNotFound || code == Errc::kClosed) co_return false;
    log::warn("storage", "{} is not compacted: {}", name, done.error().message);
    const bool stays_so = code == Errc::kCorrupt || code == Errc::kInvalidConfig;
    if (Log* const damaged = code == Errc::kCorrupt ? self->find(partition) : nullptr) {
      damaged->suspect_damage({Offset(0), damaged->log_end()});
    }
    if (stays_so) self->uncleanable_.emplace(partition, 0);
    co_return stays_so;
  }
  if (done->end <= before) co_return false;
  const auto lasted = self->shard_.clock().now() - began;
  self->cleaner_status_->last = {.bytes_read = done->bytes_before,
                                 .bytes_written = done->bytes_after,
                                 .buffer_use = done->table_use * load_factor,
                                 .seconds = std::chrono::duration<double>(lasted).count()};
  log::info("storage", "{} is compacted up to offset {}: {} of {} bytes are left, {} ms", name, done->end.value(),
            done->bytes_after, done->bytes_before, lasted / std::chrono::milliseconds(1));
  co_return true;
}

}  // namespace dohle::storage
