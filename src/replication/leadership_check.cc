#include <replication/leadership_check.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <utility>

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
    for (const BrokerId successor : claim.successors) {
      auto& request = requests[successor];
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
    confirmed.push_back(std::ranges::all_of(
        claim.successors, [&](BrokerId broker) { return accepted[call_of.at(broker)].contains(claim.partition); }));
  }
  co_return confirmed;
}

runtime::Task<std::set<TopicPartition>> LeadershipCheck::ask(BrokerId broker,
                                                             protocol::OffsetForLeaderEpochRequest request) {
  std::set<TopicPartition> accepted;
  const auto peer = peers_.to(broker.value());
  if (peer == nullptr) co_return accepted;
  const auto reply = co_await peer->call(request, kLeadershipCheckTimeout);
  if (!reply) {
    if (const auto now = here_.shard().clock().now(); now >= next_warning_at_) {
      next_warning_at_ = now + kUnconfirmedWarningInterval;
      log::warn("broker",
                "Broker {} did not confirm that this broker still leads {}: {}. Clients that are ahead of the log get "
                "NOT_LEADER_OR_FOLLOWER until it does or leaves the ISR.",
                broker.value(), request.topics.front().topic.get(), reply.error().message);
    }
    co_return accepted;
  }
  for (const auto& topic : reply->message.topics) {
    for (const auto& row : topic.partitions) {
      if (row.error_code == number(protocol::ErrorCode::kFencedLeaderEpoch)) continue;
      accepted.insert({topic.topic.str(), row.partition});
    }
  }
  co_return accepted;
}

runtime::Task<void> LeadershipCheck::close() {
  co_await peers_.close();
  co_await gate_.wait_empty();
}

}  // namespace dohle::replication
