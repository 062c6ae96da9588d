// How keys and values of __consumer_offsets lie in their records.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <base/reader.h>
#include <base/result.h>
#include <coordinator/core/turn.h>
#include <protocol/writer.h>

namespace dohle::coordinator {

template <typename Value>
[[nodiscard]] std::vector<std::uint8_t> encode_value(const Value& value, std::int16_t version) {
  protocol::Writer writer;
  writer.write<std::int16_t>(version);
  value.encode(writer, version);
  return {writer.bytes().begin(), writer.bytes().end()};
}

// Keys: the record's type, then the key itself, whose only version is 0.
template <typename Key>
[[nodiscard]] std::vector<std::uint8_t> encode_key(const Key& key) {
  protocol::Writer writer;
  writer.write<std::int16_t>(Key::kType);
  key.encode(writer, 0);
  return {writer.bytes().begin(), writer.bytes().end()};
}

[[nodiscard]] CoordinatorRecord tombstone(const auto& key) { return {.key = encode_key(key)}; }

[[nodiscard]] CoordinatorRecord make_record(const auto& key, const auto& value, std::int16_t version = 0) {
  return {encode_key(key), encode_value(value, version)};
}

template <typename Value>
[[nodiscard]] Result<Value> decode_value(Bytes bytes) {
  Reader reader(bytes);
  const auto version = reader.read<std::int16_t>();
  if (!reader.ok() || version < Value::kMinVersion || version > Value::kMaxVersion) {
    return fail(Errc::kUnsupported, std::string(Value::kName) + " of version " + std::to_string(version));
  }
  return Value::decode(reader, version);
}

}  // namespace dohle::coordinator
