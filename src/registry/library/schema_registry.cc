#include <dohle/schema_registry.h>

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <base/bytes.h>
#include <base/collections.h>
#include <base/config_keys.h>
#include <base/json.h>
#include <base/result.h>
#include <formats/avro/avro_schema.h>
#include <formats/avro/binary.h>
#include <registry/registry_client.h>
#include <runtime/live/guest_shard.h>
#include <runtime/task.h>
#include <serde/schema_tag.h>
#include <serde/subject_name.h>

#include "library/json_forms.h"

namespace dohle::v1 {

namespace detail {
namespace {

using registry::RegisteredText;
using registry::RegistryClient;

constexpr std::size_t kMaxKnown = 10'000;

struct Options {
  std::string urls;
  std::string login;
  PropertyMap ssl;
  bool registers = true;
  bool takes_latest = false;
  bool normalizes = false;
  serde::SubjectNameStrategy keys = serde::SubjectNameStrategy::kTopicName;
  serde::SubjectNameStrategy values = serde::SubjectNameStrategy::kTopicName;
};

Error error_of(const dohle::Error& error) {
  switch (error.code) {
    case Errc::kClosed:
    case Errc::kTimedOut:
    case Errc::kWouldBlock:
      return {ErrorCode::kNetworkException, error.message};
    case Errc::kInvalidConfig:
      return {ErrorCode::kInvalidConfig, error.message};
    case Errc::kPermissionDenied:
      return {ErrorCode::kInvalidRecord, error.message, true};
    default:
      return {ErrorCode::kInvalidRecord, error.message, error.code == Errc::kInvalidRequest};
  }
}

// For a failure that concerns the application's schema, and so every record.
template <typename T>
dohle::Result<T> blaming_schema(dohle::Result<T> result) {
  if (result || error_of(result.error()).code != ErrorCode::kInvalidRecord) return result;
  return fail(Errc::kInvalidRequest, result.error().message);
}

dohle::Result<> read_strategy(const Settings& settings, const std::string& key, serde::SubjectNameStrategy& into) {
  if (const auto found = settings.find(key); found != settings.end()) {
    DOHLE_ASSIGN(into, serde::read_subject_name_strategy(found->second));
  }
  return {};
}

dohle::Result<Options> read_options(const Settings& settings) {
  Options out;
  const PropertyMap properties(settings.begin(), settings.end());
  const ConfigKeys keys{config_key("schema.registry.url", out.urls, "http://host:port, or a comma-separated list."),
                        password_key("basic.auth.user.info", out.login, "user:password"),
                        config_key("auto.register.schemas", out.registers, "Whether missing schemas are registered."),
                        config_key("use.latest.version", out.takes_latest, "Writes with the subject's latest schema."),
                        config_key("normalize.schemas", out.normalizes, "Whether the registry normalizes schemas.")};
  DOHLE_TRY(read_keys(properties, keys, kUntrimmed));
  if (out.urls.empty()) return fail(Errc::kInvalidConfig, "schema.registry.url is missing: expected http://host:port");
  out.ssl = registry::registry_ssl_settings(properties);
  DOHLE_TRY(read_strategy(settings, "key.subject.name.strategy", out.keys));
  DOHLE_TRY(read_strategy(settings, "value.subject.name.strategy", out.values));
  return out;
}

std::string_view name_of(SchemaType type) {
  return type == SchemaType::kAvro ? "AVRO" : type == SchemaType::kJson ? "JSON" : "PROTOBUF";
}
std::optional<SchemaType> type_named(std::string_view name) {
  for (const SchemaType type : {SchemaType::kAvro, SchemaType::kJson, SchemaType::kProtobuf}) {
    if (name == name_of(type)) return type;
  }
  return std::nullopt;
}

// As the schema gives it. Empty: it does not.
std::string record_name(const Schema& schema) {
  if (!schema.record_name.empty() || schema.type == SchemaType::kProtobuf) return schema.record_name;
  const auto json = dohle::parse_json(schema.text);
  if (!json) return "";
  if (schema.type == SchemaType::kJson) return json->text_of("title");
  const std::string name = json->text_of("name");
  const std::string space = json->text_of("namespace");
  return space.empty() || name.contains('.') ? name : space + "." + name;
}

// Which message of its file a record of Protobuf has. The first one, which most have, is a single zero.
std::string message_place(const std::vector<int>& message) {
  std::string out;
  if (message.size() == 1 && message.front() == 0) return {'\0'};
  registry::avro::append_long(out, std::ssize(message));
  for (const int index : message) registry::avro::append_long(out, index);
  return out;
}
dohle::Result<std::vector<int>> take_message_place(registry::avro::BinaryReader& from) {
  constexpr std::int64_t kMostNested = 100;
  DOHLE_ASSIGN(const std::int64_t count, from.take_long());
  if (count == 0) return std::vector{0};
  if (count < 0 || count > kMostNested) return fail(Errc::kMalformed, "it does not identify its message type");
  std::vector<int> out;
  for (std::int64_t at = 0; at < count; ++at) {
    DOHLE_ASSIGN(const std::size_t index, from.take_index(std::size_t{1} << 20U));
    out.push_back(static_cast<int>(index));
  }
  return out;
}

dohle::Result<serde::SchemaTag> tag_of(const ConsumerRecord& record, bool is_key) {
  const Bytes field = is_key ? record.key : record.value;
  if (field.is_null()) return fail(Errc::kMalformed, "a null has no schema");
  const auto part = is_key ? serde::RecordPart::kKey : serde::RecordPart::kValue;
  const Bytes header = record.header(serde::header_name(part));
  return serde::read_schema_tag(part, as_bytes(field.text()), as_bytes(header.text()));
}

template <typename T>
runtime::Task<void> keep(runtime::Task<dohle::Result<T>> task, std::optional<dohle::Result<T>>* into) {
  *into = co_await std::move(task);
}
// Runs the Task<Result<T>> that `ask` gives to its end.
template <typename T, typename Ask>
dohle::Result<T> wait_for(runtime::GuestShard& guest, Ask ask) {
  std::optional<dohle::Result<T>> answer;
  guest.run([&] { runtime::spawn(keep<T>(ask(), &answer)); });
  guest.work_until([&] { return answer.has_value(); }, std::nullopt);
  return std::move(*answer);
}

}  // namespace

class SchemaRegistryCore {
 public:
  // A schema under its id.
  struct Known {
    std::int32_t id = -1;
    Schema schema;
    std::shared_ptr<const registry::ParsedSchema> avro;  // null: it is another type
    std::vector<Json::Member> json_documents = {};       // a JSON Schema, and those that it refers to
    std::string write_rule = {};
  };

