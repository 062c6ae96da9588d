#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <runtime/live/private_files.h>
#include <runtime/live/system.h>

namespace dohle::runtime {
namespace {

class SystemFiles : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(fs->create_directories(root)); }
  void TearDown() override { ASSERT_TRUE(fs->remove_all(root)); }
  std::unique_ptr<FileSystem> fs = make_system_files();
  std::string root = testing::TempDir() + "/system_files_" + std::to_string(::getpid());
  std::string path = root + "/f";
};

TEST_F(SystemFiles, WritesAndReads) {
  EXPECT_EQ(fs->open(path, OpenMode::kRead).error().code, Errc::kNotFound);
  const FileRef file = fs->open(path, OpenMode::kCreateNew).value();
  EXPECT_EQ(fs->open(path, OpenMode::kCreateNew).error().code, Errc::kAlreadyExists);
  std::vector<Bytes> pieces(200, as_bytes("ab"));
  pieces[7] = {};
  ASSERT_TRUE(file->write_at(5, pieces));
  EXPECT_EQ(file->size().value(), 403U);
  std::array<std::uint8_t, 10> buffer{};
  EXPECT_EQ(file->read_at(398, buffer).value(), 5U);
  EXPECT_EQ(as_text(Bytes(buffer).first(5)), "babab");
  EXPECT_EQ(file->read_at_nowait(398, buffer).value(), 5U);
  EXPECT_EQ(file->read_at_nowait(403, buffer).value(), 0U);
  ASSERT_TRUE(file->truncate(6));
  ASSERT_TRUE(file->allocate(0, 1U << 16U));
  EXPECT_EQ(file->size().value(), 6U);
  ASSERT_TRUE(file->sync());
  ASSERT_TRUE(fs->sync_directory(root));
  EXPECT_EQ(read_file(*fs, path).value(), std::string("\0\0\0\0\0a", 6));
}

TEST_F(SystemFiles, BringsIntoMemoryWhatLiesOnTheDisk) {
  constexpr std::size_t kBytes = std::size_t{4} << 20U;
  const FileRef file = fs->open(path, OpenMode::kCreateNew).value();
  ASSERT_TRUE(file->write_at(0, Bytes(std::vector<std::uint8_t>(kBytes, 7))));
  ASSERT_TRUE(file->sync());
  ASSERT_EQ(::posix_fadvise(file->descriptor(), 0, 0, POSIX_FADV_DONTNEED), 0);
  std::uint8_t byte = 0;
  // A file system that lives in memory has it there always.
  const bool is_cold = !file->read_at_nowait(kBytes / 2, {&byte, 1});
  if (!is_cold) GTEST_SKIP() << "this file system keeps everything in memory";
  ASSERT_TRUE(file->warm(0, kBytes));
  for (std::size_t at = 0; at < kBytes; at += 4096) ASSERT_EQ(file->read_at_nowait(at, {&byte, 1}).value(), 1U) << at;
  EXPECT_TRUE(file->warm(kBytes - 1, 100)) << "beyond the end there is nothing";
  EXPECT_TRUE(file->warm(kBytes * 2, 1));
}

TEST_F(SystemFiles, ReadsThroughWhatCannotBeSent) {
  const FileRef file = fs->open("/proc/self/status", OpenMode::kRead).value();
  EXPECT_TRUE(file->warm(0, 1U << 20U));
}

TEST_F(SystemFiles, AFileThatGrowsByLittleGrowsAhead) {
  constexpr std::size_t kAppends = 3000;
  std::string written;
  FileRef file = fs->open(path, OpenMode::kCreateNew).value();
  std::uint64_t blocks_end = 1U << 20U;
  ASSERT_TRUE(file->allocate(0, blocks_end));
  std::uint64_t length = 0;
  bool grew_ahead = false;
  for (std::size_t i = 0; i < kAppends; ++i) {
    const std::size_t size = i % 1000 == 999 ? 100'000 : i % 500 == 499 ? 20'000 : i % 100 == 99 ? 5000 : 1 + i % 90;
    const std::string piece(size, static_cast<char>('a' + i % 26));
    length = std::max(length, file->append_at(written.size(), as_bytes(piece), blocks_end).value());
    written += piece;
    ASSERT_GE(length, written.size());
    ASSERT_EQ(file->size().value(), length);
    grew_ahead = grew_ahead || length > written.size();
    if (i != kAppends / 2) continue;
    file = fs->open(path, OpenMode::kReadWrite).value();
    ASSERT_TRUE(file->allocate(written.size(), 1U << 20U));
    blocks_end = written.size() + (1U << 20U);
  }
  EXPECT_TRUE(grew_ahead);
  const std::string all = read_file(*fs, path).value();
  EXPECT_EQ(all.substr(0, written.size()), written);
  EXPECT_EQ(all.find_first_not_of(File::kAhead, written.size()), std::string::npos);
  ASSERT_TRUE(file->truncate(written.size()));
  ASSERT_TRUE(file->append_at(written.size(), as_bytes("end"), written.size()));
  EXPECT_EQ(read_file(*fs, path).value(), written + "end");
}

