#include <dirent.h>
#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>

#include <runtime/live/file_reuse.h>
#include <runtime/live/system.h>

#include "errno_error.h"
#include "pages_ahead.h"
#include "resource_retry.h"
#include "tail_window.h"

namespace dohle::runtime {
namespace {

std::atomic<std::uint64_t> file_system_syncs = 0;

class LiveFile final : public File {
 public:
  LiveFile(int descriptor, std::string path) : descriptor_(descriptor), path_(std::move(path)) {}
  ~LiveFile() override { ::close(descriptor_); }
  LiveFile(const LiveFile&) = delete;
  LiveFile& operator=(const LiveFile&) = delete;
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
  [[nodiscard]] int descriptor() const override { return descriptor_; }

 private:
  [[nodiscard]] Result<> read_through(std::uint64_t offset, std::uint64_t end) const;

  int descriptor_;
  std::string path_;
  TailWindow window_;
  PagesAhead pages_;
  std::mutex syncing_;
  std::atomic<std::uint64_t> syncs_ = 0;
  std::uint64_t syncs_at_last_append_ = 0;  // of this file, and of whole file systems
  std::atomic<int> writeback_error_ = 0;  // an errno
};

Result<std::size_t> LiveFile::read_at(std::uint64_t offset, MutableBytes into) const {
  std::size_t done = 0;
  while (done < into.size()) {
    const auto got = ::pread(descriptor_, into.data() + done, into.size() - done, static_cast<off_t>(offset + done));
    if (got < 0 && (errno == EINTR || wait_for_resources(errno))) continue;
    if (got < 0) return system_failure(path_, errno);
    if (got == 0) break;
    done += static_cast<std::size_t>(got);
  }
  return done;
}

Result<std::size_t> LiveFile::read_at_nowait(std::uint64_t offset, MutableBytes into) const {
  std::size_t done = 0;
  while (done < into.size()) {
    const iovec piece{into.data() + done, into.size() - done};
    const auto got = ::preadv2(descriptor_, &piece, 1, static_cast<off_t>(offset + done), RWF_NOWAIT);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && (errno == EAGAIN || errno == ENOMEM)) return fail(Errc::kWouldBlock, path_ + ": not in memory");
    // Not every file system knows the flag. One in memory need not: it never waits. FUSE and some NFS do, and so does
    // the shard then.
    if (got < 0 && (errno == EOPNOTSUPP || errno == ENOSYS)) return read_at(offset, into);
    if (got < 0) return system_failure(path_, errno);
    if (got == 0) break;
    done += static_cast<std::size_t>(got);
  }
  return done;
}

// What is sent to /dev/null is brought into memory for it, and read ahead, like for any reader.
Result<> LiveFile::warm(std::uint64_t offset, std::uint64_t length) const {
  static const int nowhere = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
  const std::uint64_t end = offset + length;
  auto at = static_cast<off_t>(offset);
  while (static_cast<std::uint64_t>(at) < end) {
    const auto sent = ::sendfile(nowhere, descriptor_, &at, end - static_cast<std::uint64_t>(at));
    if (sent == 0) return {};
    if (sent > 0 || errno == EINTR || wait_for_resources(errno)) continue;
    if (errno == EINVAL || errno == EBADF) return read_through(static_cast<std::uint64_t>(at), end);
    return system_failure(path_, errno);
  }
  return {};
}

// Where the system cannot: not every file system can send, and there may be no /dev/null.
Result<> LiveFile::read_through(std::uint64_t offset, std::uint64_t end) const {
  std::array<std::uint8_t, std::size_t{64} << 10U> scratch;  // NOLINT: read into
  while (offset < end) {
    const std::uint64_t length = std::min<std::uint64_t>(scratch.size(), end - offset);
    DOHLE_ASSIGN(const std::size_t got, read_at(offset, MutableBytes(scratch).first(length)));
    if (got < length) break;
    offset += got;
  }
  return {};
}

Result<> LiveFile::write_at(std::uint64_t offset, std::span<const Bytes> pieces) {
  constexpr std::size_t kMostPieces = 64;
  std::array<iovec, kMostPieces> vector;  // NOLINT: filled below
  std::size_t skip = 0;                   // bytes of the first piece that are written already
  while (!pieces.empty()) {
    std::size_t count = 0;
    for (std::size_t i = 0; i < std::min(pieces.size(), kMostPieces); ++i) {
      const Bytes piece = i == 0 ? pieces[0].subspan(skip) : pieces[i];
      vector[count++] = {const_cast<std::uint8_t*>(piece.data()), piece.size()};
    }
    // The kernel does less for a single piece when it is told so.
    const auto got = count == 1
                         ? ::pwrite(descriptor_, vector[0].iov_base, vector[0].iov_len, static_cast<off_t>(offset))
                         : ::pwritev(descriptor_, vector.data(), static_cast<int>(count), static_cast<off_t>(offset));
    if (got < 0 && (errno == EINTR || wait_for_resources(errno))) continue;
    if (got < 0) return system_failure(path_, errno);
    offset += static_cast<std::uint64_t>(got);
    skip += static_cast<std::size_t>(got);
    const bool nothing_written = got == 0;
    while (!pieces.empty() && skip >= pieces.front().size()) {
      skip -= pieces.front().size();
      pieces = pieces.subspan(1);
    }
    if (nothing_written && !pieces.empty()) return fail(Errc::kIo, path_ + ": nothing could be written");
  }
  return {};
}

// What is synced by itself is better off without a window: the system writes all pages again that were made together.
Result<std::uint64_t> LiveFile::append_at(std::uint64_t offset, Bytes piece, std::uint64_t blocks_end) {
  const std::uint64_t syncs =
      syncs_.load(std::memory_order_relaxed) + file_system_syncs.load(std::memory_order_relaxed);
  if (std::exchange(syncs_at_last_append_, syncs) != syncs) {
    window_.reset();
    pages_.forget();
  }
  if (window_.append(descriptor_, offset, piece, blocks_end)) return window_.end();
  const std::uint64_t end = offset + piece.size();
  const std::array pieces{piece, pages_.behind(end, piece.size(), blocks_end)};
  DOHLE_TRY(write_at(offset, std::span(pieces).first(pieces[1].empty() ? 1 : 2)));
  return std::max({window_.end(), pages_.end(), end});
}

Result<> LiveFile::truncate(std::uint64_t size) {
  window_.reset();
  pages_.forget();
  if (retry_file_call([&] { return ::ftruncate(descriptor_, static_cast<off_t>(size)); }) == 0) return {};
  return system_failure(path_, errno);
}

Result<> LiveFile::allocate(std::uint64_t offset, std::uint64_t length) {
  if (length == 0) return {};
  const auto at = static_cast<off_t>(offset);
  const auto call = [&] { return ::fallocate(descriptor_, FALLOC_FL_KEEP_SIZE, at, static_cast<off_t>(length)); };
  if (retry_file_call(call) == 0) return {};
  return system_failure(path_, errno);
}

Result<std::uint64_t> LiveFile::size() const {
  struct stat info{};
  if (::fstat(descriptor_, &info) != 0) return system_failure(path_, errno);
  return static_cast<std::uint64_t>(info.st_size);
}

// The kernel reports a write error to only one caller for each descriptor. So callers take turns, and the error stays.
Result<> LiveFile::sync() {
  const std::scoped_lock turn(syncing_);
  syncs_.fetch_add(1, std::memory_order_relaxed);
  if (::fdatasync(descriptor_) != 0) writeback_error_.store(errno);
  if (const int error = writeback_error_.load(); error != 0) return system_failure(path_, error);
  return {};
}

// Not with a flag that waits: that would consume a write error, and the next fdatasync would report success. A file
// system may also report a failed submission only here, and discard its pages.
void LiveFile::start_writeback() {
  if (::sync_file_range(descriptor_, 0, 0, SYNC_FILE_RANGE_WRITE) == 0) return;
  const int error = errno;
  if (error == EIO || error == ENOSPC || error == EDQUOT || error == EROFS || error == EUCLEAN || error == EBADMSG) {
    writeback_error_.store(error);
  }
}

void LiveFile::drop_cached(std::uint64_t offset, std::uint64_t length) {
  if (length == 0) return;  // which would mean the rest of the file
  static_cast<void>(
      ::posix_fadvise(descriptor_, static_cast<off_t>(offset), static_cast<off_t>(length), POSIX_FADV_DONTNEED));
}

int flags_of(OpenMode mode) {
  switch (mode) {
    case OpenMode::kRead:
      return O_RDONLY;
    case OpenMode::kReadWrite:
      return O_RDWR;
    case OpenMode::kCreate:
      return O_RDWR | O_CREAT;
    case OpenMode::kCreateNew:
      return O_RDWR | O_CREAT | O_EXCL;
    case OpenMode::kTruncate:
      return O_RDWR | O_CREAT | O_TRUNC;
  }
  return O_RDONLY;
}

int open_path(const std::string& path, int flags) {
  constexpr mode_t kMode = 0640;  // see live/private_files.h
  return retry_file_call([&] { return ::open(path.c_str(), flags | O_CLOEXEC, kMode); });
}

// For the functions of std::filesystem, which can be repeated after they have done a part of their work.
template <typename Call>
Result<> retry_filesystem_call(const std::string& path, Call call) {
  std::error_code error;
  do {
    call(error);
  } while (error && wait_for_resources(error.value()));
  if (error) return system_failure(path, error.value());
  return {};
}

// Reading is no news to anybody: without this the first one after each change writes an inode. Only a file's owner may
// ask for it.
int open_quietly(const std::string& path, int flags) {
  const int descriptor = open_path(path, flags | O_NOATIME);
  return descriptor < 0 && errno == EPERM ? open_path(path, flags) : descriptor;
}

// Unless it has vanished meanwhile.
void add_entry(int directory, const dirent64& entry, FileSystem::NamesFiles sized,
               std::vector<DirectoryEntry>& entries) {
  const std::string_view name = entry.d_name;
  if (name == "." || name == "..") return;
  struct stat info{};
  const bool is_known = entry.d_type == DT_DIR || (entry.d_type == DT_REG && !sized(name));
  if (!is_known && ::fstatat(directory, entry.d_name, &info, 0) != 0) return;
  const bool is_directory = entry.d_type == DT_DIR || S_ISDIR(info.st_mode);
  entries.push_back({std::string(name), is_directory, is_directory ? 0 : static_cast<std::uint64_t>(info.st_size)});
}

// syncfs reports a write error once to each descriptor that was open at the time. A descriptor that is opened after
// any program has received the error never reports it. So this one stays open, callers take turns, and the error stays.
class HeldDirectory {
 public:
  HeldDirectory(int descriptor, std::string path) : file_(descriptor, std::move(path)) {}
  // Returns an errno, or 0.
  [[nodiscard]] int sync_file_system() {
    const std::scoped_lock turn(syncing_);
    if (::syncfs(file_.descriptor()) != 0) error_ = errno;
    return error_;
  }

