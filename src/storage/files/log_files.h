// Names: of the files of a partition, and of partition directories. The names say what survives a crash half done.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <base/ids.h>
#include <base/result.h>
#include <base/uuid.h>

namespace dohle::storage {

inline constexpr std::string_view kLogSuffix = ".log";
inline constexpr std::string_view kIndexSuffix = ".index";
inline constexpr std::string_view kTimeIndexSuffix = ".timeindex";
inline constexpr std::string_view kTxnIndexSuffix = ".txnindex";
// Not a file: an entry of .dohle-logs and .dohle-segments whose size is the CRC-32C of the transaction index.
inline constexpr std::string_view kTxnIndexChecksumSuffix = ".txnindex#crc32c";
inline constexpr std::string_view kSnapshotSuffix = ".snapshot";
inline constexpr std::string_view kDeletedSuffix = ".deleted";  // to be removed after file.delete.delay.ms
inline constexpr std::string_view kCleanedSuffix = ".cleaned";  // compaction output not yet valid
inline constexpr std::string_view kSwapSuffix = ".swap";        // compaction output to be renamed into place
inline constexpr std::string_view kDamagedSuffix = ".damaged";  // bytes that a placeholder replaced; never read
// An empty file of offset 0, so that a startup finds it among the segments. See Log::is_doubtful().
inline constexpr std::string_view kDoubtfulSuffix = ".doubtful";

inline constexpr std::string_view kLeaderEpochFile = "leader-epoch-checkpoint";
inline constexpr std::string_view kPartitionMetadataFile = "partition.metadata";

// The directory that holds `path`.
[[nodiscard]] std::string parent_of(std::string_view path);
// What it is called in there.
[[nodiscard]] inline std::string_view name_in(std::string_view path) { return path.substr(path.find_last_of('/') + 1); }
// 20 digits and the suffix.
[[nodiscard]] std::string file_name(Offset base, std::string_view suffix);
// The offset in `name` when it is 20 digits and exactly this suffix.
[[nodiscard]] std::optional<Offset> offset_in_name(std::string_view name, std::string_view suffix);
// The offset at the start of `name` whatever follows its dot.
[[nodiscard]] std::optional<Offset> leading_offset(std::string_view name);

enum class DirectoryKind : std::uint8_t { kLive, kDelete, kFuture, kStray };

struct PartitionDirectory {
  TopicPartition partition;  // of delete, future and stray directories: possibly a topic name cut short
  DirectoryKind kind = DirectoryKind::kLive;
};

// kMalformed when `name` is no partition directory: Kafka does not start over one.
[[nodiscard]] Result<PartitionDirectory> parse_partition_directory(std::string_view name);
[[nodiscard]] std::string partition_directory_name(const TopicPartition& partition);
// `<topic>-<partition>.<32 hex digits>-delete` or `-stray`, at most 255 bytes.
[[nodiscard]] std::string retired_directory_name(const TopicPartition& partition, DirectoryKind kind,
                                                 const Uuid& unique);
// That name as another kind has it, with the same digits.
[[nodiscard]] std::string retired_as(std::string_view name, DirectoryKind kind);

// Segments, their indexes and snapshots, whose sizes a start wants to know; not the small text files beside them.
[[nodiscard]] inline bool begins_with_an_offset(std::string_view name) {
  return !name.empty() && name.front() >= '0' && name.front() <= '9';
}

}  // namespace dohle::storage
