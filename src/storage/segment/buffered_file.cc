#include "segment/buffered_file.h"

#include <algorithm>
#include <cstring>

#include <base/check.h>
#include <base/mark.h>

namespace dohle::storage {

std::shared_ptr<BufferedFile> BufferedFile::wrap(runtime::FileRef file, WriteBuffers& buffers) {
  auto wrapped = std::make_shared<BufferedFile>(std::move(file), buffers);
  buffers.add(wrapped);
  return wrapped;
}

bool BufferedFile::try_collect(std::uint64_t offset, Bytes piece) {
  const auto hold = state_.enter();
  if (used_ == 0) begin_ = offset;
  DOHLE_CHECK(offset == begin_ + used_);
  if (is_closed_ || used_ + piece.size() > WriteBuffers::kBufferBytes) return false;
  if (buffer_ == nullptr && !buffers_.acquire()) return false;
  if (buffer_ == nullptr) buffer_ = std::make_unique_for_overwrite<Buffer>();
  std::memcpy(buffer_->data() + used_, piece.data(), piece.size());
  used_ += piece.size();
  DOHLE_MARK("storage.append_buffered");
  return true;
}

Result<> BufferedFile::collect(std::uint64_t offset, Bytes piece) {
  if (try_collect(offset, piece)) return {};
  const auto writing = writing_.enter();
  // No other thread changes the buffer now.
  const std::array pieces{used_ == 0 ? Bytes() : Bytes(*buffer_).first(used_), piece};
  DOHLE_TRY(file_->write_at(offset - used_, pieces));
  const auto hold = state_.enter();
  used_ = 0;
  return {};
}

std::size_t BufferedFile::buffered_bytes() const {
  const auto hold = state_.enter();
  return used_;
}

runtime::FileRef BufferedFile::if_written(std::uint64_t end) const {
  const auto hold = state_.enter();
  return used_ == 0 || end <= begin_ ? file_ : nullptr;
}

Result<> BufferedFile::write_buffer() {
  const auto writing = writing_.enter();
  DOHLE_TRY(Result<>(lost_));
  Bytes pending;
  std::uint64_t offset = 0;
  {
    const auto hold = state_.enter();
    if (used_ == 0) {
      free_buffer();
      return {};
    }
    pending = Bytes(*buffer_).first(used_);
    offset = begin_;
  }
  DOHLE_TRY(file_->write_at(offset, pending));
  const auto hold = state_.enter();
  begin_ += pending.size();
  used_ -= pending.size();
  std::memmove(buffer_->data(), buffer_->data() + pending.size(), used_);
  return {};
}

void BufferedFile::free_buffer() {
  used_ = 0;
  if (std::exchange(buffer_, nullptr) != nullptr) buffers_.release();
}

void BufferedFile::close() {
  {
    const auto hold = state_.enter();
    is_closed_ = true;
  }
  const auto written = write_buffer();
  if (!written) buffers_.note_lost(written.error());
  const auto writing = writing_.enter();
  lost_ = written;
  const auto hold = state_.enter();
  free_buffer();
}

Result<std::size_t> BufferedFile::read(Read read_file, std::uint64_t offset, MutableBytes into) const {
  std::size_t copied = 0;
  {
    const auto hold = state_.enter();
    if (used_ > 0 && offset + into.size() > begin_) {
      const std::size_t before = begin_ - std::min(begin_, offset);
      const std::size_t skipped = std::min<std::uint64_t>(offset + before - begin_, used_);
      copied = std::min(into.size() - before, used_ - skipped);
      std::copy_n(buffer_->data() + skipped, copied, into.data() + before);
      into = into.first(before);
      if (into.empty()) return copied;
    }
  }
  DOHLE_ASSIGN(const std::size_t got, (*file_.*read_file)(offset, into));
  return got < into.size() ? got : got + copied;
}

Result<std::size_t> BufferedFile::read_at(std::uint64_t offset, MutableBytes into) const {
  return read(&File::read_at, offset, into);
}

Result<std::size_t> BufferedFile::read_at_nowait(std::uint64_t offset, MutableBytes into) const {
  return read(&File::read_at_nowait, offset, into);
}

Result<> BufferedFile::warm(std::uint64_t offset, std::uint64_t length) const { return file_->warm(offset, length); }

Result<> BufferedFile::write_at(std::uint64_t offset, std::span<const Bytes> pieces) {
  DOHLE_TRY(write_buffer());
  return file_->write_at(offset, pieces);
}

Result<std::uint64_t> BufferedFile::append_at(std::uint64_t offset, Bytes piece, std::uint64_t blocks_end) {
  DOHLE_TRY(write_buffer());
  return file_->append_at(offset, piece, blocks_end);
}

Result<> BufferedFile::truncate(std::uint64_t size) {
  DOHLE_TRY(write_buffer());
  return file_->truncate(size);
}

Result<> BufferedFile::allocate(std::uint64_t offset, std::uint64_t length) { return file_->allocate(offset, length); }

Result<std::uint64_t> BufferedFile::size() const {
  std::uint64_t buffered_end = 0;
  {
    const auto hold = state_.enter();
    if (used_ > 0) buffered_end = begin_ + used_;
  }
  DOHLE_ASSIGN(const std::uint64_t written_end, file_->size());
  return std::max(buffered_end, written_end);
}

Result<> BufferedFile::sync() {
  DOHLE_TRY(write_buffer());
  return file_->sync();
}

void BufferedFile::start_writeback() {
  static_cast<void>(write_buffer());  // sync() tries again
  file_->start_writeback();
}

void BufferedFile::drop_cached(std::uint64_t offset, std::uint64_t length) { file_->drop_cached(offset, length); }

}  // namespace dohle::storage
