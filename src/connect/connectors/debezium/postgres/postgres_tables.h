// PostgresTables: reads the rows of PostgreSQL's tables for snapshots, and runs the user's statements. Blocks.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <base/result.h>
#include <connect/connector.h>

#include "connectors/debezium/chunk_source.h"
#include "connectors/debezium/postgres/catalog.h"
#include "connectors/debezium/postgres/copy_connection.h"
#include "connectors/debezium/postgres/table_shape.h"

namespace dohle::connect::debezium {

class PostgresTables final : public ChunkSource {
 public:
  // All arguments must outlive this.
  PostgresTables(const Config& config, const CaptureFilter& filter, const RecordStyle& style, Postgres& catalog,
                 runtime::Cancellation& canceller)
      : config_(config), filter_(filter), style_(style), catalog_(catalog), canceller_(canceller) {}

  // A new connection for reading rows, which has run database.initial.statements.
  [[nodiscard]] Result<std::unique_ptr<CopyConnection>> connect();
  // The layout of rows with these columns. Reads the types again if one is unknown.
  [[nodiscard]] Result<std::shared_ptr<const TableShape>> shape_of(const CatalogTable& table,
                                                                   const std::vector<Relation::Column>& columns);
  // Starts to copy a table, or `select` if that is not empty. Only the columns that records need are selected, so the
  // user needs no privilege on the others. Null when the table is gone.
  [[nodiscard]] Result<std::shared_ptr<const TableShape>> start_copy(CopyConnection& connection, const TableId& id,
                                                                     const std::string& select);
  // Keeps the table as it is until the connection's transaction ends. TRUNCATE and a rewrite by ALTER TABLE hide its
  // rows from older snapshots: kClosed if that has happened already.
  [[nodiscard]] Result<> lock(CopyConnection& connection, const TableId& id) const;

  [[nodiscard]] Result<std::vector<TableName>> captured_tables() override;
  [[nodiscard]] Result<Chunk> read_chunk(const ChunkQuery& query) override;
  // `sql` may have several statements.
  [[nodiscard]] Result<> execute(const std::string& sql) override;
  [[nodiscard]] std::string quoted(const TableName& table) const override { return qualified_name(table); }

 private:
  [[nodiscard]] Result<std::shared_ptr<const TableShape>> shape_of_catalog(const CatalogTable& table);
  [[nodiscard]] Result<std::unique_ptr<CopyConnection>> connect_with(std::vector<std::string> statements);

  const Config& config_;
  const CaptureFilter& filter_;
  const RecordStyle& style_;
  Postgres& catalog_;
  runtime::Cancellation& canceller_;
  TypeCatalog types_;
  std::vector<TableId> listed_;
  std::unique_ptr<CopyConnection> queries_;  // these two are opened when first needed
  std::unique_ptr<CopyConnection> writes_;
};

}  // namespace dohle::connect::debezium
