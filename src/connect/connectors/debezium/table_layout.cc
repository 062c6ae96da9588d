#include "connectors/debezium/table_layout.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include <base/collections.h>
#include <base/log.h>
#include <base/property_lists.h>

#include "connectors/debezium/shared_settings.h"

namespace dohle::connect::debezium {
namespace {

SchemaRef source_block_schema(std::string_view connector, const std::vector<Field>& own_fields) {
  const auto text = schema_of(Type::kString);
  const auto number = schema_of(Type::kInt64, true);
  Schema snapshot{.type = Type::kString, .optional = true, .name = "io.debezium.data.Enum", .version = 1};
  snapshot.parameters = {
      {"allowed", "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental"}};
  snapshot.default_value = "false";
  std::vector<Field> fields{{"version", text},
                            {"connector", text},
                            {"name", text},
                            {"ts_ms", schema_of(Type::kInt64)},
                            {"snapshot", std::make_shared<const Schema>(std::move(snapshot))},
                            {"db", text},
                            {"sequence", schema_of(Type::kString, true)},
                            {"ts_us", number},
                            {"ts_ns", number}};
  fields.insert(fields.end(), own_fields.begin(), own_fields.end());
  return versioned_struct(fmt::format("io.debezium.connector.{}.Source", connector), std::move(fields));
}

SchemaRef envelope_schema(const std::string& name, const SchemaRef& value, const SchemaRef& source) {
  const auto number = schema_of(Type::kInt64, true);
  return std::make_shared<const Schema>(Schema{.type = Type::kStruct,
                                               .name = name,
                                               .version = 2,
                                               .fields = {{"before", value},
                                                          {"after", value},
                                                          {"source", source},
                                                          {"transaction", transaction_block_schema()},
                                                          {"op", schema_of(Type::kString)},
                                                          {"ts_ms", number},
                                                          {"ts_us", number},
                                                          {"ts_ns", number}}});
}

void add_source_type(Schema& schema, const SourceColumn& column) {
  schema.parameters.emplace_back("__debezium.source.column.type", column.type_name);
  if (column.length) schema.parameters.emplace_back("__debezium.source.column.length", std::to_string(*column.length));
  if (column.scale) schema.parameters.emplace_back("__debezium.source.column.scale", std::to_string(*column.scale));
  schema.parameters.emplace_back("__debezium.source.column.name", column.name);
}

}  // namespace

SchemaRef versioned_struct(std::string_view name, std::vector<Field> fields, bool optional) {
  Schema out = semantic_schema(Type::kStruct, name);
  out.optional = optional;
  out.fields = std::move(fields);
  return std::make_shared<const Schema>(std::move(out));
}

SchemaRef array_of(SchemaRef elements, bool optional) {
  return std::make_shared<const Schema>(
      Schema{.type = Type::kArray, .optional = optional, .values = std::move(elements)});
}

const SchemaRef& transaction_block_schema() {
  static const SchemaRef kSchema = versioned_struct("event.block",
                                                    {{"id", schema_of(Type::kString)},
                                                     {"total_order", schema_of(Type::kInt64)},
                                                     {"data_collection_order", schema_of(Type::kInt64)}},
                                                    true);
  return kSchema;
}

RecordStyle RecordStyle::of(const Config& config, std::string_view connector, const std::vector<Field>& source_fields) {
  std::string skipped;
  for (const std::string& operation : list_items(word(config, "skipped.operations"))) {
    if (operation.size() == 1) skipped += operation;
  }
  return {.connector = std::string(connector),
          .source_schema = source_block_schema(connector, source_fields),
          .server = config.text("topic.prefix"),
          .database = config.text("database.dbname"),
          .delimiter = config.text("topic.delimiter"),
          .transaction_topic = config.text("topic.transaction"),
          .schema_names = name_adjustment(word(config, "schema.name.adjustment.mode")),
          .field_names = name_adjustment(word(config, "field.name.adjustment.mode")),
          .modes = ValueModes::of(config),
          .with_tombstones = config.flag("tombstones.on.delete"),
          .with_transactions = config.flag("provide.transaction.metadata"),
          .with_context_headers = config.flag("extended.headers.enabled"),
          .skips_unchanged = config.flag("skip.messages.without.change"),
          .tolerates_unmasked = config.is("unmaskable.column.handling.mode", "warn"),
          .skipped = std::move(skipped)};
}

std::string table_topic(const RecordStyle& style, const std::string& schema, const std::string& table) {
  return topic_name(style.server + style.delimiter + schema + style.delimiter + table);
}

TableLayout::TableLayout(std::string schema_name, std::string table_name, const std::vector<SourceColumn>& columns,
                         const std::vector<std::string>& primary_key, const CaptureFilter& filter,
                         const RecordStyle& style)
    : schema(std::move(schema_name)),
      table(std::move(table_name)),
      topic(table_topic(style, schema, table)),
      needed_(columns.size()) {
  const std::string name = adjusted(topic, style.schema_names, true);
  Schema value{.type = Type::kStruct, .optional = true, .name = name + ".Value"};
  for (std::size_t i = 0; i < columns.size(); ++i) {
    const SourceColumn& column = columns[i];
    if (!filter.takes_column(schema, table, column.name)) continue;
    if (column.schema) {
      value.fields.push_back(add_value_column(i, column, *column.schema, filter, style));
    } else if (style.modes.unknown_types == ValueModes::UnknownTypes::kFail) {
      problem = fmt::format(
          "{}.{}.{} has a type that the topic's schema leaves out; include.unknown.datatypes=text "
          "adds the column, and false omits it",
          schema, table, column.name);
    }
  }
  std::vector<std::string> key_names = filter.key_columns(schema, table, to_vector(columns, &SourceColumn::name));
  if (key_names.empty()) key_names = primary_key;
  Schema key{.type = Type::kStruct, .name = name + ".Key"};
  for (const std::string& key_name : key_names) {
    const auto column = std::ranges::find(columns, key_name, &SourceColumn::name);
    if (column == columns.end()) continue;
    const std::optional<Schema>& field = column->schema;
    if (!field) {
      problem = fmt::format(
          "the key would lack {}.{}.{}, whose type is unknown; set include.unknown.datatypes=text, or "
          "name other message.key.columns",
          schema, table, key_name);
      continue;
    }
    if (const ColumnMask* mask = filter.mask(schema, table, key_name); mask != nullptr && !mask->is_truncation())
      note_unmasked(key_name, "it is in the key; name other message.key.columns", style);
    key_.push_back(static_cast<std::size_t>(column - columns.begin()));
    needed_[key_.back()] = true;
    key.fields.push_back({adjusted(key_name, style.field_names, false), std::make_shared<const Schema>(*field)});
  }
  if (!key_.empty()) key_schema = std::make_shared<const Schema>(std::move(key));
  const auto is_in_record_key = [&](const std::string& column) { return std::ranges::count(key_names, column) > 0; };
  if (!std::ranges::all_of(primary_key, is_in_record_key)) find_identity_fields(columns, primary_key, value);
  envelope = envelope_schema(name + ".Envelope", std::make_shared<const Schema>(std::move(value)), style.source_schema);
}

void TableLayout::note_unmasked(const std::string& column, std::string_view why, const RecordStyle& style) {
  const std::string text = fmt::format("{}.{}.{} cannot be masked, because {}", schema, table, column, why);
  if (style.tolerates_unmasked) {
    log::warn("connect", "{}", text);
  } else {
    problem = text + ". unmaskable.column.handling.mode=warn publishes it unmasked";
  }
}

void TableLayout::find_identity_fields(const std::vector<SourceColumn>& columns,
                                       const std::vector<std::string>& primary_key, const Schema& value) {
  for (std::size_t i = 0; i < value_.size(); ++i) {
    if (value_[i].mask || std::ranges::count(primary_key, columns[value_[i].index].name) == 0) continue;
    identity_fields.push_back(value.fields[i].name);
  }
  if (identity_fields.size() != primary_key.size()) identity_fields.clear();
}

Field TableLayout::add_value_column(std::size_t index, const SourceColumn& column, Schema field,
                                    const CaptureFilter& filter, const RecordStyle& style) {
  std::optional<ColumnMask> mask;
  if (const ColumnMask* asked = filter.mask(schema, table, column.name)) {
    if (field.type == Type::kString || (field.type == Type::kBytes && !field.name && asked->is_truncation())) {
      mask = *asked;
      has_masks_ = true;
    } else if (!asked->is_truncation()) {
      note_unmasked(column.name, "it is not a text column; column.exclude.list leaves it out", style);
    }
    asked->mark(field, column.longest);
  } else if (filter.propagates_type(schema, table, column.name, column.type_name)) {
    add_source_type(field, column);
  }
  needed_[index] = true;
  value_.push_back({index, std::move(mask), column.longest});
  return {adjusted(column.name, style.field_names, false), std::make_shared<const Schema>(std::move(field))};
}

void TableLayout::make_optional(std::size_t column) {
  const auto relaxed = [](const SchemaRef& row, std::ptrdiff_t index) {
    Schema out = *row;
    SchemaRef& field = out.fields[static_cast<std::size_t>(index)].schema;
    Schema optional = *field;
    optional.optional = true;
    optional.default_value = {};
    field = std::make_shared<const Schema>(std::move(optional));
    return std::make_shared<const Schema>(std::move(out));
  };
  if (const auto at = std::ranges::find(key_, column); at != key_.end())
    key_schema = relaxed(key_schema, at - key_.begin());
  const auto at = std::ranges::find(value_, column, &ValueColumn::index);
  if (at == value_.end()) return;
  Schema changed = *envelope;
  changed.fields[0].schema = changed.fields[1].schema =
      relaxed(changed.fields[0].schema, at - value_.begin());  // before and after
  envelope = std::make_shared<const Schema>(std::move(changed));
}

bool TableLayout::is_in_key(std::size_t column) const { return std::ranges::find(key_, column) != key_.end(); }

RowImage TableLayout::image(Value::List cells) const {
  RowImage out;
  if (!key_.empty()) {
    Value::Struct key;
    key.fields.reserve(key_.size());
    for (const std::size_t index : key_) key.fields.push_back(cells[index]);
    out.key = std::move(key);
  }
  if (value_.size() == cells.size() && !has_masks_) {
    out.value = Value::Struct{std::move(cells)};
    return out;
  }
  Value::Struct value;
  value.fields.reserve(value_.size());
  for (const ValueColumn& column : value_) {
    Value& cell = cells[column.index];
    if (column.mask) cell = column.mask->apply(std::move(cell), column.longest);
    value.fields.push_back(std::move(cell));
  }
  out.value = std::move(value);
  return out;
}

}  // namespace dohle::connect::debezium
