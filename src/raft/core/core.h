// Core: the decisions of KRaft (KIP-595, 853, 996), without clock, disk or network. Calls and time come in; replies,
// calls to others and an election state that must be written come out.
//
// The contract with whoever drives it:
//  - after every call, a state from `take_unsaved()` is written durably before any reply or outgoing call leaves;
//  - `poll(now)` is called after every input and when the time it returned has come;
//  - LogView shows the log as it is at the call; appends, flushes and truncations are reported.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <runtime/random.h>

#include "core/connections.h"
#include "core/election_state.h"
#include "core/empty_voters.h"
#include "core/leader_progress.h"
#include "core/log_view.h"
#include "core/messages.h"
#include "core/vote_tally.h"
#include "core/voter_history.h"

namespace dohle::raft {

struct CoreConfig {
  NodeId node_id = -1;
  Uuid directory;
  std::vector<VoterEndpoint> endpoints;  // own
  std::vector<NodeId> bootstrap;         // whom to ask for the leader: voter ids, or -2, -3 ... for bootstrap servers
  TimeMs election_timeout_ms = 1000;
  TimeMs fetch_timeout_ms = 2000;
  TimeMs request_timeout_ms = 2000;
  TimeMs retry_backoff_ms = 20;
  TimeMs election_backoff_max_ms = 1000;
  std::int16_t max_kraft_version = 1;
  bool auto_join = false;  // controller.quorum.auto.join.enable, of a node that can vote
  TimeMs first_election_wait_ms = 0;  // for absent voters, before a majority starts a new cluster; -1: no limit
};

struct Unattached {
  std::optional<NodeId> leader;
  std::optional<ReplicaKey> voted;
  TimeMs deadline = 0;
};
struct Prospective {  // asks whether an election could be won, without a new epoch (KIP-996)
  std::optional<NodeId> leader;
  std::vector<VoterEndpoint> leader_endpoints;
  std::optional<ReplicaKey> voted;
  VoteTally tally;
  TimeMs deadline = 0;
};
struct Candidate {
  VoteTally tally;
  TimeMs deadline = 0;
};
struct Leading {
  LeaderProgress progress;
  std::vector<NodeId> granting;
  bool resign = false;
  TimeMs announce_at = 0;  // next BeginQuorumEpoch round
  // Under kraft.version 0 the log names no voters: what they told of themselves, for the day it is raised.
  VoterSet told;
};
struct Following {
  NodeId leader = -1;
  std::vector<VoterEndpoint> leader_endpoints;
  std::optional<ReplicaKey> voted;
  TimeMs deadline = 0;
  TimeMs ask_for_change_at = 0;  // when the leader may next be asked to change this replica's place among the voters
  bool fetched = false;          // at least once since becoming a follower
  bool told_leader = false;      // where this voter listens
  std::optional<SnapshotId> fetching_snapshot;
  std::int64_t snapshot_position = 0;
};
struct Resigned {
  std::vector<NodeId> unacknowledged;
  std::vector<ReplicaKey> preferred_successors;
  TimeMs deadline = 0;
};
using Role = std::variant<Unattached, Prospective, Candidate, Leading, Following, Resigned>;

// What a follower has to do with the reply to its fetch.
struct FollowerStep {
  enum class Kind : std::uint8_t { kNothing, kAppend, kTruncate, kFetchSnapshot } kind = Kind::kNothing;
  OffsetAndEpoch point;  // truncate: the leader's end of that epoch; fetch snapshot: its id
};

// Why the leader does not change the voters: Kafka's code, and a sentence for whoever asked.
struct Refusal {
  ErrorCode error = ErrorCode::kNone;
  std::string why;
};
template <typename T = void>
using Allowed = std::expected<T, Refusal>;

[[nodiscard]] inline std::unexpected<Refusal> refuse(ErrorCode error, std::string why) {
  return std::unexpected(Refusal{error, std::move(why)});
}

class Core {
 public:
  Core(CoreConfig config, const LogView& log, runtime::Random& random, VoterHistory history);

  // Takes up the epoch of the last run. `saved` is the content of quorum-state, empty when there is none.
  void initialize(std::optional<ElectionState> saved, TimeMs now);

  // Does what is due; returns when it is to be called next.
  TimeMs poll(TimeMs now);

  // Requests of others.
  VoteReply handle(const VoteCall& call, TimeMs now);
  BeginEpochReply handle(const BeginEpochCall& call, TimeMs now);
  EndEpochReply handle(const EndEpochCall& call, TimeMs now);
  [[nodiscard]] ReplyHead head(ErrorCode error) const;
  // Without an error, a divergence or a snapshot, records from `call.offset` may be sent along.
  FetchReply handle(const FetchCall& call, TimeMs now);
  FetchSnapshotReply handle(const FetchSnapshotCall& call, std::int64_t snapshot_size, TimeMs now);

