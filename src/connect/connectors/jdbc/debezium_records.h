// DebeziumRecords: turns Debezium's change events, and flat records, into records for the JDBC sink: the topic is the
// table, the key its primary key, and the value the row. No I/O.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <connect/connector.h>

#include "connectors/jdbc/debezium_columns.h"

namespace dohle::connect {

class DebeziumRecords {
 public:
  using PartitionCount = std::function<Result<std::size_t>(const std::string& topic)>;
  // From the settings of Debezium's JDBC sink. `partition_count` is called for a truncate event, and may block.
  DebeziumRecords(const Config& config, DebeziumColumn::Target target, PartitionCount partition_count = {});

  // Nothing for a record that the settings skip. kMalformed for one that cannot be written.
  [[nodiscard]] Result<std::optional<SinkRecord>> convert(const SinkRecord& record);

 private:
  // The chosen fields of one struct schema.
  struct Projection {
    SchemaRef original;
    std::string topic;
    bool is_key = false;
    std::vector<std::size_t> fields = {};  // their positions in the original
    std::vector<DebeziumColumn> columns = {};
    SchemaRef schema = {};
  };

  // Whether a change is written. kMalformed if neither that nor skipping it is known to be right.
  [[nodiscard]] Result<bool> applies(char operation, const SinkRecord& record) const;
  [[nodiscard]] Result<> check_truncation(const SinkRecord& record) const;
  [[nodiscard]] Result<std::optional<std::string>> table_of(const SinkRecord& record, bool is_event) const;
  [[nodiscard]] Result<SchemaAndValue> key_of(const SinkRecord& record, const SchemaRef& row_schema, const Value& row);
  [[nodiscard]] Result<SchemaAndValue> project(const SchemaRef& schema, const Value& value, const std::string& topic,
                                               bool is_key);
  [[nodiscard]] Result<const Projection*> projection_of(const SchemaRef& schema, const std::string& topic, bool is_key);
  [[nodiscard]] bool is_chosen(const std::string& topic, const std::string& field, bool is_key) const;

  DebeziumColumn::Target target_;
  std::string table_format_;
  std::string key_mode_;
  std::vector<std::string> key_fields_;
  std::vector<std::string> included_;  // "field" or "topic:field"
  std::vector<std::string> excluded_;
  std::optional<bool> deletes_;  // nothing: not set
  std::optional<bool> truncates_;
  bool replaces_rows_;  // insert.mode is upsert or update
  bool has_one_topic_;
  PartitionCount partition_count_;
  std::vector<Projection> projections_;
};

}  // namespace dohle::connect
