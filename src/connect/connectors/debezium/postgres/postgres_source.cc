#include "connectors/debezium/postgres/postgres_source.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

#include <base/collections.h>
#include <base/log.h>

#include "api/lossless_offset.h"
#include "api/source_identity.h"
#include "connectors/debezium/heartbeats.h"
#include "connectors/debezium/incremental_snapshot.h"
#include "connectors/debezium/postgres/catalog.h"
#include "connectors/debezium/postgres/change_reader.h"
#include "connectors/debezium/postgres/copy_text.h"
#include "connectors/debezium/postgres/postgres_records.h"
#include "connectors/debezium/postgres/postgres_tables.h"
#include "connectors/debezium/postgres/publication.h"
#include "connectors/debezium/postgres/replica_identity.h"
#include "connectors/debezium/postgres/server_checks.h"
#include "connectors/debezium/postgres/settings.h"
#include "connectors/debezium/postgres/table_oids.h"
#include "connectors/debezium/postgres/wal_identity.h"
#include "connectors/debezium/shared_settings.h"
#include "connectors/debezium/signal_topic.h"
#include "connectors/debezium/snapshot_records.h"
#include "sql/dialects/postgres_quoting.h"

namespace dohle::connect {
namespace debezium {
namespace {

class PostgresSourceTask final : public SourceTask, public ChangeLog {
 public:
  PostgresSourceTask(TaskContext context, Config config, CaptureFilter filter, bool is_lossless)
      : context_(std::move(context)),
        config_(std::move(config)),
        filter_(std::move(filter)),
        envelope_(postgres_style(config_)),
        heartbeats_(config_, envelope_),
        is_lossless_(is_lossless) {}

  ~PostgresSourceTask() override {
    if (!config_.flag("slot.drop.on.stop") || !follows_) return;
    changes_.reset();
    const auto dropped = drop_slot();
    if (!dropped)
      log::warn("connect", "Failed to drop slot {}: {}", config_.text("slot.name"), dropped.error().message);
  }

  Result<std::vector<SourceRecord>> poll() override {
    auto records = read();
    if (!records) {  // whatever was open begins again after the last record that was given
      changes_.reset();
      replication_.reset();
      rows_.reset();
      snapshot_.reset();
      source_.reset();
      database_.reset();
      measured_at_.reset();
    }
    return records;
  }

  void cancel() override { canceller_.cancel(); }

  [[nodiscard]] SourceHealth health() const override {
    if (!database_) return {};
    if (snapshot_) {
      return {.backlog = Backlog::kSome,
              .position = fmt::format("snapshot: {} rows read, {} tables left", rows_read_,
                                      tables_.size() + (reading_ ? 1 : 0))};
    }
    if (!follows_) return {.backlog = Backlog::kNone};
    if (!changes_ || !measured_at_) return {};
    const Position& position = changes_->position();
    const std::int64_t behind = std::max<std::int64_t>(wal_.flushed - converted_up_to().offset, 0);
    SourceHealth out{.trouble = wal_.trouble.empty() ? publication_trouble_ : wal_.trouble,
                     .warning = joined_warnings({signal_warning_, publication_gap_, untracked_key_, missing_tables_}),
                     .backlog = behind > 0 ? Backlog::kSome : Backlog::kNone,
                     .unknown_because = missing_tables_,
                     .measured_at = measured_at_,
                     .measure_interval = kMeasureInterval,
                     .position = fmt::format("LSN {}", position.lsn.value_or(0)),
                     .incomplete_because = untracked_key_};
    if (pending_loss_) {
      out.backlog = Backlog::kSome;
      out.unknown_because = "A table or partition is gone, and its last changes have not been read yet";
    }
    // With no_tables, the user decides what is published.
    if (!config_.is("publication.autocreate.mode", "no_tables"))
      out.incomplete_because = joined_warnings({out.incomplete_because, publication_gap_});
    if (position.committed) out.lag_bytes = behind;
    if (behind == 0) out.lag_ms = 0;
    // The time of the last transaction says nothing once only other databases and tables are being passed.
    if (behind > 0 && has_recent_changes_ && position.time_us) {
      out.lag_ms = std::max<std::int64_t>(context_.clock.wall_ms() - *position.time_us / 1000, 0);
    }
    return incremental_->with_health(std::move(out));
  }

