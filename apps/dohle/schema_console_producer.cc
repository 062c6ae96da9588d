// kafka-avro-console-producer and its JSON Schema and Protobuf variants: the console producer with a serializer that
// writes lines of JSON with a schema from a Schema Registry.
#include <memory>
#include <string>
#include <utility>

#include <base/config_keys.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <formats/protobuf/protobuf_schema.h>
#include <formats/schema_parser.h>
#include <registry/registry_client.h>

#include "dohle/command.h"
#include "dohle/schema_console_properties.h"
#include "tools/console/console_plugins.h"

namespace dohle::app {
namespace {

using client::Properties;
using registry::RegisteredSchema;
using registry::RegistryClient;
using runtime::Task;

// The schema properties of the key or the value.
struct SchemaChoice {
  bool is_key = false;
  serde::SubjectNameStrategy strategy = serde::SubjectNameStrategy::kTopicName;
  RegistryClient::Question question = {};  // without a subject; its text is empty where no schema is given
  std::int64_t id = -1;                    // of the schema to write with
  bool registers = true;
  bool uses_latest = false;
  bool is_strict = true;          // a schema chosen by id or as the latest must be able to read the given one
  std::string message_name = {};  // Protobuf; empty: the first message

  [[nodiscard]] bool has_schema() const { return id >= 0 || uses_latest || !question.text.empty(); }
};

// Null where the property is not set.
Result<Json> json_property(const Properties& properties, const std::string& key) {
  if (!properties.contains(key)) return Json();
  auto json = parse_json(setting_text(properties, key));
  if (!json) return fail(Errc::kInvalidConfig, fmt::format("{}: {}", key, json.error().message));
  return json;
}

Result<RegistryClient::Question> read_question(const Properties& properties, const std::string& part) {
  RegistryClient::Question out;
  out.text = setting_text(properties, part + ".schema");
  if (const std::string file(setting_text(properties, part + ".schema.file")); out.text.empty() && !file.empty()) {
    auto loaded = load_text(file);
    if (!loaded) return fail(Errc::kNotFound, loaded.error().message);
    out.text = std::move(*loaded);
  }
  DOHLE_ASSIGN(out.metadata, json_property(properties, part + ".metadata"));
  DOHLE_ASSIGN(Json listed, json_property(properties, part + ".refs"));
  auto references = registry::read_references(Json::object().add("references", std::move(listed)));
  if (!references) return fail(Errc::kInvalidConfig, part + ".refs must be a list of name, subject and version");
  out.references = std::move(*references);
  if (properties.contains(part + ".rule.set")) {
    return fail(Errc::kInvalidConfig, part + ".rule.set is not supported: this tool runs no rules");
  }
  return out;
}

Result<SchemaChoice> read_choice(const Properties& properties, std::string_view type, bool is_key) {
  const std::string part = is_key ? "key" : "value";
  SchemaChoice out{.is_key = is_key};
  DOHLE_ASSIGN(out.strategy, subject_strategy(properties, is_key));
  DOHLE_ASSIGN(out.question, read_question(properties, part));
  out.question.type = type;
  const std::string name_key = part + ".schema.full.name";
  const std::string id_key = part + ".schema.id";
  const ConfigKeys keys{config_key(name_key, out.message_name, "The Protobuf message."),
                        config_key("normalize.schemas", out.question.normalize, "The registry normalizes the schema."),
                        config_key("auto.register.schemas", out.registers, "Registers a missing schema."),
                        config_key("auto.register", out.registers, "Overrides auto.register.schemas."),
                        config_key(id_key, out.id, -1, INT32_MAX, "Replaces the given schema.")};
  DOHLE_TRY(read_keys(properties, keys, kKafkaWording));
  if (out.id >= 0) out.question.text.clear();
  // As in Confluent's serializers, automatic registration takes precedence. A key without a schema stays text.
  if (out.id >= 0 || (out.question.text.empty() ? is_key : out.registers)) return out;
  const ConfigKeys choices{config_key("use.schema.id", out.id, -1, INT32_MAX, "Writes with this schema."),
                           config_key("use.latest.version", out.uses_latest, "Writes with the latest schema.")};
  DOHLE_TRY(read_keys(properties, choices, kKafkaWording));
  const char* strict = out.id >= 0 ? "id.compatibility.strict" : "latest.compatibility.strict";
  DOHLE_TRY(read_keys(properties, {config_key(strict, out.is_strict, "Checks compatibility.")}, kKafkaWording));
  return out;
}

Result<> check_stands_for(const RegisteredSchema& chosen, const registry::ParsedSchema& given) {
  if (chosen.parsed->type() != given.type()) {
    return fail(Errc::kInvalidConfig, fmt::format("schema {} is of type {}", chosen.id, chosen.parsed->type()));
  }
  DOHLE_ASSIGN(const auto conflicts, chosen.parsed->find_conflicts(given));
  if (conflicts.empty()) return {};
  return fail(Errc::kInvalidConfig, fmt::format("schema {} is incompatible with the given one: {}: {}", chosen.id,
                                                conflicts.front().rule, conflicts.front().place));
}

// The schema that records are written with. Registers it if the choice allows that.
// Sets the message name from the given schema, because the chosen one may list its messages in another order.
Task<Result<RegisteredSchema>> choose_schema(RegistryClient* client, SchemaChoice* wanted, std::string topic) {
  SchemaChoice& choice = *wanted;
  RegistryClient::Question& question = choice.question;
  std::shared_ptr<const registry::ParsedSchema> given;
  if (!question.text.empty()) {
    DOHLE_CO_ASSIGN(const auto references, co_await client->referenced_texts(question.references));
    DOHLE_CO_ASSIGN(given, registry::parse_schema(question.type, question.text, references, false));
  }
  const std::string record_name = given && choice.message_name.empty() ? given->name() : choice.message_name;
  if (question.type == "PROTOBUF") choice.message_name = record_name;
  const auto subject = serde::subject_name(choice.strategy, topic, choice.is_key, record_name);
  if (!subject && choice.id < 0) co_return fail(subject.error());
  question.subject = subject.value_or("");
  Result<RegisteredSchema> chosen;
  if (choice.id >= 0) {
    chosen = co_await client->schema(static_cast<std::int32_t>(choice.id), question.subject);
  } else if (choice.uses_latest) {
    chosen = co_await client->latest(question.subject);
  } else {
    auto request = choice.registers ? client->register_schema(question) : client->look_up(question);
    const auto id = co_await std::move(request);
    if (!id) co_return fail(id.error().code, fmt::format("subject {}: {}", question.subject, id.error().message));
    // The registered schema has the rules, and the text that message indexes refer to.
    co_return co_await client->schema(*id, question.subject);
  }
  if (chosen && given && choice.is_strict) DOHLE_CO_TRY(check_stands_for(*chosen, *given));
  co_return chosen;
}

template <typename Integer>
Result<std::string> integer_bytes(const std::string& text) {
  const auto number = parse_number(text);
  if (!number || !std::in_range<Integer>(*number)) {
    return fail(Errc::kMalformed, fmt::format("'{}' is not an integer of {} bytes", text, sizeof(Integer)));
  }
  std::string out(sizeof(Integer), '\0');
  store_be<Integer>(reinterpret_cast<std::uint8_t*>(out.data()), static_cast<Integer>(*number));
  return out;
}

// For a key without a schema.
using PlainSerializer = Result<std::string> (*)(const std::string& text);

// Null for a class that is not known here.
PlainSerializer plain_serializer(std::string_view class_name) {
  const std::string_view name = class_name.substr(class_name.rfind('.') + 1);
  if (name == "LongSerializer") return integer_bytes<std::int64_t>;
  if (name == "IntegerSerializer") return integer_bytes<std::int32_t>;
  if (name == "ShortSerializer") return integer_bytes<std::int16_t>;
  if (name != "StringSerializer" && name != "ByteArraySerializer") return nullptr;
  return [](const std::string& text) -> Result<std::string> { return text; };
}

class SchemaSerializer final : public RecordSerializer {
 public:
  static Result<std::unique_ptr<RecordSerializer>> make(const Properties& properties, std::string_view type) {
    auto out = std::make_unique<SchemaSerializer>();
    out->properties_ = properties;
    const ConfigKey validation = config_key("json.fail.invalid.schema", out->validates_json_, "Validates JSON input.");
    DOHLE_TRY(read_keys(properties, {validation}, kKafkaWording));
    DOHLE_ASSIGN(out->value_.choice, read_choice(properties, type, false));
    if (!out->value_.choice.has_schema()) {
      return fail(Errc::kInvalidConfig, "--property value.schema='{...}' must be set: the schema of the values");
    }
    DOHLE_ASSIGN(out->key_.choice, read_choice(properties, type, true));
    const std::string named(setting_text(properties, "key.serializer"));
    if (uses_registry(named) && !out->key_.choice.has_schema()) {
      return fail(Errc::kInvalidConfig, fmt::format("{} needs key.schema, key.schema.file or key.schema.id", named));
    }
    bool parses_key = false;
    DOHLE_TRY(read_keys(properties, {config_key("parse.key", parses_key, "Lines begin with a key.")}, kLenient));
    if (parses_key && out->key_.choice.has_schema() && (named.empty() || uses_registry(named))) return out;
    out->key_.plain = plain_serializer(named.empty() || uses_registry(named) ? "StringSerializer" : named);
    if (out->key_.plain == nullptr) return fail(Errc::kInvalidConfig, "There is no key.serializer " + named);
    return out;
  }

