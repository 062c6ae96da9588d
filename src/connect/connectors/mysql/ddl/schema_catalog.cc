#include "connectors/mysql/ddl/schema_catalog.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>

#include "connectors/mysql/ddl/charsets.h"
#include "connectors/mysql/ddl/table_edits.h"

namespace dohle::connect::debezium::mysql {
namespace {

void note_parse_error(const SqlTokens& in, TableDefinition& table) {
  if (!in.error().empty()) table.problem = "a statement that defines it cannot be parsed: " + in.error();
}

// SHOW CREATE TABLE passes labels through utf8mb3.
void mark_lossy_labels(TableDefinition& table) {
  for (ColumnDefinition& column : table.columns) {
    const std::string& charset = column.charset;
    const bool is_wide =
        charset == "utf8mb4" || charset.starts_with("utf16") || charset == "utf32" || charset == "gb18030";
    for (std::size_t i = 0; is_wide && i < column.labels.size(); ++i) {
      if (column.labels[i].contains('?')) column.lossy_labels.insert(i);
    }
  }
}

// The label without the characters that SHOW CREATE TABLE may hide, and without those that it shows instead.
// Backslashes, which may or may not have been escapes, are left out too.
std::string visible_part(std::string_view label) {
  constexpr std::uint8_t kFourByteLead = 0xF0;
  std::string out;
  while (!label.empty()) {
    std::size_t hidden = label.starts_with('?') || label.starts_with('\\') ? 1 : 0;
    if (label.starts_with(kReplacementCharacter)) hidden = kReplacementCharacter.size();
    if (static_cast<std::uint8_t>(label.front()) >= kFourByteLead) hidden = std::min<std::size_t>(4, label.size());
    if (hidden == 0) out += label.front();
    label.remove_prefix(std::max<std::size_t>(hidden, 1));
  }
  return out;
}

}  // namespace

TableName SchemaCatalog::folded(TableName name) const {
  if (folds_case_) return {ascii_lower(name.schema), ascii_lower(name.table)};
  return name;
}

TableName SchemaCatalog::read_name(const Context& context) const {
  return folded(context.in.table_name(context.statement.database));
}

std::shared_ptr<const TableDefinition> SchemaCatalog::find(const TableName& name) const {
  return find_or(tables_, folded(name));
}

std::optional<TableName> SchemaCatalog::original_of(const TableName& copy) const {
  const TableName* original = originals_.empty() ? nullptr : find_or_null(originals_, folded(copy));
  return original == nullptr ? std::nullopt : std::optional(*original);
}

std::string SchemaCatalog::charset_of(const std::string& database) const {
  return find_or(database_charsets_, database, server_charset_);
}

void SchemaCatalog::set_labels(const std::string& database, const ExactLabels& exact) {
  const auto known = tables_.find(folded({database, exact.table}));
  if (known == tables_.end()) return;
  TableDefinition table = *known->second;
  const auto column = std::ranges::find(table.columns, exact.column, &ColumnDefinition::name);
  if (column == table.columns.end()) return;
  for (const auto& [index, text] : exact.labels) {
    if (!column->lossy_labels.contains(index) || visible_part(text) != visible_part(column->labels[index])) continue;
    if (column->default_value == column->labels[index] && text != column->labels[index]) column->default_value.reset();
    column->labels[index] = text;
    column->lossy_labels.erase(index);
  }
  known->second = std::make_shared<const TableDefinition>(std::move(table));
}

std::vector<SchemaChange> SchemaCatalog::apply(const Statement& statement) {
  if (statement.labels) set_labels(statement.database, *statement.labels);
  SqlTokens in(statement.sql,
               {.is_mariadb = is_mariadb_, .sql_mode = statement.sql_mode, .has_binary_strings = statement.is_binary});
  std::vector<SchemaChange> out;
  const Context context{in, statement, out};
  in.skip_statement_prefix();
  if (in.take("CREATE")) {
    on_create(context);
  } else if (in.take("ALTER")) {
    on_alter(context);
  } else if (in.take("DROP")) {
    on_drop(context);
  } else if (in.take("RENAME TABLE") || in.take("RENAME TABLES")) {
    on_rename(context);
  } else if (in.take("TRUNCATE TABLE") || in.take("TRUNCATE")) {
    out.push_back({SchemaChange::Type::kTruncate, read_name(context)});
  } else if (in.take("INSERT") || in.take("REPLACE")) {
    on_write(context, true);
  } else if (in.take("LOAD")) {
    while (!in.at_end() && !in.take("INTO TABLE")) in.skip();
    on_write(context, true);
  } else if (in.take("UPDATE") || in.take("DELETE")) {
    on_write(context, false);
  } else if (in.take("SET character_set_server =")) {
    server_charset_ = ascii_lower(in.name());
    out.push_back({});
  } else if (in.take("USE")) {
    out.push_back({.table = folded({in.name(), ""})});
  }
  return out;
}

void SchemaCatalog::on_write(const Context& context, bool has_one_target) const {
  SqlTokens& in = context.in;
  while (in.take("LOW_PRIORITY") || in.take("HIGH_PRIORITY") || in.take("DELAYED") || in.take("IGNORE") ||
         in.take("INTO")) {
  }
  // UPDATE and DELETE may write to any table that they name before SET or WHERE.
  while (!in.at_end() && !in.at("SET") && !in.at("WHERE")) {
    if (in.peek().kind != SqlToken::Kind::kWord && in.peek().kind != SqlToken::Kind::kQuotedName) {
      in.next();
      continue;
    }
    TableName name{context.statement.database, in.name()};
    if (in.take(".") && !in.at("*")) name = {name.table, in.name()};
    if (find(name)) context.out.push_back({SchemaChange::Type::kRowsWritten, folded(std::move(name))});
    if (has_one_target) return;
  }
}

void SchemaCatalog::on_create(const Context& context) {
  SqlTokens& in = context.in;
  const bool replaces = in.take("OR REPLACE");
  if (in.take("TABLE")) return create_table(context);
  if (in.take("DATABASE") || in.take("SCHEMA")) return define_database(context, true, replaces);
  if (in.at("DEFINER") || in.at("TRIGGER")) return create_trigger(context);
  if (in.take("SEQUENCE")) {
    in.take("IF NOT EXISTS");
    context.out.push_back({.table = {sequences_.insert(read_name(context)).first->schema, ""}});
    return;
  }
  const bool is_unique = in.take("UNIQUE");
  static_cast<void>(in.take("FULLTEXT") || in.take("SPATIAL") || in.take("VECTOR"));
  if (!in.take("INDEX")) return;
  const bool is_conditional = in.take("IF NOT EXISTS");
  const std::string index = in.name();
  while (!in.at_end() && !in.take("ON")) in.skip();
  const TableName name = read_name(context);
  TableEdits edits;
  if (replaces) edits.dropped_indexes.push_back(index);
  edits.keys.push_back(
      {.index = index, .columns = parse_key_columns(in), .is_unique = is_unique, .is_conditional = is_conditional});
  edit_table(context, name, edits);
}

void SchemaCatalog::create_table(const Context& context) {
  SqlTokens& in = context.in;
  const bool is_conditional = in.take("IF NOT EXISTS");
  const TableName name = read_name(context);
  if (is_conditional && tables_.contains(name)) return;
  sequences_.erase(name);
  TableDefinition table;
  TableEdits edits;
  if (in.take("LIKE") || in.take("( LIKE")) {
    const TableName model = read_name(context);
    const auto known = find(model);
    if (known) table = *known;
    if (!known) table.problem = "it was created like " + model.text() + ", which the schema history does not have";
  } else {
    edits = parse_table_body(in);
    apply_edits(edits, charset_of(name.schema), table);
    if (context.statement.is_from_snapshot) mark_lossy_labels(table);
  }
  note_parse_error(in, table);
  remove_table(name);
  tables_[name] = std::make_shared<const TableDefinition>(std::move(table));
  edit_foreign_keys(name, edits);
  context.out.push_back({SchemaChange::Type::kCreate, name, tables_[name]});
}

// TRIGGER pt_osc_... AFTER UPDATE ON original FOR EACH ROW ... REPLACE INTO copy ...
void SchemaCatalog::create_trigger(const Context& context) {
  SqlTokens& in = context.in;
  const auto name_after = [&](std::string_view words) {
    while (!in.at_end() && !in.take(words)) in.next();
    return read_name(context);
  };
  if (!name_after("TRIGGER").table.starts_with("pt_osc_")) return;
  const TableName original = name_after("ON");
  // The tokens end at the body's first semicolon.
  const std::string_view sql = context.statement.sql;
  SqlTokens body(sql.substr(std::min(sql.find("REPLACE INTO "), sql.size())), in.dialect());
  if (!body.take("REPLACE INTO")) return;
  const TableName copy = folded(body.table_name(context.statement.database));
  if (!tables_.contains(copy)) return;
  originals_[copy] = original;
  context.out.push_back({SchemaChange::Type::kCopyTrigger, copy});
}

void SchemaCatalog::edit_foreign_keys(const TableName& name, const TableEdits& edits) {
  std::map<std::string, std::string> new_names;
  for (const ColumnEdit& edit : edits.columns) {
    const std::string& new_name = edit.column.definition.name;
    if (!edit.old_name.empty() && edit.old_name != new_name) new_names[lower_name(edit.old_name)] = new_name;
  }
  foreign_keys_.rename_columns(name, new_names);
  std::vector<ForeignKey> added = edits.foreign_keys;
  for (ForeignKey& key : added) {
    key.parent = folded({key.parent.schema.empty() ? name.schema : key.parent.schema, key.parent.table});
    if (const auto parent = find(key.parent); parent && key.parent_columns.empty()) key.parent_columns = parent->key;
  }
  foreign_keys_.edit(name, edits.dropped_foreign_keys, std::move(added));
}

void SchemaCatalog::define_database(const Context& context, bool is_new, bool replaces) {
  SqlTokens& in = context.in;
  const bool is_conditional = in.take("IF NOT EXISTS");
  const bool has_name = is_new || !(in.at("DEFAULT") || in.at("CHARACTER") || in.at("CHARSET") || in.at("COLLATE"));
  const TableName name = folded({has_name ? in.name() : context.statement.database, ""});
  context.out.push_back({.table = name});
  if (is_conditional && database_charsets_.contains(name.schema)) return;
  std::string charset;
  while (!in.at_end()) {
    if (!take_charset(in, charset)) in.skip();
  }
  if (replaces) drop_database(name.schema);
  if (charset == "default" || (is_new && charset.empty())) {
    charset = context.statement.server_charset.empty() ? server_charset_ : context.statement.server_charset;
  }
  if (!charset.empty()) database_charsets_[name.schema] = charset;
}

void SchemaCatalog::drop_database(const std::string& database) {
  database_charsets_.erase(database);
  auto at = tables_.lower_bound({database, ""});
  while (at != tables_.end() && at->first.schema == database) {
    const TableName name = (at++)->first;
    remove_table(name);
  }
}

void SchemaCatalog::remove_table(const TableName& name) {
  tables_.erase(name);
  originals_.erase(name);
  foreign_keys_.drop_table(name);
}

void SchemaCatalog::on_alter(const Context& context) {
  SqlTokens& in = context.in;
  if (in.take("DATABASE") || in.take("SCHEMA")) return define_database(context, false, false);
  while (in.take("ONLINE") || in.take("IGNORE")) {
  }
  if (!in.take("TABLE")) return;
  in.take("IF EXISTS");
  const TableName name = read_name(context);
  const TableEdits edits = parse_alterations(in, context.statement.database);
  edit_table(context, name, edits);
  if (const auto partitioned = find(name); partitioned && edits.table_from_partition) {
    const TableName created = folded(*edits.table_from_partition);
    tables_[created] = partitioned;
    context.out.push_back({SchemaChange::Type::kCreate, created, partitioned});
  }
  if (edits.table_to_partition) {
    context.out.push_back({SchemaChange::Type::kDrop, folded(*edits.table_to_partition)});
    remove_table(context.out.back().table);
  }
}

void SchemaCatalog::edit_table(const Context& context, const TableName& name, const TableEdits& edits) {
  const auto known = find(name);
  if (!known && edits.new_name && sequences_.erase(name) > 0) {
    context.out.push_back({.table = {sequences_.insert(folded(*edits.new_name)).first->schema, ""}});
  }
  if (!known) return;
  TableDefinition table = *known;
  apply_edits(edits, charset_of(name.schema), table);
  note_parse_error(context.in, table);
  SchemaChange change{SchemaChange::Type::kAlter, name, std::make_shared<const TableDefinition>(std::move(table))};
  edit_foreign_keys(name, edits);
  if (edits.new_name) {
    change.table = folded(*edits.new_name);
    change.old_name = name;
  }
  if (change.table != name) {
    foreign_keys_.rename_table(name, change.table);
    remove_table(name);
  }
  sequences_.erase(change.table);
  tables_[change.table] = change.definition;
  context.out.push_back(std::move(change));
}

void SchemaCatalog::on_drop(const Context& context) {
  SqlTokens& in = context.in;
  if (in.take("DATABASE") || in.take("SCHEMA")) {
    in.take("IF EXISTS");
    context.out.push_back({.table = folded({in.name(), ""})});
    drop_database(context.out.back().table.schema);
  } else if (in.take("TABLE") || in.take("TABLES")) {
    in.take("IF EXISTS");
    do {
      context.out.push_back({SchemaChange::Type::kDrop, read_name(context)});
      remove_table(context.out.back().table);
    } while (in.take(","));
  } else if (in.take("INDEX")) {
    in.take("IF EXISTS");
    const TableEdits edits{.dropped_indexes = {in.name()}};
    in.expect("ON");
    edit_table(context, read_name(context), edits);
  }
}

void SchemaCatalog::on_rename(const Context& context) {
  SqlTokens& in = context.in;
  in.take("IF EXISTS");
  do {
    const TableName from = read_name(context);
    if (in.take("WAIT")) in.skip();
    in.take("NOWAIT");
    in.expect("TO");
    edit_table(context, from, {.new_name = read_name(context)});
  } while (in.take(","));
}

}  // namespace dohle::connect::debezium::mysql