 private:
  LiveFile file_;
  std::mutex syncing_;
  int error_ = 0;
};

std::string_view without_trailing_slashes(std::string_view path) {
  return path.substr(0, path.find_last_not_of('/') + 1);
}

// Calls `sync` with a descriptor of the directory.
Result<> sync_through(const std::string& path, int (*sync)(int)) {
  const int descriptor = open_path(path, O_RDONLY | O_DIRECTORY);
  if (descriptor < 0) return system_failure(path, errno);
  const LiveFile directory(descriptor, path);
  if (sync(descriptor) != 0) return system_failure(path, errno);
  return {};
}

class LiveFileLock final : public FileLock {
 public:
  explicit LiveFileLock(int descriptor) : descriptor_(descriptor) {}
  void keep(std::shared_ptr<HeldDirectory> directory) { directory_ = std::move(directory); }
  // Closing is not enough: a child process that another thread is starting shares the open file until its exec.
  ~LiveFileLock() override {
    struct flock request{};
    request.l_type = F_UNLCK;
    request.l_whence = SEEK_SET;
    if (::getpid() == owner_) ::fcntl(descriptor_, F_OFD_SETLK, &request);
    ::close(descriptor_);
  }
  LiveFileLock(const LiveFileLock&) = delete;
  LiveFileLock& operator=(const LiveFileLock&) = delete;

