#include "connectors/jdbc/sink_table.h"

#include <algorithm>
#include <array>
#include <memory>

#include <base/ascii.h>
#include <fmt/format.h>

#include "data/text_syntax.h"

namespace dohle::connect {
namespace {

using From = SinkTable::Column::From;

// "shop.orders" is a table in a schema. A part in quotes may contain dots.
TableName table_name(const std::string& format, const std::string& topic) {
  const std::string whole = with_replaced(format, "${topic}", topic);
  TableName out;
  std::string_view left = whole;
  for (;;) {
    const bool has_quote = left.starts_with('"') || left.starts_with('`') || left.starts_with('[');
    const auto close = has_quote ? left.find(left.front() == '[' ? ']' : left.front(), 1) : std::string_view::npos;
    const auto dot = left.find('.', close == std::string_view::npos ? 0 : close);
    const std::string_view part = left.substr(0, dot);
    out.emplace_back(close != std::string_view::npos && close + 1 == part.size() ? part.substr(1, close - 1) : part);
    if (dot == std::string_view::npos) return out;
    left = left.substr(dot + 1);
  }
}

bool is_empty_value(const Value& value) { return value == Value("") || value == Value(Value::Octets()); }

// Of a field in timestamp.fields.list. A string may have more digits than 64 bits hold.
Result<std::int64_t> epoch_micros(const Value& value, bool is_nanoseconds) {
  std::string text = to_text({{}, value});
  if (is_nanoseconds && text != "0") {
    if (!text.ends_with("000"))
      return fail(Errc::kMalformed, "the value has nanoseconds, but columns hold microseconds");
    text.resize(text.size() - 3);
  }
  if (const auto number = parse_number<std::int64_t>(text)) return *number;
  return fail(Errc::kMalformed, "the value is not an integer, which timestamp.fields.list requires");
}

const Schema& element_of(const Schema& schema) { return schema.values ? element_of(*schema.values) : schema; }

// A column that was made for the plain value of one of Debezium's types, such as a BIGINT, keeps getting that.
bool holds_plain_value(const ColumnType& column, const Schema& schema) {
  using enum ColumnType::Kind;
  if (element_of(schema).type == Type::kStruct) return false;
  return column.kind != kOther && column.kind < kDate && (column.kind != kIntegerOrDouble || schema.type != Type::kString);
}

// Debezium's default for an expression such as now() or gen_random_uuid(). Those for numbers, booleans and text cannot
// be told from ordinary defaults.
bool has_stand_in_default(const Schema& schema) {
  if (const auto* text = schema.default_value.as<std::string>()) {
    if (!schema.name && schema.parameters.empty()) return false;  // plain text
    if (text->starts_with("1970-01-01")) return text->find_first_not_of("0:.+ TZ", 10) == std::string::npos;
    return *text == "00000000-0000-0000-0000-000000000000" ||
           (text->starts_with("00:00:00") && text->find_first_not_of("0:.Z") == std::string::npos);
  }
  const std::string name = schema.name.value_or("");
  return schema.default_value == Value(std::int64_t{0}) &&
         (name.ends_with("Date") || name.ends_with("Time") || name.ends_with("Timestamp"));
}

}  // namespace

const SchemaRef& truncate_marker() {
  static const SchemaRef kMarker = std::make_shared<const Schema>(Schema{.type = Type::kStruct, .name = "truncate"});
  return kMarker;
}

SinkOptions SinkOptions::from(const Config& config) {
  SinkOptions out;
  const std::string& insert = config.text("insert.mode");
  const std::string& key = config.text("pk.mode");
  if (insert == "upsert") out.insert = InsertMode::kUpsert;
  if (insert == "update") out.insert = InsertMode::kUpdate;
  if (key == "kafka") out.key = KeyMode::kKafka;
  if (key == "record_key") out.key = KeyMode::kRecordKey;
  if (key == "record_value") out.key = KeyMode::kRecordValue;
  out.key_fields = config.list("pk.fields");
  out.value_fields = config.list("fields.whitelist");
  out.table_format = config.text("table.name.format");
  out.deletes = config.flag("delete.enabled");
  out.quotes = !config.is("quote.sql.identifiers", "never");
  out.times = TimeRules::of(config).value_or(TimeRules());  // it was checked
  if (!config.text("replace.null.with.default").empty()) out.replaces_null = config.flag("replace.null.with.default");
  out.timestamp_fields = config.list("timestamp.fields.list");
  out.has_nanoseconds = config.is("timestamp.precision.mode", "nanoseconds");
  out.holds_lock = !config.is("mssql.use.merge.holdlock", "false");
  out.inserts_identity = config.flag("dialect.sqlserver.identity.insert");
  out.empty_as_null = config.flag("oracle.empty.as.null");
  out.inserts_unavailable = config.is("behavior.on.unavailable.values", "write");
  out.string_column = config.text("string.output.value.column.name");
  return out;
}

Result<SinkTable> SinkTable::of(const SinkRecord& record, const SinkOptions& options, const Dialect& dialect) {
  SinkTable out;
  out.dialect_ = &dialect;
  out.topic_ = record.topic;
  out.key_schema_ = record.key.schema;
  out.value_schema_ = record.value.schema;
  out.name_ = table_name(options.table_format, record.topic);
  out.deletes_ = record.value.value.is_null();
  out.options_ = options;
  if (!options.quotes) {
    for (std::string& part : out.name_) part = dialect.unquoted(part);
  }
  if (const std::string_view schema = dialect.traits().default_schema; !schema.empty() && out.name_.size() == 1) {
    out.name_.emplace(out.name_.begin(), schema);
  }
  if (out.truncates()) return out;
  if (out.deletes_ && !options.deletes) {
    return fail(Errc::kMalformed, "a record without a value deletes a row only with delete.enabled=true");
  }
  DOHLE_TRY(out.add_keys(record));
  out.keys_ = out.columns_.size();
  if (!out.deletes_) DOHLE_TRY(out.add_values(record));
  out.kept_fields_ = out.unavailable_fields(record);
  const auto is_kept = [&out](const Column& column) {
    return column.from == From::kValueField && std::ranges::count(out.kept_fields_, column.field) > 0;
  };
  const auto values = out.columns_.begin() + static_cast<std::ptrdiff_t>(out.keys_);
  out.columns_.erase(std::remove_if(values, out.columns_.end(), is_kept), out.columns_.end());
  if (out.columns_.empty()) return fail(Errc::kMalformed, "a record has no field that could be a column");
  for (Column& column : out.columns_) {
    const bool can_count =
        column.schema->type == Type::kString || (column.schema->type == Type::kInt64 && !column.schema->is(kTimestamp));
    column.is_epoch_time =
        can_count && std::ranges::find(options.timestamp_fields, column.name) != options.timestamp_fields.end();
    if (!options.quotes) column.name = dialect.unquoted(column.name);
    if (options.has_column_types || column.is_epoch_time) continue;
    if (!element_of(*column.schema).name.value_or("").starts_with("io.debezium.")) continue;
    DOHLE_ASSIGN(column.semantic, DebeziumColumn::of(column.schema, DebeziumColumn::Target::of(dialect, options.times.zone)));
  }
  out.stored_.resize(out.columns_.size());
  return out;
}

bool SinkTable::fits(const SinkRecord& record) const {
  return record.topic == topic_ && record.value.value.is_null() == deletes_ &&
         (record.value.schema == truncate_marker()) == truncates() && same(record.key.schema, key_schema_) &&
         same(record.value.schema, value_schema_) && unavailable_fields(record) == kept_fields_;
}

// An insert has no row whose value could stay; see bind().
std::vector<std::size_t> SinkTable::unavailable_fields(const SinkRecord& record) const {
  std::vector<std::size_t> out;
  const auto* row = record.value.value.as<Value::Struct>();
  if (row == nullptr || options_.insert == InsertMode::kInsert) return out;
  for (std::size_t i = 0; i < row->fields.size(); ++i) {
    if (is_unavailable(row->fields[i])) out.push_back(i);
  }
  return out;
}

void SinkTable::add_fields(const SchemaRef& schema, Column::From from, const std::vector<std::string>& names) {
  for (std::size_t i = 0; i < schema->fields.size(); ++i) {
    const Field& field = schema->fields[i];
    const bool is_wanted = names.empty() || std::ranges::find(names, field.name) != names.end();
    const bool is_there = std::ranges::find(columns_, field.name, &Column::name) != columns_.end();
    if (is_wanted && !is_there) columns_.push_back({field.name, field.schema, from, i});
  }
}

Result<> SinkTable::add_keys(const SinkRecord& record) {
  if (options_.key == KeyMode::kNone) return {};
  if (options_.key == KeyMode::kKafka) {
    const std::array<std::string, 3> kUsual{"__connect_topic", "__connect_partition", "__connect_offset"};
    const auto name = [&](std::size_t i) {
      return options_.key_fields.size() == 3 ? options_.key_fields[i] : kUsual[i];
    };
    columns_ = {{name(0), schema_of(Type::kString), From::kTopic},
                {name(1), schema_of(Type::kInt32), From::kPartition},
                {name(2), schema_of(Type::kInt64), From::kOffset}};
    return {};
  }
  const bool is_key = options_.key == KeyMode::kRecordKey;
  const SchemaAndValue& source = is_key ? record.key : record.value;
  const std::string_view what = is_key ? "key" : "value";
  if (!source.schema || source.value.is_null()) {
    return fail(Errc::kMalformed, fmt::format("a record's {} has no schema, or is missing; pk.mode needs it", what));
  }
  if (source.schema->type != Type::kStruct) {
    if (!is_key || options_.key_fields.size() != 1) {
      return fail(Errc::kMalformed, fmt::format("a record's {} is not a struct: pk.fields has to name one column",
                                                what));
    }
    columns_.push_back({options_.key_fields.front(), source.schema, From::kKey});
    return {};
  }
  for (const std::string& name : options_.key_fields) {
    if (!source.schema->field(name))
      return fail(Errc::kMalformed, fmt::format("a record's {} has no field {}", what, name));
  }
  add_fields(source.schema, is_key ? From::kKeyField : From::kValueField, options_.key_fields);
  return {};
}

Result<> SinkTable::add_values(const SinkRecord& record) {
  if (record.value.schema && record.value.schema->type == Type::kString) {
    if (!options_.value_fields.empty() || !options_.timestamp_fields.empty()) {
      return fail(Errc::kMalformed,
                  "fields.whitelist and timestamp.fields.list do not apply to a value that is a string");
    }
    if (std::ranges::find(columns_, options_.string_column, &Column::name) != columns_.end()) {
      return fail(Errc::kMalformed, "string.output.value.column.name names a key column");
    }
    columns_.push_back({options_.string_column, schema_of(Type::kString, true), From::kValue});
    return {};
  }
  if (!record.value.schema || record.value.schema->type != Type::kStruct) {
    return fail(Errc::kMalformed,
                "a record's value is not a struct with a schema: JsonConverter gives one with schemas.enable=true");
  }
  add_fields(record.value.schema, From::kValueField, options_.value_fields);
  return {};
}

Result<SqlParameters> SinkTable::row(const SinkRecord& record) const {
  SqlParameters out;
  out.reserve(columns_.size());
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    const Column& column = columns_[i];
    Value made;
    const Value* value = &made;
    switch (column.from) {
      case From::kKey:
      case From::kKeyField:
        if (record.key.value.is_null()) return fail(Errc::kMalformed, "a record has no key; pk.mode needs it");
        value =
            column.from == From::kKey ? &record.key.value : &record.key.value.as<Value::Struct>()->fields[column.field];
        break;
      case From::kValue:
        value = &record.value.value;
        break;
      case From::kValueField:
        value = &record.value.value.as<Value::Struct>()->fields[column.field];
        break;
      case From::kTopic:
        made = record.topic;
        break;
      case From::kPartition:
        made = record.partition;
        break;
      case From::kOffset:
        made = record.offset;
        break;
    }
    if (value->is_null() && (i < keys_ || options_.replaces_null.value_or(stored_[i].never_null)))
      value = &column.schema->default_value;
    auto bound = bind(column, stored_[i].description, *value);
    if (!bound) return fail(bound.error().code, fmt::format("column {}: {}", column.name, bound.error().message));
    out.push_back(std::move(*bound));
  }
  return out;
}

