#include "connectors/mysql/mysql_records.h"

#include <utility>

#include <base/collections.h>
#include <fmt/format.h>

namespace dohle::connect::debezium::mysql {
namespace {

Value text_or_null(std::string_view text) { return text.empty() ? Value() : Value(text); }

template <typename T>
Value value_or_null(const std::optional<T>& value) {
  return value ? Value(*value) : Value();
}

SchemaRef table_change_schema() {
  const auto text = schema_of(Type::kString);
  const auto number = schema_of(Type::kInt32);
  const auto optional_text = schema_of(Type::kString, true);
  const auto optional_number = schema_of(Type::kInt32, true);
  const auto flag = schema_of(Type::kBoolean, true);
  const auto column =
      versioned_struct("io.debezium.connector.schema.Column", {{"name", text},
                                                               {"jdbcType", number},
                                                               {"nativeType", optional_number},
                                                               {"typeName", text},
                                                               {"typeExpression", optional_text},
                                                               {"charsetName", optional_text},
                                                               {"length", optional_number},
                                                               {"scale", optional_number},
                                                               {"position", number},
                                                               {"optional", flag},
                                                               {"autoIncremented", flag},
                                                               {"generated", flag},
                                                               {"comment", optional_text},
                                                               {"defaultValueExpression", optional_text},
                                                               {"enumValues", array_of(text, true)}});
  const auto table = versioned_struct("io.debezium.connector.schema.Table",
                                      {{"defaultCharsetName", optional_text},
                                       {"primaryKeyColumnNames", array_of(text, true)},
                                       {"columns", array_of(column)},
                                       {"comment", optional_text}},
                                      true);
  return versioned_struct("io.debezium.connector.schema.Change", {{"type", text}, {"id", text}, {"table", table}});
}

Value table_description(const TableDefinition& table) {
  Value::List columns;
  for (const ColumnDefinition& column : table.columns) {
    const auto labels = to_vector(column.labels, [](const std::string& label) { return Value("'" + label + "'"); });
    const Value default_value = column.kind == ColumnKind::kBytes ? Value() : value_or_null(column.default_value);
    columns.emplace_back(
        Value::Struct{{column.name, column.jdbc_type, Value(), column.type_name, column.type_name,
                       text_or_null(column.charset), value_or_null(column.length), value_or_null(column.scale),
                       columns.size() + 1, column.is_nullable, column.is_auto_increment, column.is_auto_increment,
                       Value(), default_value, labels.empty() ? Value() : Value(labels)}});
  }
  return Value::Struct{{table.charset, Value::List(table.key.begin(), table.key.end()), std::move(columns), Value()}};
}

bool is_published(const SchemaChange& change, const Config& config, const CaptureFilter& filter) {
  const auto& [database, table] = change.table;
  if (database.empty()) return true;
  const bool only_tables = config.flag("schema.history.internal.store.only.captured.tables.ddl");
  const bool only_databases = only_tables || config.flag("schema.history.internal.store.only.captured.databases.ddl");
  if (only_tables && !table.empty()) {
    return filter.takes(database, table) ||
           (change.old_name && filter.takes(change.old_name->schema, change.old_name->table));
  }
  return only_databases ? filter.takes_schema(database) : !filter.is_built_in(database);
}

}  // namespace

Value mysql_source_block(const RecordStyle& style, const Origin& origin, std::string_view database,
                         std::string_view table, std::string_view snapshot) {
  Value::Struct out = source_block(style, origin.time_us, snapshot, database);
  out.fields.push_back(text_or_null(table));
  out.fields.emplace_back(origin.server_id);
  out.fields.push_back(text_or_null(origin.gtid));
  out.fields.emplace_back(origin.file);
  out.fields.emplace_back(origin.pos);
  out.fields.emplace_back(origin.row);
  out.fields.push_back(value_or_null(origin.thread));
  out.fields.push_back(text_or_null(origin.query));
  return out;
}

SchemaChangeRecords::SchemaChangeRecords(const CaptureRules& rules) : rules_(rules) {
  const std::string prefix = "io.debezium.connector." + rules.style.connector;
  const auto optional_text = schema_of(Type::kString, true);
  key_schema_ = versioned_struct(prefix + ".SchemaChangeKey", {{"databaseName", schema_of(Type::kString)}});
  value_schema_ = versioned_struct(prefix + ".SchemaChangeValue", {{"source", rules.style.source_schema},
                                                                   {"ts_ms", schema_of(Type::kInt64)},
                                                                   {"databaseName", optional_text},
                                                                   {"schemaName", optional_text},
                                                                   {"ddl", optional_text},
                                                                   {"tableChanges", array_of(table_change_schema())}});
}

void SchemaChangeRecords::add(const SchemaChange& change, const std::string& sql, const Origin& origin,
                              std::string_view snapshot, std::int64_t now_ms, std::vector<SourceRecord>& out) const {
  if (!rules_.config.flag("include.schema.changes") || !is_published(change, rules_.config, rules_.filter)) return;
  const RecordStyle& style = rules_.style;
  const auto& [database, table] = change.table;
  Value::List changes;
  std::string ddl = sql;
  if (change.type != SchemaChange::Type::kDatabase) {
    const bool is_drop = change.type == SchemaChange::Type::kDrop;
    if (is_drop && snapshot == "false") ddl = fmt::format("DROP TABLE {}.{}", backquoted(database), backquoted(table));
    changes.emplace_back(
        Value::Struct{{is_drop ? "DROP" : (change.type == SchemaChange::Type::kCreate ? "CREATE" : "ALTER"),
                       fmt::format(R"("{}"."{}")", database, table),
                       change.definition ? table_description(*change.definition) : Value()}});
  }
  SourceRecord record = rules_.envelope.bare(topic_name(style.server));
  record.topic_partition = 0;
  record.key = {key_schema_, Value::Struct{{database}}};
  record.value = {value_schema_, Value::Struct{{mysql_source_block(style, origin, database, table, snapshot), now_ms,
                                                database, Value(), std::move(ddl), std::move(changes)}}};
  out.push_back(std::move(record));
}

}  // namespace dohle::connect::debezium::mysql
