// ForeignKeys: the foreign keys of a server's tables, and the tables that their actions change. No I/O.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "connectors/mysql/ddl/sql_tokens.h"

namespace dohle::connect::debezium::mysql {

struct ForeignKey {
  std::string name = {};  // empty: the server generates it
  std::vector<std::string> columns = {};
  TableName parent = {};                         // without a database, it is in the child's
  std::vector<std::string> parent_columns = {};  // empty: the primary key
  bool acts_on_delete = false;                   // CASCADE, SET NULL or SET DEFAULT
  bool acts_on_update = false;
  bool deletes_rows = false;  // ON DELETE CASCADE
};

// Parses what follows REFERENCES. Failures are left in `in`.
void parse_reference(SqlTokens& in, ForeignKey& key);

// Names of tables are compared exactly.
class ForeignKeys {
 public:
  // The columns that an update has changed. Nothing stands for a delete.
  using Change = std::optional<std::vector<std::string>>;

  // For one CREATE or ALTER TABLE. The added keys must name their parent's database and columns.
  void edit(const TableName& child, const std::vector<std::string>& dropped, std::vector<ForeignKey> added);
  // The keys of other tables remain, and apply to the next table of this name.
  void drop_table(const TableName& table) { keys_.erase(table); }
  void rename_table(const TableName& from, const TableName& to);
  // `new_names` is indexed by the lower_name() of the old ones.
  void rename_columns(const TableName& table, const std::map<std::string, std::string>& new_names);

  // Whether a key has an action for the deletes, or the updates, of this table.
  [[nodiscard]] bool has_action(const TableName& parent, bool on_delete) const;
  // A table that `is_relevant` accepts, and that a change of `parent` reaches through any number of keys.
  [[nodiscard]] std::optional<TableName> find_cascade(const TableName& parent, const Change& change,
                                                      const std::function<bool(const TableName&)>& is_relevant) const;

 private:
  std::map<TableName, std::vector<ForeignKey>> keys_;  // by child
  std::map<TableName, std::set<TableName>> children_;  // by parent; also those whose keys were dropped
};

}  // namespace dohle::connect::debezium::mysql
