// Debezium's outbox EventRouter: turns each row that is inserted into an outbox table into the event that it describes.
#include <algorithm>
#include <memory>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>

#include <base/java_regex.h>
#include <base/log.h>
#include <base/trim.h>

#include "connectors/debezium/name_patterns.h"
#include "connectors/debezium/transforms/debezium_transforms.h"
#include "connectors/debezium/transforms/outbox_payload.h"
#include "transforms/fields.h"

namespace dohle::connect {
namespace {

const ConfigKeys& outbox_keys() {
  using enum KeyType;
  static const ConfigKeys kKeys{
      {.name = "table.field.event.id", .otherwise = "id", .about = "The column for the header \"id\"."},
      {.name = "table.field.event.key", .otherwise = "aggregateid", .about = "The column for the key."},
      {.name = "table.field.event.payload", .otherwise = "payload", .about = "The column for the value."},
      {.name = "table.field.event.timestamp", .otherwise = "", .about = "The column for the timestamp."},
      {.name = "table.field.event.schema.version", .otherwise = "", .about = "The column for the schema's version."},
      {.name = "table.fields.additional.placement",
       .type = kList,
       .otherwise = "",
       .about = "More columns, as column:header, column:envelope or column:partition, with an optional :alias."},
      {.name = "table.fields.additional.error.on.missing",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether a record fails when it lacks one of these columns."},
      {.name = "table.expand.json.payload",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether a JSON payload becomes a struct."},
      {.name = "table.json.payload.null.behavior",
       .otherwise = "ignore",
       .about = "Whether nulls in that JSON are left out or become optional bytes.",
       .allowed = {"ignore", "optional_bytes"}},
      {.name = "table.op.invalid.behavior",
       .otherwise = "warn",
       .about = "Whether an update of the outbox table is logged and dropped, or fails.",
       .allowed = {"warn", "error", "fatal"}},
      debezium::name_adjustment_key("field.name.adjustment.mode",
                                    "Whether field names of an expanded payload are made valid for Avro."),
      {.name = "route.by.field", .otherwise = "aggregatetype", .about = "The column that chooses the topic."},
      {.name = "route.topic.regex", .otherwise = "(?<routedByValue>.*)", .about = "Matches that column's value."},
      {.name = "route.topic.replacement", .otherwise = "outbox.event.${routedByValue}", .about = "The topic."},
      {.name = "route.tombstone.on.empty.payload",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether an empty or null payload gives a tombstone."},
      {.name = "table.field.event.payload.id", .otherwise = "", .about = "Debezium 1.x: table.field.event.key."},
      {.name = "debezium.op.invalid.behavior",
       .otherwise = "",
       .about = "Debezium 1.x: table.op.invalid.behavior.",
       .allowed = {"", "warn", "error", "fatal"}},
  };
  return kKeys;
}

struct OutboxField {
  std::string column;
  std::string place;  // header, envelope or partition
  std::string alias;
};

// A null column has its default, as in Java's Struct.get().
Result<SchemaAndValue> outbox_column(const SchemaAndValue& row, const std::string& name) {
  auto column = find(row, name);
  if (!column) return fail(Errc::kMalformed, fmt::format("the outbox table has no column {}", name));
  if (column->value.is_null() && column->schema) column->value = column->schema->default_value;
  return std::move(*column);
}

Result<std::optional<std::int32_t>> outbox_integer(const SchemaAndValue& row, const std::string& name) {
  DOHLE_ASSIGN(const SchemaAndValue column, outbox_column(row, name));
  if (column.value.is_null()) return std::nullopt;
  const auto* number = column.value.as<std::int64_t>();
  if (number != nullptr && std::in_range<std::int32_t>(*number)) return static_cast<std::int32_t>(*number);
  return fail(Errc::kMalformed, fmt::format("outbox column {} is not a 32-bit integer", name));
}

class OutboxEventRouter final : public Transform {
 public:
  OutboxEventRouter(Config config, JavaRegex topics, std::vector<OutboxField> fields)
      : config_(std::move(config)), topics_(std::move(topics)), fields_(std::move(fields)) {}

  Result<std::optional<Record>> apply(Record record) override {
    if (record.value.value.is_null()) return std::nullopt;
    if (!record.value.schema || !record.value.schema->name.value_or("").ends_with(".Envelope")) return record;
    const SchemaAndValue change = std::move(record.value);
    const Value operation = find(change, "op").value_or(SchemaAndValue()).value;
    if (operation == Value("u")) return on_update(record);
    const SchemaAndValue row = find(change, "after").value_or(SchemaAndValue());
    if (row.value.is_null()) return std::nullopt;  // a delete or a truncation
    DOHLE_ASSIGN(const SchemaAndValue route, outbox_column(row, config_.text("route.by.field")));
    const auto* routed_by = route.value.as<std::string>();
    if (routed_by == nullptr) {
      return fail(Errc::kMalformed,
                  fmt::format("outbox column {} is null or not text", config_.text("route.by.field")));
    }
    DOHLE_ASSIGN(const auto topic, topics_.replace_if_matches(*routed_by, config_.text("route.topic.replacement")));
    record.topic = topic.value_or(*routed_by);
    DOHLE_ASSIGN(record.key, outbox_column(row, setting("table.field.event.key", "table.field.event.payload.id")));
    DOHLE_ASSIGN(record.timestamp_ms, timestamp_of(change, row));
    DOHLE_ASSIGN(SchemaAndValue id, outbox_column(row, config_.text("table.field.event.id")));
    record.headers.push_back({"id", std::move(id)});
    record.partition.reset();
    DOHLE_TRY(fill(record, row, *routed_by));
    return record;
  }

 private:
  [[nodiscard]] const std::string& setting(std::string_view key, std::string_view old_key) const {
    return config_.text(config_.text(old_key).empty() ? key : old_key);
  }

  [[nodiscard]] Result<std::optional<Record>> on_update(const Record& record) const {
    const std::string why = fmt::format("a row of the outbox table behind {} was updated", record.topic);
    const std::string& behavior = setting("table.op.invalid.behavior", "debezium.op.invalid.behavior");
    if (behavior == "fatal") return fail(Errc::kMalformed, why);
    if (behavior == "error") {
      log::error("connect", "Dropping a record: {}", why);
    } else {
      log::warn("connect", "Dropping a record: {}", why);
    }
    return std::nullopt;
  }

  [[nodiscard]] Result<std::optional<std::int64_t>> timestamp_of(const SchemaAndValue& change,
                                                                 const SchemaAndValue& row) const {
    if (const std::string& name = config_.text("table.field.event.timestamp"); !name.empty()) {
      DOHLE_ASSIGN(const SchemaAndValue column, outbox_column(row, name));
      if (const auto* time = column.value.as<std::int64_t>()) {
        if (column.schema->is("io.debezium.time.Timestamp") || column.schema->is(kTimestamp)) return *time;
        if (column.schema->is("io.debezium.time.MicroTimestamp")) return *time / 1000;
        if (column.schema->is("io.debezium.time.NanoTimestamp")) return *time / 1'000'000;
      }
      if (!column.value.is_null()) {
        return fail(Errc::kMalformed, fmt::format("outbox column {} is not a timestamp without a time zone", name));
      }
    }
    const Value captured = find(change, "ts_ms").value_or(SchemaAndValue()).value;
    const auto* time = captured.as<std::int64_t>();
    return time == nullptr ? std::nullopt : std::optional(*time);
  }

  [[nodiscard]] SchemaAndValue expanded(SchemaAndValue payload) const {
    const auto* text = payload.value.as<std::string>();
    if (text == nullptr || !config_.flag("table.expand.json.payload")) return payload;
    const debezium::PayloadStyle style{config_.is("table.json.payload.null.behavior", "optional_bytes"),
                                       debezium::name_adjustment(config_.text("field.name.adjustment.mode"))};
    auto out = debezium::expand_payload(*text, config_.text("table.field.event.payload"), style);
    if (out) return std::move(*out);
    log::warn("connect", "An outbox payload stays text because it cannot be expanded: {}", out.error().message);
    return payload;
  }

  // Sets the value, and places the additional fields.
  [[nodiscard]] Result<> fill(Record& record, const SchemaAndValue& row, const std::string& routed_by) const {
    DOHLE_ASSIGN(SchemaAndValue payload, outbox_column(row, config_.text("table.field.event.payload")));
    const auto* text = payload.value.as<std::string>();
    const bool is_empty = payload.value.is_null() || (text != nullptr && trimmed(*text).empty());
    if (!is_empty) payload = expanded(std::move(payload));
    Schema envelope{.type = Type::kStruct, .fields = {{"payload", payload.schema}}};
    Value::Struct values;
    values.fields.push_back(std::move(payload.value));
    for (const OutboxField& field : fields_) {
      auto column = outbox_column(row, field.column);
      if (!column && !config_.flag("table.fields.additional.error.on.missing")) continue;
      if (!column) return fail(column.error());
      if (field.place == "header") {
        record.headers.push_back({field.alias, std::move(*column)});
      } else if (field.place == "envelope") {
        DOHLE_TRY(add_field(envelope, field.alias, column->schema));
        values.fields.push_back(std::move(column->value));
      } else {
        DOHLE_ASSIGN(record.partition, outbox_integer(row, field.column));
      }
    }
    record.value = {};
    if (is_empty && config_.flag("route.tombstone.on.empty.payload")) return {};
    if (std::ranges::find(fields_, "envelope", &OutboxField::place) == fields_.end()) {
      record.value = {payload.schema, std::move(values.fields.front())};
      return {};
    }
    std::string name = row.schema->name.value_or("");
    envelope.name = name.empty() ? routed_by : name.insert(name.rfind('.') + 1, routed_by + ".");
    if (const std::string& column = config_.text("table.field.event.schema.version"); !column.empty()) {
      DOHLE_ASSIGN(envelope.version, outbox_integer(row, column));
    }
    record.value = {std::make_shared<const Schema>(std::move(envelope)), std::move(values)};
    return {};
  }

  Config config_;
  JavaRegex topics_;
  std::vector<OutboxField> fields_;
};

Result<std::unique_ptr<Transform>> make_outbox_router(const Config& config) {
  auto topics = JavaRegex::compile(config.text("route.topic.regex"));
  if (!topics) return fail(Errc::kInvalidConfig, "route.topic.regex: " + topics.error().message);
  std::vector<OutboxField> fields;
  for (const std::string& entry : config.list("table.fields.additional.placement")) {
    const std::vector<std::string> parts = debezium::split_escaped(entry, ':');
    std::string place = parts.size() == 2 || parts.size() == 3 ? ascii_lower(parts[1]) : "";
    if (place != "header" && place != "envelope" && place != "partition") {
      return fail(
          Errc::kInvalidConfig,
          fmt::format("table.fields.additional.placement has '{}'; its entries are like type:header:alias", entry));
    }
    fields.push_back({parts.front(), std::move(place), parts.size() == 3 ? parts.back() : parts.front()});
  }
  return std::make_unique<OutboxEventRouter>(config, std::move(*topics), std::move(fields));
}

}  // namespace

TransformPlugin outbox_event_router() {
  return {.class_name = "io.debezium.transforms.outbox.EventRouter", .keys = outbox_keys, .make = make_outbox_router};
}

}  // namespace dohle::connect
