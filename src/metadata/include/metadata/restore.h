// Ids and epochs after a restore of disks (docs/decisions/016-restoring-disks.md). A copy cannot know which were used
// after it was taken, so they continue from the wall clock, which advances faster than they do. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <metadata/image.h>

namespace dohle::metadata {

// One block of ids for each millisecond. Below 2^53, so that JSON keeps them exact, until the year 2255.
[[nodiscard]] std::int64_t producer_id_floor(std::int64_t wall_ms);
// Seconds since 2020, for the epochs of partitions and of the quorum.
[[nodiscard]] std::int32_t epoch_floor(std::int64_t wall_ms);

// The cluster-wide setting that holds the first producer id after the last restore, and its value; 0 without one.
inline constexpr std::string_view kMinProducerIdSetting = "transaction.min.producer.id";
[[nodiscard]] std::int64_t min_producer_id(const MetadataImage& image);
// The wall clock of the last restore, which follows from that value. It is too late if the clock had been set ahead.
[[nodiscard]] std::optional<std::int64_t> last_restore_ms(const MetadataImage& image);

// The content of raft::kRestoreFile for a copy with this image: the format's number, 0, and min_producer_id(). Applying
// the restore changes that value, so a restore is pending for as long as the file matches the image.
[[nodiscard]] std::string restore_marker(const MetadataImage& image);

}  // namespace dohle::metadata
