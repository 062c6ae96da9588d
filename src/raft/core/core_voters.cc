// Who votes, and how that changes (KIP-853, KIP-1186): what a leader allows, and what a follower asks it for.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/core.h"

namespace dohle::raft {
namespace {

std::string names(const VoterSet& voters) {
  std::vector<std::string> out;
  for (const auto& [id, voter] : voters.voters()) out.push_back(voter.key.to_string());
  return fmt::format("{}", fmt::join(out, ", "));
}

bool supports(const Voter& voter, std::int16_t version) {
  return voter.min_kraft_version <= version && voter.max_kraft_version >= version;
}

}  // namespace

// ---- the leader

// Two majorities that were changed by one voter have a voter in common. So a change has to be committed before the next
// one begins, and a leader has to have committed something of its own epoch before its first.
Allowed<> Core::voters_may_change() const {
  const auto mark = high_watermark();
  if (!mark) {
    return refuse(ErrorCode::kRequestTimedOut,
                  "The leader of the quorum is new and has not committed anything yet: try again.");
  }
  if (history_.kraft_version() < 1) {
    return refuse(ErrorCode::kUnsupportedVersion,
                  fmt::format("The voters of this cluster are set by controller.quorum.voters, as kraft.version is {}: "
                              "raise it to 1 first, with kafka-features.sh upgrade --feature kraft.version=1.",
                              history_.kraft_version()));
  }
  const auto at = history_.voters_offset();
  if (!at || *at >= *mark) {
    return refuse(ErrorCode::kRequestTimedOut, "The last change of the voters is not committed yet: try again.");
  }
  return {};
}

Allowed<> Core::check_add(const ReplicaKey& voter) const {
  if (auto may = voters_may_change(); !may) return may;
  const Voter* known = history_.voters().find(voter.id);
  if (known == nullptr) return {};
  const bool same = known->key == voter;
  return refuse(
      ErrorCode::kDuplicateVoter,
      fmt::format("Node {} is a voter already{}. The voters are {}.", voter.id,
                  same ? "" : ", with another metadata directory: remove that one first", names(history_.voters())));
}

Allowed<VoterSet> Core::add(const Voter& voter, TimeMs now) const {
  if (auto may = check_add(voter.key); !may) return std::unexpected(std::move(may).error());
  const std::int16_t version = history_.kraft_version();
  if (!supports(voter, version)) {
    return refuse(ErrorCode::kInvalidRequest,
                  fmt::format("Node {} supports kraft.version {} to {}, and this cluster runs at {}.", voter.key.id,
                              voter.min_kraft_version, voter.max_kraft_version, version));
  }
  if (!leading()->progress.is_caught_up(voter.key, now)) {
    return refuse(ErrorCode::kRequestTimedOut,
                  fmt::format("Node {} has not caught up with the metadata log yet: it must be running, and find this "
                              "cluster by controller.quorum.bootstrap.servers. Try again when `describe --replication` "
                              "shows it as an observer without lag.",
                              voter.key.to_string()));
  }
  return history_.voters().with(voter);
}

Allowed<VoterSet> Core::remove(const ReplicaKey& voter) const {
  if (auto may = voters_may_change(); !may) return std::unexpected(std::move(may).error());
  const VoterSet& voters = history_.voters();
  const Voter* known = voters.find(voter.id);
  if (known == nullptr || known->key != voter) {
    return refuse(ErrorCode::kVoterNotFound,
                  fmt::format("Node {} is not a voter. The voters are {}.", voter.to_string(), names(voters)));
  }
  if (voters.size() == 1) {
    return refuse(ErrorCode::kVoterNotFound,
                  fmt::format("Node {} is the last voter, and a quorum needs one: add another first.", voter.id));
  }
  return voters.without(voter.id);
}

Core::UpdatedVoters Core::handle(const UpdateVoterCall& call, TimeMs now) {
  const auto answer = [this](ErrorCode error) { return UpdatedVoters{{head(error)}, std::nullopt}; };
  if (const ErrorCode error = check_for_leader(call.epoch); error != ErrorCode::kNone) return answer(error);
  const Voter& voter = call.voter;
  if (voter.key.id < 0 || !voter.key.directory || voter.endpoints.empty() || voter.min_kraft_version < 0 ||
      voter.max_kraft_version < voter.min_kraft_version || !supports(voter, history_.kraft_version())) {
    return answer(ErrorCode::kInvalidRequest);
  }
  auto& leading = std::get<Leading>(role_);
  if (history_.kraft_version() < 1) {
    if (!high_watermark()) return answer(ErrorCode::kRequestTimedOut);
    if (leading.told.find(voter.key.id) == nullptr) return answer(ErrorCode::kVoterNotFound);
    leading.told = leading.told.with(voter);
    leading.progress.replica_seen(voter.key, now);
    return answer(ErrorCode::kNone);
  }
  if (!voters_may_change()) return answer(ErrorCode::kRequestTimedOut);
  if (!history_.voters().is_voter(voter.key)) return answer(ErrorCode::kVoterNotFound);
  leading.progress.replica_seen(voter.key, now);
  UpdatedVoters out = answer(ErrorCode::kNone);
  if (history_.voters().needs_update(voter)) out.to_append = history_.voters().with(voter);
  return out;
}

Allowed<std::optional<VoterSet>> Core::upgrade(std::int16_t version) const {
  const std::int16_t now = history_.kraft_version();
  if (version == now) return std::nullopt;
  if (version < now) {
    return refuse(ErrorCode::kInvalidUpdateVersion,
                  fmt::format("kraft.version is {} and cannot be lowered to {}.", now, version));
  }
  if (!high_watermark()) {
    return refuse(ErrorCode::kRequestTimedOut,
                  "The leader of the quorum is new and has not committed anything yet: try again.");
  }
  for (const auto& [id, voter] : leading()->told.voters()) {
    if (voter.key.directory && supports(voter, version)) continue;
    return refuse(ErrorCode::kInvalidUpdateVersion,
                  fmt::format("Controller {} {}: all voters must be running and support kraft.version {}.", id,
                              voter.key.directory ? fmt::format("supports kraft.version {} to {}",
                                                                voter.min_kraft_version,
                                                                voter.max_kraft_version)
                                                  : "has not reported its metadata directory to this leader yet",
                              version));
  }
  return leading()->told;
}

void Core::on_voters_changed(TimeMs now) {
  if (auto* state = std::get_if<Leading>(&role_)) state->progress.update_voters(history_.voters(), now);
}

bool Core::is_done_leading() const {
  const auto mark = high_watermark();
  return is_leader() && !is_voter() && mark && history_.voters_offset().value_or(*mark) < *mark;
}

// ---- a follower

std::optional<Call> Core::wanted_change(const Following& state) const {
  if (config_.endpoints.empty()) return std::nullopt;
  const VoterSet& voters = history_.voters();
  const bool in_log = history_.kraft_version() >= 1;
  if (is_voter()) {
    const bool is_news = in_log ? voters.needs_update(self_as_voter()) : !state.told_leader;
    return is_news ? std::optional<Call>(UpdateVoterCall{self_as_voter(), epoch_}) : std::nullopt;
  }
  if (!in_log || !config_.auto_join) return std::nullopt;
  if (const Voter* old = voters.find(config_.node_id)) return RemoveVoterCall{old->key};
  return AddVoterCall{self_as_voter()};
}

// In place of a fetch, as there is one call at a time. False when there is nothing to ask for, or nobody to ask.
bool Core::ask_for_change(Following& state, TimeMs now) {
  if (applying_ || !state.fetched || state.fetching_snapshot) return false;
  if (now < state.ask_for_change_at) {
    if (wanted_change(state)) wake_at(state.ask_for_change_at);
    return false;
  }
  if (connections_.timed_out(state.leader, now) || connections_.backing_off(state.leader, now)) return false;
  auto call = wanted_change(state);
  if (!call) {
    state.ask_for_change_at = now + config_.fetch_timeout_ms;
    return false;
  }
  if (connections_.any_in_flight(now)) {
    wake_at(now + config_.request_timeout_ms);
    return true;
  }
  state.ask_for_change_at = now + config_.fetch_timeout_ms;
  send(state.leader, std::move(*call), now);
  return true;
}

void Core::on_reply(NodeId from, std::uint64_t correlation, const UpdateVoterReply& reply, TimeMs now) {
  if (!connections_.answered(from, correlation)) return;
  const bool never = reply.head.error == ErrorCode::kUnsupportedVersion;  // a leader that has no use for it
  if (!never && !handle_common(reply.head, now)) return;
  if (auto* state = std::get_if<Following>(&role_); state != nullptr && state->leader == from) {
    state->told_leader = true;
    state->deadline = now + config_.fetch_timeout_ms;
  }
}

// Whether it worked shows in the log.
void Core::on_reply(NodeId from, std::uint64_t correlation, const ChangeVotersReply& /*reply*/, TimeMs now) {
  if (!connections_.answered(from, correlation)) return;
  if (auto* state = std::get_if<Following>(&role_)) state->ask_for_change_at = now + config_.fetch_timeout_ms;
}

}  // namespace dohle::raft
