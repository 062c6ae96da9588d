#include <storage/write_buffers.h>

#include "segment/buffered_file.h"

namespace dohle::storage {

void WriteBuffers::add(const std::shared_ptr<BufferedFile>& file) {
  const std::scoped_lock lock(mutex_);
  if (files_.size() == files_.capacity()) std::erase_if(files_, [](const auto& each) { return each.expired(); });
  files_.emplace_back(file);
}

bool WriteBuffers::acquire() {
  if (buffers_.fetch_add(1) < max_buffers_.load()) return true;
  release();
  return false;
}

void WriteBuffers::note_lost(const Error& error) {
  {
    const std::scoped_lock lock(mutex_);
    lost_ = fail(error);
  }
  on_lost_(error);
}

Result<> WriteBuffers::write_all() {
  std::unique_lock lock(mutex_);
  const std::vector files = files_;
  lock.unlock();
  for (const auto& each : files) {
    if (const auto file = each.lock()) DOHLE_TRY(file->write_buffer());
  }
  lock.lock();
  return lost_;
}

}  // namespace dohle::storage
