// StreamsGroupDescribe.
#include <algorithm>

#include "group/streams/sticky_assignor.h"
#include "group/streams/streams_groups.h"

namespace dohle::coordinator::streams {
namespace {

using DescribeResponse = protocol::StreamsGroupDescribeResponse;

// Derived partition counts are shown once the topology is ready.
DescribeResponse::Topology describe_topology(const Topology& topology, const ConfiguredTopology* configured) {
  DescribeResponse::Topology out;
  out.epoch = topology.epoch();
  auto& rows = out.subtopologies.emplace();
  for (const Subtopology& subtopology : topology.subtopologies()) {
    auto& row = rows.emplace_back();
    to_row(subtopology, row);
    std::ranges::sort(row.source_topics);
    std::ranges::sort(row.repartition_sink_topics);
    for (auto* topics : {&row.repartition_source_topics, &row.state_changelog_topics}) {
      std::ranges::sort(*topics, {}, &DescribeResponse::TopicInfo::name);
      if (configured == nullptr || !configured->is_ready()) continue;
      for (auto& topic : *topics) {
        if (topic.partitions == 0) topic.partitions = configured->partitions.at(topic.name.str());
      }
    }
  }
  std::ranges::sort(rows, {}, &DescribeResponse::Subtopology::subtopology_id);
  return out;
}

std::vector<DescribeResponse::TaskOffset> describe_offsets(const TaskOffsets& offsets) {
  std::vector<DescribeResponse::TaskOffset> rows;
  for (const auto& [task, offset] : offsets) {
    rows.push_back({.subtopology_id = task.subtopology, .partition = task.partition, .offset = offset});
  }
  return rows;
}

DescribeResponse::Member describe_member(const StreamsGroup& group, const Member& member) {
  DescribeResponse::Member out;
  out.member_id = Text(member.id);
  out.member_epoch = member.epoch;
  out.instance_id = member.instance_id;
  out.rack_id = member.rack_id;
  out.client_id = Text(member.client_id);
  out.client_host = Text(member.client_host);
  out.topology_epoch = member.topology_epoch;
  out.process_id = Text(member.process_id);
  if (member.endpoint) out.user_endpoint = {.host = member.endpoint->host, .port = member.endpoint->port};
  for (const auto& [name, tag] : member.tags) out.client_tags.push_back({.key = name, .value = tag});
  if (const auto at = group.soft().offsets.find(member.id); at != group.soft().offsets.end()) {
    out.task_offsets = describe_offsets(at->second.current);
    out.task_end_offsets = describe_offsets(at->second.end);
  }
  to_message(member.assigned, out.assignment);
  to_message(*group.target(member.id), out.target_assignment);
  return out;
}

}  // namespace

DescribeResponse::DescribedGroup StreamsGroups::describe(const StreamsGroup& group) {
  DescribeResponse::DescribedGroup out;
  out.group_id = Text(group.id());
  out.group_state = Text(group.state_name());
  out.group_epoch = group.epoch();
  out.assignment_epoch = group.assignment_epoch();
  out.assignor_name = Text(kStickyAssignor);
  if (group.topology()) out.topology = describe_topology(*group.topology(), group.soft().configured.get());
  for (const auto& [member_id, member] : group.members()) out.members.push_back(describe_member(group, *member));
  return out;
}

}  // namespace dohle::coordinator::streams
