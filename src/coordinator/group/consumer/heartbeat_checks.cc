#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "group/consumer/consumer_groups.h"
#include "group/request_text.h"

namespace dohle::coordinator {

using protocol::ErrorCode;

GroupResult<> check_heartbeat(const protocol::ConsumerGroupHeartbeatRequest& request, std::int16_t api_version,
                              const std::vector<std::string>& assignors) {
  const std::int32_t epoch = request.member_epoch;
  // In version 0 the coordinator gives a new member its id.
  if ((api_version >= 1 || epoch > 0 || epoch == kLeavingEpoch) && is_blank(request.member_id.get())) {
    return invalid_request("MemberId can't be empty.");
  }
  if (is_blank(request.group_id.get())) return invalid_request("GroupId can't be empty.");
  if (is_blank(request.instance_id)) return invalid_request("InstanceId can't be empty.");
  if (is_blank(request.rack_id)) return invalid_request("RackId can't be empty.");
  if (epoch == kJoiningEpoch) {
    if (request.rebalance_timeout_ms == -1) {
      return invalid_request("RebalanceTimeoutMs must be provided in first request.");
    }
    if (!request.topic_partitions || !request.topic_partitions->empty()) {
      return invalid_request("TopicPartitions must be empty when (re-)joining.");
    }
    if (!request.subscribed_topic_names && !request.subscribed_topic_regex) {
      return invalid_request("Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.");
    }
  } else if (epoch == kStaticLeavingEpoch) {
    if (!request.instance_id) return invalid_request("InstanceId can't be null.");
  } else if (epoch < kStaticLeavingEpoch) {
    return invalid_request("MemberEpoch is invalid.");
  }
  if (request.server_assignor && std::ranges::find(assignors, request.server_assignor->get()) == assignors.end()) {
    return refuse(ErrorCode::kUnsupportedAssignor,
                  fmt::format("ServerAssignor {} is not supported. Supported assignors: {}.",
                              request.server_assignor->get(), fmt::join(assignors, ", ")));
  }
  return {};
}

}  // namespace dohle::coordinator
