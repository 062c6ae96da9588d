#include "tables/row_encoder.h"

#include <algorithm>
#include <map>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/exact_number.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <formats/avro/avro_schema.h>
#include <formats/avro/logical_types.h>
#include <formats/exact_float.h>
#include <formats/json_schema/json_schema.h>
#include <formats/protobuf/protobuf_schema.h>
#include <google/protobuf/descriptor.h>

#include "records/json_text.h"
#include "records/schema_values.h"

namespace dohle::console {
namespace {

using SchemaNode = registry::json_schema::Node;
using NodeKind = registry::json_schema::Kind;
using ProtobufField = google::protobuf::FieldDescriptor;

constexpr unsigned kNumberCell = CellType::kInteger | CellType::kFraction;
constexpr int kMaxSchemaDepth = 4;

unsigned cell_kinds(const registry::avro::Schema& type) {
  using enum registry::avro::Type;
  const std::string_view logical = logical_type(type);
  if (logical == "decimal" || type.type == kFloat || type.type == kDouble) return kNumberCell;
  // A number could count days, seconds or milliseconds, from any epoch.
  if (registry::avro::is_temporal(logical))
    return logical.starts_with("timestamp-") ? CellType::kInstant : CellType::kSymbol;
  if (type.type == kInt || type.type == kLong) return CellType::kInteger;
  if (type.type == kNull || type.type == kBoolean) return type.type == kNull ? CellType::kNull : CellType::kBoolean;
  if (type.type == kRecord || type.type == kArray || type.type == kMap) return CellType::kJson;
  if (type.type == kEnum) return CellType::kSymbol;
  unsigned kinds = type.type == kUnion ? 0 : CellType::kText;
  for (const registry::avro::Schema* branch : type.branches) kinds |= cell_kinds(*branch);
  return kinds;
}

unsigned cell_kinds(const ProtobufField& field) {
  if (field.is_repeated()) return CellType::kJson;
  if (const auto* type = field.message_type()) {
    if (type->file()->name() == "google/protobuf/wrappers.proto") return cell_kinds(*type->field(0));
    if (type->full_name() == "google.protobuf.Timestamp") return CellType::kInstant;
    return CellType::kJson;
  }
  if (field.cpp_type() == ProtobufField::CPPTYPE_STRING) return CellType::kText;
  if (field.cpp_type() == ProtobufField::CPPTYPE_BOOL) return CellType::kBoolean;
  const bool is_fraction = field.type() == ProtobufField::TYPE_FLOAT || field.type() == ProtobufField::TYPE_DOUBLE;
  return is_fraction ? kNumberCell : CellType::kInteger;
}

unsigned cell_kinds(const Json& constant) {
  if (constant.is_null() || constant.is_string()) return constant.is_null() ? CellType::kNull : CellType::kText;
  if (constant.is_number()) return kNumberCell;
  return constant.kind() == Json::Kind::kBool ? CellType::kBoolean : CellType::kJson;
}

// 0 if the node does not restrict the type.
unsigned cell_kinds(const SchemaNode& reference, int depth) {
  const SchemaNode& node = resolved(reference);
  if (!node.is_typed || depth > kMaxSchemaDepth) return 0;
  if (node.kind == NodeKind::kNumber) return node.number->is_integer ? unsigned{CellType::kInteger} : kNumberCell;
  const unsigned string = node.text_of("format") == "date-time" ? CellType::kInstant : CellType::kText;
  if (node.kind == NodeKind::kString) return string;
  if (node.kind == NodeKind::kBoolean) return CellType::kBoolean;
  if (node.kind == NodeKind::kNull) return CellType::kNull;
  if (node.kind == NodeKind::kArray || node.kind == NodeKind::kObject) return CellType::kJson;
  if (node.kind == NodeKind::kConst) return cell_kinds(*node.values);
  unsigned kinds = 0;
  if (node.kind == NodeKind::kEnum) {
    for (const Json& constant : node.values->items()) kinds |= cell_kinds(constant);
  } else if (node.kind == NodeKind::kCombined) {
    for (const SchemaNode* part : node.parts) kinds |= cell_kinds(*part, depth + 1);
    if ((kinds & CellType::kText) != 0) kinds = (kinds & ~unsigned{CellType::kText}) | string;
  }
  return kinds;
}

void add_properties(const SchemaNode& reference, std::map<std::string, CellType>& fields, int depth) {
  const SchemaNode& node = resolved(reference);
  if (node.kind == NodeKind::kObject) {
    for (const auto& [name, property] : node.object->properties)
      fields.try_emplace(name, CellType{name}).first->second.kinds |= cell_kinds(*property, 0);
  }
  if (node.kind != NodeKind::kCombined || depth > kMaxSchemaDepth) return;
  for (const SchemaNode* part : node.parts) add_properties(*part, fields, depth + 1);
}

std::vector<CellType> declared_fields(const registry::ParsedSchema& schema, const std::string& message) {
  std::vector<CellType> fields;
  if (schema.type() == "AVRO") {
    for (const registry::avro::Field& field : avro_root(schema).fields)
      fields.push_back({field.name, cell_kinds(*field.type), !field.default_value});
  } else if (schema.type() == "JSON") {
    std::map<std::string, CellType> properties;
    add_properties(static_cast<const registry::JsonSchema&>(schema).root(), properties, 0);
    for (auto& [name, type] : properties) fields.push_back({name, type.kinds == 0 ? CellType::kText : type.kinds});
  } else {
    const auto* type =
        static_cast<const registry::ProtobufSchema&>(schema).find_message(message.empty() ? schema.name() : message);
    for (int at = 0; type != nullptr && at < type->field_count(); ++at) {
      const ProtobufField& field = *type->field(at);
      const unsigned null = field.has_presence() && !field.is_required() ? CellType::kNull : 0;
      fields.push_back({field.name(), cell_kinds(field) | null, field.is_required(), field.json_name()});
    }
  }
  return fields;
}

// `is_typed`: the field cannot hold text, so other spellings are safe.
std::optional<Json> number_in_cell(std::string_view text, unsigned kinds, bool is_typed) {
  if (is_typed && text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  if (const auto integer = parse_number<std::int64_t>(text))
    return is_typed || std::to_string(*integer) == text ? std::optional(Json(*integer)) : std::nullopt;
  // A spreadsheet rounds a long integer, and writes it with an exponent.
  const bool has_exponent = text.contains('e') || text.contains('E');
  if (!ExactNumber::parse(text) || ((kinds & CellType::kFraction) == 0 && (has_exponent || !is_typed)))
    return std::nullopt;
  const std::string_view digits = text.substr(text.starts_with('-') ? 1 : 0);
  const bool is_json = !digits.starts_with('.') && !digits.ends_with('.') && !digits.contains(".e") &&
                       !digits.contains(".E") && (!digits.starts_with('0') || digits.starts_with("0."));
  if (is_json) return Json::number(std::string(text));
  if (!is_typed) return std::nullopt;
  const ExactNumber number = *ExactNumber::parse(text);
  return Json::number(fmt::format("{}{}e{}", number.is_negative ? "-" : "", number.digits.empty() ? "0" : number.digits,
                                  number.exponent));
}

std::optional<Json> boolean_in_cell(std::string_view text, bool is_typed) {
  const std::string word = is_typed ? ascii_lower(text) : std::string(text);
  if (word == "true" || (is_typed && (word == "t" || word == "yes" || word == "1"))) return Json(true);
  if (word == "false" || (is_typed && (word == "f" || word == "no" || word == "0"))) return Json(false);
  return std::nullopt;
}

// In the form that every schema language reads.
Result<Json> instant_in_cell(registry::avro::IsoTime time, std::string_view text,
                             const std::optional<absl::TimeZone>& zone) {
  constexpr std::int64_t kNanos = 1'000'000'000;
  const std::int64_t nanos = time.nanos.value_or(0) % kNanos;
  const absl::Time utc = absl::FromUnixSeconds(static_cast<std::int64_t>((time.epoch_nanos() - nanos) / kNanos));
  if (!time.offset_seconds && !zone)
    return fail(Errc::kMalformed, fmt::format("{} has no time zone; pass --time-zone", text));
  absl::Time instant = utc;
  if (!time.offset_seconds) {
    const absl::TimeZone::TimeInfo local = zone->At(absl::ToCivilSecond(utc, absl::UTCTimeZone()));
    if (local.kind != absl::TimeZone::TimeInfo::UNIQUE)
      return fail(Errc::kMalformed, fmt::format("{} is skipped or repeated in {}; add its offset", text, zone->name()));
    instant = local.pre;
  }
  return Json(absl::FormatTime("%E4Y-%m-%dT%H:%M:%E*SZ", instant + absl::Nanoseconds(nanos), absl::UTCTimeZone()));
}

// Whether a time with an offset has the form of RFC 3339, which JSON Schema's date-time requires.
bool is_rfc3339(std::string_view time) {
  return time.size() >= 20 && time[10] == 'T' && time[16] == ':' && (time.back() == 'Z' || time.end()[-3] == ':');
}

// Whether a branch of the union holds the number without rounding.
bool has_exact_branch(const registry::avro::Schema& type, const Json& number) {
  using enum registry::avro::Type;
  return std::ranges::any_of(type.branches, [&number](const registry::avro::Schema* branch) {
    if ((branch->type == kFloat || branch->type == kDouble) && !registry::fits_double(number)) return false;
    std::string bytes;
    return append_encoded(bytes, *branch, number, {registry::avro::JsonForm::kPlain}).has_value();
  });
}

}  // namespace

bool is_rounded_integer(const registry::ParsedSchema& schema, std::string_view cell) {
  if (cell.find_first_of("eE") == std::string_view::npos || !ExactNumber::parse(trimmed(cell))) return false;
  unsigned kinds = 0;
  if (schema.type() == "AVRO") kinds = cell_kinds(avro_root(schema));
  if (schema.type() == "JSON") kinds = cell_kinds(static_cast<const registry::JsonSchema&>(schema).root(), 0);
  return (kinds & kNumberCell) == CellType::kInteger;
}

bool has_fields(const registry::ParsedSchema& schema) {
  if (schema.type() != "JSON")
    return schema.type() != "AVRO" || avro_root(schema).type == registry::avro::Type::kRecord;
  const unsigned kinds = cell_kinds(static_cast<const registry::JsonSchema&>(schema).root(), 0);
  return kinds == 0 || (kinds & CellType::kJson) != 0;
}

Result<RowEncoder> RowEncoder::make(RowTarget target, std::span<const std::string> names, std::int64_t header_line,
                                    std::optional<std::size_t> optional_column) {
  const registry::ParsedSchema* schema = target.schema.parsed.get();
  if (schema != nullptr && !has_fields(*schema))
    return fail(Errc::kMalformed,
                fmt::format("Schema {} is not a record, so it has no columns; use a JSON file.", target.schema.id));
  std::vector<CellType> fields = schema == nullptr ? std::vector<CellType>() : declared_fields(*schema, target.message);
  std::map<std::string, std::size_t> positions;
  for (std::size_t at = 0; at < fields.size(); ++at) positions.insert({{fields[at].name, at}, {fields[at].alias, at}});
  for (std::size_t column = 0; column < names.size(); ++column) {
    const std::string& name = names[column];
    const std::size_t* position = find_or_null(positions, name);
    if (name.empty() || (position == nullptr && schema != nullptr && column == optional_column)) continue;
    if (position == nullptr && schema != nullptr && schema->type() != "JSON") {
      return cell_error(header_line, column, name,
                        fmt::format("{} has no such field; name the columns with --columns. It has {}",
                                    target.message.empty() ? schema->name() : target.message,
                                    fmt::join(to_vector(fields, &CellType::name), ", ")));
    }
    CellType& field = position == nullptr ? fields.emplace_back(CellType{name, CellType::kText}) : fields[*position];
    if (field.column) return cell_error(header_line, column, name, "another column has the same field");
    field.column = column;
  }
  for (const CellType& field : fields) {
    if (field.is_required && !field.column)
      return fail(Errc::kMalformed,
                  fmt::format("Line {}: the column {} is missing, and has no default", header_line, field.name));
  }
  if (schema == nullptr || schema->type() != "AVRO") {
    std::erase_if(fields, [](const CellType& field) { return !field.column; });
    std::ranges::sort(fields, {}, &CellType::column);
  }
  RowEncoder encoder;
  encoder.prefix_ = schema == nullptr ? "" : serde::id_prefix(target.schema.id);
  encoder.target_ = std::move(target);
  encoder.fields_ = std::move(fields);
  return encoder;
}

// Nothing if the field is left out.
Result<std::optional<Json>> RowEncoder::value_of(const CellType& type, const CsvRow& row) const {
  if (!type.column) return std::nullopt;
  const auto allows = [&type](unsigned kinds) { return (type.kinds & kinds) != 0; };
  const bool is_typed = !allows(CellType::kText);
  const std::string_view text = is_typed ? trimmed(row.text(*type.column)) : row.text(*type.column);
  if (text.empty() && allows(CellType::kNull) && (is_typed || row.is_null(*type.column))) return Json();
  if (text.empty() && is_typed) {
    if (type.is_required) return fail(Errc::kMalformed, "the cell is empty, and the field has no default");
    return std::nullopt;
  }
  if (target_.has_decimal_comma && allows(kNumberCell) && is_typed &&
      text.find_first_of(",.") != std::string_view::npos) {
    std::string digits(text);
    std::ranges::replace(digits, ',', '.');
    auto number = text.contains('.') ? std::nullopt : number_in_cell(digits, type.kinds, is_typed);
    if (number) return number;
    return fail(Errc::kMalformed, fmt::format("{:.100} is not a number with a decimal comma and no grouping", text));
  }
  if (auto number = allows(kNumberCell) ? number_in_cell(text, type.kinds, is_typed) : std::nullopt) return number;
  if (auto boolean = allows(CellType::kBoolean) ? boolean_in_cell(text, is_typed) : std::nullopt) return boolean;
  if (allows(CellType::kJson) && looks_like_json(text)) {
    if (auto json = parse_json(text); json || is_typed) return json;
  }
  if (const auto time = allows(CellType::kInstant) ? registry::avro::parse_iso_time(text) : std::nullopt;
      time && time->days) {
    const std::string_view language = target_.schema.parsed->type();
    const bool is_readable = time->offset_seconds && (language == "AVRO" || (language == "JSON" && is_rfc3339(text)));
    return is_readable ? Json(text) : instant_in_cell(*time, text, target_.time_zone);
  }
  // The validator of JSON Schema does not check formats.
  if (allows(CellType::kInstant) && is_typed && target_.schema.parsed->type() == "JSON")
    return fail(Errc::kMalformed, fmt::format("{:.100} is not a date-time such as 2027-01-31 09:30", text));
  // Protobuf would read the rounded integer from a string.
  if (allows(kNumberCell) && is_typed && ExactNumber::parse(text))
    return fail(Errc::kMalformed,
                fmt::format("{:.100} may have been rounded; save the integer with all its digits", text));
  if (allows(CellType::kFraction) && is_typed && text.contains(','))
    return fail(Errc::kMalformed,
                fmt::format("{:.100} has a comma; remove the grouping, or pass --decimal-comma", text));
  return Json(text);
}

Result<> RowEncoder::encode_avro(const CsvRow& row, std::string& out) const {
  const auto& declared = avro_root(*target_.schema.parsed).fields;
  for (std::size_t at = 0; at < fields_.size(); ++at) {
    auto value = value_of(fields_[at], row);
    const bool may_be_text = value && *value && (*value)->is_number() && (fields_[at].kinds & CellType::kText) != 0;
    if (may_be_text && !has_exact_branch(*declared[at].type, **value)) *value = Json(row.text(*fields_[at].column));
    const Result<> done =
        !value   ? fail(value.error())
        : *value ? append_encoded(out, *declared[at].type, **value, {registry::avro::JsonForm::kPlain, true})
                 : append_default(out, declared[at]);
    if (done) continue;
    if (fields_[at].column) return cell_error(row.line(), *fields_[at].column, fields_[at].name, done.error().message);
    return fail(Errc::kMalformed,
                fmt::format("Line {}: the default of {}: {}", row.line(), fields_[at].name, done.error().message));
  }
  return {};
}

Result<> RowEncoder::encode(const CsvRow& row, std::string& out) const {
  out = prefix_;
  const registry::ParsedSchema* schema = target_.schema.parsed.get();
  if (schema != nullptr && schema->type() == "AVRO") return encode_avro(row, out);
  Json object = Json::object();
  for (const CellType& field : fields_) {
    auto value = value_of(field, row);
    if (!value) return cell_error(row.line(), *field.column, field.name, value.error().message);
    if (*value) object.add(field.name, std::move(**value));
  }
  if (schema == nullptr) {
    object.dump_to(out);
    return {};
  }
  const auto body = encode_body(*schema, {object.dump(), target_.message, true});
  if (body) {
    out += as_text(*body);
    return {};
  }
  // The error names its field in words. The column is the first one without which the error is another.
  for (const CellType& field : fields_) {
    std::vector<Json::Member> others = object.members();
    std::erase_if(others, [&field](const Json::Member& member) { return member.name == field.name; });
    const auto rest = encode_body(*schema, {Json::object(std::move(others)).dump(), target_.message, true});
    if (rest || (body.error().message.contains(field.name) && rest.error().message != body.error().message))
      return cell_error(row.line(), *field.column, field.name, body.error().message);
  }
  return fail(Errc::kMalformed, fmt::format("Line {}: {}", row.line(), body.error().message));
}

}  // namespace dohle::console
