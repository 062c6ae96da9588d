#include "connectors/debezium/postgres/wal_identity.h"

#include <algorithm>
#include <cstdint>
#include <sstream>
#include <vector>

#include <base/ascii.h>
#include <base/log.h>
#include <connect/connector.h>
#include <fmt/format.h>

#include "api/source_identity.h"
#include "sql/dialects/postgres_quoting.h"

namespace dohle::connect::debezium {
namespace {

std::string lsn_text(std::int64_t lsn) { return fmt::format("{:X}/{:X}", lsn >> 32, lsn & 0xFFFFFFFF); }

// Missing columns are empty.
Result<std::vector<std::string>> first_row(CopyConnection& connection, const std::string& sql) {
  DOHLE_ASSIGN(std::vector<std::string> row, connection.run(sql));
  row.resize(3);
  return row;
}

// Each line of a history file has an earlier timeline, and where the server left it. 0 if it lacks `timeline`.
std::int64_t end_of_timeline(const std::string& history, std::int64_t timeline) {
  const std::string start = fmt::format("\n{}\t", timeline);
  const std::size_t at = ("\n" + history).find(start);
  return at == std::string::npos ? 0 : lsn_of(history.substr(at + start.size() - 1));
}

}  // namespace

std::int64_t lsn_of(std::string_view text) {
  std::istringstream in{std::string(text)};
  std::uint32_t high = 0;
  std::uint32_t low = 0;
  char slash = 0;
  if (!(in >> std::hex >> high >> slash >> low) || slash != '/') return 0;
  return static_cast<std::int64_t>((std::uint64_t{high} << 32U) | low);
}

std::optional<WalIdentity> WalIdentity::parse(std::string_view text) {
  WalIdentity out;
  std::istringstream in{std::string(text)};
  return in >> out.system >> out.timeline >> out.time_us ? std::optional(out) : std::nullopt;
}

std::string WalIdentity::text() const { return fmt::format("{} {} {}", system, timeline, time_us); }

Result<WalIdentity> WalIdentity::read(CopyConnection& replication) {
  DOHLE_ASSIGN(const auto state,
               first_row(replication, "SELECT pg_is_in_recovery(), (extract(epoch FROM now()) * 1000000)::bigint"));
  DOHLE_ASSIGN(const auto server, first_row(replication, "IDENTIFY_SYSTEM"));
  return parse(fmt::format("{} {} {}", server[0], state[0] == "t" ? "0" : server[1], state[1])).value_or(WalIdentity());
}

Result<> WalIdentity::verify_timeline(CopyConnection& replication, const Position& position) const {
  DOHLE_ASSIGN(const auto server, first_row(replication, "IDENTIFY_SYSTEM"));
  if (server[0] != system) {
    return fail(source_changed(
        fmt::format("the database was replaced: its system identifier was {}, and is {}", system, server[0])));
  }
  const std::int64_t current = parse_number<std::int64_t>(server[1]).value_or(0);
  const bool has_switched = timeline > 0 && current > timeline;
  std::int64_t end = current < timeline ? 0 : lsn_of(server[2]);
  if (has_switched) {
    DOHLE_ASSIGN(const auto history, first_row(replication, fmt::format("TIMELINE_HISTORY {}", current)));
    end = end_of_timeline(history[1], timeline);
  }
  const std::int64_t lsn = std::max(position.lsn.value_or(0), position.committed.value_or(0));
  if (lsn <= end) return {};
  DOHLE_ASSIGN(const WalIdentity now, read(replication));
  if (now.timeline == 0 && !has_switched) {
    return fail(Errc::kWouldBlock, "the standby has not reached the stored position " + lsn_text(lsn));
  }
  return fail(source_changed(
      fmt::format("the database was rewound: the stored position is {} in timeline {}, which the server has up to {}",
                  lsn_text(lsn), timeline, lsn_text(end))));
}

Result<> WalIdentity::verify_slot(CopyConnection& queries, const Config& config, const Position& position) const {
  constexpr std::int64_t kYear2000Us = 946'684'800'000'000;
  // Concurrent transactions do not commit in the order of their timestamps.
  const std::int64_t tolerance_us = position.in_snapshot || position.last_change == "COMMIT" ? 0 : 10'000'000;
  const std::string lsn = lsn_text(position.resume_lsn());
  // The time of the last Commit message, with the options of ChangeReader.
  const auto last = first_row(
      queries,
      fmt::format(
          "SELECT ('x' || encode(substr(data, 19, 8), 'hex'))::bit(64)::bigint FROM "
          "pg_logical_slot_peek_binary_changes({0}, '{1}', NULL, VARIADIC (ARRAY['proto_version', '1', "
          "'publication_names', {2}, 'messages', 'true'])[1:CASE WHEN current_setting('server_version_num')::int < "
          "140000 THEN 4 ELSE 6 END]) WHERE get_byte(data, 0) = ascii('C') AND lsn <= '{1}' ORDER BY lsn DESC LIMIT 1",
          quoted_text(config.text("slot.name")), lsn, quoted_text(quoted_name(config.text("publication.name")))));
  if (!last && is_worth_another_try(last.error())) return fail(last.error());
  if (!last) log::warn("connect", "Failed to compare the slot with the stored position: {}", last.error().message);
  const auto commit_us = last ? parse_number<std::int64_t>(last->front()) : std::nullopt;
  if (!commit_us || *commit_us + kYear2000Us - tolerance_us <= std::max(time_us, position.time_us.value_or(0)))
    return {};
  return fail(source_changed("the database was rewound: it has unread transactions before the stored position " + lsn));
}

}  // namespace dohle::connect::debezium
