#include "cluster/change_requests.h"

#include <algorithm>
#include <functional>
#include <map>
#include <type_traits>
#include <utility>

#include <base/collections.h>
#include <client/admin_results.h>
#include <client/group_deletion.h>
#include <protocol/messages/alter_client_quotas_request.h>
#include <protocol/messages/alter_user_scram_credentials_request.h>
#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/create_partitions_request.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/delete_acls_request.h>
#include <protocol/messages/delete_topics_request.h>
#include <protocol/messages/describe_cluster_request.h>
#include <security/digest.h>

#include "cluster/replica_changes.h"
#include "cluster/services.h"

namespace dohle::apply {
namespace {

using client::Admin;
using client::Answer;
using client::outcome_of;
using protocol::ErrorCode;
using SendTask = runtime::Task<Answer<ChangeResults>>;

constexpr std::int32_t kControllerTimeoutMs = 25'000;
constexpr std::int32_t kScramIterations = 4096;

// Brokers return the results of most requests in any order.
class ResultsByName {
 public:
  void add(const std::string& name, Answer<> result, ErrorCode already_done = ErrorCode::kNone) {
    results_[name] = !result && result.error().code == already_done ? Answer<>{} : std::move(result);
  }
  [[nodiscard]] ChangeResults in_order(const std::vector<std::string>& names) const {
    const Answer<> missing = client::failure(ErrorCode::kUnknownServerError, "the response has no result for it");
    return to_vector(names, [&](const std::string& name) { return find_or(results_, name, missing); });
  }

