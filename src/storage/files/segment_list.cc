#include "files/segment_list.h"

#include <cstdint>
#include <utility>

#include "files/log_summaries.h"

namespace dohle::storage {
namespace {
constexpr std::int64_t kSegmentListVersion = 0;  // in place of the broker epoch
}  // namespace

std::vector<runtime::DirectoryEntry> read_segment_list(runtime::FileSystem& fs, const std::string& directory) {
  const auto content = runtime::read_file(fs, runtime::join_path(directory, kSegmentListFile));
  if (!content) return {};
  auto logs = parse_log_summaries(as_bytes(*content), kSegmentListVersion);
  if (!logs || logs->size() != 1) return {};
  return std::move(logs->begin()->second.files);
}

Result<> write_segment_list(runtime::FileSystem& fs, const std::string& directory,
                            std::vector<runtime::DirectoryEntry> files) {
  const std::string path = runtime::join_path(directory, kSegmentListFile);
  if (files.empty()) return fs.exists(path) ? fs.remove_file(path) : Result<>{};
  LogSummaries logs;
  logs[{"", 0}].files = std::move(files);
  const auto content = format_log_summaries(kSegmentListVersion, logs);
  if (runtime::read_file(fs, path).value_or("") == as_text(content)) return {};
  return runtime::write_file_atomically(fs, path, as_text(content));
}

}  // namespace dohle::storage
