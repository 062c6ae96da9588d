#include "cluster/group_reader.h"

#include <set>
#include <string>
#include <vector>

#include <apply/log_ranges.h>
#include <base/collections.h>
#include <base/streams_topics.h>
#include <fmt/format.h>
#include <mirror/log_bounds.h>

namespace dohle::apply {
namespace {

// A reset covers whole topics, so that the group does not keep its old position in some partitions.
std::vector<std::string> topics_to_reset(const std::string& name, const ObservedGroup& group) {
  std::set<std::string> topics;
  for (const auto& [partition, offset] : group.offsets) {
    // A Streams application writes these again from its input, so a reset of both would process records twice.
    if (streams_topic_kind(partition.topic, {name}) != StreamsTopic::kRepartition) topics.insert(partition.topic);
  }
  return {topics.begin(), topics.end()};
}

runtime::Task<client::Answer<>> observe_group(client::Admin& admin, const std::string& name, const GroupReset* reset,
                                              ObservedGroup& group) {
  const auto listed = co_await mirror::list_group_offsets(admin, name, group.is_share_group);
  DOHLE_CO_ASSIGN(const client::Offsets offsets, mirror::offsets_in(listed));
  for (const auto& [partition, committed] : offsets) group.offsets[partition] = committed.offset;
  if (reset == nullptr) {
    group.logs = co_await read_log_ranges(admin, map_keys(group.offsets));
    co_return client::Answer<>{};
  }
  std::set<std::string> named(reset->topics.begin(), reset->topics.end());
  for (const auto& [partition, offset] : reset->offsets) named.insert(partition.topic);
  for (const std::string& topic : named) {
    if (mirror::partition_count(admin, topic) > 0) continue;
    co_return client::failure(protocol::ErrorCode::kResourceNotFound,
                              fmt::format("{}: it does not exist, or you may not describe it", topic_owner(topic)));
  }
  if (!reset->offsets.empty()) {
    group.logs = co_await read_log_ranges(admin, map_keys(reset->offsets));
    for (auto& [partition, log] : group.logs) {
      if (log) log->at_time = reset->offsets.at(partition);
    }
    co_return client::Answer<>{};
  }
  const auto topics = reset->topics.empty() ? topics_to_reset(name, group) : reset->topics;
  group.logs = co_await read_log_ranges(admin, mirror::partitions_of(admin.cluster(), topics), reset->timestamp);
  co_return client::Answer<>{};
}

}  // namespace

runtime::Task<client::Answer<>> observe_groups(client::Admin& admin, const DeclaredState& declared,
                                               ObservedState& out) {
  const auto names = declared.edit ? declared.edit->names_of("group:") : std::vector<std::string>();
  if (names.empty()) co_return client::Answer<>{};
  const mirror::GroupList list = co_await mirror::list_groups(admin);
  for (const std::string& name : names) {
    const mirror::ListedGroup* listed = find_or_null(list.groups, name);
    if (listed == nullptr && !list.errors.empty()) co_return std::unexpected(list.errors.begin()->second);
    ObservedGroup& group = out.groups[name];
    if (listed != nullptr) group = {true, listed->is_share_group, listed->has_members};
    DOHLE_CO_TRY(co_await observe_group(admin, name, find_or_null(declared.edit->resets, name), group));
  }
  co_return client::Answer<>{};
}

}  // namespace dohle::apply
