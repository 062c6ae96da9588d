// BinlogStream: the changes of one server from a position on, and how far they are behind that server. Blocks.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/result.h>
#include <connect/connector.h>

#include "connectors/debezium/change_log.h"
#include "connectors/mysql/server_session.h"

namespace dohle::connect::debezium::mysql {

class BinlogStream final : public ChangeLog {
 public:
  // `session` must outlive the stream. `binlog` has requested the events after `from`.
  BinlogStream(ServerSession& session, std::unique_ptr<ServerConnection> binlog, BinlogPosition from);

  // Converts events until a batch is full, the server has no more, or poll.interval.ms is over. The records before an
  // event that fails are returned first, and the error by the next call. Does not wait beyond `until_position`.
  [[nodiscard]] Result<std::vector<SourceRecord>> read(runtime::Cancellation& interruption, const runtime::Clock& clock,
                                                       const std::optional<LogPosition>& until_position);
  [[nodiscard]] BinlogChanges& changes() { return changes_; }

  // Every few seconds, asks the server for the end of its binlog, and checks its replication and filters.
  [[nodiscard]] Result<> measure_if_due(const runtime::Clock& clock);
  [[nodiscard]] SourceHealth health(const runtime::Clock& clock) const;

  [[nodiscard]] Result<LogPosition> read_end() override;
  [[nodiscard]] LogPosition converted_up_to() const override { return changes_.converted_up_to(); }
  [[nodiscard]] Result<bool> are_sent_changes_visible() override;

 private:
  [[nodiscard]] Result<std::size_t> pass_event(std::int64_t now_ms, std::vector<SourceRecord>& out);

  ServerSession& session_;
  std::unique_ptr<ServerConnection> binlog_;
  std::optional<Error> error_;
  BinlogChanges changes_;
  std::optional<runtime::MonotonicTime> measured_at_;
  LogPosition end_;
  ReplicationState replication_;
  std::optional<runtime::MonotonicTime> catalog_check_at_;
  std::string warning_;
  std::string missing_tables_;
  std::string stale_copy_;
};

}  // namespace dohle::connect::debezium::mysql