 private:
  std::map<std::string, Answer<>> results_;
};

// `operations` is a bit field of KIP-430, or negative if the broker does not return it.
bool is_authorized(std::int32_t operations, security::AclOperation operation) {
  return operations < 0 || (static_cast<std::uint32_t>(operations) & (1U << static_cast<unsigned>(operation))) != 0;
}

// For the requests that have no validate_only.
SendTask check_cluster_alter(Admin& admin, std::size_t count) {
  const protocol::DescribeClusterRequest request{.include_cluster_authorized_operations = true};
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(request));
  DOHLE_CO_TRY(outcome_of(reply.body));
  if (is_authorized(reply->cluster_authorized_operations, security::AclOperation::kAlter))
    co_return ChangeResults(count);
  co_return ChangeResults(count,
                          client::failure(ErrorCode::kClusterAuthorizationFailed, "you need ALTER on the cluster"));
}

SendTask send_actions(Admin& admin, std::vector<CreateTopic> actions, bool validate_only) {
  protocol::CreateTopicsRequest request{.timeout_ms = kControllerTimeoutMs, .validate_only = validate_only};
  for (const auto& [name, topic] : actions) {
    request.topics.push_back({name, topic.partitions, static_cast<std::int16_t>(topic.replicas)});
    for (const auto& [key, value] : topic.settings) request.topics.back().configs.push_back({key, value});
  }
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  ResultsByName results;
  for (const auto& topic : reply->topics)
    results.add(topic.name.str(), outcome_of(topic), ErrorCode::kTopicAlreadyExists);
  co_return results.in_order(to_vector(actions, &CreateTopic::name));
}

SendTask send_actions(Admin& admin, std::vector<AddPartitions> actions, bool validate_only) {
  protocol::CreatePartitionsRequest request{.timeout_ms = kControllerTimeoutMs, .validate_only = validate_only};
  for (const auto& [name, total] : actions) request.topics.push_back({name, total, std::nullopt});
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  ResultsByName results;
  for (const auto& topic : reply->results) {
    results.add(topic.name.str(), outcome_of(topic), validate_only ? ErrorCode::kNone : ErrorCode::kInvalidPartitions);
  }
  co_return results.in_order(to_vector(actions, &AddPartitions::name));
}

SendTask send_actions(Admin& admin, std::vector<DeleteTopic> actions, bool validate_only) {
  const auto names = to_vector(actions, &DeleteTopic::name);
  ResultsByName results;
  if (validate_only) {
    DOHLE_CO_ASSIGN(const auto described, co_await admin.describe_topics(names));
    const Answer<> denied = client::failure(ErrorCode::kTopicAuthorizationFailed, "you need DELETE on the topic");
    for (const auto& topic : described->topics) {
      const bool may_delete = is_authorized(topic.topic_authorized_operations, security::AclOperation::kDelete);
      results.add(topic.name.value_or("").str(), may_delete ? Answer<>{} : denied);
    }
    co_return results.in_order(names);
  }
  protocol::DeleteTopicsRequest request{.timeout_ms = kControllerTimeoutMs};
  request.topic_names.assign(names.begin(), names.end());
  for (const std::string& name : names) request.topics.emplace_back().name = name;
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  for (const auto& topic : reply->responses) {
    results.add(topic.name.value_or("").str(), outcome_of(topic), ErrorCode::kUnknownTopicOrPartition);
  }
  co_return results.in_order(names);
}

SendTask send_actions(Admin& admin, std::vector<AlterSettings> actions, bool validate_only) {
  protocol::IncrementalAlterConfigsRequest request{.validate_only = validate_only};
  for (const auto& [topic, changes, retention] : actions) {
    const auto type = topic.empty() ? protocol::ConfigScope::kBroker : protocol::ConfigScope::kTopic;
    for (const auto& [key, value] : changes) add_updates(request, type, topic, {{key, value}});
  }
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  ResultsByName results;
  for (const auto& resource : reply->responses) results.add(resource.resource_name.str(), outcome_of(resource));
  co_return results.in_order(to_vector(actions, &AlterSettings::topic));
}

SendTask send_actions(Admin& admin, std::vector<AlterQuotas> actions, bool validate_only) {
  protocol::AlterClientQuotasRequest request{.validate_only = validate_only};
  for (const auto& [entity, changes] : actions) {
    auto& entry = request.entries.emplace_back();
    for (const auto& [type, name] : entity) entry.entity.push_back({type, name});
    for (const auto& [key, value] : changes) entry.ops.push_back({key, value.value_or(0), !value});
  }
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  ResultsByName results;
  for (const auto& entry : reply->entries) {
    mirror::QuotaEntity entity;
    for (const auto& part : entry.entity) {
      entity[part.entity_type.str()] = part.entity_name ? std::optional(part.entity_name->str()) : std::nullopt;
    }
    results.add(entity_text(entity), outcome_of(entry));
  }
  co_return results.in_order(to_vector(actions, [](const AlterQuotas& action) { return entity_text(action.entity); }));
}

void add_acl(auto& entries, const security::Acl& acl) {
  entries.push_back({std::to_underlying(acl.resource), acl.name, std::to_underlying(acl.pattern), acl.principal,
                     acl.host, std::to_underlying(acl.operation), std::to_underlying(acl.permission)});
}

SendTask send_actions(Admin& admin, std::vector<CreateAcl> actions, bool validate_only) {
  if (validate_only) co_return co_await check_cluster_alter(admin, actions.size());
  protocol::CreateAclsRequest request;
  for (const CreateAcl& action : actions) add_acl(request.creations, action.acl);
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  co_return to_vector(reply->results, [](const auto& result) { return outcome_of(result); });
}

SendTask send_actions(Admin& admin, std::vector<DeleteAcl> actions, bool validate_only) {
  if (validate_only) co_return co_await check_cluster_alter(admin, actions.size());
  protocol::DeleteAclsRequest request;
  for (const DeleteAcl& action : actions) add_acl(request.filters, action.acl);
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  co_return to_vector(reply->filter_results, [](const auto& result) {
    return result.error_code != 0 ? outcome_of(result) : client::check_items(result.matching_acls);
  });
}

SendTask send_actions(Admin& admin, std::vector<AlterCredential> actions, bool validate_only) {
  if (validate_only) co_return co_await check_cluster_alter(admin, actions.size());
  protocol::AlterUserScramCredentialsRequest request;
  for (const auto& [credential, password] : actions) {
    const bool is_sha256 = credential.second == "SCRAM-SHA-256";
    const std::int8_t mechanism = is_sha256 ? 1 : 2;
    if (!password) {
      request.deletions.push_back({credential.first, mechanism});
      continue;
    }
    const std::string salt = admin.cluster().shard().random().uuid().to_string();
    const auto hash = is_sha256 ? security::HashAlgorithm::kSha256 : security::HashAlgorithm::kSha512;
    const std::string salted = security::pbkdf2_of(hash, *password, salt, kScramIterations);
    request.upsertions.push_back({credential.first, mechanism, kScramIterations,
                                  std::vector<std::uint8_t>(salt.begin(), salt.end()),
                                  std::vector<std::uint8_t>(salted.begin(), salted.end())});
  }
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  ResultsByName results;
  for (const auto& result : reply->results)
    results.add(result.user.str(), outcome_of(result), ErrorCode::kResourceNotFound);
  co_return results.in_order(to_vector(actions, [](const AlterCredential& action) { return action.credential.first; }));
}

SendTask send_actions(Admin& admin, std::vector<SetReplicas> actions, bool validate_only) {
  if (validate_only) {
    DOHLE_CO_ASSIGN(ChangeResults permitted, co_await check_cluster_alter(admin, actions.size()));
    if (!permitted.front()) co_return permitted;
  }
  ChangeResults results;
  for (const SetReplicas& action : actions) results.push_back(co_await set_replicas(admin, action, validate_only));
  co_return results;
}

SendTask send_actions(Admin& admin, std::vector<SetOffsets> actions, bool validate_only) {
  if (validate_only) co_return ChangeResults(actions.size());
  ChangeResults results;
  for (const SetOffsets& action : actions) {
    results.push_back(co_await mirror::alter_group_offsets(admin, action.group, action.is_share_group, action.offsets));
  }
  co_return results;
}

SendTask send_actions(Admin& admin, std::vector<DeleteGroup> actions, bool validate_only) {
  if (validate_only) co_return ChangeResults(actions.size());
  ChangeResults results;
  for (const DeleteGroup& action : actions) results.push_back(co_await client::delete_group(admin, action.group));
  co_return results;
}

SendTask call_services(const Platform& platform, std::vector<CallService> actions, bool validate_only) {
  ChangeResults results;
  for (const CallService& action : actions) results.push_back(co_await call_service(platform, action, validate_only));
  co_return results;
}

// An estimate of the metadata records that the controller writes for the change.
std::size_t record_count(const Change& change) {
  constexpr std::size_t kTypical = 10;
  constexpr std::int32_t kAssumedDefaultPartitions = 100;
  if (const auto* creation = std::get_if<CreateTopic>(&change.action)) {
    const Topic& topic = creation->topic;
    return kTypical + topic.settings.size() +
           static_cast<std::size_t>(topic.partitions == kUnspecified ? kAssumedDefaultPartitions : topic.partitions);
  }
  const auto* growth = std::get_if<AddPartitions>(&change.action);
  return kTypical + (growth == nullptr ? 0 : static_cast<std::size_t>(growth->total));
}

}  // namespace

