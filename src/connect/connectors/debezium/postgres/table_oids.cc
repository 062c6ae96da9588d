#include "connectors/debezium/postgres/table_oids.h"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <functional>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <connect/json_text.h>

#include "api/source_identity.h"

namespace dohle::connect::debezium {
namespace {

constexpr std::string_view kMember = "table_oids";
constexpr std::string_view kWithoutRecordsMember = "empty_table_oids";
constexpr std::string_view kLostPartitionMember = "unlogged_table";

// Each value is an OID, or an array of the OID and the partition tree.
std::string newest_as_json(const std::map<std::string, TableOids::Table>& tables, bool has_records) {
  constexpr std::size_t kMaxBytes = std::size_t{256} << 10U;
  constexpr std::size_t kBytesBesideName = 16;
  constexpr std::size_t kBytesPerPartition = 11;
  auto newest = to_vector(tables, [](const auto& entry) { return std::pair(entry.second.oid, entry.first); });
  std::ranges::sort(newest, std::greater());
  Value::Map out;
  std::size_t bytes = 0;
  for (const auto& [oid, name] : newest) {
    const TableOids::PartitionTree& tree = tables.at(name).partition_tree;
    const std::size_t size = name.size() + kBytesBesideName + (tree.size() * kBytesPerPartition);
    if (tables.at(name).has_records != has_records || bytes + size > kMaxBytes) continue;
    bytes += size;
    Value::List oids{Value(oid)};
    for (const std::uint32_t member : tree) oids.emplace_back(std::int64_t{member});
    out.push_back({name, tree.empty() ? oids.front() : Value(std::move(oids))});
  }
  return to_json(std::move(out));
}

TableOids::Table parse_table(const Value& value) {
  const auto oid_of = [](const Value& item) {
    const auto* oid = item.as<std::int64_t>();
    return oid == nullptr ? 0U : static_cast<std::uint32_t>(*oid);
  };
  if (const auto* oid = value.as<std::int64_t>()) return {.oid = std::max(*oid, -std::int64_t{UINT32_MAX})};
  const auto* list = value.as<Value::List>();
  if (list == nullptr || list->empty()) return {};
  TableOids::Table out{.oid = oid_of(list->front()), .partition_tree = to_vector(*list, oid_of)};
  out.partition_tree.erase(out.partition_tree.begin());
  std::ranges::sort(out.partition_tree);
  return out;
}

// The name of a schema may itself contain dots.
bool is_selected(const std::string& name, const CaptureFilter& filter) {
  for (std::size_t dot = name.find('.'); dot != std::string::npos; dot = name.find('.', dot + 1)) {
    if (filter.takes(name.substr(0, dot), name.substr(dot + 1))) return true;
  }
  return false;
}

}  // namespace

TableOids::TableOids(const Value& offset) {
  is_inherited_ = !offset.is_null();
  if (offset.text_at(kSourceIdentity).empty() || offset.text_at(kMember).empty()) return;
  is_inherited_ = false;
  table_with_lost_partition_ = offset.text_at(kLostPartitionMember);
  for (const std::string_view member : {kMember, kWithoutRecordsMember}) {
    const auto stored = parse_json(offset.text_at(member));
    const auto* entries = stored ? stored->as<Value::Map>() : nullptr;
    if (entries == nullptr) continue;
    for (const auto& [key, value] : *entries) {
      if (const auto* name = key.as<std::string>())
        (tables_[*name] = parse_table(value)).has_records = member == kMember;
    }
  }
  text_ = newest_as_json(tables_, true);
  text_without_records_ = newest_as_json(tables_, false);
}

TableOids::PartitionTree TableOids::note(const std::string& name, std::uint32_t oid, const PartitionTree& tree) {
  const auto [entry, is_new] = tables_.try_emplace(name, Table{.oid = oid});
  if (is_new) has_changed_ = true;
  Table& table = entry->second;
  if (table.oid != oid || tree.empty() || tree == table.partition_tree) return {};
  if (!std::ranges::includes(tree, table.partition_tree)) {
    // Only one name is kept, so it must not be dismissed as empty while it stands for another table too.
    if (!table_with_lost_partition_.empty() && table_with_lost_partition_ != name) table.has_records = true;
    table_with_lost_partition_ = name;
  }
  PartitionTree added;
  if (!table.partition_tree.empty()) std::ranges::set_difference(tree, table.partition_tree, std::back_inserter(added));
  table.partition_tree = tree;
  has_changed_ = true;
  return added;
}

bool TableOids::is_replaced(const std::string& name, std::uint32_t oid) const {
  const Table* table = find_or_null(tables_, name);
  return table != nullptr && table->oid != oid;
}

bool TableOids::replace(const std::string& name, std::uint32_t oid, const PartitionTree& tree) {
  const bool has_replaced = is_replaced(name, oid);
  const bool had_records = has_replaced && tables_.at(name).has_records;
  if (has_replaced) tables_.erase(name);
  if (!tables_.contains(name)) note(name, oid, tree);
  return had_records;
}

std::set<std::uint32_t> TableOids::take_renamed(const std::map<std::uint32_t, std::string>& current_names) {
  std::set<std::uint32_t> out;
  for (auto& [name, table] : tables_) {
    const auto current = current_names.find(static_cast<std::uint32_t>(std::abs(table.oid)));
    if (current == current_names.end() || current->second == name) continue;
    out.insert(current->first);
    table = {.has_records = table.has_records};
    has_changed_ = true;
  }
  return out;
}

bool TableOids::has_records(const std::string& name) const {
  const Table* table = find_or_null(tables_, name);
  return table != nullptr && table->has_records;
}

void TableOids::set_has_records(const std::string& name, bool has_records) {
  Table* table = find_or_null(tables_, name);
  if (table != nullptr && std::exchange(table->has_records, has_records) != has_records) has_changed_ = true;
}

std::string TableOids::find_dropped(const std::vector<std::string>& present, const CaptureFilter& filter) {
  const std::set<std::string_view> names(present.begin(), present.end());
  std::string dropped;
  for (auto& [name, table] : tables_) {
    if (names.contains(name) || !is_selected(name, filter)) continue;
    if (std::exchange(table.oid, -std::abs(table.oid)) > 0) has_changed_ = true;
    table.partition_tree.clear();
    // pg_repack collects changes in a temporary table of its own.
    if (table.has_records && !name.starts_with("repack.")) dropped = name;
  }
  return dropped;
}

void TableOids::accept_lost_partitions() {
  if (!std::exchange(table_with_lost_partition_, {}).empty()) has_changed_ = true;
}

void TableOids::save(Value& offset) {
  if (std::exchange(has_changed_, false)) {
    text_ = newest_as_json(tables_, true);
    text_without_records_ = newest_as_json(tables_, false);
  }
  Value::Map& members = *offset.as<Value::Map>();
  members.push_back({kMember, text_});
  if (text_without_records_ != "{}") members.push_back({kWithoutRecordsMember, text_without_records_});
  if (!table_with_lost_partition_.empty()) members.push_back({kLostPartitionMember, table_with_lost_partition_});
}

}  // namespace dohle::connect::debezium
