// The implementation behind RaftNode. Split over several files by what it is about: raft_node.cc (life, election state,
// appends), raft_node_listeners.cc, raft_node_requests.cc, raft_node_voters.cc, raft_node_calls.cc,
// raft_node_full_disk.cc, raft_node_health.cc.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <raft/driver.h>
#include <raft/outbound.h>
#include <runtime/sync.h>

#include "append_queue.h"
#include "core/control_records.h"
#include "core/core.h"
#include "quorum_state_file.h"
#include "quorum_trouble.h"
#include "raft_log.h"

namespace dohle::raft {

class RaftNodeImpl final : public RaftNode {
 public:
  RaftNodeImpl(RaftConfig config, Surroundings around, std::unique_ptr<RaftLog> log);
  ~RaftNodeImpl() override;

  // Reads snapshot and log for voters and kraft.version; takes up the election state.
  [[nodiscard]] runtime::Task<Result<>> recover();

  void start() override;
  [[nodiscard]] runtime::Task<void> shutdown() override;
  void register_listener(Listener& listener) override;
  void unregister_listener(Listener& listener) override;
  [[nodiscard]] Result<Offset> append(LeaderEpoch epoch, std::vector<std::vector<std::uint8_t>> records) override;
  [[nodiscard]] runtime::Task<Result<>> wait_committed(LeaderEpoch epoch, Offset offset) override;
  [[nodiscard]] Result<Offset> upgrade_kraft_version(LeaderEpoch epoch, std::int16_t version,
                                                     bool validate_only) override;
  void resign(LeaderEpoch epoch) override;
  [[nodiscard]] Result<std::unique_ptr<SnapshotWriter>> create_snapshot(
      SnapshotId id, std::int64_t last_contained_log_timestamp_ms) override;
  [[nodiscard]] runtime::Task<Result<>> finish_snapshot(std::unique_ptr<SnapshotWriter> snapshot) override;
  [[nodiscard]] std::optional<SnapshotId> latest_snapshot() const override { return log_->latest_snapshot(); }

  [[nodiscard]] LeaderAndEpoch leader_and_epoch() const override;
  [[nodiscard]] bool short_of_space() const override { return log_->disk().space().lives_on_reserve(); }
  void set_disk_hung(bool is_hung) override;
  void set_health_amendment(const HealthAmendment& amend) override { amend_health_ = amend; }
  void set_health_source(const std::function<std::vector<protocol::HealthProblem>()>& problems) override {
    health_source_ = problems;
  }
  [[nodiscard]] std::vector<protocol::HealthReport> health_reports() const override;
  [[nodiscard]] RaftStatistics statistics() const override { return statistics_; }
  [[nodiscard]] bool is_leader() const override { return core_.is_leader() && led_ == core_.epoch(); }
  [[nodiscard]] std::optional<runtime::Endpoint> leader_address() const override;
  [[nodiscard]] std::string trouble() const override { return withholds_vote() ? abstention() : trouble_.sentence(); }
  [[nodiscard]] runtime::Task<std::string> find_other_quorum() override;
  [[nodiscard]] std::optional<Offset> high_watermark() const override { return core_.high_watermark(); }
  [[nodiscard]] Offset log_start() const override { return log_->start(); }
  [[nodiscard]] Offset log_end() const override { return log_->end().offset; }
  [[nodiscard]] VoterSet voters() const override { return core_.history().voters(); }
  [[nodiscard]] std::int16_t kraft_version() const override { return core_.history().kraft_version(); }

#define DOHLE_X(name)                                                                                  \
  [[nodiscard]] runtime::Task<protocol::name##Response> handle(const protocol::name##Request& request, \
                                                               RequestContext context) override;
  DOHLE_RAFT_MESSAGES(DOHLE_X)
#undef DOHLE_X

 private:
  // A listener and how far it has come.
  struct Feed {
    Listener* listener = nullptr;  // null once unregistered
    std::optional<Offset> next;    // empty: nothing told yet
    LeaderAndEpoch told{std::nullopt, kNoLeaderEpoch};
  };

  [[nodiscard]] TimeMs now() const { return around_.shard.clock().now().ms(); }
  [[nodiscard]] std::int64_t wall_ms() const { return around_.shard.clock().wall_ms(); }

  // raft_node_requests.cc: a request that the core answers at once.
  template <typename Response, typename Request>
  runtime::Task<Response> ask_core(const Request& request, RequestContext context);

