// RaftNode: one node's part in the metadata quorum (KIP-595, 630, 853, 996): the core's decisions carried out over the
// real log, the quorum-state file, snapshots and other voters. Everything here belongs to one shard.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/ids.h>
#include <base/recent_values.h>
#include <base/result.h>
#include <protocol/health_report.h>
#include <raft/listener.h>
#include <raft/replica_key.h>
#include <raft/snapshot_reader.h>
#include <raft/snapshot_writer.h>
#include <raft/voter_set.h>
#include <runtime/shard.h>
#include <runtime/task.h>
#include <transport/client_traffic.h>

// X(message name): one overload each of RaftNode::handle.
#define DOHLE_RAFT_MESSAGES(X) \
  X(AddRaftVoter)              \
  X(BeginQuorumEpoch)          \
  X(DescribeQuorum)            \
  X(EndQuorumEpoch)            \
  X(Fetch)                     \
  X(FetchSnapshot)             \
  X(RemoveRaftVoter)           \
  X(UpdateRaftVoter)           \
  X(Vote)

namespace dohle::protocol {
#define DOHLE_X(name)   \
  struct name##Request; \
  struct name##Response;
DOHLE_RAFT_MESSAGES(DOHLE_X)
#undef DOHLE_X
}  // namespace dohle::protocol

namespace dohle::storage {
class LogDirectory;
class ShardLogs;
}  // namespace dohle::storage

namespace dohle::raft {

class Outbound;

struct RaftConfig {
  std::int32_t node_id = -1;
  std::string cluster_id;
  bool can_vote = true;                  // process.roles has "controller"
  std::string listener = "CONTROLLER";   // the first of controller.listener.names: voters talk over it
  std::vector<VoterEndpoint> endpoints;  // this controller's listeners, as advertised; none: as the voter set has them
  std::vector<runtime::Endpoint> bootstrap_servers;    // controller.quorum.bootstrap.servers
  std::optional<VoterSet> static_voters;               // controller.quorum.voters; unset with bootstrap servers
  bool auto_join = false;                              // controller.quorum.auto.join.enable
  std::int32_t first_election_wait_ms = 0;             // controller.quorum.first.election.wait.ms; -1: for all voters
  std::int32_t election_timeout_ms = 1000;             // controller.quorum.election.timeout.ms
  std::int32_t fetch_timeout_ms = 2000;                // controller.quorum.fetch.timeout.ms
  std::int32_t request_timeout_ms = 2000;              // controller.quorum.request.timeout.ms
  std::int32_t retry_backoff_ms = 20;                  // controller.quorum.retry.backoff.ms
  std::int64_t segment_bytes = 1LL << 30;              // metadata.log.segment.bytes
  std::int64_t segment_ms = 7LL * 24 * 3600 * 1000;    // metadata.log.segment.ms
  std::int64_t retention_bytes = 100LL << 20;          // metadata.max.retention.bytes
  std::int64_t retention_ms = 7LL * 24 * 3600 * 1000;  // metadata.max.retention.ms
};

// A request's surroundings that matter here.
struct RequestContext {
  std::int16_t version = 0;
  std::string listener;  // the name of the listener it came in by
};

struct RaftStatistics {
  std::int32_t vote = -1;  // the node that this one has voted for in its epoch
  WindowedStat appended_records;
  WindowedStat fetched_records;
  WindowedStat commit_latency_ms;
  WindowedStat election_latency_ms;
  const transport::ClientTraffic* traffic = nullptr;  // see Outbound::traffic()
};

class RaftNode {
 public:
  // `shard` runs it, `logs` are that shard's. `directory` is metadata.log.dir: it holds __cluster_metadata-0/, its id
  // is this voter's directory id, and all syncs go through its commit door. `outbound` may be null while there is no
  // other voter. All must outlive the node.
  struct Surroundings {
    runtime::Shard& shard;
    storage::LogDirectory& directory;
    storage::ShardLogs& logs;
    Outbound* outbound = nullptr;
  };

  // Opens (creating when absent) the log, snapshots and quorum-state, and recovers the voter set. May block: start-up
  // only, on `shard`. Fails with one sentence when the directory belongs to another voter or cluster or is damaged.
  [[nodiscard]] static runtime::Task<Result<std::unique_ptr<RaftNode>>> open(RaftConfig config, Surroundings around);
  virtual ~RaftNode() = default;

  // Begins to take part: elections, commits, callbacks. With one voter it leads within a few loop turns.
  virtual void start() = 0;
  // Resigns when leading, answers waiting requests, flushes and closes the log. The last call.
  [[nodiscard]] virtual runtime::Task<void> shutdown() = 0;

