#include "connectors/jdbc/database_clock.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

namespace dohle::connect {
namespace {

// Daylight saving time sets clocks back by at most this much.
constexpr std::int64_t kSetBackMicros = 3'600'000'000;

ZoneTime zone_time(std::int64_t now, std::int64_t in_an_hour) {
  return {now, std::min(now, in_an_hour - kSetBackMicros)};
}

ZoneTime zone_time(const TimeZone& zone, std::int64_t utc) {
  return zone_time(zone.local_of(utc), zone.local_of(utc + kSetBackMicros));
}

}  // namespace

Result<> DatabaseClock::read(Database& database) {
  const Dialect& dialect = database.dialect();
  SqlStatement query{
      "SELECT UTC_TIMESTAMP(6), NOW(6), FROM_UNIXTIME(UNIX_TIMESTAMP() + 3600) + INTERVAL MICROSECOND(NOW(6)) "
      "MICROSECOND"};
  if (&dialect == &postgres_dialect()) {
    if (!read_at_) {  // the session itself is in UTC
      DOHLE_ASSIGN(const SqlRows zone, database.run("SELECT reset_val FROM pg_settings WHERE name = 'TimeZone'"));
      postgres_zone_ = zone.size() > 0 ? zone.text(0, 0) : "UTC";
    }
    query = {"SELECT now(), timezone($1::text, now()), timezone($1::text, now() + interval '1 hour')",
             {postgres_zone_}};
  } else if (&dialect != &mariadb_dialect()) {
    utc_micros_ = clock_.wall_ms() * 1000;
    server_ = zone_time(configured_, utc_micros_);
    return {};
  }
  DOHLE_ASSIGN(const SqlRows times, database.run_query(query));
  DOHLE_ASSIGN(utc_micros_, dialect.micros_of(times.text(0, 0)));
  DOHLE_ASSIGN(const std::int64_t local, dialect.micros_of(times.text(0, 1)));
  server_ = zone_time(local, dialect.micros_of(times.text(0, 2)).value_or(local + kSetBackMicros));
  return {};
}

Result<ZoneTimes> DatabaseClock::times_for(Database& database, const SqlRows::Column& column) {
  if (!read_at_ || clock_.now() - *read_at_ >= std::chrono::seconds(1)) {
    DOHLE_TRY(read(database));
    read_at_ = clock_.now();
  }
  const std::int64_t elapsed = (clock_.now() - *read_at_).ms() * 1000;
  const ZoneTime utc{utc_micros_ + elapsed, utc_micros_ + elapsed};
  const ZoneTime server{server_.now + elapsed, server_.lowest + elapsed};
  if (!column.is_local && !column.is_in_session_zone && column.type == SqlType::kTimestamp)
    return ZoneTimes{{utc, utc, utc}};
  const ZoneTime configured = zone_time(configured_, utc.now);
  const bool is_mysql = &database.dialect() == &mariadb_dialect();
  // The queries of other databases compare with db.timezone only.
  if (!is_mysql && &database.dialect() != &postgres_dialect())
    return column.is_local ? ZoneTimes{{configured, configured, configured}} : ZoneTimes{{utc, utc, utc}};
  const bool assumes_session = is_mysql && (column.is_in_session_zone || configured_.is_utc());
  return ZoneTimes{
      {configured, server, utc}, assumes_session ? ZoneTimes::kServer : ZoneTimes::kConfigured, is_zone_set_};
}

Result<bool> has_local_session(Database& database) {
  if (&database.dialect() != &mariadb_dialect()) return false;
  // The zone SYSTEM has no usable name, so compare a day in winter and one in summer.
  DOHLE_ASSIGN(const SqlRows is_utc, database.run("SELECT UNIX_TIMESTAMP('2026-01-01') = 1767225600 AND "
                                                  "UNIX_TIMESTAMP('2026-07-01') = 1782864000"));
  return is_utc.text(0, 0) != "1";
}

Error unknown_session_zone(const std::string& table, const std::string& column) {
  return {Errc::kInvalidConfig,
          fmt::format("column {} of {} is a TIMESTAMP, and the server's time zone is not UTC. Set db.timezone to that "
                      "zone for exact instants, or to UTC to take the server's local time for UTC",
                      column, table)};
}

Result<std::vector<std::string>> session_zone_columns(Database& database, const std::string& from) {
  std::vector<std::string> out;
  DOHLE_ASSIGN(const SqlRows none, database.run("SELECT * FROM " + from + " WHERE 1 = 0"));
  for (const SqlRows::Column& column : none.columns()) {
    if (column.is_in_session_zone) out.push_back(column.name);
  }
  return out;
}

}  // namespace dohle::connect
