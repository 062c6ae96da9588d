#include <client/admin.h>

#include <utility>

#include <base/config_keys.h>
#include <base/collections.h>
#include <client/requests.h>

#include <protocol/messages/delete_records_request.h>
#include <protocol/messages/list_offsets_request.h>
#include <protocol/messages/metadata_request.h>
#include <protocol/messages/offset_commit_request.h>
#include <protocol/messages/offset_fetch_request.h>
#include <runtime/start_all.h>

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr std::int8_t kBrokerResource = 4;
constexpr std::int8_t kBrokerLoggerResource = 8;
constexpr std::int32_t kConsumerReplicaId = -1;
constexpr std::int32_t kAnyBroker = -1;

// Names instead of topic ids, which would have to be looked up first.
constexpr std::int16_t kLastOffsetFetchByName = 9;
constexpr std::int16_t kLastOffsetCommitByName = 9;

// The node that a configuration resource belongs to.
std::int32_t owner_of(std::int8_t type, std::string_view name) {
  if ((type != kBrokerResource && type != kBrokerLoggerResource) || name.empty()) return kAnyBroker;
  const auto node = setting_integer(name);
  return node && *node >= 0 && *node <= INT32_MAX ? static_cast<std::int32_t>(*node) : kAnyBroker;
}

template <typename T>
void fail_all(const std::vector<TopicPartition>& partitions, const KafkaError& error, PerPartition<T>& out) {
  for (const auto& partition : partitions) out.insert_or_assign(partition, std::unexpected(error));
}

template <typename T>
std::vector<TopicPartition> unanswered(const std::vector<TopicPartition>& wanted, const PerPartition<T>& out) {
  std::vector<TopicPartition> left;
  for (const auto& partition : wanted) {
    const auto found = out.find(partition);
    if (found == out.end() || (!found->second && found->second.error().is_retriable())) left.push_back(partition);
  }
  return left;
}

// Splits a request by the node that each of its resources belongs to, and sends the parts one after the other.
template <typename Request>
Task<Answer<std::vector<Reply<typename Request::Response>>>> call_resource_owners(Admin& admin, Request request) {
  const bool to_controller = admin.cluster().config().bootstrap_controllers;
  std::map<std::int32_t, Request> parts;
  for (auto& resource : std::exchange(request.resources, {})) {
    const std::int32_t node = to_controller ? kAnyBroker : owner_of(resource.resource_type, resource.resource_name);
    parts.try_emplace(node, request).first->second.resources.push_back(std::move(resource));
  }
  std::vector<Reply<typename Request::Response>> out;
  for (auto& [node, part] : parts) {
    auto call = node == kAnyBroker ? admin.call(std::move(part)) : admin.call_node(node, std::move(part));
    DOHLE_CO_ASSIGN(auto reply, co_await std::move(call));
    out.push_back(std::move(reply));
  }
  co_return out;
}

// Adds the result of each partition in a response: its error, or `value(partition)`.
template <typename T, typename Topics, typename Value>
void add_results(const Topics& topics, const Value& value, PerPartition<T>& out) {
  for (const auto& topic : topics) {
    for (const auto& row : topic.partitions) {
      out[{topic.name.str(), row.partition_index}] =
          row.error_code == 0 ? Answer<T>(value(row)) : failure(row.error_code);
    }
  }
}

template <typename Group>
Answer<PerPartition<CommittedOffset>> committed_offsets_in(const Group& group) {
  if (group.error_code != 0) return failure(group.error_code);
  const auto value = [](const auto& row) {
    return CommittedOffset{row.committed_offset, row.committed_leader_epoch, row.metadata ? row.metadata->str() : ""};
  };
  PerPartition<CommittedOffset> out;
  add_results(group.topics, value, out);
  return out;
}

// A response with a retriable top-level error becomes a failure, so that the request is retried.
Answer<> check_top_level(Answer<> sent, const ApiCall& call) {
  if (sent && protocol::is_retriable(protocol::error_code_from(call.error_code()))) return failure(call.error_code());
  return sent;
}

}  // namespace

Task<Answer<>> Admin::retry_on_controller(ApiCall& call, const CallOptions& options) {
  const Deadline deadline(*cluster_);
  co_return co_await cluster_->retry(timeout_ms(), [&]() -> Task<Answer<>> {
    DOHLE_CO_ASSIGN(const std::int32_t node, co_await cluster_->controller());
    Answer<> outcome = check_top_level(co_await cluster_->execute(node, call, deadline.within(options)), call);
    if (!outcome) co_await look_for_controller(outcome.error());
    co_return outcome;
  });
}

Task<Answer<>> Admin::retry_on_node(std::int32_t node, ApiCall& call, const CallOptions& options) {
  const Deadline deadline(*cluster_);
  co_return co_await cluster_->retry(timeout_ms(), [&]() -> Task<Answer<>> {
    DOHLE_CO_TRY(co_await know_nodes());
    co_return check_top_level(co_await cluster_->execute(node, call, deadline.within(options)), call);
  });
}

