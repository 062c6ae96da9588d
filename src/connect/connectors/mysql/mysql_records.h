// The parts of records that only Debezium's connectors for MySQL and MariaDB have.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/mysql/captured_table.h"
#include "connectors/mysql/ddl/schema_catalog.h"

namespace dohle::connect::debezium::mysql {

// Where a change is in the binlog.
struct Origin {
  std::int64_t time_us = 0;
  std::int64_t server_id = 0;
  std::string gtid = {};
  std::string file = {};
  std::int64_t pos = 0;
  std::int64_t row = 0;
  std::optional<std::int64_t> thread = {};
  std::string query = {};  // with include.query
};

// `table` is empty for a change of a database.
[[nodiscard]] Value mysql_source_block(const RecordStyle& style, const Origin& origin, std::string_view database,
                                       std::string_view table, std::string_view snapshot);

// The records of include.schema.changes, in the topic that is named topic.prefix.
class SchemaChangeRecords {
 public:
  // `rules` must outlive this.
  explicit SchemaChangeRecords(const CaptureRules& rules);

  // Appends a record, unless the settings leave it out.
  void add(const SchemaChange& change, const std::string& sql, const Origin& origin, std::string_view snapshot,
           std::int64_t now_ms, std::vector<SourceRecord>& out) const;

 private:
  const CaptureRules& rules_;
  SchemaRef key_schema_;
  SchemaRef value_schema_;
};

}  // namespace dohle::connect::debezium::mysql
