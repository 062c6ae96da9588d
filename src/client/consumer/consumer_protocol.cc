#include "consumer/consumer_protocol.h"

#include <algorithm>
#include <set>
#include <utility>

#include <base/collections.h>

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

void ConsumerProtocol::subscribe(std::vector<std::string> topics, std::vector<TopicPartition> owned) {
  topics_ = std::move(topics);
  owned_ = std::move(owned);
  led_topics_.clear();
}

std::vector<GroupProtocol::Offer> ConsumerProtocol::offers(std::int32_t generation) {
  Subscription subscription{topics_, owned_, generation, std::nullopt};
  if (!cluster_.config().client_rack.empty()) subscription.rack = cluster_.config().client_rack;
  std::vector<Offer> out;
  for (const Assignor assignor : config_.partition_assignment_strategy) {
    out.push_back({std::string(to_string(assignor)), encode_subscription(assignor, subscription)});
  }
  return out;
}

Task<Answer<GroupProtocol::Assignments>> ConsumerProtocol::lead(std::string protocol, std::vector<Member> members) {
  const auto assignor = assignor_named(protocol);
  if (!assignor) co_return failure(ErrorCode::kInconsistentGroupProtocol);
  std::vector<GroupMember> subscribers;
  std::set<std::string> topics;
  for (Member& member : members) {
    auto subscription = decode_subscription(*assignor, member.metadata);
    if (!subscription) co_return failure(ErrorCode::kUnknownServerError, subscription.error().message);
    topics.insert(subscription->topics.begin(), subscription->topics.end());
    subscribers.push_back({std::move(member.id), std::move(member.instance_id), std::move(*subscription)});
  }
  DOHLE_CO_TRY(co_await cluster_.refresh_metadata(to_vector(topics), config_.allow_auto_create_topics));
  led_topics_ = to_vector(topics);
  assigned_counts_ = count_partitions();
  Assignments out;
  for (const auto& [member, partitions] : assign(*assignor, subscribers, assigned_counts_)) {
    out[member] = encode_assignment(partitions);
  }
  co_return out;
}

PartitionCounts ConsumerProtocol::count_partitions() const {
  PartitionCounts counts;
  for (const auto& name : led_topics_) {
    const TopicInfo* topic = cluster_.metadata().topic(name);
    if (topic != nullptr && topic->error == ErrorCode::kNone) {
      counts[name] = static_cast<std::int32_t>(topic->partitions.size());
    }
  }
  return counts;
}

bool ConsumerProtocol::led_topics_changed() const {
  return !std::ranges::includes(assigned_counts_, count_partitions());
}

}  // namespace dohle::client