  Result<LogPosition> read_end() override {
    DOHLE_ASSIGN(const WalState state, read_wal_state(*database_));
    return LogPosition{.offset = state.inserted};
  }
  [[nodiscard]] LogPosition converted_up_to() const override {
    return {.offset = changes_ ? changes_->position().committed.value_or(0) : 0};
  }
  Result<bool> are_sent_changes_visible() override {
    return are_visible(*database_, changes_->events().recent_transactions());
  }

 private:
  struct SnapshotTable {
    TableId id;
    std::string select;  // empty: that of snapshot.select.statement.overrides, or all rows
  };

  // Tables that have lost rows, unless the changes before `lsn` leave their copies empty.
  struct PendingLoss {
    std::pair<std::string, std::string> tables;
    std::int64_t lsn = 0;
  };

  // The slot stays active until its WAL sender has noticed the closed connection. A leaked slot retains WAL for ever.
  Result<> drop_slot() {
    constexpr int kMaxWaits = 100;
    const std::string slot = config_.text("slot.name");
    DOHLE_ASSIGN(const auto database, Postgres::connect(database_of(config_)));
    for (int waits = 0; waits < kMaxWaits; ++waits) {
      DOHLE_ASSIGN(const SqlRows active,
                   database->run("SELECT pg_sleep(0.1) FROM pg_replication_slots WHERE slot_name = $1 AND active", {slot}));
      if (active.size() == 0) break;
    }
    DOHLE_TRY(database->run("SELECT pg_drop_replication_slot($1)", {slot}));
    return {};
  }

  Result<std::vector<SourceRecord>> read() {
    if (given_) stored_ = std::exchange(given_, std::nullopt);
    if (!database_) {
      DOHLE_TRY(start());
      // Where the snapshot begins is stored before any of its rows, for the case that it is interrupted.
      if (snapshot_) return with_position({envelope_.progress()}, snapshot_position_);
    }
    if (snapshot_) return read_rows();
    if (!follows_) {
      static_cast<void>(context_.interruption.wait(std::chrono::seconds(1)));
      return {};
    }
    if (!changes_) DOHLE_TRY(follow());
    DOHLE_TRY(changes_->confirm(stored_ ? stored_->committed.value_or(0) : 0, context_.clock));
    const bool is_loss_known = pending_loss_ && converted_up_to().offset >= pending_loss_->lsn;
    if (is_loss_known) tables_check_at_ = context_.clock.now();
    if (is_loss_known || !measured_at_ || context_.clock.now() - *measured_at_ >= kMeasureInterval) {
      DOHLE_TRY(check_publication_if_due());
      DOHLE_TRY(check_tables_if_due());
      DOHLE_ASSIGN(wal_, read_wal_state(*database_));
      measured_at_ = context_.clock.now();
    }
    if (unlogged_change_) {
      // The offset must record a missing table first, so that it is read again if it gets its name back.
      if (stored_ && oids_.has_changed()) return with_position({envelope_.progress()}, changes_->position());
      return fail(*unlogged_change_);
    }
    const std::int64_t awaited = incremental_->awaited_position().value_or(LogPosition{.offset = INT64_MAX}).offset;
    DOHLE_ASSIGN(std::vector<SourceRecord> out, changes_->read(context_.interruption, context_.clock, awaited));
    has_recent_changes_ = !out.empty();
    if (context_.interruption.is_cancelled()) return {};
    const auto source_of = [this](const TableLayout& table) {
      const Position now{.time_us = context_.clock.wall_ms() * 1000};
      return postgres_source_block(envelope_.style(), now, table.schema, table.table, "incremental");
    };
    DOHLE_TRY(incremental_->process(out, *source_, *this, source_of, context_.clock.wall_ms()));
    DOHLE_TRY(signals_->deliver(*incremental_, *source_, context_.interruption, context_.clock.now()));
    DOHLE_TRY(incremental_->advance(*source_, *this, context_.interruption, context_.clock.wall_ms()));
    DOHLE_TRY(add_heartbeat(out));
    const Position position = changes_->position();
    if (!pending_loss_ && incremental_->is_blocking_snapshot_due(*this)) DOHLE_TRY(begin_blocking_snapshot());
    // This offset has the request, so a crash cannot leave a table published but without its snapshot.
    for (const TableId& table : std::exchange(new_tables_, {})) {
      if (!snapshot_) incremental_->request_blocking_snapshot(table.name);
    }
    const bool has_new_state = (stored_ && oids_.has_changed()) || !(snapshot_state() == saved_state_);
    if (out.empty() && (snapshot_ || has_new_state)) out.push_back(envelope_.progress());
    return with_position(std::move(out), position);
  }

