// The events of MySQL's and MariaDB's binlog, parsed. Views point into the event's bytes. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

#include "connectors/debezium/chunk_source.h"
#include "connectors/mysql/binlog/byte_cursor.h"
#include "connectors/mysql/binlog/gtid_set.h"

namespace dohle::connect::debezium::mysql {

enum class EventKind : std::uint8_t {
  kWithoutEffect,
  kHeartbeat,
  kFormat,
  kRotate,
  kGtid,
  kPreviousGtids,  // those of all earlier files
  kQuery,
  kCommit,  // XID and XA_PREPARE
  kTableMap,
  kRows,
  kRowsQuery,  // the statement that caused the following rows
  kPayload,    // a compressed transaction
  kIncident,
  kUnknown,
};

inline constexpr std::size_t kEventHeaderSize = 19;

struct BinlogEvent {
  std::uint8_t type = 0;
  EventKind kind = EventKind::kUnknown;
  std::uint32_t time_s = 0;
  std::uint32_t server_id = 0;
  std::uint32_t size = 0;
  std::uint32_t end_pos = 0;  // 0 for an event that is not in the file
  std::string_view body = {};
};
// kCorrupt when the checksum is wrong.
[[nodiscard]] Result<BinlogEvent> parse_event(std::string_view bytes, bool has_checksum);
// Of a kFormat event: whether the following events have checksums.
[[nodiscard]] bool announces_checksums(const BinlogEvent& event);

struct GtidEvent {
  std::optional<Gtid> gtid = {};     // nothing: anonymous or tagged
  bool begins_transaction = false;   // MariaDB logs no BEGIN
  bool is_unfinished_alter = false;  // MariaDB's START ALTER and ROLLBACK ALTER, which change nothing
  std::int64_t commit_time_us = 0;   // 0: unknown
};
[[nodiscard]] Result<GtidEvent> parse_gtid_event(const BinlogEvent& event);
// Nothing for a malformed event, and for a set with tagged GTIDs.
[[nodiscard]] std::optional<GtidSet> parse_previous_gtids(const BinlogEvent& event);

struct QueryEvent {
  std::uint32_t thread = 0;
  std::string database = {};
  std::string sql = {};  // in the client's character set
  std::uint64_t sql_mode = 0;
  std::uint16_t client_collation = 0;  // 0: unknown
  std::uint16_t server_collation = 0;
};
[[nodiscard]] Result<QueryEvent> parse_query_event(const BinlogEvent& event);

// enum_field_types
enum class FieldType : std::uint8_t {
  kTiny = 1,
  kShort = 2,
  kLong = 3,
  kFloat = 4,
  kDouble = 5,
  kOldTimestamp = 7,
  kLongLong = 8,
  kInt24 = 9,
  kDate = 10,
  kOldTime = 11,
  kOldDateTime = 12,
  kYear = 13,
  kVarchar = 15,
  kBit = 16,
  kTimestamp = 17,
  kDateTime = 18,
  kTime = 19,
  kCompressedBlob = 140,
  kCompressedVarchar = 141,
  kVector = 242,
  kJson = 245,
  kDecimal = 246,
  kEnum = 247,
  kSet = 248,
  kBlob = 252,
  kString = 254,
  kGeometry = 255,
};

// How the values of a column are stored in rows events.
struct BinlogColumn {
  FieldType type = FieldType::kLong;
  std::uint16_t size = 0;        // of a value; with a length prefix, the limit of a CHAR or VARCHAR
  std::uint8_t prefix_size = 0;  // of the length before each value; 0: the size is fixed
  std::uint8_t precision = 0;    // of a decimal
  std::uint8_t scale = 0;        // of a decimal; the digits of fractional seconds

  // Whether values need inflate_column().
  [[nodiscard]] bool is_compressed() const {
    return type == FieldType::kCompressedBlob || type == FieldType::kCompressedVarchar;
  }
  // The bytes of the next value, without a length prefix.
  [[nodiscard]] std::string_view read(ByteCursor& in) const {
    return in.bytes(prefix_size == 0 ? size : in.number(prefix_size));
  }
};
// The bytes that a decimal takes for so many digits on one side of its point.
[[nodiscard]] std::size_t decimal_bytes(std::size_t digits);

struct TableMapEvent {
  std::uint64_t id = 0;
  TableName table = {};
  std::string_view types = {};
  std::string_view metadata = {};
};
[[nodiscard]] Result<TableMapEvent> parse_table_map(const BinlogEvent& event);
// Only needed for captured tables, so that other tables may have types that are unknown here.
[[nodiscard]] Result<std::vector<BinlogColumn>> parse_columns(const TableMapEvent& map);

struct RowsEvent {
  char operation = 'c';  // c, u or d
  std::uint64_t table_id = 0;
  std::uint64_t width = 0;
  // One bit for each column: whether the first image of a row has it, and for updates the second.
  std::string_view first_columns = {};
  std::string_view second_columns = {};
  std::string_view rows = {};
  bool is_compressed = false;  // `rows` needs inflate_event_data()
  bool has_partial_json = false;
  bool checks_foreign_keys = true;  // otherwise their actions have not run either
};
[[nodiscard]] Result<RowsEvent> parse_rows_event(const BinlogEvent& event);
// For MariaDB's log_bin_compress.
[[nodiscard]] Result<std::string> inflate_event_data(std::string_view bytes);
// For MariaDB's COMPRESSED columns.
[[nodiscard]] Result<std::string> inflate_column(std::string_view bytes);

}  // namespace dohle::connect::debezium::mysql
