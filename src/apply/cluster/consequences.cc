#include "cluster/consequences.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <apply/log_ranges.h>
#include <base/ascii.h>
#include <base/collections.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <mirror/log_bounds.h>

namespace dohle::apply {
namespace {

using client::Admin;
using runtime::Task;

constexpr const char* kUnknownLoss = "deletes an unknown number of records";

struct RecordCount {
  std::int64_t total = 0;
  std::int64_t deleted = 0;
  std::int64_t unknown_partitions = 0;
  bool has_hidden_topics = false;
  bool is_estimate = false;

  [[nodiscard]] Consequence consequence(const std::string& text) const {
    if (unknown_partitions == 0 && !has_hidden_topics) return {text, deleted};
    if (deleted == 0) return {kUnknownLoss};
    return {fmt::format("{}, and an unknown number in {}", text,
                        has_hidden_topics ? "other topics" : count_text(unknown_partitions, "partition"))};
  }
};

Task<void> count_expired(Admin& admin, const std::string& topic, const PropertyMap& settings,
                         const std::map<TopicPartition, std::int64_t>& sizes, RecordCount& count) {
  const bool expires = setting_text(settings, "cleanup.policy").contains("delete");
  const auto limit_of = [&](std::string_view key) {
    return expires ? parse_number<std::int64_t>(setting_text(settings, key)).value_or(-1) : -1;
  };
  const std::int64_t max_age_ms = limit_of("retention.ms");
  const std::int64_t max_bytes = limit_of("retention.bytes");
  const std::int64_t now_ms = admin.cluster().shard().clock().wall_ms();
  const std::int64_t oldest_ms =
      max_age_ms < 0 || max_age_ms > now_ms ? client::kEarliestTimestamp : now_ms - max_age_ms;
  // retention.bytes also counts the remote segments, whose size no API returns.
  const bool is_tiered = setting_text(settings, "remote.storage.enable") == "true";
  const auto partitions = mirror::partitions_of(admin.cluster(), {topic});
  for (const auto ranges = co_await read_log_ranges(admin, partitions, oldest_ms);
       const auto& [partition, log] : ranges) {
    if (!log || (max_bytes >= 0 && (is_tiered || !sizes.contains(partition)))) ++count.unknown_partitions;
    if (!log) continue;
    const std::int64_t records = log->end - log->start;
    const std::int64_t bytes = find_or(sizes, partition);
    const bool is_too_large = max_bytes >= 0 && bytes > max_bytes;
    const double excess = is_too_large ? static_cast<double>(bytes - max_bytes) / static_cast<double>(bytes) : 0;
    count.total += records;
    count.deleted +=
        std::max(log->at_time - log->start, static_cast<std::int64_t>(excess * static_cast<double>(records)));
    count.is_estimate = count.is_estimate || is_too_large;
  }
}

Task<Consequence> measure_retention(Admin& admin, const AlterSettings& action, bool may_hide_topics) {
  const bool is_default = action.topic.empty();
  auto topics = is_default ? map_keys(admin.cluster().metadata().topics) : std::vector{action.topic};
  std::erase_if(topics, mirror::is_broker_topic);
  auto described = co_await mirror::describe_exact_settings(admin, mirror::ConfigResource::kTopic, topics);
  const bool is_known = action.retention.contains("cleanup.policy") && action.retention.contains("retention.ms") &&
                        action.retention.contains("retention.bytes");
  if (!described || !is_known) co_return Consequence{kUnknownLoss};
  std::map<TopicPartition, std::int64_t> sizes;
  if (is_default || action.retention.at("retention.bytes") != "-1")
    sizes = co_await mirror::describe_partition_sizes(admin);
  RecordCount count{.has_hidden_topics = is_default && may_hide_topics};
  bool starts_compaction = false;
  for (const auto& [topic, settings] : *described) {
    PropertyMap after = settings.values;
    for (const auto& [key, value] : action.retention) {
      if (!is_default || !settings.is_from(key, mirror::SettingOrigin::kOwn)) after[key] = value;
    }
    if (after == settings.values) continue;
    starts_compaction = starts_compaction || (setting_text(after, "cleanup.policy").contains("compact") &&
                                              !setting_text(settings.values, "cleanup.policy").contains("compact"));
    // A size limit that is already in force deletes nothing more.
    const auto is_unchanged = [&](const char* key) { return find_or(after, key) == find_or(settings.values, key); };
    if (is_unchanged("retention.bytes") && is_unchanged("cleanup.policy")) after.erase("retention.bytes");
    co_await count_expired(admin, topic, after, sizes, count);
  }
  const Consequence expiry =
      count.consequence(fmt::format("deletes {}{} of {} now", count.is_estimate ? "about " : "",
                                    count_text(count.deleted), count_text(count.total, "record")));
  if (starts_compaction) {
    const std::string text = "keeps only the last record of each key";
    co_return Consequence{expiry.lost_records == 0
                              ? fmt::format("{}, among {}", text, count_text(count.total, "record"))
                              : fmt::format("{}, and {}", expiry.text, text)};
  }
  // What compaction and tiered storage delete does not show in the offsets.
  const auto decides_expiry = [](const auto& change) {
    const std::string& key = change.first;
    return key.ends_with("cleanup.policy") || key.starts_with("retention.") || key.starts_with("log.retention.");
  };
  co_return std::ranges::any_of(action.changes, decides_expiry) ? expiry : Consequence{};
}

Task<Consequence> measure_deletion(Admin& admin, const DeleteTopic& action) {
  const auto partitions = mirror::partitions_of(admin.cluster(), {action.name});
  RecordCount count;
  for (const auto ranges = co_await read_log_ranges(admin, partitions); const auto& [partition, log] : ranges) {
    count.deleted += log ? log->end - log->start : 0;
    count.unknown_partitions += log ? 0 : 1;
  }
  co_return count.consequence(fmt::format("deletes {} in {}", count_text(count.deleted, "record"),
                                          count_text(std::ssize(partitions) - count.unknown_partitions, "partition")));
}

}  // namespace

Task<void> measure_consequence(Admin& admin, Change& change, bool may_hide_topics) {
  if (const auto* deletion = std::get_if<DeleteTopic>(&change.action)) {
    change.consequence = co_await measure_deletion(admin, *deletion);
  } else if (const auto* alteration = std::get_if<AlterSettings>(&change.action)) {
    change.consequence = co_await measure_retention(admin, *alteration, may_hide_topics);
  }
}

}  // namespace dohle::apply
