// Some defaults that lose nothing give a topic another schema than Confluent's or Debezium's connector does, or release
// 1.3. A source uses them unless one of those has written to its topic, and notes the choice in its offsets.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include <connect/connector.h>
#include <connect/value.h>

namespace dohle::connect {

// The member of an offset, and of a tracked topic's status record. Java's connectors and workers ignore it.
inline constexpr std::string_view kLosslessMark = "lossless";

// `offset` is the stored one, or null. Without one, the connector's tracked topics decide. `topic` is the one that the
// records of this offset have before any transform, or empty if they have several.
[[nodiscard]] inline bool has_lossless_schemas(const TaskContext& context, const Value& offset,
                                               const std::string& topic = "") {
  if (!offset.is_null()) {
    const Value* mark = offset.find(kLosslessMark);
    return mark != nullptr && *mark == Value(true);
  }
  const std::set<std::string>& inherited = context.inherited_topics;
  const bool is_topic_known = !topic.empty() && context.config.text("transforms").empty();
  return is_topic_known ? !inherited.contains(topic) : inherited.empty();
}

// Does nothing to a null offset.
inline void mark_lossless(Value& offset) {
  if (auto* members = offset.as<Value::Map>()) members->push_back({kLosslessMark, true});
}

}  // namespace dohle::connect
