// The parts of records that only Debezium's connectors for MySQL and MariaDB have.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/debezium/envelope.h"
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
  // The arguments must outlive this.
  SchemaChangeRecords(const Config& config, const Envelope& envelope, const CaptureFilter& filter);

  // Appends a record, unless the settings leave it out.
  void add(const SchemaChange& change, const std::string& sql, const Origin& origin, std::string_view snapshot,
           std::int64_t now_ms, std::vector<SourceRecord>& out) const;

 private:
  [[nodiscard]] bool is_published(const SchemaChange& change) const;

  const Envelope& envelope_;
  const CaptureFilter& filter_;
  bool is_enabled_;
  bool only_captured_tables_;
  bool only_captured_databases_;
  SchemaRef key_schema_;
  SchemaRef value_schema_;
};

}  // namespace dohle::connect::debezium::mysql