  // A table that is created, or created again, is not in a publication that lists its tables. If the connector can add
  // it, a blocking snapshot does so. Otherwise the other tables' changes keep flowing.
  Result<> check_publication_if_due() {
    const runtime::MonotonicTime now = context_.clock.now();
    if (catalog_check_at_ && now < *catalog_check_at_) return {};
    DOHLE_ASSIGN(const std::vector<TableId> tables, list_tables(*database_, config_, filter_));
    DOHLE_ASSIGN(UnpublishedTables unpublished, unpublished_tables(*database_, config_, tables));
    new_tables_ = std::move(unpublished.addable);
    const bool is_inherited = oids_.take_is_inherited();
    for (const TableId& table : tables) {
      // A table that is published already can replace another, by a rename or in a publication FOR ALL TABLES.
      DOHLE_TRY(request_attached_rows(table, oids_.note(table.name.text(), table.oid, table.partition_tree)));
      if (is_inherited && !find_by(unpublished.others, &TableId::name, table.name) && !find_by(new_tables_, &TableId::name, table.name))
        oids_.set_has_records(table.name.text(), true);
      const bool is_replaced = oids_.is_replaced(table.name.text(), table.oid);
      if (is_replaced && !envelope_.style().skips('t') && !find_by(unpublished.others, &TableId::name, table.name))
        new_tables_.push_back(table);
    }
    request_renamed_tables(tables, unpublished.others);
    signal_warning_ = check_signal_table(config_, tables);
    const auto warning = check_publication(*database_, config_, filter_, unpublished.others);
    if (!warning && warning.error().code != Errc::kInvalidConfig) return fail(warning.error());
    DOHLE_ASSIGN(const std::string key, find_untracked_key(*database_, config_, filter_));
    if (std::exchange(untracked_key_, key) != key && !key.empty()) log::warn("connect", "{}", key);
    const std::string& problem = warning ? *warning : warning.error().message;
    if (!problem.empty() && problem != publication_gap_ && problem != publication_trouble_) log::warn("connect", "{}", problem);
    publication_gap_ = warning ? problem : "";
    publication_trouble_ = warning ? "" : problem;
    catalog_check_at_ = next_catalog_check(now, context_.clock.now());
    tables_check_at_ = now;  // it reports what this has noted
    return {};
  }

  // A renamed table stays in the publication, but its earlier rows were sent under the old name.
  void request_renamed_tables(const std::vector<TableId>& tables, const std::vector<TableId>& unpublished) {
    std::map<std::uint32_t, std::string> names;
    for (const TableId& table : tables) names.emplace(table.oid, table.name.text());
    for (const TableId& table : unpublished) names.erase(table.oid);
    const std::set<std::uint32_t> renamed = oids_.take_renamed(names);
    for (const TableId& table : tables) {
      if (renamed.contains(table.oid)) incremental_->request_blocking_snapshot(table.name);
    }
  }

  // The log lacks the rows that a table had when it became a partition. A user's query may hide some, so it comes first.
  Result<> request_attached_rows(const TableId& table, const TableOids::PartitionTree& added) {
    DOHLE_ASSIGN(const std::string select, select_attached_rows(*database_, table, added));
    if (select.empty()) return {};
    const bool has_override = !snapshot_override(config_, table.name.schema, table.name.table).empty();
    incremental_->request_blocking_snapshot(table.name, has_override ? "" : select);
    return {};
  }

  // Much cheaper than the checks of the publication, and so more frequent.
  Result<> check_tables_if_due() {
    const runtime::MonotonicTime now = context_.clock.now();
    if (now < tables_check_at_) return {};
    DOHLE_ASSIGN(const std::vector<std::string> tables, list_table_names(*database_, filter_));
    DOHLE_TRY(find_unlogged_change(tables));
    const std::string missing = filter_.missing_tables(tables);
    if (std::exchange(missing_tables_, missing) != missing && !missing.empty()) log::warn("connect", "{}", missing);
    tables_check_at_ = std::min(next_catalog_check(now, context_.clock.now()), context_.clock.now() + std::chrono::seconds(10));
    return {};
  }

