#include "planning/group_plan.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/streams_topics.h>
#include <fmt/ranges.h>

namespace dohle::apply {
namespace {

ValueChange offset_change(const ObservedGroup& group, const TopicPartition& partition,
                          std::optional<std::string> after) {
  const std::int64_t* old = find_or_null(group.offsets, partition);
  return {fmt::format("{}-{}", partition.topic, partition.partition),
          old != nullptr ? std::optional(std::to_string(*old)) : std::nullopt, std::move(after)};
}

// Without an offset, a group may begin with the first record.
std::int64_t next_offset(const ObservedGroup& group, const TopicPartition& partition, const LogRange& log) {
  return std::min(std::max(find_or(group.offsets, partition, log.start), log.start), log.end);
}

bool has_state_stores(const ObservedState& observed, const std::string& group) {
  return std::ranges::any_of(observed.topics, [&group](const auto& topic) {
    return streams_topic_kind(topic.first, {group}) == StreamsTopic::kChangelog;
  });
}

void plan_group_reset(Planner& planner, const std::string& name, const ObservedGroup& group) {
  const std::string owner = group_owner(name);
  if (group.logs.empty()) return planner.reject(owner, "it has no offsets, so the reset must name its topics");
  SetOffsets action{name, group.is_share_group, {}};
  std::vector<ValueChange> values;
  std::int64_t skipped = 0;
  std::int64_t repeated = 0;
  for (const auto& [partition, log] : group.logs) {
    if (!log) {
      return planner.reject(owner,
                            fmt::format("the offsets of {}-{} are not available", partition.topic, partition.partition),
                            protocol::ErrorCode::kLeaderNotAvailable);
    }
    if (find_or(group.offsets, partition, -1) == log->at_time) continue;
    const std::int64_t distance = std::min(log->at_time, log->end) - next_offset(group, partition, *log);
    (distance > 0 ? skipped : repeated) += std::max(distance, -distance);
    action.offsets[partition].offset = log->at_time;
    values.push_back(offset_change(group, partition, std::to_string(log->at_time)));
  }
  if (values.empty()) return;
  Messages effects;
  Messages harms;
  if (skipped > 0) {
    effects.push_back("skips " + count_text(skipped, "unread record"));
    harms.emplace_back("the group never processes some records");
  }
  if (repeated > 0) effects.push_back(fmt::format("reads {} again", count_text(repeated, "record")));
  if (repeated > 0 && has_state_stores(planner.observed, name)) {
    harms.emplace_back(
        "the Streams application keeps its stores and aggregates records twice; "
        "`dohle streams-application-reset` also empties the stores");
  }
  planner.plan.changes.push_back({Step::kSetOffsets,
                                  std::move(action),
                                  group.exists ? '~' : '+',
                                  owner,
                                  values_text(values, "(none)"),
                                  fmt::to_string(fmt::join(harms, "; ")),
                                  values,
                                  {fmt::to_string(fmt::join(effects, " and ")), skipped}});
}

void plan_group_deletion(Planner& planner, const std::string& name, const ObservedGroup& group) {
  Change change{Step::kDeleteGroups, DeleteGroup{name}, '-', group_owner(name), "delete"};
  for (const auto& [partition, offset] : group.offsets) change.values.push_back(offset_change(group, partition, {}));
  // A coordinator leaves out the offsets of topics that the caller may not describe, but deletes them too.
  const bool may_have_more = planner.observed.may_hide_topics;
  if (!group.offsets.empty() || may_have_more) {
    std::int64_t unread = 0;
    bool is_complete = true;
    for (const auto& [partition, log] : group.logs) {
      is_complete = is_complete && log;
      if (log) unread += log->end - next_offset(group, partition, *log);
    }
    change.harm = "its clients start again where auto.offset.reset says";
    change.consequence.text =
        fmt::format("drops the offsets of {}, with {}{}", count_text(std::ssize(group.offsets), "partition"),
                    is_complete ? "" : "at least ", count_text(unread, "unread record"));
    if (may_have_more) change.consequence.text += ", and any offsets in topics that you may not describe";
  }
  planner.plan.changes.push_back(std::move(change));
}

}  // namespace

void plan_groups(Planner& planner) {
  for (const auto& [name, group] : planner.observed.groups) {
    if (group.has_members) {
      planner.reject(group_owner(name), "it has members; stop them first", protocol::ErrorCode::kNonEmptyGroup);
    } else if (planner.edit().deletes(group_owner(name))) {
      plan_group_deletion(planner, name, group);
    } else {
      plan_group_reset(planner, name, group);
    }
  }
}

}  // namespace dohle::apply
