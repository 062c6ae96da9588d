// WrittenKeys: the keys that the current transaction has written in tables with a DEFERRABLE key. No I/O.
//
// Within a transaction two rows may have the same such key. When one of them gives the key up, a delete would remove
// the other from the topic. Old rows are whole with REPLICA IDENTITY FULL, so their contents tell the two apart.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "connectors/debezium/postgres/pgoutput.h"
#include "connectors/debezium/postgres/table_shape.h"

namespace dohle::connect::debezium {

class WrittenKeys {
 public:
  enum class Removal : std::uint8_t {
    kLastRow,   // no row has the key any more
    kReplaced,  // the last record with the key is that of another row, which keeps it
    kUnknown,   // an equal row, or one from before the transaction, may keep it
  };

  // Returns what becomes of the old key if the change deletes or replaces it.
  Removal take(const TableShape& shape, const RowChange& change);
  // The table's columns may have changed, or it was truncated: earlier rows can no longer be compared.
  void forget_rows(std::uint32_t relation);

 private:
  Removal remove(const TableShape& shape, const RowChange& change);

  // By table and key: a hash of the row that was sent last, if it is known.
  std::map<std::pair<std::uint32_t, std::string>, std::optional<std::size_t>> rows_;
  std::size_t bytes_ = 0;
  bool is_incomplete_ = false;  // `rows_` has reached its limit
};

}  // namespace dohle::connect::debezium