TEST_F(SystemFiles, SoDoesOneThatGrowsByMoreAndIsNotSynced) {
  constexpr std::uint64_t kBlocksEnd = 3'000'000;
  const FileRef file = fs->open(path, OpenMode::kCreateNew).value();
  ASSERT_TRUE(file->allocate(0, kBlocksEnd));
  std::string written;
  std::uint64_t length = 0;
  const auto appends_that_grew = [&](int appends) {
    int grew = 0;
    for (int i = 0; i < appends; ++i) {
      const std::string piece(15'000, static_cast<char>('a' + i % 26));
      const std::uint64_t before = length;
      length = std::max(length, file->append_at(written.size(), as_bytes(piece), kBlocksEnd).value());
      written += piece;
      EXPECT_EQ(file->size().value(), length);
      grew += length > before ? 1 : 0;
    }
    return grew;
  };
  EXPECT_EQ(appends_that_grew(60), 60);  // not before 1 MiB was written
  EXPECT_LT(appends_that_grew(80), 25);
  EXPECT_GT(length, written.size());
  ASSERT_TRUE(file->sync());
  EXPECT_GT(appends_that_grew(60), 50);
  EXPECT_EQ(read_file(*fs, path).value().substr(0, written.size()), written);
  EXPECT_EQ(read_file(*fs, path).value().find_first_not_of(File::kAhead, written.size()), std::string::npos);
}

TEST_F(SystemFiles, FlushesWriteLittleFiller) {
  constexpr std::uint64_t kBlocksEnd = 8U << 20U;
  const FileRef file = fs->open(path, OpenMode::kCreateNew).value();
  ASSERT_TRUE(file->allocate(0, kBlocksEnd));
  std::uint64_t end = 0;
  bool flushes_all = false;
  for (const std::size_t piece_bytes : {100, 1000, 4000}) {
    for (const std::uint64_t between_flushes : {600'000, 60'000, 200'000}) {
      const std::string piece(piece_bytes, 'a');
      std::uint64_t length = 0;
      for (const std::uint64_t flush_at = end + between_flushes; end < flush_at; end += piece_bytes) {
        length = file->append_at(end, as_bytes(piece), kBlocksEnd).value();
      }
      EXPECT_LE(length - end, between_flushes / 4) << piece_bytes;
      flushes_all = !flushes_all;
      ASSERT_TRUE(flushes_all ? fs->sync_all(root) : file->sync());
    }
  }
}

// As a failing disk, or a full one that copies on write.
TEST_F(SystemFiles, AnAppendOutlivesAPageThatIsGone) {
  const FileRef file = fs->open(path, OpenMode::kCreateNew).value();
  constexpr std::uint64_t kBlocksEnd = 1U << 16U;
  ASSERT_TRUE(file->allocate(0, kBlocksEnd));
  for (std::uint64_t at = 0; at < 100; ++at) ASSERT_TRUE(file->append_at(at, as_bytes("a"), kBlocksEnd));
  ASSERT_GT(file->size().value(), 100U);
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(fs->open(path, OpenMode::kReadWrite).value()->truncate(0));
    EXPECT_EQ(file->append_at(100, as_bytes("b"), kBlocksEnd).value(), 101U);
    EXPECT_EQ(read_file(*fs, path).value(), std::string(100, '\0') + "b");
    for (std::uint64_t at = 101; at < 200; ++at) ASSERT_TRUE(file->append_at(at, as_bytes("a"), kBlocksEnd));
  }
}

mode_t mode_of(const std::string& path) {
  struct stat info{};
  EXPECT_EQ(::stat(path.c_str(), &info), 0) << path;
  return info.st_mode & ALLPERMS;
}

TEST_F(SystemFiles, OtherUsersHaveNoAccessWhateverTheUmask) {
  const mode_t previous = ::umask(0);
  const bool is_created = fs->create_directories(root + "/a/b/") && write_file_atomically(*fs, path, "");
  ::umask(previous);
  ASSERT_TRUE(is_created);
  EXPECT_EQ(mode_of(root + "/a"), 0777U);
  EXPECT_EQ(mode_of(root + "/a/b"), 0770U);
  EXPECT_EQ(mode_of(path), 0640U);
  EXPECT_TRUE(fs->create_directories(root + "/a/b"));
  EXPECT_FALSE(fs->create_directories(path));
  EXPECT_FALSE(fs->create_directories(path + "/c"));
}

TEST_F(SystemFiles, DenyingOtherUsersKeepsTheGroupAndSharedDirectories) {
  for (const auto& [before, after] : {std::pair(02775U, 02770U), std::pair(01777U, 01777U)}) {
    ASSERT_EQ(::chmod(root.c_str(), before), 0);
    deny_other_users(root);
    EXPECT_EQ(mode_of(root), after);
  }
}

TEST_F(SystemFiles, ALinkOfAnotherUserFailsTheOwnerCheck) {
  ASSERT_EQ(::symlink(root.c_str(), path.c_str()), 0);
  EXPECT_TRUE(check_owner(path));
  if (::lchown(path.c_str(), ::geteuid() + 1, ::getegid()) != 0) GTEST_SKIP() << "needs root";
  EXPECT_EQ(check_owner(path).error().code, Errc::kPermissionDenied);
}

TEST_F(SystemFiles, DirectoriesAndNames) {
  ASSERT_TRUE(fs->create_directories(root + "/b/c"));
  ASSERT_TRUE(write_file_atomically(*fs, root + "/a", "12345"));
  const auto entries = fs->list(root).value();
  ASSERT_EQ(entries.size(), 2U);
  EXPECT_EQ(entries[0].name, "a");
  EXPECT_EQ(entries[0].size, 5U);
  EXPECT_TRUE(entries[1].is_directory);
  EXPECT_FALSE(fs->exists(root + "/a.tmp"));
  EXPECT_EQ(fs->list(root + "/none").error().code, Errc::kNotFound);
  EXPECT_EQ(fs->remove_file(root + "/none").error().code, Errc::kNotFound);
  EXPECT_GT(fs->modified_ms(root + "/a").value(), 1'700'000'000'000);
  EXPECT_TRUE(fs->set_modified_ms(root + "/a", 1'600'000'000'123));
  EXPECT_EQ(fs->modified_ms(root + "/a").value(), 1'600'000'000'123);
  EXPECT_EQ(fs->device_of(root + "/a").value(), fs->device_of(root).value());
  EXPECT_NE(fs->device_of("/proc").value(), fs->device_of(root).value());
  ASSERT_TRUE(fs->rename(root + "/a", root + "/b/c/a"));
  EXPECT_EQ(fs->file_size(root + "/b/c/a").value(), 5U);
  EXPECT_GT(fs->space(root).value().usable_bytes, 0U);
}

TEST_F(SystemFiles, ALockIsReleasedWhileAChildProcessHasItsDescriptor) {
  auto lock = fs->lock(path).value();
  const pid_t child = ::fork();
  ASSERT_GE(child, 0);
  if (child == 0) {
    ::pause();
    ::_exit(0);
  }
  lock.reset();
  EXPECT_TRUE(fs->lock(path));
  ::kill(child, SIGKILL);
  EXPECT_EQ(::waitpid(child, nullptr, 0), child);
}

TEST_F(SystemFiles, ALockStandsInThisProcessAndAgainstOthers) {
  auto lock = fs->lock(path).value();
  EXPECT_EQ(fs->lock(path).error().code, Errc::kLocked);
  // Closing another descriptor of the file does not release it, as it would with a plain fcntl lock.
  EXPECT_TRUE(fs->open(path, OpenMode::kRead));
  const pid_t child = ::fork();
  if (child == 0) {
    // As Java's FileChannel.tryLock does it.
    const int descriptor = ::open(path.c_str(), O_RDWR);
    struct flock request{};
    request.l_type = F_WRLCK;
    ::_exit(::fcntl(descriptor, F_SETLK, &request) == 0 ? 1 : 0);
  }
  int status = -1;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0) << "another process got the lock";
  lock.reset();
  EXPECT_TRUE(fs->lock(path));
}

}  // namespace
}  // namespace dohle::runtime
