#include "connectors/debezium/shared_settings.h"

#include <algorithm>
#include <array>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>

#include <base/property_lists.h>

#include "api/joined_keys.h"
#include "connectors/debezium/capture_filter.h"

namespace dohle::connect::debezium {
namespace {

using enum KeyType;

ConfigKeys capture_keys() {
  return {
      {.name = "database.hostname", .about = "The database host."},
      {.name = "database.password", .type = kPassword, .otherwise = "", .about = "The password of that user."},
      {.name = "database.initial.statements",
       .otherwise = "",
       .about = "Statements that each new connection for queries runs, separated by semicolons."},
      {.name = "table.include.list", .otherwise = "", .about = "Regular expressions for tables, as schema.table."},
      {.name = "table.exclude.list", .otherwise = "", .about = "Regular expressions for tables that are not captured."},
      {.name = "column.include.list",
       .otherwise = "",
       .about = "Regular expressions for columns, as schema.table.column."},
      {.name = "column.exclude.list", .otherwise = "", .about = "Regular expressions for columns that are left out."},
      {.name = "message.key.columns",
       .otherwise = "",
       .about = "Columns of a key other than the primary one: table:column,column;table:..."},
      {.name = "skipped.operations", .otherwise = "none", .about = "Changes without records: c, u, d, t, or none."},
      {.name = "unlogged.changes.handling.mode",
       .otherwise = "fail",
       .about =
           "What happens at a change whose rows the database's log lacks, such as a dropped partition or a cascading "
           "delete. ignore_cascades accepts only the actions of foreign keys.",
       .allowed = {"fail", "ignore_cascades", "ignore"}},
      {.name = "snapshot.include.collection.list",
       .otherwise = "",
       .about = "Tables whose rows are read; otherwise all."},
      {.name = "snapshot.select.statement.overrides",
       .otherwise = "",
       .about = "Tables with a custom snapshot query, which is set in this property followed by .schema.table."},
      {.name = "heartbeat.interval.ms",
       .type = kInt,
       .otherwise = "0",
       .about = "The interval between heartbeat records; 0: none.",
       .min = 0},
      {.name = "heartbeat.action.query", .otherwise = "", .about = "A statement to run with each heartbeat."},
      {.name = "topic.heartbeat.prefix",
       .otherwise = "__debezium-heartbeat",
       .about = "The prefix of the heartbeat topic, before topic.prefix."},
  };
}

ConfigKeys signal_keys() {
  return {
      {.name = "signal.enabled.channels",
       .otherwise = "source",
       .about = "Where signals come from: source (the signal table), kafka, or both."},
      {.name = "signal.kafka.topic", .otherwise = "", .about = "The topic with signals; empty: topic.prefix-signal."},
      {.name = "signal.kafka.bootstrap.servers", .otherwise = "", .about = "Its brokers."},
      {.name = "signal.kafka.groupId",
       .otherwise = "kafka-signal",
       .about = "The group whose committed offset is where signals are first read."},
      {.name = "signal.kafka.poll.timeout.ms",
       .type = kInt,
       .otherwise = "0",
       .about = "Has no effect: signals are fetched in the background.",
       .min = 0},
      {.name = "read.only",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether incremental snapshots write no watermarks to the signal table."},
      {.name = "signal.data.collection",
       .otherwise = "",
       .about = "The table, as schema.table, whose rows start and stop incremental snapshots."},
      {.name = "incremental.snapshot.chunk.size",
       .type = kInt,
       .otherwise = "1024",
       .about = "The rows that an incremental snapshot reads at a time.",
       .min = 1},
      {.name = "incremental.snapshot.watermarking.strategy",
       .otherwise = "insert_insert",
       .about = "insert_delete removes each watermark from the signal table after writing it.",
       .allowed = {"insert_insert", "insert_delete"}},
  };
}

ConfigKeys output_keys() {
  return {
      {.name = "topic.prefix", .otherwise = "", .about = "Required. Topics are named prefix.schema.table."},
      {.name = "topic.transaction", .otherwise = "transaction", .about = "The transaction topic, after the prefix."},
      {.name = "column.propagate.source.type",
       .otherwise = "",
       .about = "Regular expressions for columns whose schemas name their type, length and scale in the database."},
      {.name = "datatype.propagate.source.type", .otherwise = "", .about = "The same by type: schema.table.type."},
      {.name = "unmaskable.column.handling.mode",
       .otherwise = "fail",
       .about = "For a masked column that is not text, or is in the key. With warn, it is published unmasked there.",
       .allowed = {"fail", "warn"}},
      {.name = "skip.messages.without.change",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether an update that changes no captured column is dropped."},
      {.name = "topic.delimiter", .otherwise = ".", .about = "The delimiter between the parts of a topic name."},
      {.name = "tombstones.on.delete",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether a tombstone follows a delete event."},
      {.name = "provide.transaction.metadata",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether records include transaction metadata, and BEGIN and END events are emitted."},
      {.name = "extended.headers.enabled",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether headers name the connector."},
      {.name = "decimal.handling.mode",
       .otherwise = "precise",
       .about = "What NUMERIC becomes.",
       .allowed = {"precise", "double", "string"}},
      {.name = "binary.handling.mode",
       .otherwise = "bytes",
       .about = "What binary columns become.",
       .allowed = {"bytes", "base64", "base64-url-safe", "hex"}},
      name_adjustment_key("schema.name.adjustment.mode", "Whether schema names are made valid for Avro."),
      name_adjustment_key("field.name.adjustment.mode", "The same for names of fields."),
      {.name = "max.batch.size",
       .type = kInt,
       .otherwise = "2048",
       .about = "The maximum number of records in a batch.",
       .min = 1},
      {.name = "poll.interval.ms",
       .type = kLong,
       .otherwise = "500",
       .about = "How long each poll waits for changes.",
       .min = 1},
      {.name = "max.queue.size.in.bytes",
       .type = kLong,
       .otherwise = "0",
       .about = "Lowers the limit of 16 MiB of rows in a batch.",
       .min = 0},
  };
}

// Debezium 1.x, and 2.x where a later version removed the name.
constexpr std::array<std::pair<std::string_view, std::string_view>, 15> kRenamedKeys{{
    {"database.server.name", "topic.prefix"},
    {"database.whitelist", "database.include.list"},
    {"database.blacklist", "database.exclude.list"},
    {"schema.whitelist", "schema.include.list"},
    {"schema.blacklist", "schema.exclude.list"},
    {"table.whitelist", "table.include.list"},
    {"table.blacklist", "table.exclude.list"},
    {"column.whitelist", "column.include.list"},
    {"column.blacklist", "column.exclude.list"},
    {"heartbeat.topics.prefix", "topic.heartbeat.prefix"},
    {"toasted.value.placeholder", "unavailable.value.placeholder"},
    {"database.history", "schema.history.internal"},
    {"database.history.store.only.monitored.tables.ddl", "schema.history.internal.store.only.captured.tables.ddl"},
    {"sanitize.field.names", "field.name.adjustment.mode"},
    {"truncate.handling.mode", "skipped.operations"},
}};

// The current name and value of an old setting; an empty name for any other.
std::pair<std::string, std::string> renamed(const std::string& key, const Config& config) {
  constexpr std::string_view kOldHistory = "database.history.";
  std::string value = config.text(key);
  if (key == "sanitize.field.names") value = config.flag(key) ? "avro" : "none";
  if (key == "truncate.handling.mode") value = config.is(key, "include") ? "none" : "t";
  for (const auto& [old_name, name] : kRenamedKeys) {
    if (key == old_name) return {std::string(name), value};
  }
  if (key.starts_with(kOldHistory)) return {"schema.history.internal." + key.substr(kOldHistory.size()), value};
  return {};
}

// Settings that would change records or security and are not implemented, with the one value that is accepted.
constexpr std::array<std::pair<std::string_view, std::string_view>, 18> kFixedKeys{{
    {"converters", ""},
    {"post.processors", ""},
    {"sourceinfo.struct.maker", ""},
    {"source.struct.version", "v2"},
    {"transaction.topic", ""},
    {"transaction.metadata.factory", "io.debezium.pipeline.txmetadata.DefaultTransactionMetadataFactory"},
    {"topic.heartbeat.name", ""},
    {"include.schema.comments", "false"},
    {"snapshot.query.mode", "select_all"},
    {"notification.enabled.channels", "log"},
    {"slot.stream.params", ""},
    {"slot.failover", "false"},
    {"flush.lsn.source", "true"},
    {"xmin.fetch.interval.ms", "0"},
    {"database.sslfactory", ""},
    {"database.options", ""},
    {"schema.history.internal.ddl.filter", ""},
    {"database.targetServerType", "any"},
}};

// Debezium passes unknown database.* settings to the JDBC driver. Those about encryption must not be ignored.
bool is_unknown_security_key(const std::string& key, const ConfigKeys& keys, const Config& config) {
  if (!key.starts_with("database.") && !key.starts_with("driver.")) return false;
  if (defines_key(keys, key) || !renamed(key, config).first.empty()) return false;
  if (config.text(key).empty() || config.is(key, "false")) return false;
  if (key == "database.ssl.truststore.password") return false;  // a PEM file has none
  const std::string name = ascii_lower(key);
  constexpr std::array<std::string_view, 6> kWords{"ssl", "tls", "certificate", "gss", "channelbinding", "requireauth"};
  return std::ranges::any_of(kWords, [&](std::string_view one) { return name.contains(one); });
}

void check_signals(const Config& config, ConfigErrors& out) {
  for (const std::string& channel : list_items(word(config, "signal.enabled.channels"))) {
    if (channel == "source" || channel == "kafka") continue;
    out.push_back(
        {"signal.enabled.channels", fmt::format("signal.enabled.channels has '{}'; use source or kafka", channel)});
  }
  if (has_signal_channel(config, "kafka") && config.text("signal.kafka.bootstrap.servers").empty() &&
      config.text("signal.consumer.bootstrap.servers").empty()) {
    out.push_back({"signal.kafka.bootstrap.servers", "signal.kafka.bootstrap.servers is missing"});
  }
  const std::string& table = config.text("signal.data.collection");
  if (table.empty()) return;
  const auto operations = list_items(word(config, "skipped.operations"));
  if (!table.contains('.')) {
    out.push_back({"signal.data.collection", "signal.data.collection must be named schema.table or database.table"});
  } else if (std::ranges::find(operations, "c") != operations.end()) {
    out.push_back({"skipped.operations", "skipped.operations must not contain c: signals are inserts"});
  }
}

}  // namespace

ConfigKeys shared_settings() { return joined_keys({capture_keys(), signal_keys(), output_keys()}); }

ConfigKey failure_mode_key(std::string_view name, std::string_view about) {
  return {.name = name, .otherwise = "fail", .about = about, .allowed = {"fail", "warn", "skip", "ignore"}};
}

std::string word(const Config& config, std::string_view key) { return ascii_lower(config.text(key)); }

bool is_open_ended_key(std::string_view key) {
  return is_mask(key) || key.starts_with("signal.consumer.") ||
         key.starts_with("snapshot.select.statement.overrides.") || !renamed(std::string(key), Config()).first.empty();
}

Config with_current_names(const ConfigKeys& keys, const Config& config) {
  const Config defaults(keys, {});
  PropertyMap values = config.all();
  for (const auto& [key, unused] : config.all()) {
    auto [name, value] = renamed(key, config);
    if (!name.empty() && config.text(name) == defaults.text(name)) values[name] = std::move(value);
  }
  return {keys, std::move(values)};
}

ConfigErrors check_shared_settings(const ConfigKeys& keys, const Config& config, std::string_view topic_strategy) {
  ConfigErrors out = check(keys, config.all());
  if (config.text("topic.prefix").empty()) out.push_back({"topic.prefix", "topic.prefix is missing"});
  const auto require = [&](std::string_view key, std::string_view accepted) {
    if (config.text(key).empty() || config.is(key, accepted)) return;
    const std::string hint = accepted.empty() ? "remove it" : fmt::format("only {} is", accepted);
    out.push_back({std::string(key), fmt::format("{}={} is not supported; {}", key, config.text(key), hint)});
  };
  for (const auto& [key, accepted] : kFixedKeys) require(key, accepted);
  require("topic.naming.strategy", topic_strategy);
  for (const std::string& operation : list_items(word(config, "skipped.operations"))) {
    if (operation == "none" || (operation.size() == 1 && std::string_view("cudtr").contains(operation))) continue;
    out.push_back(
        {"skipped.operations", fmt::format("skipped.operations has '{}'; use c, u, d, t or none", operation)});
  }
  for (const std::string& table : config.list("snapshot.select.statement.overrides")) {
    const std::string key = "snapshot.select.statement.overrides." + table;
    if (config.text(key).empty()) out.push_back({"snapshot.select.statement.overrides", key + " is missing"});
  }
  for (const auto& [key, unused] : config.all()) {
    if (std::ranges::find(out, key, &ConfigError::key) != out.end()) continue;
    if (is_unknown_security_key(key, keys, config)) {
      out.push_back({key, key + " is a security setting of the JDBC driver, which is not supported"});
    }
  }
  check_signals(config, out);
  return out;
}

bool has_signal_channel(const Config& config, std::string_view channel) {
  // Before Debezium 2.3, naming the topic enabled it for read-only snapshots.
  if (channel == "kafka" && config.flag("read.only") && !config.text("signal.kafka.topic").empty()) return true;
  return std::ranges::count(list_items(word(config, "signal.enabled.channels")), channel) > 0;
}

bool ignores_unlogged_changes(const Config& config) { return config.is("unlogged.changes.handling.mode", "ignore"); }

Error unlogged_change(std::string_view cause, std::string_view remedy) {
  return {Errc::kInvalidConfig,
          fmt::format("{}. {}, or accept this with unlogged.changes.handling.mode=ignore", cause, remedy)};
}

Error moved_rows(std::string_view table, std::string_view cause) {
  return unlogged_change(fmt::format("Rows of {} have no records, because {}", table, cause), kRebuildSteps);
}

Error dropped_table(std::string_view table) {
  return unlogged_change(
      fmt::format("The table {} was dropped or renamed, and its rows may have no delete events", table),
      "Empty the copy and stop capturing that name");
}

Error cascaded_rows(std::string_view table, std::string_view cause) {
  return {Errc::kInvalidConfig,
          fmt::format("Rows of {} may have no records, because the server does not log what a foreign key's action "
                      "changes after {}. Remove the action. {}, or accept this with "
                      "unlogged.changes.handling.mode=ignore_cascades",
                      table, cause, kRebuildSteps)};
}

std::size_t max_batch_bytes(const Config& config) {
  constexpr std::int64_t kMaxBatchBytes = std::int64_t{16} << 20U;
  const std::int64_t asked = config.number("max.queue.size.in.bytes");
  return static_cast<std::size_t>(asked > 0 ? std::min(asked, kMaxBatchBytes) : kMaxBatchBytes);
}

std::vector<std::string> initial_statements(const Config& config) {
  return split_escaped(config.text("database.initial.statements"), ';', ';');
}

std::string snapshot_override(const Config& config, const std::string& schema, const std::string& table) {
  for (const std::string& name : {fmt::format("{}.{}", schema, table), fmt::format(R"("{}"."{}")", schema, table),
                                  fmt::format(R"({}."{}")", schema, table), fmt::format("`{}`.`{}`", schema, table)}) {
    const std::string& statement = config.text("snapshot.select.statement.overrides." + name);
    const std::size_t end = statement.find_last_not_of(" \t\r\n;");
    if (end != std::string::npos) return statement.substr(0, end + 1);
  }
  return {};
}

}  // namespace dohle::connect::debezium
