#include "connectors/debezium/postgres/column_codec.h"

#include <algorithm>
#include <array>

namespace dohle::connect::debezium {
namespace {

// Numbers of types that every PostgreSQL has, as in its pg_type.
enum Oid : std::uint32_t {
  kBool = 16,
  kBytea = 17,
  kInt8 = 20,
  kInt2 = 21,
  kInt4 = 23,
  kOid = 26,
  kJson = 114,
  kXml = 142,
  kPoint = 600,
  kFloat4 = 700,
  kFloat8 = 701,
  kMoney = 790,
  kBpchar = 1042,
  kVarchar = 1043,
  kDate = 1082,
  kTime = 1083,
  kTimestamp = 1114,
  kTimestampTz = 1184,
  kInterval = 1186,
  kTimeTz = 1266,
  kBitColumn = 1560,
  kVarbit = 1562,
  kNumeric = 1700,
  kUuid = 2950,
  kTsvector = 3614,
  kJsonb = 3802,
};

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

template <typename Range>
bool contains(const Range& range, std::uint32_t type) {
  return std::ranges::find(range, type) != range.end();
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
  auto out = make_known(type, modifier, modes);
  if (out) out->digits_ = fraction_digits(modifier);
  if (!out && at != types.end()) {
    const PostgresType& known = at->second;
    if (!known.labels.empty()) {
      out = make_text(modes, "io.debezium.data.Enum");
      std::string labels;
      for (const std::string& label : known.labels) labels += (labels.empty() ? "" : ",") + label;
      out->schema_.parameters = {{"allowed", labels}};
      out->is_enumeration_ = true;
    } else if (known.element != 0 && !contains(kNeverInArrays, known.element)) {
      if (auto element = make(known.element, modifier, types, modes)) {
        Schema schema{.type = Type::kArray};
        Schema inner = element->schema();
        inner.optional = !element->is_enumeration_;
        schema.values = std::make_shared<const Schema>(std::move(inner));
        out = ColumnCodec(Kind::kArray, std::move(schema), modes);
        out->element_ = std::make_shared<const ColumnCodec>(std::move(*element));
      }
    } else if (known.element == 0) {
      out = make_named(known.name, modes);
    }
  }
  if (!out && modes.with_unknown_types) out = make_bytes(modes);
  if (out) out->type_name_ = name;
  return out;
}

std::optional<ColumnCodec> ColumnCodec::make_known(std::uint32_t type, std::int32_t modifier, const ValueModes& modes) {
  if (contains(kTexts, type)) return make_text(modes);
  switch (type) {
    case kBool:
      return ColumnCodec(Kind::kBoolean, {.type = Type::kBoolean}, modes);
    case kInt2:
      return ColumnCodec(Kind::kInteger, {.type = Type::kInt16}, modes);
    case kInt4:
      return ColumnCodec(Kind::kInteger, {.type = Type::kInt32}, modes);
    case kInt8:
    case kOid:
      return ColumnCodec(Kind::kInteger, {.type = Type::kInt64}, modes);
    case kFloat4:
      return ColumnCodec(Kind::kFraction, {.type = Type::kFloat32}, modes);
    case kFloat8:
      return ColumnCodec(Kind::kFraction, {.type = Type::kFloat64}, modes);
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
    case kJson:
    case kJsonb:
      return make_text(modes, "io.debezium.data.Json");
    case kXml:
      return make_text(modes, "io.debezium.data.Xml");
    case kUuid:
      return make_text(modes, "io.debezium.data.Uuid");
    case kTsvector:
      return make_text(modes, "io.debezium.data.Tsvector");
    case kPoint:
      return ColumnCodec(Kind::kPoint, spatial_schema(true), modes);
    case kDate:
      return ColumnCodec(Kind::kDay, date_schema(modes.times), modes);
    case kTime:
      return ColumnCodec(Kind::kTime, local_time_schema(modes.times, false, fraction_digits(modifier)), modes);
    case kTimestamp:
      return ColumnCodec(Kind::kMoment, local_time_schema(modes.times, true, fraction_digits(modifier)), modes);
    case kTimeTz:
      return ColumnCodec(Kind::kZonedTime, semantic_schema(Type::kString, "io.debezium.time.ZonedTime"), modes);
    case kTimestampTz:
      return ColumnCodec(Kind::kZonedMoment, semantic_schema(Type::kString, "io.debezium.time.ZonedTimestamp"), modes);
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
  if (modes.numbers == ValueModes::Numbers::kPrecise) {
    out = ColumnCodec(Kind::kDecimal, *decimal_schema(modes.money_digits), modes);
  }
  out.scale_ = modes.money_digits;
  out.is_money_ = true;
  return out;
}

ColumnCodec ColumnCodec::make_bytes(const ValueModes& modes) {
  return {Kind::kBytes, {.type = modes.binary == ValueModes::Binary::kBytes ? Type::kBytes : Type::kString}, modes};
}

}  // namespace dohle::connect::debezium
