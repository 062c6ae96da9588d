#include "connectors/debezium/postgres/change_events.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <base/log.h>

#include "connectors/debezium/postgres/postgres_records.h"

namespace dohle::connect::debezium {

ChangeEvents::ChangeEvents(RecordStyle style, const CaptureFilter& filter, Position from, ShapeOf shape_of,
                           KeyChecks key_checks)
    : envelope_(std::move(style)),
      filter_(filter),
      shape_of_(std::move(shape_of)),
      key_checks_(std::move(key_checks)),
      position_(std::move(from)) {
  // Its place may lie before the end of the transaction before it: they were at work side by side.
  const std::string& last = position_.last_change;
  const bool is_within = !last.empty() && last != "BEGIN" && last != "COMMIT" && position_.lsn && position_.transaction;
  if (is_within) resumes_.emplace(*position_.transaction, *position_.lsn);
  position_.in_snapshot = false;
  position_.is_snapshot_complete = false;
}

Result<> ChangeEvents::take(std::int64_t lsn, std::string_view bytes, std::int64_t now_ms,
                            std::vector<SourceRecord>& out) {
  DOHLE_ASSIGN(Change change, decode_change(bytes));
  const Step step{lsn, now_ms, out};
  return std::visit([&](auto&& one) { return apply(step, std::forward<decltype(one)>(one)); }, std::move(change));
}

void ChangeEvents::advance(std::int64_t lsn) {
  if (is_in_transaction_ || lsn <= position_.committed.value_or(0)) return;
  position_.lsn = position_.processed = position_.committed = lsn;
  position_.last_change = "COMMIT";
  position_.open_transaction.clear();
  position_.changes.clear();
}

Result<> ChangeEvents::apply(const Step& /*step*/, Relation relation) {
  written_keys_.forget_rows(relation.id);
  DOHLE_ASSIGN(tables_[relation.id], shape_of_(relation));
  return {};
}

Result<> ChangeEvents::apply(const Step& step, const Begin& begin) {
  constexpr std::size_t kMaxRecent = 20'000;
  if (recent_transactions_.size() == kMaxRecent) recent_transactions_.pop_front();
  recent_transactions_.push_back(static_cast<std::uint32_t>(begin.transaction));
  is_in_transaction_ = true;
  // It is the first transaction that comes, or not there any more.
  const auto resumed = std::exchange(resumes_, std::nullopt);
  skips_until_.reset();
  if (resumed && resumed->first == begin.transaction) {
    skips_until_ = resumed->second;
    return {};  // the position is further
  }
  position_.lsn = step.lsn;
  position_.transaction = begin.transaction;
  position_.time_us = begin.time_us;
  position_.last_change = "BEGIN";
  position_.changes.clear();
  position_.open_transaction.clear();
  if (!envelope_.style().with_transactions) return {};
  position_.open_transaction = std::to_string(begin.transaction);
  step.out.push_back(transaction_record("BEGIN"));
  return {};
}

Result<> ChangeEvents::apply(const Step& step, const Commit& commit) {
  is_in_transaction_ = false;
  written_keys_ = {};
  skips_until_.reset();
  position_.lsn = position_.processed = position_.committed = commit.end_lsn;
  position_.last_change = "COMMIT";
  if (envelope_.style().with_transactions) step.out.push_back(transaction_record("END"));
  position_.changes.clear();
  position_.open_transaction.clear();
  return {};
}

Result<const TableShape*> ChangeEvents::table(const Step& step, std::uint32_t relation, std::string_view change) {
  const auto at = tables_.find(relation);
  if (at == tables_.end()) {
    return fail(Errc::kMalformed,
                fmt::format("PostgreSQL has sent a row of table {}, which it has not described", relation));
  }
  if (skips_until_ && step.lsn <= *skips_until_) return nullptr;
  position_.lsn = position_.processed = step.lsn;
  position_.last_change = change;
  return at->second.get();
}

ChangeContext ChangeEvents::context(const Step& step, const TableShape& table) {
  ChangeContext out{.source = postgres_source_block(envelope_.style(), position_, table.schema, table.table, "false"),
                    .now_ms = step.now_ms};
  if (envelope_.style().with_transactions) {
    out.transaction_id = position_.transaction_id();
    out.counts = &position_.changes;
  }
  return out;
}

SourceRecord ChangeEvents::transaction_record(std::string_view status) const {
  return envelope_.transaction(status, position_.transaction_id(), position_.changes,
                               position_.time_us.value_or(0) / 1000);
}

Result<bool> ChangeEvents::is_key_deleted(const TableShape& table, const Row& old, char old_kind, WrittenKeys::Removal removal) const {
  if (envelope_.style().skips('d')) return false;
  std::string problem;
  if (const std::string* column = old_kind == 'K' ? table.missing_key_column(old) : nullptr) {
    problem = fmt::format("{}.{}.{}: a delete lacks this key column, because it is not in the replica identity. Name "
                          "the identity's columns in message.key.columns, or set REPLICA IDENTITY FULL for later changes",
                          table.schema, table.table, *column);
  } else if (removal == WrittenKeys::Removal::kUnknown) {
    DOHLE_ASSIGN(const bool may_remain, key_checks_.may_have_key ? key_checks_.may_have_key(table, old) : Result<bool>(true));
    if (!may_remain) return true;
    problem = fmt::format("{}.{}: a row gives up a DEFERRABLE key that another row may keep, so a delete could remove "
                          "that row. Name other columns in message.key.columns",
                          table.schema, table.table);
  } else {
    return removal == WrittenKeys::Removal::kLastRow;
  }
  if (key_checks_.mode == KeyChecks::Mode::kFail) {
    return fail(Errc::kMalformed, problem + "; event.processing.failure.handling.mode=warn omits such deletes");
  }
  if (key_checks_.mode == KeyChecks::Mode::kWarn) log::warn("connect", "Omitting a delete: {}", problem);
  return false;
}

Result<> ChangeEvents::apply(const Step& step, const RowChange& change) {
  auto removal = WrittenKeys::Removal::kLastRow;
  // This also applies to the changes that are skipped because an earlier task has sent them.
  if (const auto at = tables_.find(change.relation); at != tables_.end() && at->second) {
    std::shared_ptr<const TableShape>& known = at->second;
    if (known->has_deferrable_key()) removal = written_keys_.take(*known, change);
    // The catalog may be ahead of the log. The server describes the table again after the ALTER TABLE.
    if (auto relaxed = known->allowing_nulls_of(change.row)) known = std::move(relaxed);
    if (change.old_kind == 'O') {
      if (auto relaxed = known->allowing_nulls_of(change.old)) known = std::move(relaxed);
    }
  }
  DOHLE_ASSIGN(const TableShape* const shape, table(step, change.relation, change.command));
  if (shape == nullptr || envelope_.style().skips(change.operation)) return {};
  if (change.operation == 'u') return add_update(step, *shape, change, removal);
  const bool is_delete = change.operation == 'd';
  if (is_delete) {
    DOHLE_ASSIGN(const bool is_deleted, is_key_deleted(*shape, change.old, change.old_kind, removal));
    if (!is_deleted) return {};
  }
  DOHLE_ASSIGN(RowImage row, shape->read(is_delete ? change.old : change.row));
  envelope_.add(*shape, row_record(is_delete ? "d" : "c", std::move(row)), context(step, *shape), step.out);
  return {};
}

Result<> ChangeEvents::add_update(const Step& step, const TableShape& shape, const RowChange& update,
                                  WrittenKeys::Removal removal) {
  DOHLE_ASSIGN(RowImage after, shape.read(update.row, update.old_kind != 0 ? &update.old : nullptr));
  std::optional<RowImage> before;
  if (update.old_kind != 0) {
    DOHLE_ASSIGN(before, shape.read(update.old));
    // The key columns that the old row lacks are taken to be unchanged.
    const bool lacks_key = update.old_kind == 'K' && shape.missing_key_column(update.old) != nullptr;
    if (lacks_key && !shape.changes_known_key_column(update.old, update.row)) before->key = after.key;
    if (before->key != after.key) {
      const bool has_placeholder = std::ranges::count(update.row, Cell::Kind::kUnchanged, &Cell::kind) > 0;
      if (has_placeholder && update.old_kind == 'K' && key_checks_.read_whole) {
        DOHLE_ASSIGN(after, key_checks_.read_whole(shape, update.row));
      }
      DOHLE_ASSIGN(const bool is_deleted, is_key_deleted(shape, update.old, update.old_kind, removal));
      if (!is_deleted) {
        ChangeRecord record = row_record("c", std::move(after));
        if (!lacks_key) record.headers.push_back({"__debezium.oldkey", {shape.key_schema, std::move(before->key)}});
        envelope_.add(shape, std::move(record), context(step, shape), step.out);
        return {};
      }
    }
  }
  envelope_.add_update(shape, std::move(before), std::move(after), context(step, shape), step.out);
  return {};
}

Result<> ChangeEvents::apply(const Step& step, const Truncate& truncate) {
  for (const std::uint32_t relation : truncate.relations) {
    written_keys_.forget_rows(relation);
    const auto processed = position_.processed;
    DOHLE_ASSIGN(const TableShape* const shape, table(step, relation, "TRUNCATE"));
    if (shape == nullptr) continue;
    if (relation != truncate.relations.back()) position_.processed = processed;
    envelope_.add(*shape, {.operation = "t"}, context(step, *shape), step.out);
  }
  return {};
}

Result<> ChangeEvents::apply(const Step& step, const Message& message) {
  if (message.is_transactional && skips_until_ && step.lsn <= *skips_until_) return {};
  position_.lsn = step.lsn;
  position_.last_change = "MESSAGE";
  if (!message.is_transactional) {
    position_.transaction.reset();
    position_.processed = position_.committed = step.lsn;
  }
  if (!filter_.takes_message(std::string(message.prefix))) return {};
  Value transaction;
  if (message.is_transactional && envelope_.style().with_transactions) {
    transaction = transaction_block(position_.transaction_id(), position_.changes, "message");
  }
  step.out.push_back(message_record(envelope_, position_, message, std::move(transaction), step.now_ms));
  return {};
}

}  // namespace dohle::connect::debezium