Result<Value> SinkTable::bind(const Column& column, const ColumnType& type, const Value& value) const {
  if (value.is_null() || (options_.empty_as_null && type.limits.empty_is_null && is_empty_value(value))) return Value();
  if (options_.insert == InsertMode::kInsert && !options_.inserts_unavailable) DOHLE_TRY(check_available(value));
  if (column.is_epoch_time) {
    DOHLE_ASSIGN(const std::int64_t micros, epoch_micros(value, options_.has_nanoseconds));
    DOHLE_ASSIGN(Value instant, fit_instant(micros, type, options_.times));
    return dialect_->for_column(std::move(instant), type);
  }
  // A string that stays as it is takes the path of any other string, without a copy.
  const bool is_plain_text = column.semantic && column.semantic->keeps_values() &&
                             column.schema->type == Type::kString && !type.stores_times_as_numbers;
  if (column.semantic && !is_plain_text && !holds_plain_value(type, *column.schema)) {
    DOHLE_ASSIGN(const Value converted, column.semantic->convert(value));
    const Column plain{{}, column.semantic->schema()};
    if (!type.stores_times_as_numbers || !column.schema->name.value_or("").ends_with("Timestamp"))
      return bind(plain, type, converted);
    ColumnType timestamp = type;
    timestamp.kind = ColumnType::Kind::kTimestamp;
    return bind(plain, timestamp, converted);
  }
  DOHLE_ASSIGN(const std::optional<Value> fitted, fit_to_column(*column.schema, value, type, options_.times));
  DOHLE_ASSIGN(Value bound, dialect_->bound(*column.schema, fitted ? *fitted : value));
  return dialect_->for_column(std::move(bound), type);
}

