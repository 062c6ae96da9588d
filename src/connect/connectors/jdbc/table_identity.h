// TableIdentity: what ties the position of mode=incrementing to its table.
//
// Neither of its two parts is proof alone. The table's storage also changes with a failover or a rebuild, and the last
// row that was read may be updated or deleted. A table was replaced if both change, and rewound if a row appears
// between that row and the position.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/jdbc/source_tables.h"

namespace dohle::connect {

class TableIdentity {
 public:
  // From text(). Any other text gives an identity that accepts the first table that it sees.
  explicit TableIdentity(std::string_view text = {});
  [[nodiscard]] std::string text() const;

  // The position has moved to the last of `rows`, which has this cursor value.
  void advance(const SqlRows& rows, std::int64_t cursor);
  // Makes the next verify() ask for the table's storage even if the row is unchanged.
  void expire() { is_expired_ = true; }
  // Precedes each query, and blocks. kSourceChanged if rows would be skipped, and kWouldBlock while another copy of
  // the table ends before the position, as on a lagging replica.
  [[nodiscard]] Result<> verify(Database& database, const SourceTable& table, const std::string& column,
                                std::optional<std::int64_t> stored);

 private:
  static constexpr std::int64_t kNoRow = INT64_MIN;

  std::int64_t cursor_ = kNoRow;  // the greatest at or below the position
  // For each column of that row: a 16-bit checksum of its name, followed by one of its value.
  std::vector<std::uint32_t> row_;
  std::uint32_t storage_ = 0;  // a checksum of what the database says about the table's storage
  bool is_known_ = false;
  bool is_expired_ = true;
};

}  // namespace dohle::connect
