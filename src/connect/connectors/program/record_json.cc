#include "connectors/program/record_json.h"

#include <fmt/format.h>

#include <connect/json_text.h>

#include "data/json_data.h"
#include "data/json_members.h"
#include "data/record_budget.h"

namespace dohle::connect {
namespace {

constexpr JsonDataOptions kOptions{.numeric_decimals = true};

Result<> append_part(std::string& to, std::string_view name, const SchemaAndValue& data, bool with_schema) {
  fmt::format_to(std::back_inserter(to), ",\"{}\":", name);
  DOHLE_TRY(append_data(to, data.schema.get(), data.value, kOptions));
  if (!with_schema || !data.schema) return {};
  fmt::format_to(std::back_inserter(to), ",\"{}_schema\":", name);
  return append_schema(to, *data.schema, kOptions);
}

Result<SchemaAndValue> read_part(const Value& json, const std::string& name) {
  const RecordBudget budget(0);
  SchemaAndValue out;
  DOHLE_ASSIGN(out.schema, read_schema(json_member(json, name + "_schema"), kOptions));
  auto value = read_data(out.schema.get(), json_member(json, name), kOptions);
  if (!value) return fail(value.error().code, fmt::format("{}: {}", name, value.error().message));
  DOHLE_TRY(RecordBudget::charge_expansion(out.schema.get(), *value));
  out.value = std::move(*value);
  return out;
}

Result<std::optional<std::int64_t>> read_number(const Value& json, std::string_view name, std::int64_t most) {
  const Value& value = json_member(json, name);
  if (value.is_null()) return std::nullopt;
  const auto* number = value.as<std::int64_t>();
  if (number == nullptr || *number < 0 || *number > most) {
    return fail(Errc::kMalformed, fmt::format("\"{}\" is not a non-negative integer", name));
  }
  return *number;
}

Result<> read_headers(const Value& json, SourceRecord& out) {
  const Value& headers = json_member(json, "headers");
  if (headers.is_null()) return {};
  const auto* map = headers.as<Value::Map>();
  if (map == nullptr) return fail(Errc::kMalformed, "\"headers\" is not an object");
  for (const auto& [name, value] : *map) {
    DOHLE_ASSIGN(Value plain, read_data(nullptr, value, kOptions));
    out.headers.push_back({to_text({{}, name}), {{}, std::move(plain)}});
  }
  return {};
}

}  // namespace

Result<> append_record(std::string& to, const SinkRecord& record, bool with_schemas) {
  to += "{\"topic\":";
  append_json_string(to, record.topic);
  fmt::format_to(std::back_inserter(to), ",\"partition\":{},\"offset\":{}", record.partition, record.offset);
  if (record.timestamp_ms >= 0) fmt::format_to(std::back_inserter(to), ",\"timestamp\":{}", record.timestamp_ms);
  DOHLE_TRY(append_part(to, "key", record.key, with_schemas));
  DOHLE_TRY(append_part(to, "value", record.value, with_schemas));
  if (!record.headers.empty()) {
    to += ",\"headers\":{";
    for (const Header& header : record.headers) {
      if (to.back() != '{') to += ',';
      append_json_string(to, header.name);
      to += ':';
      DOHLE_TRY(append_data(to, header.value.schema.get(), header.value.value, kOptions));
    }
    to += '}';
  }
  to += '}';
  return {};
}

Result<SourceRecord> read_record(const Value& json) {
  SourceRecord out{.topic = std::string(json.text_at("topic"))};
  if (out.topic.empty()) return fail(Errc::kMalformed, "a record has no \"topic\"");
  DOHLE_ASSIGN(out.key, read_part(json, "key"));
  DOHLE_ASSIGN(out.value, read_part(json, "value"));
  DOHLE_ASSIGN(out.timestamp_ms, read_number(json, "timestamp", INT64_MAX));
  DOHLE_ASSIGN(const auto partition, read_number(json, "partition", INT32_MAX));
  if (partition) out.topic_partition = static_cast<std::int32_t>(*partition);
  DOHLE_TRY(read_headers(json, out));
  DOHLE_ASSIGN(out.partition, read_data(nullptr, json_member(json, "source_partition"), kOptions));
  if (out.partition.is_null()) out.partition = Value::Map();
  DOHLE_ASSIGN(out.offset, read_data(nullptr, json_member(json, "source_offset"), kOptions));
  if (out.partition.as<Value::Map>() == nullptr || (!out.offset.is_null() && out.offset.as<Value::Map>() == nullptr)) {
    return fail(Errc::kMalformed, "\"source_partition\" and \"source_offset\" must be objects");
  }
  return out;
}

}  // namespace dohle::connect
