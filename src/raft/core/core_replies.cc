// Replies of other replicas to calls of ours.
#include <algorithm>

#include <base/mark.h>

#include "core/core.h"

namespace dohle::raft {
namespace {

// Long enough for two rounds of votes that are written to disk, so that those who see a leader's end at the same moment
// do not split the vote.
constexpr TimeMs kElectionTurnMs = 100;

}  // namespace

bool Core::handle_common(const ReplyHead& reply, TimeMs now) {
  if (reply.epoch < epoch_ || reply.error == ErrorCode::kUnknownLeaderEpoch) return false;
  if (reply.epoch > kMaxAcceptedEpoch || !consistent_leader(reply.epoch, reply.leader)) return false;
  std::vector<VoterEndpoint> endpoints;
  if (reply.leader) endpoints = endpoints_of(*reply.leader, reply.leader_endpoints);
  const bool stale = reply.epoch > epoch_ || reply.error == ErrorCode::kFencedLeaderEpoch ||
                     reply.error == ErrorCode::kNotLeaderOrFollower;
  const bool names_unknown_leader = reply.leader && *reply.leader != config_.node_id && !leader();
  if (stale || names_unknown_leader) adopt(reply.epoch, reply.leader, std::move(endpoints), now);
  return !stale && reply.error == ErrorCode::kNone;
}

void Core::on_failure(NodeId from, std::uint64_t correlation, TimeMs now) {
  if (connections_.answered(from, correlation)) connections_.pause(from, now);
}

void Core::on_peer_gone(NodeId from, TimeMs now) {
  auto* state = std::get_if<Following>(&role_);
  if (state == nullptr || state->leader != from) return;
  state->fetched = false;  // Pre-votes against this leader are granted from now on.
  if (!can_lead()) return;
  TimeMs turn = config_.retry_backoff_ms;  // Voters that have not heard of it yet refuse a first try.
  for (const auto& [id, voter] : history_.voters().voters()) {
    if (id < config_.node_id && id != from) turn += kElectionTurnMs;
  }
  state->deadline = std::min(state->deadline, now + turn);
}

void Core::on_pre_vote_unsupported(NodeId from, std::uint64_t correlation, TimeMs now) {
  if (!connections_.answered(from, correlation)) return;
  if (awaits_voters(now)) return connections_.pause(from, now);
  // The voter set may have changed since the request was sent.
  if (std::holds_alternative<Prospective>(role_) && can_lead()) become_candidate(now);
}

void Core::on_reply(NodeId from, std::uint64_t correlation, const VoteReply& reply, TimeMs now) {
  if (!connections_.answered(from, correlation)) return;
  const auto role = role_.index();
  if (!handle_common(reply.head, now)) {
    if (role == role_.index()) connections_.pause(from, now);
    return;
  }
  if (auto* state = std::get_if<Prospective>(&role_)) {
    // Only a voter with an empty log grants a pre-vote to another one.
    if (log_.end().offset == Offset(0)) note_log_of(from, reply.granted);
    state->tally.record(from, reply.granted);
    if (state->tally.lost()) return lose_pre_election(now);
  } else if (auto* candidate = std::get_if<Candidate>(&role_)) {
    candidate->tally.record(from, reply.granted);
  }
  advance_election(now);
}

void Core::on_reply(NodeId from, std::uint64_t correlation, const BeginEpochReply& reply, TimeMs now) {
  if (connections_.answered(from, correlation)) static_cast<void>(handle_common(reply.head, now));
}

void Core::on_reply(NodeId from, std::uint64_t correlation, const EndEpochReply& reply, TimeMs now) {
  if (!connections_.answered(from, correlation)) return;
  if (!handle_common(reply.head, now)) return;
  if (auto* state = std::get_if<Resigned>(&role_)) std::erase(state->unacknowledged, from);
}

// A fetch that has timed out stays open, and the leader may be reached under its id and as a bootstrap server. Other
// fetches in flight asked from a position that this reply is about to change, so their replies must not be applied.
void Core::begin_applying() {
  applying_ = true;
  connections_.abandon_in_flight();
}

FollowerStep Core::on_reply(NodeId from, std::uint64_t correlation, const FetchReply& reply, TimeMs now) {
  if (!connections_.answered(from, correlation)) return {};
  const auto followed = std::pair(epoch_, leader());
  // An epoch without a leader may die with its candidate. An observer in it could neither fetch nor call an election.
  const bool is_undecided = !is_voter() && reply.head.epoch > epoch_ && !reply.head.leader;
  if (is_undecided || !handle_common(reply.head, now)) {
    if (followed == std::pair(epoch_, leader())) connections_.pause(from, now);
    return {};
  }
  auto* state = std::get_if<Following>(&role_);
  if (state == nullptr || reply.head.epoch != epoch_) return {};
  state->deadline = now + config_.fetch_timeout_ms;
  state->fetched = true;
  if (reply.diverging) {
    // A leader that wants committed records away is not one to follow.
    if (truncation_point(log_, *reply.diverging) < follower_high_watermark_.value_or(Offset(0))) {
      DOHLE_BREACH("raft.leader_without_committed_records");
      connections_.pause(from, now);
      return {};
    }
    begin_applying();
    return {FollowerStep::Kind::kTruncate, *reply.diverging};
  }
  if (reply.snapshot) {
    if (log_.has_snapshot(*reply.snapshot)) return {};
    state->fetching_snapshot = reply.snapshot;
    state->snapshot_position = 0;
    begin_applying();
    return {FollowerStep::Kind::kFetchSnapshot, *reply.snapshot};
  }
  begin_applying();
  return {FollowerStep::Kind::kAppend, {}};
}

bool Core::on_reply(NodeId from, std::uint64_t correlation, const FetchSnapshotReply& reply, TimeMs now) {
  if (!connections_.answered(from, correlation)) return false;
  const bool gone =
      reply.head.error == ErrorCode::kSnapshotNotFound || reply.head.error == ErrorCode::kPositionOutOfRange;
  auto* state = std::get_if<Following>(&role_);
  if (gone && state != nullptr && reply.head.epoch == epoch_) {  // ask with Fetch which one there is now
    state->fetching_snapshot.reset();
    return false;
  }
  if (!handle_common(reply.head, now)) return false;
  state = std::get_if<Following>(&role_);
  if (state == nullptr || state->fetching_snapshot != reply.snapshot) return false;
  if (state->snapshot_position != reply.position) return false;
  begin_applying();
  return true;
}

}  // namespace dohle::raft
