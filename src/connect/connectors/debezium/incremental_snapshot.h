// IncrementalSnapshot: reads tables in chunks while changes keep flowing, as signals ask.
//
// For each chunk: insert a watermark into the signal table, read the rows, and insert a second one. Until that arrives
// among the changes, every change removes its row from the chunk, because the change is at least as recent. Then the
// remaining rows are current, and are sent. With read.only=true or without a signal table, the first watermark is a
// wait until all sent changes are visible, and the second is the end of the log after the read.
//
// It also keeps the tables of a blocking snapshot, which the task reads itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <connect/connector.h>

#include "connectors/debezium/change_log.h"
#include "connectors/debezium/chunk_source.h"
#include "connectors/debezium/envelope.h"

namespace dohle::connect::debezium {

// Those that are not empty, with semicolons between them.
[[nodiscard]] std::string joined_warnings(std::initializer_list<std::string_view> warnings);

class IncrementalSnapshot {
 public:
  // Returns the "source" block for a row of the table.
  using SourceOf = std::function<Value(const TableLayout& table)>;
  // Continues from `offset`, which may be null. `envelope` must outlive this.
  IncrementalSnapshot(const Config& config, const Envelope& envelope, const Value& offset);

  // Acts on the signals among `records`, and inserts the rows of a chunk after its watermark. Uses `source` only to
  // list tables.
  [[nodiscard]] Result<> process(std::vector<SourceRecord>& records, ChunkSource& source, const ChangeLog& changes,
                                 const SourceOf& source_of, std::int64_t now_ms);
  // Acts on a signal of another channel. `data` is a JSON object.
  [[nodiscard]] Result<> on_signal(const std::string& type, const Value& data, ChunkSource& source);
  // Logs a signal that cannot be understood, and keeps it as a warning of the task.
  void ignore_signal(const std::string& why);
  // Reads the next chunk, unless one is under way. Blocks. Fails if a table cannot be read although the changes up to
  // the first attempt, with any schema change or stop-snapshot signal, have been processed.
  [[nodiscard]] Result<> advance(ChunkSource& source, ChangeLog& changes, runtime::Cancellation& interruption,
                                 std::int64_t now_ms);
  // Once the changes have reached this position, there is work even if no further change comes.
  [[nodiscard]] std::optional<LogPosition> awaited_position() const;
  // Waits briefly for ChangeLog::are_sent_changes_visible().
  [[nodiscard]] Result<bool> await_visibility(ChangeLog& changes, runtime::Cancellation& interruption);

  // A blocking snapshot begins when the changes up to its signal's arrival, or to the task's start, have been
  // processed. So a stop-snapshot signal can end one that fails. The filter of each table is a whole SELECT.
  [[nodiscard]] bool is_blocking_snapshot_due(const ChangeLog& changes) const;
  [[nodiscard]] const std::vector<ChunkQuery>& blocking_tables() const { return blocking_; }
  // As a signal would; an empty `select` reads all rows. It begins no earlier than after the next advance().
  void request_blocking_snapshot(const TableName& table, const std::string& select = "");
  void end_blocking_snapshot();
  // A snapshot ends without this table. The warning is saved, and stays until execute-snapshot or stop-snapshot.
  void note_missing_table(const TableName& table);

  // Adds the snapshot's backlog, progress and warning to those of the changes.
  [[nodiscard]] SourceHealth with_health(SourceHealth health) const;
  // Adds the progress to a connector's offset.
  void save(Value& offset) const;

 private:
  struct Window {
    std::string watermark = {};
    std::optional<LogPosition> end = {};  // instead of a watermark
    Chunk chunk = {};
    std::map<std::string, std::size_t> rows_by_identity = {};
    bool is_failed_read = false;
  };
  [[nodiscard]] Result<> on_table_signal(const std::string& type, const std::string& data, ChunkSource& source);
  [[nodiscard]] Result<> on_read_failure(const Error& error, ChunkSource& source);
  [[nodiscard]] Result<> on_execute(const Value& data, ChunkSource& source);
  void on_stop(const Value& data);
  void on_change(SourceRecord& record);
  void close_window(const SourceOf& source_of, std::int64_t now_ms, std::vector<SourceRecord>& out);
  [[nodiscard]] Result<Chunk> read_next(ChunkSource& source);
  void end_table();
  [[nodiscard]] Result<> write_watermark(ChunkSource& source, const std::string& id, std::string_view type) const;

  const Envelope& envelope_;
  TableName signal_table_;
  std::string signal_topic_;  // empty: there is no signal table
  bool accepts_table_signals_;
  bool is_read_only_;
  std::size_t max_rows_;
  std::size_t max_bytes_;
  bool deletes_watermarks_;
  std::deque<ChunkQuery> tables_;  // the first one is being read
  std::optional<Window> window_;
  std::vector<ChunkQuery> blocking_;
  std::optional<LogPosition> blocking_after_;
  std::string warning_;      // about the last signal
  std::string gap_warning_;  // about rows that a snapshot has not sent
  bool awaits_visibility_ = false;
  std::int64_t chunks_ = 0;
  bool is_paused_ = false;
  bool has_failed_once_ = false;
  std::uint32_t watermarks_ = 0;
};

}  // namespace dohle::connect::debezium
