#include <connect/plugins.h>

#include <map>

#include <base/trim.h>

#include "api/joined_keys.h"
#include "connectors/datagen/datagen_source.h"
#include "connectors/debezium/postgres/postgres_source.h"
#include "connectors/elasticsearch/elasticsearch_sink.h"
#include "connectors/file/file_connectors.h"
#include "connectors/jdbc/jdbc_connectors.h"
#include "connectors/mirror/mirror_connectors.h"
#include "connectors/mysql/mysql_source.h"
#include "connectors/program/program_connectors.h"
#include "connectors/s3/s3_sink.h"

namespace dohle::connect {

ConfigKeys task_keys() {
  using enum KeyType;
  return {
      {.name = "connector.runtime",
       .otherwise = "auto",
       .about = "java: the class comes from a jar of plugin.path, even if one of that name is built in.",
       .allowed = {"auto", "java"}},
      {.name = "task.restart.max",
       .type = kInt,
       .otherwise = "10",
       .about = "How often in a row a task that failed restarts automatically, with exponential backoff. A Java "
                "task restarts after its own exception only if this is set.",
       .min = 0},
      {.name = "task.restart.delay.max.ms",
       .type = kLong,
       .otherwise = "60000",
       .about = "The maximum restart delay; it starts at one second and doubles.",
       .min = 1},
      {.name = "task.stall.timeout.ms",
       .type = kInt,
       .otherwise = "30000",
       .about = "How long a task may have work and make no progress before its health is STALLED.",
       .min = 1},
  };
}

namespace {

using enum KeyType;

// Of all connectors; a connector.client.config.override, converter settings and topic.creation.* have prefixes.
ConfigKeys common_keys() {
  return {
      {.name = "name", .about = "The connector's name."},
      {.name = "connector.class", .about = "The class of the connector, or the last part of its name."},
      {.name = "tasks.max", .type = kInt, .otherwise = "1", .about = "The maximum number of tasks.", .min = 1},
      {.name = "key.converter",
       .type = kClass,
       .otherwise = "",
       .about = "The converter for keys; by default the worker's."},
      {.name = "value.converter",
       .type = kClass,
       .otherwise = "",
       .about = "The converter for values; by default the worker's."},
      {.name = "errors.tolerance",
       .otherwise = "none",
       .about = "Whether a record that cannot be converted or delivered fails the task, or is skipped.",
       .allowed = {"none", "all"}},
      {.name = "errors.log.enable",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether such records are logged."},
      {.name = "errors.log.include.messages",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether the log message includes topic, partition and offset."},
      {.name = "errors.deadletterqueue.topic.name",
       .otherwise = "",
       .about = "The dead letter queue topic for records that cannot be converted or delivered; needs "
                "errors.tolerance=all."},
      {.name = "errors.deadletterqueue.topic.replication.factor",
       .type = kInt,
       .otherwise = "3",
       .about = "The replication factor of that topic, if it is created.",
       .min = -1},
      {.name = "errors.deadletterqueue.context.headers.enable",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether headers say where such a record comes from and what was wrong."},
      {.name = "errors.retry.timeout",
       .type = kLong,
       .otherwise = "0",
       .about = "How long a task waits for an unavailable system before it fails, in ms; 0 and -1: no limit.",
       .min = -1},
      {.name = "errors.retry.delay.max.ms",
       .type = kLong,
       .otherwise = "10000",
       .about = "The maximum delay between retries.",
       .min = 1},
      {.name = "header.converter",
       .type = kClass,
       .otherwise = "",
       .about = "The converter for headers; by default the worker's, or self-describing text."},
      {.name = "transforms",
       .type = kList,
       .otherwise = "",
       .about = "Names of transforms, in their order; transforms.NAME.type is the class of one."},
      {.name = "predicates",
       .type = kList,
       .otherwise = "",
       .about = "Names of predicates, which select the records that a transform applies to."},
  };
}

ConfigKeys sink_keys() {
  return {
      {.name = "topics", .type = kList, .otherwise = "", .about = "The topics to read."},
      {.name = "topics.regex", .otherwise = "", .about =
          "Alternatively, a regular expression that matches whole topic names."},
  };
}

ConfigKeys source_keys() {
  return {
      {.name = "topic.creation.groups",
       .type = kList,
       .otherwise = "",
       .about = "Names of groups of topics, with topic.creation.NAME.include, .exclude, .partitions, "
                ".replication.factor, and settings of the topics."},
      {.name = "topic.creation.default.partitions",
       .type = kInt,
       .otherwise = "-1",
       .about = "For topics that the connector creates."},
      {.name = "exactly.once.support",
       .otherwise = "requested",
       .about = "required: the connector is rejected by workers without exactly.once.source.support=enabled.",
       .allowed = {"requested", "required"}},
      {.name = "transaction.boundary",
       .otherwise = "poll",
       .about = "With exactly-once support, a transaction holds the records of one poll.",
       .allowed = {"poll", "interval", "connector"}},
      {.name = "topic.creation.default.replication.factor",
       .type = kInt,
       .otherwise = "-1",
       .about = "For topics that the connector creates. If unset, the broker creates them."},
  };
}

}  // namespace

const std::vector<Plugin>& plugins() {
  static const std::vector<Plugin> kPlugins{datagen_source(),
                                            elasticsearch_sink(),
                                            opensearch_sink(),
                                            older_opensearch_sink(),
                                            jdbc_sink(),
                                            debezium_jdbc_sink(),
                                            jdbc_source(),
                                            debezium_postgres_source(),
                                            debezium_mysql_source(),
                                            debezium_mariadb_source(),
                                            file_sink(),
                                            file_source(),
                                            mirror_checkpoint(),
                                            mirror_heartbeat(),
                                            mirror_source(),
                                            program_sink(),
                                            program_source(),
                                            s3_sink()};
  return kPlugins;
}

const Plugin* find_plugin(std::string_view class_name) {
  class_name = trimmed(class_name);
  if (const Plugin* plugin = find_class(plugins(), class_name)) return plugin;
  // As in Kafka, "FileStreamSource" is an alias too.
  return class_name.contains('.') ? nullptr : find_class(plugins(), std::string(class_name) + "Connector");
}

const ConfigKeys& all_keys(const Plugin& plugin) {
  static const std::map<std::string_view, ConfigKeys> kKeys = [] {
    std::map<std::string_view, ConfigKeys> out;
    for (const Plugin& one : plugins()) {
      out[one.class_name] =
          joined_keys({common_keys(), task_keys(), one.is_source ? source_keys() : sink_keys(), one.keys()});
    }
    return out;
  }();
  return kKeys.at(plugin.class_name);
}

}  // namespace dohle::connect
