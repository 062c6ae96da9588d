// Identities that tie the position of a table or query to the data that it was read from.
//
// Each has two parts, and neither is proof alone. The storage of a table also changes with a failover or a rebuild, and
// a remembered row may be updated or deleted. A table was replaced if both change.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <runtime/clock.h>

#include "connectors/jdbc/source_query.h"
#include "connectors/jdbc/source_tables.h"

namespace dohle::connect {

// For each column of a row: a 16-bit checksum of its name, followed by one of its value.
using RowChecksums = std::vector<std::uint32_t>;

struct IdentifiedSource {
  std::string name;                 // for messages: "the table public.items"
  std::vector<SourceTable> tables;  // whose storage is compared
  bool is_query = false;
};
// Guesses the tables of a query: those of `tables` whose names are words of its text.
[[nodiscard]] IdentifiedSource query_source(std::string_view query, std::vector<SourceTable> tables);

// For mode=incrementing. Remembers the last rows that were read. A table was rewound if a row appears between them
// and the position. A query may be expensive, so its rows are compared only when the storage has changed.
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
  [[nodiscard]] Result<> verify(Database& database, const IdentifiedSource& source, const SourceQuery& query,
                                std::optional<std::int64_t> stored);
  // Follows each query that returned rows, and blocks. kSourceChanged if the table was replaced after verify().
  [[nodiscard]] Result<> verify_result(Database& database, const IdentifiedSource& source, const SourceQuery& query);

 private:
  static constexpr std::int64_t kNoRow = INT64_MIN;
  static constexpr std::int64_t kNoPosition = INT64_MAX;

  // The last row at or below a position.
  struct LastRow {
    std::int64_t position = kNoPosition;
    std::int64_t cursor = kNoRow;
    RowChecksums row = {};
  };

  // Returns the current last row at or below the position of `expected`.
  [[nodiscard]] static Result<LastRow> read_last_row(Database& database, const SourceQuery& query,
                                                     const LastRow& expected);
  [[nodiscard]] bool has_advanced() const { return cursor_ > query_start_.position; }
  // Whether the row with this cursor value must be read again.
  [[nodiscard]] Result<bool> needs_comparison(Database& database, const IdentifiedSource& source, std::int64_t cursor);
  [[nodiscard]] Result<> verify_position(Database& database, const IdentifiedSource& source, const SourceQuery& query,
                                         std::int64_t position);

  std::int64_t cursor_ = kNoRow;  // the greatest at or below the position
  RowChecksums row_;
  std::deque<RowChecksums> recent_;  // the rows before that one, newest first
  LastRow query_start_;              // from verify() until verify_result(); stored, because a query may be interrupted
  // Cursor values that were missing after a change of storage, and must stay unused.
  std::int64_t vacated_above_ = 0;
  std::int64_t vacated_through_ = 0;
  std::uint32_t storage_ = 0;  // a checksum of what the database says about the table's storage
  bool is_known_ = false;
  bool is_expired_ = true;
};

// For the timestamp modes, in which an update moves a row past the position. Remembers the newest row of the table and
// its oldest rows, and accepts new storage that has one of them, or only rows that the position does not skip.
class TimestampIdentity {
 public:
  // From text(). Any other text gives an identity that accepts the first table that it sees.
  explicit TimestampIdentity(std::string_view text = {});
  // Empty before a row was seen.
  [[nodiscard]] std::string text() const;

  // Until then verify() does nothing, once it has seen a row.
  void expire() { is_expired_ = true; }
  // Precedes each query, and blocks. kSourceChanged if the table was replaced by one with rows at or below the
  // position.
  [[nodiscard]] Result<> verify(Database& database, const IdentifiedSource& source, const SourceQuery& query,
                                std::optional<std::int64_t> position_micros, const runtime::Clock& clock);

 private:
  struct Sample {
    std::int64_t oldest_micros = 0;
    std::int64_t last_old_micros = 0;  // the oldest rows end here
    std::int64_t newest_micros = 0;
    std::deque<RowChecksums> rows;  // the newest, and then the oldest
  };
  [[nodiscard]] static Result<Sample> read_sample(Database& database, const SourceQuery& query);
  [[nodiscard]] Result<bool> has_sampled_row(Database& database, const SourceQuery& query) const;

  Sample sample_;
  std::uint32_t storage_ = 0;
  bool is_expired_ = true;
  runtime::MonotonicTime next_sampling_;
};

}  // namespace dohle::connect
