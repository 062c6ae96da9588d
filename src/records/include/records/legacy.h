// Message sets of format v0 and v1, as old segments hold them. Read only: RecordReader walks them; nothing writes them.
#pragma once

#include <cstdint>
#include <vector>

#include <base/result.h>
#include <records/batch.h>

namespace dohle::records {

// The checksum of each message of a v0 or v1 batch, in the order of RecordReader: of the batch itself when it is not
// compressed, of its inner messages otherwise.
struct MessageChecksum {
  std::uint32_t stored = 0;
  bool ok = false;
};
[[nodiscard]] Result<std::vector<MessageChecksum>> legacy_checksums(const BatchView& batch);

}  // namespace dohle::records
