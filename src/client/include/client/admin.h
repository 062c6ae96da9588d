// Admin: the calls of Kafka's AdminClient, thin: protocol messages go in and come out. What any broker answers goes
// through call(); what only some node answers has a function that finds it, splits the request and joins the answers.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <base/ids.h>
#include <client/cluster.h>
#include <protocol/messages/delete_records_response.h>
#include <protocol/messages/describe_cluster_response.h>
#include <protocol/messages/describe_configs_request.h>
#include <protocol/messages/describe_log_dirs_request.h>
#include <protocol/messages/describe_producers_response.h>
#include <protocol/messages/describe_quorum_response.h>
#include <protocol/messages/incremental_alter_configs_request.h>
#include <protocol/messages/list_groups_request.h>
#include <protocol/messages/metadata_response.h>

namespace dohle::client {

// ListOffsets' special timestamps.
inline constexpr std::int64_t kLatestTimestamp = -1;
inline constexpr std::int64_t kEarliestTimestamp = -2;
inline constexpr std::int64_t kMaxTimestamp = -3;
inline constexpr std::int64_t kEarliestLocalTimestamp = -4;
inline constexpr std::int64_t kLatestTieredTimestamp = -5;
inline constexpr std::int64_t kEarliestPendingUploadTimestamp = -6;

enum class IsolationLevel : std::int8_t { kReadUncommitted = 0, kReadCommitted = 1 };

struct ListedOffset {
  std::int64_t offset = -1;
  std::int64_t timestamp = -1;
  std::int32_t leader_epoch = -1;
};

struct CommittedOffset {
  std::int64_t offset = -1;  // -1: none is committed
  std::int32_t leader_epoch = -1;
  std::string metadata;
};

using Offsets = std::map<TopicPartition, CommittedOffset>;

// Who commits offsets: a member of a group, which does not count them once it has gone on without that member; or with
// the group's name alone, anybody.
struct GroupMetadata {
  std::string group_id;
  std::int32_t generation = -1;  // the member epoch in a group of the consumer protocol
  std::string member_id;
  std::optional<std::string> group_instance_id;
};

// What goes on with a partition whose replicas are being changed.
struct Reassignment {
  std::vector<std::int32_t> replicas;  // all, those that come and those that go included
  std::vector<std::int32_t> adding;
  std::vector<std::int32_t> removing;
};

// A partition's copy on one broker.
struct Replica {
  std::int32_t broker = kNoNode;
  TopicPartition partition;
  friend auto operator<=>(const Replica&, const Replica&) = default;
};
// Where it lies; empty: nowhere that is online.
struct ReplicaDirectory {
  std::string current;
  std::string future;  // where it is being moved to
};

template <typename T>
using PerPartition = std::map<TopicPartition, Answer<T>>;
template <typename T>
using PerNode = std::map<std::int32_t, Answer<T>>;

class Admin {
 public:
  explicit Admin(Cluster& cluster) : cluster_(&cluster) {}
  [[nodiscard]] Cluster& cluster() { return *cluster_; }

  // For what any broker answers or forwards to the controller: topics, partitions, configurations of topics, quotas,
  // ACLs, SCRAM, features, reassignments, elections, quorum, brokers, transactions' listing per broker aside. Repeats
  // while it fails, or while the answer's own error code is retriable, for default.api.timeout.ms. Errors of single
  // items inside the answer are left to the caller.
  template <typename Request>
  runtime::Task<Answer<Reply<typename Request::Response>>> call(Request request, CallOptions options = {}) {
    TypedCall<Request> typed(request);
    co_return typed.take_reply(co_await retry_on_controller(typed, options));
  }
  // The same on one node.
  template <typename Request>
  runtime::Task<Answer<Reply<typename Request::Response>>> call_node(std::int32_t node, Request request,
                                                                     CallOptions options = {}) {
    TypedCall<Request> typed(request);
    co_return typed.take_reply(co_await retry_on_node(node, typed, options));
  }
  // On the coordinator of a group or transactional id. `retriable(body)` says whether the answer's errors ask for
  // another try (NOT_COORDINATOR and its kin); the coordinator is then looked up anew.
  template <typename Request, typename Retriable>
  runtime::Task<Answer<Reply<typename Request::Response>>> call_coordinator(CoordinatorType type, std::string key,
                                                                            Request request, Retriable asks_again,
                                                                            CallOptions options = {}) {
    TypedCall<Request> typed(request);
    const std::function<std::int16_t()> error_of_response = [&] { return asks_again(typed.response()); };
    co_return typed.take_reply(co_await retry_on_coordinator(type, key, typed, error_of_response, options));
  }

  // Refreshes Cluster::metadata(): of all topics, or of these.
  [[nodiscard]] runtime::Task<Answer<>> refresh_metadata(std::optional<std::vector<std::string>> topics = {});
  // The whole answer, authorized operations included.
  [[nodiscard]] runtime::Task<Answer<Reply<protocol::MetadataResponse>>> describe_topics(
      std::optional<std::vector<std::string>> topics);
  // Ids of all brokers, ascending.
  [[nodiscard]] runtime::Task<Answer<std::vector<std::int32_t>>> brokers();

  // The nodes spoken to: brokers, or controllers with bootstrap.controllers. Fenced brokers only if asked for.
  [[nodiscard]] runtime::Task<Answer<Reply<protocol::DescribeClusterResponse>>> describe_cluster(
      bool include_fenced = false);
  // Of the metadata quorum. The answer has exactly one topic with one partition, whose error is none.
  [[nodiscard]] runtime::Task<Answer<Reply<protocol::DescribeQuorumResponse>>> describe_quorum(
      protocol::UnknownTags tags = {});

