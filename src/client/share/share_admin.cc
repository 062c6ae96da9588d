#include <client/share_admin.h>

#include <algorithm>
#include <utility>

#include <client/requests.h>
#include <protocol/messages/alter_share_group_offsets_request.h>
#include <protocol/messages/delete_share_group_offsets_request.h>
#include <protocol/messages/describe_share_group_offsets_request.h>
#include <protocol/messages/share_group_describe_request.h>

namespace dohle::client {

using runtime::Task;

namespace {

// The part of a response that is about the one group that was asked for.
template <typename Response>
const auto& group_part(const Response& response) {
  if constexpr (requires { response.groups; }) {
    return response.groups.front();
  } else {
    return response;
  }
}

template <typename Response>
Answer<> group_outcome(const Response& response) {
  if constexpr (requires { response.groups; }) {
    if (response.groups.size() != 1) {
      return failure(protocol::ErrorCode::kUnknownServerError, "The response is not about the requested group");
    }
  }
  return outcome_of(group_part(response));
}

template <typename Request>
Task<Answer<Reply<typename Request::Response>>> ask_group_coordinator(Admin& admin, std::string group,
                                                                      Request request) {
  const auto error_code = [](const typename Request::Response& response) {
    const Answer<> outcome = group_outcome(response);
    return outcome ? std::int16_t{0} : number(outcome.error().code);
  };
  auto reply =
      co_await admin.call_coordinator(CoordinatorType::kGroup, std::move(group), std::move(request), error_code);
  if (reply) DOHLE_CO_TRY(group_outcome(reply->body));
  co_return reply;
}

}  // namespace

Task<Answer<ShareGroupDescription>> describe_share_group(Admin& admin, std::string group) {
  protocol::ShareGroupDescribeRequest request;
  request.group_ids.emplace_back(group);
  DOHLE_CO_ASSIGN(const auto reply, co_await ask_group_coordinator(admin, group, std::move(request)));
  const auto& described = group_part(reply.body);
  ShareGroupDescription out{.state = described.group_state.str(),
                            .assignor = described.assignor_name.str(),
                            .coordinator = Cluster::node_of(reply.node),
                            .group_epoch = described.group_epoch,
                            .assignment_epoch = described.assignment_epoch,
                            .members = {}};
  for (const auto& member : described.members) {
    out.members.push_back(
        {member.member_id.str(), member.client_id.str(), member.client_host.str(), member.member_epoch, {}});
    for (const auto& topic : member.assignment.topic_partitions) {
      for (const std::int32_t index : topic.partitions) {
        out.members.back().assignment.push_back({topic.topic_name.str(), index});
      }
    }
  }
  std::ranges::sort(out.members, {}, &ShareMemberDescription::member_id);
  co_return out;
}

Task<Answer<PerPartition<SharePartitionOffset>>> list_share_group_offsets(Admin& admin, std::string group) {
  protocol::DescribeShareGroupOffsetsRequest request;
  auto& wanted = request.groups.emplace_back();
  wanted.group_id = Text(group);
  wanted.topics.reset();
  DOHLE_CO_ASSIGN(const auto reply, co_await ask_group_coordinator(admin, group, std::move(request)));
  PerPartition<SharePartitionOffset> out;
  for (const auto& topic : group_part(reply.body).topics) {
    for (const auto& row : topic.partitions) {
      Answer<SharePartitionOffset> offset = SharePartitionOffset{row.start_offset, row.leader_epoch, row.lag};
      if (const Answer<> outcome = outcome_of(row); !outcome) offset = std::unexpected(outcome.error());
      out.emplace(TopicPartition{topic.topic_name.str(), row.partition_index}, std::move(offset));
    }
  }
  co_return out;
}

Task<Answer<PerPartition<void>>> alter_share_group_offsets(Admin& admin, std::string group,
                                                           std::map<TopicPartition, std::int64_t> start_offsets) {
  protocol::AlterShareGroupOffsetsRequest request;
  request.group_id = Text(group);
  for (const auto& [partition, offset] : start_offsets) {
    auto& row = topic_entry(request.topics, partition.topic).partitions.emplace_back();
    row.partition_index = partition.partition;
    row.start_offset = offset;
  }
  DOHLE_CO_ASSIGN(const auto reply, co_await ask_group_coordinator(admin, group, std::move(request)));
  PerPartition<void> out;
  for (const auto& topic : reply->responses) {
    for (const auto& row : topic.partitions) {
      out.emplace(TopicPartition{topic.topic_name.str(), row.partition_index}, outcome_of(row));
    }
  }
  co_return out;
}

Task<Answer<std::map<std::string, Answer<>>>> delete_share_group_offsets(Admin& admin, std::string group,
                                                                         std::vector<std::string> topics) {
  std::ranges::sort(topics);
  topics.erase(std::ranges::unique(topics).begin(), topics.end());
  protocol::DeleteShareGroupOffsetsRequest request;
  request.group_id = Text(group);
  for (const std::string& topic : topics) request.topics.emplace_back().topic_name = Text(topic);
  DOHLE_CO_ASSIGN(const auto reply, co_await ask_group_coordinator(admin, group, std::move(request)));
  std::map<std::string, Answer<>> out;
  for (const auto& topic : reply->responses) out.emplace(topic.topic_name.str(), outcome_of(topic));
  co_return out;
}

}  // namespace dohle::client
