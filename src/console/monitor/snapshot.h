// Snapshot: the state of a cluster at one time, as far as one Kafka principal may see it. Immutable once published.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <base/ids.h>
#include <base/streams_late_records.h>
#include <base/uuid.h>
#include <client/client_listing.h>
#include <client/kafka_error.h>
#include <placement/tiering_report.h>
#include <protocol/health_report.h>
#include <security/acl.h>
#include <security/grants.h>

namespace dohle::console {

// An offset, size, time or count that could not be read.
inline constexpr std::int64_t kUnknown = -1;

struct PartitionState {
  std::int32_t leader = -1;
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> isr;
  std::vector<std::int64_t> replica_bytes;  // in the order of `replicas`
  std::int64_t start_offset = kUnknown;
  std::int64_t stable_offset = kUnknown;
  std::int64_t end_offset = kUnknown;
  std::vector<std::int32_t> adding;  // the replicas that a reassignment is still filling

  [[nodiscard]] bool is_offline() const { return leader < 0; }
  // Replicas that are being added do not count in either.
  [[nodiscard]] bool is_out_of_sync(std::int32_t replica) const;
  [[nodiscard]] bool is_under_replicated() const;
  // Here they do, as for min.insync.replicas.
  [[nodiscard]] bool has_full_isr() const { return isr.size() >= replicas.size(); }
  [[nodiscard]] bool has_preferred_leader() const { return !replicas.empty() && leader == replicas.front(); }
  // The size of the replica on `broker`; kUnknown if there is none.
  [[nodiscard]] std::int64_t bytes_on(std::int32_t broker) const;
};

// A topic's settings; -1 is unlimited.
struct Retention {
  std::string cleanup_policy;
  std::int64_t ms = -1;
  std::int64_t bytes = -1;
  std::int64_t min_isr = 1;
  bool is_tiered = false;
  bool takes_dead_letters = false;  // of share groups
};

struct TopicState {
  Uuid id;
  bool is_internal = false;
  std::vector<PartitionState> partitions;
  std::optional<Retention> retention;
  std::int64_t retention_read_ms = 0;                            // when it was last requested
  std::map<std::int32_t, placement::TieringStatus> remote = {};  // by partition; Apache Kafka reports none
  std::int32_t operations = -1;                 // the ACL operations allowed on it; all if they are unknown
  std::int64_t last_dead_letter_ms = kUnknown;  // of a share group

  [[nodiscard]] bool is_tiered() const { return !remote.empty() || (retention && retention->is_tiered); }
  // With unknown sizes if there is no report.
  [[nodiscard]] const placement::TieringStatus& tiering_of(std::int32_t partition) const;
  // Whether the partition has a leader but rejects writes with acks=all. False if the settings are unknown.
  [[nodiscard]] bool is_under_min_isr(const PartitionState& partition) const;
};

struct LogDirState {
  std::string path;
  bool is_offline = false;
  std::int64_t total_bytes = kUnknown;
  std::int64_t usable_bytes = kUnknown;
  std::int64_t log_bytes = 0;
  std::int64_t replicas = 0;
};

// What brokers count on their metrics page. Records are also known from offsets.
enum Meter : std::uint8_t {
  kRecordsIn,
  kBytesIn,
  kBytesOut,
  kBytesRejected,
  kFailedFetches,
  kFailedProduces,
  kSchemaViolations,
  kMeters,
};
using Counters = std::array<double, kMeters>;

struct BrokerState {
  std::string host;  // empty if the broker is only known from replica lists
  std::int32_t port = 0;
  std::optional<std::string> rack;
  bool is_alive = false;
  std::vector<LogDirState> log_dirs;
  std::optional<std::map<std::string, Counters, std::less<>>> counters;  // by topic, from its metrics page
  bool has_truncated_records = false;  // committed ones that are not restored yet, from the same page
};

struct QuorumMember {
  std::int32_t id = -1;
  bool is_voter = false;
  std::int64_t lag = 0;                   // in records of the metadata log
  std::int64_t last_fetch_ms = kUnknown;  // how long ago, by the leader's clock
};

// An older health report says nothing about the present.
inline constexpr std::int64_t kMaxHealthReportAgeMs = 15'000;

struct QuorumState {
  std::int32_t leader = -1;
  std::int32_t epoch = 0;
  std::int64_t high_watermark = 0;
  std::vector<QuorumMember> members;
  std::vector<protocol::HealthReport> health;  // of the nodes that report it
};

struct GroupMemberState {
  std::string id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string host;
  std::vector<TopicPartition> partitions;
  std::vector<std::string> active_tasks;  // of a Streams group: "0_1"
  std::vector<std::string> standby_tasks;
};

// Evidence that a group keeps up with a partition, whatever the timestamps of its records are.
struct ReadProgress {
  std::int64_t end_offset = kUnknown;  // of an earlier snapshot
  std::int64_t seen_ms = kUnknown;     // the time of that snapshot, until the group reaches `end_offset`
  std::int64_t reached_ms = kUnknown;  // the group has processed every record that was written before this time
};

struct GroupOffset {
  // Without one, the lag counts from the start of the log. A share group has the end offset minus its lag.
  std::int64_t committed = kUnknown;
  std::int64_t lag = kUnknown;
  std::int64_t lag_ms = kUnknown;  // the age of the first unread record, by its timestamp
  // The group is known to have read all records below this offset, which may be above `committed` after a marker.
  std::int64_t read_up_to = kUnknown;
  std::int64_t deleted_unread = 0;  // the offsets from there to the start of the log; kUnknown if it may have lost any
  ReadProgress progress = {};
  StreamsLateRecords late = {};  // of the Streams task that reads the partition
};

// See console/group_marks.h.
struct GroupMark {
  bool is_retired = false;                              // otherwise it is a batch group
  std::int64_t max_lag_ms = 0;                          // of a batch group
  std::map<TopicPartition, std::int64_t> offsets = {};  // of a retired group, when it was marked

