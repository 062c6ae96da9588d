// GroupParticipant: a member of a group of any kind, which is not a consumer: it joins, stays, and tells what it is
// given. Lives on its cluster's shard and works by itself.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <client/cluster.h>
#include <client/group_protocol.h>
#include <client/kafka_error.h>
#include <runtime/task.h>

namespace dohle::client {

class GroupParticipant {
 public:
  // None of these may end the participant.
  struct Listener {
    // The group shares its work anew: the member is about to join again, with what the protocol then offers.
    std::function<void()> rebalancing = [] {};
    std::function<void(const GroupIdentity&, const std::vector<std::uint8_t>& assignment)> assigned;
    // The group has gone on without this member. It joins again.
    std::function<void()> lost = [] {};
    // It cannot join, and goes on trying.
    std::function<void(const KafkaError&)> refused = [](const auto&) {};
    // The coordinator has accepted a request that was sent at this time, so the session lasts at least its timeout
    // from then. A new generation is reported here before its assignment.
    std::function<void(const GroupIdentity&, runtime::MonotonicTime sent)> confirmed = [](const auto&, auto) {};
  };
  // Joins at once. `cluster` and `protocol` outlive it.
  GroupParticipant(Cluster& cluster, GroupConfig config, GroupProtocol& protocol, Listener listener);
  ~GroupParticipant();
  GroupParticipant(const GroupParticipant&) = delete;
  GroupParticipant& operator=(const GroupParticipant&) = delete;

  // What this member offers has changed.
  void rejoin(std::string reason);
  [[nodiscard]] GroupIdentity identity() const;
  // Leaves the group and stops. Must be awaited before destruction.
  [[nodiscard]] runtime::Task<void> close();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace dohle::client
