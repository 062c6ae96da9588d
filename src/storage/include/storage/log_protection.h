// Settings and counts of the truncation guard and of the background scan.
#pragma once

#include <cstdint>
#include <string>

namespace dohle::storage {

struct TruncationGuardConfig {
  std::int64_t retention_ms = 7LL * 24 * 3600 * 1000;  // log.truncated.retention.ms; -1: no limit
  std::uint64_t retention_bytes = 10ULL << 30U;        // log.truncated.retention.bytes, for each log directory
};

struct ScanConfig {
  std::int64_t bytes_per_second = 4 << 20;  // log.scan.bytes.per.second, for the node; 0: no scan
  std::int64_t interval_ms = 3'600'000;     // log.scan.interval.ms, between two passes
};

struct ProtectionCounts {
  std::string directory;              // one of log.dirs
  std::uint64_t committed_files = 0;  // of truncated records that were committed and are not restored yet
  std::uint64_t saved_bytes = 0;      // of all files of truncated records
  std::uint64_t unsaved_offsets = 0;  // committed and truncated beyond the size limit, since the node started
  std::uint64_t scanned_bytes = 0;
};

}  // namespace dohle::storage
