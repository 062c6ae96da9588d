#include "connectors/debezium/capture_filter.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <base/property_lists.h>
#include <base/text_encoding.h>

#include "data/text_syntax.h"

namespace dohle::connect::debezium {
namespace {

// "a.b:c,d;e.f:g" as expressions for a.b.c, a.b.d and e.f.g.
Result<std::vector<NamePatterns>> key_patterns(std::string_view setting) {
  std::vector<NamePatterns> out;
  for (const std::string& entry : split_escaped(setting, ';')) {
    const auto colon = entry.rfind(':');
    const auto columns = colon == std::string::npos ? std::vector<std::string>() : list_items(entry.substr(colon + 1));
    bool is_valid = !columns.empty();
    for (std::string& table : split_escaped(entry.substr(0, colon), ',')) {
      if (table.ends_with('$') && !table.ends_with("\\$")) table.pop_back();  // the column follows
      for (const std::string& column : columns) {
        auto pattern = NamePatterns::parse(fmt::format("({})[.]({})", table, column));
        is_valid = is_valid && pattern.has_value();
        if (pattern) out.push_back(std::move(*pattern));
      }
    }
    if (!is_valid) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("message.key.columns has '{}'; its entries are like public.items:id,name", entry));
    }
  }
  return out;
}

}  // namespace

Result<CaptureFilter> CaptureFilter::of(const Config& config, Container container) {
  CaptureFilter out;
  out.container_ = container;
  out.ignores_built_in_ = !config.is("table.ignore.builtin", "false");
  out.signal_table_ = config.text("signal.data.collection");
  const auto lists = [&config](const std::string& kind) {
    return NameFilter::of(config, kind + ".include.list", kind + ".exclude.list");
  };
  DOHLE_ASSIGN(out.schemas_, lists(container == Container::kSchema ? "schema" : "database"));
  DOHLE_ASSIGN(out.tables_, lists("table"));
  DOHLE_ASSIGN(out.columns_, lists("column"));
  DOHLE_ASSIGN(out.messages_, lists("message.prefix"));
  DOHLE_ASSIGN(out.snapshot_, NamePatterns::of(config, "snapshot.include.collection.list"));
  DOHLE_ASSIGN(out.propagated_columns_, NamePatterns::of(config, "column.propagate.source.type"));
  DOHLE_ASSIGN(out.propagated_types_, NamePatterns::of(config, "datatype.propagate.source.type"));
  for (const auto& [key, value] : config.all()) {
    if (!is_mask(key)) continue;
    DOHLE_ASSIGN(ColumnMask mask, ColumnMask::parse(key));
    DOHLE_ASSIGN(NamePatterns columns, NamePatterns::of(config, key));
    out.masks_.emplace_back(std::move(columns), std::move(mask));
  }
  std::ranges::sort(out.masks_, {}, [](const auto& one) { return one.second.kind(); });
  DOHLE_ASSIGN(out.keys_, key_patterns(config.text("message.key.columns")));
  return out;
}

bool CaptureFilter::is_built_in(const std::string& schema) const {
  if (schema == "information_schema") return true;
  if (container_ == Container::kSchema) return schema.starts_with("pg_");
  return schema == "performance_schema" || (ignores_built_in_ && (schema == "mysql" || schema == "sys"));
}

bool CaptureFilter::takes_schema(const std::string& schema) const {
  return !is_built_in(schema) && schemas_.includes(schema);
}

bool CaptureFilter::takes(const std::string& schema, const std::string& table) const {
  const std::string name = schema + "." + table;
  return name == signal_table_ || (takes_schema(schema) && tables_.includes(name));
}

std::string CaptureFilter::missing_tables(std::vector<std::string> captured) const {
  if (const std::string name = tables_.include.first_missing(captured); !name.empty()) {
    return fmt::format("table.include.list names {}, but there is no such table to capture; if it was renamed, list "
                       "the new name and take a snapshot of it", name);
  }
  std::erase(captured, signal_table_);
  const bool has_lists = !tables_.include.is_empty() || !schemas_.include.is_empty();
  return has_lists && captured.empty() ? "No table matches the connector's include lists" : "";
}

bool CaptureFilter::takes_column(const std::string& schema, const std::string& table, const std::string& column) const {
  const std::string name = schema + "." + table;
  return name == signal_table_ || columns_.includes(name + "." + column);
}

const ColumnMask* CaptureFilter::mask(const std::string& schema, const std::string& table,
                                      const std::string& column) const {
  const std::string name = schema + "." + table + "." + column;
  const auto at = std::ranges::find_if(masks_, [&](const auto& one) { return one.first.find(name).has_value(); });
  return at == masks_.end() ? nullptr : &at->second;
}

bool CaptureFilter::is_in_snapshot(const std::string& schema, const std::string& table) const {
  return snapshot_.is_empty() || snapshot_.find(schema + "." + table);
}

std::size_t CaptureFilter::rank(const std::string& schema, const std::string& table) const {
  return tables_.include.find(schema + "." + table).value_or(0);
}

std::vector<std::string> CaptureFilter::key_columns(const std::string& schema, const std::string& table,
                                                    const std::vector<std::string>& columns) const {
  std::vector<std::string> out;
  for (const NamePatterns& pattern : keys_) {
    for (const std::string& column : columns) {
      const bool is_new = std::ranges::find(out, column) == out.end();
      if (is_new && pattern.find(fmt::format("{}.{}.{}", schema, table, column))) out.push_back(column);
    }
  }
  return out;
}

bool CaptureFilter::propagates_type(const std::string& schema, const std::string& table, const std::string& column,
                                    const std::string& type) const {
  return propagated_columns_.find(schema + "." + table + "." + column) ||
         propagated_types_.find(schema + "." + table + "." + type);
}

NameAdjustment name_adjustment(std::string_view text) {
  if (text == "avro") return NameAdjustment::kAvro;
  return text == "avro_unicode" ? NameAdjustment::kAvroUnicode : NameAdjustment::kNone;
}

ConfigKey name_adjustment_key(std::string_view name, std::string_view about) {
  return {.name = name, .otherwise = "none", .about = about, .allowed = {"none", "avro", "avro_unicode"}};
}

std::string adjusted(std::string_view name, NameAdjustment how, bool keeps_points) {
  if (how == NameAdjustment::kNone) return std::string(name);
  std::string out;
  while (!name.empty()) {
    const auto [code, size] = decode_utf8_unchecked(name);
    const char c = name.front();
    const bool is_digit = c >= '0' && c <= '9';
    const bool is_valid = is_alphanumeric_or(c, keeps_points ? "_." : "_");
    const bool is_marked = how == NameAdjustment::kAvroUnicode && c == '_';  // what marks the others
    if (is_valid && !is_marked && !(is_digit && out.empty())) {
      out += c;
    } else if (how == NameAdjustment::kAvro) {
      out += '_';
      if (is_digit) out += c;
    } else {
      out += fmt::format("_u{:04x}", code);
    }
    name.remove_prefix(size);
  }
  return out;
}

std::string topic_name(std::string_view name) {
  std::string out;
  while (!name.empty()) {
    const char c = name.front();
    out += is_alphanumeric_or(c, "_.-") ? c : '_';
    name.remove_prefix(decode_utf8_unchecked(name).size);
  }
  return out;
}

}  // namespace dohle::connect::debezium