  // A dropped table gets no truncate event, because its columns are no longer known.
  Result<> find_unlogged_change(const std::vector<std::string>& tables) {
    const std::string dropped = oids_.find_dropped(tables, filter_);
    const std::string parent = oids_.table_with_lost_partition();
    std::optional<PendingLoss> loss = std::exchange(pending_loss_, std::nullopt);
    unlogged_change_.reset();
    if (ignores_unlogged_changes(config_) || (dropped.empty() && parent.empty())) {
      oids_.accept_lost_partitions();
      return {};
    }
    if (!loss || loss->tables != std::pair(dropped, parent)) {
      DOHLE_ASSIGN(const WalState wal, read_wal_state(*database_));
      loss = PendingLoss{{dropped, parent}, wal.flushed};
    }
    if (oids_.has_records(parent)) {
      unlogged_change_ = moved_rows(parent, "a partition was dropped or detached");
    } else if (converted_up_to().offset < loss->lsn) {
      pending_loss_ = std::move(loss);
    } else {
      oids_.accept_lost_partitions();
      if (!dropped.empty()) unlogged_change_ = dropped_table(dropped);
    }
    return {};
  }

  // Without a snapshot at this start, tables that the publication lacks are added later, each with its own snapshot.
  Result<> prepare_publication(bool reads_rows) {
    DOHLE_ASSIGN(std::vector<TableId> tables, list_tables(*database_, config_, filter_));
    DOHLE_TRY(prepare_replica_identities(*database_, config_, tables));
    DOHLE_ASSIGN(tables, list_tables(*database_, config_, filter_));
    DOHLE_TRY(create_publication(*database_, config_, tables));
    if (reads_rows || config_.is("snapshot.mode", "no_data") || config_.is("snapshot.mode", "never"))
      DOHLE_TRY(publish_tables(*database_, config_, tables, context_.interruption));
    DOHLE_ASSIGN(const UnpublishedTables unpublished, unpublished_tables(*database_, config_, tables));
    DOHLE_TRY(check_publication(*database_, config_, filter_, unpublished.others));
    catalog_check_at_.reset();
    return {};
  }

  // The server would end a replication connection that is not read, so the changes resume on a new one.
  Result<> begin_blocking_snapshot() {
    DOHLE_ASSIGN(const bool is_ready, incremental_->await_visibility(*this, context_.interruption));
    if (!is_ready) return {};
    DOHLE_ASSIGN(const std::vector<TableId> captured, list_tables(*database_, config_, filter_));
    std::vector<SnapshotTable> tables;
    for (const ChunkQuery& one : incremental_->blocking_tables()) {
      if (const TableId* id = find_by(captured, &TableId::name, one.table)) {
        tables.push_back({*id, one.filter});
      } else {
        incremental_->note_missing_table(one.table);
      }
    }
    paused_at_ = changes_->position();
    changes_.reset();
    DOHLE_TRY(publish_tables(*database_, config_, to_vector(tables, &SnapshotTable::id), context_.interruption));
    return begin_snapshot(std::move(tables), "");
  }

  // Adds the progress of incremental snapshots and of the signal topic to an offset.
  [[nodiscard]] Value snapshot_state(Value out = object({})) const {
    incremental_->save(out);
    signals_->save(out);
    return out;
  }

  // The last record alone has an offset: all of them are stored, or all come again.
  std::vector<SourceRecord> with_position(std::vector<SourceRecord> out, const Position& position) {
    if (out.empty()) return out;
    offset_ = position.offset();
    if (follows_) offset_.as<Value::Map>()->push_back({kSourceIdentity, identity_.text()});
    visit_changed_tables(out, [this](const std::string& table, bool is_truncation) { oids_.set_has_records(table, !is_truncation); });
    oids_.save(offset_);
    if (is_lossless_) mark_lossless(offset_);
    offset_ = snapshot_state(std::move(offset_));
    saved_state_ = snapshot_state();
    out.back().offset = offset_;
    given_ = position;
    return out;
  }

