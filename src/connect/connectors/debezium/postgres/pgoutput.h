// What PostgreSQL's plug-in pgoutput sends of the changes in a database (protocol version 1), and the replication
// protocol around it. No I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <base/result.h>

namespace dohle::connect::debezium {

// A value as the server writes it. It lives as long as the message.
struct Cell {
  enum class Kind : std::uint8_t {
    kNull,
    kUnchanged,  // a large value that an update left as it was, and that is not sent therefore
    kText,
  };
  Kind kind = Kind::kNull;
  std::string_view text;
};
using Row = std::vector<Cell>;

// What a table is from here on.
struct Relation {
  struct Column {
    std::string name;
    std::uint32_t type = 0;  // PostgreSQL's number of it
    std::int32_t modifier = -1;
    bool is_in_primary_key = false;  // known only with the default replica identity
  };
  std::uint32_t id = 0;
  std::string schema;
  std::string table;
  std::vector<Column> columns;
};
struct Begin {
  std::int64_t time_us = 0;  // of the commit, since 1970
  std::uint32_t transaction = 0;
};
struct Commit {
  std::int64_t end_lsn = 0;
};
struct RowChange {
  std::string_view command;  // "INSERT", "UPDATE" or "DELETE"
  char operation = 0;        // the same as in records: c, u or d
  std::uint32_t relation = 0;
  char old_kind = 0;  // 'K': old holds the key alone; 'O': the whole row; 0: there is none
  Row old;
  Row row;  // empty in a delete
};
struct Truncate {
  std::vector<std::uint32_t> relations;
};
struct Message {  // by pg_logical_emit_message()
  bool is_transactional = false;
  std::string_view prefix;
  std::string_view content;
};
struct Other {};  // names of types, origins

using Change = std::variant<Other, Relation, Begin, Commit, RowChange, Truncate, Message>;

// kMalformed for anything that is no such message.
[[nodiscard]] Result<Change> decode_change(std::string_view bytes);

struct WalData {
  std::int64_t lsn = 0;  // the change's place in the log
  std::string_view change;
};
struct KeepAlive {
  std::int64_t end_lsn = 0;  // all that was committed before it has been sent
  bool wants_answer = false;
};
[[nodiscard]] Result<std::variant<WalData, KeepAlive>> decode_replication(std::string_view bytes);
// Tells the server that it may forget what lies before that.
[[nodiscard]] std::string standby_status(std::int64_t flushed_lsn, std::int64_t now_us);

}  // namespace dohle::connect::debezium
