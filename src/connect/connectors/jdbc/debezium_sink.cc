// Debezium's JDBC sink: its settings and records, translated for the other JDBC sink.
#include <memory>
#include <utility>

#include <base/property_lists.h>

#include "api/joined_keys.h"
#include "connectors/jdbc/database_session.h"
#include "connectors/jdbc/debezium_records.h"
#include "connectors/jdbc/jdbc_connectors.h"
#include "connectors/jdbc/sink_table.h"
#include "sql/url/jdbc_url.h"

namespace dohle::connect {
namespace {

constexpr std::string_view kHibernateConnection = "hibernate.connection.";

ConfigKeys naming_strategy_keys() {
  return {
      {.name = "collection.naming.strategy",
       .otherwise = "",
       .about = "Only the default is supported; use transforms.",
       .allowed = {"", "io.debezium.sink.naming.DefaultCollectionNamingStrategy"}},
      {.name = "table.naming.strategy",
       .otherwise = "",
       .about = "An older name of collection.naming.strategy.",
       .allowed = {"", "io.debezium.connector.jdbc.naming.DefaultTableNamingStrategy"}},
      {.name = "column.naming.strategy",
       .otherwise = "",
       .about = "Only the default is supported; use transforms.",
       .allowed = {"", "io.debezium.connector.jdbc.naming.DefaultColumnNamingStrategy",
                   "io.debezium.sink.naming.DefaultColumnNamingStrategy"}},
  };
}

const ConfigKeys& debezium_sink_keys() {
  using enum KeyType;
  static const ConfigKeys kOwn{
      {.name = "connection.url",
       .about = "The JDBC URL: jdbc:postgresql://HOST:PORT/DATABASE, jdbc:mariadb://..., jdbc:mysql://..., "
                "jdbc:oracle:thin:@... or jdbc:sqlserver://..."},
      {.name = "connection.username", .otherwise = "", .about = "The database user."},
      {.name = "connection.password", .type = kPassword, .otherwise = "", .about = "That user's password."},
      insert_mode_key(),
      unavailable_values_key(),
      {.name = "primary.key.mode",
       .otherwise = "none",
       .about = "Where the primary key comes from.",
       .allowed = {"none", "kafka", "record_key", "record_value", "record_header"}},
      {.name = "primary.key.fields", .type = kList, .otherwise = "", .about = "The fields of the key; if unset, all."},
      {.name = "delete.enabled",
       .type = kBoolean,
       .otherwise = "",
       .about = "Whether delete events and tombstones delete rows or are skipped. If unset, they delete if "
                "insert.mode is upsert or update, and otherwise fail."},
      {.name = "truncate.enabled",
       .type = kBoolean,
       .otherwise = "",
       .about = "Whether truncate events empty the table or are skipped. If unset, they are treated like deletes, and "
                "fail if the table could lose other rows."},
      {.name = "schema.evolution",
       .otherwise = "none",
       .about = "With basic, missing tables and columns are created.",
       .allowed = {"none", "basic"}},
      {.name = "collection.name.format",
       .otherwise = "${topic}",
       .about = "The table's name, with ${topic}, whose dots become underscores, and ${source.FIELD}."},
      {.name = "table.name.format", .otherwise = "", .about = "An older name of collection.name.format."},
      {.name = "field.include.list",
       .type = kList,
       .otherwise = "",
       .about = "The fields to write, as FIELD or TOPIC:FIELD."},
      {.name = "field.exclude.list", .type = kList, .otherwise = "", .about = "The fields to omit."},
      {.name = "quote.identifiers",
       .type = kBoolean,
       .otherwise = "false",
       .about = "With false, names are in lower case in PostgreSQL, and in upper case in Oracle."},
      {.name = "use.time.zone",
       .otherwise = "UTC",
       .about = "The zone in which a time with an offset is written to a column without one."},
      {.name = "database.time_zone", .otherwise = "", .about = "An older name of use.time.zone."},
      {.name = "batch.size", .type = kInt, .otherwise = "500", .about = "The most rows in one statement.", .min = 0},
      {.name = "flush.max.retries",
       .type = kInt,
       .otherwise = "",
       .about = "Retries of a transient error before the task fails; if unset, errors.retry.timeout decides.",
       .min = 0},
      {.name = "flush.retry.delay.ms",
       .type = kInt,
       .otherwise = "1000",
       .about = "The shortest pause before a retry.",
       .min = 0},
  };
  static const ConfigKeys kKeys = joined_keys({kOwn, sink_vendor_keys(), naming_strategy_keys()});
  return kKeys;
}

Config translated_settings(const Config& config) {
  const std::string evolves = config.is("schema.evolution", "basic") ? "true" : "false";
  PropertyMap out{
      {"connection.user", config.text("connection.username")},
      {"pk.mode", config.is("primary.key.mode", "none") ? "none" : "record_key"},
      {"insert.mode", config.text("insert.mode")},
      {"delete.enabled", config.text("primary.key.mode").starts_with("record_") ? "true" : "false"},
      {"auto.create", evolves},
      {"auto.evolve", evolves},
      {"quote.sql.identifiers", config.flag("quote.identifiers") ? "always" : "never"},
      {"db.timezone", config.text(config.text("database.time_zone").empty() ? "use.time.zone" : "database.time_zone")},
      {"max.retries", config.text("flush.max.retries")},
      {"retry.backoff.ms", config.text("flush.retry.delay.ms")},
  };
  for (const char* key : {"name", "connection.url", "connection.password", "batch.size", "oracle.empty.as.null",
                          "dialect.sqlserver.identity.insert", "behavior.on.unavailable.values"}) {
    out[key] = config.text(key);
  }
  for (const auto& [name, value] : settings_under(config.all(), kHibernateConnection))
    out.emplace("connection." + name, value);
  return {jdbc_sink().keys(), std::move(out)};
}

Result<DebeziumColumn::Target> target_of(const Config& translated) {
  DOHLE_ASSIGN(const JdbcUrl url, JdbcUrl::of(translated));
  if (url.kind == "sqlite") return fail(Errc::kInvalidConfig, "Debezium's JDBC sink does not support SQLite");
  if (url.kind == "odbc") return fail(Errc::kInvalidConfig, "Debezium's JDBC sink does not support jdbc:odbc:");
  DOHLE_ASSIGN(const TimeZone zone, TimeZone::of(translated));
  using enum DebeziumColumn::Target::Kind;
  if (url.uses_odbc()) return DebeziumColumn::Target{url.kind == "oracle" ? kOracle : kSqlServer, zone};
  return DebeziumColumn::Target{url.kind == "postgresql" ? kPostgres : kMariaDb, zone};
}

class DebeziumSinkTask final : public SinkTask {
 public:
  DebeziumSinkTask(DebeziumRecords records, std::unique_ptr<SinkTask> sink)
      : records_(std::move(records)), sink_(std::move(sink)) {}

