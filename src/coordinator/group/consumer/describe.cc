// ConsumerGroupDescribe.
#include "group/consumer/consumer_groups.h"

namespace dohle::coordinator {

protocol::ConsumerGroupDescribeResponse::DescribedGroup ConsumerGroups::describe(const ConsumerGroup& group) const {
  protocol::ConsumerGroupDescribeResponse::DescribedGroup out;
  out.group_id = Text(group.id());
  out.group_state = Text(group.state_name());
  out.group_epoch = group.epoch();
  out.assignment_epoch = group.assignment_epoch();
  out.assignor_name = Text(group.wanted_assignor(nullptr, nullptr).value_or(config_.consumer.assignors.front()));
  for (const auto& [id, member] : group.members()) {
    auto& row = out.members.emplace_back();
    row.member_id = Text(id);
    row.instance_id = member->instance_id;
    row.rack_id = member->rack_id;
    row.member_epoch = member->epoch;
    row.client_id = Text(member->client_id);
    row.client_host = Text(member->client_host);
    row.subscribed_topic_names.assign(member->topics.get().begin(), member->topics.get().end());
    row.subscribed_topic_regex = Text(member->pattern);
    // What it is about to give up is still its own.
    Partitions own = without_epochs(member->assigned);
    for (const auto& [topic, numbers] : without_epochs(member->revoking))
      own[topic].insert(numbers.begin(), numbers.end());
    add_named_rows(own, metadata_, row.assignment.topic_partitions);
    add_named_rows(*group.target(id), metadata_, row.target_assignment.topic_partitions);
    row.member_type = member->classic ? 0 : 1;
  }
  return out;
}

}  // namespace dohle::coordinator
