// ConsumerGroupDescribe.
#include "group/consumer/consumer_groups.h"
#include "group/request_text.h"

namespace dohle::coordinator {
namespace {

using Response = protocol::ConsumerGroupDescribeResponse;

// Partitions of topics that are gone are not told.
Response::Assignment to_rows(const Partitions& partitions, const MetadataView& metadata) {
  Response::Assignment out;
  for (const auto& [id, numbers] : partitions) {
    const auto topic = metadata.find_topic(id);
    if (!topic) continue;
    auto& row = out.topic_partitions.emplace_back();
    row.topic_id = id;
    row.topic_name = Text(topic->name);
    row.partitions.assign(numbers.begin(), numbers.end());
  }
  return out;
}

}  // namespace

Response::DescribedGroup ConsumerGroups::describe(const ConsumerGroup& group) const {
  Response::DescribedGroup out;
  out.group_id = Text(group.id());
  out.group_state = Text(to_string(group.state()));
  out.group_epoch = group.epoch();
  out.assignment_epoch = group.assignment_epoch();
  out.assignor_name = Text(group.wanted_assignor(nullptr, nullptr).value_or(config_.consumer.assignors.front()));
  for (const auto& [id, member] : group.members()) {
    auto& row = out.members.emplace_back();
    row.member_id = Text(id);
    row.instance_id = optional_text(member->instance_id);
    row.rack_id = optional_text(member->rack_id);
    row.member_epoch = member->epoch;
    row.client_id = Text(member->client_id);
    row.client_host = Text(member->client_host);
    for (const auto& topic : member->topics) row.subscribed_topic_names.push_back(Text(topic));
    row.subscribed_topic_regex = Text(member->pattern);
    // What it is about to give up is still its own.
    Partitions own = without_epochs(member->assigned);
    for (const auto& [topic, numbers] : without_epochs(member->revoking))
      own[topic].insert(numbers.begin(), numbers.end());
    row.assignment = to_rows(own, metadata_);
    const auto target = group.targets().find(id);
    if (target != group.targets().end()) row.target_assignment = to_rows(*target->second, metadata_);
    row.member_type = member->classic ? 0 : 1;
  }
  return out;
}

}  // namespace dohle::coordinator
