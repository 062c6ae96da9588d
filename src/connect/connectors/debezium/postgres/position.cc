#include "connectors/debezium/postgres/position.h"

#include <fmt/format.h>

namespace dohle::connect::debezium {
namespace {

constexpr std::string_view kChangesOf = "transaction_data_collection_order_";

}  // namespace

Position Position::of(const Value& offset) {
  Position out;
  const auto* entries = offset.as<Value::Map>();
  if (entries == nullptr) return out;
  for (const auto& [key, value] : *entries) {
    const auto* name = key.as<std::string>();
    if (name == nullptr) continue;
    const auto* number = value.as<std::int64_t>();
    const auto* text = value.as<std::string>();
    const auto* truth = value.as<bool>();
    if (number != nullptr) {
      if (*name == "lsn") out.lsn = *number;
      if (*name == "lsn_proc") out.processed = *number;
      if (*name == "lsn_commit") out.committed = *number;
      if (*name == "txId") out.transaction = *number;
      if (*name == "ts_usec") out.time_us = *number;
      if (name->starts_with(kChangesOf)) out.changes[name->substr(kChangesOf.size())] = *number;
    }
    if (text != nullptr && *name == "messageType") out.last_change = *text;
    if (text != nullptr && *name == "transaction_id") out.open_transaction = *text;
    // Debezium's older versions had true here.
    if (*name == "snapshot") out.in_snapshot = text != nullptr || (truth != nullptr && *truth);
    if (truth != nullptr && *truth && (*name == "snapshot_completed" || *name == "last_snapshot_record")) {
      out.is_snapshot_complete = true;
    }
  }
  return out;
}

Value Position::offset() const {
  Value::Map out;
  const auto add = [&out](const char* name, const std::optional<std::int64_t>& number) {
    if (number) out.push_back({name, *number});
  };
  if (!open_transaction.empty()) out.push_back({"transaction_id", open_transaction});
  if (in_snapshot) out.push_back({"last_snapshot_record", is_snapshot_complete});
  add("lsn_proc", processed);
  if (!last_change.empty()) out.push_back({"messageType", last_change});
  add("lsn_commit", committed);
  add("lsn", lsn);
  add("txId", transaction);
  for (const auto& [table, count] : changes) out.push_back({std::string(kChangesOf) + table, count});
  add("ts_usec", time_us);
  if (in_snapshot) {
    out.push_back({"snapshot", "INITIAL"});
    out.push_back({"snapshot_completed", is_snapshot_complete});
  }
  return out;
}

std::string Position::transaction_id() const { return fmt::format("{}:{}", transaction.value_or(0), lsn.value_or(0)); }

Result<StartPlan> plan_start(std::string_view mode, const std::optional<Position>& before,
                             const std::optional<SlotState>& slot) {
  const bool goes_on = before && !before->is_within_snapshot();
  if (mode == "initial_only") return StartPlan{.reads_rows = !goes_on, .follows_changes = false};
  const bool is_retry = before && !goes_on && slot && slot->oldest_lsn;
  const std::optional<std::int64_t> changes_from = is_retry ? before->lsn : std::nullopt;
  if (mode == "always") return StartPlan{.reads_rows = true, .changes_from = changes_from};
  const bool has_snapshot = mode != "no_data" && mode != "never";
  if (!goes_on) return StartPlan{.reads_rows = has_snapshot, .changes_from = changes_from};
  const bool is_lost = !slot || !slot->oldest_lsn || (before->resume_lsn() > 0 && *slot->oldest_lsn > before->resume_lsn());
  if (!is_lost) return StartPlan{};
  if (mode == "when_needed") return StartPlan{.reads_rows = true};
  return fail(
      Errc::kInvalidConfig,
      std::string(slot ? "the replication slot no longer has the changes since the last one that was read"
                       : "the replication slot is gone, and with it the changes since the last one that was read") +
          "; snapshot.mode=when_needed reads all rows again");
}

}  // namespace dohle::connect::debezium
