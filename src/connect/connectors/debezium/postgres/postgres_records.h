// The parts of records that only Debezium's connector for PostgreSQL has.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/debezium/envelope.h"
#include "connectors/debezium/postgres/pgoutput.h"
#include "connectors/debezium/postgres/position.h"

namespace dohle::connect::debezium {

[[nodiscard]] RecordStyle postgres_style(const Config& config);
[[nodiscard]] Value postgres_source_block(const RecordStyle& style, const Position& position, const std::string& schema,
                                          const std::string& table, std::string_view snapshot);
// For a call of pg_logical_emit_message().
[[nodiscard]] SourceRecord message_record(const Envelope& envelope, const Position& position, const Message& message,
                                          Value transaction, std::int64_t now_ms);

// Calls `visit` for the change events among `records`, with the table as "schema.table". Omits an event that repeats
// the previous call.
void visit_changed_tables(const std::vector<SourceRecord>& records,
                          const std::function<void(const std::string& table, bool is_truncation)>& visit);

}  // namespace dohle::connect::debezium
