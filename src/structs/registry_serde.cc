// Confluent's wire format around AvroPlan, with a plan for each writer's schema and each topic.
#include <dohle/registry_serde.h>

#include <exception>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <base/log.h>
#include <runtime/live/monitor.h>
#include <serde/schema_tag.h>

#include "avro_plan.h"

namespace dohle::v1::structs {
namespace {

// For Avro, the lock covers only the lookups, so threads convert their records in parallel.
class RegistryStructCodec final : public StructCodec {
 public:
  RegistryStructCodec(SchemaRegistry registry, Schema own, bool is_key, StructType type)
      : schema_(std::move(own)), is_key_(is_key), type_(type), registry_(std::move(registry)) {}

  Result<> append(std::string_view topic, const void* object, std::string& out) const override {
    return catching([&]() -> Result<> {
      if (schema_.type != SchemaType::kAvro) return append_json(topic, object, out);
      const Result<Plan> plan = append_prefix(topic, out);
      if (!plan) return for_all_records(plan.error());
      (*plan)->write(out, [&](AvroOutput& output) { type_.to_avro(output, object); });
      return {};
    });
  }

  Result<> read(const ConsumerRecord& record, bool is_key, void* object) const override {
    const Bytes field = is_key ? record.key : record.value;
    if (field.is_null()) return Error{ErrorCode::kInvalidRecord, "Expected bytes, got null"};
    if (schema_.type != SchemaType::kAvro) return read_through_json(record, is_key, object);
    const auto part = is_key ? serde::RecordPart::kKey : serde::RecordPart::kValue;
    const dohle::Bytes bytes = as_bytes(field.text());
    const auto tag = serde::read_schema_tag(part, bytes, as_bytes(record.header(serde::header_name(part)).text()));
    if (!tag) return Error{ErrorCode::kInvalidRecord, tag.error().message};
    return catching([&]() -> Result<> {
      const Result<Plan> plan = read_plan(tag->id, record, is_key);
      if (!plan) return plan.error();
      if (*plan == nullptr) return read_through_json(record, is_key, object);
      (*plan)->read(as_text(tag->without_id(bytes)), [&](AvroInput& input) { type_.from_avro(input, object); });
      return {};
    });
  }

 private:
  static constexpr std::size_t kMaxPlans = 1000;
  using Plan = std::shared_ptr<const AvroPlan>;
  struct TopicWriter {
    std::string prefix;
    Plan plan;
  };

  template <typename Work>
  static Result<> catching(const Work& work) {
    try {
      return work();
    } catch (const std::exception& failure) {
      return Error{ErrorCode::kInvalidRecord, failure.what()};
    }
  }

  // Makes a failure fatal that concerns every record, so that no handler skips it.
  static Error for_all_records(Error error) {
    error.is_fatal = error.is_fatal || error.code == ErrorCode::kInvalidRecord;
    return error;
  }

  Result<> append_json(std::string_view topic, const void* object, std::string& out) const {
    std::string json;
    type_.to_json(json, object);
    // The schema would not describe that form. Inside a string, these quotes would be escaped.
    if (json.contains(R"({"$base64":)")) return Error{ErrorCode::kInvalidRecord, "A string is not valid UTF-8"};
    const auto hold = monitor_.enter();
    const Result<std::string> bytes = registry_.serialize(topic, schema_, json, is_key_, JsonForm::kPlain);
    if (!bytes) return bytes.error();
    out += *bytes;
    return {};
  }

  Result<> read_through_json(const ConsumerRecord& record, bool is_key, void* object) const {
    const auto hold = monitor_.enter();
    const Result<std::string> text = registry_.deserialize(record, is_key, schema_, JsonForm::kPlain);
    if (!text) return text.error();
    return JsonValue::parse(*text, [&](const JsonValue& json) { type_.from_json(json, object); });
  }

  // Returns the plan of the schema that the prefix names. With use.latest.version, that is not the application's.
  Result<Plan> append_prefix(std::string_view topic, std::string& out) const {
    const auto hold = monitor_.enter();
    auto found = writers_.find(topic);
    if (found == writers_.end()) {
      const Result<std::string> prefix = registry_.prefix(topic, schema_, is_key_);
      if (!prefix) return prefix.error();
      Result<Plan> plan = make_plan({.value = Bytes(*prefix)}, false, AvroPlan::Direction::kWrite);
      if (!plan) return plan;
      if (writers_.size() == kMaxPlans) writers_.clear();
      found = writers_.emplace(topic, TopicWriter{*prefix, *plan}).first;
    }
    out += found->second.prefix;
    return found->second.plan;
  }

  Result<Plan> read_plan(std::string_view tag, const ConsumerRecord& record, bool is_key) const {
    const auto hold = monitor_.enter();
    if (const auto found = readers_.find(tag); found != readers_.end()) return found->second;
    if (readers_.size() == kMaxPlans) readers_.clear();
    Result<Plan> plan = make_plan(record, is_key, AvroPlan::Direction::kRead);
    if (plan) readers_.emplace(tag, *plan);
    return plan;
  }

  static Result<AvroPlan::Document> parse(const Schema& schema, const Result<std::vector<std::string>>& references) {
    if (!references) return references.error();
    const auto document = avro::parse(schema.text, *references, false, false);
    if (!document) return Error{ErrorCode::kInvalidRecord, "Invalid Avro schema: " + document.error().message};
    return *document;
  }

  // Null if the record's schema is not Avro.
  Result<Plan> make_plan(const ConsumerRecord& record, bool is_key, AvroPlan::Direction direction) const {
    const Result<EncodedValue> written = registry_.split(record, is_key);
    if (!written) return written.error();
    if (written->schema.type != SchemaType::kAvro) return Plan();
    const auto wire = parse(written->schema, registry_.referenced_texts(record, is_key));
    if (!wire) return wire.error();
    if (!own_ && !schema_.text.empty()) {
      const auto own = parse(schema_, registry_.referenced_texts(schema_));
      if (!own) return for_all_records(own.error());
      own_ = *own;
    }
    const auto warn = [](const std::string& message) { log::warn("client", "{}", message); };
    return std::make_shared<const AvroPlan>(*wire, own_ ? own_ : *wire, direction, warn);
  }

  const Schema schema_;
  const bool is_key_;
  const StructType type_;
  mutable runtime::Monitor monitor_;
  mutable SchemaRegistry registry_;
  mutable AvroPlan::Document own_;
  mutable std::map<std::string, TopicWriter, std::less<>> writers_;
  mutable std::map<std::string, Plan, std::less<>> readers_;  // by tag
};

}  // namespace

Result<StructCodecPtr> open_codec(const Settings& settings, Schema schema, bool is_key, StructType type) {
  if (schema.type == SchemaType::kProtobuf) {
    return Error{ErrorCode::kInvalidConfig, "A struct needs an Avro schema or a JSON Schema, not Protobuf"};
  }
  Result<SchemaRegistry> registry = SchemaRegistry::open(settings);
  if (!registry) return registry.error();
  return StructCodecPtr(std::make_shared<RegistryStructCodec>(std::move(*registry), std::move(schema), is_key, type));
}

}  // namespace dohle::v1::structs
