// Appends to a file that still holds the batches of an expired segment: docs/decisions/015-segment-reuse.md.
//
// The stale batches have valid checksums. Three rules keep a recovery from accepting one:
// - Their offsets are below the base offset of the new segment.
// - An end marker follows the last new batch at every moment, so after `kill -9` no reader reaches them.
// - After a power loss, a new base offset could precede the rest of a stale batch, whose checksum does not cover it.
//   That needs a sector boundary inside the header, so the stale batches that have one are destroyed in advance.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include <base/bytes.h>
#include <base/result.h>
#include <runtime/file_system.h>

namespace dohle::storage {

// Whether a sector boundary lies between `position` and the end of the checksum of a batch that starts there.
[[nodiscard]] bool is_header_split(std::uint64_t position);

// Whether the bytes begin with the end marker, after which nothing in a file counts.
[[nodiscard]] bool starts_with_end_marker(Bytes bytes);

// Durably turns the file of a deleted segment into an empty one. `split_headers` has the position of each batch for
// which is_header_split() holds. Blocks.
[[nodiscard]] Result<> scrub_for_reuse(runtime::FileSystem& fs, const std::string& path,
                                       std::span<const std::uint32_t> split_headers);

// Writes `batches` over the end marker at `position`, followed by a new one. The stale data ends at `stale_end`.
[[nodiscard]] Result<> append_over_stale(runtime::File& file, std::uint64_t position, Bytes batches,
                                         std::uint64_t stale_end);

}  // namespace dohle::storage
