#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <memory>
#include <string>

#include <runtime/live/system.h>

namespace dohle::runtime {
namespace {

class FileReuse : public ::testing::Test {
 protected:
  static constexpr std::size_t kSize = 8192;

  void SetUp() override {
    ASSERT_TRUE(write_file_atomically(*files, path, std::string(kSize, 'x')));
    if (!files->is_reusable(path)) GTEST_SKIP() << "the temporary directory is not on ext4 or XFS";
  }
  void TearDown() override { std::filesystem::remove(path); }

  std::unique_ptr<FileSystem> files = make_system_files();
  std::string path = ::testing::TempDir() + "dohle-reuse-" + std::to_string(::getpid());
};

TEST_F(FileReuse, RejectsAFileThatIsOpen) {
  auto reader = files->open(path, OpenMode::kRead);
  ASSERT_TRUE(reader);
  EXPECT_FALSE(files->is_reusable(path));
  reader->reset();
  EXPECT_TRUE(files->is_reusable(path));
}

TEST_F(FileReuse, RejectsLinks) {
  const std::string link = path + "-link";
  std::filesystem::create_hard_link(path, link);
  EXPECT_FALSE(files->is_reusable(path));
  std::filesystem::remove(link);
  std::filesystem::create_symlink(path, link);
  EXPECT_FALSE(files->is_reusable(link));
  std::filesystem::remove(link);
}

TEST_F(FileReuse, RejectsAFileWhosePagesASocketStillHolds) {
  std::array<int, 2> sockets{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets.data()), 0);
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  ASSERT_EQ(::sendfile(sockets[0], file, nullptr, kSize), static_cast<ssize_t>(kSize));
  ::close(file);
  EXPECT_FALSE(files->is_reusable(path));
  for (const int socket : sockets) ::close(socket);
  EXPECT_TRUE(files->is_reusable(path));
}

}  // namespace
}  // namespace dohle::runtime
