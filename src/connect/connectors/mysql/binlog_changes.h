// BinlogChanges: turns the events of a binlog into records, follows schema changes, and knows where to resume. No I/O.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/result.h>
#include <connect/connector.h>

#include "connectors/debezium/change_log.h"
#include "connectors/debezium/name_patterns.h"
#include "connectors/mysql/binlog/binlog_event.h"
#include "connectors/mysql/binlog/binlog_position.h"
#include "connectors/mysql/binlog/transaction_payload.h"
#include "connectors/mysql/binlog/transaction_scan.h"
#include "connectors/mysql/captured_table.h"
#include "connectors/mysql/ddl/schema_catalog.h"
#include "connectors/mysql/mysql_records.h"
#include "connectors/mysql/resume_position.h"

namespace dohle::connect::debezium::mysql {

// What BinlogChanges asks the server for, besides the events that it is given. The calls may block.
class ServerLookups {
 public:
  virtual ~ServerLookups() = default;
  // A second read of the binlog, which ends where the binlog does.
  [[nodiscard]] virtual Result<EventSource> read_from(const TransactionStart& start) = 0;
  // The statement that defines the table as it is now; nothing if it is gone or hidden from the user.
  [[nodiscard]] virtual Result<std::optional<Statement>> current_definition(const TableName& table) = 0;
  // Those of the column's lossy labels that the server reveals now.
  [[nodiscard]] virtual Result<ExactLabels> current_labels(const TableName& table, const ColumnDefinition& column) = 0;
};

// Only rows that took effect become records. The events of a transaction are held from its first captured table until
// its end is known, and those of a prepared XA transaction until it commits. What exceeds the memory for that, or was
// held before a restart, is read a second time.
class BinlogChanges {
 public:
  // The references must outlive this. `catalog` has the tables as they are at `from`.
  BinlogChanges(const CaptureRules& rules, ServerInfo server, SchemaCatalog& catalog, ServerLookups& lookups,
                BinlogPosition from);

  // Takes the next event that the server has sent. Returns the bytes that it has converted, or at least read.
  [[nodiscard]] Result<std::size_t> take(std::string_view bytes, std::int64_t now_ms, std::vector<SourceRecord>& out);
  // Whether events that were held or compressed are left. Until they are taken, the bytes of the last event must stay
  // valid and take() must not be called.
  [[nodiscard]] bool has_pending() const { return payload_ || committed_xa_ || (!is_holding_ && !held_.empty()); }
  [[nodiscard]] Result<std::size_t> take_pending(std::int64_t now_ms, std::vector<SourceRecord>& out);

  // Where the server's binlog has recently ended. The events before it are read with a delay.
  void set_backlog_end(LogPosition end) { backlog_end_ = std::move(end); }

  // For a table whose rows a snapshot sends.
  void note_sent(const TableName& name);
  // Names a table that has sent records and is now missing. Empty if there is none, or if the settings accept it.
  [[nodiscard]] std::string describe_stale_copy() const;

  // After the records so far.
  [[nodiscard]] const BinlogPosition& position() const { return resumed_ ? *resumed_ : position_; }
  [[nodiscard]] bool is_in_transaction() const { return is_in_group_; }
  // In this server's binlog, every transaction before this has been converted. Empty until the server has sent a file.
  [[nodiscard]] LogPosition converted_up_to() const;
  // Changes with every event that is read or converted.
  [[nodiscard]] std::string progress() const;
  // The start of the last transaction with records, and the GTIDs of all that this has read.
  [[nodiscard]] const LogPosition& last_sent() const { return last_sent_; }
  [[nodiscard]] const GtidSet& read_gtids() const { return read_gtids_; }
  // Returns the new records for the schema history. They must be stored before position() is.
  [[nodiscard]] std::vector<std::string> take_history() { return std::exchange(history_, {}); }

 private:
  static constexpr std::string_view kProcessingMode = "event.processing.failure.handling.mode";
  static constexpr std::string_view kSchemaMode = "inconsistent.schema.handling.mode";