  // Changes of the voters (KIP-853), one at a time. The sets that come out have to be appended at once as a
  // VotersRecord, followed by on_voters_changed(): a set is in force from its append on.
  [[nodiscard]] Allowed<> check_add(const ReplicaKey& voter) const;
  // After `voter` itself has told which levels of kraft.version it knows.
  [[nodiscard]] Allowed<VoterSet> add(const Voter& voter, TimeMs now) const;
  [[nodiscard]] Allowed<VoterSet> remove(const ReplicaKey& voter) const;
  struct UpdatedVoters {
    UpdateVoterReply reply;
    std::optional<VoterSet> to_append;  // nothing under kraft.version 0, and after an error
  };
  [[nodiscard]] UpdatedVoters handle(const UpdateVoterCall& call, TimeMs now);
  // From kraft.version 0 to `version`: the set that the log has to name from then on. Nothing when it is in force.
  [[nodiscard]] Allowed<std::optional<VoterSet>> upgrade(std::int16_t version) const;
  void on_voters_changed(TimeMs now);
  // This leader has removed itself, which is committed: it has to resign once everyone who waits for that has heard.
  [[nodiscard]] bool is_done_leading() const;

  // Replies of others to calls of ours. Late and foreign ones are ignored.
  void on_reply(NodeId from, std::uint64_t correlation, const VoteReply& reply, TimeMs now);
  void on_reply(NodeId from, std::uint64_t correlation, const BeginEpochReply& reply, TimeMs now);
  void on_reply(NodeId from, std::uint64_t correlation, const EndEpochReply& reply, TimeMs now);
  [[nodiscard]] FollowerStep on_reply(NodeId from, std::uint64_t correlation, const FetchReply& reply, TimeMs now);
  // True when the bytes at `reply.position` are the ones wanted next.
  [[nodiscard]] bool on_reply(NodeId from, std::uint64_t correlation, const FetchSnapshotReply& reply, TimeMs now);
  void on_reply(NodeId from, std::uint64_t correlation, const UpdateVoterReply& reply, TimeMs now);
  void on_reply(NodeId from, std::uint64_t correlation, const ChangeVotersReply& reply, TimeMs now);
  // No reply, or one that cannot be used.
  void on_failure(NodeId from, std::uint64_t correlation, TimeMs now);
  // The process of `from` has ended, as its refused connections show. Where it led, an election need not wait for the
  // fetch time-out: voters try one after the other, in the order of their ids.
  void on_peer_gone(NodeId from, TimeMs now);
  // A voter that knows no pre-vote: go on to a real election at once, as Kafka does.
  void on_pre_vote_unsupported(NodeId from, std::uint64_t correlation, TimeMs now);

  // What happened to the log.
  void on_flushed(TimeMs now);  // LogView::flushed() may have moved
  void on_follower_appended(Offset leader_high_watermark);
  // A FollowerStep, or the bytes of a snapshot, have been dealt with: the next fetch may go out.
  void on_applied() { applying_ = false; }
  void on_snapshot_progress(std::int64_t position, bool complete, TimeMs now);
  VoterHistory& history() { return history_; }  // control records that were read from or written to the log
  [[nodiscard]] const VoterHistory& history() const { return history_; }

  // Leader: give up the epoch at the next poll.
  void resign(LeaderEpoch epoch);
  void begin_shutdown() { shutting_down_ = true; }
  // From now on this replica does not ask to become a voter.
  void stop_auto_join() { config_.auto_join = false; }
  [[nodiscard]] bool auto_joins() const { return config_.auto_join; }

  // For a static voter that may have lost its log and its votes. Until it has all that a leader has committed, it takes
  // part only in the elections that core/empty_voters.h allows, unless end_catching_up() overrides that.
  void begin_catching_up() { is_catching_up_ = true; }
  void end_catching_up() { is_catching_up_ = false; }
  [[nodiscard]] bool is_catching_up() const { return is_catching_up_; }
  // Before initialize(), after a restore: until it has seen a leader, it needs the pre-votes of all voters.
  void require_all_votes() { needs_all_votes_ = true; }
  // Its log is empty, and it does not know yet that the cluster is new.
  [[nodiscard]] bool awaits_voters(TimeMs now) const;

  // Outputs.
  [[nodiscard]] std::optional<ElectionState> take_unsaved() { return std::exchange(unsaved_, std::nullopt); }
  [[nodiscard]] std::vector<Outgoing> take_outgoing() { return std::exchange(outgoing_, {}); }

