#include "files/truncated_files.h"

#include <algorithm>
#include <utility>

#include <base/log.h>
#include <fmt/format.h>

namespace dohle::storage {
namespace {

// The end of a file's name, before its suffix.
std::string topic_id_part(TopicId id) { return fmt::format(".{:016x}", id.uuid.low); }

}  // namespace

TruncatedFiles::TruncatedFiles(std::string directory, TruncationGuardConfig config)
    : directory_(std::move(directory)), config_(config) {}

std::string TruncatedFiles::path_stem(const TruncatedHeader& header, LeaderEpoch last_epoch,
                                      std::optional<TopicId> topic_id) const {
  const std::string name = fmt::format("{}-{}.{}-{}.{}{}", header.partition.topic.substr(0, kMaxTopicBytesInName),
                                       header.partition.partition, header.first.value(), header.end.value(),
                                       last_epoch.value(), topic_id_part(topic_id.value_or(TopicId{})));
  return runtime::join_path(directory_, name);
}

ProtectionCounts TruncatedFiles::counts() const {
  return {.directory = directory_,
          .committed_files = committed_files_.load(),
          .saved_bytes = bytes_.load(),
          .unsaved_offsets = unsaved_offsets_.load()};
}

std::uint64_t TruncatedFiles::room(bool is_committed) const {
  const std::uint64_t limit = is_committed ? config_.retention_bytes : config_.retention_bytes / 10;
  return limit - std::min(limit, bytes_.load());
}

bool TruncatedFiles::reserve(std::uint64_t bytes, bool is_committed) {
  if (bytes > room(is_committed)) return false;
  bytes_ += bytes;
  may_have_files_ = true;
  return true;
}

void TruncatedFiles::note_saved(bool is_committed) {
  if (is_committed) ++committed_files_;
  may_have_files_ = true;
}

void TruncatedFiles::sweep(runtime::FileSystem& files, std::int64_t wall_ms, const std::set<TopicId>& deleted_topics) {
  const auto entries = files.list(directory_, [](std::string_view name) { return truncated_suffix(name).has_value(); });
  if (!entries) return;
  std::uint64_t kept = 0;
  std::uint64_t committed = 0;
  std::uint64_t bytes = 0;
  for (const runtime::DirectoryEntry& entry : *entries) {
    const auto suffix = truncated_suffix(entry.name);
    if (!suffix || entry.is_directory) continue;
    const std::string path = runtime::join_path(directory_, entry.name);
    const auto is_of_topic = [&](TopicId id) { return entry.name.ends_with(topic_id_part(id).append(*suffix)); };
    if (std::ranges::any_of(deleted_topics, is_of_topic) && files.remove_file(path)) {
      log::info("storage", "removed {}, because its topic was deleted", path);
      continue;
    }
    const std::int64_t age_ms = wall_ms - files.modified_ms(path).value_or(wall_ms);
    if (config_.retention_ms >= 0 && age_ms > config_.retention_ms && files.remove_file(path)) {
      if (suffix == kCommittedSuffix) {
        log::warn("storage", "removed {}, which was never restored (log.truncated.retention.ms)", path);
      }
      continue;
    }
    ++kept;
    committed += suffix == kCommittedSuffix ? 1 : 0;
    bytes += entry.size;
  }
  committed_files_ = committed;
  bytes_ = bytes;
  may_have_files_ = kept > 0;
}

}  // namespace dohle::storage
