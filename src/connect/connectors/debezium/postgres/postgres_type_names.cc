#include "connectors/debezium/postgres/postgres_type_names.h"

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

namespace dohle::connect::debezium {
namespace {

using LengthAndScale = std::pair<std::int32_t, std::int32_t>;

LengthAndScale length_and_scale(std::string_view type, std::int32_t modifier) {
  constexpr auto kFixed = std::to_array<std::pair<std::string_view, LengthAndScale>>({{"int2", {5, 0}},
                                                                                      {"int4", {10, 0}},
                                                                                      {"int8", {19, 0}},
                                                                                      {"oid", {10, 0}},
                                                                                      {"float4", {8, 8}},
                                                                                      {"float8", {17, 17}},
                                                                                      {"bool", {1, 0}},
                                                                                      {"char", {1, 0}},
                                                                                      {"date", {13, 0}}});
  // The characters without fractional seconds.
  constexpr auto kTimes = std::to_array<std::pair<std::string_view, std::int32_t>>(
      {{"time", 8}, {"timetz", 14}, {"timestamp", 22}, {"timestamptz", 28}});
  constexpr std::int32_t kHeader = 4;
  constexpr std::int32_t kFreeNumeric = 131'089;
  constexpr std::int32_t kInterval = 49;
  for (const auto& [name, fixed] : kFixed) {
    if (type == name) return fixed;
  }
  const std::int32_t digits = modifier < 0 || (modifier & 0xFFFF) > 6 ? 6 : modifier & 0xFFFF;
  for (const auto& [name, length] : kTimes) {
    if (type == name) return {length + (digits == 0 ? 0 : digits + 1), digits};
  }
  if (type == "interval") return {kInterval, digits};
  if (type == "numeric" && modifier < kHeader) return {kFreeNumeric, 0};
  if (type == "numeric") return {(modifier - kHeader) >> 16, (modifier - kHeader) & 0xFFFF};
  if ((type == "varchar" || type == "bpchar") && modifier >= kHeader) return {modifier - kHeader, 0};
  if ((type == "bit" || type == "varbit") && modifier >= 0) return {modifier, 0};
  return {INT32_MAX, 0};
}

}  // namespace

void describe_type(const Relation::Column& column, const TypeCatalog& types, SourceColumn& out) {
  auto type = types.find(column.type);
  if (type == types.end()) return;
  out.type_name = type->second.name;
  for (char& c : out.type_name) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : c;
  std::int32_t modifier = column.modifier;
  constexpr int kMaxDepth = 100;
  for (int depth = 0; depth < kMaxDepth; ++depth) {
    const auto inner = types.find(type->second.base != 0 ? type->second.base : type->second.element);
    if (inner == types.end()) break;
    if (type->second.base_modifier != -1) modifier = type->second.base_modifier;
    type = inner;
  }
  const auto [length, scale] = length_and_scale(type->second.name, modifier);
  out.length = length;
  out.scale = scale;
}

}  // namespace dohle::connect::debezium
