#include "connectors/debezium/heartbeats.h"

#include <chrono>

namespace dohle::connect::debezium {

Result<> Heartbeats::add_if_due(ChunkSource& database, const runtime::Clock& clock, std::vector<SourceRecord>& out) {
  const runtime::Duration interval = std::chrono::milliseconds(config_.number("heartbeat.interval.ms"));
  if (interval <= runtime::Duration(0) || clock.now() - last_ < interval) return {};
  last_ = clock.now();
  const std::string& query = config_.text("heartbeat.action.query");
  if (!query.empty()) DOHLE_TRY(database.execute(query));
  const RecordStyle& style = envelope_.style();
  static const SchemaRef kKey =
      versioned_struct("io.debezium.connector.common.ServerNameKey", {{"serverName", schema_of(Type::kString)}});
  static const SchemaRef kValue =
      versioned_struct("io.debezium.connector.common.Heartbeat", {{"ts_ms", schema_of(Type::kInt64)}});
  out.push_back(envelope_.bare(config_.text("topic.heartbeat.prefix") + style.delimiter + style.server));
  out.back().key = {kKey, Value::Struct{{style.server}}};
  out.back().value = {kValue, Value::Struct{{clock.wall_ms()}}};
  return {};
}

}  // namespace dohle::connect::debezium
