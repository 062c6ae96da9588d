#include <metadata/error_responses.h>

#include <set>
#include <string_view>

#include <controller/core/controller_messages.h>

namespace dohle::metadata {

protocol::AlterPartitionReassignmentsResponse error_response(
    const protocol::AlterPartitionReassignmentsRequest& request, const ApiError& error) {
  protocol::AlterPartitionReassignmentsResponse response;
  set_error(response, error);
  for (const auto& topic : request.topics) {
    auto& result = response.responses.emplace_back();
    result.name = topic.name.str();
    for (const auto& wanted : topic.partitions) {
      auto& partition = result.partitions.emplace_back();
      partition.partition_index = wanted.partition_index;
      set_error(partition, error);
    }
  }
  return response;
}

protocol::AlterUserScramCredentialsResponse error_response(const protocol::AlterUserScramCredentialsRequest& request,
                                                           const ApiError& error) {
  std::set<std::string_view> users;
  for (const auto& deletion : request.deletions) users.insert(deletion.name);
  for (const auto& upsertion : request.upsertions) users.insert(upsertion.name);
  protocol::AlterUserScramCredentialsResponse response;
  for (const std::string_view user : users) {
    auto& result = response.results.emplace_back();
    result.user = user;
    set_error(result, error);
  }
  return response;
}

protocol::CreateAclsResponse error_response(const protocol::CreateAclsRequest& request, const ApiError& error) {
  protocol::CreateAclsResponse response;
  response.results.resize(request.creations.size());
  for (auto& result : response.results) set_error(result, error);
  return response;
}

protocol::DeleteAclsResponse error_response(const protocol::DeleteAclsRequest& request, const ApiError& error) {
  protocol::DeleteAclsResponse response;
  response.filter_results.resize(request.filters.size());
  for (auto& result : response.filter_results) set_error(result, error);
  return response;
}

protocol::ElectLeadersResponse error_response(const protocol::ElectLeadersRequest& request, const ApiError& error) {
  protocol::ElectLeadersResponse response;
  response.error_code = error.number();
  if (!request.topic_partitions) return response;
  for (const auto& topic : *request.topic_partitions) {
    auto& result = response.replica_election_results.emplace_back();
    result.topic = topic.topic.str();
    for (const std::int32_t id : topic.partitions) {
      auto& partition = result.partition_result.emplace_back();
      partition.partition_id = id;
      set_error(partition, error);
    }
  }
  return response;
}

protocol::CreateTopicsResponse error_response(const protocol::CreateTopicsRequest& request, const ApiError& error) {
  protocol::CreateTopicsResponse response;
  for (const auto& topic : request.topics) {
    auto& result = response.topics.emplace_back();
    result.name = topic.name.str();
    set_error(result, error);
  }
  return response;
}

protocol::DeleteTopicsResponse error_response(const protocol::DeleteTopicsRequest& request, const ApiError& error) {
  protocol::DeleteTopicsResponse response;
  for (const auto& topic : request.topics) {
    auto& result = response.responses.emplace_back();
    result.name.reset();
    if (topic.name) result.name = topic.name->str();
    result.topic_id = topic.topic_id;
    result.error_code = error.number();
  }
  for (const Text& name : request.topic_names) {
    auto& result = response.responses.emplace_back();
    result.name = name.str();
    result.error_code = error.number();
  }
  return response;
}

protocol::CreatePartitionsResponse error_response(const protocol::CreatePartitionsRequest& request,
                                                  const ApiError& error) {
  protocol::CreatePartitionsResponse response;
  for (const auto& topic : request.topics) {
    auto& result = response.results.emplace_back();
    result.name = topic.name.str();
    set_error(result, error);
  }
  return response;
}

}  // namespace dohle::metadata