  static dohle::Result<std::unique_ptr<SchemaRegistryCore>> open(const Settings& settings) {
    DOHLE_ASSIGN(const Options options, read_options(settings));
    std::unique_ptr<SchemaRegistryCore> out(new SchemaRegistryCore(options));
    out->guest_.run([&] {
      out->connection_ = RegistryClient::open(out->guest_.shard(), options.urls, options.login, options.ssl, nullptr);
    });
    if (!out->connection_) return fail(out->connection_.error());
    return out;
  }

  // Under which schema a record is written.
  dohle::Result<const Known*> to_write(std::string_view topic, const Schema& schema, bool is_key) {
    const auto strategy = is_key ? options_.keys : options_.values;
    const bool needs_name = strategy != serde::SubjectNameStrategy::kTopicName;
    DOHLE_ASSIGN(std::string subject,
                 serde::subject_name(strategy, topic, is_key, needs_name ? record_name(schema) : ""));
    std::string place = fmt::format("{}\n{}\n{}", subject, name_of(schema.type), schema.text);
    if (const auto found = written_.find(place); found != written_.end()) return by_id(found->second);
    RegistryClient::Question question{subject, std::string(name_of(schema.type)), schema.text, options_.normalizes};
    for (const SchemaReference& one : schema.references) {
      question.references.push_back({one.name, one.subject, one.version});
    }
    std::int32_t id = -1;
    if (options_.takes_latest && !options_.registers) {
      DOHLE_ASSIGN(id, wait_for<std::int32_t>(guest_, [&] { return connection_->id_of_version(subject, "latest"); }));
    } else {
      DOHLE_ASSIGN(id, wait_for<std::int32_t>(guest_, [&] {
                     return options_.registers ? connection_->register_schema(question)
                                               : connection_->look_up(question);
                   }));
    }
    DOHLE_ASSIGN(const Known* known, by_id(id));
    if (known->schema.type != schema.type) {
      return fail(Errc::kMalformed, fmt::format("schema {} of subject {} is of type {}, not {}", id, subject,
                                                name_of(known->schema.type), name_of(schema.type)));
    }
    if (written_.size() == kMaxKnown) written_.clear();
    written_.emplace(std::move(place), id);
    return known;
  }

