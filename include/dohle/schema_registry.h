// SchemaRegistry: records whose form stands in a Schema Registry, as Confluent's serializers write and read them in
// other languages: a zero, the schema's id in four bytes, the value.
//
//   auto schemas = dohle::SchemaRegistry::open({{"schema.registry.url", "http://localhost:8081"}});
//   const dohle::Schema order{.text = R"({"type": "record", "name": "Order", "fields": [{"name": "id", "type":
//   "long"}]})"}; auto value = schemas->serialize("orders", order, R"({"id": 7})"); producer.send({.topic = "orders",
//   .value = *value});
//   ...
//   auto read = schemas->deserialize(record);  // {"id":7}
//
// What is asked of the registry is remembered; the first record of a schema blocks until it has answered. An object is
// used by one thread at a time, in callbacks and coroutines too.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <dohle/record.h>
#include <dohle/result.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1 {

namespace detail {
class SchemaRegistryCore;
}

enum class SchemaType : std::uint8_t {
  kAvro,      // values are JSON, in which one of a union names its type: {"note": {"string": "fresh"}}
  kJson,      // values are JSON
  kProtobuf,  // values are messages, as SerializeAsString() of Protobuf's own library gives them
};

// Another schema, by the name that this one has for it, and the version of a subject that it is.
struct SchemaReference {
  std::string name;
  std::string subject;
  std::int32_t version = 1;
};

struct Schema {
  SchemaType type = SchemaType::kAvro;
  std::string text;  // a .proto file's, for one
  std::vector<SchemaReference> references = {};
  // Which message of a .proto file the value is: its place among them, and then in the one around it.
  std::vector<int> message = {0};
  // For RecordNameStrategy and TopicRecordNameStrategy. Avro and JSON Schemas say it themselves.
  std::string record_name = {};
};

// How JSON represents optional values.
enum class JsonForm : std::uint8_t {
  kExact,  // Avro's JSON encoding, in which a union names its type; for a JSON Schema, the text as it is
  kPlain,  // a union is just its value; null is omitted for an optional property of a JSON Schema that forbids null
};

// A value as it stands in a record.
struct EncodedValue {
  std::int32_t schema_id = -1;
  Schema schema;  // without its references
  Bytes bytes;    // as long as those of the record
};

class SchemaRegistry {
 public:
  // By Confluent's names: schema.registry.url, needed; basic.auth.user.info, "user:password"; auto.register.schemas,
  // true; use.latest.version, false: where that is true and the other false, records are written with the newest schema
  // of the subject; normalize.schemas, false; key.subject.name.strategy and value.subject.name.strategy,
  // TopicNameStrategy; schema.registry.ssl.*, Kafka's ssl.* settings for an https URL. Others are left to the
  // client that they are for.
  [[nodiscard]] static Result<SchemaRegistry> open(const Settings& settings);
  ~SchemaRegistry();
  SchemaRegistry(SchemaRegistry&&) noexcept;
  SchemaRegistry& operator=(SchemaRegistry&&) noexcept;

  // The bytes of a record's value or key, for a `value` in `form`. A missing Avro field is written as its default. A
  // value is not validated against a JSON Schema, and a Protobuf message is written unchanged. Fails with
  // kInvalidRecord if the value is not valid JSON or does not fit an Avro schema. Errors with is_retriable(): the
  // registry is away. Errors with is_fatal: it has rejected the credentials or the schema, whatever the value.
  [[nodiscard]] Result<std::string> serialize(std::string_view topic, const Schema& schema, std::string_view value,
                                              bool is_key = false, JsonForm form = JsonForm::kExact);
  // The value or key of `record`; for bytes without a record, pass {.value = bytes}. A schema id or GUID in the header
  // __value_schema_id or __key_schema_id takes precedence over a prefix.
  //
  // Returns an Avro value in `form`, resolved to `reader` if that is an Avro schema; a field that has neither a value
  // nor a default is left out. `reader` is not registered. JSON and Protobuf values are returned unchanged. Fails with
  // kInvalidRecord for null, and for bytes that do not match their schema id.
  [[nodiscard]] Result<std::string> deserialize(const ConsumerRecord& record, bool is_key = false,
                                                const Schema& reader = {}, JsonForm form = JsonForm::kExact);

  // For values that another library encodes, such as Avro's own: what stands before them, and both apart again.
  [[nodiscard]] Result<std::string> prefix(std::string_view topic, const Schema& schema, bool is_key = false);
  [[nodiscard]] Result<EncodedValue> split(const ConsumerRecord& record, bool is_key = false);

  // The texts of the schemas that `schema`, or that of a record's value or key, refers to. Each follows those that it
  // uses. These calls may block until the registry responds.
  [[nodiscard]] Result<std::vector<std::string>> referenced_texts(const Schema& schema);
  [[nodiscard]] Result<std::vector<std::string>> referenced_texts(const ConsumerRecord& record, bool is_key);

 private:
  explicit SchemaRegistry(std::unique_ptr<detail::SchemaRegistryCore> core);
  std::unique_ptr<detail::SchemaRegistryCore> core_;
};

}  // namespace dohle::DOHLE_V1