  // raft_node.cc
  // After every input to the core: saves what must be saved, takes up a won epoch, lets calls out, tells who waits.
  // When it returns, whatever the core said before the call may leave this node.
  runtime::Task<void> settle();
  runtime::Task<void> settle_detached();
  runtime::Task<bool> save_and_lead();
  Result<> begin_epoch();
  Result<> write_control_batch(LeaderEpoch epoch, const std::vector<ControlRecord>& records);
  void flush_appends();
  void wait_for_space(const Error& error);
  void start_commit();
  runtime::Task<void> commit_loop();
  void publish();
  void measure_latencies();
  void end_epoch_waiters();
  void arm_timer(TimeMs wake);
  runtime::Task<void> clean_loop();
  void fail_stop(Error error);
  // Of what stands below `end`.
  Result<> note_control_batches(Bytes batches, Offset end = Offset(storage::kMaxLong));
  Result<> load_history_from_snapshot();

  // raft_node_full_disk.cc
  // The error is a full disk, and other voters can keep the quorum going.
  [[nodiscard]] bool can_leave_to_others(const Error& error) const;
  void resign_for_lack_of_space(const Error& error);
  // With settling_ held. Also succeeds when the state has to wait for space in unsaved_state_.
  runtime::Task<Result<>> save_state(ElectionState state);
  void become_passive();
  // False when the call must not be sent.
  [[nodiscard]] bool restrict_while_passive(Call& call) const;
  runtime::Task<void> retry_writes();
  runtime::Task<Result<>> write_backlog();
  runtime::Task<void> pause_fetching(Error error);

  // raft_node_health.cc
  // The disk has stalled, and other voters can keep the quorum going.
  [[nodiscard]] bool bypasses_disk() const;
  // The result of `write`, or nothing if the disk stalls first. The write then goes on, and the node is passive.
  runtime::Task<std::optional<Result<>>> unless_stalled(runtime::Task<Result<>> write);
  runtime::Task<void> run_write(runtime::Task<Result<>> write, runtime::Promise<std::optional<Result<>>> done);
  void add_health_report(protocol::FetchRequest& request) const;
  void note_health_report(const protocol::FetchRequest& request);

  // raft_node_listeners.cc
  void start_delivery();
  runtime::Task<void> deliver();
  runtime::Task<void> catch_up(Feed& feed);
  Result<> load_snapshot(Feed& feed, SnapshotId id);
  Result<> hand_over(Feed& feed, Bytes batches, Offset high_watermark);
  void tell_leader(Feed& feed);

  // raft_node_requests.cc
  [[nodiscard]] bool is_our_cluster(const std::optional<Text>& cluster_id) const;
  runtime::Task<protocol::FetchResponse> fetch_now(FetchCall call, std::int32_t max_bytes, RequestContext context);
  void wake_fetches();

  // raft_node_voters.cc
  class VoterChange;
  [[nodiscard]] Allowed<> may_ask_for_voters(const std::optional<Text>& cluster_id) const;
  runtime::Task<Allowed<>> add_voter(Voter voter, std::int32_t timeout_ms, bool until_committed);
  runtime::Task<Allowed<>> remove_voter(ReplicaKey voter);
  runtime::Task<Allowed<>> ask_for_versions(Voter& voter);
  UpdateVoterReply update_voter(const UpdateVoterCall& call);
  Allowed<Offset> append_control(const std::vector<ControlRecord>& records);
  runtime::Task<Allowed<>> voters_committed(Offset offset, TimeMs limit_ms);

  // raft_node_addresses.cc
  [[nodiscard]] std::optional<runtime::Endpoint> listener_address(const std::vector<VoterEndpoint>& endpoints) const;
  [[nodiscard]] bool has_new_address(const Voter& voter) const;
  [[nodiscard]] std::vector<runtime::Endpoint> addresses_of(NodeId to, bool for_vote) const;
  [[nodiscard]] std::optional<runtime::Endpoint> address_of(NodeId to, bool for_vote = false) const;
  // False when no other address is known.
  bool try_next_address(NodeId to, const runtime::Endpoint& failed, bool for_vote);
  runtime::Task<Result<>> probe_voter(ReplicaKey voter, runtime::Endpoint address);
  runtime::Task<void> verify_and_update_voter(UpdateVoterCall call);
  runtime::Task<void> update_own_address(LeaderEpoch epoch);
  void note_update_reply(const UpdateVoterReply& reply);

