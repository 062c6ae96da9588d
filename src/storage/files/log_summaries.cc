#include "files/log_summaries.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include <base/crc32c.h>
#include <base/reader.h>

#include "files/log_files.h"
#include "files/partition_metadata.h"

namespace dohle::storage {

namespace {

constexpr std::uint32_t kMagic = 0x444f484c;  // DOHL
constexpr std::size_t kCrcAt = 4;
constexpr std::size_t kCoveredFrom = 8;
// As `last_change` it matches no directory, so the next start reads the topic id and the epochs itself.
constexpr std::int64_t kOnlyFilesAreKnown = -1;

void append_text(std::vector<std::uint8_t>& out, std::string_view text) {
  append_be(out, static_cast<std::uint16_t>(text.size()));
  out.insert(out.end(), text.begin(), text.end());
}

std::string read_text(Reader& reader) { return std::string(as_text(reader.read_bytes(reader.read<std::uint16_t>()))); }

LogSummary read_summary(Reader& reader) {
  LogSummary out;
  out.topic_id = TopicId{reader.read_uuid()};
  out.last_change = reader.read<std::int64_t>();
  for (auto left = reader.read<std::uint32_t>(); left > 0 && reader.ok(); --left) {
    const LeaderEpoch epoch(reader.read<std::int32_t>());
    out.epochs.push_back({epoch, Offset(reader.read<std::int64_t>())});
  }
  for (auto left = reader.read<std::uint32_t>(); left > 0 && reader.ok(); --left) {
    std::string name = read_text(reader);
    out.files.push_back({.name = std::move(name), .size = reader.read<std::uint64_t>()});
  }
  return out;
}

Result<std::vector<runtime::DirectoryEntry>> list_files(runtime::FileSystem& fs, const std::string& path) {
  DOHLE_ASSIGN(auto files, fs.list(path, begins_with_an_offset));
  std::erase_if(files, [](const auto& entry) { return entry.is_directory || !begins_with_an_offset(entry.name); });
  return files;
}

// Nothing where a start has something to mend.
std::optional<LogSummary> summarize(runtime::FileSystem& fs, const std::string& path) {
  const auto id = read_partition_metadata(fs, path);
  const auto epochs = runtime::read_file(fs, runtime::join_path(path, kLeaderEpochFile));
  auto files = list_files(fs, path);
  const auto changed = fs.last_change(path);
  if (!id || !*id || !epochs || !files || !changed) return std::nullopt;
  auto entries = parse_epoch_checkpoint(*epochs);
  if (!entries || epochs->empty()) return std::nullopt;
  return LogSummary{
      .topic_id = **id, .epochs = std::move(*entries), .files = std::move(*files), .last_change = *changed};
}

void insert_or_replace(std::vector<runtime::DirectoryEntry>& sorted, const runtime::DirectoryEntry& file) {
  const auto at = std::ranges::lower_bound(sorted, file.name, {}, &runtime::DirectoryEntry::name);
  if (at != sorted.end() && at->name == file.name) {
    *at = file;
  } else {
    sorted.insert(at, file);
  }
}

}  // namespace

LogSummaries summarize_logs(runtime::FileSystem& fs, const std::string& log_directory, const TransactionIndexFiles& written) {
  LogSummaries out;
  const auto entries = fs.list(log_directory, [](std::string_view) { return false; });
  if (!entries) return out;
  for (const auto& entry : *entries) {
    const auto parsed = parse_partition_directory(entry.name);
    if (!entry.is_directory || !parsed || parsed->kind != DirectoryKind::kLive) continue;
    if (auto summary = summarize(fs, runtime::join_path(log_directory, entry.name))) {
      out.emplace(parsed->partition, std::move(*summary));
    }
  }
  for (const auto& [partition, files] : written) {
    if (!out.contains(partition)) {
      auto on_disk = list_files(fs, runtime::join_path(log_directory, partition_directory_name(partition)));
      if (!on_disk) continue;
      out[partition] = {.topic_id = {}, .epochs = {}, .files = std::move(*on_disk), .last_change = kOnlyFilesAreKnown};
    }
    for (const auto& file : files) insert_or_replace(out[partition].files, file);
  }
  return out;
}

std::vector<std::uint8_t> format_log_summaries(std::int64_t broker_epoch, const LogSummaries& summaries) {
  std::vector<std::uint8_t> out;
  append_be(out, kMagic);
  append_be(out, std::uint32_t{0});
  append_be(out, broker_epoch);
  for (const auto& [partition, summary] : summaries) {
    append_text(out, partition.topic);
    append_be(out, partition.partition);
    append_be(out, summary.topic_id.uuid.high);
    append_be(out, summary.topic_id.uuid.low);
    append_be(out, summary.last_change);
    append_be(out, static_cast<std::uint32_t>(summary.epochs.size()));
    for (const EpochEntry& entry : summary.epochs) {
      append_be(out, entry.epoch.value());
      append_be(out, entry.start.value());
    }
    append_be(out, static_cast<std::uint32_t>(summary.files.size()));
    for (const auto& file : summary.files) {
      append_text(out, file.name);
      append_be(out, file.size);
    }
  }
  store_be(out.data() + kCrcAt, crc32c(Bytes(out).subspan(kCoveredFrom)));
  return out;
}

Result<LogSummaries> parse_log_summaries(Bytes content, std::int64_t broker_epoch) {
  Reader reader(content);
  const auto magic = reader.read<std::uint32_t>();
  const auto crc = reader.read<std::uint32_t>();
  if (!reader.ok() || magic != kMagic || crc != crc32c(reader.rest())) return fail(Errc::kCorrupt, "it is damaged");
  if (reader.read<std::int64_t>() != broker_epoch) return fail(Errc::kNotFound, "it belongs to another incarnation");
  LogSummaries out;
  while (reader.ok() && reader.remaining() > 0) {
    std::string topic = read_text(reader);
    const auto partition = reader.read<std::int32_t>();
    out.insert_or_assign(out.end(), {std::move(topic), partition}, read_summary(reader));
  }
  if (!reader.ok()) return fail(Errc::kCorrupt, "it is damaged");
  return out;
}

}  // namespace dohle::storage
