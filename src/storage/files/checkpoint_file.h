// Kafka's text checkpoints: a version line, a count line, one entry a line. Replaced atomically.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <runtime/file_system.h>
#include <storage/checkpoints.h>
#include <storage/log_types.h>

namespace dohle::storage {

inline constexpr std::string_view kRecoveryPointFile = "recovery-point-offset-checkpoint";
inline constexpr std::string_view kLogStartFile = "log-start-offset-checkpoint";
inline constexpr std::string_view kHighWatermarkFile = "replication-offset-checkpoint";
inline constexpr std::string_view kCleanedFile = "cleaner-offset-checkpoint";

// An empty text is an empty checkpoint, as after a crash before its first sync. kMalformed names the line. Offsets are
// written with a checksum, in a form that Kafka reads too; what Kafka wrote has none.
// The checksum entry also has the writer's revision. Revision 0 did not lower the entries of deleted or truncated logs
// in time (directories/checkpoint_ledger.h); `may_be_stale`, if given, is set for such a file.
[[nodiscard]] Result<OffsetMap> parse_offset_checkpoint(std::string_view text, bool* may_be_stale = nullptr);
[[nodiscard]] std::string format_offset_checkpoint(const OffsetMap& offsets);
[[nodiscard]] Result<std::vector<EpochEntry>> parse_epoch_checkpoint(std::string_view text);
[[nodiscard]] std::string format_epoch_checkpoint(const std::vector<EpochEntry>& entries);
// For the file in a log's directory. parse_epoch_checkpoint() verifies the checksum if there is one; Kafka ignores it.
[[nodiscard]] std::string format_checksummed_epoch_checkpoint(const std::vector<EpochEntry>& entries);

// Empty when the file is absent.
[[nodiscard]] Result<OffsetMap> read_offset_checkpoint(runtime::FileSystem& fs, const std::string& path,
                                                       bool* may_be_stale = nullptr);

}  // namespace dohle::storage
