// Offsets of partitions as a table, the way spreadsheets save it: with commas, semicolons or tabs, with or without a
// header, a byte order mark and separators at the ends of lines.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/ids.h>

namespace dohle::app {

struct TableRow {
  std::size_t line = 0;              // in the text, from 1
  std::optional<std::string> group;  // of rows with four fields
  TopicPartition partition;
  std::int64_t offset = 0;
};

// Rows of topic, partition and offset, or of these with the group before them. What is unclear is an error:
// "line 3: ...".
[[nodiscard]] std::expected<std::vector<TableRow>, std::string> parse_offset_table(std::string_view text);

}  // namespace dohle::app
