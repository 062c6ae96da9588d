#include "connectors/jdbc/source_query.h"

#include <algorithm>
#include <cctype>

#include <base/ascii.h>
#include <fmt/format.h>

#include "data/json_members.h"

namespace dohle::connect {
namespace {

constexpr std::int64_t kNanosOfMicro = 1000;
constexpr std::int64_t kMicrosOfMs = 1000;

bool limits_rows(std::string_view suffix) {
  const std::string text = ascii_lower(suffix);
  return text.contains("limit") || text.contains("fetch");
}

// The length of the string, quoted name or comment at the start of PostgreSQL's `sql`, or of its first character.
std::size_t postgres_token_size(std::string_view sql) {
  const auto through = [&](std::string_view end, std::size_t from) {
    const std::size_t at = sql.find(end, from);
    return at == std::string_view::npos ? sql.size() : at + end.size();
  };
  if (sql.starts_with('\'') || sql.starts_with('"')) return through(sql.substr(0, 1), 1);
  if (sql.starts_with("--")) return through("\n", 2);
  if (sql.starts_with("/*")) return through("*/", 2);
  if (sql.starts_with("E'") || sql.starts_with("e'")) {
    std::size_t at = 2;
    while (at < sql.size() && (sql[at] != '\'' || sql.substr(at).starts_with("''")))
      at += sql[at] == '\\' || sql[at] == '\'' ? 2 : 1;
    return std::min(at + 1, sql.size());
  }
  const auto is_of_word = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c >= 0x80; };
  const auto word = static_cast<std::size_t>(std::find_if_not(sql.begin() + 1, sql.end(), is_of_word) - sql.begin());
  if (sql.starts_with('$') && sql.substr(word).starts_with('$')) return through(sql.substr(0, word + 1), word + 1);
  return is_of_word(sql.front()) ? word : 1;
}

// Builds conditions on the cursor, and adds their parameters in the order of the calls.
struct CursorConditions {
  const SourceQuery& query;
  const Dialect& dialect;
  SqlParameters& parameters;

  [[nodiscard]] std::string id_is(std::string_view relation, std::int64_t id) const {
    parameters.emplace_back(id);
    return fmt::format("{} {} {}", dialect.quoted(query.incrementing), relation, dialect.place(parameters.size()));
  }

  [[nodiscard]] std::string time_is(std::string_view relation, std::int64_t micros, std::int64_t nanos = 0) const {
    Value& value = parameters.emplace_back(dialect.time_value(micros));
    if (auto* text = value.as<std::string>(); text != nullptr && dialect.traits().has_nanoseconds) {
      const std::string digits = fmt::format("{:03}", nanos);
      *text += digits.substr(0, digits.find_last_not_of('0') + 1);
    }
    const bool is_whole = micros % 1'000'000 == 0 && nanos == 0;
    return fmt::format("{} {} {}", query.time(dialect), relation,
                       is_whole ? dialect.whole_second_place(parameters.size()) : dialect.time_place(parameters.size()));
  }

  // In a timestamp mode, the position must have a time.
  [[nodiscard]] std::string is_after(const SourcePosition& position) const {
    const auto& [id, micros, nanos, gap] = position;
    if (query.mode == SourceMode::kIncrementing)
      return id ? id_is(">", *id) : dialect.quoted(query.incrementing) + " IS NOT NULL";
    std::string later = time_is(">", *micros, nanos);
    if (query.mode == SourceMode::kTimestamp || !id) return later;
    const std::string same_time = time_is("=", *micros, nanos);
    return fmt::format("({} OR ({} AND {}))", later, same_time, id_is(">", *id));
  }