 private:
  int descriptor_;
  std::shared_ptr<HeldDirectory> directory_;
  pid_t owner_ = ::getpid();
};

class LiveFileSystem final : public FileSystem {
 public:
  [[nodiscard]] Result<FileRef> open(const std::string& path, OpenMode mode) override {
    const int descriptor = open_quietly(path, flags_of(mode));
    if (descriptor < 0) return system_failure(path, errno);
    return std::make_shared<LiveFile>(descriptor, path);
  }

  [[nodiscard]] Result<> create_directories(const std::string& path) override {
    // As with `mkdir -p -m`, missing parents get the usual mode: other users may have directories of their own there.
    constexpr mode_t kMode = 0770;
    const auto create = [&] { return retry_file_call([&] { return ::mkdir(path.c_str(), kMode); }) == 0; };
    const std::filesystem::path directory(path);
    const auto parent = (directory.has_filename() ? directory : directory.parent_path()).parent_path();
    if (create()) return {};
    if (errno == ENOENT && !parent.empty()) {
      DOHLE_TRY(retry_filesystem_call(path, [&](auto& error) { std::filesystem::create_directories(parent, error); }));
      if (create()) return {};
    }
    const int error = errno;
    struct stat info{};
    if (::stat(path.c_str(), &info) != 0) return system_failure(path, error);
    if (!S_ISDIR(info.st_mode)) return system_failure(path, ENOTDIR);
    return {};
  }

