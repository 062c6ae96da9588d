#include "connectors/mysql/binlog/binlog_event.h"

#include <zlib.h>

#include <algorithm>
#include <array>

#include <base/hex.h>
#include <fmt/format.h>

namespace dohle::connect::debezium::mysql {
namespace {

// Log_event_type
enum EventType : std::uint8_t {
  kQueryType = 2,
  kStopType = 3,
  kRotateType = 4,
  kIntvarType = 5,
  kAppendBlockType = 9,
  kDeleteFileType = 11,
  kRandType = 13,
  kUserVarType = 14,
  kFormatType = 15,
  kXidType = 16,
  kBeginLoadType = 17,
  kExecuteLoadType = 18,
  kTableMapType = 19,
  kRowsV1Type = 23,  // write, update and delete follow each other
  kIncidentType = 26,
  kHeartbeatType = 27,
  kRowsQueryType = 29,
  kRowsV2Type = 30,
  kGtidType = 33,
  kAnonymousGtidType = 34,
  kPreviousGtidsType = 35,
  kTransactionContextType = 36,
  kViewChangeType = 37,
  kXaPrepareType = 38,
  kPartialUpdateType = 39,
  kPayloadType = 40,
  kHeartbeatV2Type = 41,
  kTaggedGtidType = 42,
  kAnnotateRowsType = 160,
  kCheckpointType = 161,
  kMariaDbGtidType = 162,
  kGtidListType = 163,
  kStartEncryptionType = 164,
  kCompressedQueryType = 165,
  kCompressedRowsV1Type = 166,
  kCompressedRowsV2Type = 169,
};

constexpr std::size_t kChecksumSize = 4;

// The first of the three types that `type` belongs to; 0 when it has no rows.
std::uint8_t rows_family(std::uint8_t type) {
  for (const std::uint8_t first : {kRowsV1Type, kRowsV2Type, kCompressedRowsV1Type, kCompressedRowsV2Type}) {
    if (type >= first && type < first + 3) return first;
  }
  return 0;
}

EventKind event_kind(std::uint8_t type, std::uint64_t flags) {
  constexpr std::uint64_t kIgnorable = 0x80;
  constexpr std::array kWithoutEffect{
      kStopType,      kIntvarType,     kAppendBlockType, kDeleteFileType,         kRandType,           kUserVarType,
      kBeginLoadType, kViewChangeType, kCheckpointType,  kTransactionContextType, kStartEncryptionType};
  if (rows_family(type) != 0 || type == kPartialUpdateType) return EventKind::kRows;
  if (type == kTableMapType) return EventKind::kTableMap;
  if (type == kQueryType || type == kCompressedQueryType || type == kExecuteLoadType) return EventKind::kQuery;
  if (type == kXidType || type == kXaPrepareType) return EventKind::kCommit;
  if (type == kGtidType || type == kAnonymousGtidType || type == kTaggedGtidType || type == kMariaDbGtidType) {
    return EventKind::kGtid;
  }
  if (type == kPreviousGtidsType || type == kGtidListType) return EventKind::kPreviousGtids;
  if (type == kHeartbeatType || type == kHeartbeatV2Type) return EventKind::kHeartbeat;
  if (type == kRowsQueryType || type == kAnnotateRowsType) return EventKind::kRowsQuery;
  if (type == kFormatType) return EventKind::kFormat;
  if (type == kRotateType) return EventKind::kRotate;
  if (type == kPayloadType) return EventKind::kPayload;
  if (type == kIncidentType) return EventKind::kIncident;
  const bool is_known = std::ranges::find(kWithoutEffect, type) != kWithoutEffect.end();
  return is_known || (flags & kIgnorable) != 0 ? EventKind::kWithoutEffect : EventKind::kUnknown;
}

bool has_valid_checksum(std::string_view bytes) {
  if (bytes.size() < kEventHeaderSize + kChecksumSize) return false;
  const std::size_t size = bytes.size() - kChecksumSize;
  return crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), size) == little_endian(bytes.substr(size));
}

std::unexpected<Error> malformed_event(std::string_view what) {
  return fail(Errc::kMalformed, fmt::format("the binlog has a malformed {} event", what));
}

