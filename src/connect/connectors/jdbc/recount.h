// Compares the end of a table with the rows that were delivered, and describes the difference.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "connectors/jdbc/cursor/delivered_window.h"
#include "connectors/jdbc/source_rows.h"
#include "connectors/jdbc/source_tables.h"

namespace dohle::connect {

// Separates the table's identity from the window in an offset's source_identity.
inline constexpr char kWindowSeparator = '|';

// The window that `identity` has stored. If db.timezone has changed since, so that `position` would skip rows, this
// moves the position back to the same value of the column.
[[nodiscard]] std::optional<StoredWindow> resume_window(std::string_view identity, const TimeZone& zone,
                                                        SourcePosition& position);
// The text for resume_window(). `zone` is the cursor column's, here and above: db.timezone, or UTC for an instant.
[[nodiscard]] std::string window_text(const DeliveredWindow& window, const TimeZone& zone,
                                      const SourcePosition& position);

// Blocks. `rows` must have a position, and no open query.
[[nodiscard]] Result<> recount(Database& database, const SourceTable& table, const SourceRows& rows,
                               const TimeZone& zone, DeliveredWindow& window);
// Selects at least the missed rows.
[[nodiscard]] SqlStatement missed_rows_query(const SourceQuery& query, const MissedRows& missed, const TimeZone& zone,
                                             const Dialect& dialect);
// The status for DeliveredWindow::may_lack_older_rows(), with its remedy.
[[nodiscard]] std::string older_rows_text(std::string_view label, const SourceRows& rows);

}  // namespace dohle::connect
