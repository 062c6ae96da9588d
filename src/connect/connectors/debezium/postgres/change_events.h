// ChangeEvents: turns what the replication slot gives into records. No I/O.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <connect/connector.h>

#include "connectors/debezium/envelope.h"
#include "connectors/debezium/postgres/pgoutput.h"
#include "connectors/debezium/postgres/position.h"
#include "connectors/debezium/postgres/table_shape.h"
#include "connectors/debezium/postgres/written_keys.h"

namespace dohle::connect::debezium {

// For a change whose record could remove the wrong key from the topic.
struct KeyChecks {
  enum class Mode : std::uint8_t { kFail, kWarn, kSkip };  // event.processing.failure.handling.mode
  Mode mode = Mode::kFail;
  // Whether the table may have a row with the key of this one now. If unset, it may.
  std::function<Result<bool>(const TableShape& table, const Row& row)> may_have_key = {};
  // Reads a row that gets a new key. No earlier record of that key has its unchanged large values, so placeholders
  // would lose them. If unset, they stay.
  std::function<Result<RowImage>(const TableShape& table, Row row)> read_whole = {};
};

class ChangeEvents {
 public:
  // Of a table as it is from now on; null: it is not captured.
  using ShapeOf = std::function<Result<std::shared_ptr<const TableShape>>(const Relation& relation)>;

  // `from` is where an earlier task has stopped, if there was one.
  ChangeEvents(RecordStyle style, const CaptureFilter& filter, Position from, ShapeOf shape_of, KeyChecks key_checks = {});

  // The next change, which stands at `lsn` in the log.
  [[nodiscard]] Result<> take(std::int64_t lsn, std::string_view bytes, std::int64_t now_ms,
                              std::vector<SourceRecord>& out);
  // All that was committed before this has come. Only between transactions.
  void advance(std::int64_t lsn);

  [[nodiscard]] const Position& position() const { return position_; }
  [[nodiscard]] bool is_in_transaction() const { return is_in_transaction_; }
  // The ids of the most recent transactions; more than a server has connections.
  [[nodiscard]] const std::deque<std::uint32_t>& recent_transactions() const { return recent_transactions_; }

 private:
  struct Step {  // what take() is about
    std::int64_t lsn;
    std::int64_t now_ms;
    std::vector<SourceRecord>& out;
  };
  Result<> apply(const Step& step, Relation relation);
  Result<> apply(const Step& step, const Begin& begin);
  Result<> apply(const Step& step, const Commit& commit);
  Result<> apply(const Step& step, const RowChange& change);
  Result<> apply(const Step& step, const Truncate& truncate);
  Result<> apply(const Step& step, const Message& message);
  Result<> apply(const Step& /*step*/, const Other& /*other*/) { return {}; }
  Result<> add_update(const Step& step, const TableShape& shape, const RowChange& update, WrittenKeys::Removal removal);

  // The table, if it is captured and this change was not read before the task started.
  [[nodiscard]] Result<const TableShape*> table(const Step& step, std::uint32_t relation, std::string_view change);
  // Whether the old row's key gets a delete. kMalformed if that could be wrong, unless such changes are tolerated.
  [[nodiscard]] Result<bool> is_key_deleted(const TableShape& table, const Row& old, char old_kind, WrittenKeys::Removal removal) const;
  [[nodiscard]] ChangeContext context(const Step& step, const TableShape& table);
  [[nodiscard]] SourceRecord transaction_record(std::string_view status) const;

  Envelope envelope_;
  const CaptureFilter& filter_;
  ShapeOf shape_of_;
  KeyChecks key_checks_;
  WrittenKeys written_keys_;
  Position position_;
  // The transaction in which an earlier task stopped, and the last change that it has given.
  std::optional<std::pair<std::int64_t, std::int64_t>> resumes_;
  std::optional<std::int64_t> skips_until_;
  bool is_in_transaction_ = false;
  std::deque<std::uint32_t> recent_transactions_;
  std::map<std::uint32_t, std::shared_ptr<const TableShape>> tables_;
};

}  // namespace dohle::connect::debezium
