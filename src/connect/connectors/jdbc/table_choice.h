// TableChoice: which tables a source's settings mean, and by which columns each is followed. table.whitelist and
// table.blacklist hold names; table.include.list, table.exclude.list and the mappings hold regular expressions.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include <base/java_regex.h>
#include <connect/config.h>

#include "connectors/jdbc/source_tables.h"

namespace dohle::connect {

class TableChoice {
 public:
  [[nodiscard]] static const ConfigKeys& keys();
  [[nodiscard]] static std::expected<TableChoice, ConfigError> of(const Config& config);

  [[nodiscard]] bool wants(const SourceTable& table) const;
  // The wanted ones. Fails if two have the same name, because their rows would mix in one topic.
  [[nodiscard]] Result<std::vector<SourceTable>> choose(std::vector<SourceTable> tables) const;
  // The names in table.whitelist that `wanted` does not have.
  [[nodiscard]] std::vector<std::string> missing(const std::vector<SourceTable>& wanted) const;
  // The first mapping that means the table says them, else timestamp.column.name and incrementing.column.name.
  [[nodiscard]] std::vector<std::string> timestamp_columns(const SourceTable& table) const;
  [[nodiscard]] std::string incrementing_column(const SourceTable& table) const;

 private:
  struct Entry {
    std::string text;
    std::optional<JavaRegex> regex = {};    // nothing: the text is a name
    std::vector<std::string> columns = {};  // of a mapping
  };
  using Entries = std::vector<Entry>;

  [[nodiscard]] static std::expected<Entries, ConfigError> read(const Config& config, const std::string& key);
  [[nodiscard]] bool means(const Entry& entry, const SourceTable& table) const;
  [[nodiscard]] const Entry* find(const Entries& entries, const SourceTable& table) const;
  [[nodiscard]] bool has_wanted_type(const SourceTable& table) const;
  [[nodiscard]] bool reaches_other_database(const SourceTable& table) const;

  std::string database_;
  std::optional<bool> current_database_only_;
  std::vector<std::string> types_;  // in lower case
  Entries whitelist_;
  Entries blacklist_;
  Entries included_;
  Entries excluded_;
  Entries timestamp_mappings_;
  Entries incrementing_mappings_;
  std::vector<std::string> timestamp_columns_;
  std::string incrementing_column_;
};

}  // namespace dohle::connect
