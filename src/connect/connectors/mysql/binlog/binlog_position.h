// BinlogPosition: where reading resumes, as Debezium keeps it among Connect's offsets. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include <connect/value.h>

#include "connectors/debezium/envelope.h"
#include "connectors/mysql/binlog/gtid_set.h"

namespace dohle::connect::debezium::mysql {

struct BinlogPosition {
  // The start of the open transaction, or the end of the last event.
  std::string file = {};
  std::int64_t pos = 0;
  std::optional<GtidSet> gtids = {};  // of complete transactions; nothing: the server has no GTIDs
  // What has been sent of the open transaction: so many events from its BEGIN on, and so many rows of the next one.
  std::int64_t event = 0;
  std::int64_t row = 0;
  std::string open_gtid = {};  // the transaction that these counts belong to; Debezium does not store it
  std::int64_t server_id = 0;
  std::int64_t time_s = 0;
  bool in_snapshot = false;
  // With provide.transaction.metadata.
  std::string transaction_id = {};
  ChangeCounts changes = {};
  // The ids of prepared XA transactions whose rows have been sent; Debezium does not store them.
  std::set<std::string> prepared_xids = {};
  std::set<std::string> uncaptured_xids = {};  // the other prepared ones

  // Nothing when the offset names no file.
  [[nodiscard]] static std::optional<BinlogPosition> of(const Value& offset);
  [[nodiscard]] Value offset() const;
  // Null unless the server can be asked to resume by GTIDs.
  [[nodiscard]] const GtidSet* usable_gtids() const { return gtids && !gtids->is_empty() ? &*gtids : nullptr; }
  // A request by file and position has 32 bits. Beyond that, the file is read from its start, and events are skipped.
  [[nodiscard]] bool needs_skipping(bool server_has_gtids) const {
    return pos > UINT32_MAX && !(server_has_gtids && usable_gtids() != nullptr);
  }
};

}  // namespace dohle::connect::debezium::mysql
