#include <storage/write_buffers.h>

#include "segment/buffered_file.h"

namespace dohle::storage {

void WriteBuffers::add(const std::shared_ptr<BufferedFile>& file) {
  const auto hold = state_.enter();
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
    const auto hold = state_.enter();
    lost_ = fail(error);
  }
  on_lost_(error);
}

Result<> WriteBuffers::write_all() {
  std::vector<std::weak_ptr<BufferedFile>> files;
  {
    const auto hold = state_.enter();
    files = files_;
  }
  for (const auto& each : files) {
    if (const auto file = each.lock()) DOHLE_TRY(file->write_buffer());
  }
  const auto hold = state_.enter();
  return lost_;
}

}  // namespace dohle::storage
