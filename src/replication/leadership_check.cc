#include <replication/leadership_check.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <utility>

#include <fmt/ranges.h>

#include <base/collections.h>
#include <base/log.h>
#include <protocol/error_code.h>
#include <runtime/start_all.h>

namespace dohle::replication {
namespace {

constexpr std::chrono::seconds kLeadershipCheckTimeout{2};
constexpr std::chrono::seconds kUnconfirmedWarningInterval{30};

// Every broker, Apache Kafka too, compares the current leader epoch of this request before it checks that it leads.
std::map<BrokerId, protocol::OffsetForLeaderEpochRequest> requests_for(const std::vector<LeadershipClaim>& claims,
                                                                       BrokerId self) {
  std::map<BrokerId, protocol::OffsetForLeaderEpochRequest> requests;
  for (const LeadershipClaim& claim : claims) {
    if (claim.quorum == 0) continue;
    for (const BrokerId witness : claim.witnesses) {
      auto& request = requests[witness];
      request.replica_id = self.value();
      if (request.topics.empty() || request.topics.back().topic.get() != claim.partition.topic) {
        request.topics.emplace_back().topic = Text(claim.partition.topic);
      }
      auto& row = request.topics.back().partitions.emplace_back();
      row.partition = claim.partition.partition;
      row.current_leader_epoch = claim.epoch.value();
      row.leader_epoch = claim.epoch.value();
    }
  }
  return requests;
}

}  // namespace

LeadershipClaim::LeadershipClaim(const Partition& leader)
    : partition(leader.name()),
      epoch(leader.leader_epoch()),
      witnesses(leader.in_sync().electable_followers()),
      quorum(std::min(witnesses.size(), leader.in_sync().replica_count() -
                                            leader.in_sync().needed(leader.log().config().min_insync_replicas))) {}

runtime::Task<std::vector<bool>> LeadershipCheck::confirm(std::vector<LeadershipClaim> claims) {
  const auto pass = gate_.enter();
  std::map<BrokerId, std::size_t> call_of;
  std::vector<runtime::Task<std::set<TopicPartition>>> calls;
  for (auto& [broker, request] : requests_for(claims, here_.broker().id())) {
    call_of[broker] = calls.size();
    calls.push_back(ask(broker, std::move(request)));
  }
  const auto accepted = co_await runtime::start_all(std::move(calls));
  std::vector<bool> confirmed;
  confirmed.reserve(claims.size());
  for (const LeadershipClaim& claim : claims) {
    std::vector<std::int32_t> missing;
    for (const BrokerId witness : claim.witnesses) {
      const std::size_t* call = find_or_null(call_of, witness);
      if (call == nullptr || !accepted[*call].contains(claim.partition)) missing.push_back(witness.value());
    }
    confirmed.push_back(claim.witnesses.size() - missing.size() >= claim.quorum);
    if (!confirmed.back()) warn_about(claim, missing);
  }
  co_return confirmed;
}

runtime::Task<std::set<TopicPartition>> LeadershipCheck::ask(BrokerId broker,
                                                             protocol::OffsetForLeaderEpochRequest request) {
  std::set<TopicPartition> accepted;
  const auto peer = peers_.to(broker.value());
  if (peer == nullptr) co_return accepted;
  const auto reply = co_await peer->call(request, kLeadershipCheckTimeout);
  if (!reply) co_return accepted;
  for (const auto& topic : reply->message.topics) {
    for (const auto& row : topic.partitions) {
      if (row.error_code == number(protocol::ErrorCode::kFencedLeaderEpoch)) continue;
      accepted.insert({topic.topic.str(), row.partition});
    }
  }
  co_return accepted;
}

void LeadershipCheck::warn_about(const LeadershipClaim& claim, const std::vector<std::int32_t>& missing) {
  const runtime::MonotonicTime now = here_.shard().clock().now();
  if (now < next_warning_at_) return;
  next_warning_at_ = now + kUnconfirmedWarningInterval;
  log::warn("broker",
            "Cannot confirm that this broker still leads {}-{}: the brokers {} are unreachable or know a newer leader "
            "epoch. Clients that are ahead of its log get NOT_LEADER_OR_FOLLOWER.",
            claim.partition.topic, claim.partition.partition, missing);
}

runtime::Task<void> LeadershipCheck::close() {
  co_await peers_.close();
  co_await gate_.wait_empty();
}

}  // namespace dohle::replication
