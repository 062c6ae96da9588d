#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <utility>

#include <runtime/live/system.h>

namespace {
thread_local int next_writeback_error = 0;
}  // namespace

// Replaces the C library's function in this test program.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int sync_file_range(int descriptor, off64_t offset, off64_t length, unsigned int flags) {
  if (next_writeback_error == 0)
    return static_cast<int>(::syscall(SYS_sync_file_range, descriptor, offset, length, flags));
  errno = std::exchange(next_writeback_error, 0);
  return -1;
}

namespace dohle::runtime {
namespace {

Result<> sync_after_writeback(int error) {
  const auto files = make_system_files();
  const std::string path = testing::TempDir() + "/writeback_error_" + std::to_string(::getpid());
  DOHLE_ASSIGN(const FileRef file, files->open(path, OpenMode::kTruncate));
  DOHLE_TRY(files->remove_file(path));
  DOHLE_TRY(file->write_at(0, as_bytes("record")));
  next_writeback_error = error;
  file->start_writeback();
  return file->sync();
}

TEST(Writeback, FailureOfTheDiskFailsTheNextSync) {
  EXPECT_TRUE(sync_after_writeback(0));
  EXPECT_FALSE(sync_after_writeback(EIO));
  EXPECT_FALSE(sync_after_writeback(ENOSPC));
}

TEST(Writeback, SystemWithoutItStillSyncs) {
  EXPECT_TRUE(sync_after_writeback(ENOSYS));
  EXPECT_TRUE(sync_after_writeback(EPERM));
}

}  // namespace
}  // namespace dohle::runtime
