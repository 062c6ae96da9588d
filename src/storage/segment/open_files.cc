#include "segment/open_files.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "segment/buffered_file.h"

namespace dohle::storage {
namespace {
// However many files are in use, to open another takes no longer than this.
constexpr int kMostChances = 64;
// Of so many files that are opened one stays, used again or not.
constexpr std::uint32_t kOneStaysOf = 16;
}  // namespace

// Where more files are in use than may be open, most of those that are open stay: if each that is opened took the place
// of the one that was used longest ago, none would be open when its turn comes again.
void OpenFiles::add(LazyFile& file) {
  const bool full = files_.size() >= std::max<std::size_t>(capacity_, 1);
  if (full) make_room();
  if (!full && is_short_of_descriptors_ && is_short_of_descriptors_()) {
    for (int closed = 0; closed < 2 && !files_.empty(); ++closed) make_room();
  }
  const bool leaves_next = full && ++opened_ % kOneStaysOf != 0;
  file.place_ = files_.insert(leaves_next ? files_.end() : files_.begin(), &file);
}

// One that was used gets a second chance. To keep them in the order of their use, each append would have to write to
// the neighbours of its file, which are as cold as the logs they belong to.
void OpenFiles::make_room() {
  // To close a file with buffered appends, the shard would have to write them.
  const auto is_in_use = [](LazyFile& file) { return std::exchange(file.used_, false) || file.buffered_bytes() > 0; };
  for (int chances = kMostChances; chances > 0 && is_in_use(*files_.back()); --chances) {
    files_.splice(files_.begin(), files_, std::prev(files_.end()));
  }
  files_.back()->drop();
}

Result<runtime::FileRef> LazyFile::get(bool create) {
  if (!file_) {
    DOHLE_ASSIGN(auto opened, fs_.open(path_, create ? runtime::OpenMode::kCreate : runtime::OpenMode::kReadWrite));
    adopt(opened);
  } else {
    used_ = true;
  }
  return file_;
}

Result<runtime::FileRef> LazyFile::get(Probe probe) {
  if (file_ || probe == nullptr) return get();
  if (probe->opened && probe->path == path_) {
    adopt(std::exchange(probe->opened, nullptr));
    return file_;
  }
  probe->path = path_;
  return fail(Errc::kWouldBlock, path_ + ": not open");
}

WorkFile LazyFile::for_work() {
  used_ = true;
  return {.path = &path_, .file = file_};
}

void LazyFile::adopt(const runtime::FileRef& file) {
  if (file_ || !file) return;
  file_ = file;
  used_ = false;
  pool_->add(*this);
}

BufferedFile* LazyFile::buffered(WriteBuffers& buffers) {
  if (file_ && buffered_ == nullptr) file_ = buffered_ = BufferedFile::wrap(file_, buffers);
  return buffered_.get();
}

std::size_t LazyFile::buffered_bytes() const { return buffered_ == nullptr ? 0 : buffered_->buffered_bytes(); }

void LazyFile::move_to(OpenFiles& pool) {
  if (file_) pool_->files_.erase(place_);
  pool_ = &pool;
  used_ = false;
  if (file_) pool_->add(*this);
}

void LazyFile::drop() {
  if (!file_) return;
  if (buffered_ != nullptr) std::exchange(buffered_, nullptr)->close();
  pool_->files_.erase(place_);
  file_.reset();
}

Result<> LazyFile::rename(std::string path) {
  DOHLE_TRY(fs_.rename(path_, path));
  path_ = std::move(path);
  return {};
}

Result<std::size_t> read_some(const runtime::FileRef& file, std::uint64_t offset, MutableBytes into, Probe probe) {
  if (probe == nullptr) return file->read_at(offset, into);
  auto got = file->read_at_nowait(offset, into);
  if (!got && got.error().code == Errc::kWouldBlock) probe->bytes = {file, offset, into.size()};
  return got;
}

}  // namespace dohle::storage
