#include "connectors/jdbc/table_choice.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <base/trim.h>
#include <fmt/format.h>

#include "sql/url/jdbc_url.h"
#include "sql/url/mariadb_options.h"

namespace dohle::connect {
namespace {

// The text is "id", "[changed]" or "[changed|made]".
std::vector<std::string> columns_in(std::string_view text) {
  text = trimmed(text);
  std::string list(text.starts_with('[') && text.ends_with(']') ? text.substr(1, text.size() - 2) : text);
  std::ranges::replace(list, '|', ',');
  return list_items(list);
}

constexpr auto kTableTypes = std::to_array<std::string_view>(
    {"TABLE", "PARTITIONED TABLE", "FOREIGN TABLE", "VIEW", "MATERIALIZED VIEW", "SYSTEM TABLE", "SYSTEM VIEW",
     // JDBC's other types, which match nothing in these databases.
     "GLOBAL TEMPORARY", "LOCAL TEMPORARY", "ALIAS", "SYNONYM"});

std::string without_characters(std::string text, std::string_view characters) {
  std::erase_if(text, [&](char c) { return characters.find(c) != std::string_view::npos; });
  return text;
}

}  // namespace

const ConfigKeys& TableChoice::keys() {
  using enum KeyType;
  static const ConfigKeys kKeys{
      {.name = "table.types",
       .type = kList,
       .otherwise = "TABLE",
       .about =
           "Any of TABLE, PARTITIONED TABLE, FOREIGN TABLE, VIEW, MATERIALIZED VIEW, SYSTEM TABLE and SYSTEM VIEW."},
      {.name = "catalog.pattern", .otherwise = "", .about = "Databases to look in, with % and _."},
      {.name = "schema.pattern", .otherwise = "", .about = "Schemas to look in, with % and _."},
      {.name = "table.whitelist", .type = kList, .otherwise = "", .about = "The tables to read; otherwise all."},
      {.name = "table.include.list",
       .type = kList,
       .otherwise = "",
       .about = "Regular expressions for the tables to read; otherwise all."},
      {.name = "table.blacklist", .type = kList, .otherwise = "", .about = "Tables that are not read."},
      {.name = "table.exclude.list",
       .type = kList,
       .otherwise = "",
       .about = "Regular expressions for tables that are not read."},
      {.name = "incrementing.column.name", .otherwise = "", .about =
          "The incrementing column; by default the auto-increment column."},
      {.name = "timestamp.column.name",
       .type = kList,
       .otherwise = "",
       .about = "The columns with the time of a change."},
      {.name = "incrementing.column.mapping",
       .type = kList,
       .otherwise = "",
       .about = "The incrementing column per table: EXPRESSION:COLUMN."},
      {.name = "timestamp.columns.mapping",
       .type = kList,
       .otherwise = "",
       .about = "The columns with the time of a change, by tables: EXPRESSION:[COLUMN|OTHER]."},
  };
  return kKeys;
}

std::expected<TableChoice::Entries, ConfigError> TableChoice::read(const Config& config, const std::string& key) {
  const auto refusal = [&](const std::string& why) { return std::unexpected(ConfigError{key, key + why}); };
  Entries out;
  for (const std::string& item : config.list(key)) {
    Entry& entry = out.emplace_back(Entry{.text = item});
    if (key == "table.whitelist" || key == "table.blacklist") continue;
    if (key.ends_with(".mapping")) {
      const auto colon = item.rfind(':');
      if (colon != std::string::npos) entry.columns = columns_in(std::string_view(item).substr(colon + 1));
      if (entry.columns.empty()) return refusal(fmt::format(" has '{}'; each is TABLES:COLUMN or TABLES:[A|B]", item));
      entry.text = trimmed(std::string_view(item).substr(0, colon));
    }
    auto regex = JavaRegex::compile(entry.text);
    if (!regex) return refusal(": " + regex.error().message);
    entry.regex = std::move(*regex);
  }
  return out;
}

std::expected<TableChoice, ConfigError> TableChoice::of(const Config& config) {
  TableChoice out;
  for (const auto& [key, entries] : {std::pair{"table.whitelist", &out.whitelist_},
                                     {"table.blacklist", &out.blacklist_},
                                     {"table.include.list", &out.included_},
                                     {"table.exclude.list", &out.excluded_},
                                     {"timestamp.columns.mapping", &out.timestamp_mappings_},
                                     {"incrementing.column.mapping", &out.incrementing_mappings_}}) {
    DOHLE_ASSIGN(*entries, read(config, key));
  }
  for (const std::string& type : config.list("table.types")) {
    const std::string& wanted = out.types_.emplace_back(ascii_lower(type));
    if (wanted == "base table") out.types_.back() = "table";  // MariaDB's own word
    if (std::ranges::any_of(kTableTypes, [&](std::string_view known) { return ascii_lower(known) == wanted; }))
      continue;
    return std::unexpected(ConfigError{
        "table.types", fmt::format("table.types has '{}'; the types are {}", type, fmt::join(kTableTypes, ", "))});
  }
  if (out.types_.empty()) out.types_ = {"table"};
  if (const auto url = JdbcUrl::of(config)) {
    out.database_ = url->base;
    if (const auto options = MariaDbOptions::of(*url))
      out.current_database_only_ = options->lists_current_database_only;
  }
  out.timestamp_columns_ = config.list("timestamp.column.name");
  out.incrementing_column_ = config.text("incrementing.column.name");
  return out;
}

// A table is "items", "public.items" or "shop.public.items".
bool TableChoice::means(const Entry& entry, const SourceTable& table) const {
  const std::string full_name = table.full_name();
  if (!entry.regex) {
    const auto is_name = [&](const std::string& text) {
      // Without a database in the URL, PostgreSQL uses the one that is named after the user.
      const bool has_catalog =
          database_.empty() ? text.ends_with("." + full_name) : text == database_ + "." + full_name;
      return text == table.name || text == full_name || has_catalog;
    };
    return is_name(entry.text) || is_name(without_characters(entry.text, "\"`"));
  }
  const auto matches = [&](const std::string& name) { return entry.regex->matches_name(name); };
  return matches(table.name) || matches(full_name) || matches(database_ + "." + full_name);
}

const TableChoice::Entry* TableChoice::find(const Entries& entries, const SourceTable& table) const {
  const auto at = std::ranges::find_if(entries, [&](const Entry& entry) { return means(entry, table); });
  return at == entries.end() ? nullptr : &*at;
}

// TABLE also covers a partitioned table, and VIEW a materialized one, if a list has its very name.
bool TableChoice::has_wanted_type(const SourceTable& table) const {
  const auto has = [&](std::string_view type) { return std::ranges::find(types_, type) != types_.end(); };
  if (has(ascii_lower(table.type))) return true;
  const bool is_variant =
      (table.type == "PARTITIONED TABLE" && has("table")) || (table.type == "MATERIALIZED VIEW" && has("view"));
  const auto names_it = [&](const Entry& entry) {
    return means({.text = without_characters(entry.text, "\\")}, table);
  };
  return is_variant && (find(whitelist_, table) != nullptr || std::ranges::any_of(included_, names_it));
}

// Only by an entry that depends on the database's name.
bool TableChoice::reaches_other_database(const SourceTable& table) const {
  if (current_database_only_) return !*current_database_only_;
  const SourceTable anywhere{.schema = "?", .name = table.name};
  const auto names_it = [&](const Entry& entry) { return means(entry, table) && !means(entry, anywhere); };
  return std::ranges::any_of(whitelist_, names_it) || std::ranges::any_of(included_, names_it);
}

bool TableChoice::wants(const SourceTable& table) const {
  if (!has_wanted_type(table) || (table.is_in_other_database && !reaches_other_database(table))) return false;
  const auto is_in = [&](const Entries& entries) { return find(entries, table) != nullptr; };
  return (whitelist_.empty() || is_in(whitelist_)) && (included_.empty() || is_in(included_)) && !is_in(blacklist_) &&
         !is_in(excluded_);
}

Result<std::vector<SourceTable>> TableChoice::choose(std::vector<SourceTable> tables) const {
  std::erase_if(tables, [&](const SourceTable& table) { return !wants(table); });
  std::map<std::string_view, const SourceTable*> by_name;
  for (const SourceTable& table : tables) {
    const auto [other, is_new] = by_name.emplace(table.name, &table);
    if (is_new) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("the tables {} and {} would share a topic: choose one by its qualified name or with "
                            "schema.pattern, and read the other with a second connector",
                            other->second->full_name(), table.full_name()));
  }
  return tables;
}

std::vector<std::string> TableChoice::missing(const std::vector<SourceTable>& wanted) const {
  std::vector<std::string> out;
  for (const Entry& entry : whitelist_) {
    if (std::ranges::none_of(wanted, [&](const SourceTable& table) { return means(entry, table); }))
      out.push_back(entry.text);
  }
  return out;
}

std::vector<std::string> TableChoice::timestamp_columns(const SourceTable& table) const {
  const Entry* mapping = find(timestamp_mappings_, table);
  return mapping == nullptr ? timestamp_columns_ : mapping->columns;
}

std::string TableChoice::incrementing_column(const SourceTable& table) const {
  const Entry* mapping = find(incrementing_mappings_, table);
  return mapping == nullptr ? incrementing_column_ : mapping->columns.front();
}

}  // namespace dohle::connect