  // For PostgreSQL and MariaDB. Adds no parameter in the timestamp modes.
  [[nodiscard]] std::string is_within(CursorValue bound) const {
    if (bound == kBeforeAllRows) return "1 = 0";
    if (query.mode == SourceMode::kIncrementing) return id_is("<=", bound.id);
    return fmt::format("{} <= TIMESTAMP '{}'", query.time(dialect), timestamp_text(bound.micros));
  }
};

std::string row_limit(std::size_t rows, const Dialect& dialect) {
  if (&dialect == &oracle_dialect() || &dialect == &sql_server_dialect())
    return fmt::format("OFFSET 0 ROWS FETCH NEXT {} ROWS ONLY", rows);
  return fmt::format("LIMIT {}", rows);
}

std::string select_rows(const SourceQuery& query, const Dialect& dialect) {
  std::string out = "SELECT *";
  for (std::size_t i = 0; i < query.instants.size(); ++i) {
    out += fmt::format(", CAST(UNIX_TIMESTAMP({}) * 1000000 AS SIGNED) AS {}{}",
                       dialect.quoted(query.instants[i]), kInstantColumnPrefix, i);
  }
  return out + " FROM " + query.from;
}

}  // namespace

std::string unescape_pgjdbc(std::string_view query) {
  std::string out;
  while (!query.empty()) {
    if (query.starts_with("??")) query.remove_prefix(1);
    const std::size_t size = postgres_token_size(query);
    out += query.substr(0, size);
    query.remove_prefix(size);
  }
  return out;
}

std::string bare_query(std::string_view query) {
  return std::string(query.substr(0, query.find_last_not_of("; \t\r\n") + 1)) + '\n';
}

std::string subquery(std::string_view query, const DialectTraits& traits) {
  return fmt::format("({}) {}query", bare_query(query), traits.alias_keyword);
}

SourcePosition SourcePosition::from(const Value& offset) {
  SourcePosition out{.incrementing = json_integer(offset, "incrementing")};
  if (const auto ms = json_integer(offset, "timestamp")) {
    // The nanoseconds are those of the whole second, as in Java's Timestamp.
    const std::int64_t nanos = json_integer(offset, "timestamp_nanos").value_or(0);
    out.timestamp_micros = *ms * kMicrosOfMs + nanos / kNanosOfMicro % kMicrosOfMs;
    out.timestamp_nanos = std::max<std::int64_t>(nanos, 0) % kNanosOfMicro;
  }
  return out;
}

Value SourcePosition::offset() const {
  Value::Map out;
  out.reserve(timestamp_micros ? 4 : 2);  // with room for a mark
  if (timestamp_micros) {
    const std::int64_t micros = *timestamp_micros - gap_micros;
    const std::int64_t in_second = (micros % 1'000'000 + 1'000'000) % 1'000'000;
    const std::int64_t in_ms = in_second % kMicrosOfMs;
    out.push_back({"timestamp_nanos", in_second * kNanosOfMicro + timestamp_nanos});
    out.push_back({"timestamp", (micros - in_ms) / kMicrosOfMs});
  }
  if (incrementing) out.push_back({"incrementing", *incrementing});
  return out.empty() ? Value() : Value(std::move(out));
}

SourcePosition SourcePosition::in_zone(const TimeZone& zone) const {
  SourcePosition out{incrementing, timestamp_micros, timestamp_nanos};
  if (timestamp_micros) out.timestamp_micros = zone.local_of(*timestamp_micros) - gap_micros;
  return out;
}

std::string SourceQuery::time(const Dialect& dialect) const {
  const std::string out = joined(0, timestamps.size(), ", ", [&](std::size_t i) { return dialect.time_of(timestamps[i]); });
  return timestamps.size() > 1 ? "COALESCE(" + out + ")" : out;
}

SqlStatement SourceQuery::newest_after(const SourcePosition& position, std::int64_t before_micros,
                                       const Dialect& dialect) const {
  SqlStatement out;
  const CursorConditions row{*this, dialect, out.parameters};
  const bool has_time = mode != SourceMode::kIncrementing;
  std::string condition = has_time ? row.time_is("<", before_micros) : row.is_after(position);
  if (has_time && position.timestamp_micros) {
    // Ends the backward scan of an index, which a condition with OR does not.
    if (has_incrementing()) condition += " AND " + row.time_is(">=", *position.timestamp_micros);
    condition += " AND " + row.is_after(position);
  }
  out.sql = fmt::format("SELECT {} FROM {} WHERE {} ORDER BY 1 DESC {}",
                        has_time ? time(dialect) : dialect.quoted(incrementing), from, condition, row_limit(1, dialect));
  return out;
}

