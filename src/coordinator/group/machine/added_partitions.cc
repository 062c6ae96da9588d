#include "group/machine/added_partitions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <base/collections.h>
#include <fmt/core.h>

#include "group/classic_group.h"

namespace dohle::coordinator {
namespace {

// Twice the default of metadata.max.age.ms, after which every consumer knows the partition.
constexpr std::int64_t kUncommittedStartMs = 600'000;
// A coordinator can accept commits for a while before it learns of a growth, and the clocks differ.
constexpr std::int64_t kMaxCoordinatorLagMs = 60'000;

// False for consumers that assign their own partitions, who would show a lag on the new ones.
bool consumes_whole_topics(const Group& group) {
  return group.type() != GroupType::kShare &&
         (group.type() != GroupType::kClassic || group.protocol_type_name() == kConsumerProtocolType);
}

// is_subscribed() is also true while a classic group's subscription is unknown.
bool has_subscriber(const Group& group, std::string_view topic) {
  if (group.is_empty() || !group.is_subscribed(topic)) return false;
  return group.type() != GroupType::kClassic ||
         static_cast<const ClassicGroup&>(group).subscribed_topics().has_value();  // NOLINT(*-static-cast-downcast)
}

// The times of the group's oldest and newest commit on the topic.
std::optional<std::pair<std::int64_t, std::int64_t>> commit_times(const OffsetStore& offsets, std::string_view group,
                                                                  const GroupTopic& topic) {
  const auto* by_topic = offsets.find(group);
  const auto* by_partition = by_topic == nullptr ? nullptr : find_or_null(*by_topic, topic.name);
  if (by_partition == nullptr) return std::nullopt;
  std::optional<std::pair<std::int64_t, std::int64_t>> times;
  for (const auto& [partition, committed] : *by_partition) {
    if (!is_of_topic(committed, topic.id)) continue;
    const std::int64_t at_ms = committed.commit_timestamp_ms;
    times = times ? std::pair(std::min(times->first, at_ms), std::max(times->second, at_ms)) : std::pair(at_ms, at_ms);
  }
  return times;
}

}  // namespace

void AddedPartitions::on_growth(Turn& turn, const TopicGrowth& growth) {
  const auto topic = metadata_.find_topic(growth.topic_id);
  if (!topic) return;
  for (const auto& [id, group] : groups_.all()) {
    if (!consumes_whole_topics(*group)) continue;
    const bool has_offsets = commit_times(offsets_, id, *topic).has_value();
    if (has_offsets || has_subscriber(*group, topic->name)) add(turn, *group, growth, has_offsets);
  }
}

void AddedPartitions::on_loaded(Turn& turn) {
  for (const TopicGrowth& growth : metadata_.growths()) {
    const auto topic = metadata_.find_topic(growth.topic_id);
    if (!topic) continue;
    const bool is_recent = turn.wall_ms() - growth.at_ms < kMaxCoordinatorLagMs;
    for (const auto& [id, group] : groups_.all()) {
      if (!consumes_whole_topics(*group)) continue;
      const auto times = commit_times(offsets_, id, *topic);
      const bool predates = times && times->first < growth.at_ms + kMaxCoordinatorLagMs;
      if (predates || (is_recent && has_subscriber(*group, topic->name))) add(turn, *group, growth, predates);
    }
  }
}

void AddedPartitions::add(Turn& turn, const Group& group, const TopicGrowth& growth, bool is_stored) {
  const Key key{group.id(), growth.topic_id, growth.first};
  ends_[key] = growth.end;
  const auto timer = fmt::format("added-partitions/{}/{}/{}", growth.topic_id.to_string(), growth.first, group.id());
  schedule_with_retry(turn.timers(), timer, is_stored ? 0 : kUncommittedStartMs,
                      [this, key, end = growth.end](Turn& later) {
                        commit(later, key, end);
                        later.undo().put(ends_, key, std::nullopt);
                      });
}

// With the time of the group's newest commit, so that its offsets expire when they would have.
void AddedPartitions::commit(Turn& turn, const Key& key, std::int32_t end) const {
  const auto& [group, topic_id, first] = key;
  const auto topic = metadata_.find_topic(topic_id);
  const auto times = topic ? commit_times(offsets_, group, *topic) : std::nullopt;
  if (!topic || !times) return;
  turn.may_split();
  const CommittedOffset start{.offset = 0, .commit_timestamp_ms = times->second, .topic_id = topic_id};
  for (std::int32_t partition = first; partition < end; ++partition) {
    const CommittedOffset* committed = offsets_.find(group, topic->name, partition);
    if (committed != nullptr && is_of_topic(*committed, topic_id)) continue;
    // A later record would override the offset of the open transaction.
    if (offsets_.has_pending(group, topic->name, partition)) continue;
    turn.add(offset_record(group, topic->name, partition, start));
  }
}

bool AddedPartitions::starts_at_zero(const Group& group, std::string_view name, std::int32_t partition) const {
  const auto topic = metadata_.find_topic(name);
  if (!topic) return false;
  // A member has learned of the partition from another broker, before this one.
  if (partition >= topic->partitions) return consumes_whole_topics(group) && has_subscriber(group, name);
  auto range = ends_.upper_bound({group.id(), topic->id, partition});
  if (range == ends_.begin()) return false;
  --range;
  return std::get<0>(range->first) == group.id() && std::get<1>(range->first) == topic->id && partition < range->second;
}

}  // namespace dohle::coordinator
