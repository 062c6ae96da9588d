// SqlTokens: a statement of MySQL or MariaDB as tokens, and a cursor over them. The first failure sticks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "connectors/debezium/chunk_source.h"

namespace dohle::connect::debezium::mysql {

// The bits of sql_mode that change what a statement means.
inline constexpr std::uint64_t kRealAsFloat = 1;
inline constexpr std::uint64_t kAnsiQuotes = 4;
inline constexpr std::uint64_t kOracleMode = std::uint64_t{1} << 9U;  // these three only in MariaDB
inline constexpr std::uint64_t kMssqlMode = std::uint64_t{1} << 10U;
inline constexpr std::uint64_t kMaxDbMode = std::uint64_t{1} << 12U;
inline constexpr std::uint64_t kNoBackslashEscapes = std::uint64_t{1} << 20U;

struct SqlDialect {
  bool is_mariadb = false;
  std::uint64_t sql_mode = 0;
  bool has_binary_strings = false;  // after SET NAMES binary
  // The statement was parsed under another sql_mode, which may have differed in NO_BACKSLASH_ESCAPES.
  bool has_unknown_escapes = false;

  [[nodiscard]] bool has_mariadb_mode(std::uint64_t mode) const { return is_mariadb && (sql_mode & mode) != 0; }
};

// Lower case for Latin, Greek and Cyrillic letters.
[[nodiscard]] std::string lower_name(std::string_view name);
// Ignores case, as the server does for keywords, columns and indexes.
[[nodiscard]] bool same_name(std::string_view a, std::string_view b);
[[nodiscard]] std::string backquoted(std::string_view name);

struct SqlToken {
  enum class Kind : std::uint8_t { kEnd, kWord, kQuotedName, kString, kNumber, kHex, kBits, kSymbol };
  Kind kind = Kind::kEnd;
  std::string text = {};       // without quotes and escapes
  bool has_backslash = false;  // in quotes, as an escape or not
};

// Tokens are read as they are needed, so a long statement costs only as much as is parsed of it.
class SqlTokens {
 public:
  // `sql` is UTF-8 and must outlive this.
  SqlTokens(std::string_view sql, SqlDialect dialect) : rest_(sql), dialect_(dialect) {}

  [[nodiscard]] const SqlDialect& dialect() const { return dialect_; }
  [[nodiscard]] const SqlToken& peek(std::size_t ahead = 0);
  SqlToken next();
  [[nodiscard]] bool at_end() { return peek().kind == SqlToken::Kind::kEnd; }
  // Whether these keywords or symbols come next: "IF NOT EXISTS", "(".
  [[nodiscard]] bool at(std::string_view words);
  // The same, and consumes them.
  bool take(std::string_view words);
  void expect(std::string_view words);
  [[nodiscard]] std::string name();
  // MariaDB accepts a table and a database before it.
  [[nodiscard]] std::string column_name();
  // "table" or "database.table"
  [[nodiscard]] TableName table_name(const std::string& default_database);
  // Consumes one token, or a whole group in parentheses.
  void skip();
  // Whether an item of a list ends here: at a comma, a closing parenthesis or the end.
  [[nodiscard]] bool at_item_end();
  void skip_item();
  // Consumes SET STATEMENT ... FOR, and the WITH clause of an UPDATE or DELETE.
  void skip_statement_prefix();

  void fail(std::string_view expected);
  // Empty unless something failed.
  [[nodiscard]] const std::string& error() const { return error_; }

 private:
  void skip_blanks();
  [[nodiscard]] SqlToken read();
  [[nodiscard]] SqlToken read_quoted(SqlToken::Kind kind);
  [[nodiscard]] SqlToken read_word_or_number();

  std::string_view rest_;
  SqlDialect dialect_;
  std::deque<SqlToken> ahead_;
  bool is_in_version_comment_ = false;
  bool follows_name_ = false;
  std::string error_;
};

}  // namespace dohle::connect::debezium::mysql
