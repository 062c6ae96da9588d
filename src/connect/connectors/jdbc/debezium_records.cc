#include "connectors/jdbc/debezium_records.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "connectors/jdbc/sink_table.h"
#include "data/change_envelope.h"

namespace dohle::connect {
namespace {

bool is_change_event(const SchemaAndValue& value) {
  if (!value.schema || value.value.as<Value::Struct>() == nullptr || !value.schema->field("op")) return false;
  const Schema& schema = *value.schema;
  return schema.name ? is_envelope(schema) : schema.field("after").has_value();
}

// A field of a struct, without a copy; null if there is none.
struct FieldView {
  SchemaRef schema;
  const Value* value;
};
FieldView view_field(const SchemaRef& schema, const Value& value, std::string_view name) {
  static const Value kNull;
  const auto* fields = value.as<Value::Struct>();
  const auto index = schema && fields != nullptr ? schema->field(name) : std::nullopt;
  if (!index) return {nullptr, &kNull};
  return {schema->fields[*index].schema, &fields->fields[*index]};
}

std::optional<bool> optional_flag(const Config& config, std::string_view key) {
  return config.text(key).empty() ? std::nullopt : std::optional(config.flag(key));
}

SchemaAndValue struct_of(const std::vector<Header>& parts) {
  Schema schema{.type = Type::kStruct};
  Value::Struct fields;
  for (const auto& [name, part] : parts) {
    schema.fields.push_back({name, part.schema ? part.schema : schema_of(Type::kString)});
    fields.fields.push_back(part.value);
  }
  return {std::make_shared<const Schema>(std::move(schema)), std::move(fields)};
}

}  // namespace

DebeziumRecords::DebeziumRecords(const Config& config, DebeziumColumn::Target target, PartitionCount partition_count)
    : target_(target),
      table_format_(
          config.text(config.text("table.name.format").empty() ? "collection.name.format" : "table.name.format")),
      key_mode_(config.text("primary.key.mode")),
      key_fields_(config.list("primary.key.fields")),
      included_(config.list("field.include.list")),
      excluded_(config.list("field.exclude.list")),
      deletes_(optional_flag(config, "delete.enabled")),
      truncates_(optional_flag(config, "truncate.enabled")),
      replaces_rows_(config.is("insert.mode", "upsert") || config.is("insert.mode", "update")),
      has_one_topic_(config.list("topics").size() == 1),
      partition_count_(std::move(partition_count)) {}

Result<bool> DebeziumRecords::applies(char operation, const SinkRecord& record) const {
  if (operation != 'd' && operation != 't') return true;
  if (operation == 't' && truncates_) return *truncates_;
  if (deletes_ && (operation == 'd' || !*deletes_)) return *deletes_;
  if (!key_mode_.starts_with("record_")) {
    return fail(Errc::kMalformed, operation == 'd'
                                      ? "a delete needs primary.key.mode=record_key; delete.enabled=false skips it"
                                      : "set truncate.enabled: true empties the table, and false skips a truncation");
  }
  if (!replaces_rows_ && !deletes_) {
    return fail(Errc::kMalformed,
                "a sink that only inserts may keep an archive, so it removes no row by default; delete.enabled=true "
                "applies deletes and truncations, and false skips them");
  }
  if (operation == 't') DOHLE_TRY(check_truncation(record));
  return true;
}

// Emptying the table is right only if it has the rows of this one table, and all of them in order.
Result<> DebeziumRecords::check_truncation(const SinkRecord& record) const {
  const std::string topic(record.original_topic.empty() ? record.topic : record.original_topic);
  const FieldView source = view_field(record.value.schema, record.value.value, "source");
  const auto* table = view_field(source.schema, *source.value, "table").value->as<std::string>();
  const bool has_own_table = has_one_topic_ || (topic == record.topic && table_format_.contains("${topic}"));
  std::string_view doubt;
  if (!has_own_table || table == nullptr || !topic.ends_with(*table)) {
    doubt = "the target may also have the rows of other tables";
  } else if (partition_count_) {
    DOHLE_ASSIGN(const std::size_t partitions, partition_count_(topic));
    if (partitions > 1) doubt = "its order is unknown among the changes in the topic's other partitions";
  }
  if (doubt.empty()) return {};
  return fail(Errc::kMalformed,
              fmt::format("a truncation is not applied, because {}; truncate.enabled=true empties the "
                          "table anyway, and false skips the truncation",
                          doubt));
}

Result<std::optional<SinkRecord>> DebeziumRecords::convert(const SinkRecord& record) {
  const SchemaAndValue& value = record.value;
  if (value.schema && value.schema->name.value_or("").find("SchemaChangeValue") != std::string::npos) {
    return fail(Errc::kMalformed, "schema change records cannot be written: exclude their topic");
  }
  const bool is_event = is_change_event(value);
  const Value operation = is_event ? *view_field(value.schema, value.value, "op").value : Value();
  const bool is_delete = value.value.is_null() || operation == Value("d");
  const bool is_truncate = operation == Value("t");
  const auto* letter = operation.as<std::string>();
  DOHLE_ASSIGN(const bool is_applied, applies(is_delete ? 'd' : (letter != nullptr ? (*letter)[0] : 'c'), record));
  if (!is_applied) return std::nullopt;
  // A tombstone has no row to take the key from; the delete event before it had.
  if (value.value.is_null() && key_mode_ == "record_value") return std::nullopt;
  DOHLE_ASSIGN(std::optional<std::string> table, table_of(record, is_event));
  if (!table) return std::nullopt;
  SinkRecord out{.topic = std::move(*table), .partition = record.partition, .offset = record.offset};
  if (is_truncate) {
    out.value.schema = truncate_marker();
    return out;
  }
  const FieldView row = is_event ? view_field(value.schema, value.value, is_delete ? "before" : "after")
                                 : FieldView{value.schema, &value.value};
  DOHLE_ASSIGN(out.key, key_of(record, row.schema, *row.value));
  if (is_delete) return out;
  DOHLE_ASSIGN(out.value, project(row.schema, *row.value, record.topic, false));
  return out;
}

Result<std::optional<std::string>> DebeziumRecords::table_of(const SinkRecord& record, bool is_event) const {
  std::string out;
  std::string_view left = table_format_;
  for (auto open = left.find("${"); open != std::string_view::npos; open = left.find("${")) {
    const auto close = left.find('}', open);
    if (close == std::string_view::npos) break;
    const std::string_view name = left.substr(open + 2, close - open - 2);
    out += left.substr(0, open);
    if (name == "topic") {
      for (const char c : record.topic) out += c == '.' ? '_' : c;
    } else if (!name.starts_with("source.")) {
      out += left.substr(open, close - open + 1);
    } else if (record.value.value.is_null()) {
      return std::nullopt;  // a tombstone; the delete event before it named the table
    } else {
      const FieldView source = view_field(record.value.schema, record.value.value, "source");
      const auto* text =
          view_field(source.schema, *source.value, name.substr(name.find('.') + 1)).value->as<std::string>();
      if (!is_event || text == nullptr)
        return fail(Errc::kMalformed, fmt::format("the record has no {} for the table's name", name));
      out += *text;
    }
    left.remove_prefix(close + 1);
  }
  return out.append(left);
}

Result<SchemaAndValue> DebeziumRecords::key_of(const SinkRecord& record, const SchemaRef& row_schema,
                                               const Value& row) {
  if (key_mode_ == "none") return SchemaAndValue();
  if (key_mode_ == "record_value") return project(row_schema, row, record.topic, true);
  if (key_mode_ == "kafka") {
    return struct_of({{"__connect_topic", {schema_of(Type::kString), record.topic}},
                      {"__connect_partition", {schema_of(Type::kInt32), record.partition}},
                      {"__connect_offset", {schema_of(Type::kInt64), record.offset}}});
  }
  const SchemaAndValue& key = record.key;
  const bool is_header = key_mode_ == "record_header";
  if (is_header ? record.headers.empty() : !key.schema || key.value.is_null()) {
    return fail(Errc::kMalformed,
                fmt::format("primary.key.mode={} needs {}", key_mode_, is_header ? "headers" : "a key with a schema"));
  }
  if (!is_header && key.schema->type == Type::kStruct) return project(key.schema, key.value, record.topic, true);
  if (!is_header && key_fields_.size() != 1) {
    return fail(Errc::kMalformed, "the key is not a struct, so primary.key.fields must name one column");
  }
  const SchemaAndValue made = is_header ? struct_of(record.headers) : struct_of({{key_fields_.front(), key}});
  return project(made.schema, made.value, record.topic, true);
}

bool DebeziumRecords::is_chosen(const std::string& topic, const std::string& field, bool is_key) const {
  if (is_key && !key_fields_.empty()) return std::ranges::find(key_fields_, field) != key_fields_.end();
  const auto names_it = [&](const std::string& entry) { return entry == field || entry == topic + ":" + field; };
  return (included_.empty() || std::ranges::any_of(included_, names_it)) && std::ranges::none_of(excluded_, names_it);
}

Result<const DebeziumRecords::Projection*> DebeziumRecords::projection_of(const SchemaRef& schema,
                                                                          const std::string& topic, bool is_key) {
  const auto known = std::ranges::find_if(projections_, [&](const Projection& one) {
    return one.is_key == is_key && one.topic == topic && same(one.original, schema);
  });
  if (known != projections_.end()) return &*known;
  Projection out{.original = schema, .topic = topic, .is_key = is_key};
  Schema chosen{.type = Type::kStruct};
  for (std::size_t i = 0; i < schema->fields.size(); ++i) {
    const Field& field = schema->fields[i];
    if (!is_chosen(topic, field.name, is_key)) continue;
    auto column = DebeziumColumn::of(field.schema, target_);
    if (!column)
      return fail(Errc::kMalformed, fmt::format("the default of column {}: {}", field.name, column.error().message));
    chosen.fields.push_back({field.name, column->schema()});
    out.fields.push_back(i);
    out.columns.push_back(std::move(*column));
  }
  if (is_key && (out.fields.empty() || out.fields.size() < key_fields_.size())) {
    return fail(Errc::kMalformed,
                fmt::format("the record lacks fields of its primary key {}", fmt::join(key_fields_, ", ")));
  }
  out.schema = std::make_shared<const Schema>(std::move(chosen));
  constexpr std::size_t kMaxProjections = 1000;
  if (projections_.size() >= kMaxProjections) projections_.clear();
  return &projections_.emplace_back(std::move(out));
}

Result<SchemaAndValue> DebeziumRecords::project(const SchemaRef& schema, const Value& value, const std::string& topic,
                                                bool is_key) {
  const auto* fields = value.as<Value::Struct>();
  if (!schema || fields == nullptr) {
    return fail(Errc::kMalformed,
                "the record has no row with a schema: JsonConverter gives one with schemas.enable=true");
  }
  DOHLE_ASSIGN(const Projection* projection, projection_of(schema, topic, is_key));
  Value::Struct out;
  out.fields.reserve(projection->fields.size());
  for (std::size_t i = 0; i < projection->fields.size(); ++i) {
    const Value& field = fields->fields[projection->fields[i]];
    const bool is_placeholder = !is_key && is_unavailable(field);
    auto converted = is_placeholder ? Value(kUnavailableValue) : projection->columns[i].convert(field);
    if (!converted) {
      return fail(Errc::kMalformed,
                  fmt::format("column {}: {}", projection->schema->fields[i].name, converted.error().message));
    }
    out.fields.push_back(std::move(*converted));
  }
  return SchemaAndValue{projection->schema, std::move(out)};
}

}  // namespace dohle::connect