std::vector<ChangeBatch> batch_changes(std::span<const Change> changes) {
  constexpr std::size_t kMaxRecords = 2'000;  // a controller rejects more than 10,000
  std::vector<ChangeBatch> batches;
  std::size_t records = 0;
  for (const Change& change : changes) {
    records += record_count(change);
    if (batches.empty() || batches.back().front()->step != change.step || records > kMaxRecords) {
      batches.emplace_back();
      records = record_count(change);
    }
    batches.back().push_back(&change);
  }
  return batches;
}

SendTask send_changes(const Platform& platform, const ChangeBatch& batch, bool validate_only) {
  const auto send_all = [&]<typename Action>(const Action&) {
    auto actions = to_vector(batch, [](const Change* change) { return std::get<Action>(change->action); });
    if constexpr (std::is_same_v<Action, CallService>) {
      return call_services(platform, std::move(actions), validate_only);
    } else {
      return send_actions(*platform.admin, std::move(actions), validate_only);
    }
  };
  DOHLE_CO_ASSIGN(ChangeResults results, co_await std::visit(send_all, batch.front()->action));
  if (results.size() == batch.size()) co_return results;
  co_return client::failure(ErrorCode::kUnknownServerError, "the response has the wrong number of results");
}

}  // namespace dohle::apply
