#include "handlers/controller_forwarding.h"

#include <protocol/messages/alter_client_quotas_request.h>
#include <protocol/messages/alter_user_scram_credentials_request.h>
#include <protocol/messages/create_partitions_request.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/delete_topics_request.h>

namespace dohle::broker {

using protocol::ErrorCode;

protocol::AlterClientQuotasResponse forwarding_error(const protocol::AlterClientQuotasRequest& request,
                                                     ErrorCode error) {
  protocol::AlterClientQuotasResponse response;
  for (const auto& entry : request.entries) {
    auto& row = response.entries.emplace_back();
    metadata::set_error(row, error);
    for (const auto& part : entry.entity) row.entity.push_back({part.entity_type, part.entity_name, {}});
  }
  return response;
}

protocol::AlterUserScramCredentialsResponse forwarding_error(const protocol::AlterUserScramCredentialsRequest& request,
                                                             ErrorCode error) {
  protocol::AlterUserScramCredentialsResponse response;
  for (const auto& deletion : request.deletions) response.results.emplace_back().user = deletion.name;
  for (const auto& upsertion : request.upsertions) response.results.emplace_back().user = upsertion.name;
  for (auto& row : response.results) metadata::set_error(row, error);
  return response;
}

protocol::CreatePartitionsResponse forwarding_error(const protocol::CreatePartitionsRequest& request, ErrorCode error) {
  protocol::CreatePartitionsResponse response;
  for (const auto& topic : request.topics) {
    response.results.push_back({.name = topic.name, .error_code = number(error)});
  }
  return response;
}

protocol::CreateTopicsResponse forwarding_error(const protocol::CreateTopicsRequest& request, ErrorCode error) {
  protocol::CreateTopicsResponse response;
  for (const auto& topic : request.topics) response.topics.push_back({.name = topic.name, .error_code = number(error)});
  return response;
}

protocol::DeleteTopicsResponse forwarding_error(const protocol::DeleteTopicsRequest& request, ErrorCode error) {
  protocol::DeleteTopicsResponse response;
  for (const Text& name : request.topic_names) {
    response.responses.push_back({.name = name, .error_code = number(error)});
  }
  for (const auto& topic : request.topics) {
    response.responses.push_back({.name = topic.name, .topic_id = topic.topic_id, .error_code = number(error)});
  }
  return response;
}

}  // namespace dohle::broker
