// Controller: the active controller of the cluster when this node leads the metadata quorum, and one that says
// NOT_CONTROLLER otherwise.
//
// Lives on the raft shard. A request is decided at once against the newest state, its records are replayed onto that
// state and appended; the answer leaves when they are committed and all shards of this node have them. When leadership
// ends, the state goes back to what is committed (the loader's image) and all open requests fail.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <base/recent_values.h>
#include <metadata/config_validator.h>
#include <metadata/controller_channel.h>
#include <metadata/delegation_tokens.h>
#include <metadata/delta.h>
#include <metadata/loader.h>
#include <raft/driver.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <runtime/task.h>
#include <security/authorizer.h>
#include <transport/connection_security.h>

namespace dohle::placement {
struct Totals;
}

namespace dohle::metadata {

struct ControllerConfig {
  std::int32_t node_id = -1;
  std::string cluster_id;
  runtime::Duration broker_session_timeout = std::chrono::seconds(9);    // broker.session.timeout.ms
  runtime::Duration max_idle_interval = std::chrono::milliseconds(500);  // metadata.max.idle.interval.ms; 0: never
  runtime::Duration leader_imbalance_check = std::chrono::seconds(300);  // 0 without auto.leader.rebalance.enable
  runtime::Duration unclean_election_check = std::chrono::minutes(5);    // unclean.leader.election.interval.ms
  // controller.quota.window.num times controller.quota.window.size.seconds
  runtime::Duration mutation_burst = std::chrono::seconds(11);
  std::int32_t default_partitions = 1;          // num.partitions
  std::int16_t default_replication_factor = 0;  // default.replication.factor; 0: not set
  bool delete_topic_enable = true;
  // Written to an empty log when there is no bootstrap snapshot; see read_bootstrap_records in storage_format.h.
  std::vector<EncodedRecord> fallback_bootstrap_records;
  std::string inter_broker_listener{};  // tried first for a broker that does not poll for calls
  security::AuthorizerConfigRef authorizer{};
  TokenConfig tokens{};
  transport::ClientSecurityRef broker_security{};
  ConfigMap balancer_settings{};  // the static balancer.*
  std::string restore_file{};     // the path of raft::kRestoreFile; empty: there is none
  std::vector<std::string> unprotected_topics{};  // the static unprotected.internal.topics
};

struct ControllerStatistics {
  RecentValues processing_ms;  // of writes and periodic tasks, without the wait for the commit
  std::uint64_t errors = 0;    // failed activations, and generated records that could not be replayed
};

class RecordList;
struct CallFrame;
struct DelayReport;
struct ReplicaLogQuery;

class Controller final : public LeadershipListener {
 public:
  struct Surroundings {
    runtime::Shard& shard;
    raft::RaftNode& raft;
    MetadataLoader& loader;  // the controller makes itself its leadership listener
    const ConfigValidator& validator;
    runtime::IoThread* planner_thread = nullptr;  // without it there is no balancer
  };
  // All of `around` must outlive the controller.
  Controller(ControllerConfig config, Surroundings around);
  ~Controller() override;
  Controller(const Controller&) = delete;
  Controller& operator=(const Controller&) = delete;

  [[nodiscard]] bool is_active() const { return term_ != nullptr; }
  // Null on standby, and without a recent observation. Valid until the next wait.
  [[nodiscard]] const placement::Totals* balancer_totals() const;
  [[nodiscard]] const ControllerStatistics& statistics() const { return statistics_; }
  // Checks against the committed ACLs, from the moment this node has loaded them.
  [[nodiscard]] security::Authorizer& authorizer() { return authorizer_; }
  // Stops periodic work and waits for open requests; call after RaftNode::shutdown has let them go. The last call.
  [[nodiscard]] runtime::Task<void> close();

  // Authorizes the request and executes it.
  // Errors are inside the answers, as Kafka puts them. Requests may view buffers that live until the answer is there.
#define DOHLE_X(name)                                                                                  \
  [[nodiscard]] runtime::Task<protocol::name##Response> handle(const protocol::name##Request& request, \
                                                               ControllerRequestContext context);
  DOHLE_CONTROLLER_MESSAGES(DOHLE_X)
#undef DOHLE_X

