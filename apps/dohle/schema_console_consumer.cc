// kafka-avro-console-consumer and its JSON Schema and Protobuf variants: the console consumer with a deserializer that
// prints records as JSON. A record's schema determines its format, so the three are one program.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <base/check.h>
#include <base/config_keys.h>
#include <registry/registry_client.h>
#include <serde/json_decoder.h>

#include "dohle/command.h"
#include "dohle/schema_console_properties.h"
#include "tools/console/console_plugins.h"
#include "tools/console/message_formatter.h"

namespace dohle::app {
namespace {

using client::Properties;
using runtime::Task;

// How the key or the value is printed.
struct PrintedPart {
  bool is_key = false;
  bool has_schema = true;  // false: not printed, or left to one of Kafka's deserializers
  serde::SubjectNameStrategy strategy = serde::SubjectNameStrategy::kTopicName;
  std::string text = {};  // of the current record
};

class SchemaDeserializer final : public RecordDeserializer {
 public:
  SchemaDeserializer(Properties properties, PrintedPart key, PrintedPart value)
      : properties_(std::move(properties)), key_(std::move(key)), value_(std::move(value)) {
    const ConfigKeys keys{
        config_key("print.schema.ids", prints_ids_, "Prints the schema id after the data."),
        config_key("preserve.json.field.name", options_.preserves_field_names, "Keeps Protobuf's field names."),
        config_key("json.fail.invalid.schema", options_.validates_json, "Validates JSON against its schema."),
        config_key("schema.id.separator", id_separator_, "Precedes the schema id."),
        config_key("null.literal", null_literal_, "Printed for null.")};
    DOHLE_CHECK(read_keys(properties_, keys, kUntrimmed | kLenient));
  }

  Result<> open(runtime::Shard& shard) override {
    DOHLE_ASSIGN(auto client, open_registry(shard, properties_));
    registry_ = std::make_unique<registry::RegistryClient>(std::move(client));
    return {};
  }
  void close() override { registry_.reset(); }

  Task<Result<>> deserialize(client::ConsumerRecord* record) override {
    DOHLE_CO_TRY(co_await to_text(record, &key_, &record->key));
    co_return co_await to_text(record, &value_, &record->value);
  }

 private:
  Task<Result<>> to_text(const client::ConsumerRecord* record, PrintedPart* part, std::optional<Bytes>* field) {
    if (!part->has_schema) co_return Result<>{};
    part->text = null_literal_;
    std::string id_text = null_literal_;
    if (const std::optional<Bytes> bytes = *field) {
      const auto which = part->is_key ? serde::RecordPart::kKey : serde::RecordPart::kValue;
      const Bytes header = serde::schema_header(which, record->headers);
      DOHLE_CO_ASSIGN(const auto tag, serde::read_schema_tag(which, *bytes, header));
      // The subject selects the context of the id. Strategies that need a record name give none.
      std::string subject = serde::subject_name(part->strategy, record->topic, part->is_key, "").value_or("");
      const auto schema = co_await registry_->schema(tag, std::move(subject));
      if (!schema) {
        const Errc code = schema.error().code;
        co_return fail(code == Errc::kNotFound ? Errc::kMalformed : code, schema.error().message);
      }
      DOHLE_CO_ASSIGN(const Json value, serde::decode(*schema->parsed, tag, *bytes, options_));
      part->text = value.dump();
      id_text = std::to_string(schema->id);
    }
    if (prints_ids_) part->text += id_separator_ + id_text;
    *field = as_bytes(part->text);
    co_return Result<>{};
  }

  Properties properties_;
  PrintedPart key_;
  PrintedPart value_;
  serde::DecodeOptions options_;
  bool prints_ids_ = false;
  std::string id_separator_ = "\t";
  std::string null_literal_ = "null";
  std::unique_ptr<registry::RegistryClient> registry_;
};

Checked<PrintedPart> printed_part(Properties& properties, bool is_key) {
  PrintedPart out{.is_key = is_key, .has_schema = !is_key};
  DOHLE_ASSIGN(out.strategy, subject_strategy(properties, is_key));
  DOHLE_CHECK(read_keys(properties, {config_key(is_key ? "print.key" : "print.value", out.has_schema)}, kLenient));
  const auto named = properties.find(is_key ? "key.deserializer" : "value.deserializer");
  if (named == properties.end()) return out;
  if (uses_registry(named->second)) {
    properties.erase(named);
  } else if (Deserializer::of(named->second)) {
    out.has_schema = false;
  } else {
    return complain("There is no deserializer " + named->second);
  }
  return out;
}

Checked<std::unique_ptr<RecordDeserializer>> make_schema_deserializer(Properties& properties) {
  DOHLE_TRY(check_schema_properties(
      properties,
      {"print.timestamp", "print.partition", "print.offset", "print.epoch", "print.delivery", "print.headers",
       "print.key", "print.value", "print.schema.ids", "schema.id.separator", "line.separator", "null.literal",
       "*.deserializer", "headers.deserializer", "preserve.json.field.name", "json.fail.invalid.schema"}));
  DOHLE_ASSIGN(PrintedPart key, printed_part(properties, true));
  DOHLE_ASSIGN(PrintedPart value, printed_part(properties, false));
  return std::make_unique<SchemaDeserializer>(properties, std::move(key), std::move(value));
}

}  // namespace

int run_schema_console_consumer(const Arguments& arguments) {
  return run_console_consumer_with(
      arguments,
      {.about = "This tool reads topics whose records were written with a Schema Registry and outputs them as JSON.",
       .properties_help = " Also schema.registry.url (http://localhost:8081), print.schema.ids, schema.id.separator "
                          "and, for Protobuf, preserve.json.field.name.",
       .formatter_package = "io.confluent.kafka.formatter.",
       .make = make_schema_deserializer});
}

}  // namespace dohle::app