  [[nodiscard]] std::string_view name() const { return is_retired ? "retired" : "batch"; }
};

// The contents of the topic with the marks.
struct GroupMarks {
  Uuid topic_id;
  std::int64_t next_offset = 0;
  std::map<std::string, GroupMark, std::less<>> by_group;
};

struct GroupState {
  std::int32_t coordinator = -1;
  std::string type;  // "classic", "consumer", "streams", "share"
  std::string protocol_type;
  std::string state;
  std::string assignor;
  std::vector<GroupMemberState> members;
  std::map<TopicPartition, GroupOffset> offsets;
  bool is_hidden = false;           // it is listed, but its members or offsets cannot be read
  bool has_hidden_offsets = false;  // those of topics that the user may not see have been removed
  // If the group was denied: a hash of the ACLs for groups at that time, or 0 if they are unknown.
  std::optional<std::size_t> denied_by_acls = {};
  std::optional<GroupMark> mark = {};  // if it still applies

  // Those for which it has offsets or assignments.
  [[nodiscard]] std::set<std::string> topics() const;
  // The sum over the partitions; kUnknown if that of one with a committed offset is, or is hidden.
  [[nodiscard]] std::int64_t lag() const;
  // The maximum of the ages that are known.
  [[nodiscard]] std::int64_t lag_ms() const;
};

// The consumer group of a sink connector is this and the connector's name, unless its settings override that.
inline constexpr std::string_view kSinkGroupPrefix = "connect-";

struct ConnectorState {
  bool is_sink = false;
  bool has_failed = false;
  bool is_halted = false;        // paused or stopped
  bool is_buffering = false;     // a healthy sink that holds records by design, or commits no offsets
  bool is_stall_proven = false;  // its worker has already seen it make no progress for long
  std::string blocked_by;        // empty if nothing is known to block it
  std::int64_t blocked_since_ms = 0;
  std::string warning;
  std::int64_t lag_ms = kUnknown;           // of the records that its tasks have not taken yet
  std::int64_t last_failure_ms = kUnknown;  // of a task
  std::int64_t last_skip_ms = kUnknown;     // of a record, with or without a dead letter
  std::vector<std::string> topics = {};     // that it has used, according to its worker
  std::int64_t topics_read_ms = 0;
};

enum class ServerKind : std::uint8_t { kRegistry, kConnect, kMirror, kBackup };
enum class ServerStatus : std::uint8_t { kUp, kDown, kFailing, kPaused, kBehind, kStandby, kUnknownStatus };

// One configured URL.
struct ServerState {
  ServerKind kind = ServerKind::kRegistry;
  std::string url;
  ServerStatus status = ServerStatus::kUp;
  std::string error = {};          // why it is down
  std::int64_t age_ms = kUnknown;  // a mirror's lag, or the age of a backup's last consistent restore point
};

// A part of the snapshot that is missing.
struct Gap {
  std::string part;  // web/openapi.yaml lists them
  std::int32_t broker = -1;
  std::string message;
  protocol::ErrorCode code = protocol::ErrorCode::kNone;  // of the Kafka request that failed, if one did
  std::vector<std::string> names = {};                    // all that add_named_gap() was given

