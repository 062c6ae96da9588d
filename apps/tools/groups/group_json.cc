#include "groups/group_json.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <base/collections.h>
#include <base/json.h>
#include <client/share_admin.h>

#include "groups/group_queries.h"
#include "groups/streams_group_view.h"

namespace dohle::app {
namespace {

Json null_if_negative(std::int64_t value) { return value < 0 ? Json() : Json(value); }

Json topic_partition_json(const TopicPartition& id) {
  return Json::object({{"topic", id.topic}, {"partition", id.partition}});
}

Json group_member_json(const DescribedMember& member) {
  return Json::object({{"id", member.id},
                       {"instance_id", member.instance_id.empty() ? Json() : Json(member.instance_id)},
                       {"client_id", member.client_id},
                       {"host", member.host},
                       {"partitions", Json::array_of(member.assignment, topic_partition_json)}});
}

DescribedGroup described_streams_group(const StreamsGroupView& view) {
  DescribedGroup out{.state = view.group().group_state.str(),
                     .protocol = view.group().assignor_name.value_or("").str()};
  for (const auto& member : view.group().members) {
    out.members.push_back({member.member_id.str(), member.instance_id.value_or("").str(), member.client_id.str(),
                           member.client_host.str()});
    Partitions& inputs = out.members.back().assignment;
    for (const auto& task : member.assignment.active_tasks) {
      for (const auto& subtopology : *view.group().topology->subtopologies) {
        if (subtopology.subtopology_id != task.subtopology_id) continue;
        for (const std::int32_t index : task.partitions) {
          for (const auto& topic : subtopology.source_topics) inputs.push_back({topic.str(), index});
          for (const auto& topic : subtopology.repartition_source_topics) inputs.push_back({topic.name.str(), index});
        }
      }
    }
  }
  return out;
}

Task<Answer<DescribedGroup>> describe_group_of_type(Admin& admin, const std::string& type, const std::string& id) {
  if (type == "consumer") co_return co_await describe_group(admin, id);
  if (type == "streams") {
    DOHLE_CO_ASSIGN(const auto view, co_await describe_streams_group(admin, id));
    co_return described_streams_group(view);
  }
  DOHLE_CO_ASSIGN(const auto share, co_await client::describe_share_group(admin, id));
  DescribedGroup out{.state = share.state, .protocol = share.assignor};
  for (const auto& member : share.members)
    out.members.push_back({member.member_id, "", member.client_id, member.host, member.assignment});
  co_return out;
}

// For the partitions of the group's topics that have a leader and no committed offset; -1 if it cannot be read. A group
// without any offset may keep them outside Kafka, so its lag is unknown.
Task<PartitionOffsets> uncommitted_log_starts(Admin& admin,
                                              const std::map<TopicPartition, client::SharePartitionOffset>& offsets) {
  std::set<std::string> topics;
  for (const auto& [partition, offset] : offsets) topics.insert(partition.topic);
  const auto is_committed = [](const auto& entry) { return entry.second.start_offset >= 0; };
  PartitionOffsets starts;
  if (std::ranges::none_of(offsets, is_committed) || !co_await admin.refresh_metadata(to_vector(topics)))
    co_return starts;
  const client::ClusterMetadata& metadata = admin.cluster().metadata();
  for (const std::string& name : topics) {
    const client::TopicInfo* topic = metadata.topic(name);
    for (std::int32_t index = 0; topic != nullptr && index < std::ssize(topic->partitions); ++index) {
      const bool has_leader = metadata.leader_of(*metadata.partition(name, index)) != client::kNoNode;
      if (has_leader && find_or(offsets, TopicPartition{name, index}).start_offset < 0)
        starts[{name, index}] = client::kEarliestTimestamp;
    }
  }
  if (starts.empty()) co_return starts;
  for (const auto answers = co_await admin.list_offsets(starts); const auto& [partition, start] : answers)
    starts[partition] = start ? start->offset : -1;
  co_return starts;
}

Task<Answer<Json>> group_offsets_json(Admin& admin, bool is_share, const std::string& id, const DescribedGroup& group) {
  std::map<TopicPartition, client::SharePartitionOffset> offsets;
  for (const DescribedMember& member : group.members) {
    for (const TopicPartition& partition : member.assignment) offsets[partition];
  }
  if (is_share) {
    DOHLE_CO_ASSIGN(const auto listed, co_await client::list_share_group_offsets(admin, id));
    for (const auto& [partition, offset] : listed) offsets[partition] = offset.value_or(client::SharePartitionOffset());
  } else {
    DOHLE_CO_ASSIGN(const auto committed, co_await committed_offsets(admin, id));
    for (const auto& [partition, offset] : committed) offsets[partition].start_offset = offset.offset;
  }
  std::map<TopicPartition, std::int64_t> starts;
  if (!is_share) starts = co_await uncommitted_log_starts(admin, offsets);
  for (const auto& [partition, start] : starts) offsets[partition];
  const PartitionOffsets ends = co_await available_log_ends(admin, map_keys(offsets));
  Json rows = Json::array();
  for (const auto& [partition, offset] : offsets) {
    const std::int64_t end = find_or(ends, partition, -1);
    const std::int64_t position = find_or(starts, partition, offset.start_offset);
    const bool has_distance = !is_share && end >= 0 && position >= 0;
    Json row = topic_partition_json(partition);
    row.add("offset", null_if_negative(offset.start_offset)).add("end_offset", null_if_negative(end));
    row.add("lag", has_distance ? Json(end - position) : null_if_negative(offset.lag));
    rows.add(std::move(row));
  }
  co_return rows;
}

}  // namespace

Json group_list_json(const std::vector<ListRow>& rows) {
  return Json::array_of(rows, [](const ListRow& row) {
    return Json::object({{"name", row.group}, {"type", row.type}, {"state", row.state}, {"protocol", row.protocol}});
  });
}

void print_groups_as_json(const std::vector<ListRow>& rows) { print_json(group_list_json(rows)); }

Task<Answer<Json>> describe_group_json(Admin& admin, std::string type, std::string id) {
  DOHLE_CO_ASSIGN(const DescribedGroup group, co_await describe_group_of_type(admin, type, id));
  if (group.state == "Dead") co_return client::failure(ErrorCode::kGroupIdNotFound, "Group " + id + " not found.");
  DOHLE_CO_ASSIGN(Json offsets, co_await group_offsets_json(admin, type == "share", id, group));
  co_return Json::object({{"name", id},
                          {"state", group.state},
                          {"assignor", group.protocol},
                          {"members", Json::array_of(group.members, group_member_json)},
                          {"offsets", std::move(offsets)}});
}

Task<Answer<>> describe_groups_as_json(Admin& admin, std::string type, Names groups) {
  Json out = Json::array();
  for (const std::string& id : groups) {
    DOHLE_CO_ASSIGN(Json group, co_await describe_group_json(admin, type, id));
    out.add(std::move(group));
  }
  print_json(out);
  co_return Answer<>{};
}

}  // namespace dohle::app