  struct Step {
    const BinlogEvent& event;
    std::int64_t now_ms;
    std::vector<SourceRecord>& out;
  };
  struct MappedTable {
    std::shared_ptr<const CapturedTable> table = {};  // null: its rows are skipped
    std::vector<BinlogColumn> columns = {};
    TableName name = {};
    bool is_parent = false;  // of a foreign key with an action that the binlog lacks
  };
  struct KnownTable {
    bool is_captured = false;
    std::shared_ptr<const CapturedTable> table = {};
    bool is_unconfirmed = false;  // a statement has changed it, and the server's catalog has not been asked since
    // The definition and the column types for which the catalog was last asked.
    std::pair<std::shared_ptr<const TableDefinition>, std::string> looked_up = {};
    std::optional<std::uint64_t> confirmed_id = {};  // of the table map for which it was last asked
    std::int64_t labels_due_ms = 0;
  };
  // The table maps, rows and their statements of a prepared XA transaction, without rows that were rolled back.
  struct PreparedEvents {
    std::deque<HeldEvent> events = {};
    std::string first_query = {};
    std::size_t memory = 0;
  };
  // An XA transaction whose rows are being sent: from memory, or else read again.
  struct CommittedXa {
    std::string xid;
    std::deque<HeldEvent> events = {};
    std::optional<EventsFrom> again = {};
    TransactionScan whole = {};  // of `again`
    TransactionScan so_far = {};
    std::int64_t rows_events = 0;
  };

  void on_heartbeat(const BinlogEvent& event);
  [[nodiscard]] Result<> hold(const BinlogEvent& event);
  [[nodiscard]] Result<std::size_t> process(const Step& step);
  void track_position(const BinlogEvent& event);
  [[nodiscard]] Result<std::size_t> apply(const Step& step);
  void count_event();
  [[nodiscard]] std::unexpected<Error> located(const Error& error) const;
  [[nodiscard]] Result<> dispatch(const Step& step);
  [[nodiscard]] Result<> on_rotate(const Step& step);
  [[nodiscard]] Result<> on_gtid(const Step& step);
  [[nodiscard]] Result<> on_query(const Step& step);
  void on_previous_gtids(const BinlogEvent& event);
  [[nodiscard]] Result<> on_statement(const Step& step, const QueryEvent& query);
  [[nodiscard]] Statement statement_of(const QueryEvent& query) const;
  void record_history(const Step& step, const Statement& statement);
  [[nodiscard]] Result<> check_indirect_write(const Statement& statement) const;
  [[nodiscard]] Result<> on_schema_change(const Step& step, const SchemaChange& change, const std::string& sql);
  [[nodiscard]] Result<> on_table_map(const Step& step);
  [[nodiscard]] Result<> on_rows(const Step& step);
  [[nodiscard]] Result<> add_row(const Step& step, const RowsEvent& rows, const MappedTable& mapped, ByteCursor& in);
  void begin_group();
  void begin_transaction(const Step& step);
  void end_group(const Step& step);

  void track_replicated_gtids(const Gtid& gtid);
  [[nodiscard]] TransactionStart transaction_start() const;
  [[nodiscard]] Result<EventsFrom> read_again(const TransactionStart& start);

  // In binlog_changes_xa.cc.
  void keep_until_commit(const BinlogEvent& event);
  [[nodiscard]] Result<> on_xa_prepare();
  [[nodiscard]] Result<> on_xa_commit(const Step& step, const std::string& xid);
  [[nodiscard]] Result<> on_xa_rollback(const std::string& xid);
  [[nodiscard]] Result<std::size_t> take_committed_xa(CommittedXa& xa, std::int64_t now_ms,
                                                      std::vector<SourceRecord>& out);
  [[nodiscard]] static Result<std::optional<BinlogEvent>> next_read_again(CommittedXa& xa, EventsFrom& events);
  void forget_xa(const std::string& xid);

  // In binlog_changes_unlogged.cc.
  // Whether the table is captured, and is not a helper table of an online schema change.
  [[nodiscard]] bool is_copied(const TableName& name) const;
  [[nodiscard]] bool has_sent(const TableName& name) const;
  // Before the catalog has the statement.
  [[nodiscard]] Result<> check_moved_rows(const Statement& statement) const;
  [[nodiscard]] bool may_cascade(const TableName& parent, bool on_delete) const;
  [[nodiscard]] Result<> check_cascades(const RowsEvent& rows, const MappedTable& parent) const;

