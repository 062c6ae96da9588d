// ReadAhead: how far the disk is to be read beyond what readers wait for, so that it works while their answers are on
// the way. A reader who goes on where it was read to is behind: twice as far each time. No I/O; of one thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include <runtime/file_system.h>

namespace dohle::storage {

class ReadAhead {
 public:
  static constexpr std::uint64_t kMostBytes = 8U << 20U;  // ahead of a reader
  static constexpr std::uint64_t kPieceBytes = 1U << 20U;

  // Somebody waited for `range`, which is in memory now.
  void note(const runtime::FileRange& range);
  // What to read next, of all readers in turn; nothing when there is enough.
  [[nodiscard]] std::optional<runtime::FileRange> next();

 private:
  struct Reader {
    const runtime::File* id = nullptr;
    runtime::FileRef file;  // held only while something is to be read
    std::uint64_t at = 0;   // in memory up to here
    std::uint64_t until = 0;
    std::uint64_t bytes = 0;  // ahead, the last time
  };
  static constexpr std::size_t kReaders = 32;

  std::array<Reader, kReaders> readers_;
  std::size_t newest_ = 0;
  std::size_t turn_ = 0;
};

}  // namespace dohle::storage