  // The principal lacks a right; nothing is wrong with the cluster.
  [[nodiscard]] bool is_denied() const;
};

using security::AclOperation;
// `operations` has one bit for each.
[[nodiscard]] bool includes(std::int32_t operations, AclOperation operation);

struct Snapshot {
  std::int64_t time_ms = 0;
  std::string cluster_id;
  std::optional<std::int32_t> cluster_operations;  // the ACL operations allowed on the cluster
  std::map<std::int32_t, BrokerState> brokers;
  std::optional<QuorumState> quorum;
  std::map<std::string, TopicState, std::less<>> topics;
  std::map<std::string, GroupState, std::less<>> groups;
  GroupMarks marks;
  std::vector<TopicPartition> hanging_transactions;
  std::map<std::string, ConnectorState, std::less<>> connectors;
  std::set<std::string, std::less<>> unlisted_topics;  // in log directories but not in the metadata; never shown
  std::vector<Gap> gaps;
  std::vector<ServerState> servers;
  client::ClientListing listing;

  [[nodiscard]] const PartitionState* partition(std::string_view topic, std::int32_t index) const;
  [[nodiscard]] const PartitionState* partition(const TopicPartition& id) const;
  [[nodiscard]] PartitionState* partition(std::string_view topic, std::int32_t index);
  [[nodiscard]] bool allows(AclOperation operation) const;
  // The broker would audit each denied request as an act of the user, so the monitor sends none that it can foresee.
  [[nodiscard]] bool denies(AclOperation operation) const { return cluster_operations && !allows(operation); }
  [[nodiscard]] std::vector<std::int32_t> live_brokers() const;
  // One gap is kept for each part and broker.
  void add_gap(std::string part, std::int32_t broker, std::string message);
  void add_gap(std::string part, std::int32_t broker, const client::KafkaError& error);
  // `code` is one for which Gap::is_denied() holds.
  void add_denial(std::string part, protocol::ErrorCode code);
  // Its message lists the first few of `names`. Does nothing if there are none.
  void add_named_gap(std::string part, std::vector<std::string> names);
  [[nodiscard]] bool is_complete(std::string_view part) const;
};

// Fails with the reason why the group is not listed.
[[nodiscard]] client::Answer<GroupState> find_group(const Snapshot& snapshot, const std::string& id);

// What a broker holds of a topic, or of the cluster.
struct BrokerShare {
  std::int64_t replicas = 0;
  std::int64_t leaders = 0;
  std::int64_t bytes = 0;
  // It has more than the rounded-up average of the brokers that hold any replica.
  bool is_skewed = false;
  bool is_leader_skewed = false;
};

// A sum is kUnknown if one of its terms is.
struct TopicSummary {
  std::int64_t replication_factor = 0;  // the lowest of its partitions
  std::int64_t records = 0;             // end minus start offsets: an upper bound with compaction or transactions
  std::int64_t end_offsets = 0;
  std::int64_t leader_bytes = 0;
  std::int64_t remote_bytes = 0;  // these three are 0 unless it is tiered
  std::int64_t upload_lag_bytes = 0;
  std::int64_t tiering_problems = 0;  // partitions that are known to have one
  std::int64_t offline = 0;
  std::int64_t under_replicated = 0;
  std::int64_t under_min_isr = 0;
  std::int64_t preferred_leaders = 0;
  std::map<std::int32_t, BrokerShare> brokers;
};
[[nodiscard]] TopicSummary summarize(const TopicState& topic);

// Over the tiered topics.
struct TieringSummary {
  std::int64_t topics = 0;
  std::int64_t remote_bytes = 0;
  std::int64_t upload_lag_bytes = 0;
};
[[nodiscard]] TieringSummary summarize_tiering(const Snapshot& snapshot);

// Offsets from a peer may be as large as they like.
[[nodiscard]] std::int64_t saturating_sum(std::int64_t a, std::int64_t b);

// The view of a user with limited rights: no other topics, groups and connectors, and no text that could name them.
[[nodiscard]] Snapshot visible_snapshot(Snapshot snapshot, const security::Rights& rights);

}  // namespace dohle::console
