// WriteBuffers: the segment files of a log directory that collect small appends in memory (segment/buffered_file.h),
// and their memory budget. Safe to call from any thread. See docs/decisions/006-commit-journal.md.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include <base/result.h>
#include <runtime/live/monitor.h>

namespace dohle::storage {

class BufferedFile;

class WriteBuffers {
 public:
  static constexpr std::size_t kBufferBytes = 32U << 10U;

  // `on_lost` is called if a file is closed with appends that cannot be written.
  explicit WriteBuffers(std::function<void(const Error&)> on_lost) : on_lost_(std::move(on_lost)) {}

  // No file gets a buffer before this call.
  void set_capacity(std::uint64_t bytes) { max_buffers_.store(bytes / kBufferBytes); }
  [[nodiscard]] bool empty() const { return buffers_.load() == 0; }
  // Writes all appends that were collected before the call, which must precede a sync of the whole file system. Always
  // fails once appends were lost. Blocks.
  [[nodiscard]] Result<> write_all();

 private:
  friend class BufferedFile;
  void add(const std::shared_ptr<BufferedFile>& file);
  [[nodiscard]] bool acquire();
  void release() { buffers_.fetch_sub(1); }
  void note_lost(const Error& error);

  std::function<void(const Error&)> on_lost_;
  std::atomic<std::size_t> max_buffers_{0};
  std::atomic<std::size_t> buffers_{0};
  runtime::Monitor state_;  // for the members below; never held during I/O
  std::vector<std::weak_ptr<BufferedFile>> files_;
  Result<> lost_;
};

}  // namespace dohle::storage
