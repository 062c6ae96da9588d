#include "connectors/jdbc/recount.h"

#include <algorithm>

#include <base/collections.h>
#include <connect/json_text.h>
#include <fmt/format.h>

namespace dohle::connect {
namespace {

std::int64_t zone_offset_at(const TimeZone& zone, const SourcePosition& position) {
  return position.timestamp_micros ? zone.local_of(*position.timestamp_micros) - *position.timestamp_micros : 0;
}

}  // namespace

std::optional<StoredWindow> resume_window(std::string_view identity, const TimeZone& zone, SourcePosition& position) {
  auto stored = StoredWindow::parse(identity.substr(identity.find(kWindowSeparator) + 1));
  if (!stored || !position.timestamp_micros || stored->zone_offset_micros == zone_offset_at(zone, position))
    return stored;
  const auto move_back = [&](std::int64_t& micros) {
    micros = std::min(micros, zone.moment_of(micros + stored->zone_offset_micros));
  };
  move_back(*position.timestamp_micros);
  move_back(stored->missed.first.micros);
  stored->missed.last.micros = std::max(stored->missed.last.micros, *position.timestamp_micros);
  return StoredWindow{
      .start = position.cursor(), .missed = stored->missed, .may_lack_older_rows = stored->may_lack_older_rows};
}

std::string window_text(const DeliveredWindow& window, const TimeZone& zone, const SourcePosition& position) {
  StoredWindow stored = window.stored();
  stored.zone_offset_micros = zone_offset_at(zone, position);
  return kWindowSeparator + stored.text();
}

Result<> recount(Database& database, const SourceTable& table, const SourceRows& rows, const TimeZone& zone,
                 DeliveredWindow& window) {
  SourceQuery query = rows.query();
  if (!table.name.empty()) query.from = table.from;
  const SourcePosition position = rows.position().in_zone(zone);
  CursorValue start = window.start();
  if (start != kBeforeAllRows) start.micros = zone.local_of(start.micros);
  DOHLE_ASSIGN(SqlRows found,
               database.run_query(query.cursors_through(position, start, window.max_compared(), database.dialect())));
  mark_instants(found, table);
  DOHLE_ASSIGN(const auto positions, rows.positions_of(found));
  window.compare(to_vector(positions, &SourcePosition::cursor));
  return {};
}

SqlStatement missed_rows_query(const SourceQuery& query, const MissedRows& missed, const TimeZone& zone,
                               const Dialect& dialect) {
  constexpr std::int64_t kMaxGapMicros = 7'200'000'000;  // a time that the zone skips is shown as a later one
  const std::int64_t from = zone.local_of(missed.first.micros) - (zone.is_utc() ? 0 : kMaxGapMicros);
  return query.between({from, missed.first.id}, {zone.local_of(missed.last.micros), missed.last.id}, dialect);
}

std::string older_rows_text(std::string_view label, const SourceRows& rows) {
  return fmt::format(
      "Old rows of {} appeared after later rows had been read, as after an import. Those among the last "
      "recount.max.rows were read, but earlier ones may be missing. To read all rows again, stop the connector, PATCH "
      "its offsets with {{\"offsets\":[{}]}}, and resume it",
      label, to_json(object({{"partition", rows.partition()}, {"offset", Value()}})));
}

}  // namespace dohle::connect
