#include "connectors/mysql/mysql_settings.h"

#include <utility>

#include <fmt/format.h>

#include "api/joined_keys.h"
#include "connectors/debezium/capture_filter.h"
#include "connectors/debezium/name_patterns.h"
#include "connectors/debezium/shared_settings.h"

namespace dohle::connect::debezium::mysql {
namespace {

ConfigKeys server_keys() {
  using enum KeyType;
  return {
      {.name = "database.port", .type = kInt, .otherwise = "3306", .about = "The server's port.", .min = 1},
      {.name = "database.user", .about = "Needs SELECT, RELOAD, REPLICATION SLAVE and REPLICATION CLIENT."},
      {.name = "database.server.id",
       .type = kLong,
       .about = "The connector's server_id, unique among the server's replicas.",
       .min = 1},
      {.name = "database.ssl.truststore", .otherwise = "", .about = "A PEM file with the trusted certificates."},
      {.name = "database.ssl.keystore", .otherwise = "", .about = "A PEM file with the client's certificate and key."},
      {.name = "database.ssl.keystore.password", .type = kPassword, .otherwise = "", .about = "The key's password."},
      {.name = "connect.timeout.ms", .type = kInt, .otherwise = "30000", .about = "For a new connection.", .min = 1},
      {.name = "connect.keep.alive.interval.ms",
       .type = kInt,
       .otherwise = "60000",
       .about = "After this much silence, the binlog connection is opened again.",
       .min = 1},
      {.name = "database.query.timeout.ms",
       .type = kInt,
       .otherwise = "600000",
       .about = "The longest silence of the server during a query; 0: no limit.",
       .min = 0},
      {.name = "snapshot.mode",
       .otherwise = "initial",
       .about = "When existing rows are read. recovery rebuilds a lost schema history from the current tables.",
       .allowed = {"initial", "initial_only", "when_needed", "always", "no_data", "schema_only", "never", "recovery",
                   "schema_only_recovery"}},
      {.name = "boolean.handling.mode",
       .otherwise = "",
       .about = "A BOOLEAN is always an INT16 with integer. With declared, it is a boolean if the binlog has its "
                "definition. If unset: integer, or declared for an offset of another implementation.",
       .allowed = {"integer", "declared"}},
      {.name = "zero.date.handling.mode",
       .otherwise = "fail",
       .about = "For 0000-00-00 in a NOT NULL column. With null, all such columns have optional fields.",
       .allowed = {"fail", "null", "epoch"}},
      {.name = "statement.ignore.list",
       .otherwise = "",
       .about = "Patterns of tables, views and functions that never reach a captured table when logged as statements."},
      {.name = "gtid.source.includes",
       .otherwise = "",
       .about = "Patterns of the server UUIDs, or MariaDB's domains, whose transactions are needed."},
      {.name = "gtid.source.excludes",
       .otherwise = "",
       .about = "Patterns of those whose transactions may be missing from the binlog."},
      {.name = "gtid.source.filter.dml.events",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether the rows of sources that those two settings leave out are skipped."},
      {.name = "binlog.buffer.size",
       .type = kInt,
       .otherwise = "0",
       .about = "Has no effect: rows that were rolled back are never sent.",
       .min = 0},
      {.name = "snapshot.locking.mode",
       .otherwise = "minimal",
       .about = "Whether writes are blocked while definitions are read, during the whole snapshot, or never.",
       .allowed = {"minimal", "extended", "none"}},
      {.name = "snapshot.lock.timeout.ms", .type = kLong, .otherwise = "10000", .about = "For that lock.", .min = 0},
  };
}

ConfigKeys history_keys() {
  using enum KeyType;
  return {
      {.name = "schema.history.internal",
       .otherwise = "io.debezium.storage.kafka.history.KafkaSchemaHistory",
       .about = "The schema history is always a Kafka topic.",
       .allowed = {"io.debezium.storage.kafka.history.KafkaSchemaHistory",
                   "io.debezium.relational.history.KafkaDatabaseHistory"}},
      {.name = "schema.history.internal.kafka.topic",
       .otherwise = "",
       .about = "Required. The topic for the tables' definitions, which is created if it is missing."},
      {.name = "schema.history.internal.kafka.bootstrap.servers", .otherwise = "", .about = "Required. Its brokers."},
      {.name = "schema.history.internal.store.only.captured.tables.ddl",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether a snapshot and the schema change topic leave out tables that are not captured."},
      {.name = "schema.history.internal.store.only.captured.databases.ddl",
       .type = kBoolean,
       .otherwise = "false",
       .about = "The same for databases."},
      {.name = "include.schema.changes",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether DDL statements go to the topic that is named topic.prefix."},
  };
}

ConfigKeys conversion_keys() {
  using enum KeyType;
  return {
      {.name = "database.include.list",
       .otherwise = "",
       .about = "Regular expressions for databases that are captured."},
      {.name = "database.exclude.list", .otherwise = "", .about = "Regular expressions for databases that are not."},
      {.name = "table.ignore.builtin", .type = kBoolean, .otherwise = "true", .about = "Leaves out mysql and sys."},
      {.name = "include.query",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether records have the statement that caused them, if the server logs it."},
      {.name = "time.precision.mode",
       .otherwise = "adaptive_time_microseconds",
       .about = "What dates and times become; connect keeps only milliseconds.",
       .allowed = {"adaptive_time_microseconds", "connect"}},
      {.name = "bigint.unsigned.handling.mode",
       .otherwise = "long",
       .about = "Whether BIGINT UNSIGNED becomes INT64 or a decimal.",
       .allowed = {"long", "precise"}},
      {.name = "enable.time.adjuster",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether the years 0 to 99 become 1970 to 2069."},
      failure_mode_key("event.converting.failure.handling.mode", "For a value that its schema cannot hold."),
      failure_mode_key("event.processing.failure.handling.mode", "For a change that the binlog does not have as rows."),
      failure_mode_key("inconsistent.schema.handling.mode", "For rows that do not match the schema history."),
  };
}

ConfigKeys binlog_keys(ConfigKey ssl_mode) {
  ssl_mode.name = "database.ssl.mode";
  ssl_mode.about =
      "Whether the connection is encrypted, and how the server's certificate is checked. If unset, "
      "a server needs TLS and a trusted certificate for its name, except on the loopback interface.";
  return joined_keys({shared_settings(), server_keys(), history_keys(), conversion_keys(), {std::move(ssl_mode)}});
}

}  // namespace

const ConfigKeys& mysql_keys() {
  static const ConfigKeys kKeys =
      binlog_keys({.otherwise = "", .allowed = {"disabled", "preferred", "required", "verify_ca", "verify_identity"}});
  return kKeys;
}

const ConfigKeys& mariadb_keys() {
  static const ConfigKeys kKeys =
      binlog_keys({.otherwise = "", .allowed = {"disable", "preferred", "trust", "verify-ca", "verify-full"}});
  return kKeys;
}

bool is_open_ended_binlog_key(std::string_view key) {
  return is_open_ended_key(key) || key.starts_with("schema.history.internal.producer.") ||
         key.starts_with("schema.history.internal.consumer.");
}

ConfigErrors check_binlog_settings(const ConfigKeys& keys, const Config& config) {
  ConfigErrors out = check_shared_settings(keys, config, "io.debezium.schema.DefaultTopicNamingStrategy");
  for (const char* key : {"schema.history.internal.kafka.topic", "schema.history.internal.kafka.bootstrap.servers"}) {
    if (config.text(key).empty()) out.push_back({key, fmt::format("{} is missing", key)});
  }
  if (!std::in_range<std::uint32_t>(config.number("database.server.id"))) {
    out.push_back({"database.server.id", "database.server.id must fit 32 bits"});
  }
  const auto filter = CaptureFilter::of(config, CaptureFilter::Container::kDatabase);
  if (!filter) out.push_back({"table.include.list", filter.error().message});
  const auto sources = NameFilter::of(config, "gtid.source.includes", "gtid.source.excludes");
  if (!sources) out.push_back({"gtid.source.includes", sources.error().message});
  const auto ignored = NamePatterns::parse(config.text("statement.ignore.list"));
  if (!ignored) out.push_back({"statement.ignore.list", ignored.error().message});
  return out;
}

}  // namespace dohle::connect::debezium::mysql
