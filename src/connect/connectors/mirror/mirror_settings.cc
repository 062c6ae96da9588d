#include "connectors/mirror/mirror_settings.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>

#include <base/property_lists.h>
#include <client/client_config.h>
#include <fmt/format.h>
#include <runtime/duration.h>

#include "api/joined_keys.h"
#include "connectors/mirror/replication_policy.h"

namespace dohle::connect::mm2 {
namespace {

using enum KeyType;

ConfigKey flag_row(std::string_view name, bool default_value, std::string_view about) {
  return {.name = name, .type = kBoolean, .otherwise = default_value ? "true" : "false", .about = about};
}

ConfigKey replicas_row(std::string_view name, std::string_view default_value, std::string_view about) {
  return {.name = name, .type = kInt, .otherwise = default_value, .about = about, .min = -1};
}

ConfigKey fixed_class_row(std::string_view name, std::string_view class_name) {
  return {name, kClass, class_name, "Only the default is supported.", {class_name}};
}

ConfigKeys policy_keys() {
  return {
      flag_row("enabled", true, "Whether the flow copies topics and groups."),
      {.name = "source.cluster.alias", .otherwise = "source", .about = "The name of the cluster that is read."},
      {.name = "target.cluster.alias", .otherwise = "target", .about = "The name of the cluster that is written."},
      {.name = "topics", .type = kList, .otherwise = ".*", .about = "Topics to copy: names or regular expressions."},
      {.name = "topics.exclude",
       .type = kList,
       .otherwise = "mm2.*\\.internal,.*\\.replica,__.*",
       .about = "Topics not to copy."},
      {.name = "groups", .type = kList, .otherwise = ".*", .about = "Consumer groups whose offsets are translated."},
      {.name = "groups.exclude",
       .type = kList,
       .otherwise = "console-consumer-.*,connect-.*,__.*",
       .about = "Consumer groups to leave out."},
      {.name = "config.properties.exclude",
       .type = kList,
       // A copy with the source's limit on old timestamps would reject the older records. One with schema validation
       // would look for its schemas under another subject.
       .otherwise = "follower.replication.throttled.replicas,leader.replication.throttled.replicas,"
                    "message.timestamp.difference.max.ms,message.timestamp.before.max.ms,"
                    "message.timestamp.type,unclean.leader.election.enable,"
                    "min.insync.replicas,confluent.key.*,confluent.value.*,schema.validation.*",
       .about = "Topic settings not to copy."},
      {.name = "use.defaults.from",
       .otherwise = "target",
       .about = "Whose default a setting has on the target if the source topic does not set it.",
       .allowed = {"source", "target"}},
      {.name = "replication.policy.class",
       .type = kClass,
       .otherwise = "org.apache.kafka.connect.mirror.DefaultReplicationPolicy",
       .about = "Whether copies are named after their source cluster, or keep their names.",
       .allowed = {"org.apache.kafka.connect.mirror.DefaultReplicationPolicy",
                   "org.apache.kafka.connect.mirror.IdentityReplicationPolicy"}},
      {.name = "replication.policy.separator",
       .otherwise = ".",
       .about = "Between the name of a cluster and that of a topic."},
      flag_row("replication.policy.internal.topic.separator.enabled", true,
               "Whether MirrorMaker's own topics use that separator too."),
      fixed_class_row("topic.filter.class", "org.apache.kafka.connect.mirror.DefaultTopicFilter"),
      fixed_class_row("group.filter.class", "org.apache.kafka.connect.mirror.DefaultGroupFilter"),
      fixed_class_row("config.property.filter.class", "org.apache.kafka.connect.mirror.DefaultConfigPropertyFilter"),
  };
}

ConfigKeys topic_keys() {
  return {
      flag_row("heartbeats.replication.enabled", true,
               "Whether heartbeats are copied even if `topics` does not match them."),
      flag_row("heartbeats.rename.enabled", true,
               "Whether IdentityReplicationPolicy adds the source's alias to names that end with `heartbeats`."),
      flag_row("duplicate.check.enabled", false,
               "Whether it leaves out topics whose records would be copied back to where they came from."),
      flag_row("keep.source.retention.enabled", true,
               "Whether a copy's retention and cleanup policy are changed if it would keep less than its source."),
      flag_row("migration.enabled", false,
               "Whether copies get the effective settings, replicas, ACLs and quotas, as with `dohle mirror`."),
      flag_row("log.active.topics.enabled", false,
               "Whether it logs the topics in which records are arriving, when they change."),
      replicas_row("replication.factor", "2", "Of copies; -1 is the target's default."),
      replicas_row("offset-syncs.topic.replication.factor", "3", "Of the offset syncs topic."),
      replicas_row("checkpoints.topic.replication.factor", "3", "Of the checkpoints topic."),
      replicas_row("heartbeats.topic.replication.factor", "3", "Of the heartbeats topic."),
      {.name = "offset-syncs.topic.location",
       .otherwise = "source",
       .about = "The cluster that holds the offset syncs topic.",
       .allowed = {"source", "target"}},
      flag_row("emit.offset-syncs.enabled", true, "Whether offset syncs are written. Checkpoints need them."),
      {.name = "offset.lag.max",
       .type = kLong,
       .otherwise = "100",
       .about = "After so many records a sync is written at once; otherwise within a second.",
       .min = 0},
      flag_row("batch.forwarding.enabled", false,
               "Whether the task writes whole batches to the target cluster itself, without the worker's converters."),
      flag_row("offsets.preserved", false,
               "Whether every record keeps its offset. The target must be Dohle, and copies are read-only there."),
      flag_row("failback.enabled", false,
               "With offsets.preserved: whether a topic becomes a mirror of the one that was promoted from it."),
  };
}

ConfigKeys schedule_keys() {
  return {
      flag_row("refresh.topics.enabled", true, "Whether it looks for new topics and partitions."),
      {.name = "refresh.topics.interval.seconds", .type = kLong, .otherwise = "10", .about = "How often."},
      flag_row("refresh.groups.enabled", true, "Whether it looks for new groups."),
      {.name = "refresh.groups.interval.seconds", .type = kLong, .otherwise = "10", .about = "How often."},
      flag_row("sync.topic.configs.enabled", true, "Whether it copies topic settings."),
      {.name = "sync.topic.configs.interval.seconds", .type = kLong, .otherwise = "60", .about = "How often."},
      flag_row("sync.topic.acls.enabled", true, "Whether it copies ACLs."),
      {.name = "sync.topic.acls.interval.seconds", .type = kLong, .otherwise = "60", .about = "How often."},
      flag_row("sync.group.offsets.enabled", false,
               "Whether it commits translated offsets for groups without members on the target."),
      {.name = "sync.group.offsets.interval.seconds", .type = kLong, .otherwise = "60", .about = "How often."},
      flag_row("emit.checkpoints.enabled", true, "Whether it writes checkpoints."),
      {.name = "emit.checkpoints.interval.seconds", .type = kLong, .otherwise = "60", .about = "How often."},
      flag_row("emit.heartbeats.enabled", true, "Whether it writes heartbeats."),
      {.name = "emit.heartbeats.interval.seconds", .type = kLong, .otherwise = "1", .about = "How often."},
  };
}

}  // namespace

const ConfigKeys& mirror_keys() {
  static const ConfigKeys kKeys = joined_keys({policy_keys(), topic_keys(), schedule_keys()});
  return kKeys;
}

bool is_mirror_key(std::string_view key) {
  constexpr std::array<std::string_view, 6> kPrefixes{"source.",   "target.", "consumer.",
                                                      "producer.", "admin.",  "config.providers"};
  return key.ends_with(".blacklist") ||
         std::ranges::any_of(kPrefixes, [key](std::string_view prefix) { return key.starts_with(prefix); });
}

ConfigErrors check_mirror(const Config& config) {
  ConfigErrors errors;
  if (const auto policy = ReplicationPolicy::parse(config); !policy) {
    errors.push_back({policy.error().setting, policy.error().message});
  }
  for (const std::string key : {"batch.forwarding.enabled", "offsets.preserved"}) {
    if (config.flag(key) && !config.list("transforms").empty()) errors.push_back({key, key + " excludes transforms"});
  }
  const bool keeps_names = config.text("replication.policy.class").ends_with("IdentityReplicationPolicy") &&
                           !config.flag("heartbeats.rename.enabled");
  for (const std::string key : {"offsets.preserved", "migration.enabled"}) {
    if (config.flag(key) && !keeps_names)
      errors.push_back({key, key + " needs IdentityReplicationPolicy and heartbeats.rename.enabled=false"});
  }
  // Heartbeats do not involve the source.
  for (const std::string_view side : {"source", "target"}) {
    if (side == "source" && config.text("connector.class").contains("Heartbeat")) continue;
    const std::string key = fmt::format("{}.cluster.bootstrap.servers", side);
    const std::string servers = client_properties(config, side, "admin")["bootstrap.servers"];
    if (servers.empty()) {
      errors.push_back({key, key + " is missing"});
    } else if (const auto parsed = client::parse_servers(servers); !parsed) {
      errors.push_back({key, key + ": " + parsed.error().message});
    }
  }
  return errors;
}

bool is_connection_setting(std::string_view key) {
  return key == "bootstrap.servers" || key.starts_with("security.") || key.starts_with("ssl.") ||
         key.starts_with("sasl.");
}

PropertyMap client_properties(const Config& config, std::string_view side, std::string_view kind) {
  PropertyMap properties = settings_under(config.all(), fmt::format("{}.{}.", side, kind));
  properties.merge(settings_under(config.all(), fmt::format("{}.", kind)));
  properties.merge(settings_under(config.all(), fmt::format("{}.cluster.", side)));
  properties.try_emplace("client.id", fmt::format("{}->{}|{}", config.text("source.cluster.alias"),
                                                  config.text("target.cluster.alias"), config.text("name")));
  return properties;
}

std::int64_t interval_ms(const Config& config, std::string_view name) {
  const std::int64_t seconds = config.number(fmt::format("{}.interval.seconds", name));
  if (!config.flag(fmt::format("{}.enabled", name)) || seconds < 0) return -1;
  return std::max<std::int64_t>(runtime::Duration(std::chrono::seconds(seconds)).ms(), 100);
}

}  // namespace dohle::connect::mm2
