#include <runtime/live/direct_io.h>

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <numeric>
#include <string>
#include <utility>

#include <gtest/gtest.h>
#include <runtime/live/system.h>

namespace dohle::runtime {
namespace {

// A real file that counts the bytes of direct transfers, and may reject them.
class DirectIoSpy final : public File {
 public:
  DirectIoSpy(FileRef file, bool rejects) : file_(std::move(file)), rejects_(rejects) {}

  Result<std::size_t> read_at(std::uint64_t offset, MutableBytes into) const override {
    DOHLE_TRY(admit(into.size()));
    return file_->read_at(offset, into);
  }
  Result<> write_at(std::uint64_t offset, std::span<const Bytes> pieces) override {
    DOHLE_TRY(admit(pieces.front().size()));
    return file_->write_at(offset, pieces);
  }
  int descriptor() const override { return file_->descriptor(); }
  std::size_t direct_bytes() const { return direct_bytes_; }

  Result<std::size_t> read_at_nowait(std::uint64_t /*offset*/, MutableBytes /*into*/) const override { return 0; }
  Result<> warm(std::uint64_t /*offset*/, std::uint64_t /*length*/) const override { return {}; }
  Result<std::uint64_t> append_at(std::uint64_t /*offset*/, Bytes /*piece*/, std::uint64_t /*end*/) override {
    return 0;
  }
  Result<> truncate(std::uint64_t /*size*/) override { return {}; }
  Result<> allocate(std::uint64_t /*offset*/, std::uint64_t /*length*/) override { return {}; }
  Result<std::uint64_t> size() const override { return 0; }
  Result<> sync() override { return {}; }

 private:
  Result<> admit(std::size_t bytes) const {
    if ((::fcntl(descriptor(), F_GETFL) & O_DIRECT) == 0) return {};
    direct_bytes_ += bytes;
    return rejects_ ? fail(Errc::kIo, "invalid argument") : Result<>();
  }

  FileRef file_;
  bool rejects_;
  mutable std::size_t direct_bytes_ = 0;
};

TEST(DirectIo, TransfersWholeBlocksDirectlyAndFallsBackIfThatIsRejected) {
  constexpr std::size_t kBlock = kDirectIoBlockBytes;
  constexpr std::size_t kOffset = 100;
  const auto files = make_system_files();
  const std::string path = testing::TempDir() + "/direct_io_" + std::to_string(::getpid());
  alignas(kBlock) std::array<std::uint8_t, (3 * kBlock) + 7> written{};
  std::iota(written.begin() + kOffset, written.end(), 1);
  for (const bool rejects : {false, true}) {
    DirectIoSpy file(files->open(path, OpenMode::kTruncate).value(), rejects);
    const bool accepts_flag = ::fcntl(file.descriptor(), F_SETFL, O_DIRECT) == 0;
    ASSERT_EQ(::fcntl(file.descriptor(), F_SETFL, 0), 0);
    alignas(kBlock) decltype(written) found{};
    EXPECT_TRUE(write_directly(file, kOffset, Bytes(written).subspan(kOffset)));
    EXPECT_EQ(read_directly(file, kOffset, MutableBytes(found).subspan(kOffset)).value(), found.size() - kOffset);
    EXPECT_EQ(found, written);
    EXPECT_EQ(file.direct_bytes(), accepts_flag ? 4 * kBlock : 0);
  }
  EXPECT_TRUE(files->remove_file(path));
}

}  // namespace
}  // namespace dohle::runtime
