// ConsumerMembership: keeps a consumer in a group of the consumer protocol (KIP-848) by heartbeats, in the background.
// A consumer takes what came of it inside poll(). What is said and what answers mean is decided by its MemberState.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include <client/cluster.h>
#include <client/consumer_config.h>
#include <client/group_protocol.h>
#include <client/kafka_error.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "consumer/member_state.h"
#include "core/alarm.h"

namespace dohle::client {

class ConsumerMembership {
 public:
  // `config` has a group.id. `wake` is called whenever there is something to look at.
  ConsumerMembership(Cluster& cluster, const ConsumerConfig& config, std::function<void()> wake);
  ~ConsumerMembership();
  ConsumerMembership(const ConsumerMembership&) = delete;
  ConsumerMembership& operator=(const ConsumerMembership&) = delete;

  [[nodiscard]] MemberState& state() { return state_; }
  [[nodiscard]] const MemberState& state() const { return state_; }
  void subscribe(std::set<std::string> topics, std::optional<std::string> pattern);
  void reconciled(MemberState::Partitions partitions);
  void rejoin();
  // The member lives: called by poll().
  void heard() { last_poll_ = cluster_.now(); }
  // A commit was refused with this code: the member may be none any more, or its epoch has risen.
  void note_error(protocol::ErrorCode code);

  // Static members keep their partitions until their session ends.
  [[nodiscard]] runtime::Task<void> leave();
  // Waits until nothing runs. After leave().
  [[nodiscard]] runtime::Task<void> stop();

 private:
  runtime::Task<void> run();
  [[nodiscard]] runtime::Duration time_to_next() const;
  runtime::Task<void> beat();
  runtime::Task<Answer<Reply<protocol::ConsumerGroupHeartbeatResponse>>> ask(
      protocol::ConsumerGroupHeartbeatRequest request);
  runtime::Task<void> expire();

  Cluster& cluster_;
  std::string group_id_;
  std::int64_t max_poll_interval_ms_;
  std::function<void()> wake_;
  MemberState state_;
  Backoff backoff_;
  Alarm alarm_;
  runtime::MonotonicTime next_{};
  bool backs_off_ = false;
  runtime::MonotonicTime last_poll_;
  bool running_ = false;
  bool beating_ = false;
  bool stopped_ = false;
  runtime::Gate gate_;
};

}  // namespace dohle::client
