#include "connectors/debezium/snapshot_records.h"

#include <utility>

namespace dohle::connect::debezium {

void SnapshotRecords::add(std::shared_ptr<const TableLayout> table, RowImage row, std::int64_t now_ms,
                          std::vector<SourceRecord>& out) {
  release(out);
  waiting_ = {std::move(table), std::move(row), now_ms, std::exchange(next_place_, "true")};
}

void SnapshotRecords::end_table() {
  if (waiting_ && waiting_->place != "first") waiting_->place = "last_in_data_collection";
  next_place_ = "first_in_data_collection";  // if the first table is empty, no row is "first"
}

void SnapshotRecords::end(std::vector<SourceRecord>& out) {
  if (waiting_) waiting_->place = "last";
  release(out);
}

void SnapshotRecords::release(std::vector<SourceRecord>& out) {
  if (!waiting_) return;
  auto& [table, row, now_ms, place] = *waiting_;
  out.push_back(envelope_.change(*table, row_record("r", std::move(row)), {source_of_(*table, place), now_ms}));
  waiting_.reset();
}

}  // namespace dohle::connect::debezium
