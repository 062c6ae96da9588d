// .dohle-logs: what a start would read in the directory of each log, written at a clean stop. Believed beside the clean
// marker of the same broker epoch, for the directories in which no name has come or gone since.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <base/bytes.h>
#include <base/ids.h>
#include <base/result.h>
#include <runtime/file_system.h>
#include <storage/checkpoints.h>

#include "files/checkpoint_file.h"

namespace dohle::storage {

inline constexpr std::string_view kLogSummariesFile = ".dohle-logs";

struct LogSummary {
  TopicId topic_id;                            // partition.metadata
  std::vector<EpochEntry> epochs;              // leader-epoch-checkpoint
  std::vector<runtime::DirectoryEntry> files;  // that begin with an offset, sorted
  std::int64_t last_change = 0;                // FileSystem::last_change() of the directory
};

// Of all partitions in a log directory that nobody uses. What cannot be read is left out. Blocks.
// Transaction indexes are listed as they were `written`: nothing else would tell the next start that one is missing.
[[nodiscard]] LogSummaries summarize_logs(runtime::FileSystem& fs, const std::string& log_directory, const TransactionIndexFiles& written);
[[nodiscard]] std::vector<std::uint8_t> format_log_summaries(std::int64_t broker_epoch, const LogSummaries& summaries);
// kCorrupt when it is damaged; kNotFound when it is of another life than the one that ended with this broker epoch.
[[nodiscard]] Result<LogSummaries> parse_log_summaries(Bytes content, std::int64_t broker_epoch);

}  // namespace dohle::storage
