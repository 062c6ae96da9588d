// Admin: looks after topics, groups, records and settings.
//
//   auto admin = dohle::Admin::open({{"bootstrap.servers", "localhost:9092"}});
//   auto created = admin->create_topic({.name = "orders", .partitions = 3}).get();
//
// Threads: as a Producer's. Each call is tried again while that may help, for at most default.api.timeout.ms; several
// may be under way at once.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <dohle/future.h>
#include <dohle/loop.h>
#include <dohle/record.h>
#include <dohle/result.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1 {

namespace detail {
class AdminCore;
}

struct NewTopic {
  std::string name = {};
  std::int32_t partitions = -1;          // -1: the broker's num.partitions
  std::int16_t replication_factor = -1;  // -1: the broker's default.replication.factor
  std::map<std::string, std::string> configs = {};
  std::map<std::int32_t, std::vector<std::int32_t>> assignments = {};  // replicas by partition, instead of both numbers
};

struct TopicDescription {
  std::string name;
  std::string id;  // as Kafka's tools print it
  bool is_internal = false;
  std::vector<PartitionInfo> partitions;
};

struct Node {
  std::int32_t id = -1;
  std::string host;
  std::uint16_t port = 0;
  std::optional<std::string> rack;
};
struct ClusterDescription {
  std::string cluster_id;
  std::int32_t controller = -1;
  std::vector<Node> nodes;
};

// What settings belong to.
enum class ResourceType : std::int8_t { kTopic = 2, kBroker = 4, kBrokerLogger = 8, kClientMetrics = 16, kGroup = 32 };
struct Resource {
  ResourceType type = ResourceType::kTopic;
  std::string name = {};  // for a broker its id; empty: the default of all brokers
};
struct ConfigEntry {
  std::optional<std::string> value;  // absent: secret, or not set
  bool is_default = false;
  bool is_read_only = false;
  bool is_sensitive = false;
};

struct GroupListing {
  std::string group_id;
  std::string type;           // "classic", "consumer" ...
  std::string protocol_type;  // "consumer", "connect" ...
  std::string state;
};
struct MemberDescription {
  std::string member_id;
  std::optional<std::string> group_instance_id;
  std::string client_id;
  std::string host;
  std::vector<TopicPartition> assignment;  // of consumers
};
struct GroupDescription {
  std::string group_id;
  std::string state;
  std::string protocol_type;
  std::string assignor;
  std::vector<MemberDescription> members;
};

// The progress of a share group in a partition.
struct SharePartitionOffset {
  std::int64_t start_offset = -1;  // the group has finished all records below it; -1: it has not read the partition yet
  std::int32_t leader_epoch = -1;  // of the partition, as the share coordinator last stored it
  std::int64_t lag = -1;  // records that it has not finished; -1: unknown
};

// What goes on with a partition whose replicas are being changed.
struct Reassignment {
  std::vector<std::int32_t> replicas;  // all, those that come and those that go included
  std::vector<std::int32_t> adding;
  std::vector<std::int32_t> removing;
};
enum class Election : std::int8_t {
  kPreferred = 0,  // the first of a partition's replicas leads
  kUnclean = 1,    // any that is alive may lead, though records may be lost
};

// A directory of log.dirs, and the size of each partition's log in it.
struct LogDirectory {
  std::string path;
  std::optional<Error> error;  // when it is offline
  std::int64_t total_bytes = -1;
  std::int64_t usable_bytes = -1;
  std::map<TopicPartition, std::int64_t> partitions;
};

// The quorum of the controllers.
struct QuorumReplica {
  std::int32_t node = -1;
  std::int64_t log_end_offset = -1;
  std::int64_t last_caught_up_ms = -1;  // since 1970
};
struct QuorumDescription {
  std::int32_t leader = -1;
  std::int32_t leader_epoch = -1;
  std::int64_t high_watermark = -1;
  std::vector<QuorumReplica> voters;
  std::vector<QuorumReplica> observers;
};

// Access control, with Kafka's numbers. kAny and kMatch are for filters only.
enum class AclResource : std::int8_t {
  kAny = 1,
  kTopic = 2,
  kGroup = 3,
  kCluster = 4,
  kTransactionalId = 5,
  kDelegationToken = 6,
  kUser = 7,
};
// kLiteral is a whole name, and kPrefixed covers all names that start with it.
enum class AclPattern : std::int8_t { kAny = 1, kMatch = 2, kLiteral = 3, kPrefixed = 4 };
enum class AclOperation : std::int8_t {
  kAny = 1,
  kAll = 2,
  kRead = 3,
  kWrite = 4,
  kCreate = 5,
  kDelete = 6,
  kAlter = 7,
  kDescribe = 8,
  kClusterAction = 9,
  kDescribeConfigs = 10,
  kAlterConfigs = 11,
  kIdempotentWrite = 12,
  kCreateTokens = 13,
  kDescribeTokens = 14,
  kTwoPhaseCommit = 15,
};
enum class AclPermission : std::int8_t { kAny = 1, kDeny = 2, kAllow = 3 };
// Allows or denies one operation on a resource, for a principal that connects from a host. kDeny overrides kAllow.
struct Acl {
  AclResource resource = AclResource::kTopic;
  std::string name = {};  // "*": all of the type; the cluster's name is "kafka-cluster"
  AclPattern pattern = AclPattern::kLiteral;
  std::string principal = {};                   // "User:name", or "User:*"
  std::string host = "*";                       // or an address, or a CIDR block
  AclOperation operation = AclOperation::kAny;  // must be set
  AclPermission permission = AclPermission::kAllow;
  friend auto operator<=>(const Acl&, const Acl&) = default;
};
// The default of each member matches everything. With kMatch, `name` selects all ACLs that apply to that resource.
struct AclFilter {
  AclResource resource = AclResource::kAny;
  std::optional<std::string> name = {};
  AclPattern pattern = AclPattern::kAny;
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  AclOperation operation = AclOperation::kAny;
  AclPermission permission = AclPermission::kAny;
};

