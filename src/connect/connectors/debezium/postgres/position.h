// Position: how far a database has been read, as Debezium keeps it among Connect's offsets, and what follows from it
// when a task starts. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <base/result.h>
#include <connect/value.h>

namespace dohle::connect::debezium {

struct Position {
  std::optional<std::int64_t> lsn = {};        // of the last change
  std::optional<std::int64_t> processed = {};  // the same, except within a change that makes several records
  std::optional<std::int64_t> committed = {};  // the end of the last transaction that is complete
  std::optional<std::int64_t> transaction = {};
  std::optional<std::int64_t> time_us = {};
  std::string last_change = {};  // "INSERT"
  bool in_snapshot = false;
  bool is_snapshot_complete = false;
  // With provide.transaction.metadata: the open transaction, and how many changes each table has in it.
  std::string open_transaction = {};
  std::map<std::string, std::int64_t> changes = {};

  [[nodiscard]] static Position of(const Value& offset);
  [[nodiscard]] Value offset() const;
  // "771:24081048", as records name it
  [[nodiscard]] std::string transaction_id() const;
  // Where the changes continue. 0 without the end of a transaction: the slot knows it then.
  [[nodiscard]] std::int64_t resume_lsn() const { return committed.value_or(in_snapshot ? lsn.value_or(0) : 0); }
  // Whether a snapshot was begun, and not ended.
  [[nodiscard]] bool is_within_snapshot() const { return in_snapshot && !is_snapshot_complete; }
};

// The replication slot as the database has it.
struct SlotState {
  std::string plugin;
  std::optional<std::int64_t> oldest_lsn = {};  // nothing: what it kept has been removed
  std::optional<std::int64_t> confirmed_lsn = {};
};

struct StartPlan {
  bool reads_rows = false;
  bool follows_changes = true;
  // After an interrupted snapshot, changes are read from where that one began: rows that it has already sent may have
  // been deleted since.
  std::optional<std::int64_t> changes_from = {};
};
// By snapshot.mode. kInvalidConfig when changes are lost that no snapshot is to make up for.
[[nodiscard]] Result<StartPlan> plan_start(std::string_view mode, const std::optional<Position>& before,
                                           const std::optional<SlotState>& slot);

}  // namespace dohle::connect::debezium
