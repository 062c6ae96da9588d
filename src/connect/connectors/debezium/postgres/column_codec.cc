#include "connectors/debezium/postgres/column_codec.h"

#include <algorithm>
#include <array>

#include <base/collections.h>

namespace dohle::connect::debezium {
namespace {

// Numbers of types that every PostgreSQL has, as in its pg_type.
enum Oid : std::uint32_t {
  kBytea = 17,
  kXml = 142,
  kPoint = 600,
  kMoney = 790,
  kBpchar = 1042,
  kVarchar = 1043,
  kDate = 1082,
  kTime = 1083,
  kTimestamp = 1114,
  kInterval = 1186,
  kBitColumn = 1560,
  kVarbit = 1562,
  kNumeric = 1700,
};

// A type whose schema depends on neither its modifier nor a setting.
struct FixedType {
  std::uint32_t oid;
  ColumnCodec::Kind kind;
  Type type;
  std::string_view schema_name = {};
};
constexpr auto kFixedTypes = std::to_array<FixedType>({
    {16, ColumnCodec::Kind::kBoolean, Type::kBoolean},
    {20, ColumnCodec::Kind::kInteger, Type::kInt64},
    {21, ColumnCodec::Kind::kInteger, Type::kInt16},
    {23, ColumnCodec::Kind::kInteger, Type::kInt32},
    {26, ColumnCodec::Kind::kInteger, Type::kInt64},  // oid
    {114, ColumnCodec::Kind::kText, Type::kString, "io.debezium.data.Json"},
    {kXml, ColumnCodec::Kind::kText, Type::kString, "io.debezium.data.Xml"},
    {700, ColumnCodec::Kind::kFraction, Type::kFloat32},
    {701, ColumnCodec::Kind::kFraction, Type::kFloat64},
    {1184, ColumnCodec::Kind::kZonedMoment, Type::kString, "io.debezium.time.ZonedTimestamp"},
    {1266, ColumnCodec::Kind::kZonedTime, Type::kString, "io.debezium.time.ZonedTime"},
    {2950, ColumnCodec::Kind::kText, Type::kString, "io.debezium.data.Uuid"},
    {3614, ColumnCodec::Kind::kText, Type::kString, "io.debezium.data.Tsvector"},
    {3802, ColumnCodec::Kind::kText, Type::kString, "io.debezium.data.Json"},  // jsonb
});

// "char", name, text, cidr, macaddr8, macaddr, inet, and the ranges
constexpr std::array<std::uint32_t, 15> kTexts{18,       19,   25,   650,  774,  829,  869, kBpchar,
                                               kVarchar, 3904, 3906, 3908, 3910, 3912, 3926};
// Debezium has no arrays of these.
constexpr std::array<std::uint32_t, 8> kNeverInArrays{19, kXml, kPoint, kMoney, kInterval, kBitColumn, kVarbit, 1790};

std::int32_t fraction_digits(std::int32_t modifier) { return modifier < 0 ? 6 : modifier; }

Schema free_decimal_schema() {
  Schema out = semantic_schema(Type::kStruct, "io.debezium.data.VariableScaleDecimal");
  out.doc = "Variable scaled decimal";
  out.fields = {{"scale", schema_of(Type::kInt32)}, {"value", schema_of(Type::kBytes)}};
  return out;
}

}  // namespace

std::optional<ColumnCodec> ColumnCodec::make(std::uint32_t type, std::int32_t modifier, const TypeCatalog& types,
                                             const ValueModes& modes) {
  auto at = types.find(type);
  const std::string name = at == types.end() ? "" : at->second.name;
  // A domain is what it is based on, which may be another one.
  for (int depth = 0; at != types.end() && at->second.base != 0 && depth < 100; ++depth) {
    if (at->second.base_modifier != -1) modifier = at->second.base_modifier;
    type = at->second.base;
    at = types.find(type);
  }
  const bool has_text = modes.unknown_types == ValueModes::UnknownTypes::kText;
  // Debezium's bytes lose the leading zeros of a BIT VARYING.
  auto out = has_text && type == kVarbit ? make_text(modes) : make_known(type, modifier, modes);
  if (out) out->digits_ = fraction_digits(modifier);
  if (!out && at != types.end()) {
    const PostgresType& known = at->second;
    if (!known.labels.empty()) {
      out = make_text(modes, "io.debezium.data.Enum");
      std::string labels;
      for (const std::string& label : known.labels) labels += (labels.empty() ? "" : ",") + label;
      out->schema_.parameters = {{"allowed", labels}};
      out->is_enumeration_ = true;
    } else if (known.element != 0 && std::ranges::count(kNeverInArrays, known.element) == 0) {
      // An array of an unknown type is one text, because its elements may have another delimiter.
      auto element = make(known.element, modifier, types, modes);
      if (element && !element->is_unknown_text_) {
        const auto inner = std::make_shared<Schema>(element->schema());
        inner->optional = !element->is_enumeration_;
        out = ColumnCodec(Kind::kArray, {.type = Type::kArray, .values = inner}, modes);
        out->element_ = std::make_shared<const ColumnCodec>(std::move(*element));
      }
    } else if (known.element == 0) {
      out = make_named(known.name, modes);
    }
  }
  if (!out && modes.unknown_types == ValueModes::UnknownTypes::kBytes) out = make_bytes(modes);
  if (!out && has_text) {
    out = make_text(modes);
    out->is_unknown_text_ = true;
  }
  if (out) out->type_name_ = name;
  return out;
}

std::optional<ColumnCodec> ColumnCodec::make_known(std::uint32_t type, std::int32_t modifier, const ValueModes& modes) {
  if (std::ranges::count(kTexts, type) > 0) return make_text(modes);
  if (const FixedType* fixed = find_by(kFixedTypes, &FixedType::oid, type)) {
    if (fixed->schema_name.empty()) return ColumnCodec(fixed->kind, {.type = fixed->type}, modes);
    return ColumnCodec(fixed->kind, semantic_schema(fixed->type, fixed->schema_name), modes);
  }
  switch (type) {
    case kNumeric:
      return make_numeric(modifier, modes);
    case kMoney:
      return make_money(modes);
    case kBytea:
      return make_bytes(modes);
    case kBitColumn:
    case kVarbit:
      return ColumnCodec(modifier == 1 ? Kind::kBit : Kind::kBits, bits_schema(modifier < 0 ? INT32_MAX : modifier),
                         modes);
    case kPoint:
      return ColumnCodec(Kind::kPoint, spatial_schema(true), modes);
    case kDate:
      return ColumnCodec(Kind::kDay, date_schema(modes.times), modes);
    case kTime:
      return ColumnCodec(Kind::kTime, local_time_schema(modes.times, false, fraction_digits(modifier)), modes);
    case kTimestamp:
      return ColumnCodec(Kind::kMoment, local_time_schema(modes.times, true, fraction_digits(modifier)), modes);
    case kInterval:
      return ColumnCodec(Kind::kInterval,
                         modes.intervals_as_text ? semantic_schema(Type::kString, "io.debezium.time.Interval")
                                                 : semantic_schema(Type::kInt64, "io.debezium.time.MicroDuration"),
                         modes);
    default:
      return std::nullopt;
  }
}

// Types of extensions, whose numbers differ from database to database.
std::optional<ColumnCodec> ColumnCodec::make_named(std::string_view name, const ValueModes& modes) {
  if (name == "citext") return make_text(modes);
  if (name == "ltree") return make_text(modes, "io.debezium.data.Ltree");
  if (name != "hstore") return std::nullopt;
  if (!modes.hstore_as_map)
    return ColumnCodec(Kind::kPairs, semantic_schema(Type::kString, "io.debezium.data.Json"), modes);
  Schema map{.type = Type::kMap, .keys = schema_of(Type::kString), .values = schema_of(Type::kString, true)};
  return ColumnCodec(Kind::kPairs, std::move(map), modes);
}

ColumnCodec ColumnCodec::make_text(const ValueModes& modes, std::string_view name) {
  return {Kind::kText, name.empty() ? Schema{.type = Type::kString} : semantic_schema(Type::kString, name), modes};
}

ColumnCodec ColumnCodec::make_numeric(std::int32_t modifier, const ValueModes& modes) {
  const bool is_free = modifier < 4;
  if (is_free && modes.numbers == ValueModes::Numbers::kPrecise) return {Kind::kDecimal, free_decimal_schema(), modes};
  const std::int32_t packed = is_free ? 0 : modifier - 4;
  const std::int32_t scale = packed & 0x7FF;
  ColumnCodec out(Kind::kDecimal, numeric_schema(modes.numbers, packed >> 16, scale), modes);
  if (modes.numbers != ValueModes::Numbers::kDouble) out.scale_ = scale;
  return out;
}

ColumnCodec ColumnCodec::make_money(const ValueModes& modes) {
  ColumnCodec out = make_numeric(-1, modes);
  if (modes.numbers == ValueModes::Numbers::kPrecise) out.schema_ = *decimal_schema(modes.money_digits);
  out.scale_ = modes.money_digits;
  out.is_money_ = true;
  return out;
}

ColumnCodec ColumnCodec::make_bytes(const ValueModes& modes) {
  return {Kind::kBytes, {.type = modes.binary == ValueModes::Binary::kBytes ? Type::kBytes : Type::kString}, modes};
}

}  // namespace dohle::connect::debezium