  Task<Result<>> open(runtime::Shard* shard, std::string topic) override {
    DOHLE_CO_ASSIGN(RegistryClient client, open_registry(*shard, properties_));
    for (Part* part : {&value_, &key_}) {
      if (part->plain != nullptr) continue;
      auto schema = co_await choose_schema(&client, &part->choice, topic);
      if (!schema)
        co_return fail(schema.error().code, fmt::format("{}.schema: {}", part->name(), schema.error().message));
      part->schema = std::move(*schema);
    }
    co_return Result<>{};
  }

  Result<> serialize(LineRecord& record) override {
    for (const auto& [part, text] : {std::pair(&key_, &record.key), std::pair(&value_, &record.value)}) {
      if (!*text) continue;
      auto bytes = part->plain != nullptr ? part->plain(**text) : with_schema(*part, **text);
      if (!bytes) return fail(Errc::kMalformed, fmt::format("the {}: {}", part->name(), bytes.error().message));
      *text = std::move(*bytes);
    }
    return {};
  }

 private:
  struct Part {
    SchemaChoice choice;
    RegisteredSchema schema;
    PlainSerializer plain = nullptr;  // instead of a schema
    [[nodiscard]] std::string_view name() const { return choice.is_key ? "key" : "value"; }
  };

  [[nodiscard]] Result<std::string> with_schema(const Part& part, const std::string& text) const {
    DOHLE_TRY(registry::check_no_write_rule(part.schema.id, part.schema.write_rule));
    DOHLE_ASSIGN(const Json value, parse_json(text));
    const registry::ParsedSchema& schema = *part.schema.parsed;
    const std::string prefix = serde::id_prefix(part.schema.id);
    if (schema.type() == "JSON" && !validates_json_) return prefix + value.dump();
    const bool names_message = schema.type() == "PROTOBUF" && !part.choice.message_name.empty();
    DOHLE_ASSIGN(const auto bytes, names_message ? static_cast<const registry::ProtobufSchema&>(schema).encode_as(
                                                       part.choice.message_name, value)
                                                 : schema.encode(value));
    return prefix + std::string(as_text(bytes));
  }

