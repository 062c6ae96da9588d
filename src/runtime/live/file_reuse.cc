#include <runtime/live/file_reuse.h>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstddef>
#include <vector>

namespace dohle::runtime {
namespace {

// The kernel grants a write lease only if the file is not open or mapped elsewhere. It signals an open() during the
// lease, by default with SIGIO, which would end the process. SIGURG is ignored.
bool is_only_user(int descriptor) {
  return ::fcntl(descriptor, F_SETSIG, SIGURG) == 0 && ::fcntl(descriptor, F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(descriptor, F_SETLEASE, F_UNLCK) == 0;
}

// After sendfile, a socket refers to the pages themselves until the peer has read them, and they cannot be evicted.
bool evict_all_pages(int descriptor, std::size_t size) {
  if (::posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) != 0) return false;
  void* const mapping = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, descriptor, 0);
  if (mapping == MAP_FAILED) return false;
  const auto page_bytes = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  std::vector<unsigned char> resident((size + page_bytes - 1) / page_bytes);
  const bool is_known = ::mincore(mapping, size, resident.data()) == 0;
  ::munmap(mapping, size);
  return is_known && std::ranges::none_of(resident, [](unsigned char flags) { return (flags & 1U) != 0; });
}

}  // namespace

bool overwrites_in_place(int descriptor) {
  struct statfs info{};
  return ::fstatfs(descriptor, &info) == 0 && (info.f_type == EXT4_SUPER_MAGIC || info.f_type == XFS_SUPER_MAGIC);
}

bool is_reusable_file(int descriptor) {
  struct stat info{};
  return overwrites_in_place(descriptor) && ::fstat(descriptor, &info) == 0 && info.st_nlink == 1 &&
         is_only_user(descriptor) && evict_all_pages(descriptor, static_cast<std::size_t>(info.st_size));
}

}  // namespace dohle::runtime