  // A listener first gets the newest snapshot, then every committed batch after it, then the leader. Unregister before
  // it dies.
  virtual void register_listener(Listener& listener) = 0;
  virtual void unregister_listener(Listener& listener) = 0;

  // Appends framed records as the leader of `epoch`, atomically: all of them in one batch, perhaps with others of the
  // same loop turn. Returns at once with the offset of the last record; nothing is committed yet. kNotLeader /
  // kFencedEpoch when this node does not lead `epoch`, kRecordTooLarge when they do not fit a batch (8 MiB).
  [[nodiscard]] virtual Result<Offset> append(LeaderEpoch epoch, std::vector<std::vector<std::uint8_t>> records) = 0;
  // Completes when `offset` is below the high watermark; fails when the epoch ends first.
  [[nodiscard]] virtual runtime::Task<Result<>> wait_committed(LeaderEpoch epoch, Offset offset) = 0;
  // Raises kraft.version as the leader of `epoch`, with the voters in the log from then on; returns at once with an
  // offset that is committed when this is. kNotLeader, or kInvalidRequest with a sentence where not all voters are
  // ready.
  [[nodiscard]] virtual Result<Offset> upgrade_kraft_version(LeaderEpoch epoch, std::int16_t version,
                                                             bool validate_only) = 0;
  // Gives up leadership of `epoch`, e.g. after a failed replay. No effect when it does not lead that epoch.
  virtual void resign(LeaderEpoch epoch) = 0;

  // Starts a snapshot of everything below `id.offset`, which must be committed and end a batch; null result when there
  // is one already. Hand the filled writer to finish_snapshot.
  [[nodiscard]] virtual Result<std::unique_ptr<SnapshotWriter>> create_snapshot(
      SnapshotId id, std::int64_t last_contained_log_timestamp_ms) = 0;
  // Syncs and publishes it, then moves the log start and deletes what retention allows.
  [[nodiscard]] virtual runtime::Task<Result<>> finish_snapshot(std::unique_ptr<SnapshotWriter> snapshot) = 0;
  [[nodiscard]] virtual std::optional<SnapshotId> latest_snapshot() const = 0;

  [[nodiscard]] virtual LeaderAndEpoch leader_and_epoch() const = 0;
  [[nodiscard]] virtual bool is_leader() const = 0;
  // Where the leader listens for voters and brokers; nothing when none is known, or when it is this node.
  [[nodiscard]] virtual std::optional<runtime::Endpoint> leader_address() const = 0;
  // Why no leader is known, in one sentence that names the setting; empty while there is no reason but the time it
  // takes.
  [[nodiscard]] virtual std::string trouble() const { return {}; }
  // For a node that votes alone, which asks nobody who leads: a sentence when one of
  // controller.quorum.bootstrap.servers follows somebody else in this very cluster, and else nothing.
  [[nodiscard]] virtual runtime::Task<std::string> find_other_quorum() { co_return std::string(); }
  // The disk of the metadata log is full, and what is left is for what somebody waits for.
  [[nodiscard]] virtual bool short_of_space() const = 0;
  // While set, this node follows the log in memory, unless it is the only voter. The caller has a leader resign.
  virtual void set_disk_hung(bool /*is_hung*/) {}
  // Each Fetch carries what `problems` returns at that time to the leader. Without it, this node reports nothing.
  virtual void set_health_source(const std::function<std::vector<protocol::HealthProblem>()>& /*problems*/) {}
  // `amend` adds to health_reports() what the nodes cannot report themselves.
  using HealthAmendment = std::function<void(std::vector<protocol::HealthReport>&)>;
  virtual void set_health_amendment(const HealthAmendment& /*amend*/) {}
  // On the leader: its own report, and the last one of each node that has fetched recently.
  [[nodiscard]] virtual std::vector<protocol::HealthReport> health_reports() const { return {}; }
  [[nodiscard]] virtual RaftStatistics statistics() const { return {}; }
  [[nodiscard]] virtual std::optional<Offset> high_watermark() const = 0;
  [[nodiscard]] virtual Offset log_start() const = 0;
  [[nodiscard]] virtual Offset log_end() const = 0;
  [[nodiscard]] virtual VoterSet voters() const = 0;
  [[nodiscard]] virtual std::int16_t kraft_version() const = 0;  // the finalized level of that feature

  // KRaft's requests. An unknown leader, a stale epoch or a wrong cluster id is answered with Kafka's error code.
  // Fetch waits up to max_wait_ms for new data (KIP-595).
#define DOHLE_X(name)                                                                                          \
  [[nodiscard]] virtual runtime::Task<protocol::name##Response> handle(const protocol::name##Request& request, \
                                                                       RequestContext context) = 0;
  DOHLE_RAFT_MESSAGES(DOHLE_X)
#undef DOHLE_X
};

}  // namespace dohle::raft
