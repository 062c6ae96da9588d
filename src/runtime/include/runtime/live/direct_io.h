// Large reads and writes that bypass the page cache (O_DIRECT), for data that is not read again soon. They block.
//
// Only whole blocks are transferred directly, and only if the buffer's address equals the file offset modulo
// kDirectIoBlockBytes. The rest goes through the page cache, and so does everything on a file system that rejects
// direct I/O. No other thread may use the file meanwhile.
#pragma once

#include <cstddef>
#include <cstdint>

#include <base/bytes.h>
#include <base/result.h>
#include <runtime/file_system.h>

namespace dohle::runtime {

inline constexpr std::size_t kDirectIoBlockBytes = 4096;

// Like File::write_at(); the bytes are durable only after File::sync().
[[nodiscard]] Result<> write_directly(File& file, std::uint64_t offset, Bytes bytes);
// Like File::read_at().
[[nodiscard]] Result<std::size_t> read_directly(const File& file, std::uint64_t offset, MutableBytes into);

}  // namespace dohle::runtime
