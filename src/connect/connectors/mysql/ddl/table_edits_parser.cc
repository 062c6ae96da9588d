// The parsers of table_edits.h.
#include <algorithm>
#include <initializer_list>
#include <utility>

#include "connectors/mysql/ddl/table_edits.h"

namespace dohle::connect::debezium::mysql {
namespace {

bool at_any(SqlTokens& in, std::initializer_list<std::string_view> choices) {
  return std::ranges::any_of(choices, [&in](std::string_view words) { return in.at(words); });
}

// Parses an index or a constraint, if one comes next.
bool parse_constraint(SqlTokens& in, TableEdits& out) {
  std::string name;
  bool is_conditional = false;
  if (in.take("CONSTRAINT")) {
    is_conditional = in.take("IF NOT EXISTS");
    if (!at_any(in, {"PRIMARY", "UNIQUE", "FOREIGN", "CHECK"})) name = in.name();
  }
  const bool is_primary = in.take("PRIMARY KEY");
  const bool is_unique = is_primary || in.take("UNIQUE");
  const bool has_kind = is_unique || in.take("FULLTEXT") || in.take("SPATIAL");
  if (in.take("INDEX") || in.take("KEY") || has_kind) {
    is_conditional = in.take("IF NOT EXISTS") || is_conditional;
    if (!in.at("(") && !in.at("USING")) name = in.name();
    out.keys.push_back({.index = is_primary ? "PRIMARY" : name,
                        .columns = parse_key_columns(in),
                        .is_unique = is_unique,
                        .is_conditional = is_conditional});
  } else if (in.take("FOREIGN KEY")) {
    in.take("IF NOT EXISTS");
    // Only MariaDB gives the name of the index to the constraint.
    if (name.empty() && !in.at("(") && in.dialect().is_mariadb) name = in.name();
    ForeignKey& key = out.foreign_keys.emplace_back(ForeignKey{.name = name, .columns = parse_key_columns(in)});
    if (in.take("REFERENCES")) parse_reference(in, key);
  } else if (!at_any(in, {"CHECK", "PERIOD FOR", "PERIOD IF", "VECTOR INDEX", "VECTOR KEY", "VECTOR ("})) {
    return false;
  }
  in.skip_item();
  return true;
}

void add_column_edit(SqlTokens& in, ColumnEdit edit, TableEdits& out) {
  edit.is_first = in.take("FIRST");
  if (in.take("AFTER")) edit.after = in.name();
  const std::string& name = edit.column.definition.name;
  if (edit.column.is_primary) out.keys.push_back({"PRIMARY", {name}, true});
  if (edit.column.is_unique)
    out.keys.push_back({.index = "",
                        .columns = {name},
                        .is_in_column = true,
                        .is_conditional = edit.is_conditional && edit.old_name.empty()});
  if (edit.column.is_versioned) out.is_versioned = true;
  if (!edit.column.foreign_key.parent.table.empty())
    out.foreign_keys.emplace_back(edit.column.foreign_key).columns = {name};
  out.columns.push_back(std::move(edit));
}

// After the opening parenthesis.
void parse_definitions(SqlTokens& in, bool is_conditional, TableEdits& out) {
  do {
    if (parse_constraint(in, out)) continue;
    add_column_edit(in, {.column = parse_column(in), .is_conditional = is_conditional}, out);
  } while (in.take(","));
  in.expect(")");
}

void parse_table_options(SqlTokens& in, TableEdits& out) {
  while (!in.at_end() && !in.at(",")) {
    if (in.take("WITH SYSTEM VERSIONING")) {
      out.is_versioned = true;
    } else if (in.at("SELECT") || in.at("( SELECT")) {
      in.fail("no query, since only a binlog in ROW format lists the columns of its result,");
    } else if (!take_charset(in, out.charset)) {
      in.skip();
    }
  }
}

void parse_add(SqlTokens& in, TableEdits& out) {
  if (in.take("SYSTEM VERSIONING")) {
    out.is_versioned = true;
    return;
  }
  if (!in.take("COLUMN") && parse_constraint(in, out)) return;
  const bool is_conditional = in.take("IF NOT EXISTS");
  if (in.take("(")) return parse_definitions(in, is_conditional, out);
  add_column_edit(in, {.column = parse_column(in), .is_conditional = is_conditional}, out);
}

void parse_change(SqlTokens& in, bool has_new_name, TableEdits& out) {
  in.take("COLUMN");
  ColumnEdit edit{.is_conditional = in.take("IF EXISTS")};
  if (has_new_name) edit.old_name = in.column_name();
  edit.column = parse_column(in);
  if (!has_new_name) edit.old_name = edit.column.definition.name;
  add_column_edit(in, std::move(edit), out);
}

void parse_drop(SqlTokens& in, TableEdits& out) {
  if (in.take("PRIMARY KEY")) {
    out.dropped_indexes.emplace_back("PRIMARY");
  } else if (in.take("INDEX") || in.take("KEY")) {
    in.take("IF EXISTS");
    out.dropped_indexes.push_back(in.name());
  } else if (in.take("CONSTRAINT")) {
    in.take("IF EXISTS");
    out.dropped_foreign_keys.push_back(out.dropped_indexes.emplace_back(in.name()));
  } else if (in.take("FOREIGN KEY")) {
    in.take("IF EXISTS");
    out.dropped_foreign_keys.push_back(in.name());
  } else if (in.take("SYSTEM VERSIONING")) {
    out.is_versioned = false;
  } else if (!at_any(in, {"CHECK", "PERIOD FOR", "PERIOD IF"})) {
    in.take("COLUMN");
    in.take("IF EXISTS");
    out.dropped_columns.push_back(in.column_name());
  }
}

void parse_rename(SqlTokens& in, const std::string& default_database, TableEdits& out) {
  const bool is_column = in.take("COLUMN");
  if (!is_column && !in.take("INDEX") && !in.take("KEY")) {
    static_cast<void>(in.take("TO") || in.take("AS") || in.take("="));
    out.new_name = in.table_name(default_database);
    return;
  }
  const bool is_conditional = in.take("IF EXISTS");
  std::string from = in.name();
  in.expect("TO");
  if (is_column) {
    out.columns.push_back({.old_name = std::move(from),
                           .column = {.definition = {.name = in.name()}},
                           .is_rename_only = true,
                           .is_conditional = is_conditional});
  } else {
    out.renamed_indexes.emplace_back(std::move(from), in.name());
  }
}

bool at_partition_command(SqlTokens& in) {
  return !in.at("CONVERT") && in.peek(1).kind == SqlToken::Kind::kWord && same_name(in.peek(1).text, "PARTITION");
}

void parse_alter_column(SqlTokens& in, TableEdits& out) {
  if (in.at("INDEX") || in.at("KEY") || in.at("CHECK") || in.at("CONSTRAINT")) return;
  in.take("COLUMN");
  in.take("IF EXISTS");
  std::string name = in.name();
  if (in.take("SET DEFAULT")) {
    out.defaults.emplace_back(std::move(name), parse_default(in));
  } else if (in.take("DROP DEFAULT")) {
    out.defaults.emplace_back(std::move(name), std::nullopt);
  }
}

}  // namespace

std::vector<std::string> parse_key_columns(SqlTokens& in) {
  while (!in.at("(") && !in.at_item_end()) in.skip();
  in.expect("(");
  std::vector<std::string> out;
  bool has_expression = false;
  do {
    has_expression = has_expression || in.at("(");
    if (!in.at("(")) out.push_back(in.name());
    if (in.take("WITHOUT OVERLAPS")) has_expression = true;
    in.skip_item();
  } while (in.take(","));
  in.expect(")");
  if (has_expression) out.clear();
  return out;
}

TableEdits parse_table_body(SqlTokens& in) {
  TableEdits out;
  in.expect("(");
  parse_definitions(in, false, out);
  do {
    parse_table_options(in, out);
  } while (in.take(","));
  return out;
}

TableEdits parse_alterations(SqlTokens& in, const std::string& default_database) {
  TableEdits out;
  if (in.take("WAIT")) in.skip();
  in.take("NOWAIT");
  do {
    if (in.at("ORDER BY") || at_partition_command(in)) break;  // their commas separate names
    if (in.take("ADD")) {
      parse_add(in, out);
    } else if (in.take("CHANGE")) {
      parse_change(in, true, out);
    } else if (in.take("MODIFY")) {
      parse_change(in, false, out);
    } else if (in.take("DROP")) {
      parse_drop(in, out);
    } else if (in.take("RENAME")) {
      parse_rename(in, default_database, out);
    } else if (in.take("ALTER")) {
      parse_alter_column(in, out);
    } else if (in.take("CONVERT TO")) {
      out.converts_json = in.dialect().is_mariadb;
      while (take_charset(in, out.converted_charset)) {
      }
    } else if (in.take("CONVERT PARTITION")) {
      in.skip();
      in.expect("TO TABLE");
      out.table_from_partition = in.table_name(default_database);
    } else if (in.take("CONVERT TABLE")) {
      out.table_to_partition = in.table_name(default_database);
    }
    parse_table_options(in, out);
  } while (in.take(","));
  return out;
}

}  // namespace dohle::connect::debezium::mysql
