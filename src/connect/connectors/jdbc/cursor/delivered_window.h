// DeliveredWindow: the cursor values of the last rows that a source has delivered, for comparison with its table.
// A value that only the table has is a missed row. Updates and deletes only remove values from the table's side, so
// they neither raise an alarm nor hide one. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/jdbc/cursor/cursor_value.h"

namespace dohle::connect {

struct MissedRows {
  std::int64_t count = 0;
  CursorValue first = {};
  CursorValue last = {};

  void add(std::int64_t rows, CursorValue from, CursorValue to);
};

// What an offset keeps of a window: docs/FILE-FORMATS.md.
struct StoredWindow {
  CursorValue start = kBeforeAllRows;
  std::int64_t rows = 0;
  MissedRows missed = {};
  std::int64_t zone_offset_micros = 0;  // of db.timezone at the offset's time
  bool may_lack_older_rows = false;

  // Nothing unless `text` comes from text().
  [[nodiscard]] static std::optional<StoredWindow> parse(std::string_view text);
  [[nodiscard]] std::string text() const;
};

class DeliveredWindow {
 public:
  // The task starts after `position`. Of the rows up to there, only the count in `stored` is known. Without it, the
  // first comparison takes them for delivered.
  DeliveredWindow(std::size_t max_rows, CursorValue position, const std::optional<StoredWindow>& stored);

  void add(CursorValue delivered);
  // The window has the values after this one.
  [[nodiscard]] CursorValue start() const { return start_; }
  // How many values compare() needs at most.
  [[nodiscard]] std::size_t max_compared() const { return 2 * max_rows_; }
  // Takes the table's greatest values from start() to the task's position. Counts each missed row once.
  void compare(std::vector<CursorValue> table);

  // Those that have not been read since.
  [[nodiscard]] const MissedRows& missed() const { return missed_; }
  // Whether a row may be one of them. A restarted task knows only their range.
  [[nodiscard]] bool may_be_missed(CursorValue value) const;
  void forget_missed();
  // Whether missed rows were so old that more are likely before start().
  [[nodiscard]] bool may_lack_older_rows() const { return may_lack_older_rows_; }
  [[nodiscard]] StoredWindow stored() const;

 private:
  void trim();

  std::size_t max_rows_;
  CursorValue start_ = kBeforeAllRows;
  std::deque<CursorValue> values_;
  CursorValue inherited_end_;                   // until the first comparison, `values_` lacks the rows up to here
  std::optional<std::int64_t> inherited_rows_;  // how many of those were delivered
  MissedRows missed_;
  std::vector<CursorValue> missed_values_;  // sorted; empty: any value in the range of `missed_`
  bool may_lack_older_rows_ = false;
};

}  // namespace dohle::connect
