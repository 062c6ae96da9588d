#include <algorithm>
#include <array>

#include <base/collections.h>
#include <base/quantity_text.h>
#include <fmt/core.h>
#include <metadata/features.h>

#include "doctor/diagnosis.h"

namespace dohle::app {

using storage::StoredDirectory;

namespace {

constexpr std::size_t kMostLines = 20;

// The first of them, and how many there are besides.
std::string list_text(const std::vector<std::string>& lines) {
  std::string out;
  for (std::size_t i = 0; i < std::min(lines.size(), kMostLines); ++i) out += "  " + lines[i] + "\n";
  if (lines.size() > kMostLines) out += fmt::format("  and {} more\n", lines.size() - kMostLines);
  return out;
}

std::string directory_text(const StoredDirectory& directory) {
  if (!directory.meta) return fmt::format("{}: without meta.properties\n", directory.path);
  // Kafka marks a clean stop only in log.dirs, and not in metadata.log.dir or on a dedicated controller.
  const bool has_only_metadata = directory.logs.size() == 1 && directory.logs[0].partition.topic == "__cluster_metadata";
  if (has_only_metadata && !directory.has_files_of_dohle && !directory.was_stopped_cleanly) {
    return fmt::format("{}: a metadata directory of Apache Kafka, which does not record how it was stopped\n", directory.path);
  }
  return fmt::format("{}: a log directory of {}, {}\n", directory.path,
                     directory.has_files_of_dohle ? "Dohle" : "Apache Kafka",
                     directory.was_stopped_cleanly ? "stopped cleanly" : "not stopped cleanly");
}

std::string node_text(const Diagnosis& found) {
  const auto known = std::ranges::find_if(found.directories, [](const StoredDirectory& each) {
    return each.meta && each.meta->cluster_id && each.meta->node_id;
  });
  if (known == found.directories.end()) return "";
  std::string out = fmt::format("node {} of cluster {}", *known->meta->node_id, *known->meta->cluster_id);
  const std::int16_t level = found.image ? found.image->features().metadata_version() : std::int16_t{0};
  if (level > 0) out += fmt::format(", metadata.version {}", metadata::MetadataVersion(level).name());
  return out + "\n";
}

std::string topics_text(const Diagnosis& found) {
  struct Size {
    std::string topic;
    std::size_t partitions = 0;
    std::uint64_t bytes = 0;
  };
  std::map<std::string, Size> by_name;
  std::size_t partitions = 0;
  std::uint64_t bytes = 0;
  for (const StoredDirectory& directory : found.directories) {
    for (const auto& log : directory.logs) {
      if (log.partition.topic == "__cluster_metadata") continue;
      Size& size = by_name[log.partition.topic];
      size.topic = log.partition.topic;
      ++size.partitions;
      size.bytes += log.size_bytes();
      ++partitions;
      bytes += log.size_bytes();
    }
  }
  std::vector<Size> sizes = map_values(by_name);
  std::ranges::sort(
      sizes, [](const Size& a, const Size& b) { return a.bytes != b.bytes ? a.bytes > b.bytes : a.topic < b.topic; });
  std::vector<std::string> lines;
  for (const Size& size : sizes) {
    lines.push_back(fmt::format("{}: {} partitions, {}", size.topic, size.partitions,
                                size_text(static_cast<std::int64_t>(size.bytes))));
  }
  return fmt::format("topics: {}, with {} partitions here, {}\n", by_name.size(), partitions,
                     size_text(static_cast<std::int64_t>(bytes))) +
         list_text(lines);
}

std::string coordinators_text(const Diagnosis& found) {
  std::vector<std::string> lines;
  for (const auto& [kind, names] : found.groups) {
    for (const std::string& name : names) lines.push_back(fmt::format("{}: {}", name, kind));
  }
  std::string out = fmt::format("groups: {}\n", lines.size()) + list_text(lines);
  lines.clear();
  for (const auto& [id, state] : found.open_transactions) lines.push_back(fmt::format("{}: {}", id, state));
  return out + fmt::format("open transactions: {}\n", lines.size()) + list_text(lines);
}

}  // namespace

std::string diagnosis_text(const Diagnosis& found) {
  std::string out;
  for (const StoredDirectory& directory : found.directories) out += directory_text(directory);
  const std::string node = node_text(found);
  if (!node.empty()) out += node + topics_text(found) + coordinators_text(found);
  if (!found.remarks.empty()) out += "notes:\n" + list_text(found.remarks);
  if (!node.empty()) out += found.is_sound() ? "intact: yes\n" : "intact: no\n" + list_text(found.damages);
  return out + (found.can_be_taken_over() ? "usable by Dohle: yes\n"
                                          : "usable by Dohle: no\n" + list_text(found.obstacles));
}

}  // namespace dohle::app