void SinkTable::set_columns(const std::vector<TableColumn>& there) {
  is_there_ = !there.empty();
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    const auto at = std::ranges::find_if(
        there, [&](const TableColumn& one) { return dialect_->same_name(one.name, columns_[i].name); });
    stored_[i] = {};
    if (at == there.end()) continue;
    stored_[i] = {at->type.empty() ? "?" : at->type, dialect_->describe(at->declared.empty() ? at->type : at->declared),
                  at->never_null, at->is_counted};
  }
  unused_.clear();
  inner_unused_ = 0;
  for (const TableColumn& one : there) {
    const auto is_it = [&](const std::string& name) { return dialect_->same_name(one.name, name); };
    const auto is_kept = [&](std::size_t field) {
      const std::string& name = value_schema_->fields[field].name;
      return is_it(options_.quotes ? name : dialect_->unquoted(name));
    };
    if (std::ranges::any_of(columns_, is_it, &Column::name) || std::ranges::any_of(kept_fields_, is_kept)) {
      inner_unused_ = unused_.size();
    } else {
      unused_.push_back(one.name);
    }
  }
}

Result<> SinkTable::check_existing_rows(const std::vector<std::string>& unused_before) const {
  // In other records, a new field's default is by definition its value in the older ones.
  const bool is_captured =
      options_.has_column_types || (value_schema_ && value_schema_->name.value_or("").ends_with(".Value"));
  if (!is_captured) return {};
  // A renamed column keeps its place, so one at the end can only have been at the end.
  const bool is_appended = std::ranges::is_partitioned(stored_, [](const Stored& one) { return !one.type.empty(); });
  const auto vanished =
      std::find_if(unused_.begin() + static_cast<std::ptrdiff_t>(is_appended ? inner_unused_ : 0), unused_.end(),
                   [&](const std::string& name) { return std::ranges::count(unused_before, name) == 0; });
  for (const Column& column : missing()) {
    if (vanished == unused_.end() && !has_stand_in_default(*column.schema)) continue;
    const std::string cause = vanished == unused_.end() ? "its default stands for an expression such as now()"
                                                        : "it may be the new name of " + *vanished;
    // Not "rename the column": records with the old name may be repeated.
    return fail(Errc::kMalformed,
                fmt::format("{} has no column {}, and existing rows have no value for it: {}. Add the "
                            "column manually, and take a snapshot of the source table to fill it",
                            dialect_->quoted(name_), column.name, cause));
  }
  return {};
}

