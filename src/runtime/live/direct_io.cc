#include <runtime/live/direct_io.h>

#include <fcntl.h>

#include <algorithm>

namespace dohle::runtime {
namespace {

bool set_direct_flag(const File& file, bool is_direct) {
  const int flags = file.descriptor() < 0 ? -1 : ::fcntl(file.descriptor(), F_GETFL);
  return flags >= 0 && ::fcntl(file.descriptor(), F_SETFL, is_direct ? flags | O_DIRECT : flags & ~O_DIRECT) == 0;
}

// `transfer(at, size)` moves that part of `buffer`, and returns how many bytes it moved.
template <typename Transfer>
Result<std::size_t> transfer_in_blocks(const File& file, std::uint64_t offset, Bytes buffer, Transfer transfer) {
  constexpr std::size_t kBlock = kDirectIoBlockBytes;
  const std::size_t head = std::min<std::size_t>((kBlock - (offset % kBlock)) % kBlock, buffer.size());
  const std::size_t blocks = (buffer.size() - head) / kBlock * kBlock;
  const bool is_aligned = reinterpret_cast<std::uintptr_t>(buffer.data()) % kBlock == offset % kBlock;
  if (blocks == 0 || !is_aligned) return transfer(0, buffer.size());
  DOHLE_ASSIGN(std::size_t done, transfer(0, head));
  if (done == head && set_direct_flag(file, true)) {
    // A file system may accept the flag and reject the transfer. Any other error recurs below.
    done += transfer(head, blocks).value_or(0);
    set_direct_flag(file, false);
  }
  DOHLE_ASSIGN(const std::size_t rest, transfer(done, buffer.size() - done));
  return done + rest;
}

}  // namespace

Result<> write_directly(File& file, std::uint64_t offset, Bytes bytes) {
  DOHLE_TRY(transfer_in_blocks(file, offset, bytes, [&](std::size_t at, std::size_t size) -> Result<std::size_t> {
    if (size > 0) DOHLE_TRY(file.write_at(offset + at, bytes.subspan(at, size)));
    return size;
  }));
  return {};
}

Result<std::size_t> read_directly(const File& file, std::uint64_t offset, MutableBytes into) {
  return transfer_in_blocks(file, offset, into, [&](std::size_t at, std::size_t size) {
    return file.read_at(offset + at, into.subspan(at, size));
  });
}

}  // namespace dohle::runtime