// The variables that matter here come first, so an unknown one ends the search.
void parse_status_variables(ByteCursor in, QueryEvent& out) {
  enum Variable : std::uint8_t { kFlags = 0, kSqlMode = 1, kAutoIncrement = 3, kCharsets = 4, kCatalog = 6 };
  while (!in.rest().empty()) {
    const std::uint8_t variable = in.byte();
    if (variable == kFlags || variable == kAutoIncrement) {
      in.bytes(4);
    } else if (variable == kSqlMode) {
      out.sql_mode = in.number(8);
    } else if (variable == kCatalog) {
      in.bytes(in.byte());
    } else if (variable == kCharsets) {
      out.client_collation = static_cast<std::uint16_t>(in.number(2));
      in.bytes(2);
      out.server_collation = static_cast<std::uint16_t>(in.number(2));
    } else {
      return;
    }
  }
}

GtidEvent parse_mariadb_gtid(const BinlogEvent& event, ByteCursor& in) {
  constexpr unsigned kStandalone = 1;
  constexpr unsigned kHasCommitId = 2;
  constexpr unsigned kIsXa = 64U | 128U;
  constexpr unsigned kStartOrRollbackAlter = 2U | 8U;
  const std::uint64_t number = in.number(8);
  GtidEvent out{.gtid = Gtid{std::to_string(in.number(4)), number, event.server_id}};
  const unsigned flags = in.byte();
  out.begins_transaction = (flags & kStandalone) == 0;
  if ((flags & kHasCommitId) != 0) in.bytes(8);
  out.is_unfinished_alter = (flags & kIsXa) == 0 && !in.rest().empty() && (in.byte() & kStartOrRollbackAlter) != 0;
  return out;
}

// CHAR, ENUM and SET share one type. The real one and the top bits of the size are in the first byte.
BinlogColumn string_column(ByteCursor& metadata) {
  constexpr unsigned kSizeBits = 0x30;
  const unsigned first = metadata.byte();
  const unsigned size = metadata.byte() | (((first & kSizeBits) ^ kSizeBits) << 4U);
  BinlogColumn out{.type = static_cast<FieldType>(first | kSizeBits), .size = static_cast<std::uint16_t>(size)};
  if (out.type == FieldType::kString) {
    out.prefix_size = size > 255 ? 2 : 1;
  } else if ((out.type != FieldType::kEnum && out.type != FieldType::kSet) || size > 8) {
    metadata.set_failed();
  }
  return out;
}

BinlogColumn column_with_metadata(FieldType type, ByteCursor& metadata) {
  using enum FieldType;
  BinlogColumn out{.type = type};
  std::uint64_t size = 0;
  bool is_valid = true;
  if (type == kFloat || type == kDouble) {
    metadata.byte();
    size = type == kFloat ? 4 : 8;
  } else if (type == kVarchar || type == kCompressedVarchar) {
    size = metadata.number(2);
    out.prefix_size = size > 255 ? 2 : 1;
  } else if (type == kBit) {
    size = metadata.byte() > 0 ? 1 : 0;
    size += metadata.byte();
    is_valid = size <= 8;
  } else if (type == kTime || type == kTimestamp || type == kDateTime) {
    out.scale = metadata.byte();
    size = (type == kTime ? 3U : (type == kTimestamp ? 4U : 5U)) + (out.scale + 1U) / 2;
    is_valid = out.scale <= 6;
  } else if (type == kDecimal) {
    out.precision = metadata.byte();
    out.scale = metadata.byte();
    is_valid = out.precision > 0 && out.scale <= out.precision;
    if (is_valid) size = decimal_bytes(out.precision - out.scale) + decimal_bytes(out.scale);
  } else {
    out.prefix_size = metadata.byte();
    const bool is_blob =
        type == kBlob || type == kJson || type == kGeometry || type == kVector || type == kCompressedBlob;
    is_valid = is_blob && out.prefix_size >= 1 && out.prefix_size <= 4;
  }
  if (!is_valid) metadata.set_failed();
  out.size = static_cast<std::uint16_t>(size);
  return out;
}