  Result<> start() {
    DOHLE_ASSIGN(database_, Postgres::connect(database_of(config_), {.cancellation = &canceller_}));
    for (const std::string& statement : initial_statements(config_)) DOHLE_TRY(database_->run(statement));
    DOHLE_ASSIGN(config_, with_publication_name(*database_, config_));
    source_ = std::make_unique<PostgresTables>(config_, filter_, envelope_.style(), *database_, canceller_);
    const std::string mode = word(config_, "snapshot.mode");
    if (!stored_) {
      offset_ = context_.stored_offset(object({{"server", envelope_.style().server}}));
      if (!offset_.is_null()) stored_ = Position::of(offset_);
    }
    oids_ = TableOids(offset_);
    pending_loss_.reset();
    incremental_ = std::make_unique<IncrementalSnapshot>(config_, envelope_, offset_);
    signals_ = std::make_unique<SignalTopic>(config_, offset_);
    saved_state_ = snapshot_state();
    paused_at_.reset();
    std::optional<SlotState> slot;
    follows_ = mode != "initial_only";
    if (follows_) {
      DOHLE_TRY(check_replication(*database_));
      DOHLE_ASSIGN(slot, read_slot(*database_, config_.text("slot.name")));
      DOHLE_TRY(check_server_settings(*database_, !slot));
      DOHLE_TRY(verify_position(mode, slot));
    }
    // A snapshot that this task has made is not made again after the connection was lost.
    DOHLE_ASSIGN(const StartPlan plan, plan_start(has_read_rows_ ? "initial" : mode, stored_, slot));
    std::string exported;
    if (follows_) {
      DOHLE_TRY(prepare_publication(plan.reads_rows));
      DOHLE_ASSIGN(exported, prepare_slot(slot, plan.reads_rows));
    }
    if (!plan.reads_rows) return {};
    if (plan.changes_from) begins_at_ = *plan.changes_from;
    // A table may have been created while the slot waited for running transactions.
    DOHLE_ASSIGN(const std::vector<TableId> present, list_tables(*database_, config_, filter_));
    std::vector<SnapshotTable> selected;
    for (const TableId& id : present) {
      if (filter_.is_in_snapshot(id.name.schema, id.name.table)) selected.push_back({id, ""});
    }
    return begin_snapshot(std::move(selected), exported);
  }

  // Opens the replication connection. Forgets a position of another history if `mode` takes a snapshot instead.
  Result<> verify_position(const std::string& mode, const std::optional<SlotState>& slot) {
    DOHLE_ASSIGN(replication_, connect_for_replication());
    DOHLE_ASSIGN(identity_, WalIdentity::read(*replication_));
    const auto stored = WalIdentity::parse(offset_.text_at(kSourceIdentity));
    if (!stored || !stored_) return {};
    Result<> verified = stored->verify_timeline(*replication_, *stored_);
    if (verified && slot && slot->oldest_lsn && slot->confirmed_lsn < stored_->resume_lsn()) {
      DOHLE_ASSIGN(const auto queries, source_->connect());
      verified = stored->verify_slot(*queries, config_, *stored_);
    }
    if (verified || verified.error().code != kSourceChanged || (mode != "when_needed" && mode != "always")) return verified;
    log::warn("connect", "Taking a new snapshot, because the database was replaced or rewound");
    stored_.reset();
    has_read_rows_ = false;
    return {};
  }

  Result<std::unique_ptr<CopyConnection>> connect_for_replication() {
    return CopyConnection::connect(database_of(config_), CopyConnection::Purpose::kReplication, canceller_);
  }

  // Makes the slot if there is none. For a snapshot gives its name: it holds exactly what was committed before the
  // place where the changes begin.
  Result<std::string> prepare_slot(const std::optional<SlotState>& slot, bool reads_rows) {
    const std::string name = quoted_name(config_.text("slot.name"));
    const bool is_lost = slot && !slot->oldest_lsn;
    if (slot && !is_lost && !reads_rows) return "";
    if (is_lost) DOHLE_TRY(replication_->run("DROP_REPLICATION_SLOT " + name));
    const bool is_new = !slot || is_lost;
    // Beside a slot that is there, another one for as long as this connection lives has the snapshot.
    const std::string sql = is_new ? fmt::format("CREATE_REPLICATION_SLOT {} LOGICAL pgoutput", name)
                                   : fmt::format("CREATE_REPLICATION_SLOT {} TEMPORARY LOGICAL pgoutput",
                                                 quoted_name(config_.text("slot.name").substr(0, 50) + "_rows"));
    DOHLE_ASSIGN(const std::vector<std::string> made, replication_->run(sql));
    if (made.size() < 3)
      return fail(Errc::kInternal, "PostgreSQL did not return the start position of the replication slot");
    if (is_new) log::info("connect", "Replication slot {} begins at {}", config_.text("slot.name"), made[1]);
    begins_at_ = lsn_of(made[1]);
    return made[2];
  }

