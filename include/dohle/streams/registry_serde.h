// Serdes for Avro, JSON Schema and Protobuf, in the format of Confluent's serializers.
//
//   struct Order { ... json_fields() ... };  // dohle/streams/json.h
//   auto orders = registry_serde<Order>({{"schema.registry.url", url}}, {.type = SchemaType::kAvro, .text = schema});
//   builder.stream<std::string, Order>("orders", {.value_serde = *orders});
#pragma once

#include <concepts>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <dohle/registry_serde.h>
#include <dohle/result.h>
#include <dohle/schema_registry.h>
#include <dohle/streams/json.h>
#include <dohle/streams/serde.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {
namespace detail {

using ObjectEncoder = std::function<std::string(std::string_view topic, const void* object)>;
using RecordDecoder = std::function<void(const ConsumerRecord& record, bool is_key, Box& out)>;
// Lets one thread at a time use the functions.
[[nodiscard]] CodecPtr registry_codec(ObjectEncoder encode, RecordDecoder decode);

template <typename T>
[[nodiscard]] T value_or_fail(Result<T> result) {
  if (!result) fail_serde(result.error());
  return std::move(*result);
}

using StructReader = void (*)(const structs::StructCodec& codec, const ConsumerRecord& record, bool is_key, Box& out);
[[nodiscard]] CodecPtr struct_codec(structs::StructCodecPtr codec, StructReader read);

template <typename T>
void read_struct(const structs::StructCodec& codec, const ConsumerRecord& record, bool is_key, Box& out) {
  T value{};
  if (const Result<> read = codec.read(record, is_key, &value); !read) fail_serde(read.error());
  out.emplace<T>(std::move(value));
}

// A struct whose Serializer the application has not replaced.
template <typename T>
concept IsPlainStruct = structs::HasJsonFields<T> && std::derived_from<Serializer<T>, structs::JsonSerializer<T>>;

template <typename T>
inline constexpr bool kIsStructVariant = false;
template <IsPlainStruct... Structs>
inline constexpr bool kIsStructVariant<std::variant<Structs...>> = !HasSerializer<std::variant<Structs...>>;

}  // namespace detail

// Returns a serde that writes records with `schema`, and reads those of any schema; Avro records of another version are
// resolved to `schema`. `settings` and errors are those of SchemaRegistry::open(). Set `is_key` for a key serde, so
// that it uses the key's subject. For a store, the subject is derived from its changelog.
// An input record may have its schema id in the header __key_schema_id or __value_schema_id, which is then removed.
//
// A struct with json_fields() and no `payload` is read and written directly in Avro's binary encoding. A value that
// does not fit fails with kInvalidRecord and its field's path. docs/STREAMS-AVRO.md lists the types. Otherwise,
// `payload` converts T to what SchemaRegistry takes: JSON for Avro and JSON Schema, a serialized message for Protobuf.
// The default serves std::string and structs with json_fields(). The JSON is in JsonForm::kPlain if T has
// json_fields(), and otherwise in JsonForm::kExact. T must own its data: std::string_view and Bytes do not compile.
//
// The serde and its copies share one client, which a lock restricts to one thread at a time. The first record of each
// schema blocks until the registry responds, and so does every other thread that uses the serde meanwhile. A failure of
// the registry skips no record: while it cannot be reached the task is retried for `task.timeout.ms`, and if it rejects
// the credentials or the schema the task fails.
template <typename T>
[[nodiscard]] Result<Serde<T>> registry_serde(const Settings& settings, Schema schema, bool is_key = false,
                                              const Serde<T>& payload = {}) {
  static_assert(!std::same_as<T, std::string_view> && !std::same_as<T, Bytes>,
                "registry_serde() decodes into a temporary, so a view would dangle: use std::string");
  if constexpr (detail::IsPlainStruct<T> || detail::kIsStructVariant<T>) {
    if (!payload.type().is_explicit) {
      auto codec = structs::open_codec(settings, std::move(schema), is_key, structs::struct_type<T>());
      if (!codec) return codec.error();
      return Serde<T>(detail::struct_codec(std::move(*codec), detail::read_struct<T>));
    }
  }
  Result<SchemaRegistry> opened = SchemaRegistry::open(settings);
  if (!opened) return opened.error();
  const auto registry = std::make_shared<SchemaRegistry>(std::move(*opened));
  const auto own = std::make_shared<const Schema>(std::move(schema));
  const JsonForm form = structs::HasJsonFields<T> ? JsonForm::kPlain : JsonForm::kExact;
  const detail::RecordDecoder decode = [=](const ConsumerRecord& record, bool reads_key, detail::Box& out) {
    const std::string text = detail::value_or_fail(registry->deserialize(record, reads_key, *own, form));
    out.emplace<T>(detail::value_or_fail(payload.deserialize(record.topic, text)));
  };
  return Serde<T>(detail::registry_codec(
      [=](std::string_view topic, const void* object) {
        const std::string text = detail::value_or_fail(payload.serialize(topic, *static_cast<const T*>(object)));
        return detail::value_or_fail(registry->serialize(topic, *own, text, is_key, form));
      },
      decode));
}

// Protobuf's binary encoding, for a class that protoc has generated: use it without a registry, or as the `payload` of
// registry_serde(). Reading fails with kInvalidRecord if the bytes cannot be parsed. The program must link Protobuf's
// library itself.
template <typename Message>
[[nodiscard]] Serde<Message> protobuf_serde() {
  return Serde<Message>([](std::string_view /*topic*/, const Message& message) { return message.SerializeAsString(); },
                        [](std::string_view /*topic*/, Bytes bytes) -> Result<Message> {
                          Message message;
                          if (message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return message;
                          return Error{ErrorCode::kInvalidRecord, "The bytes are not a valid Protobuf message"};
                        });
}

}  // namespace dohle::DOHLE_V1::streams