  Result<> put(const std::vector<SinkRecord>& records) override {
    std::vector<SinkRecord> rows;
    rows.reserve(records.size());
    for (const SinkRecord& record : records) {
      DOHLE_ASSIGN(std::optional<SinkRecord> row, records_.convert(record));
      if (row) rows.push_back(std::move(*row));
    }
    return rows.empty() ? Result<>() : sink_->put(rows);
  }
  void cancel() override { sink_->cancel(); }
  [[nodiscard]] bool needs_timestamp_order() const override { return sink_->needs_timestamp_order(); }

 private:
  DebeziumRecords records_;
  std::unique_ptr<SinkTask> sink_;
};

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature of Plugin::make_sink
Result<std::unique_ptr<SinkTask>> make_debezium_sink(TaskContext context) {
  Config settings = translated_settings(context.config);
  DOHLE_ASSIGN(const DebeziumColumn::Target target, target_of(settings));
  SinkOptions options = SinkOptions::from(settings);
  options.has_column_types = true;
  options.evolution_setting = "schema.evolution=basic";
  auto sink = make_jdbc_sink_task(context, std::move(settings), std::move(options));
  return std::make_unique<DebeziumSinkTask>(DebeziumRecords(context.config, target, context.partition_count),
                                            std::move(sink));
}

ConfigErrors check_debezium_sink(const Config& config) {
  ConfigErrors out;
  const std::string& key_mode = config.text("primary.key.mode");
  if (key_mode == "none" && config.text("insert.mode").starts_with("up")) {
    out.push_back({"primary.key.mode",
                   "primary.key.mode is none; insert.mode=" + config.text("insert.mode") + " needs a primary key"});
  }
  if (config.flag("delete.enabled") && !key_mode.starts_with("record_")) {
    out.push_back({"delete.enabled", "delete.enabled needs a primary key from the record's key, value or headers"});
  }
  if (!config.list("field.include.list").empty() && !config.list("field.exclude.list").empty()) {
    out.push_back({"field.exclude.list", "field.include.list and field.exclude.list cannot both be set"});
  }
  const Config translated = translated_settings(config);
  if (!TimeZone::of(translated)) {
    out.push_back({"use.time.zone",
                   "use.time.zone is '" + translated.text("db.timezone") + "'; expected a name like Europe/Berlin"});
  } else if (const auto target = target_of(translated); !target) {
    out.push_back({"connection.url", target.error().message});
  }
  return out.empty() ? jdbc_sink().check(translated) : out;
}

}  // namespace

Plugin debezium_jdbc_sink() {
  return {.class_name = "io.debezium.connector.jdbc.JdbcSinkConnector",
          .keys = debezium_sink_keys,
          .check = check_debezium_sink,
          .check_offline = [](const Config& config) { return check_connection_url(translated_settings(config)); },
          .make_sink = make_debezium_sink,
          .takes_key = [](std::string_view key) { return key.starts_with(kHibernateConnection); }};
}

}  // namespace dohle::connect