  Result<> begin_snapshot(std::vector<SnapshotTable> tables, const std::string& exported) {
    DOHLE_ASSIGN(rows_, source_->connect());
    DOHLE_TRY(rows_->run("BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY"));
    if (!exported.empty()) DOHLE_TRY(rows_->run("SET TRANSACTION SNAPSHOT " + quoted_text(exported)));
    replication_.reset();  // with the slot that it may have had for this
    DOHLE_ASSIGN(const std::vector<std::string> now,
                 rows_->run("SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() "
                            "ELSE pg_current_wal_lsn() END, txid_snapshot_xmax(txid_current_snapshot()), "
                            "(extract(epoch FROM now()) * 1000000)::bigint"));
    if (now.size() < 3) return fail(Errc::kInternal, "PostgreSQL did not return its WAL position");
    snapshot_position_ = {.lsn = exported.empty() ? lsn_of(now[0]) : begins_at_,
                          .transaction = std::strtoll(now[1].c_str(), nullptr, 10),
                          .time_us = std::strtoll(now[2].c_str(), nullptr, 10),
                          .in_snapshot = true};
    snapshot_ = std::make_unique<SnapshotRecords>(envelope_, [this](const TableLayout& table, std::string_view place) {
      return postgres_source_block(envelope_.style(), snapshot_position_, table.schema, table.table, place);
    });
    for (auto& [id, select] : tables) {
      if (select.empty()) select = snapshot_override(config_, id.name.schema, id.name.table);
      if (select.empty()) DOHLE_TRY(source_->lock(*rows_, id));
    }
    tables_.assign(tables.rbegin(), tables.rend());
    rows_read_ = 0;
    reading_.reset();
    log::info("connect", "Starting the snapshot of {} tables of {}", tables_.size(), envelope_.style().database);
    return {};
  }

  Result<std::vector<SourceRecord>> read_rows() {
    const auto most = static_cast<std::size_t>(config_.number("max.batch.size"));
    std::vector<SourceRecord> out;
    std::size_t bytes = 0;
    const std::size_t max_bytes = max_batch_bytes(config_);
    while (out.size() < most && bytes < max_bytes && !context_.interruption.is_cancelled()) {
      if (!reading_ && !tables_.empty()) {
        DOHLE_ASSIGN(reading_, source_->start_copy(*rows_, tables_.back().id, tables_.back().select));
        add_truncation_if_recreated(tables_.back().id, out);
        tables_.pop_back();
        continue;
      }
      if (!reading_) return end_snapshot(std::move(out));
      DOHLE_ASSIGN(const CopyConnection::Piece piece, rows_->next(std::chrono::milliseconds(100)));
      if (piece.kind == CopyConnection::Piece::Kind::kEnd) {
        snapshot_->end_table();
        reading_.reset();
      }
      if (piece.kind != CopyConnection::Piece::Kind::kData) continue;
      std::string line(piece.data);
      bytes += line.size();
      ++rows_read_;
      DOHLE_ASSIGN(const Row cells, read_copy_row(line));
      DOHLE_ASSIGN(RowImage row, reading_->read(cells));
      snapshot_->add(reading_, std::move(row), context_.clock.wall_ms(), out);
    }
    return with_position(std::move(out), paused_at_.value_or(snapshot_position_));
  }

  // The rows of the dropped table got no delete events.
  void add_truncation_if_recreated(const TableId& id, std::vector<SourceRecord>& out) {
    if (!oids_.replace(id.name.text(), id.oid, id.partition_tree) || !reading_) return;
    const Value source = postgres_source_block(envelope_.style(), snapshot_position_, id.name.schema, id.name.table, "false");
    envelope_.add(*reading_, {.operation = "t"}, {source, context_.clock.wall_ms()}, out);
  }

  // A commit reaches the log before queries see it.
  Result<> await_sent_changes(std::optional<runtime::MonotonicTime> deadline = std::nullopt) {
    while (!deadline || context_.clock.now() < *deadline) {
      DOHLE_ASSIGN(const bool is_visible, are_sent_changes_visible());
      if (is_visible) break;
      if (context_.interruption.wait(std::chrono::milliseconds(10)))
        return fail(Errc::kCancelled, "the task is stopping");
    }
    return {};
  }

  // The values may be newer than the change, but then a later change follows.
  Result<RowImage> read_whole(const TableShape& table, Row row) {
    DOHLE_TRY(await_sent_changes());
    SqlRows storage;
    DOHLE_TRY(reselect_unchanged(*database_, table, row, storage));
    return table.read(row);
  }

