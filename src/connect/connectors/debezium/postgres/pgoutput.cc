#include "connectors/debezium/postgres/pgoutput.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include <base/reader.h>

namespace dohle::connect::debezium {
namespace {

constexpr std::int64_t kYear2000Us = 946'684'800'000'000;  // where PostgreSQL's times begin

std::string_view read_name(Reader& in) {
  const std::string_view rest = as_text(in.rest());
  const auto end = rest.find('\0');
  if (end == std::string_view::npos) {
    in.set_failed();
    return {};
  }
  in.read_bytes(end + 1);
  return rest.substr(0, end);
}

Row read_row(Reader& in) {
  const auto count = in.read<std::uint16_t>();
  Row out;
  // Each cell has its kind, at least.
  if (count > in.remaining() || !in.claim(count * sizeof(Cell))) {
    in.set_failed();
    return out;
  }
  out.reserve(count);
  for (std::uint16_t i = 0; i < count && in.ok(); ++i) {
    const auto kind = static_cast<char>(in.read<std::uint8_t>());
    if (kind == 'n') {
      out.push_back({Cell::Kind::kNull, {}});
    } else if (kind == 'u') {
      out.push_back({Cell::Kind::kUnchanged, {}});
    } else if (kind == 't') {
      const auto size = in.read<std::uint32_t>();
      out.push_back({Cell::Kind::kText, as_text(in.read_bytes(size))});
    } else {
      in.set_failed();
    }
  }
  return out;
}

Relation read_relation(Reader& in) {
  Relation out{.id = in.read<std::uint32_t>()};
  out.schema = read_name(in);
  if (out.schema.empty()) out.schema = "pg_catalog";
  out.table = read_name(in);
  const bool has_default_identity = in.read<std::uint8_t>() == 'd';
  const auto count = in.read<std::uint16_t>();
  if (count > in.remaining() || !in.claim(count * sizeof(Relation::Column))) in.set_failed();
  for (std::uint16_t i = 0; i < count && in.ok(); ++i) {
    const bool is_in_identity = (in.read<std::uint8_t>() & 1U) != 0;
    Relation::Column column{.name = std::string(read_name(in)),
                            .is_in_primary_key = has_default_identity && is_in_identity};
    column.type = in.read<std::uint32_t>();
    column.modifier = in.read<std::int32_t>();
    out.columns.push_back(std::move(column));
  }
  return out;
}

RowChange read_row_change(Reader& in, std::string_view command, char operation) {
  RowChange out{.command = command, .operation = operation, .relation = in.read<std::uint32_t>()};
  auto kind = static_cast<char>(in.read<std::uint8_t>());
  if (operation != 'c' && (kind == 'K' || kind == 'O')) {
    out.old_kind = kind;
    out.old = read_row(in);
    if (operation == 'd') return out;
    kind = static_cast<char>(in.read<std::uint8_t>());
  }
  if (kind != 'N' || operation == 'd') in.set_failed();
  out.row = read_row(in);
  return out;
}

Truncate read_truncate(Reader& in) {
  const auto count = in.read<std::uint32_t>();
  in.read<std::uint8_t>();
  Truncate out;
  if (count > in.remaining() / sizeof(std::uint32_t)) in.set_failed();
  for (std::uint32_t i = 0; i < count && in.ok(); ++i) out.relations.push_back(in.read<std::uint32_t>());
  return out;
}

Message read_message(Reader& in) {
  Message out{.is_transactional = (in.read<std::uint8_t>() & 1U) != 0};
  in.read<std::int64_t>();
  out.prefix = read_name(in);
  out.content = as_text(in.read_bytes(in.read<std::uint32_t>()));
  return out;
}

std::optional<Change> read_change(Reader& in, char kind) {
  switch (kind) {
    case 'B': {
      in.read<std::int64_t>();
      // Records tell the time in nanoseconds too, which 64 bits hold from 1678 to 2262.
      constexpr std::int64_t kMostUs = INT64_MAX / 1000;
      const auto time = std::clamp(in.read<std::int64_t>(), -kMostUs - kYear2000Us, kMostUs - kYear2000Us);
      return Begin{time + kYear2000Us, in.read<std::uint32_t>()};
    }
    case 'C': {
      in.read<std::uint8_t>();
      in.read<std::int64_t>();
      const auto end = in.read<std::int64_t>();
      in.read<std::int64_t>();
      return Commit{end};
    }
    case 'R':
      return read_relation(in);
    case 'I':
      return read_row_change(in, "INSERT", 'c');
    case 'U':
      return read_row_change(in, "UPDATE", 'u');
    case 'D':
      return read_row_change(in, "DELETE", 'd');
    case 'T':
      return read_truncate(in);
    case 'M':
      return read_message(in);
    case 'O':
    case 'Y':
      in.read_bytes(in.remaining());
      return Other{};
    default:
      return std::nullopt;
  }
}

}  // namespace

Result<Change> decode_change(std::string_view bytes) {
  Reader in(as_bytes(bytes));
  const auto kind = static_cast<char>(in.read<std::uint8_t>());
  auto change = read_change(in, kind);
  if (change && in.ok() && in.remaining() == 0) return std::move(*change);
  return fail(Errc::kMalformed, fmt::format("PostgreSQL has sent a malformed change of kind {:#04x}",
                                            static_cast<std::uint8_t>(kind)));
}

Result<std::variant<WalData, KeepAlive>> decode_replication(std::string_view bytes) {
  Reader in(as_bytes(bytes));
  const auto kind = static_cast<char>(in.read<std::uint8_t>());
  if (kind == 'w') {
    WalData out{.lsn = in.read<std::int64_t>()};
    in.read<std::int64_t>();
    in.read<std::int64_t>();
    out.change = as_text(in.rest());
    if (in.ok()) return out;
  } else if (kind == 'k') {
    KeepAlive out{.end_lsn = in.read<std::int64_t>()};
    in.read<std::int64_t>();
    out.wants_answer = in.read_bool();
    if (in.ok()) return out;
  }
  return fail(Errc::kMalformed, "PostgreSQL has sent an invalid replication protocol message");
}

std::string standby_status(std::int64_t flushed_lsn, std::int64_t now_us) {
  std::vector<std::uint8_t> out{'r'};
  for (int i = 0; i < 3; ++i) append_be(out, flushed_lsn);  // written, flushed, applied
  append_be(out, now_us - kYear2000Us);
  out.push_back(0);
  return std::string(as_text(out));
}

}  // namespace dohle::connect::debezium
