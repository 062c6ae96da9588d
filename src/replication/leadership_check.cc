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
constexpr std::chrono::seconds kSilentWitnessPause{1};
constexpr std::chrono::seconds kUnconfirmedWarningInterval{30};

// Every broker, Apache Kafka too, compares the current leader epoch of this request before it checks that it leads.
std::map<BrokerId, protocol::OffsetForLeaderEpochRequest> requests_for(const std::vector<LeadershipClaim>& claims,
                                                                       BrokerId self) {
  std::map<BrokerId, protocol::OffsetForLeaderEpochRequest> requests;
  for (const LeadershipClaim& claim : claims) {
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

// One witness is required even if commits need every replica, because min.insync.replicas may have been lowered since.
std::size_t quorum_of(const Partition& leader, std::size_t witnesses) {
  const InSyncSet& replicas = leader.in_sync();
  const std::size_t spare = replicas.replica_count() - replicas.needed(leader.log().config().min_insync_replicas);
  return std::min(witnesses, std::max<std::size_t>(spare, 1));
}

}  // namespace

LeadershipClaim::LeadershipClaim(const Partition& leader)
    : partition(leader.name()),
      epoch(leader.leader_epoch()),
      witnesses(leader.in_sync().electable_followers()),
      quorum(quorum_of(leader, witnesses.size())) {}

runtime::Task<std::vector<bool>> LeadershipCheck::confirm(std::vector<LeadershipClaim> claims, Response response) {
  if (is_in_doubt() == (response == Response::kFinal)) {
    co_return std::vector<bool>(claims.size(), response == Response::kOrdinary);
  }
  const auto pass = gate_.enter();
  std::map<BrokerId, std::size_t> call_of;
  std::vector<runtime::Task<Testimony>> calls;
  for (auto& [broker, request] : requests_for(claims, here_.broker().id())) {
    call_of[broker] = calls.size();
    calls.push_back(ask(broker, std::move(request), response));
  }
  const std::vector<Testimony> testimonies = co_await runtime::start_all(std::move(calls));
  std::vector<bool> confirmed;
  confirmed.reserve(claims.size());
  for (const LeadershipClaim& claim : claims) {
    std::vector<std::int32_t> unreachable;
    bool is_replaced = false;
    for (const BrokerId witness : claim.witnesses) {
      const bool* knows_newer_epoch = find_or_null(testimonies[call_of.at(witness)], claim.partition);
      if (knows_newer_epoch == nullptr) {
        unreachable.push_back(witness.value());
      } else if (*knows_newer_epoch) {
        is_replaced = true;
      }
    }
    const bool has_quorum = claim.witnesses.size() - unreachable.size() >= claim.quorum;
    if (!has_quorum && !is_replaced) warn_about(claim, unreachable);
    confirmed.push_back(has_quorum && !is_replaced);
  }
  co_return confirmed;
}

runtime::Task<bool> LeadershipCheck::confirm(const Partition& leader, Response response) {
  if (!leader.is_leader() || leader.has_failed()) co_return false;
  const std::vector<bool> confirmed = co_await confirm({LeadershipClaim(leader)}, response);
  co_return confirmed.front();
}

runtime::Task<LeadershipCheck::Testimony> LeadershipCheck::ask(BrokerId broker,
                                                               protocol::OffsetForLeaderEpochRequest request,
                                                               Response response) {
  Testimony testimony;
  const auto peer = peers_.to(broker.value());
  const runtime::Clock& clock = here_.shard().clock();
  if (peer == nullptr || clock.now() < silent_until_[broker]) co_return testimony;
  const auto reply = co_await peer->call(request, kLeadershipCheckTimeout);
  if (!reply && reply.error().code == Errc::kTimedOut) silent_until_[broker] = clock.now() + kSilentWitnessPause;
  // A broker that is not running leads nothing now, so the last broker of a cluster goes on serving reads.
  if (!reply && reply.error().code == Errc::kClosed && response == Response::kOrdinary) {
    for (const auto& topic : request.topics) {
      for (const auto& row : topic.partitions) testimony[{topic.topic.str(), row.partition}] = false;
    }
  }
  if (!reply) co_return testimony;
  for (const auto& topic : reply->message.topics) {
    for (const auto& row : topic.partitions) {
      testimony[{topic.topic.str(), row.partition}] = row.error_code == number(protocol::ErrorCode::kFencedLeaderEpoch);
    }
  }
  co_return testimony;
}

void LeadershipCheck::warn_about(const LeadershipClaim& claim, const std::vector<std::int32_t>& unreachable) {
  const runtime::MonotonicTime now = here_.shard().clock().now();
  if (now < next_warning_at_) return;
  next_warning_at_ = now + kUnconfirmedWarningInterval;
  log::warn("broker",
            "Cannot confirm that this broker still leads {}-{}, because the brokers {} are unreachable. Some "
            "requests get NOT_LEADER_OR_FOLLOWER or NOT_COORDINATOR.",
            claim.partition.topic, claim.partition.partition, unreachable);
}

runtime::Task<void> LeadershipCheck::close() {
  co_await peers_.close();
  co_await gate_.wait_empty();
}

}  // namespace dohle::replication
