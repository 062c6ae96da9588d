#include "connectors/jdbc/cursor/delivered_window.h"

#include <algorithm>
#include <iterator>
#include <sstream>

#include <fmt/format.h>

#include "sql/types/column_types.h"

namespace dohle::connect {

void MissedRows::add(std::int64_t rows, CursorValue from, CursorValue to) {
  first = count == 0 ? from : std::min(first, from);
  last = count == 0 ? to : std::max(last, to);
  count += rows;
}

std::optional<StoredWindow> StoredWindow::parse(std::string_view text) {
  constexpr std::size_t kMaxBytes = 256;
  constexpr std::int64_t kMaxCount = std::int64_t{1} << 60;
  if (!text.starts_with("r1 ") || text.size() > kMaxBytes) return std::nullopt;
  std::istringstream in{std::string(text.substr(2))};
  StoredWindow out;
  auto& [count, first, last] = out.missed;
  in >> out.start.micros >> out.start.id >> out.rows >> count >> first.micros >> first.id >> last.micros >> last.id >>
      out.zone_offset_micros;
  const auto is_valid = [](CursorValue value) { return is_in_calendar(value.micros / 1000); };
  if (!in || std::min(out.rows, count) < 0 || std::max(out.rows, count) > kMaxCount || !is_valid(first) ||
      !is_valid(last) || (out.start != kBeforeAllRows && !is_valid(out.start)) ||
      out.zone_offset_micros < -kMicrosOfDay || out.zone_offset_micros > kMicrosOfDay) {
    return std::nullopt;
  }
  in >> out.may_lack_older_rows;  // release 1.3 ends before it
  return out;
}

std::string StoredWindow::text() const {
  return fmt::format("r1 {} {} {} {} {} {} {} {} {}{}", start.micros, start.id, rows, missed.count, missed.first.micros,
                     missed.first.id, missed.last.micros, missed.last.id, zone_offset_micros,
                     may_lack_older_rows ? " 1" : "");
}

DeliveredWindow::DeliveredWindow(std::size_t max_rows, CursorValue position, const std::optional<StoredWindow>& stored)
    : max_rows_(max_rows), inherited_end_(position) {
  if (!stored) return;
  start_ = stored->start;
  inherited_rows_ = stored->rows;
  missed_ = stored->missed;
  may_lack_older_rows_ = stored->may_lack_older_rows;
}

void DeliveredWindow::add(CursorValue delivered) {
  values_.push_back(delivered);
  trim();
}

void DeliveredWindow::trim() {
  for (; !values_.empty() && (values_.size() > max_rows_ || values_.front() <= start_); values_.pop_front())
    start_ = std::max(start_, values_.front());
}

void DeliveredWindow::compare(std::vector<CursorValue> table) {
  std::ranges::sort(table);
  // The database orders by nanoseconds, and by local times.
  if (!std::ranges::is_sorted(values_)) std::ranges::sort(values_);
  std::vector<CursorValue> unknown;
  std::set_difference(std::ranges::upper_bound(table, start_), table.end(), values_.begin(), values_.end(),
                      std::back_inserter(unknown));
  const std::int64_t missed_before = missed_.count;
  const auto own = std::ranges::upper_bound(unknown, inherited_end_);
  if (own != unknown.end()) missed_.add(unknown.end() - own, *own, unknown.back());
  if (const std::int64_t inherited = own - unknown.begin(); inherited_rows_ && inherited > *inherited_rows_)
    missed_.add(inherited - *inherited_rows_, unknown.front(), *(own - 1));
  inherited_end_ = kBeforeAllRows;
  if (!unknown.empty()) {
    values_.insert(values_.end(), unknown.begin(), unknown.end());
    std::ranges::sort(values_);
  }
  if (missed_.count > missed_before) {
    missed_values_ = missed_before == 0 ? std::move(unknown) : std::vector<CursorValue>();
    if (values_.size() >= max_rows_ && missed_.first < values_[values_.size() / 2]) may_lack_older_rows_ = true;
  }
  trim();
}

bool DeliveredWindow::may_be_missed(CursorValue value) const {
  if (value < missed_.first || value > missed_.last) return false;
  return missed_values_.empty() || std::ranges::binary_search(missed_values_, value);
}

void DeliveredWindow::forget_missed() {
  missed_ = {};
  missed_values_.clear();
}

StoredWindow DeliveredWindow::stored() const {
  StoredWindow out{start_, std::ssize(values_), missed_, 0, may_lack_older_rows_};
  if (inherited_end_ <= start_) return out;
  if (!inherited_rows_) out.start = inherited_end_;
  out.rows += inherited_rows_.value_or(0);
  return out;
}

}  // namespace dohle::connect