  Properties properties_;
  Part key_;
  Part value_;
  bool validates_json_ = true;
};

int run_schema_console_producer(const Arguments& arguments, std::string_view type, std::string_view line_reader) {
  const auto make = [type](const Properties& properties) -> Checked<std::unique_ptr<RecordSerializer>> {
    DOHLE_TRY(check_schema_properties(properties, {"parse.key",
                                                   "parse.headers",
                                                   "ignore.error",
                                                   "null.marker",
                                                   "headers.delimiter",
                                                   "headers.key.separator",
                                                   "*.schema",
                                                   "*.schema.file",
                                                   "*.schema.id",
                                                   "*.schema.full.name",
                                                   "*.refs",
                                                   "*.metadata",
                                                   "*.rule.set",
                                                   "key.serializer",
                                                   "auto.register",
                                                   "auto.register.schemas",
                                                   "normalize.schemas",
                                                   "use.schema.id",
                                                   "use.latest.version",
                                                   "id.compatibility.strict",
                                                   "latest.compatibility.strict",
                                                   "json.fail.invalid.schema"}));
    return SchemaSerializer::make(properties, type);
  };
  return run_console_producer_with(
      arguments,
      {.about = "This tool reads JSON from standard input and writes it to Kafka with a schema of a Schema Registry.",
       .properties_help = " Also schema.registry.url (http://localhost:8081); value.schema, value.schema.file or "
                          "value.schema.id; value.refs; value.subject.name.strategy; the same with key.; "
                          "key.serializer; auto.register.schemas, use.latest.version and normalize.schemas.",
       .line_reader = line_reader,
       .make = make});
}

}  // namespace

int run_avro_console_producer(const Arguments& arguments) {
  return run_schema_console_producer(arguments, "AVRO", "io.confluent.kafka.formatter.AvroMessageReader");
}
int run_json_schema_console_producer(const Arguments& arguments) {
  return run_schema_console_producer(arguments, "JSON", "io.confluent.kafka.formatter.json.JsonSchemaMessageReader");
}
int run_protobuf_console_producer(const Arguments& arguments) {
  return run_schema_console_producer(arguments, "PROTOBUF",
                                     "io.confluent.kafka.formatter.protobuf.ProtobufMessageReader");
}

}  // namespace dohle::app