  // Not by readdir(): it takes 32 KiB for each directory, and a start looks into very many.
  [[nodiscard]] Result<std::vector<DirectoryEntry>> list(const std::string& path, NamesFiles sized) override {
    const int descriptor = open_quietly(path, O_RDONLY | O_DIRECTORY);
    if (descriptor < 0) return system_failure(path, errno);
    const LiveFile directory(descriptor, path);
    std::vector<DirectoryEntry> entries;
    alignas(dirent64) std::array<char, std::size_t{16} << 10U> names;  // NOLINT: read into
    for (;;) {
      const auto got = ::getdents64(descriptor, names.data(), names.size());
      if (got < 0) return system_failure(path, errno);
      if (got == 0) break;
      for (std::size_t at = 0; at < static_cast<std::size_t>(got);) {
        const auto* const entry = reinterpret_cast<const dirent64*>(names.data() + at);
        at += entry->d_reclen;
        add_entry(descriptor, *entry, sized, entries);
      }
    }
    std::ranges::sort(entries, {}, &DirectoryEntry::name);
    return entries;
  }

  [[nodiscard]] bool exists(const std::string& path) override { return ::access(path.c_str(), F_OK) == 0; }

  [[nodiscard]] Result<std::uint64_t> file_size(const std::string& path) override {
    struct stat info{};
    if (::stat(path.c_str(), &info) != 0) return system_failure(path, errno);
    return static_cast<std::uint64_t>(info.st_size);
  }

  [[nodiscard]] Result<std::int64_t> modified_ms(const std::string& path) override {
    struct stat info{};
    if (::stat(path.c_str(), &info) != 0) return system_failure(path, errno);
    return static_cast<std::int64_t>(info.st_mtim.tv_sec) * 1000 + info.st_mtim.tv_nsec / 1'000'000;
  }

  [[nodiscard]] Result<> set_modified_ms(const std::string& path, std::int64_t wall_ms) override {
    const std::array<timespec, 2> times{{{0, UTIME_OMIT}, {wall_ms / 1000, wall_ms % 1000 * 1'000'000}}};
    if (::utimensat(AT_FDCWD, path.c_str(), times.data(), 0) != 0) return system_failure(path, errno);
    return {};
  }

  [[nodiscard]] Result<std::uint64_t> device_of(const std::string& path) override {
    struct stat info{};
    if (::stat(path.c_str(), &info) != 0) return system_failure(path, errno);
    return static_cast<std::uint64_t>(info.st_dev);
  }

  [[nodiscard]] Result<std::int64_t> last_change(const std::string& directory) override {
    struct stat info{};
    if (::stat(directory.c_str(), &info) != 0) return system_failure(directory, errno);
    return static_cast<std::int64_t>(info.st_ctim.tv_sec) * 1'000'000'000 + info.st_ctim.tv_nsec;
  }

