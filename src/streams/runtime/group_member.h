// A stream thread's membership in its streams group (KIP-1071).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include <protocol/messages/streams_group_heartbeat_request.h>

#include "runtime/membership.h"

namespace dohle::v1::streams::detail {

class GroupMember final : public Membership {
 public:
  GroupMember(Instance& instance, std::size_t thread, client::Cluster& cluster, std::function<void()> wake);

  void acknowledge() override;
  [[nodiscard]] bool is_waiting() const override { return epoch() <= 0 || is_waiting_; }

 private:
  using Request = protocol::StreamsGroupHeartbeatRequest;
  using Response = protocol::StreamsGroupHeartbeatResponse;
  using TaskRows = std::vector<Request::TaskIds>;
  struct Rows {
    TaskRows active, standby, warmup;
    friend bool operator==(const Rows&, const Rows&) = default;
  };

  [[nodiscard]] std::int32_t epoch() const { return metadata_.generation; }
  [[nodiscard]] Request next_request() const;
  runtime::Task<void> run() override;
  runtime::Task<void> leave_for_good() override;
  runtime::Task<client::Answer<client::Reply<Response>>> send(Request request, std::int64_t timeout_ms);
  runtime::Task<void> update_ownership(const Response& response);
  runtime::Task<void> look_up_assignment();
  runtime::Task<void> leave(std::int32_t epoch);
  runtime::Task<void> leave();
  runtime::Task<void> replace_topology();
  void lose_membership();
  void handle_failure(const client::KafkaError& failure);
  void handle_response(const Response& response);
  void handle_statuses(const std::vector<Response::Status>& statuses);
  template <typename Row>
  void set_target(const std::vector<Row>& active, const std::vector<Row>& standby, const std::vector<Row>& warmup);
  void add_tasks(const TaskRows& rows, std::set<TaskId>& tasks);

  std::int32_t endpoint_epoch_ = -1;
  std::int64_t interval_ms_ = 1000;
  std::int64_t changed_at_ms_ = 0;
  std::optional<std::int64_t> waiting_since_ms_;
  std::optional<std::int64_t> failing_since_ms_;
  std::string last_warning_;
  Rows target_rows_;
  Rows owned_rows_;
  bool is_waiting_ = false;
  bool may_have_missed_target_ = false;
};

}  // namespace dohle::v1::streams::detail