  // State.
  [[nodiscard]] LeaderEpoch epoch() const { return epoch_; }
  [[nodiscard]] std::string_view role_name() const;
  [[nodiscard]] bool is_leader() const { return std::holds_alternative<Leading>(role_); }
  [[nodiscard]] const Leading* leading() const { return std::get_if<Leading>(&role_); }
  [[nodiscard]] std::optional<NodeId> leader() const;
  [[nodiscard]] std::vector<VoterEndpoint> leader_endpoints() const;
  [[nodiscard]] LeaderAndEpoch leader_and_epoch() const;
  [[nodiscard]] std::optional<Offset> high_watermark() const;
  [[nodiscard]] bool is_voter() const { return history_.voters().is_voter(self()); }
  // A voter; or one whose removal may not be committed yet. Its log can be the only one that is long enough to lead
  // (section 4.2.2 of Raft's thesis); it does not count itself.
  [[nodiscard]] bool can_lead() const {
    if (is_catching_up() && log_.end().offset > Offset(0)) return false;
    return is_voter() || history_.may_vote_elsewhere(self(), high_watermark().value_or(kNoOffset));
  }
  [[nodiscard]] ReplicaKey self() const { return {config_.node_id, config_.directory}; }
  [[nodiscard]] Voter self_as_voter() const;
  [[nodiscard]] std::vector<ReplicaProgress> observers(TimeMs now);

 private:
  // Transitions.
  void become_unattached(LeaderEpoch epoch, std::optional<NodeId> leader, TimeMs now);
  void become_prospective(TimeMs now);
  void become_candidate(TimeMs now);
  void become_leader(TimeMs now);
  void become_follower(LeaderEpoch epoch, NodeId leader, std::vector<VoterEndpoint> endpoints, TimeMs now);
  void become_resigned(std::vector<ReplicaKey> successors, TimeMs now);
  void enter(LeaderEpoch epoch, Role role);
  void lose_pre_election(TimeMs now);
  void advance_election(TimeMs now);
  void restore(const ElectionState& saved, TimeMs now);
  void adopt(LeaderEpoch epoch, std::optional<NodeId> told, std::vector<VoterEndpoint> endpoints, TimeMs now);

  // One role's part of poll; false when the role changed and poll must look again.
  bool poll_role(Unattached& state, TimeMs now);
  bool poll_role(Prospective& state, TimeMs now);
  bool poll_role(Candidate& state, TimeMs now);
  bool poll_role(Leading& state, TimeMs now);
  bool poll_role(Following& state, TimeMs now);
  bool poll_role(Resigned& state, TimeMs now);
  void wake_at(TimeMs time) { wake_ = std::min(wake_, time); }

  // Outgoing calls.
  void send(NodeId to, Call call, TimeMs now);
  void send_votes(const VoteTally& tally, bool pre_vote, TimeMs now);
  void send_fetch(NodeId to, TimeMs now);
  void send_fetch_to_bootstrap(TimeMs now);
  void send_fetch_to_best(Following& state, TimeMs now);
  void begin_applying();
  bool ask_for_change(Following& state, TimeMs now);
  [[nodiscard]] std::optional<Call> wanted_change(const Following& state) const;

  [[nodiscard]] Allowed<> voters_may_change() const;
  [[nodiscard]] ErrorCode check_from_voter(NodeId from, LeaderEpoch epoch) const;
  [[nodiscard]] ErrorCode check_for_leader(LeaderEpoch epoch) const;
  [[nodiscard]] bool meant_for_us(const std::optional<ReplicaKey>& voter) const;
  [[nodiscard]] bool consistent_leader(LeaderEpoch epoch, std::optional<NodeId> leader) const;
  [[nodiscard]] bool can_grant(const VoteCall& call) const;
  void note_log_of(NodeId voter, bool is_empty);
  [[nodiscard]] std::optional<ReplicaKey> voted() const;
  [[nodiscard]] ElectionState election() const;
  [[nodiscard]] std::vector<VoterEndpoint> endpoints_of(NodeId leader, const std::vector<VoterEndpoint>& told) const;
  [[nodiscard]] TimeMs random_election_timeout();
  [[nodiscard]] TimeMs successor_backoff(const std::vector<ReplicaKey>& successors) const;
  // Adopts a newer epoch or leader. True if the reply is about the present epoch and has no error.
  [[nodiscard]] bool handle_common(const ReplyHead& reply, TimeMs now);

  CoreConfig config_;
  const LogView& log_;
  runtime::Random& random_;
  VoterHistory history_;
  Connections connections_;
  LeaderEpoch epoch_{0};
  Role role_{Unattached{}};
  std::optional<Offset> follower_high_watermark_;  // kept over epochs while not leading
  bool applying_ = false;  // a fetched reply is being written: what is fetched next would not be on disk
  bool shutting_down_ = false;
  bool is_catching_up_ = false;
  bool needs_all_votes_ = false;
  EmptyVoters empty_voters_;
  TimeMs started_at_ = 0;
  std::size_t next_bootstrap_ = 0;
  TimeMs wake_ = 0;
  std::optional<ElectionState> unsaved_;
  std::vector<Outgoing> outgoing_;
};

}  // namespace dohle::raft
