#include "connectors/mysql/ddl/foreign_keys.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <span>
#include <utility>

#include <base/collections.h>

#include "connectors/mysql/ddl/table_edits.h"

namespace dohle::connect::debezium::mysql {
namespace {

// A generated name is this prefix and a number.
std::string generated_key_prefix(const TableName& child) { return child.table + "_ibfk_"; }

std::span<const ForeignKey> keys_of_child(const std::map<TableName, std::vector<ForeignKey>>& keys,
                                          const TableName& child) {
  const auto* found = find_or_null(keys, child);
  return found == nullptr ? std::span<const ForeignKey>() : std::span<const ForeignKey>(*found);
}

bool triggers_action(const ForeignKeys::Change& change, const ForeignKey& key) {
  if (!change) return key.acts_on_delete;
  return key.acts_on_update && std::ranges::find_first_of(*change, key.parent_columns, same_name) != change->end();
}

}  // namespace

void parse_reference(SqlTokens& in, ForeignKey& key) {
  key.parent = in.table_name({});
  if (in.at("(")) key.parent_columns = parse_key_columns(in);
  if (in.take("MATCH")) in.skip();
  for (;;) {
    const bool is_delete = in.take("ON DELETE");
    if (!is_delete && !in.take("ON UPDATE")) return;
    const bool cascades = in.take("CASCADE");
    const bool acts = cascades || in.take("SET NULL") || in.take("SET DEFAULT");
    if (!acts && !in.take("NO ACTION")) in.take("RESTRICT");
    (is_delete ? key.acts_on_delete : key.acts_on_update) = acts;
    if (is_delete) key.deletes_rows = cascades;
  }
}

void ForeignKeys::edit(const TableName& child, const std::vector<std::string>& dropped, std::vector<ForeignKey> added) {
  if (dropped.empty() && added.empty()) return;
  std::vector<ForeignKey>& keys = keys_[child];
  const std::string prefix = generated_key_prefix(child);
  std::uint64_t last = 0;
  for (const ForeignKey& key : keys) {
    if (!key.name.starts_with(prefix)) continue;
    std::uint64_t number = 0;
    std::from_chars(key.name.data() + prefix.size(), key.name.data() + key.name.size(), number);
    last = std::max(last, number);
  }
  // Recent releases of MariaDB generate only the number.
  for (const std::string& name : dropped)
    std::erase_if(keys, [&](const ForeignKey& key) { return same_name(key.name, name) || key.name == prefix + name; });
  for (ForeignKey& key : added) {
    if (key.name.empty()) key.name = prefix + std::to_string(++last);
    if (find_by(keys, &ForeignKey::name, key.name) != nullptr) continue;  // IF NOT EXISTS
    children_[key.parent].insert(child);
    keys.push_back(std::move(key));
  }
}

void ForeignKeys::rename_table(const TableName& from, const TableName& to) {
  if (auto own = keys_.extract(from)) {
    const std::string prefix = generated_key_prefix(from);
    for (ForeignKey& key : own.mapped()) {
      if (key.name.starts_with(prefix)) key.name.replace(0, prefix.size(), generated_key_prefix(to));
      children_[key.parent].insert(to);
    }
    keys_[to] = std::move(own.mapped());
  }
  const auto children = children_.extract(from);
  if (!children) return;
  for (const TableName& child : children.mapped()) {
    for (ForeignKey& key : keys_[child]) {
      if (key.parent == from) key.parent = to;
    }
    children_[to].insert(child);
  }
}

void ForeignKeys::rename_columns(const TableName& table, const std::map<std::string, std::string>& new_names) {
  if (new_names.empty()) return;
  const auto rename_all = [&](std::vector<std::string>& columns) {
    for (std::string& column : columns) column = find_or(new_names, lower_name(column), column);
  };
  for (auto& [child, keys] : keys_) {
    for (ForeignKey& key : keys) {
      if (child == table) rename_all(key.columns);
      if (key.parent == table) rename_all(key.parent_columns);
    }
  }
}

bool ForeignKeys::has_action(const TableName& parent, bool on_delete) const {
  const auto* children = find_or_null(children_, parent);
  if (children == nullptr) return false;
  for (const TableName& child : *children) {
    for (const ForeignKey& key : keys_of_child(keys_, child)) {
      if (key.parent == parent && (on_delete ? key.acts_on_delete : key.acts_on_update)) return true;
    }
  }
  return false;
}

std::optional<TableName> ForeignKeys::find_cascade(const TableName& parent, const Change& change,
                                                   const std::function<bool(const TableName&)>& is_relevant) const {
  std::vector<std::pair<TableName, Change>> pending;
  pending.emplace_back(parent, change);
  std::set<std::pair<const ForeignKey*, bool>> followed;  // keys may form a cycle
  while (!pending.empty()) {
    const std::pair<TableName, Change> next = std::move(pending.back());
    pending.pop_back();
    const auto* children = find_or_null(children_, next.first);
    if (children == nullptr) continue;
    for (const TableName& child : *children) {
      for (const ForeignKey& key : keys_of_child(keys_, child)) {
        if (key.parent != next.first || !triggers_action(next.second, key)) continue;
        if (is_relevant(child)) return child;
        const bool deletes = !next.second && key.deletes_rows;
        if (followed.emplace(&key, deletes).second)
          pending.emplace_back(child, deletes ? Change() : Change(key.columns));
      }
    }
  }
  return std::nullopt;
}

}  // namespace dohle::connect::debezium::mysql