  dohle::Result<const Known*> by_id(std::int32_t id) { return by_tag({.id = serde::id_prefix(id)}); }
  dohle::Result<const Known*> by_tag(const serde::SchemaTag& tag) {
    if (const auto found = known_.find(tag.id); found != known_.end()) return &found->second;
    DOHLE_ASSIGN(RegisteredText text, wait_for<RegisteredText>(guest_, [&] { return connection_->text_of(tag); }));
    const std::int32_t id = text.id;
    const auto type = type_named(text.type);
    if (!type) return fail(Errc::kUnsupported, fmt::format("schema {} is of type {}, unknown here", id, text.type));
    Known out{.id = id, .schema = {.type = *type, .text = text.text}, .avro = nullptr, .write_rule = text.write_rule};
    if (*type == SchemaType::kAvro) {
      DOHLE_ASSIGN(out.avro, registry::AvroSchema::parse(text.text, text.references, false));
    }
    if (*type == SchemaType::kJson) {
      out.json_documents.push_back({"", dohle::parse_json(text.text).value_or(Json())});
      for (const registry::NamedText& one : text.references) {
        out.json_documents.push_back({one.name, dohle::parse_json(one.text).value_or(Json())});
      }
    }
    if (known_.size() == kMaxKnown) known_.clear();
    return &known_.emplace(tag.id, std::move(out)).first->second;
  }

  static std::string prefix(const Known& known, const Schema& schema) {
    std::string out = serde::id_prefix(known.id);
    return schema.type == SchemaType::kProtobuf ? out + message_place(schema.message) : out;
  }

  dohle::Result<std::string> serialize(std::string_view topic, const Schema& schema, std::string_view value,
                                       bool is_key, JsonForm form) {
    DOHLE_ASSIGN(const Known* known, blaming_schema(to_write(topic, schema, is_key)));
    DOHLE_TRY(registry::check_no_write_rule(known->id, known->write_rule));
    std::string out = prefix(*known, schema);
    if (schema.type == SchemaType::kProtobuf) return out.append(value);
    DOHLE_ASSIGN(const Json json, dohle::parse_json(value));
    const bool is_plain = form == JsonForm::kPlain;
    if (known->avro == nullptr) {
      if (!is_plain || !value.contains("null")) return out.append(value);
      return out.append(registry::without_forbidden_nulls(known->json_documents, json).dump());
    }
    const auto avro_form = is_plain ? registry::avro::JsonForm::kUnwrapped : registry::avro::JsonForm::kEncoding;
    // A struct may have more members than the schema.
    const registry::avro::EncodeOptions options{avro_form, true, is_plain};
    DOHLE_ASSIGN(const auto encoded, as_avro(*known->avro).encode(json, options));
    return out.append(as_text(encoded));
  }

  // Also sets `writer` to the Avro schema, or to null for another type. It is valid until the next call.
  dohle::Result<EncodedValue> split(const ConsumerRecord& record, bool is_key,
                                    const registry::ParsedSchema** writer = nullptr) {
    const Bytes field = is_key ? record.key : record.value;
    DOHLE_ASSIGN(const auto tag, tag_of(record, is_key));
    DOHLE_ASSIGN(const Known* known, by_tag(tag));
    if (writer != nullptr) *writer = known->avro.get();
    const dohle::Bytes rest = tag.without_id(as_bytes(field.text()));
    EncodedValue out{.schema_id = known->id, .schema = known->schema, .bytes = as_text(rest)};
    if (out.schema.type != SchemaType::kProtobuf) return out;
    registry::avro::BinaryReader reader(tag.is_in_header ? tag.indexes : rest);
    DOHLE_ASSIGN(out.schema.message, take_message_place(reader));
    if (!tag.is_in_header) out.bytes = as_text(reader.left());
    return out;
  }

  dohle::Result<std::string> deserialize(const ConsumerRecord& record, bool is_key, const Schema& reader,
                                         JsonForm form) {
    const registry::ParsedSchema* writer = nullptr;
    DOHLE_ASSIGN(const EncodedValue value, split(record, is_key, &writer));
    if (writer == nullptr) return value.bytes.str();
    const registry::ParsedSchema* target = writer;
    if (reader.type == SchemaType::kAvro && !reader.text.empty()) {
      DOHLE_ASSIGN(target, blaming_schema(parsed_reader(reader)));
    }
    const bool is_plain = form == JsonForm::kPlain;
    const auto avro_form = is_plain ? registry::avro::JsonForm::kUnwrapped : registry::avro::JsonForm::kEncoding;
    const dohle::Bytes bytes = as_bytes(value.bytes.text());
    DOHLE_ASSIGN(const Json json, as_avro(*writer).decode_as(avro_root(*target), bytes, avro_form));
    return json.dump();
  }