SqlStatement SourceQuery::cursors_through(const SourcePosition& position, CursorValue start, std::size_t max_rows,
                                          const Dialect& dialect) const {
  SqlStatement out;
  const CursorConditions row{*this, dialect, out.parameters};
  std::string columns = dialect.quoted(incrementing);
  std::string order = columns;
  std::string condition;
  if (mode == SourceMode::kIncrementing) {
    condition = row.id_is("<=", *position.incrementing);
    if (start != kBeforeAllRows) condition += " AND " + row.id_is(">", start.id);
  } else {
    order = time(dialect) + (has_incrementing() ? " DESC, " + columns : "");
    columns = joined(0, timestamps.size(), ", ", [&](std::size_t i) { return dialect.quoted(timestamps[i]); }) +
              (has_incrementing() ? ", " + columns : "");
    condition = row.time_is("<=", *position.timestamp_micros, position.timestamp_nanos);
    if (has_incrementing()) condition += " AND NOT (" + row.is_after(position) + ")";
    if (start.micros >= kFirstMicrosAd) condition += " AND " + row.time_is(">=", start.micros);
  }
  out.sql = fmt::format("SELECT {} FROM {} WHERE {} ORDER BY {} DESC {}", columns, from, condition, order,
                        row_limit(max_rows, dialect));
  return out;
}

SqlStatement SourceQuery::between(CursorValue first, CursorValue last, const Dialect& dialect) const {
  SqlStatement out{.sql = select_rows(*this, dialect) + " WHERE "};
  const CursorConditions row{*this, dialect, out.parameters};
  if (mode == SourceMode::kIncrementing) {
    out.sql += row.id_is(">=", first.id);
    out.sql += " AND " + row.id_is("<=", last.id) + " ORDER BY " + dialect.quoted(incrementing);
    return out;
  }
  // The microsecond more covers finer columns. Not "<": PostgreSQL truncates the parameter for a DATE column.
  out.sql += row.time_is("<=", std::max(last.micros, kFirstMicrosAd) + 1);
  if (first.micros >= kFirstMicrosAd) out.sql += " AND " + row.time_is(">=", first.micros);
  out.sql += " ORDER BY " + time(dialect) + (has_incrementing() ? ", " + dialect.quoted(incrementing) : "");
  return out;
}

SqlStatement SourceQuery::after(const SourcePosition& position, const Dialect& dialect) const {
  SqlStatement out{.sql = mode == SourceMode::kBulk && !statement.empty() ? statement : select_rows(*this, dialect)};
  std::string& sql = out.sql;
  const CursorConditions row{*this, dialect, out.parameters};
  const std::string id = dialect.quoted(incrementing);
  if (mode == SourceMode::kIncrementing) {
    sql += " WHERE " + row.is_after(position);
    if (bound) sql += " AND " + row.is_within(*bound);
    sql += " ORDER BY " + id;
  } else if (mode != SourceMode::kBulk) {
    const std::string time = this->time(dialect);
    const std::size_t condition_at = sql.size();
    sql += " WHERE " + (bound ? row.is_within(*bound) : time + " < " + dialect.settled_time(delay_ms, zone_offset_ms));
    if (position.timestamp_micros) sql += " AND " + row.is_after(position);
    if (mode == SourceMode::kTimestamp && limits_rows(suffix)) {
      // The next query starts after the last time, so the limit only chooses that time, and all its rows are read.
      const std::string condition = sql.substr(condition_at);
      if (dialect.place(1) == "?" && !out.parameters.empty()) out.parameters.push_back(Value(out.parameters.front()));
      sql += fmt::format(
          " AND {0} <= (SELECT MAX(cursor_time) FROM (SELECT {0} AS cursor_time FROM {1}{2} ORDER BY {0} {3}) "
          "limited_rows) ORDER BY {0}",
          time, from, condition, bare_query(suffix));
      return out;
    }
    sql += " ORDER BY " + time;
    if (mode == SourceMode::kTimestampIncrementing) sql += ", " + id;
  }
  if (!suffix.empty()) sql += " " + suffix;
  return out;
}

}  // namespace dohle::connect
