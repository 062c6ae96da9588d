// RegistrySerde: structs as Avro or JSON Schema records, in the format of Confluent's serializers.
//
//   struct Order { ... json_fields() ... };  // dohle/json.h
//   auto orders = dohle::RegistrySerde<Order>::open({{"schema.registry.url", url}}, {.text = schema});
//   auto value = orders->serialize("orders", order);
//   if (value) producer.send({.topic = "orders", .value = *value});
//   auto read = orders->deserialize(record);
//
// docs/STREAMS-AVRO.md lists the types and the rules of evolution.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <dohle/json.h>
#include <dohle/record.h>
#include <dohle/result.h>
#include <dohle/schema_registry.h>
#include <dohle/structs/avro_fields.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1 {
namespace structs {

struct StructType {
  void (*to_avro)(AvroOutput& out, const void* object);
  void (*from_avro)(AvroInput& in, void* object);
  void (*to_json)(std::string& out, const void* object);
  void (*from_json)(const JsonValue& json, void* object);
};

template <typename T>
[[nodiscard]] StructType struct_type() {
  return {[](AvroOutput& out, const void* object) { write_avro(out, *static_cast<const T*>(object)); },
          [](AvroInput& in, void* object) { read_avro(in, *static_cast<T*>(object)); },
          [](std::string& out, const void* object) { write_json(out, *static_cast<const T*>(object)); },
          [](const JsonValue& json, void* object) { read_json(json, *static_cast<T*>(object)); }};
}

// A RegistrySerde without its type.
class StructCodec {
 public:
  virtual ~StructCodec() = default;
  virtual Result<> append(std::string_view topic, const void* object, std::string& out) const = 0;
  virtual Result<> read(const ConsumerRecord& record, bool is_key, void* object) const = 0;
};
using StructCodecPtr = std::shared_ptr<const StructCodec>;

[[nodiscard]] Result<StructCodecPtr> open_codec(const Settings& settings, Schema schema, bool is_key, StructType type);

}  // namespace structs

// Thread-safe; copies share one client. The first record of each schema blocks until the registry responds. Errors are
// those of SchemaRegistry::serialize(): a value that does not fit is kInvalidRecord, with the path of its field.
// T has json_fields(), or is a std::variant of such structs for an Avro union.
template <typename T>
  requires structs::HasJsonFields<T> || structs::IsVariant<T>
class RegistrySerde {
 public:
  // `settings` are those of SchemaRegistry::open(). With `is_key`, it uses the key's subject and reads records' keys.
  // Fails with kInvalidConfig for a Protobuf schema. Does not contact the registry.
  [[nodiscard]] static Result<RegistrySerde> open(const Settings& settings, Schema schema, bool is_key = false) {
    auto codec = structs::open_codec(settings, std::move(schema), is_key, structs::struct_type<T>());
    if (!codec) return codec.error();
    return RegistrySerde(std::move(*codec), is_key);
  }

  [[nodiscard]] Result<std::string> serialize(std::string_view topic, const T& object) const {
    std::string out;
    if (const Result<> written = codec_->append(topic, &object, out); !written) return written.error();
    return out;
  }

  // Resolves the writer's schema against this serde's. Null fails with kInvalidRecord, so check for a tombstone first.
  // A schema id in the record's headers takes precedence over a prefix.
  [[nodiscard]] Result<T> deserialize(const ConsumerRecord& record) const {
    T object{};
    if (const Result<> read = codec_->read(record, is_key_, &object); !read) return read.error();
    return object;
  }

 private:
  RegistrySerde(structs::StructCodecPtr codec, bool is_key) : codec_(std::move(codec)), is_key_(is_key) {}

  structs::StructCodecPtr codec_;
  bool is_key_;
};

}  // namespace dohle::DOHLE_V1
