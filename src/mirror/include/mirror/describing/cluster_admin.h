// Reads and writes a cluster's topics, settings, groups, ACLs, quotas and SCRAM users through the admin client.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <base/properties.h>
#include <base/topic_name.h>
#include <client/admin.h>
#include <protocol/admin_requests.h>
#include <security/acl.h>

namespace dohle::mirror {

// The brokers' own topics, which are never copied.
[[nodiscard]] constexpr bool is_broker_topic(std::string_view name) {
  return is_internal_topic(name) || name == kClusterMetadataTopic || name == "__remote_log_metadata";
}

// According to the metadata that `admin` has; 0 for an unknown topic.
[[nodiscard]] inline std::int32_t partition_count(client::Admin& admin, std::string_view name) {
  const client::TopicInfo* topic = admin.cluster().metadata().topic(name);
  return topic == nullptr ? 0 : static_cast<std::int32_t>(topic->partitions.size());
}

using ConfigResource = protocol::ConfigScope;
// kOwn: set on the topic or group. kCluster: a dynamic broker setting. kFile: a broker's properties file.
enum class SettingOrigin : std::uint8_t { kOwn, kCluster, kFile, kDefault };

// The value of a broker's setting that is set, and that the broker does not return. Kafka hides those of its
// authorizer.
inline constexpr std::string_view kHiddenValue = "a hidden value";

// Those of a topic or group are without read-only settings.
struct EffectiveSettings {
  PropertyMap values;  // as the brokers apply them
  std::map<std::string, SettingOrigin, std::less<>> origins = {};

  [[nodiscard]] bool is_from(std::string_view key, SettingOrigin origin) const {
    const auto found = origins.find(key);
    return found != origins.end() && found->second == origin;
  }
};
using SettingsByName = std::map<std::string, EffectiveSettings, std::less<>>;
using SettingChanges = std::map<std::string, std::optional<std::string>>;  // no value: delete the setting

// Leaves out unknown topics, and all groups before Kafka 4.0. Asks any broker, unless one is given. With `keys`, it
// returns only those settings, even if they are read-only.
[[nodiscard]] runtime::Task<client::Answer<SettingsByName>> describe_exact_settings(
    client::Admin& admin, ConfigResource resource, std::vector<std::string> names,
    std::optional<std::int32_t> broker = {}, std::vector<Text> keys = {});
// The same, for a copy to another cluster: a segment.bytes that only Kafka 3 accepts is raised to 1 MiB.
[[nodiscard]] runtime::Task<client::Answer<SettingsByName>> describe_settings(client::Admin& admin,
                                                                              ConfigResource resource,
                                                                              std::vector<std::string> names,
                                                                              std::optional<std::int32_t> broker = {},
                                                                              std::vector<Text> keys = {});
// By the name of the topic or group. One that fails does not stop the others; the first is the error.
[[nodiscard]] runtime::Task<client::Answer<>> alter_settings(client::Admin& admin, ConfigResource resource,
                                                             std::map<std::string, SettingChanges> changes);

struct NewTopic {
  std::string name;
  std::int32_t partitions = 1;
  std::int32_t replicas = -1;  // -1: the cluster's default
  PropertyMap settings = {};
};
// What a topic has, or would have. Before Kafka 2.4, or without DescribeConfigs on the topic, it is not known.
struct CreatedTopic {
  std::int32_t replicas = -1;
  EffectiveSettings settings = {};
};
// A controller writes at most 10,000 metadata records for a request: one for each topic, partition and setting.
inline constexpr std::int32_t kMaxPartitionsPerRequest = 9'000;
// Creates at most kMaxPartitionsPerRequest partitions. The caller adds the others.
[[nodiscard]] runtime::Task<client::Answer<CreatedTopic>> create_topic(client::Admin& admin, NewTopic topic,
                                                                       bool validate_only = false);
// Grows a topic that has at least `present` partitions to at least `wanted`, in as many requests as that takes.
[[nodiscard]] runtime::Task<client::Answer<>> add_partitions(client::Admin& admin, std::string topic,
                                                             std::int64_t present, std::int64_t wanted);

// The fewest replicas that a partition of each topic has, without those that a running reassignment adds or removes.
// `admin` has the metadata of these topics. Needs Describe on the cluster if a partition has several replicas.
using ReplicationFactors = std::map<std::string, std::int32_t>;
[[nodiscard]] runtime::Task<client::Answer<ReplicationFactors>> describe_replication_factors(
    client::Admin& admin, std::vector<std::string> topics);
// In bytes, on the leaders' disks. Partitions whose leaders do not list them are left out.
[[nodiscard]] runtime::Task<std::map<TopicPartition, std::int64_t>> describe_partition_sizes(client::Admin& admin);

struct ListedGroup {
  bool is_share_group = false;
  bool has_members = false;  // also if the broker does not return states
};
struct GroupList {
  std::map<std::string, ListedGroup> groups;
  std::map<std::int32_t, client::KafkaError> errors;  // of the brokers whose groups are missing
};
[[nodiscard]] runtime::Task<GroupList> list_groups(client::Admin& admin);

// The committed offsets of a consumer group, or the start offsets of a share group; one that does not exist has none.
using ListedGroupOffsets = client::Answer<client::PerPartition<client::CommittedOffset>>;
[[nodiscard]] runtime::Task<ListedGroupOffsets> list_group_offsets(client::Admin& admin, std::string group,
                                                                   bool is_share_group, bool require_stable = false);
// The partitions that have an offset, or the first error.
[[nodiscard]] client::Answer<client::Offsets> offsets_in(const ListedGroupOffsets& listed);
// For a group without members. The error is that of the group, or of the first partition that fails.
[[nodiscard]] runtime::Task<client::Answer<>> alter_group_offsets(client::Admin& admin, std::string group,
                                                                  bool is_share_group, client::Offsets offsets);

// Fails with kSecurityDisabled if the cluster has no authorizer.
[[nodiscard]] runtime::Task<client::Answer<std::set<security::Acl>>> list_acls(client::Admin& admin);
[[nodiscard]] runtime::Task<client::Answer<>> create_acls(client::Admin& admin, std::set<security::Acl> acls);
// Succeeds for those that do not exist.
[[nodiscard]] runtime::Task<client::Answer<>> delete_acls(client::Admin& admin, std::set<security::Acl> acls);

using QuotaEntity = std::map<std::string, std::optional<std::string>>;  // names by entity type; no name: the default
using Quotas = std::map<std::pair<QuotaEntity, std::string>, double>;   // by entity and key
[[nodiscard]] runtime::Task<client::Answer<Quotas>> list_quotas(client::Admin& admin);
[[nodiscard]] runtime::Task<client::Answer<>> set_quotas(client::Admin& admin, Quotas quotas);

using ScramUsers = std::set<std::pair<std::string, std::string>>;  // each name with a mechanism, such as SCRAM-SHA-256
[[nodiscard]] runtime::Task<client::Answer<ScramUsers>> list_scram_users(client::Admin& admin);

}  // namespace dohle::mirror
