// BinlogStream: the changes of one server from a position on, and how far they are behind that server. Blocks.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/result.h>
#include <connect/connector.h>

#include "connectors/debezium/change_log.h"
#include "connectors/mysql/binlog_reader.h"
#include "connectors/mysql/server_state.h"

namespace dohle::connect::debezium::mysql {

class BinlogStream final : public ChangeLog, public ServerLookups {
 public:
  // All of them must outlive the stream.
  struct Parts {
    const Config& config;
    const CaptureRules& rules;
    const Envelope& envelope;
    const ServerInfo& server;
    const GtidSources& sources;
    ServerConnection& queries;
    SchemaCatalog& catalog;
    runtime::Cancellation& canceller;
  };
  BinlogStream(const Parts& parts, BinlogReader reader, BinlogPosition from);

  // As BinlogReader::read().
  [[nodiscard]] Result<std::vector<SourceRecord>> read(runtime::Cancellation& interruption, const runtime::Clock& clock,
                                                       const std::optional<LogPosition>& until);
  [[nodiscard]] BinlogChanges& changes() { return changes_; }

  // Every few seconds, asks the server for the end of its binlog, and checks its replication and filters.
  [[nodiscard]] Result<> measure_if_due(const runtime::Clock& clock);
  [[nodiscard]] SourceHealth health(const runtime::Clock& clock) const;

  [[nodiscard]] Result<LogPosition> read_end() override;
  [[nodiscard]] LogPosition converted_up_to() const override { return changes_.converted_up_to(); }
  [[nodiscard]] Result<bool> are_sent_changes_visible() override;

  [[nodiscard]] Result<EventSource> read_from(const TransactionStart& start) override;
  [[nodiscard]] Result<std::optional<Statement>> current_definition(const TableName& table) override;
  [[nodiscard]] Result<ExactLabels> current_labels(const TableName& table, const ColumnDefinition& column) override;

 private:
  Parts parts_;
  BinlogReader reader_;
  BinlogChanges changes_;
  std::optional<runtime::MonotonicTime> measured_at_;
  LogPosition end_;
  ReplicationState replication_;
  std::optional<runtime::MonotonicTime> catalog_check_at_;
  std::string warning_;
  std::string missing_tables_;
};

}  // namespace dohle::connect::debezium::mysql
