// ShareMembership: keeps a consumer in a share group by heartbeats, in the background. Members own no partitions, so a
// new assignment applies at once and nothing is revoked.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <base/ids.h>
#include <client/cluster.h>
#include <client/share_consumer.h>
#include <protocol/messages/share_group_heartbeat_request.h>
#include <runtime/sync.h>

#include "core/alarm.h"

namespace dohle::client {

class ShareMembership {
 public:
  // `cluster` and `config` outlive it. `wake` is called after a new assignment or an error.
  ShareMembership(Cluster& cluster, const ShareConsumerConfig& config, std::function<void()> wake);
  ~ShareMembership();
  ShareMembership(const ShareMembership&) = delete;
  ShareMembership& operator=(const ShareMembership&) = delete;

  [[nodiscard]] const std::string& member_id() const { return member_id_; }
  [[nodiscard]] const std::set<std::string>& topics() const { return topics_; }
  [[nodiscard]] const std::set<TopicIdPartition>& assignment() const { return assignment_; }
  [[nodiscard]] std::uint64_t rebalances() const { return rebalances_; }
  // The error of the last heartbeat, if it was not retriable.
  [[nodiscard]] std::optional<KafkaError> take_error() { return std::exchange(error_, std::nullopt); }

  void subscribe(std::set<std::string> topics);
  // Joins the group if necessary. A member that does not call this for max.poll.interval.ms leaves.
  void on_poll();
  // Leaves the group, forgets the subscription, and waits until nothing runs.
  [[nodiscard]] runtime::Task<void> leave();

 private:
  using Response = protocol::ShareGroupHeartbeatResponse;
  runtime::Task<void> run();
  runtime::Task<void> heartbeat();
  runtime::Task<Answer<Reply<Response>>> send(std::int32_t epoch, bool with_subscription);
  void on_response(const Response& response);
  void on_failure(const KafkaError& error);
  [[nodiscard]] runtime::MonotonicTime poll_deadline() const;

  Cluster& cluster_;
  const ShareConsumerConfig& config_;
  std::function<void()> wake_;
  std::string member_id_;
  std::set<std::string> topics_;
  std::set<TopicIdPartition> assignment_;
  std::int32_t epoch_ = 0;
  bool sends_subscription_ = true;  // such a heartbeat also asks for the whole assignment
  bool may_be_member_ = false;
  bool running_ = false;
  std::optional<KafkaError> error_;
  std::uint64_t rebalances_ = 0;
  Backoff retry_backoff_;
  Backoff startup_backoff_;
  runtime::MonotonicTime next_heartbeat_{};
  runtime::MonotonicTime last_poll_{};
  Alarm alarm_;
  runtime::Gate gate_;
};

}  // namespace dohle::client
