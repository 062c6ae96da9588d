// The calls of Admin that whoever looks after a cluster needs.
#include <dohle/admin.h>

#include <algorithm>
#include <utility>

#include <base/collections.h>
#include <protocol/admin_requests.h>
#include <protocol/messages/elect_leaders_response.h>
#include <protocol/messages/leave_group_request.h>

#include "own_admin.h"

namespace dohle::v1 {

using client::outcome_of;
using detail::OwnAdmin;

namespace {

template <typename Replicas>
std::vector<QuorumReplica> replicas_of(const Replicas& from) {
  return to_vector(from, [](const auto& replica) {
    return QuorumReplica{replica.replica_id, replica.log_end_offset, replica.last_caught_up_timestamp};
  });
}

}  // namespace

Future<Each<std::string>> Admin::remove_group_members(std::string group, std::vector<std::string> instance_ids) {
  OwnAdmin& own = co_await core_->enter();
  constexpr std::int16_t kFirstOfSeveral = 3;
  protocol::LeaveGroupRequest request;
  request.group_id = Text(group);
  for (const std::string& instance : instance_ids) {
    request.members.push_back({.group_instance_id = instance, .reason = "An administrator removed it"});
  }
  DOHLE_CO_ASSIGN(const auto reply, co_await own.admin().call_coordinator(
                                        client::CoordinatorType::kGroup, group, std::move(request),
                                        [](const protocol::LeaveGroupResponse& body) { return body.error_code; },
                                        {.min_version = kFirstOfSeveral}));
  DOHLE_CO_TRY(outcome_of(reply->error_code));
  Each<std::string> out;
  for (const auto& member : reply->members) {
    out.emplace(member.group_instance_id ? member.group_instance_id->str() : member.member_id.str(),
                detail::result_of(outcome_of(member.error_code)));
  }
  co_return out;
}

Future<Each<TopicPartition>> Admin::elect_leaders(Election election, std::vector<TopicPartition> partitions) {
  OwnAdmin& own = co_await core_->enter();
  std::ranges::sort(partitions);
  auto request = protocol::election_request(detail::to_own(partitions), own.api_timeout_ms());
  request.election_type = static_cast<std::int8_t>(election);
  if (partitions.empty()) request.topic_partitions.reset();
  DOHLE_CO_ASSIGN(const auto reply, co_await own.admin().call(std::move(request)));
  DOHLE_CO_TRY(outcome_of(reply->error_code));
  Each<TopicPartition> out;
  for (const auto& topic : reply->replica_election_results) {
    for (const auto& partition : topic.partition_result) {
      out.emplace(TopicPartition{topic.topic.str(), partition.partition_id}, detail::result_of(outcome_of(partition)));
    }
  }
  co_return out;
}

Future<Each<TopicPartition>> Admin::alter_reassignments(
    std::map<TopicPartition, std::optional<std::vector<std::int32_t>>> replicas) {
  OwnAdmin& own = co_await core_->enter();
  DOHLE_CO_ASSIGN(const auto altered, co_await own.admin().alter_reassignments(detail::with_own_keys(replicas)));
  co_return detail::each_of<void>(altered, 0);
}

Future<std::map<TopicPartition, Reassignment>> Admin::list_reassignments() {
  OwnAdmin& own = co_await core_->enter();
  DOHLE_CO_ASSIGN(const auto listed, co_await own.admin().list_reassignments());
  std::map<TopicPartition, Reassignment> out;
  for (const auto& [partition, going_on] : listed) {
    out[detail::to_public(partition)] = {going_on.replicas, going_on.adding, going_on.removing};
  }
  co_return out;
}

Future<std::vector<LogDirectory>> Admin::describe_log_dirs(std::int32_t broker) {
  OwnAdmin& own = co_await core_->enter();
  protocol::DescribeLogDirsRequest request;
  request.topics.reset();
  DOHLE_CO_ASSIGN(const auto reply, co_await own.admin().call_node(broker, std::move(request)));
  DOHLE_CO_TRY(outcome_of(reply->error_code));
  std::vector<LogDirectory> out;
  for (const auto& found : reply->results) {
    LogDirectory& directory = out.emplace_back();
    directory.path = found.log_dir.str();
    if (found.error_code != 0) directory.error = detail::error_of(outcome_of(found.error_code).error());
    directory.total_bytes = found.total_bytes;
    directory.usable_bytes = found.usable_bytes;
    for (const auto& topic : found.topics) {
      for (const auto& partition : topic.partitions) {
        directory.partitions[{topic.name.str(), partition.partition_index}] = partition.partition_size;
      }
    }
  }
  co_return out;
}

Future<QuorumDescription> Admin::describe_quorum() {
  OwnAdmin& own = co_await core_->enter();
  DOHLE_CO_ASSIGN(const auto reply, co_await own.admin().describe_quorum());
  const auto& quorum = reply->topics.front().partitions.front();
  co_return QuorumDescription{quorum.leader_id, quorum.leader_epoch, quorum.high_watermark,
                              replicas_of(quorum.current_voters), replicas_of(quorum.observers)};
}

}  // namespace dohle::v1