Task<Answer<>> Admin::retry_on_coordinator(CoordinatorType type, const std::string& key, ApiCall& call,
                                           const std::function<std::int16_t()>& error_of_response,
                                           const CallOptions& options) {
  const Deadline deadline(*cluster_);
  co_return co_await cluster_->retry(timeout_ms(), [&]() -> Task<Answer<>> {
    DOHLE_CO_ASSIGN(const std::int32_t node, co_await cluster_->coordinator(type, key));
    Answer<> outcome = co_await cluster_->execute(node, call, deadline.within(options));
    const std::int16_t code = outcome ? error_of_response() : std::int16_t{0};
    if (is_coordinator_error(code)) outcome = failure(code);
    if (!outcome) cluster_->forget_coordinator(type, key);
    co_return outcome;
  });
}

bool Admin::is_coordinator_error(std::int16_t code) {
  const ErrorCode error = protocol::error_code_from(code);
  return error == ErrorCode::kNotCoordinator || error == ErrorCode::kCoordinatorNotAvailable ||
         error == ErrorCode::kCoordinatorLoadInProgress;
}

Task<void> Admin::look_for_controller(const KafkaError& failure) {
  if (!cluster_->config().bootstrap_controllers || !failure.is_retriable()) co_return;
  static_cast<void>(co_await cluster_->refresh_metadata({}));  // the next try finds out what is wrong
}

Task<Answer<>> Admin::know_nodes() {
  if (!cluster_->metadata().nodes.empty() && !cluster_->metadata_is_old()) co_return Answer<>{};
  co_return co_await cluster_->refresh_metadata(std::vector<std::string>{});
}

Task<Answer<>> Admin::refresh_metadata(std::optional<std::vector<std::string>> topics) {
  co_return co_await cluster_->retry(timeout_ms(), [&] { return cluster_->refresh_metadata(topics); });
}

Task<Answer<Reply<protocol::MetadataResponse>>> Admin::describe_topics(std::optional<std::vector<std::string>> topics) {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.include_topic_authorized_operations = true;
  if (topics) {
    for (const auto& topic : *topics) request.topics->emplace_back().name = Text(topic);
  } else {
    request.topics.reset();
  }
  co_return co_await call(std::move(request));
}

Task<Answer<std::vector<std::int32_t>>> Admin::brokers() {
  DOHLE_CO_TRY(co_await refresh_metadata(std::vector<std::string>{}));
  co_return map_keys(cluster_->metadata().nodes);
}

Task<Answer<std::vector<Reply<protocol::DescribeConfigsResponse>>>> Admin::describe_configs(
    protocol::DescribeConfigsRequest request) {
  return call_resource_owners(*this, std::move(request));
}

Task<Answer<std::vector<Reply<protocol::IncrementalAlterConfigsResponse>>>> Admin::incremental_alter_configs(
    protocol::IncrementalAlterConfigsRequest request) {
  return call_resource_owners(*this, std::move(request));
}

template <typename T>
Task<std::map<std::int32_t, std::vector<TopicPartition>>> Admin::by_leader(std::vector<TopicPartition> partitions,
                                                                           PerPartition<T>& out) {
  std::map<std::int32_t, std::vector<TopicPartition>> leaders;
  if (auto refreshed = co_await cluster_->refresh_metadata(map_keys(by_topic(partitions))); !refreshed) {
    fail_all(partitions, refreshed.error(), out);
    co_return leaders;
  }
  for (const auto& partition : partitions) {
    const TopicInfo* topic = cluster_->metadata().topic(partition.topic);
    const PartitionInfo* info = cluster_->metadata().partition(partition.topic, partition.partition);
    if (topic == nullptr || topic->error != ErrorCode::kNone || info == nullptr) {
      const bool known = topic != nullptr && topic->error != ErrorCode::kNone;
      out.insert_or_assign(partition, failure(known ? topic->error : ErrorCode::kUnknownTopicOrPartition));
    } else if (info->leader == kNoNode) {
      out.insert_or_assign(partition, failure(ErrorCode::kLeaderNotAvailable));
    } else {
      out.erase(partition);
      leaders[info->leader].push_back(partition);
    }
  }
  co_return leaders;
}

template <typename T, typename Request, typename Row, typename Value>
Task<PerPartition<T>> Admin::ask_leaders(Request request, std::int64_t Row::* field,
                                         std::map<TopicPartition, std::int64_t> arguments, Value value) {
  request.timeout_ms = static_cast<std::int32_t>(cluster_->config().request_timeout_ms);
  const std::vector<TopicPartition> wanted = map_keys(arguments);
  PerPartition<T> out;
  const Deadline deadline(*cluster_);
  // Outlives its tasks, which are awaited below.
  const auto ask = [&](std::int32_t leader, const std::vector<TopicPartition>& partitions) -> Task<runtime::Unit> {
    Request part = request;
    for (const TopicPartition& key : partitions) {
      Row& row = topic_entry(part.topics, key.topic).partitions.emplace_back();
      row.partition_index = key.partition;
      row.*field = arguments.at(key);
    }
    if (const auto reply = co_await cluster_->send(leader, std::move(part), deadline.within({}))) {
      add_results(reply->body.topics, value, out);
    } else {
      fail_all(partitions, reply.error(), out);
    }
    co_return runtime::Unit{};
  };
  (void)co_await cluster_->retry(timeout_ms(), [&]() -> Task<Answer<>> {
    const auto leaders = co_await by_leader(unanswered(wanted, out), out);
    std::vector<Task<runtime::Unit>> questions;
    for (const auto& [leader, partitions] : leaders) questions.push_back(ask(leader, partitions));
    co_await runtime::start_all(std::move(questions));
    if (!unanswered(wanted, out).empty()) co_return failure(ErrorCode::kLeaderNotAvailable);
    co_return Answer<>{};
  });
  for (const auto& partition : unanswered(wanted, out)) {
    out.try_emplace(partition, failure(ErrorCode::kRequestTimedOut));
  }
  co_return out;
}

