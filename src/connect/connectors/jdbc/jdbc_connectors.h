// Tables of PostgreSQL into topics, and topics into tables: Confluent's JDBC connectors, by their names and keys.
#pragma once

#include <memory>

#include <connect/connector.h>

namespace dohle::connect {

[[nodiscard]] Plugin jdbc_source();
[[nodiscard]] Plugin jdbc_sink();
[[nodiscard]] Plugin debezium_jdbc_sink();

// The setting insert.mode of both sinks. It has no default, because none is safe for every table.
[[nodiscard]] ConfigKey insert_mode_key();
// The settings for Oracle and SQL Server that both sinks have.
[[nodiscard]] ConfigKeys sink_vendor_keys();

struct SinkOptions;
// The task of jdbc_sink(), for a connector that translates its own settings and records.
[[nodiscard]] std::unique_ptr<SinkTask> make_jdbc_sink_task(const TaskContext& context, Config config,
                                                            SinkOptions options);

}  // namespace dohle::connect
