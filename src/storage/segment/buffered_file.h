// BufferedFile: the file of an active segment, with its last small appends in memory. Readers see them at once, and
// whatever changes or syncs the file writes them first. They do not survive the process, so they must not be
// acknowledged before a commit.
//
// One thread at a time appends; any thread may read, write the buffer or sync. Reads and appends that fit into the
// buffer never wait for another thread's I/O. It has no descriptor, so a range of it is sent by copying.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include <base/bytes.h>
#include <base/result.h>
#include <runtime/file_system.h>
#include <runtime/live/monitor.h>
#include <storage/write_buffers.h>

namespace dohle::storage {

class BufferedFile final : public runtime::File {
 public:
  // `buffers` must live until close().
  [[nodiscard]] static std::shared_ptr<BufferedFile> wrap(runtime::FileRef file, WriteBuffers& buffers);
  BufferedFile(runtime::FileRef file, WriteBuffers& buffers) : file_(std::move(file)), buffers_(buffers) {}

  // Appends `piece` at `offset`, the end of the data, for which the file must have blocks. A full buffer is written
  // with it. Without memory for a buffer, it is written at once.
  [[nodiscard]] Result<> collect(std::uint64_t offset, Bytes piece);
  // The same if that needs no I/O.
  [[nodiscard]] bool try_collect(std::uint64_t offset, Bytes piece);
  [[nodiscard]] std::size_t buffered_bytes() const;
  // The underlying file, if it has all bytes before `end`. Otherwise null.
  [[nodiscard]] runtime::FileRef if_written(std::uint64_t end) const;
  // Writes the buffer, or frees it if it is empty. After an error its bytes stay. Blocks.
  [[nodiscard]] Result<> write_buffer();
  // The same for good: later appends are written at once. An error is reported to the WriteBuffers.
  void close();

  [[nodiscard]] Result<std::size_t> read_at(std::uint64_t offset, MutableBytes into) const override;
  [[nodiscard]] Result<std::size_t> read_at_nowait(std::uint64_t offset, MutableBytes into) const override;
  [[nodiscard]] Result<> warm(std::uint64_t offset, std::uint64_t length) const override;
  [[nodiscard]] Result<> write_at(std::uint64_t offset, std::span<const Bytes> pieces) override;
  [[nodiscard]] Result<std::uint64_t> append_at(std::uint64_t offset, Bytes piece, std::uint64_t blocks_end) override;
  [[nodiscard]] Result<> truncate(std::uint64_t size) override;
  [[nodiscard]] Result<> allocate(std::uint64_t offset, std::uint64_t length) override;
  [[nodiscard]] Result<std::uint64_t> size() const override;
  [[nodiscard]] Result<> sync() override;
  void start_writeback() override;
  void drop_cached(std::uint64_t offset, std::uint64_t length) override;

 private:
  using Buffer = std::array<std::uint8_t, WriteBuffers::kBufferBytes>;
  using Read = Result<std::size_t> (File::*)(std::uint64_t, MutableBytes) const;
  [[nodiscard]] Result<std::size_t> read(Read read_file, std::uint64_t offset, MutableBytes into) const;
  void free_buffer();

  mutable runtime::Monitor state_;  // for the next four; never held during I/O
  std::unique_ptr<Buffer> buffer_;
  std::uint64_t begin_ = 0;  // of the buffer in the file
  std::size_t used_ = 0;
  bool is_closed_ = false;
  runtime::Monitor writing_;  // held while the buffer is written; appends may add to it meanwhile
  Result<> lost_;             // under writing_: the error of close(), which every later sync must return
  runtime::FileRef file_;
  WriteBuffers& buffers_;
};

}  // namespace dohle::storage
