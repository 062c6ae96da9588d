#include "connectors/debezium/postgres/position.h"

#include <fmt/format.h>

#include "data/json_members.h"

namespace dohle::connect::debezium {
namespace {

constexpr std::string_view kChangesOf = "transaction_data_collection_order_";

}  // namespace

Position Position::of(const Value& offset) {
  const auto* entries = offset.as<Value::Map>();
  if (entries == nullptr) return {};
  Position out{.lsn = json_integer(offset, "lsn"),
               .processed = json_integer(offset, "lsn_proc"),
               .committed = json_integer(offset, "lsn_commit"),
               .transaction = json_integer(offset, "txId"),
               .time_us = json_integer(offset, "ts_usec"),
               .last_change = std::string(offset.text_at("messageType")),
               .open_transaction = std::string(offset.text_at("transaction_id"))};
  // Debezium's older versions had true here.
  out.in_snapshot =
      json_member(offset, "snapshot").as<std::string>() != nullptr || json_member(offset, "snapshot") == Value(true);
  out.is_snapshot_complete = json_member(offset, "snapshot_completed") == Value(true) ||
                             json_member(offset, "last_snapshot_record") == Value(true);
  for (const auto& [key, value] : *entries) {
    const auto* name = key.as<std::string>();
    const auto* count = value.as<std::int64_t>();
    if (name == nullptr || count == nullptr || !name->starts_with(kChangesOf)) continue;
    out.changes[name->substr(kChangesOf.size())] = *count;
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