  // Those that go on, of all partitions or of these.
  [[nodiscard]] runtime::Task<Answer<std::map<TopicPartition, Reassignment>>> list_reassignments(
      std::optional<std::vector<TopicPartition>> partitions = {});
  // Gives each partition these replicas, the preferred leader first; nothing: cancels what goes on.
  [[nodiscard]] runtime::Task<Answer<PerPartition<void>>> alter_reassignments(
      std::map<TopicPartition, std::optional<std::vector<std::int32_t>>> replicas,
      bool allow_replication_factor_change = true);

  // In which directories of their brokers replicas lie, asked of each broker.
  [[nodiscard]] runtime::Task<Answer<std::map<Replica, ReplicaDirectory>>> replica_directories(
      std::vector<Replica> replicas);

  // Moves replicas to directories of their brokers. kReplicaNotAvailable: there is none yet, and it will be made there.
  [[nodiscard]] runtime::Task<std::map<Replica, Answer<>>> alter_replica_directories(
      std::map<Replica, std::string> directories);

  // BROKER and BROKER_LOGGER resources with a name go to that broker, all others to any; with bootstrap.controllers all
  // go to the controller.
  [[nodiscard]] runtime::Task<Answer<std::vector<Reply<protocol::DescribeConfigsResponse>>>> describe_configs(
      protocol::DescribeConfigsRequest request);
  [[nodiscard]] runtime::Task<Answer<std::vector<Reply<protocol::IncrementalAlterConfigsResponse>>>>
  incremental_alter_configs(protocol::IncrementalAlterConfigsRequest request);

  // Offsets at timestamps (ms, or one of the special ones); asked of the leaders.
  [[nodiscard]] runtime::Task<PerPartition<ListedOffset>> list_offsets(
      std::map<TopicPartition, std::int64_t> timestamps, IsolationLevel isolation = IsolationLevel::kReadUncommitted);
  // Deletes what lies before the offsets (-1: the high watermark). The value is the new low watermark.
  [[nodiscard]] runtime::Task<PerPartition<std::int64_t>> delete_records(std::map<TopicPartition, std::int64_t> before);
  [[nodiscard]] runtime::Task<PerNode<Reply<protocol::DescribeLogDirsResponse>>> describe_log_dirs(
      std::vector<std::int32_t> nodes, protocol::DescribeLogDirsRequest request);

  // Asked of every broker: each knows the groups it coordinates.
  [[nodiscard]] runtime::Task<PerNode<Reply<protocol::ListGroupsResponse>>> list_groups(
      protocol::ListGroupsRequest request);
  // All committed offsets of a group, or of these partitions.
  [[nodiscard]] runtime::Task<Answer<PerPartition<CommittedOffset>>> list_group_offsets(
      std::string group, std::optional<std::vector<TopicPartition>> partitions, bool require_stable = false);
  // For a group without members.
  [[nodiscard]] runtime::Task<Answer<PerPartition<void>>> alter_group_offsets(
      std::string group, std::map<TopicPartition, CommittedOffset> offsets);

 private:
  // default.api.timeout.ms from now on, for all attempts together: the last one does not get a whole
  // request.timeout.ms.
  class Deadline {
   public:
    explicit Deadline(Cluster& cluster)
        : cluster_(&cluster),
          at_ms_(runtime::deadline_ms(cluster.now().ms(), cluster.config().default_api_timeout_ms)) {}
    [[nodiscard]] CallOptions within(CallOptions options) const {
      const std::int64_t wanted_ms =
          options.timeout_ms > 0 ? options.timeout_ms : cluster_->config().request_timeout_ms;
      options.timeout_ms =
          std::clamp<std::int64_t>(at_ms_ - cluster_->now().ms(), 1, std::max<std::int64_t>(wanted_ms, 1));
      return options;
    }

   private:
    Cluster* cluster_;
    std::int64_t at_ms_;
  };

  [[nodiscard]] std::int64_t timeout_ms() const { return cluster_->config().default_api_timeout_ms; }
  [[nodiscard]] static bool is_coordinator_error(std::int16_t code);
  // Where only controllers are spoken to, another one may be active by the time of the next try.
  [[nodiscard]] runtime::Task<void> look_for_controller(const KafkaError& failure);
  // Makes sure that node ids have endpoints.
  [[nodiscard]] runtime::Task<Answer<>> know_nodes();
  // The leaders of partitions, known or asked for; those that cannot be found are answered with their error.
  template <typename T>
  runtime::Task<std::map<std::int32_t, std::vector<TopicPartition>>> by_leader(std::vector<TopicPartition> partitions,
                                                                               PerPartition<T>& out);
  // Asks the leaders of all partitions at once, again while some have no answer. One that does not answer holds up no
  // other. Each gets `request` with its partitions, whose `field` is from `arguments`. value(row) is a row's result.
  template <typename T, typename Request, typename Row, typename Value>
  runtime::Task<PerPartition<T>> ask_leaders(Request request, std::int64_t Row::* field,
                                             std::map<TopicPartition, std::int64_t> arguments, Value value);

  // The loops of call(), call_node() and call_coordinator(). The arguments must outlive the task.
  runtime::Task<Answer<>> retry_on_controller(ApiCall& call, const CallOptions& options);
  runtime::Task<Answer<>> retry_on_node(std::int32_t node, ApiCall& call, const CallOptions& options);
  runtime::Task<Answer<>> retry_on_coordinator(CoordinatorType type, const std::string& key, ApiCall& call,
                                               const std::function<std::int16_t()>& error_of_response,
                                               const CallOptions& options);

  Cluster* cluster_;
};

}  // namespace dohle::client
