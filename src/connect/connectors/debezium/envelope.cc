#include "connectors/debezium/envelope.h"

#include <utility>

namespace dohle::connect::debezium {

ChangeRecord row_record(std::string_view operation, RowImage&& row, std::vector<Header> headers) {
  ChangeRecord out{.operation = operation, .key = std::move(row.key), .headers = std::move(headers)};
  (operation == "d" ? out.before : out.after) = std::move(row.value);
  return out;
}

Value::Struct source_block(const RecordStyle& style, std::int64_t time_us, std::string_view snapshot,
                           std::string_view database, Value sequence) {
  constexpr std::string_view kVersion = "3.3.1.Final";  // the Debezium release with the same records
  Value::Struct out;
  out.fields.reserve(style.source_schema->fields.size());
  out.fields.emplace_back(kVersion);
  out.fields.emplace_back(style.connector);
  out.fields.emplace_back(style.server);
  out.fields.emplace_back(time_us / 1000);
  out.fields.emplace_back(snapshot);
  out.fields.emplace_back(database);
  out.fields.push_back(std::move(sequence));
  out.fields.emplace_back(time_us);
  out.fields.emplace_back(static_cast<std::uint64_t>(time_us) * 1000);
  return out;
}

Value transaction_block(const std::string& id, ChangeCounts& counts, const std::string& table) {
  const std::int64_t in_table = ++counts[table];
  std::int64_t all = 0;
  for (const auto& [name, changes] : counts) all += changes;
  return Value::Struct{{id, all, in_table}};
}

Envelope::Envelope(RecordStyle style) : style_(std::move(style)), partition_(object({{"server", style_.server}})) {
  if (!style_.with_context_headers) return;
  const auto text = schema_of(Type::kString);
  headers_ = {{"__debezium.context.connectorLogicalName", {text, style_.server}},
              {"__debezium.context.taskId", {text, "0"}},
              {"__debezium.context.connectorName", {text, style_.connector}}};
}

SourceRecord Envelope::bare(std::string topic) const { return {.partition = partition_, .topic = std::move(topic)}; }

SourceRecord Envelope::change(const TableLayout& table, ChangeRecord change, ChangeContext context) const {
  SourceRecord out = bare(table.topic);
  if (!change.key.is_null()) out.key = {table.key_schema, std::move(change.key)};
  Value::Struct value;
  value.fields.reserve(8);
  value.fields.push_back(std::move(change.before));
  value.fields.push_back(std::move(change.after));
  value.fields.push_back(std::move(context.source));
  value.fields.push_back(context.counts == nullptr ? Value()
                                                   : transaction_block(context.transaction_id, *context.counts,
                                                                       table.schema + "." + table.table));
  value.fields.emplace_back(change.operation);
  value.fields.emplace_back(context.now_ms);
  value.fields.emplace_back(context.now_ms * 1000);
  value.fields.emplace_back(context.now_ms * 1'000'000);
  out.value = {table.envelope, std::move(value)};
  out.headers = std::move(change.headers);
  out.headers.insert(out.headers.end(), headers_.begin(), headers_.end());
  return out;
}

void Envelope::add(const TableLayout& table, ChangeRecord record, ChangeContext context,
                   std::vector<SourceRecord>& out) const {
  const char operation = record.operation.front();
  if (style_.skips(operation)) return;
  out.push_back(change(table, std::move(record), std::move(context)));
  if (operation != 'd' || !style_.with_tombstones) return;
  SourceRecord tombstone = bare(table.topic);
  tombstone.key = out.back().key;
  tombstone.headers = out.back().headers;
  out.push_back(std::move(tombstone));
}

void Envelope::add_update(const TableLayout& table, std::optional<RowImage> before, RowImage after,
                          ChangeContext context, std::vector<SourceRecord>& out) const {
  if (!before || before->key == after.key) {
    if (before && style_.skips_unchanged && before->value == after.value) return;
    ChangeRecord record = row_record("u", std::move(after));
    if (before) record.before = std::move(before->value);
    add(table, std::move(record), std::move(context), out);
    return;
  }
  std::vector<Header> new_key{{"__debezium.newkey", {table.key_schema, after.key}}};
  std::vector<Header> old_key{{"__debezium.oldkey", {table.key_schema, before->key}}};
  add(table, row_record("d", std::move(*before), std::move(new_key)), context, out);
  add(table, row_record("c", std::move(after), std::move(old_key)), std::move(context), out);
}

SourceRecord Envelope::transaction(std::string_view status, const std::string& id, const ChangeCounts& counts,
                                   std::int64_t time_ms) const {
  static const SchemaRef kKey =
      versioned_struct("io.debezium.connector.common.TransactionMetadataKey", {{"id", schema_of(Type::kString)}});
  static const SchemaRef kTable =
      versioned_struct("event.collection",
                       {{"data_collection", schema_of(Type::kString)}, {"event_count", schema_of(Type::kInt64)}}, true);
  static const SchemaRef kValue = versioned_struct("io.debezium.connector.common.TransactionMetadataValue",
                                                   {{"status", schema_of(Type::kString)},
                                                    {"id", schema_of(Type::kString)},
                                                    {"event_count", schema_of(Type::kInt64, true)},
                                                    {"data_collections", array_of(kTable, true)},
                                                    {"ts_ms", schema_of(Type::kInt64)}});
  SourceRecord out = bare(topic_name(style_.server + style_.delimiter + style_.transaction_topic));
  Value count;
  Value tables;
  if (status == "END") {
    std::int64_t all = 0;
    Value::List each;
    for (const auto& [table, changes] : counts) {
      all += changes;
      each.emplace_back(Value::Struct{{table, changes}});
    }
    count = all;
    tables = std::move(each);
  }
  out.key = {kKey, Value::Struct{{id}}};
  out.value = {kValue, Value::Struct{{status, id, std::move(count), std::move(tables), time_ms}}};
  return out;
}

}  // namespace dohle::connect::debezium
