#include "groups/group_times.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <base/collections.h>
#include <client/consumer.h>
#include <fmt/core.h>
#include <runtime/sync.h>

#include "cli/table.h"
#include "groups/group_queries.h"

namespace dohle::app {

namespace {

constexpr std::int64_t kPatienceMs = 10'000;

std::string seconds_text(double seconds) { return fmt::format("{:.1f}", std::max(seconds, 0.0)); }

std::string drain_text(const TimesRow& row, std::int64_t seconds) {
  if (row.lag == 0) return "0";
  const double a_second = static_cast<double>(row.lag_before - row.lag) / static_cast<double>(seconds);
  return a_second > 0 ? seconds_text(static_cast<double>(row.lag) / a_second) : "never";
}

struct Place {
  std::int64_t offset = 0;
  std::int64_t lag = 0;
};
using Places = std::map<std::pair<std::string, TopicPartition>, Place>;

Task<Answer<Places>> look(Admin& admin, std::vector<std::string> groups) {
  Places out;
  Partitions partitions;
  for (const std::string& group : groups) {
    DOHLE_CO_ASSIGN(const auto committed, co_await committed_offsets(admin, group));
    for (const auto& [partition, offset] : committed) {
      out[{group, partition}].offset = offset.offset;
      partitions.push_back(partition);
    }
  }
  DOHLE_CO_ASSIGN(const auto ends, co_await offsets_at(admin, std::move(partitions), client::kLatestTimestamp));
  for (auto& [key, place] : out) place.lag = std::max<std::int64_t>(ends.at(key.second) - place.offset, 0);
  co_return out;
}

// The record at each offset, or the first one behind it that is there. One group: a partition has one position.
Task<std::map<TopicPartition, std::int64_t>> timestamps_at(Admin& admin, PartitionOffsets offsets) {
  std::map<TopicPartition, std::int64_t> out;
  client::ConsumerConfig config;
  config.enable_auto_commit = false;
  config.auto_offset_reset = client::OffsetReset::kEarliest;
  config.max_partition_fetch_bytes = 1;  // one batch
  client::Consumer consumer(admin.cluster(), std::move(config));
  consumer.assign(map_keys(offsets));
  for (const auto& [partition, offset] : offsets) consumer.seek(partition, offset);
  const std::int64_t until_ms = admin.cluster().now().ms() + kPatienceMs;
  while (out.size() < offsets.size() && admin.cluster().now().ms() < until_ms) {
    const auto records = co_await consumer.poll(500);
    if (!records) break;
    for (const auto& record : *records) {
      const TopicPartition partition{std::string(record.topic), record.partition};
      if (out.emplace(partition, record.timestamp_ms).second) consumer.pause({partition});
    }
  }
  co_await consumer.close();
  co_return out;
}

}  // namespace

std::string times_text(const std::vector<TimesRow>& rows, std::int64_t seconds, std::int64_t now_ms) {
  TextTable table(
      {growing("GROUP"), growing("TOPIC"), {"PARTITION", 10}, {"LAG", 15}, {"LAG-SECONDS", 15}, {"DRAIN-SECONDS"}});
  for (const TimesRow& row : rows) {
    std::string age = row.lag == 0 ? "0" : "-";
    if (row.lag > 0 && row.written_ms) age = seconds_text(static_cast<double>(now_ms - *row.written_ms) / 1000);
    table.add(row.group, row.partition.topic, row.partition.partition, row.lag, age, drain_text(row, seconds));
  }
  return "\n" + table.text();
}

Task<Answer<std::vector<TimesRow>>> group_times(Admin& admin, std::vector<std::string> groups, std::int64_t seconds) {
  DOHLE_CO_ASSIGN(const auto before, co_await look(admin, groups));
  co_await runtime::sleep_for(std::chrono::seconds(seconds));
  DOHLE_CO_ASSIGN(const auto after, co_await look(admin, groups));
  std::map<std::string, PartitionOffsets> behind;
  for (const auto& [key, place] : after) {
    if (place.lag > 0) behind[key.first][key.second] = place.offset;
  }
  std::map<std::string, std::map<TopicPartition, std::int64_t>> written;
  for (const auto& [group, offsets] : behind) written[group] = co_await timestamps_at(admin, offsets);
  std::vector<TimesRow> out;
  for (const auto& [key, place] : after) {
    const auto& [group, partition] = key;
    TimesRow& row = out.emplace_back(TimesRow{.group = group, .partition = partition, .lag = place.lag});
    row.lag_before = find_or(before, key, place).lag;
    if (const auto* time_ms = find_or_null(written[group], partition)) row.written_ms = *time_ms;
  }
  co_return out;
}

}  // namespace dohle::app