bool SinkTable::needs_utc_session() const {
  return options_.times.zone.is_utc() && session_zone_column("io.debezium.time.ZonedTimestamp") != nullptr;
}

const SinkTable::Column* SinkTable::session_zone_column(std::string_view logical_type) const {
  if (dialect_ != &mariadb_dialect()) return nullptr;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    if (columns_[i].schema->is(logical_type) && stored_[i].type.starts_with("timestamp")) return &columns_[i];
  }
  return nullptr;
}

std::vector<SinkTable::Column> SinkTable::missing() const {
  std::vector<Column> out;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    if (stored_[i].type.empty()) out.push_back(columns_[i]);
  }
  return out;
}

SqlTarget SinkTable::target() const {
  SqlTarget out{.table = dialect_->quoted(name_), .keys = keys_, .holds_lock = options_.holds_lock};
  for (const Column& column : columns_) out.columns.push_back(dialect_->quoted(column.name));
  out.inserts_identity = options_.inserts_identity && std::ranges::any_of(stored_, &Stored::is_identity);
  for (const Stored& stored : stored_) out.types.push_back(stored.type);
  return out;
}

SqlBatch SinkTable::write(InsertMode mode, std::vector<SqlParameters> rows) const {
  return deletes_ ? dialect_->remove(target(), std::move(rows)) : dialect_->write(mode, target(), std::move(rows));
}