// Which offset of a partition: one of these, or the first at a time in ms since 1970.
inline constexpr std::int64_t kLatestOffset = -1;
inline constexpr std::int64_t kEarliestOffset = -2;

class Admin {
 public:
  // Connects when it is first needed. `loop` outlives the admin; none: a thread of its own.
  [[nodiscard]] static Result<Admin> open(const Settings& settings, Loop* loop = nullptr);
  ~Admin();
  Admin(Admin&&) noexcept;
  Admin& operator=(Admin&&) noexcept;

  Future<> create_topic(NewTopic topic);
  Future<> delete_topic(std::string name);
  // Adds partitions, up to `count` in all.
  Future<> create_partitions(std::string topic, std::int32_t count);
  [[nodiscard]] Future<std::vector<std::string>> list_topics(bool with_internal = false);
  [[nodiscard]] Future<TopicDescription> describe_topic(std::string name);
  [[nodiscard]] Future<ClusterDescription> describe_cluster();

  [[nodiscard]] Future<std::map<std::string, ConfigEntry>> describe_configs(Resource resource);
  // Sets these, or takes them back to their default where there is no value; others stay.
  Future<> alter_configs(Resource resource, std::map<std::string, std::optional<std::string>> changes);

  [[nodiscard]] Future<std::vector<GroupListing>> list_groups();
  [[nodiscard]] Future<GroupDescription> describe_group(std::string group);
  Future<> delete_group(std::string group);
  // All that are committed.
  [[nodiscard]] Future<Offsets> list_group_offsets(std::string group);
  // For a group without members.
  Future<Each<TopicPartition>> alter_group_offsets(std::string group, Offsets offsets);
  Future<Each<TopicPartition>> delete_group_offsets(std::string group, std::vector<TopicPartition> partitions);

  // Share groups (KIP-932). The calls that change a group fail with kNonEmptyGroup while it has members.

  // The state, assignor and members of the group, sorted by member id. Fails with kGroupIdNotFound if it does not exist
  // or has another type.
  [[nodiscard]] Future<GroupDescription> describe_share_group(std::string group);
  // Deletes the group and its state. Fails with kGroupIdNotFound for a group of another type.
  Future<> delete_share_group(std::string group);
  // The progress in each partition for which the group has state, without the topics that the caller may not describe.
  // An entry is an error if the end offset of its partition could not be read.
  [[nodiscard]] Future<Each<TopicPartition, SharePartitionOffset>> list_share_group_offsets(std::string group);
  // Sets start offsets, and discards the delivery state of these partitions. Creates the group if necessary. The
  // offsets are not checked against the log. The entry of an unknown partition is kUnknownTopicOrPartition.
  Future<Each<TopicPartition>> alter_share_group_offsets(std::string group,
                                                         std::map<TopicPartition, std::int64_t> start_offsets);
  // Deletes the group's state for these topics, which it then reads from its share.auto.offset.reset. The entry of a
  // topic without state is kUnknownTopicOrPartition; a group that has never had state returns no entries. Fails with
  // kGroupIdNotFound unless the share group exists.
  Future<Each<std::string>> delete_share_group_offsets(std::string group, std::vector<std::string> topics);

  [[nodiscard]] Future<Each<TopicPartition, std::int64_t>> list_offsets(std::map<TopicPartition, std::int64_t> which);
  // Deletes what lies before these offsets; each then tells where its partition begins.
  Future<Each<TopicPartition, std::int64_t>> delete_records(std::map<TopicPartition, std::int64_t> before);

  // Puts static members out of a group before their session ends, by group.instance.id.
  Future<Each<std::string>> remove_group_members(std::string group, std::vector<std::string> instance_ids);

  // Has these partitions led by another replica; none named: all that are not led as they should be.
  Future<Each<TopicPartition>> elect_leaders(Election election, std::vector<TopicPartition> partitions = {});
  // Gives each partition these replicas, the preferred leader first; without any, cancels what goes on.
  Future<Each<TopicPartition>> alter_reassignments(
      std::map<TopicPartition, std::optional<std::vector<std::int32_t>>> replicas);
  [[nodiscard]] Future<std::map<TopicPartition, Reassignment>> list_reassignments();
  [[nodiscard]] Future<std::vector<LogDirectory>> describe_log_dirs(std::int32_t broker);
  [[nodiscard]] Future<QuorumDescription> describe_quorum();

  // The ACL calls need Alter on the cluster, or Describe for describe_acls(). A cluster without an authorizer responds
  // with kSecurityDisabled. Brokers apply a change asynchronously, so the next call may not see it yet.

  // Each ACL succeeds or fails alone, so check every entry. Creating one that exists succeeds. The entry of an invalid
  // one, such as one with kAny, is kInvalidRequest.
  Future<Each<Acl>> create_acls(std::vector<Acl> acls);
  // The ACLs that match `filter`, sorted.
  [[nodiscard]] Future<std::vector<Acl>> describe_acls(AclFilter filter = {});
  // Deletes the ACLs that match `filter`, and returns them, sorted. No match is not an error. A default AclFilter
  // matches every ACL of the cluster.
  Future<std::vector<Acl>> delete_acls(AclFilter filter);

  Future<> close();

 private:
  explicit Admin(std::shared_ptr<detail::AdminCore> core);
  std::shared_ptr<detail::AdminCore> core_;
};

}  // namespace dohle::DOHLE_V1