  using Texts = std::vector<registry::NamedText>;
  dohle::Result<Texts> references_of(const Schema& schema) {
    const auto references = to_vector(schema.references, [](const SchemaReference& one) {
      return registry::SchemaReference{one.name, one.subject, one.version};
    });
    return wait_for<Texts>(guest_, [&] { return connection_->referenced_texts(references); });
  }
  dohle::Result<Texts> references_of(const ConsumerRecord& record, bool is_key) {
    DOHLE_ASSIGN(const auto tag, tag_of(record, is_key));
    DOHLE_ASSIGN(RegisteredText text, wait_for<RegisteredText>(guest_, [&] { return connection_->text_of(tag); }));
    return std::move(text.references);
  }

 private:
  // A reader's schema is not registered.
  dohle::Result<const registry::ParsedSchema*> parsed_reader(const Schema& schema) {
    std::string key = schema.text;
    for (const SchemaReference& one : schema.references) key += fmt::format("\n{}\n{}", one.subject, one.version);
    if (const auto found = readers_.find(key); found != readers_.end()) return found->second.get();
    DOHLE_ASSIGN(const Texts texts, references_of(schema));
    DOHLE_ASSIGN(auto parsed, registry::AvroSchema::parse(schema.text, texts, false));
    if (readers_.size() == kMaxKnown) readers_.clear();
    return readers_.emplace(std::move(key), std::move(parsed)).first->second.get();
  }

  explicit SchemaRegistryCore(Options options) : options_(std::move(options)) {}

  Options options_;
  runtime::GuestShard guest_{runtime::GuestShard::Drive::kByCaller};
  dohle::Result<RegistryClient> connection_ = fail(Errc::kClosed);
  std::map<std::string, std::int32_t, std::less<>> written_;  // ids by subject, type and text
  std::map<std::string, Known, std::less<>> known_;  // by SchemaTag::id
  std::map<std::string, std::shared_ptr<const registry::ParsedSchema>> readers_;  // by text and references
};

namespace {
template <typename T>
Result<T> result_of(dohle::Result<T> from) {
  if (!from) return error_of(from.error());
  return std::move(*from);
}
Result<std::vector<std::string>> texts_of(const dohle::Result<SchemaRegistryCore::Texts>& references) {
  if (!references) return error_of(references.error());
  return to_vector(*references, &registry::NamedText::text);
}
}  // namespace
}  // namespace detail

SchemaRegistry::SchemaRegistry(std::unique_ptr<detail::SchemaRegistryCore> core) : core_(std::move(core)) {}
SchemaRegistry::~SchemaRegistry() = default;
SchemaRegistry::SchemaRegistry(SchemaRegistry&&) noexcept = default;
SchemaRegistry& SchemaRegistry::operator=(SchemaRegistry&&) noexcept = default;

Result<SchemaRegistry> SchemaRegistry::open(const Settings& settings) {
  auto core = detail::SchemaRegistryCore::open(settings);
  if (!core) return detail::error_of(core.error());
  return SchemaRegistry(std::move(*core));
}

Result<std::string> SchemaRegistry::serialize(std::string_view topic, const Schema& schema, std::string_view value,
                                              bool is_key, JsonForm form) {
  return detail::result_of(core_->serialize(topic, schema, value, is_key, form));
}
Result<std::string> SchemaRegistry::deserialize(const ConsumerRecord& record, bool is_key, const Schema& reader,
                                                JsonForm form) {
  return detail::result_of(core_->deserialize(record, is_key, reader, form));
}

Result<std::string> SchemaRegistry::prefix(std::string_view topic, const Schema& schema, bool is_key) {
  const auto known = core_->to_write(topic, schema, is_key);
  if (!known) return detail::error_of(known.error());
  return detail::SchemaRegistryCore::prefix(**known, schema);
}
Result<EncodedValue> SchemaRegistry::split(const ConsumerRecord& record, bool is_key) {
  return detail::result_of(core_->split(record, is_key));
}

Result<std::vector<std::string>> SchemaRegistry::referenced_texts(const Schema& schema) {
  return detail::texts_of(core_->references_of(schema));
}
Result<std::vector<std::string>> SchemaRegistry::referenced_texts(const ConsumerRecord& record, bool is_key) {
  return detail::texts_of(core_->references_of(record, is_key));
}

}  // namespace dohle::v1
