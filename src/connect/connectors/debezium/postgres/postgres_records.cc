#include "connectors/debezium/postgres/postgres_records.h"

#include <optional>
#include <utility>

#include <fmt/format.h>

namespace dohle::connect::debezium {
namespace {

Value number_or_null(const std::optional<std::int64_t>& number) { return number ? Value(*number) : Value(); }

std::string sequence(const Position& position) {
  const auto quoted = [](const std::optional<std::int64_t>& lsn) {
    return lsn ? fmt::format("\"{}\"", *lsn) : std::string("null");
  };
  return fmt::format("[{},{}]", quoted(position.committed), quoted(position.lsn));
}

SchemaRef message_value_schema(const SchemaRef& source, Type content) {
  return versioned_struct("io.debezium.connector.postgresql.MessageValue",
                          {{"op", schema_of(Type::kString)},
                           {"ts_ms", schema_of(Type::kInt64, true)},
                           {"source", source},
                           {"transaction", transaction_block_schema()},
                           {"message", versioned_struct("io.debezium.connector.postgresql.Message",
                                                        {{"prefix", schema_of(Type::kString, true)},
                                                         {"content", schema_of(content, true)}})}});
}

}  // namespace

RecordStyle postgres_style(const Config& config) {
  const auto text = schema_of(Type::kString);
  const auto number = schema_of(Type::kInt64, true);
  return RecordStyle::of(config, "postgresql",
                         {{"schema", text}, {"table", text}, {"txId", number}, {"lsn", number}, {"xmin", number}});
}

Value postgres_source_block(const RecordStyle& style, const Position& position, const std::string& schema,
                            const std::string& table, std::string_view snapshot) {
  Value::Struct out = source_block(style, position.time_us.value_or(0), snapshot, style.database, sequence(position));
  out.fields.emplace_back(schema);
  out.fields.emplace_back(table);
  out.fields.push_back(number_or_null(position.transaction));
  out.fields.push_back(number_or_null(position.lsn));
  out.fields.emplace_back();
  return out;
}

SourceRecord message_record(const Envelope& envelope, const Position& position, const Message& message,
                            Value transaction, std::int64_t now_ms) {
  const RecordStyle& style = envelope.style();
  static const SchemaRef kKey =
      versioned_struct("io.debezium.connector.postgresql.MessageKey", {{"prefix", schema_of(Type::kString, true)}});
  // The source schema is the same for every PostgreSQL connector.
  static const SchemaRef kWithBytes = message_value_schema(style.source_schema, Type::kBytes);
  static const SchemaRef kWithText = message_value_schema(style.source_schema, Type::kString);
  SourceRecord out = envelope.bare(topic_name(style.server + style.delimiter + "message"));
  out.key = {kKey, Value::Struct{{message.prefix}}};
  Value content = binary_value(std::string(message.content), style.modes.binary);
  out.value = {style.modes.binary == ValueModes::Binary::kBytes ? kWithBytes : kWithText,
               Value::Struct{{"m", now_ms, postgres_source_block(style, position, "", "", "false"),
                              std::move(transaction), Value::Struct{{message.prefix, std::move(content)}}}}};
  return out;
}

void visit_changed_tables(const std::vector<SourceRecord>& records,
                          const std::function<void(const std::string& table, bool is_truncation)>& visit) {
  constexpr std::size_t kSourceIndex = 2;
  constexpr std::size_t kOperationIndex = 4;
  constexpr std::size_t kSchemaIndex = 9;  // in the source block, before the table
  const Value::Struct* previous = nullptr;
  for (const SourceRecord& record : records) {
    const auto* event = record.value.value.as<Value::Struct>();
    if (event == nullptr || event->fields.size() <= kOperationIndex) continue;
    const auto* operation = event->fields[kOperationIndex].as<std::string>();
    const auto* source = event->fields[kSourceIndex].as<Value::Struct>();
    if (operation == nullptr || source == nullptr) continue;
    const Value& schema = source->fields[kSchemaIndex];
    const Value& table = source->fields[kSchemaIndex + 1];
    const bool is_truncation = *operation == "t";
    const bool is_same =
        previous != nullptr && previous->fields[kSchemaIndex] == schema && previous->fields[kSchemaIndex + 1] == table;
    if (is_truncation || !is_same) visit(*schema.as<std::string>() + "." + *table.as<std::string>(), is_truncation);
    previous = is_truncation ? nullptr : source;
  }
}

}  // namespace dohle::connect::debezium
