// BinlogChanges: turns the events of a binlog into records, follows schema changes, and knows where to resume. No I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <connect/connector.h>

#include "connectors/debezium/name_patterns.h"
#include "connectors/mysql/binlog/binlog_event.h"
#include "connectors/mysql/binlog/binlog_position.h"
#include "connectors/mysql/binlog/transaction_payload.h"
#include "connectors/mysql/captured_table.h"
#include "connectors/mysql/ddl/schema_catalog.h"
#include "connectors/mysql/mysql_records.h"

namespace dohle::connect::debezium::mysql {

struct ServerInfo {
  bool is_mariadb = false;
  bool folds_case = false;  // lower_case_table_names
  bool has_gtids = false;
  std::map<std::uint16_t, std::string> charsets = {};  // by the id of a collation
};

class BinlogChanges {
 public:
  // The references must outlive this. `catalog` has the tables as they are at `from`.
  BinlogChanges(const Config& config, const CaptureRules& rules, const Envelope& envelope, ServerInfo server,
                SchemaCatalog& catalog, BinlogPosition from);

  // Takes the next event that the server has sent. Returns the bytes that it has converted, or at least read.
  [[nodiscard]] Result<std::size_t> take(std::string_view bytes, std::int64_t now_ms, std::vector<SourceRecord>& out);
  // Whether the last event was a compressed transaction with events left. Until they are taken, its bytes must stay
  // valid and take() must not be called.
  [[nodiscard]] bool has_pending() const { return payload_.has_value(); }
  [[nodiscard]] Result<std::size_t> take_pending(std::int64_t now_ms, std::vector<SourceRecord>& out);

  // After the records so far.
  [[nodiscard]] const BinlogPosition& position() const { return resumed_ ? *resumed_ : position_; }
  [[nodiscard]] bool is_in_transaction() const { return is_in_group_; }
  // Returns the new records for the schema history. They must be stored before position() is.
  [[nodiscard]] std::vector<std::string> take_history();

 private:
  struct Step {
    const BinlogEvent& event;
    std::int64_t now_ms;
    std::vector<SourceRecord>& out;
  };
  struct MappedTable {
    std::shared_ptr<const CapturedTable> table = {};  // null: its rows are skipped
    std::vector<BinlogColumn> columns = {};
  };
  struct KnownTable {
    bool is_captured = false;
    std::shared_ptr<const CapturedTable> table = {};
  };

  void track_position(const BinlogEvent& event);
  [[nodiscard]] Result<std::size_t> apply(const Step& step);
  [[nodiscard]] Result<> dispatch(const Step& step);
  [[nodiscard]] Result<> on_rotate(const Step& step);
  [[nodiscard]] Result<> on_gtid(const Step& step);
  [[nodiscard]] Result<> on_query(const Step& step);
  [[nodiscard]] Result<> on_rollback(const std::string& sql);
  [[nodiscard]] Result<> on_xa_commit(const std::string& xid);
  [[nodiscard]] Result<> on_statement(const Step& step, const QueryEvent& query);
  [[nodiscard]] Result<> check_indirect_write(const Statement& statement) const;
  [[nodiscard]] Result<> on_schema_change(const Step& step, const SchemaChange& change, const std::string& sql);
  [[nodiscard]] Result<> on_table_map(const Step& step);
  [[nodiscard]] Result<> on_rows(const Step& step);
  [[nodiscard]] Result<> add_row(const Step& step, const RowsEvent& rows, const MappedTable& mapped, ByteCursor& in);
  [[nodiscard]] Result<> on_commit(const Step& step);
  void begin_group();
  void begin_transaction(const Step& step);
  void end_group(const Step& step);

  // Null for a table that is not captured.
  [[nodiscard]] Result<std::shared_ptr<const CapturedTable>> captured(const TableName& name);
  [[nodiscard]] ChangeContext context(const Step& step, const TableLayout& table);
  // Whether the current event was sent before the task started.
  [[nodiscard]] bool is_replayed() const { return resumed_ && is_in_transaction_ && position_.event < resumed_->event; }
  // Fails with `why`, unless the setting says to warn or to skip.
  [[nodiscard]] Result<> handle_failure(std::string_view setting, const std::string& why) const;

  const Config& config_;
  const CaptureRules& rules_;
  const Envelope& envelope_;
  ServerInfo server_;
  SchemaCatalog& catalog_;
  SchemaChangeRecords schema_records_;
  bool includes_query_;
  NamePatterns ignored_statements_;

  BinlogPosition position_;
  std::optional<BinlogPosition> resumed_;  // within a transaction, until the binlog has passed it
  Origin origin_;
  std::int64_t end_pos_ = 0;     // of the current event
  std::int64_t skip_until_ = 0;  // events that end up to here were read before
  bool has_checksums_ = false;
  std::size_t converted_bytes_ = 0;
  std::optional<TransactionPayload> payload_;
  std::vector<std::string> history_;
  std::map<TableName, KnownTable> known_tables_;

  // A group is a transaction or a single statement, with its GTID.
  bool is_in_group_ = false;
  bool is_in_transaction_ = false;
  GtidEvent group_;
  std::map<std::uint64_t, MappedTable> mapped_tables_;
  std::int64_t rows_events_ = 0;                    // of captured tables in this transaction
  std::map<std::string, std::int64_t> savepoints_;  // with rows_events_ at each
  std::string xid_;                                 // after XA END
};

}  // namespace dohle::connect::debezium::mysql
