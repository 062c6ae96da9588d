// Some defaults that lose nothing give a topic another schema than Confluent's or Debezium's connector does, or release
// 1.3. A source that starts without an offset uses them, and marks its offsets. One that finds an offset without the
// mark keeps the schema of its topics.
#pragma once

#include <string_view>

#include <connect/value.h>

namespace dohle::connect {

// The member of an offset. Java's connectors ignore it.
inline constexpr std::string_view kLosslessMark = "lossless";

// `offset` is the stored one, or null.
[[nodiscard]] inline bool has_lossless_schemas(const Value& offset) {
  return offset.is_null() || offset.find(kLosslessMark) != nullptr;
}

// Does nothing to a null offset.
inline void mark_lossless(Value& offset) {
  if (auto* members = offset.as<Value::Map>()) members->push_back({kLosslessMark, true});
}

}  // namespace dohle::connect