SqlBatch SinkTable::write_each(InsertMode mode, std::vector<SqlParameters> rows) const {
  return deletes_ ? dialect_->remove(target(), std::move(rows)) : dialect_->write_each(mode, target(), std::move(rows));
}

SqlStatement SinkTable::find(const SqlParameters& row) const {
  return {dialect_->any_row(dialect_->quoted(name_), dialect_->key_condition(target())),
          {row.begin(), row.begin() + static_cast<std::ptrdiff_t>(keys_)}};
}

SqlStatement SinkTable::probe(const std::vector<SqlParameters>& rows, std::size_t column) const {
  return dialect_->probe(stored_[column].description.declared, rows, column);
}

Result<std::string> SinkTable::definition(const Column& given, bool is_key) const {
  const Column column = given.semantic ? Column{given.name, given.semantic->schema()} : given;
  auto type =
      column.is_epoch_time ? dialect_->microsecond_timestamp_type() : dialect_->column_type(*column.schema, is_key);
  const bool has_column_types = options_.has_column_types || given.semantic;
  for (const auto& [name, value] : column.schema->parameters) {
    if (has_column_types && name == kColumnTypeParameter) type = value;
  }
  if (!type) return fail(type.error().code, column.name + ": " + type.error().message);
  std::string out = dialect_->quoted(column.name) + " " + *type;
  if (!column.schema->default_value.is_null()) {
    // The column does not exist yet. Of its type, only the zone of times matters here.
    ColumnType description = dialect_->describe("");
    if (column.is_epoch_time || column.schema->is(kTimestamp)) description.kind = ColumnType::Kind::kTimestamp;
    if (column.schema->is(kTime)) description.kind = ColumnType::Kind::kTime;
    if (has_column_types && type->starts_with("DATETIME")) description.kind = ColumnType::Kind::kTimestamp;
    description.takes_bytes = true;
    if (dialect_->traits().describes_new_types) description = dialect_->describe(*type);
    if (!description.limits.empty_is_null || !is_empty_value(column.schema->default_value)) {
      const auto value = bind(column, description, column.schema->default_value);
      if (!value) return fail(value.error().code, fmt::format("the default of {}: {}", column.name, value.error().message));
      out += " DEFAULT " + dialect_->default_sql(*value, *type);
    }
  }
  return is_key || !column.schema->optional ? out + " NOT NULL" : out + " NULL";
}

Result<std::string> SinkTable::create_sql() const {
  std::string columns;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    DOHLE_ASSIGN(const std::string one, definition(columns_[i], i < keys_));
    columns += (i > 0 ? ", " : "") + one;
  }
  if (keys_ > 0) {
    const auto name = [&](std::size_t i) { return dialect_->quoted(columns_[i].name); };
    columns += fmt::format(", PRIMARY KEY ({})", joined(0, keys_, ", ", name));
  }
  return fmt::format("CREATE TABLE {} ({}){}", dialect_->quoted(name_), columns, dialect_->table_options());
}

Result<std::string> SinkTable::add_column_sql(const Column& column) const {
  if (!column.schema->optional && column.schema->default_value.is_null()) {
    return fail(Errc::kMalformed, fmt::format("{} has no column {}, and existing rows have no value for it: its field "
                                              "has to be optional, or have a default",
                                              dialect_->quoted(name_), column.name));
  }
  DOHLE_ASSIGN(const std::string one, definition(column, false));
  return fmt::format("ALTER TABLE {} {} {}", dialect_->quoted(name_), dialect_->traits().add_column, one);
}

}  // namespace dohle::connect