  Result<std::vector<SourceRecord>> end_snapshot(std::vector<SourceRecord> out) {
    snapshot_->end(out);
    snapshot_position_.is_snapshot_complete = true;
    if (out.empty()) out.push_back(envelope_.progress());
    snapshot_.reset();
    rows_.reset();
    if (const std::optional<Position> position = std::exchange(paused_at_, std::nullopt)) {
      incremental_->end_blocking_snapshot();
      return with_position(std::move(out), *position);
    }
    has_read_rows_ = true;
    return with_position(std::move(out), snapshot_position_);
  }

  Result<> follow() {
    if (!replication_) {
      DOHLE_ASSIGN(replication_, connect_for_replication());
    }
    const Position position = stored_.value_or(Position());
    KeyChecks checks{.may_have_key = [this](const TableShape& table, const Row& row) { return may_have_key(*database_, table, row); }};
    checks.read_whole = [this](const TableShape& table, Row row) { return read_whole(table, std::move(row)); };
    constexpr std::string_view kMode = "event.processing.failure.handling.mode";
    if (!config_.is(kMode, "fail")) checks.mode = config_.is(kMode, "warn") ? KeyChecks::Mode::kWarn : KeyChecks::Mode::kSkip;
    ChangeEvents events(
        envelope_.style(), filter_, position, [this](const Relation& relation) { return shape_of(relation); },
        std::move(checks));
    changes_ = std::make_unique<ChangeReader>(std::move(replication_), config_, std::move(events));
    DOHLE_TRY(changes_->start(config_, position.resume_lsn()));
    last_offset_ = context_.clock.now();
    return {};
  }

  Result<std::shared_ptr<const TableShape>> shape_of(const Relation& relation) {
    if (!filter_.takes(relation.schema, relation.table)) return nullptr;
    oids_.note(TableName{relation.schema, relation.table}.text(), relation.id);
    DOHLE_ASSIGN(CatalogTable table, read_table(*database_, relation.id, {relation.schema, relation.table}));
    const auto is_known = [&table](const Relation::Column& column) {
      return find_by(table.columns, &CatalogColumn::name, column.name) != nullptr;
    };
    if (!std::ranges::all_of(relation.columns, is_known)) {
      // A new column would lack its default. The wait is bounded, as the commit may itself wait for this connector.
      DOHLE_TRY(await_sent_changes(context_.clock.now() + std::chrono::seconds(10)));
      DOHLE_ASSIGN(table, read_table(*database_, relation.id, {relation.schema, relation.table}));
    }
    return source_->shape_of(table, relation.columns);
  }

  // A record that says how far it is, or the offset alone: changes that nobody captures would else keep the server's
  // log from being removed.
  Result<> add_heartbeat(std::vector<SourceRecord>& out) {
    const runtime::MonotonicTime now = context_.clock.now();
    DOHLE_TRY(heartbeats_.add_if_due(*source_, context_.clock, out));
    const bool has_moved =
        stored_ ? changes_->position().committed != stored_->committed : changes_->position().committed.has_value();
    const runtime::Duration interval = std::chrono::milliseconds(config_.number("status.update.interval.ms"));
    const bool is_due = now - last_offset_ >= interval || changes_->is_asked();
    if (out.empty() && has_moved && is_due) out.push_back(envelope_.progress());
    if (!out.empty()) last_offset_ = now;
    return {};
  }

  TaskContext context_;
  Config config_;
  CaptureFilter filter_;
  Envelope envelope_;
  Heartbeats heartbeats_;
  bool is_lossless_;
  runtime::Cancellation canceller_;
  std::unique_ptr<Postgres> database_;  // for the catalog
  std::unique_ptr<PostgresTables> source_;
  std::unique_ptr<IncrementalSnapshot> incremental_;
  std::unique_ptr<SignalTopic> signals_;
  Value saved_state_;  // of those two in offset_
  Value offset_;                    // of the records that were given last
  std::optional<Position> given_;   // after the records that were given last
  std::optional<Position> stored_;  // after those that are stored
  bool follows_ = false;
  WalIdentity identity_;

  std::unique_ptr<CopyConnection> rows_;
  std::unique_ptr<SnapshotRecords> snapshot_;  // while rows are read
  std::vector<SnapshotTable> tables_;                // that are left, the last one first
  std::shared_ptr<const TableShape> reading_;
  Position snapshot_position_;
  bool has_read_rows_ = false;
  std::int64_t rows_read_ = 0;
  std::optional<Position> paused_at_;  // of the changes, during a blocking snapshot