  [[nodiscard]] Result<> rename(const std::string& from, const std::string& to) override {
    if (retry_file_call([&] { return ::rename(from.c_str(), to.c_str()); }) == 0) return {};
    return system_failure(from + " to " + to, errno);
  }

  [[nodiscard]] Result<> remove_file(const std::string& path) override {
    if (retry_file_call([&] { return ::unlink(path.c_str()); }) != 0) return system_failure(path, errno);
    return {};
  }

  [[nodiscard]] Result<> remove_all(const std::string& path) override {
    return retry_filesystem_call(path, [&](auto& error) { std::filesystem::remove_all(path, error); });
  }

  [[nodiscard]] Result<> sync_directory(const std::string& path) override { return sync_through(path, ::fsync); }
  [[nodiscard]] Result<> sync_all(const std::string& path) override {
    file_system_syncs.fetch_add(1, std::memory_order_relaxed);
    const auto held = held_directory(path);
    if (held == nullptr) return sync_through(path, ::syncfs);
    if (const int error = held->sync_file_system(); error != 0) return system_failure(path, error);
    return {};
  }

  // A lock of the open file: it stands against Kafka's process-wide fcntl locks, against other open files of this
  // process too, and does not vanish when some other descriptor of the file is closed.
  [[nodiscard]] Result<std::unique_ptr<FileLock>> lock(const std::string& path) override {
    const int descriptor = open_path(path, O_RDWR | O_CREAT);
    if (descriptor < 0) return system_failure(path, errno);
    auto held = std::make_unique<LiveFileLock>(descriptor);
    struct flock request{};
    request.l_type = F_WRLCK;
    request.l_whence = SEEK_SET;
    if (::fcntl(descriptor, F_OFD_SETLK, &request) != 0) {
      if (errno == EAGAIN || errno == EACCES) return fail(Errc::kLocked, path + " is locked by another process");
      return system_failure(path, errno);
    }
    DOHLE_ASSIGN(auto directory, hold_directory(path.contains('/') ? path.substr(0, path.rfind('/') + 1) : "."));
    held->keep(std::move(directory));
    return held;
  }

  [[nodiscard]] Result<SpaceInfo> space(const std::string& path) override {
    struct statvfs info{};
    if (::statvfs(path.c_str(), &info) != 0) return system_failure(path, errno);
    return SpaceInfo{info.f_blocks * info.f_frsize, info.f_bavail * info.f_frsize};
  }

  // The target of a symbolic link is somebody else's file.
  [[nodiscard]] bool is_reusable(const std::string& path) override {
    const int descriptor = open_quietly(path, O_RDWR | O_NOFOLLOW | O_NONBLOCK);
    if (descriptor < 0) return false;
    const LiveFile file(descriptor, path);
    return is_reusable_file(descriptor);
  }

 private:
  [[nodiscard]] Result<std::shared_ptr<HeldDirectory>> hold_directory(const std::string& path) {
    const int descriptor = open_path(path, O_RDONLY | O_DIRECTORY);
    if (descriptor < 0) return system_failure(path, errno);
    auto held = std::make_shared<HeldDirectory>(descriptor, path);
    const std::scoped_lock guard(locked_directories_mutex_);
    std::erase_if(locked_directories_, [](const auto& entry) { return entry.second.expired(); });
    locked_directories_.insert_or_assign(std::string(without_trailing_slashes(path)), held);
    return held;
  }

  // Null unless a file in it is locked.
  [[nodiscard]] std::shared_ptr<HeldDirectory> held_directory(const std::string& directory) {
    const std::scoped_lock guard(locked_directories_mutex_);
    const auto at = locked_directories_.find(without_trailing_slashes(directory));
    return at == locked_directories_.end() ? nullptr : at->second.lock();
  }

  std::mutex locked_directories_mutex_;
  std::map<std::string, std::weak_ptr<HeldDirectory>, std::less<>> locked_directories_;
};

}  // namespace

std::unique_ptr<FileSystem> make_system_files() { return std::make_unique<LiveFileSystem>(); }

}  // namespace dohle::runtime
