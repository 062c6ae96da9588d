// A stream thread's membership in a classic group, whose leader creates the internal topics and assigns the tasks.
//
// Every member is static, so that a restarted thread takes its predecessor's place at once. Unless the application has
// set `group.instance.id`, it still leaves the group when it closes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <client/group_participant.h>

#include "group/classic_messages.h"
#include "runtime/membership.h"

namespace dohle::v1::streams::detail {

class ClassicMember final : public Membership, private client::GroupProtocol {
 public:
  ClassicMember(Instance& instance, std::size_t thread, client::Cluster& cluster, std::function<void()> wake);

  void acknowledge() override;
  [[nodiscard]] bool is_waiting() const override { return !target_ || is_rebalancing_; }

 private:
  // The cluster's topics as the topology sees them.
  struct Topics {
    std::shared_ptr<const TopologyPlan> plan;
    TopicLayout layout;
  };

  runtime::Task<void> run() override;
  runtime::Task<void> leave_for_good() override;
  runtime::Task<void> watch_topics();
  void join();
  runtime::Task<void> leave(bool keeps_place);
  void lose_membership();
  void handle_confirmation(const client::GroupIdentity& identity, runtime::MonotonicTime sent);
  void handle_assignment(const std::vector<std::uint8_t>& bytes);
  void handle_rejection(const client::KafkaError& failure);
  [[nodiscard]] Result<> adopt(const ClassicAssignment& assignment);

  [[nodiscard]] std::string_view type() const override { return "consumer"; }
  std::vector<Offer> offers(std::int32_t generation) override;
  runtime::Task<client::Answer<Assignments>> lead(std::string protocol, std::vector<Member> members) override;
  runtime::Task<Result<Topics>> look_up_topics();
  runtime::Task<Result<Topics>> prepare_topics();

  const std::string protocol_name_;
  std::unique_ptr<client::GroupParticipant> participant_;
  std::shared_ptr<const TopologyPlan> plan_;             // of the last assignment
  PartitionCounts partitions_;                           // likewise
  std::shared_ptr<const TopologyPlan> subscribed_plan_;  // of the last join
  std::set<TaskId> held_;                                // the active tasks that the thread may be running
  std::uint64_t join_id_ = 0;
  bool is_rebalancing_ = true;
  bool must_rejoin_ = false;  // once the thread has acknowledged
  bool must_leave_ = false;   // `participant_` is to be closed, and its events are ignored
  bool is_watching_ = false;
  bool is_fenced_ = false;  // another process has its instance id
  runtime::Gate watch_gate_;
};

}  // namespace dohle::v1::streams::detail
