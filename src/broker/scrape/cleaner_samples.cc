#include "scrape/cleaner_samples.h"

#include <algorithm>
#include <cstdint>

namespace dohle::broker {

Samples cleaner_samples(std::span<const storage::CleanerStatus> cleaners, std::span<const std::string> directories) {
  Samples out;
  if (cleaners.empty()) return out;
  std::uint64_t read = 0;
  std::uint64_t written = 0;
  for (const storage::CleanerStatus& each : cleaners) {
    read += each.last.bytes_read;
    written += each.last.bytes_written;
    out.raise(Metric::kCleanerBufferUse, {}, 100 * each.last.buffer_use);
    out.raise(Metric::kCleanerTime, {}, each.last.seconds);
    out.raise(Metric::kCleanerDelay, {}, static_cast<double>(each.longest_delay_ms) / 1000);
    out.raise(Metric::kDirtiestLog, {}, 100 * each.dirtiest_ratio);
    out.raise(Metric::kCleanerLastRun, {}, static_cast<double>(each.since_look_ms));
    out.add(Metric::kDeadCleaners, 0);
  }
  const auto whole = static_cast<double>(std::max<std::uint64_t>(read, 1));
  out.add(Metric::kCleanerRecopy, 100 * static_cast<double>(written) / whole);
  for (const std::string& directory : directories) {
    const std::string labels = label_text({{"logdirectory", directory}});
    out.add(Metric::kUncleanablePartitions, labels, 0);
    out.add(Metric::kUncleanableBytes, labels, 0);
  }
  for (const storage::CleanerStatus& each : cleaners) {
    for (const auto& log : each.uncleanable) {
      const std::string labels = label_text({{"logdirectory", log.directory}});
      out.add(Metric::kUncleanablePartitions, labels, 1);
      out.add(Metric::kUncleanableBytes, labels, static_cast<double>(log.dirty_bytes));
    }
  }
  return out;
}

}  // namespace dohle::broker
