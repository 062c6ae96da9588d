// Disk: what the logs of one log directory share: its threads, its commits, its space, and whether it has failed.
// Safe to call from any shard.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <base/result.h>
#include <runtime/executor.h>
#include <runtime/io_thread.h>
#include <runtime/shard.h>
#include <storage/cold_reader.h>
#include <storage/commit_log.h>
#include <storage/disk_space.h>
#include <storage/slow_writes.h>
#include <storage/write_buffers.h>

namespace dohle::storage {

// Totals since the start, except for the reserve.
struct DirectoryCounts {
  std::uint64_t commits = 0;  // that have completed successfully
  std::uint64_t syncs = 0;    // rounds of either stage of the CommitLog
  std::uint64_t refused_appends = 0;
  std::uint64_t slow_writes = 0;  // appends that took more than kSlowWrite
  std::uint64_t reserve_bytes = 0;
};

class Disk {
 public:
  // `on_failure` is called on `owner`, once.
  Disk(const std::string& directory, runtime::Shards& shards, runtime::Shard& owner,
       std::function<void(const Error&)> on_failure);

  [[nodiscard]] CommitLog& commit_log() { return commit_log_; }
  [[nodiscard]] ColdReader& cold_reader() { return cold_reader_; }
  [[nodiscard]] DiskSpace& space() { return space_; }
  [[nodiscard]] const DiskSpace& space() const { return space_; }
  [[nodiscard]] SlowWrites& slow_writes() { return slow_writes_; }
  [[nodiscard]] const SlowWrites& slow_writes() const { return slow_writes_; }
  [[nodiscard]] WriteBuffers& write_buffers() { return write_buffers_; }
  // Writes them in the background.
  void write_buffers_soon();

  // The thread for file work that clients wait for and that may block: slow appends and new logs.
  [[nodiscard]] runtime::IoThread& writes() { return *writes_; }
  // The thread for file work that no client waits for, such as removals, in short pieces.
  [[nodiscard]] runtime::IoThread& background() { return *background_; }
  void run_in_background(runtime::Work work);
  // The threads that clients wait for. Work that is posted to one and does not run shows that the disk hangs.
  [[nodiscard]] std::vector<runtime::IoThread*> serving_threads();

  // From any thread: an I/O error takes the directory offline for good. Nothing more is read from or written to it.
  void report_failure(const Error& error);
  [[nodiscard]] bool offline() const { return offline_.load(std::memory_order_relaxed); }
  // The disk has not completed an operation for log.dir.stall.timeout.ms. Set by the node's watchdog.
  [[nodiscard]] bool is_stalled() const { return stalled_.load(std::memory_order_relaxed); }
  void set_stalled(bool is_stalled) { stalled_.store(is_stalled); }

  [[nodiscard]] DirectoryCounts counts() const;

 private:
  std::string directory_;
  runtime::Executor& owner_;
  std::shared_ptr<std::function<void(const Error&)>> on_failure_;
  std::atomic<bool> offline_{false};
  std::atomic<bool> stalled_{false};
  DiskSpace space_;
  SlowWrites slow_writes_;
  WriteBuffers write_buffers_;
  std::atomic<bool> is_writing_buffers_{false};
  // The threads use the members above, so they end first.
  std::unique_ptr<runtime::IoThread> background_;
  std::unique_ptr<runtime::IoThread> writes_;
  ColdReader cold_reader_;
  CommitLog commit_log_;
};

}  // namespace dohle::storage
