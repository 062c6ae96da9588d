#include "records/cursor.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/tokens.h>
#include <fmt/format.h>

namespace dohle::console {
namespace {

bool is_tailed(const PartitionScan& scan) { return scan.unread.to == OffsetRange::kNoEnd; }

bool needs_reading(const PartitionScan& scan) { return scan.matches.empty() && !scan.unread.empty() && !scan.is_idle; }

}  // namespace

std::string to_text(const SavedCursor& cursor) {
  std::string text = fmt::format("{}:{}", cursor.topic_id.to_string(), cursor.partitions);
  for (const auto& [partition, range] : cursor.unread) {
    text += fmt::format(",{}:{}:{}", partition, range.from, range.to);
    if (range.next_timestamp_ms) text += fmt::format(":{}", *range.next_timestamp_ms);
  }
  return text;
}

std::optional<SavedCursor> parse_cursor(std::string_view text) {
  const auto topic_id = Uuid::parse(take_until(text, ':'));
  const auto partitions = parse_number<std::int32_t>(take_until(text, ','));
  if (!topic_id || !partitions || *partitions < 0) return std::nullopt;
  Cursor cursor;
  while (!text.empty()) {
    std::string_view item = take_until(text, ',');
    const auto partition = parse_number<std::int32_t>(take_until(item, ':'));
    const auto from = parse_number<std::int64_t>(take_until(item, ':'));
    const auto to = parse_number<std::int64_t>(take_until(item, ':'));
    const auto timestamp = parse_number<std::int64_t>(item);
    if (!timestamp && !item.empty()) return std::nullopt;
    if (!partition || !from || !to || *partition < 0 || *from < 0 || *to < *from) return std::nullopt;
    cursor[*partition] = {*from, *to, timestamp};
  }
  return SavedCursor{*topic_id, *partitions, std::move(cursor)};
}

PartitionMerge::PartitionMerge(const Cursor& cursor, bool is_newest_first, std::size_t first)
    : is_newest_first_(is_newest_first) {
  for (const auto& [partition, range] : cursor) scans_.push_back({partition, range});
  std::ranges::rotate(scans_, scans_.begin() + static_cast<std::ptrdiff_t>(first));
}

// An unknown timestamp comes first, and a match before an unread partition with the same timestamp.
bool PartitionMerge::comes_before(const PartitionScan& a, const PartitionScan& b) const {
  const auto time_of = [](const PartitionScan& scan) -> std::optional<std::int64_t> {
    if (!scan.matches.empty()) return scan.matches.front().timestamp_ms;
    return is_tailed(scan) ? std::nullopt : scan.unread.next_timestamp_ms;
  };
  const auto a_time = time_of(a);
  const auto b_time = time_of(b);
  if (a_time != b_time) return !a_time || (b_time && (is_newest_first_ ? *a_time > *b_time : *a_time < *b_time));
  if (a.matches.empty() != b.matches.empty()) return b.matches.empty();
  return a.matches.empty() && a.reads < b.reads;
}

std::vector<PartitionScan*> PartitionMerge::next_reads(std::size_t count) {
  std::vector<PartitionScan*> next;
  const auto is_before = [this](const PartitionScan* a, const PartitionScan* b) { return comes_before(*a, *b); };
  for (PartitionScan& scan : scans_) {
    if (!needs_reading(scan)) continue;
    next.insert(std::ranges::upper_bound(next, &scan, is_before), &scan);
    if (next.size() > count) next.pop_back();
  }
  return next;
}

void PartitionMerge::take(std::vector<Match>& page, std::size_t limit) {
  while (page.size() < limit) {
    PartitionScan* next = nullptr;
    for (PartitionScan& scan : scans_) {
      if (scan.matches.empty() && (!needs_reading(scan) || is_tailed(scan))) continue;
      if (next == nullptr || comes_before(scan, *next)) next = &scan;
    }
    if (next == nullptr || next->matches.empty()) return;
    page.push_back(std::move(next->matches.front()));
    next->matches.pop_front();
  }
}

Cursor PartitionMerge::cursor() const {
  Cursor unread;
  for (const PartitionScan& scan : scans_) {
    OffsetRange range = scan.unread;
    if (!scan.matches.empty()) {
      const Match& match = scan.matches.front();
      range = {is_newest_first_ ? range.from : match.offset, is_newest_first_ ? match.offset + 1 : range.to,
               match.timestamp_ms};
    }
    if (!range.empty()) unread[scan.partition] = range;
  }
  return unread;
}

}  // namespace dohle::console