  void on_leader_change(const raft::LeaderAndEpoch& leader) override;
  void on_batch_committed(const MetadataUpdate& update) override;
  void on_snapshot_loaded() override;
  [[nodiscard]] bool needs_log() const override;
  // The process of this incarnation has ended, as refused connections show: the active controller fences it without
  // waiting for its session to run out. No effect on standby.
  void broker_has_ended(std::int32_t broker, std::int64_t epoch);
  // The unfenced brokers that do not poll for calls, so that this controller has to connect to them. Empty on standby.
  [[nodiscard]] std::vector<std::int32_t> brokers_without_calls() const;
  // Adds the condition `degraded` to the reports of demoted brokers. No effect on standby.
  void add_demotions(std::vector<protocol::HealthReport>& reports) const;
  // When the node begins to stop: releases the polls, which would hold up its listener.
  void close_broker_calls();

 private:
  class BalancerRun;
  struct Managers;
  struct Term;  // one epoch as the active controller

  template <typename Request>
  runtime::Task<typename Request::Response> authorize(const Request& request, ControllerRequestContext context);
#define DOHLE_X(name)                                                                     \
  runtime::Task<protocol::name##Response> execute(const protocol::name##Request& request, \
                                                  ControllerRequestContext context);
  DOHLE_CONTROLLER_MESSAGES(DOHLE_X)
#undef DOHLE_X

  // respond() within the client's mutation quota, which is strict from that version of the message on.
  template <typename Request, typename Decide>
  runtime::Task<typename Request::Response> mutate_topics(const Request& request, ControllerRequestContext context,
                                                          std::int16_t strict_from, Decide decide);
  template <typename Request>
  runtime::Task<typename Request::Response> alter_configs(const Request& request, bool forwarded);
  runtime::Task<protocol::BrokerHeartbeatResponse> exchange_call(std::int32_t broker, CallFrame frame, ClosedFlag connection);
  [[nodiscard]] protocol::BrokerHeartbeatResponse take_delay_report(std::int32_t broker, DelayReport report);
  void on_ended_report(std::int32_t reporter, std::int32_t broker, std::int64_t epoch);
  void claim(LeaderEpoch epoch);
  void renounce();
  void note_processed(runtime::MonotonicTime start);
  [[nodiscard]] ApiError write_activation_records();
  [[nodiscard]] std::expected<Offset, ApiError> append(RecordList list, bool atomic = false);
  [[nodiscard]] ApiError append_batch(std::vector<EncodedRecord> batch);
  void note_brokers(const MetadataChanges& changes, const MetadataImage& before, Offset offset);
  // Decide (Term& -> Decided<T>), append, tell `appended` (Term&, const T&, end offset), wait.
  struct NothingMore {
    template <typename T>
    void operator()(Term&, const T&, Offset) const {}
  };
  template <typename T, typename Decide, typename Appended = NothingMore>
  runtime::Task<std::expected<T, ApiError>> write(Decide decide, Appended appended = {});
  // write() for a decision that yields the response; a failure becomes the request's error_response().
  template <typename Request, typename Decide>
  runtime::Task<typename Request::Response> respond(const Request& request, Decide decide);
  // Runs `task` until the term ends; never if `interval` is zero.
  runtime::Task<void> run_periodic(runtime::Duration interval, void (Controller::*task)());
  void write_no_op();
  void fence_stale_brokers();
  void elect_preferred_leaders();
  void elect_unclean_leaders();
  void remove_expired_tokens();
  // Unclean recovery runs only while partitions have no leader.
  void start_recovery();
  runtime::Task<void> run_recovery(runtime::Gate::Pass pass, std::shared_ptr<Term> term);
  runtime::Task<void> query_replica_logs(runtime::Gate::Pass pass, std::shared_ptr<Term> term, std::int32_t id,
                                         std::vector<ReplicaLogQuery> queries);
  void elect_recovered_leaders();
  void start_balancer();

  ControllerConfig config_;
  runtime::Shard& shard_;
  raft::RaftNode& raft_;
  MetadataLoader& loader_;
  runtime::IoThread* planner_thread_;
  security::Authorizer authorizer_;
  std::unique_ptr<Managers> managers_;
  std::shared_ptr<Term> term_;  // null on standby
  ControllerStatistics statistics_;
  runtime::Gate gate_;
};

}  // namespace dohle::metadata
