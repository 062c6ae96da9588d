// A stream thread's membership in its streams group (KIP-1071). The thread uses it through a BackgroundMember.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include <client/admin.h>
#include <dohle/streams/processor.h>
#include <protocol/messages/streams_group_heartbeat_request.h>
#include <protocol/messages/streams_group_heartbeat_response.h>
#include <runtime/sync.h>

#include "runtime/instance.h"

namespace dohle::v1::streams::detail {

struct Assignment {
  std::set<TaskId> active;
  std::set<TaskId> standby;  // and warm-up tasks, which run the same way
  friend bool operator==(const Assignment&, const Assignment&) = default;
};

// Equal to what Java sends for the same topology, since the broker rejects a member whose topology differs.
[[nodiscard]] protocol::StreamsGroupHeartbeatRequest::Topology group_topology(const TopologyPlan& plan,
                                                                              std::int16_t replication_factor);

class GroupMember {
 public:
  // `wake` is called when there is something for the thread to do.
  GroupMember(Instance& instance, std::size_t thread, client::Cluster& cluster, std::function<void()> wake);

  void start();
  // Stops the heartbeats and leaves the group. Must be awaited before destruction.
  [[nodiscard]] runtime::Task<void> close();

  // What the thread is to run; absent until it has joined.
  [[nodiscard]] const std::optional<Assignment>& target() const { return target_; }
  // Reports that the thread runs target(), and nothing else.
  void acknowledge();
  // Whether the coordinator has topics to create, or an assignment to compute.
  [[nodiscard]] bool is_waiting() const { return epoch_ <= 0 || is_waiting_; }
  // The member has been fenced. It joins again when the thread has closed its tasks and calls rejoin().
  [[nodiscard]] bool is_lost() const { return is_lost_; }
  void rejoin();
  // Leaves the group, after which is_lost() holds. The lease ends at once.
  void resign();
  // Until this monotonic time the coordinator cannot have expired the member's session. 0 if it is not a member.
  [[nodiscard]] std::int64_t lease_end_ms() const { return must_resign_ ? 0 : lease_end_ms_; }
  // The application cannot run.
  [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  [[nodiscard]] client::GroupMetadata metadata() const;
  // Without a transaction.
  [[nodiscard]] runtime::Task<client::Answer<>> commit(const client::Offsets& offsets);

 private:
  using Request = protocol::StreamsGroupHeartbeatRequest;
  using Response = protocol::StreamsGroupHeartbeatResponse;
  using TaskRows = std::vector<Request::TaskIds>;
  struct Rows {
    TaskRows active, standby, warmup;
    friend bool operator==(const Rows&, const Rows&) = default;
  };

  [[nodiscard]] std::int64_t now_ms() const { return cluster_.now().ms(); }
  [[nodiscard]] Request next_request() const;
  runtime::Task<void> run();
  runtime::Task<client::Answer<client::Reply<Response>>> send(Request request, std::int64_t timeout_ms);
  runtime::Task<client::Answer<>> commit_once(const client::Offsets& offsets);
  runtime::Task<void> update_ownership(const Response& response);
  runtime::Task<void> look_up_assignment();
  runtime::Task<void> leave(std::int32_t epoch);
  void lose_membership();
  void handle_failure(const client::KafkaError& failure);
  void handle_response(const Response& response);
  void handle_statuses(const std::vector<Response::Status>& statuses);
  template <typename Row>
  void set_target(const std::vector<Row>& active, const std::vector<Row>& standby, const std::vector<Row>& warmup);
  void add_tasks(const TaskRows& rows, std::set<TaskId>& tasks);
  void send_now();

  Instance& instance_;
  client::Cluster& cluster_;
  const std::function<void()> wake_;
  const std::string member_id_;
  std::optional<std::string> instance_id_;
  std::int32_t epoch_ = 0;
  std::int32_t endpoint_epoch_ = -1;
  std::int64_t interval_ms_ = 1000;
  std::int64_t changed_at_ms_ = 0;
  std::int64_t lease_end_ms_ = 0;
  std::optional<std::int64_t> waiting_since_ms_;
  std::optional<std::int64_t> failing_since_ms_;
  std::optional<std::int64_t> unreleased_since_ms_;
  std::string last_warning_;
  std::optional<Assignment> target_;
  Rows target_rows_;
  Rows owned_rows_;
  std::optional<Error> error_;
  bool is_waiting_ = false;
  bool is_lost_ = false;
  bool must_resign_ = false;
  bool may_have_missed_target_ = false;
  bool is_due_ = false;
  bool is_closed_ = false;
  runtime::StopSource* sleep_ = nullptr;
  runtime::Gate gate_;
};

}  // namespace dohle::v1::streams::detail
