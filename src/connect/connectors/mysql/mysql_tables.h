// MysqlTables: reads chunks of MySQL's tables for incremental snapshots, and runs the user's statements. Blocks.
#pragma once

#include <string>
#include <vector>

#include "connectors/debezium/chunk_source.h"
#include "connectors/mysql/ddl/schema_catalog.h"
#include "connectors/mysql/server_connection.h"

namespace dohle::connect::debezium::mysql {

class MysqlTables final : public ChunkSource {
 public:
  // The arguments must outlive this. Chunks have the columns that `catalog` has at the time.
  MysqlTables(ServerConnection& server, const CaptureRules& rules, const SchemaCatalog& catalog)
      : server_(server), rules_(rules), catalog_(catalog) {}

  [[nodiscard]] Result<std::vector<TableName>> captured_tables() override;
  [[nodiscard]] Result<Chunk> read_chunk(const ChunkQuery& query) override;
  // `sql` may have several statements.
  [[nodiscard]] Result<> execute(const std::string& sql) override;
  [[nodiscard]] std::string quoted(const TableName& table) const override;

 private:
  ServerConnection& server_;
  const CaptureRules& rules_;
  const SchemaCatalog& catalog_;
};

}  // namespace dohle::connect::debezium::mysql
