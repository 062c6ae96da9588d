#include "tables/record_table.h"

#include <algorithm>
#include <utility>

#include <base/collections.h>
#include <base/exact_number.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <formats/avro/avro_schema.h>
#include <formats/avro/logical_types.h>
#include <formats/protobuf/protobuf_schema.h>
#include <google/protobuf/descriptor.h>
#include <snappy.h>

#include "tables/csv_writer.h"

namespace dohle::console {
namespace {

using AvroType = registry::avro::Schema;
using AvroKind = registry::avro::Type;

constexpr std::uint8_t kHoldsBoolean = 1;
constexpr std::uint8_t kHoldsLong = 2;
constexpr std::uint8_t kHoldsDouble = 4;
constexpr std::uint8_t kHoldsHugeLong = 8;  // a double would round it
constexpr std::uint8_t kHoldsText = 16;

std::uint8_t kind_of_cell(std::string_view json) {
  if (json == "true" || json == "false") return kHoldsBoolean;
  if (const auto integer = parse_number<std::int64_t>(json))
    return static_cast<__int128>(static_cast<double>(*integer)) == *integer ? kHoldsLong : kHoldsHugeLong;
  const auto number = parse_number<double>(json);
  return number && ExactNumber::parse(fmt::format("{}", *number)) == ExactNumber::parse(json) ? kHoldsDouble
                                                                                              : kHoldsText;
}

const AvroType* member_type(const AvroType* type, std::string_view name) {
  if (type == nullptr) return nullptr;
  if (const auto* field = find_by(type->fields, &registry::avro::Field::name, name)) return field->type;
  const bool is_optional =
      type->branches.size() == 2 && std::ranges::count(type->branches, AvroKind::kNull, &AvroType::type) == 1;
  return is_optional ? member_type(type->branches[type->branches[0]->type == AvroKind::kNull ? 1 : 0], name) : nullptr;
}

// Null if the type has to be inferred from the cells.
const AvroType* declared_type(const registry::RegisteredSchema* schema, const FieldPath& path,
                              const std::string& name) {
  static const AvroType kLong{.type = AvroKind::kLong};
  if (schema == nullptr || schema->parsed->type() == "JSON") return nullptr;
  if (schema->parsed->type() == "PROTOBUF") {
    // Its JSON quotes 64-bit integers.
    const auto& file = static_cast<const registry::ProtobufSchema&>(*schema->parsed).file();
    const std::string& member = name.empty() && path.steps.size() == 1 ? path.steps.front().name : name;
    // The record may be any of the file's messages.
    const AvroType* type = nullptr;
    for (int at = 0; at < file.message_type_count(); ++at) {
      const auto* field = file.message_type(at)->FindFieldByCamelcaseName(member);
      if (field == nullptr) continue;
      if (field->is_repeated() || field->cpp_type() != google::protobuf::FieldDescriptor::CPPTYPE_INT64) return nullptr;
      type = &kLong;
    }
    return type;
  }
  const AvroType* type = &avro_root(*schema->parsed);
  if (path.is_all_value_members()) return name.empty() ? type : member_type(type, name);
  for (const PathStep& step : path.steps) type = member_type(type, step.name);
  return type;
}

// Equal for types that differ only in being optional. False if Parquet cannot represent the type.
bool append_signature(std::string& out, const AvroType& type, int depth) {
  constexpr int kMaxDepth = 30;
  constexpr std::size_t kMaxBytes = std::size_t{1} << 20U;
  if (depth > kMaxDepth || out.size() > kMaxBytes || (type.type == AvroKind::kRecord && type.fields.empty()))
    return false;
  if (type.type != AvroKind::kUnion && (depth > 1 || type.type != AvroKind::kNull)) {
    out +=
        fmt::format("({} {} {} {} {} {})", union_tag(type), logical_type(type), type.size, fmt::join(type.symbols, " "),
                    type.integer_property("precision", 0), type.integer_property("scale", 0));
  }
  const auto append_inner = [&](const AvroType* inner) { return append_signature(out, *inner, depth + 1); };
  return (type.items == nullptr || append_signature(out, *type.items, depth + 2)) &&
         std::ranges::all_of(type.branches, append_inner) &&
         std::ranges::all_of(type.fields, [&](const registry::avro::Field& field) {
           out += field.name;
           return append_signature(out, *field.type, depth + 2);
         });
}

bool are_same_type(const std::vector<const AvroType*>& types) {
  std::set<std::string> signatures;
  for (const AvroType* type : types) {
    std::string signature;
    if (type == nullptr || !append_signature(signature, *type, 0)) return false;
    signatures.insert(std::move(signature));
  }
  return signatures.size() == 1 && !signatures.begin()->empty();
}

}  // namespace

RecordTable::RecordTable(const RecordView& view, std::span<const NamedPath> paths, TableFormat format)
    : view_(view), format_(format) {
  for (const auto& [text, path] : paths) {
    paths_.push_back(path);
    const bool is_member = path.root == FieldPath::Root::kValue && path.steps.size() == 1;
    std::string title = is_member && !path.steps.front().name.empty() ? path.steps.front().name : text;
    if (title == text && title.starts_with("value.")) title = path.is_all_value_members() ? "value" : title.substr(6);
    groups_.push_back({.title = title, .columns = std::vector<Column>(path.is_all_value_members() ? 0 : 1)});
  }
}

bool RecordTable::needs_survey() const {
  return format_ == TableFormat::kParquet || std::ranges::any_of(paths_, &FieldPath::is_all_value_members);
}

// Null for a new member after the header has been written.
RecordTable::Column* RecordTable::find_column(Group& group, std::string_view name) const {
  if (group.next >= group.columns.size() || group.columns[group.next].name != name) {
    const auto found = group.positions.find(name);
    if (found == group.positions.end() && has_begun_) return nullptr;
    group.next = found == group.positions.end() ? group.columns.size() : found->second;
    if (group.next == group.columns.size()) {
      group.positions.emplace(name, group.next);
      group.columns.push_back({.name = std::string(name)});
    }
  }
  return &group.columns[group.next++];
}

Result<> RecordTable::read_cells(const client::ConsumerRecord& record) {
  for (Group& group : groups_) {
    group.next = 0;
    for (Column& column : group.columns) {
      column.cell.clear();
      column.values = 0;
    }
  }
  std::optional<std::string> unknown;
  DOHLE_TRY(view_.visit_columns(record, paths_, [this, &unknown](std::size_t at, auto name, auto json) {
    Column* column = paths_[at].is_all_value_members() ? find_column(groups_[at], name) : groups_[at].columns.data();
    if (column == nullptr) {
      unknown = name;
    } else if (++column->values == 1) {
      column->cell += json;
    } else {
      if (column->values == 2) column->cell.insert(0, "[").push_back(']');
      column->cell.back() = ',';
      column->cell.append(json).push_back(']');
    }
  }));
  if (!unknown) return {};
  return fail(Errc::kMalformed, fmt::format("Offset {} of partition {} has the new field '{}'; pass --columns.",
                                            record.offset, record.partition, *unknown));
}

Result<> RecordTable::survey(const client::ConsumerRecord& record) {
  const registry::RegisteredSchema* value_schema = view_.schema_of(record, RecordPart::kValue);
  const bool has_fixed_members = value_schema != nullptr && value_schema->parsed->type() == "AVRO" &&
                                 avro_root(*value_schema->parsed).type == AvroKind::kRecord && !view_.has_masks(record);
  if (format_ == TableFormat::kCsv && has_fixed_members && !surveyed_schemas_.insert(value_schema->id).second)
    return {};
  DOHLE_TRY(read_cells(record));
  for (std::size_t at = 0; format_ == TableFormat::kParquet && at < groups_.size(); ++at) {
    static const AvroType kTimestamp{.type = AvroKind::kLong, .properties = {{"logicalType", "timestamp-millis"}}};
    const FieldPath& path = paths_[at];
    const auto* schema = path.root == FieldPath::Root::kKey     ? view_.schema_of(record, RecordPart::kKey)
                         : path.root == FieldPath::Root::kValue ? value_schema
                                                                : nullptr;
    for (Column& column : groups_[at].columns) {
      if (column.values == 0) continue;
      const AvroType* type = column.cell.contains(kMaskText) ? nullptr : declared_type(schema, path, column.name);
      if (path.root == FieldPath::Root::kTimestamp) type = &kTimestamp;
      if (column.cell != "null") column.kinds |= kind_of_cell(column.cell);
      if ((type != nullptr || column.cell != "null") && std::ranges::count(column.declared_types, type) == 0)
        column.declared_types.push_back(type);
    }
  }
  return {};
}

std::vector<std::string> RecordTable::titles() const {
  std::vector<std::string> titles;
  std::set<std::string> used;
  for (const Group& group : groups_) {
    for (const Column& column : group.columns) {
      std::string title = column.name.empty() ? group.title : column.name;
      while (!used.insert(title).second) title += '_';
      titles.push_back(std::move(title));
    }
  }
  return titles;
}

// Always optional, because a tombstone has no fields. A column of several types is text.
const AvroType* RecordTable::parquet_type(const Column& column) {
  static const AvroType kNull;
  const auto holds_only = [&column](int kinds) { return column.kinds != 0 && (column.kinds & ~kinds) == 0; };
  const AvroKind inferred = holds_only(kHoldsBoolean)                 ? AvroKind::kBoolean
                            : holds_only(kHoldsLong | kHoldsHugeLong) ? AvroKind::kLong
                            : holds_only(kHoldsLong | kHoldsDouble)   ? AvroKind::kDouble
                                                                      : AvroKind::kString;
  const AvroType* type = are_same_type(column.declared_types) ? column.declared_types.front()
                                                              : &types_.emplace_back(AvroType{.type = inferred});
  AvroType& optional = types_.emplace_back(AvroType{.type = AvroKind::kUnion, .branches = type->branches});
  if (type->type != AvroKind::kUnion) optional.branches = {type};
  std::erase_if(optional.branches, [](const AvroType* branch) { return branch->type == AvroKind::kNull; });
  optional.branches.push_back(&kNull);
  return &optional;
}

Result<> RecordTable::begin(std::string& out) {
  if (std::exchange(has_begun_, true)) return {};
  if (titles().empty()) groups_.front().columns.emplace_back();
  if (format_ == TableFormat::kCsv) {
    out += csv_header();
    return {};
  }
  const std::vector<std::string> names = titles();
  row_type_ = {.type = AvroKind::kRecord, .name = "record"};
  for (const Group& group : groups_) {
    for (const Column& column : group.columns)
      row_type_.fields.push_back({.name = names[row_type_.fields.size()], .type = parquet_type(column)});
  }
  DOHLE_ASSIGN(layout_, parquet::make_layout(row_type_, ""));
  options_.codec = parquet::Codec::kSnappy;
  options_.compress = [](std::string_view page, std::string& to) { snappy::Compress(page.data(), page.size(), &to); };
  writer_.emplace(layout_, options_, parquet_bytes_);
  return {};
}

Result<> RecordTable::append_parquet_row() {
  std::string row;
  auto field = row_type_.fields.begin();
  for (const Group& group : groups_) {
    for (const Column& column : group.columns) {
      const AvroType& type = *(field++)->type;
      DOHLE_ASSIGN(Json value, column.values == 0 ? Json() : parse_json(column.cell));
      if (const AvroKind kind = type.branches.front()->type; type.branches.size() == 2 && !value.is_null()) {
        if (kind == AvroKind::kString && !value.is_string()) value = column.cell;
        if (kind == AvroKind::kLong && parse_number<std::int64_t>(value.as_string()))
          value = Json::number(value.as_string());
      }
      DOHLE_TRY(append_encoded(row, type, value, {registry::avro::JsonForm::kPlain}));
    }
  }
  DOHLE_TRY(parquet::check_row(*layout_, row));
  writer_->append(row);
  return {};
}

Result<> RecordTable::append(const client::ConsumerRecord& record, std::string& out) {
  DOHLE_TRY(read_cells(record));
  DOHLE_TRY(begin(out));
  if (format_ == TableFormat::kCsv) {
    append_csv_cells(record, out);
    return {};
  }
  if (const Result<> appended = append_parquet_row(); !appended) {
    return fail(Errc::kMalformed, fmt::format("Cannot write offset {} of partition {} as Parquet: {}", record.offset,
                                              record.partition, appended.error().message));
  }
  out += std::exchange(parquet_bytes_, {});
  return {};
}

void RecordTable::add_member(std::string_view name) {
  for (std::size_t at = 0; at < groups_.size(); ++at) {
    if (paths_[at].is_all_value_members()) static_cast<void>(find_column(groups_[at], name));
  }
}

std::vector<std::string> RecordTable::members() const {
  const auto path = std::ranges::find_if(paths_, &FieldPath::is_all_value_members);
  if (path == paths_.end()) return {};
  return to_vector(groups_[static_cast<std::size_t>(path - paths_.begin())].columns, &Column::name);
}

std::size_t RecordTable::column_count() const {
  std::size_t count = 0;
  for (const Group& group : groups_) count += group.columns.size();
  return count;
}

std::string RecordTable::csv_header() const {
  std::string out(kByteOrderMark);  // spreadsheets read UTF-8 only after it
  CsvRowWriter header(out);
  for (const std::string& name : titles()) header.add_text(name);
  header.finish();
  return out;
}

Result<> RecordTable::append_csv_row(const client::ConsumerRecord& record, std::string& out) {
  DOHLE_TRY(read_cells(record));
  append_csv_cells(record, out);
  return {};
}

void RecordTable::append_csv_cells(const client::ConsumerRecord& record, std::string& out) {
  CsvRowWriter row(out);
  for (std::size_t at = 0; at < groups_.size(); ++at) {
    std::string time;
    if (paths_[at].root == FieldPath::Root::kTimestamp && record.timestamp_ms >= 0 &&
        registry::avro::append_temporal(time, "timestamp-millis", record.timestamp_ms)) {
      groups_[at].columns.front().cell = Json(time).dump();
    }
    for (const Column& column : groups_[at].columns) row.add_json(column.cell);
  }
  row.finish();
}

Result<> RecordTable::finish(std::string& out) {
  DOHLE_TRY(begin(out));
  if (writer_) writer_->finish();
  out += parquet_bytes_;
  return {};
}

}  // namespace dohle::console