  std::unique_ptr<CopyConnection> replication_;  // until changes_ has it
  std::int64_t begins_at_ = 0;
  std::unique_ptr<ChangeReader> changes_;
  runtime::MonotonicTime last_offset_;

  WalState wal_;
  std::optional<runtime::MonotonicTime> measured_at_;
  bool has_recent_changes_ = false;
  std::optional<runtime::MonotonicTime> catalog_check_at_;
  std::string publication_trouble_;
  std::string publication_gap_;
  std::string signal_warning_;
  std::vector<TableId> new_tables_;  // that the publication lacks, until their snapshot is requested
  TableOids oids_;
  std::string untracked_key_;
  std::string missing_tables_;
  std::optional<PendingLoss> pending_loss_;
  std::optional<Error> unlogged_change_;
  runtime::MonotonicTime tables_check_at_;
};

// The checks that need no database.
ConfigErrors check_postgres_settings(const Config& config) {
  ConfigErrors out = check_shared_settings(settings(), config, "io.debezium.schema.SchemaTopicNamingStrategy");
  if (const auto filter = CaptureFilter::of(config); !filter)
    out.push_back({"table.include.list", filter.error().message});
  if (const auto asked = replica_identities(config); !asked) {
    out.push_back({"replica.identity.autoset.values", asked.error().message});
  }
  return out;
}

Result<std::unique_ptr<SourceTask>> make_postgres_task(TaskContext context) {
  Config config = with_current_names(settings(), context.config);
  const ConfigErrors errors = check_postgres_settings(config);
  if (!errors.empty()) return fail(Errc::kInvalidConfig, errors.front().why);
  DOHLE_ASSIGN(CaptureFilter filter, CaptureFilter::of(config));
  const bool is_lossless =
      has_lossless_schemas(context, context.stored_offset(object({{"server", config.text("topic.prefix")}})));
  PropertyMap values = config.all();
  for (const auto& [key, value] : {std::pair("interval.handling.mode", "string"), std::pair("include.unknown.datatypes", "text")}) {
    if (is_lossless && values[key].empty()) values[key] = value;
  }
  return std::make_unique<PostgresSourceTask>(std::move(context), Config(settings(), std::move(values)),
                                              std::move(filter), is_lossless);
}

ConfigErrors check_postgres_offline(const Config& given) {
  return check_postgres_settings(with_current_names(settings(), given));
}

ConfigErrors check_source(const Config& given) {
  Config config = with_current_names(settings(), given);
  if (ConfigErrors errors = check_postgres_settings(config); !errors.empty()) return errors;
  const auto filter = CaptureFilter::of(config);
  auto database = Postgres::connect(database_of(config));
  if (!database) return {{"database.hostname", database.error().message}};
  config = with_publication_name(**database, config).value_or(config);
  const bool follows = word(config, "snapshot.mode") != "initial_only";
  if (follows) {
    if (const auto ready = check_replication(**database); !ready) return {{"database.user", ready.error().message}};
    const auto slot = read_slot(**database, config.text("slot.name"));
    if (!slot) return {{"slot.name", slot.error().message}};
    const auto settings_fit = check_server_settings(**database, !*slot);
    if (!settings_fit) return {{"database.hostname", settings_fit.error().message}};
  }
  const auto tables = list_tables(**database, config, *filter);
  if (!tables) return {{"database.dbname", tables.error().message}};
  const auto names = filter->tables().plain_names();
  for (const std::string& name : names) {
    const auto missed = misses_partitions(**database, config, *filter, name);
    if (!missed) return {{"table.include.list", missed.error().message}};
    if (*missed) {
      return {{"table.include.list",
               fmt::format("{} has partitions, and their changes come under their own names: name these as well, or "
                           "set publish.via.partition.root=true",
                           name)}};
    }
  }
  if (!tables->empty() || names.empty()) return {};
  if (names.front().contains('.')) return {};  // it may be created later
  return {{"table.include.list",
           fmt::format("the database has no table {}; tables are named schema.table", names.front())}};
}

}  // namespace
}  // namespace debezium

Plugin debezium_postgres_source() {
  return {.class_name = "io.debezium.connector.postgresql.PostgresConnector",
          .is_source = true,
          .keys = debezium::settings,
          .check = debezium::check_source,
          .check_offline = debezium::check_postgres_offline,
          .tasks = [](const Config& /*config*/, std::size_t /*most*/) { return std::size_t{1}; },
          .make_source = debezium::make_postgres_task,
          .takes_key = debezium::is_open_ended_key};
}

}  // namespace dohle::connect