  // In binlog_changes_tables.cc.
  [[nodiscard]] KnownTable& known_table(const TableName& name);
  [[nodiscard]] bool is_captured(const TableName& name);
  // Null for a table that is not captured.
  [[nodiscard]] Result<std::shared_ptr<const CapturedTable>> captured(const TableName& name);
  [[nodiscard]] Result<std::shared_ptr<const CapturedTable>> fitting(const TableName& name,
                                                                     const std::vector<BinlogColumn>& columns);
  [[nodiscard]] Result<> confirm_definition(const Step& step, const TableMapEvent& map,
                                            const std::vector<BinlogColumn>& columns);
  // Limits the rate of catalog queries for new table ids, which a server with a full table cache assigns all the time.
  [[nodiscard]] bool take_lookup_allowance(std::int64_t now_ms);
  [[nodiscard]] Result<> resolve_labels(const Step& step, const RowsEvent& rows, ByteCursor in, MappedTable& mapped);
  // Whether a statement after this transaction has all of these names, as far as `max_bytes` of the binlog tell.
  // With `map`, a later table map that gives its table another id also counts.
  [[nodiscard]] Result<bool> may_be_altered_later(const std::vector<std::string>& names, std::size_t max_bytes,
                                                  const TableMapEvent* map = nullptr);
  void adopt(const Step& step, const Statement& statement);

  [[nodiscard]] ChangeContext context(const Step& step, const TableLayout& table);
  // Whether the current event was sent before the task started.
  [[nodiscard]] bool is_replayed() const { return resumed_ && is_in_transaction_ && position_.event < resumed_->event; }
  // Fails with `why`, unless the setting says to warn or to skip.
  [[nodiscard]] Result<> handle_failure(std::string_view setting, const std::string& why) const;

  const CaptureRules& rules_;
  ServerInfo server_;
  SchemaCatalog& catalog_;
  ServerLookups& lookups_;
  SchemaChangeRecords schema_records_;
  bool includes_query_;
  bool checks_cascades_;
  NamePatterns ignored_statements_;
  NameFilter sources_;  // whose rows are sent
  std::size_t max_held_bytes_;

  BinlogPosition position_;                // it always has sent_tables
  std::optional<BinlogPosition> resumed_;  // within a transaction, until the binlog has passed it
  Origin origin_;
  std::int64_t end_pos_ = 0;     // of the current event
  std::int64_t skip_until_ = 0;  // events that end up to here were read before
  bool has_checksums_ = false;
  bool is_located_ = false;  // the position's file is one of this server
  std::int64_t heartbeat_pos_ = 0;
  std::uint64_t steps_ = 0;
  LogPosition last_sent_;
  LogPosition backlog_end_;
  GtidSet read_gtids_;
  std::size_t converted_bytes_ = 0;
  std::optional<TransactionPayload> payload_;
  std::vector<std::string> history_;
  std::string history_id_;  // of the last record; the position gets it at the end of the group
  std::map<TableName, KnownTable> known_tables_;
  std::int64_t next_lookup_ms_ = 0;

  // A group is a transaction or a single statement, with its GTID.
  bool is_in_group_ = false;
  bool is_in_transaction_ = false;
  GtidEvent group_;
  std::map<std::uint64_t, MappedTable> mapped_tables_;
  bool is_source_excluded_ = false;
  TransactionScan scan_;
  bool is_holding_ = false;
  std::deque<HeldEvent> held_;
  std::size_t held_bytes_ = 0;
  std::int64_t rows_events_ = 0;
  std::int64_t captured_rows_events_ = 0;  // that were not rolled back

  std::string xid_;  // after XA END
  PreparedEvents preparing_;
  std::map<std::string, PreparedEvents> prepared_;
  std::size_t prepared_bytes_ = 0;
  std::optional<CommittedXa> committed_xa_;
};

}  // namespace dohle::connect::debezium::mysql
