#include "connectors/debezium/postgres/table_oids.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <connect/json_text.h>

#include "api/source_identity.h"

namespace dohle::connect::debezium {
namespace {

constexpr std::string_view kMember = "table_oids";

std::string newest_as_json(const std::map<std::string, std::uint32_t>& oids) {
  constexpr std::size_t kMaxBytes = std::size_t{256} << 10U;
  constexpr std::size_t kBytesBesideName = 16;
  auto newest = to_vector(oids, [](const auto& entry) { return std::pair(entry.second, entry.first); });
  std::ranges::sort(newest, std::greater());
  Value::Map out;
  std::size_t bytes = 0;
  for (const auto& [oid, name] : newest) {
    bytes += name.size() + kBytesBesideName;
    if (bytes > kMaxBytes) break;
    out.push_back({name, std::int64_t{oid}});
  }
  return to_json(std::move(out));
}

}  // namespace

TableOids::TableOids(const Value& offset) {
  if (offset.text_at(kSourceIdentity).empty()) return;
  const auto stored = parse_json(offset.text_at(kMember));
  const auto* entries = stored ? stored->as<Value::Map>() : nullptr;
  if (entries == nullptr) return;
  for (const auto& [key, value] : *entries) {
    const auto* name = key.as<std::string>();
    const auto* oid = value.as<std::int64_t>();
    if (name != nullptr && oid != nullptr) oids_[*name] = static_cast<std::uint32_t>(*oid);
  }
  text_ = newest_as_json(oids_);
}

void TableOids::note(const std::string& name, std::uint32_t oid) {
  if (oids_.try_emplace(name, oid).second) has_changed_ = true;
}

bool TableOids::is_replaced(const std::string& name, std::uint32_t oid) const {
  return find_or(oids_, name, oid) != oid;
}

bool TableOids::replace(const std::string& name, std::uint32_t oid) {
  const bool has_replaced = is_replaced(name, oid);
  if (has_replaced) oids_.erase(name);
  note(name, oid);
  return has_replaced;
}

void TableOids::save(Value& offset) {
  if (std::exchange(has_changed_, false)) text_ = newest_as_json(oids_);
  if (!text_.empty()) offset.as<Value::Map>()->push_back({kMember, text_});
}

}  // namespace dohle::connect::debezium
