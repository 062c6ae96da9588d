// SchemaCatalog: the tables of a server at one position of its binlog, built from the statements before it. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "connectors/mysql/ddl/foreign_keys.h"
#include "connectors/mysql/ddl/sql_tokens.h"
#include "connectors/mysql/ddl/table_definition.h"

namespace dohle::connect::debezium::mysql {

struct TableEdits;

// The labels of an ENUM or SET as the server stores them, which SHOW CREATE TABLE does not always show.
struct ExactLabels {
  std::string table;
  std::string column;
  std::map<std::size_t, std::string> labels;  // by index; those that could be read
};

struct Statement {
  std::string sql;            // UTF-8
  std::string database = {};  // the default one
  std::uint64_t sql_mode = 0;
  std::string server_charset = {};         // empty: as in the last SET character_set_server
  bool is_binary = false;                  // the client's character set is binary
  bool is_from_snapshot = false;           // of SHOW CREATE TABLE, not of the binlog
  std::optional<ExactLabels> labels = {};  // instead of `sql`; they replace lossy labels that they match
};

using TableDefinitions = std::map<TableName, std::shared_ptr<const TableDefinition>>;

struct SchemaChange {
  enum class Type : std::uint8_t {
    kDatabase,  // the table's name is empty
    kCreate,
    kAlter,
    kDrop,
    kTruncate,
    kRowsWritten,  // INSERT, UPDATE, DELETE or LOAD, logged as a statement
    kCopyTrigger,  // pt-online-schema-change begins to repeat the changes of its original in the table
  };
  Type type = Type::kDatabase;
  TableName table;
  std::shared_ptr<const TableDefinition> definition = {};  // after kCreate and kAlter
  std::optional<TableName> old_name = {};                  // after a rename
};

class SchemaCatalog {
 public:
  // `folds_case`: lower_case_table_names is not 0.
  SchemaCatalog(bool is_mariadb, bool folds_case) : is_mariadb_(is_mariadb), folds_case_(folds_case) {}

  // Returns nothing for statements that concern no table or database. A statement that cannot be parsed does not fail:
  // it sets the `problem` of its table.
  std::vector<SchemaChange> apply(const Statement& statement);
  // Null for an unknown table. A definition is never changed, only replaced.
  [[nodiscard]] std::shared_ptr<const TableDefinition> find(const TableName& name) const;
  [[nodiscard]] const TableDefinitions& tables() const { return tables_; }
  // The name under which tables() and foreign_keys() have a table.
  [[nodiscard]] TableName folded(TableName name) const;
  [[nodiscard]] const ForeignKeys& foreign_keys() const { return foreign_keys_; }
  // The table of which pt-online-schema-change has made this one a copy.
  [[nodiscard]] std::optional<TableName> original_of(const TableName& copy) const;

  // MariaDB logs the use of a sequence as rows of a table.
  [[nodiscard]] bool is_sequence(const TableName& name) const { return sequences_.contains(folded(name)); }

 private:
  struct Context {
    SqlTokens& in;
    const Statement& statement;
    std::vector<SchemaChange>& out;
  };
  [[nodiscard]] TableName read_name(const Context& context) const;
  [[nodiscard]] std::string charset_of(const std::string& database) const;
  void on_create(const Context& context);
  void on_alter(const Context& context);
  void on_drop(const Context& context);
  void on_rename(const Context& context);
  void on_write(const Context& context, bool has_one_target) const;
  void create_table(const Context& context);
  void create_trigger(const Context& context);
  void edit_foreign_keys(const TableName& name, const TableEdits& edits);
  void define_database(const Context& context, bool is_new, bool replaces);
  void set_labels(const std::string& database, const ExactLabels& exact);
  void drop_database(const std::string& database);
  void remove_table(const TableName& name);
  void edit_table(const Context& context, const TableName& name, const TableEdits& edits);

  bool is_mariadb_;
  bool folds_case_;
  std::string server_charset_ = "utf8mb4";
  std::map<std::string, std::string> database_charsets_;
  std::set<TableName> sequences_;
  TableDefinitions tables_;
  ForeignKeys foreign_keys_;
  std::map<TableName, TableName> originals_;  // by copy
};

}  // namespace dohle::connect::debezium::mysql