  // raft_node_catch_up.cc
  runtime::Task<void> load_catch_up(bool has_election_state);
  [[nodiscard]] std::string catch_up_path() const;
  [[nodiscard]] bool withholds_vote() const { return withheld_vote_ && core_.is_catching_up(); }
  [[nodiscard]] std::string abstention() const;
  void log_withheld_vote(const VoteCall& call);
  runtime::Task<void> watch_catch_up();
  runtime::Task<bool> all_voters_respond();
  runtime::Task<void> remove_catch_up_file();

  // raft_node_fork.cc
  // False when the leader's response must be dropped, because the comparison has to be repeated.
  runtime::Task<Result<bool>> confirm_last_batch(NodeId leader);
  [[nodiscard]] Error fork_error(Offset at) const;

  // raft_node_joining.cc
  void load_joined();
  void note_joined();
  runtime::Task<void> save_joined();

  // raft_node_calls.cc
  void send(Outgoing out);
  runtime::Task<std::optional<ReplyHead>> ask_who_leads(runtime::Endpoint at, LeaderEpoch epoch);
  template <typename Call>
  runtime::Task<void> call_peer(NodeId to, std::uint64_t correlation, runtime::Endpoint address, Call call);
  void note_refusal(const ChangeVotersReply& reply);
  template <typename Answer>
  void note_answer(NodeId from, const runtime::Endpoint& address, const Answer& answer);
  void note_reply(NodeId from, const runtime::Endpoint& address, const ReplyHead& head);
  void tell_trouble();
  void compare_static_voters();
  template <typename Reply>
  runtime::Task<void> take_reply(NodeId from, std::uint64_t correlation, const Reply& reply, Bytes records);
  runtime::Task<void> reject_records(NodeId from, std::string why);
  runtime::Task<Result<>> follow(NodeId leader, FollowerStep step, Offset high_watermark, Bytes records);
  runtime::Task<Result<>> append_as_follower(Bytes records, Offset high_watermark);
  runtime::Task<Result<>> store_snapshot_part(const FetchSnapshotReply& reply, Bytes bytes);

  RaftConfig config_;
  Surroundings around_;
  std::unique_ptr<RaftLog> log_;
  QuorumStateFile state_file_;
  Core core_;
  AppendQueue queue_{kMaxBatchBytes};
  LeaderEpoch led_{-1};  // the last epoch whose first batch this node wrote
  LeaderEpoch epoch_with_waiters_{-1};
  LeaderEpoch confirmed_in_{-1};     // the leader of this epoch has our last batch; -1 again after a failed call
  LeaderEpoch changing_voters_{-1};  // of the change that is under way
  Offset published_{0};              // high watermark that was told
  bool flush_posted_ = false;
  bool committing_ = false;
  bool delivering_ = false;
  bool deliver_again_ = false;
  bool stopping_ = false;
  std::optional<Error> failed_;
  runtime::TimerId timer_ = runtime::kNoTimer;
  runtime::TimerId space_timer_ = runtime::kNoTimer;
  bool told_full_ = false;
  bool is_passive_ = false;  // the election state or the end of the log is in memory only
  std::list<runtime::Promise<std::optional<Result<>>>> running_writes_;  // set already if nobody waits any more
  std::function<std::vector<protocol::HealthProblem>()> health_source_;
  HealthAmendment amend_health_;
  bool is_disk_hung_ = false;
  struct ReceivedReport {
    TimeMs received_at = 0;
    std::vector<protocol::HealthProblem> problems;
  };
  std::map<NodeId, ReceivedReport> health_reports_;
  bool has_catch_up_file_ = false;
  bool withheld_vote_ = false;
  std::string logged_unusable_records_;
  std::optional<ElectionState> unsaved_state_;
  QuorumTrouble trouble_;
  RaftStatistics statistics_;
  std::map<Offset, runtime::MonotonicTime> append_times_;  // of the leader's uncommitted batches
  std::optional<TimeMs> leaderless_since_;
  std::vector<NodeId> counted_voters_;  // by the last leader whose epoch began in the log
  std::string told_refusal_;
  std::map<NodeId, runtime::Endpoint> next_address_;  // to call, after another one failed
  std::map<NodeId, runtime::Endpoint> unreachable_;   // advertised addresses that were logged
  std::set<NodeId> verifying_;                        // voters whose new address is being probed
  int rejected_updates_ = 0;                          // of this voter's address, in a row
  runtime::Mutex settling_;
  runtime::StopSource stop_;
  runtime::Gate gate_;
  std::list<Feed> feeds_;
  std::multimap<Offset, runtime::Promise<Result<>>> commit_waiters_;
  std::list<runtime::Promise<bool>> parked_fetches_;
  runtime::FileRef snapshot_part_;  // of the snapshot being fetched
};

}  // namespace dohle::raft