BinlogColumn binlog_column(FieldType type, ByteCursor& metadata) {
  using enum FieldType;
  if (type == kTiny || type == kYear) return {.type = type, .size = 1};
  if (type == kShort) return {.type = type, .size = 2};
  if (type == kInt24 || type == kDate || type == kOldTime) return {.type = type, .size = 3};
  if (type == kLong || type == kOldTimestamp) return {.type = type, .size = 4};
  if (type == kLongLong || type == kOldDateTime) return {.type = type, .size = 8};
  return type == kString ? string_column(metadata) : column_with_metadata(type, metadata);
}

// The low three bits of the first byte count the bytes of the original size. Deflated data follows.
Result<std::string> inflate_with_size(std::string_view bytes, bool has_zlib_wrapper) {
  constexpr std::size_t kMaxRatio = 1032;                               // of deflate
  constexpr std::uint64_t kMaxSize = (std::uint64_t{1} << 30U) + 1024;  // the largest max_allowed_packet
  ByteCursor in(bytes);
  const std::uint64_t size = big_endian(in.bytes(in.byte() & 7U));
  if (!in.ok() || size > kMaxSize || size > in.rest().size() * kMaxRatio) return malformed_event("compressed");
  std::string out(size, '\0');
  z_stream stream{};
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(in.rest().data()));
  stream.avail_in = static_cast<uInt>(in.rest().size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(size);
  if (inflateInit2(&stream, has_zlib_wrapper ? MAX_WBITS : -MAX_WBITS) != Z_OK) return malformed_event("compressed");
  const int status = inflate(&stream, Z_FINISH);
  inflateEnd(&stream);
  if (status != Z_STREAM_END || stream.avail_out != 0) return malformed_event("compressed");
  return out;
}

}  // namespace

std::size_t decimal_bytes(std::size_t digits) { return digits / 9 * 4 + (digits % 9 + 1) / 2; }

Result<BinlogEvent> parse_event(std::string_view bytes, bool has_checksum) {
  ByteCursor in(bytes);
  BinlogEvent out;
  out.time_s = static_cast<std::uint32_t>(in.number(4));
  out.type = in.byte();
  out.server_id = static_cast<std::uint32_t>(in.number(4));
  out.size = static_cast<std::uint32_t>(in.number(4));
  out.end_pos = static_cast<std::uint32_t>(in.number(4));
  out.kind = event_kind(out.type, in.number(2));
  if (!in.ok() || out.size != bytes.size()) return fail(Errc::kMalformed, "the binlog has an event of the wrong size");
  out.body = in.rest();
  if (out.kind == EventKind::kFormat || out.kind == EventKind::kHeartbeat) return out;
  // The first rotation comes before the format event that says whether there are checksums.
  if (!has_checksum && out.kind != EventKind::kRotate) return out;
  if (has_valid_checksum(bytes)) {
    out.body.remove_suffix(kChecksumSize);
  } else if (has_checksum && (out.kind != EventKind::kRotate || out.end_pos != 0)) {
    return fail(Errc::kCorrupt, fmt::format("the event that ends at {} has a wrong checksum", out.end_pos));
  }
  return out;
}

bool announces_checksums(const BinlogEvent& event) {
  constexpr char kCrc32 = 1;
  return event.body.size() > kChecksumSize && event.body[event.body.size() - kChecksumSize - 1] == kCrc32;
}

Result<GtidEvent> parse_gtid_event(const BinlogEvent& event) {
  ByteCursor in(event.body);
  GtidEvent out;
  if (event.type == kMariaDbGtidType) {
    out = parse_mariadb_gtid(event, in);
  } else if (event.type != kTaggedGtidType) {
    constexpr std::size_t kLogicalClockSize = 17;
    constexpr std::size_t kTimeSize = 7;
    constexpr std::uint64_t kTimeMask = (std::uint64_t{1} << 55U) - 1;
    in.byte();
    Gtid gtid{hex_uuid(in.bytes(16))};
    gtid.number = in.number(8);
    if (event.type == kGtidType) out.gtid = std::move(gtid);
    if (in.rest().size() >= kLogicalClockSize + kTimeSize) {
      in.bytes(kLogicalClockSize);
      out.commit_time_us = static_cast<std::int64_t>(in.number(kTimeSize) & kTimeMask);
    }
  }
  if (!in.ok()) return malformed_event("GTID");
  return out;
}

