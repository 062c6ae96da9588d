#include "records/cursor.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>

namespace dohle::console {
namespace {

std::string_view next_item(std::string_view& text, char separator) {
  const std::string_view item = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(item.size() + 1, text.size()));
  return item;
}

}  // namespace

std::string to_text(const SavedCursor& cursor) {
  std::string text = fmt::format("{}:{}", cursor.topic_id.to_string(), cursor.partitions);
  for (const auto& [partition, range] : cursor.unread) {
    text += fmt::format(",{}:{}:{}", partition, range.from, range.to);
  }
  return text;
}

std::optional<SavedCursor> parse_cursor(std::string_view text) {
  const auto topic_id = Uuid::parse(next_item(text, ':'));
  const auto partitions = parse_number<std::int32_t>(next_item(text, ','));
  if (!topic_id || !partitions || *partitions < 0) return std::nullopt;
  Cursor cursor;
  while (!text.empty()) {
    std::string_view item = next_item(text, ',');
    const auto partition = parse_number<std::int32_t>(next_item(item, ':'));
    const auto from = parse_number<std::int64_t>(next_item(item, ':'));
    const auto to = parse_number<std::int64_t>(item);
    if (!partition || !from || !to || *partition < 0 || *from < 0 || *to < *from) return std::nullopt;
    cursor[*partition] = {*from, *to};
  }
  return SavedCursor{*topic_id, *partitions, std::move(cursor)};
}

std::vector<Match> take_page(std::vector<PartitionScan> scans, bool is_newest_first, std::size_t limit,
                             Cursor& cursor) {
  std::vector<Match> page;
  while (page.size() < limit) {
    PartitionScan* next = nullptr;
    for (PartitionScan& scan : scans) {
      if (scan.matches.empty()) continue;
      const std::int64_t time = scan.matches.front().timestamp_ms;
      const std::int64_t best = next == nullptr ? 0 : next->matches.front().timestamp_ms;
      if (next == nullptr || (is_newest_first ? time > best : time < best)) next = &scan;
    }
    if (next == nullptr) break;
    page.push_back(std::move(next->matches.front()));
    next->matches.pop_front();
  }
  for (PartitionScan& scan : scans) {
    if (!scan.matches.empty() && is_newest_first) scan.unread.to = scan.matches.front().offset + 1;
    if (!scan.matches.empty() && !is_newest_first) scan.unread.from = scan.matches.front().offset;
    cursor[scan.partition] = scan.unread;
  }
  std::erase_if(cursor, [](const auto& entry) { return entry.second.empty(); });
  return page;
}

}  // namespace dohle::console
