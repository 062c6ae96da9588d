#include "connectors/debezium/chunk_source.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dohle::connect::debezium {
namespace {

// (a, b) > (1, 2) as "a > 1 OR a = 1 AND b > 2", for which every database uses its index.
std::string key_comparison(const std::vector<std::string>& key, const ChunkKey& bound, const LiteralOf& literal_of,
                           std::string_view strict, std::string_view last) {
  std::string out;
  std::string equal;
  for (std::size_t i = 0; i < key.size(); ++i) {
    const std::string literal = literal_of(i, bound[i]);
    out +=
        fmt::format("{}{}{} {} {}", i == 0 ? "" : " OR ", equal, key[i], i + 1 == key.size() ? last : strict, literal);
    equal += fmt::format("{} = {} AND ", key[i], literal);
  }
  return out;
}

}  // namespace

Result<std::vector<std::size_t>> chunk_key_columns(const ChunkQuery& query, const std::vector<std::string>& columns,
                                                   const std::vector<std::string>& primary_key,
                                                   const TableLayout& layout) {
  std::vector<std::size_t> out;
  for (const std::string& name : query.surrogate_key.empty() ? primary_key : std::vector{query.surrogate_key}) {
    const auto at = std::ranges::find(columns, name);
    if (at == columns.end()) return fail(Errc::kInvalidRequest, "the table has no column " + name);
    out.push_back(static_cast<std::size_t>(at - columns.begin()));
  }
  if (out.empty()) out = layout.key_columns();
  if (out.empty()) return fail(Errc::kInvalidRequest, "the table has no key; the signal needs a surrogate-key");
  return out;
}

Result<std::string> chunk_clauses(const ChunkQuery& query, const std::vector<std::string>& key,
                                  const LiteralOf& literal_of) {
  for (const ChunkKey* bound : {&query.after, &query.up_to}) {
    if (!bound->empty() && bound->size() != key.size())
      return fail(Errc::kInvalidRequest, "the table's key has changed");
  }
  std::string out = query.filter.empty() ? "WHERE 1 = 1" : fmt::format("WHERE ({}\n)", query.filter);
  if (query.has_only_null_keys) out += fmt::format(" AND ({} IS NULL)", fmt::join(key, " IS NULL OR "));
  if (!query.after.empty()) out += fmt::format(" AND ({})", key_comparison(key, query.after, literal_of, ">", ">"));
  if (!query.up_to.empty()) out += fmt::format(" AND ({})", key_comparison(key, query.up_to, literal_of, "<", "<="));
  const std::string direction = query.is_descending ? " DESC" : "";
  return fmt::format("{} ORDER BY {}{} LIMIT {}", out, fmt::join(key, direction + ", "), direction, query.max_rows);
}

}  // namespace dohle::connect::debezium