std::optional<GtidSet> parse_previous_gtids(const BinlogEvent& event) {
  if (event.type == kPreviousGtidsType) return GtidSet::decode(event.body);
  constexpr std::uint64_t kCountMask = (1U << 28U) - 1;
  ByteCursor in(event.body);
  GtidSet out;
  // The most recent GTID of a domain comes last.
  for (std::uint64_t left = in.number(4) & kCountMask; left > 0 && in.ok(); --left) {
    Gtid gtid{std::to_string(in.number(4))};
    gtid.server_id = static_cast<std::uint32_t>(in.number(4));
    gtid.number = in.number(8);
    out.add(gtid);
  }
  if (!in.ok()) return std::nullopt;
  return out;
}

Result<QueryEvent> parse_query_event(const BinlogEvent& event) {
  constexpr std::size_t kLoadFieldsSize = 13;
  ByteCursor in(event.body);
  QueryEvent out{.thread = static_cast<std::uint32_t>(in.number(4))};
  in.bytes(4);  // the duration
  const std::uint8_t database_size = in.byte();
  in.bytes(2);  // the error code
  const std::uint64_t variables_size = in.number(2);
  if (event.type == kExecuteLoadType) in.bytes(kLoadFieldsSize);
  parse_status_variables(ByteCursor(in.bytes(variables_size)), out);
  out.database = in.bytes(database_size);
  in.byte();
  if (!in.ok()) return malformed_event("query");
  if (event.type == kCompressedQueryType) {
    DOHLE_ASSIGN(out.sql, inflate_event_data(in.rest()));
  } else {
    out.sql = in.rest();
  }
  return out;
}

Result<TableMapEvent> parse_table_map(const BinlogEvent& event) {
  ByteCursor in(event.body);
  TableMapEvent out{.id = in.number(6)};
  in.bytes(2);  // flags
  for (std::string* name : {&out.table.schema, &out.table.table}) {
    *name = in.bytes(in.byte());
    in.byte();
  }
  out.types = in.bytes(in.packed());
  out.metadata = in.bytes(in.packed());
  if (!in.ok() || out.types.empty()) return malformed_event("table map");
  return out;
}

Result<std::vector<BinlogColumn>> parse_columns(const TableMapEvent& map) {
  ByteCursor metadata(map.metadata);
  std::vector<BinlogColumn> out;
  out.reserve(map.types.size());
  for (const char code : map.types) {
    const auto type = static_cast<std::uint8_t>(code);
    out.push_back(binlog_column(static_cast<FieldType>(type), metadata));
    if (metadata.ok()) continue;
    return fail(Errc::kMalformed, fmt::format("column {} of {} has binlog type {}, which is not supported", out.size(),
                                              map.table.text(), type));
  }
  return out;
}

Result<RowsEvent> parse_rows_event(const BinlogEvent& event) {
  const std::uint8_t family = rows_family(event.type);
  ByteCursor in(event.body);
  RowsEvent out{.operation = family == 0 ? 'u' : "cud"[event.type - family],
                .table_id = in.number(6),
                .is_compressed = family >= kCompressedRowsV1Type,
                .has_partial_json = family == 0};
  constexpr std::uint64_t kNoForeignKeyChecks = 2;
  out.checks_foreign_keys = (in.number(2) & kNoForeignKeyChecks) == 0;
  if (family != kRowsV1Type && family != kCompressedRowsV1Type) in.bytes(in.number(2) - 2);
  out.width = in.packed();
  const std::uint64_t bitmap_size = out.width / 8 + (out.width % 8 == 0 ? 0 : 1);
  out.first_columns = in.bytes(bitmap_size);
  if (out.operation == 'u') out.second_columns = in.bytes(bitmap_size);
  out.rows = in.rest();
  if (!in.ok()) return malformed_event("rows");
  return out;
}

Result<std::string> inflate_event_data(std::string_view bytes) { return inflate_with_size(bytes, true); }

// The first byte is 0 for a value that was stored as it is.
Result<std::string> inflate_column(std::string_view bytes) {
  constexpr unsigned kWithoutWrapper = 8;
  if (bytes.empty()) return std::string();
  if (bytes.front() == '\0') return std::string(bytes.substr(1));
  return inflate_with_size(bytes, (static_cast<std::uint8_t>(bytes.front()) & kWithoutWrapper) == 0);
}

}  // namespace dohle::connect::debezium::mysql