Task<PerPartition<ListedOffset>> Admin::list_offsets(std::map<TopicPartition, std::int64_t> timestamps,
                                                     IsolationLevel isolation) {
  using Request = protocol::ListOffsetsRequest;
  const Request request{.replica_id = kConsumerReplicaId, .isolation_level = std::to_underlying(isolation)};
  const auto value = [](const auto& got) { return ListedOffset{got.offset, got.timestamp, got.leader_epoch}; };
  return ask_leaders<ListedOffset>(request, &Request::ListOffsetsPartition::timestamp, std::move(timestamps), value);
}

Task<PerPartition<std::int64_t>> Admin::delete_records(std::map<TopicPartition, std::int64_t> before) {
  using Request = protocol::DeleteRecordsRequest;
  const auto value = [](const auto& got) { return got.low_watermark; };
  return ask_leaders<std::int64_t>(Request(), &Request::DeleteRecordsPartition::offset, std::move(before), value);
}

Task<PerNode<Reply<protocol::DescribeLogDirsResponse>>> Admin::describe_log_dirs(
    std::vector<std::int32_t> nodes, protocol::DescribeLogDirsRequest request) {
  PerNode<Reply<protocol::DescribeLogDirsResponse>> out;
  for (const std::int32_t node : nodes) out.emplace(node, co_await call_node(node, request));
  co_return out;
}

Task<PerNode<Reply<protocol::ListGroupsResponse>>> Admin::list_groups(protocol::ListGroupsRequest request) {
  PerNode<Reply<protocol::ListGroupsResponse>> out;
  const auto nodes = co_await brokers();
  if (!nodes) {
    out.emplace(kNoNode, std::unexpected(nodes.error()));
    co_return out;
  }
  for (const std::int32_t node : *nodes) out.emplace(node, co_await call_node(node, request));
  co_return out;
}

Task<Answer<PerPartition<CommittedOffset>>> Admin::list_group_offsets(
    std::string group, std::optional<std::vector<TopicPartition>> partitions, bool require_stable) {
  // Before Kafka 3.0, the messages have the fields of one group at their top level.
  const auto fill = [&](auto& asked) {
    asked.group_id = Text(group);
    if (!partitions) return asked.topics.reset();
    for (const auto& [name, indexes] : by_topic(*partitions)) {
      asked.topics->push_back({.name = name, .partition_indexes = indexes});
    }
  };
  const auto asks_again = [](const protocol::OffsetFetchResponse& body) {
    return body.groups.empty() ? body.error_code : body.groups.front().error_code;
  };
  protocol::OffsetFetchRequest request;
  request.require_stable = require_stable;
  fill(request.groups.emplace_back());
  const auto reply = co_await call_coordinator(CoordinatorType::kGroup, group, request, asks_again,
                                               {.min_version = 8, .max_version = kLastOffsetFetchByName});
  if (!reply && reply.error().code == ErrorCode::kUnsupportedVersion) {
    request.groups.clear();
    fill(request);
    DOHLE_CO_ASSIGN(const auto single, co_await call_coordinator(CoordinatorType::kGroup, group, std::move(request),
                                                                 asks_again, {.min_version = 2, .max_version = 7}));
    co_return committed_offsets_in(single.body);
  }
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->body.groups.size() != 1) co_return failure(ErrorCode::kUnknownServerError);
  co_return committed_offsets_in(reply->body.groups.front());
}

Task<Answer<PerPartition<void>>> Admin::alter_group_offsets(std::string group,
                                                            std::map<TopicPartition, CommittedOffset> offsets) {
  auto request = commit_request<protocol::OffsetCommitRequest>({.group_id = group}, offsets);
  const auto asks_again = [](const protocol::OffsetCommitResponse& body) {
    for (const auto& topic : body.topics) {
      for (const auto& partition : topic.partitions) {
        if (is_coordinator_error(partition.error_code)) return partition.error_code;
      }
    }
    return std::int16_t{0};
  };
  DOHLE_CO_ASSIGN(auto reply, co_await call_coordinator(CoordinatorType::kGroup, group, std::move(request), asks_again,
                                                        {.max_version = kLastOffsetCommitByName}));
  PerPartition<void> out;
  add_results(reply.body.topics, [](const auto& /*row*/) { return Answer<>(); }, out);
  co_return out;
}

}  // namespace dohle::client
