// The JSON form of coordinator records, for display.
#pragma once

#include <utility>
#include <vector>

#include <base/base64.h>
#include <base/reader.h>
#include <protocol/json.h>
#include <protocol/messages/consumer_protocol_assignment.h>
#include <protocol/messages/consumer_protocol_subscription.h>

namespace dohle::protocol {

// Returns `field`, which is base64, unchanged if it is not such a message.
template <typename Message>
Json embedded_message(const Json& field) {
  const auto bytes = base64_decode(field.as_string());
  if (!bytes || bytes->size() < sizeof(std::int16_t)) return field;
  Reader reader{Bytes(*bytes)};
  const auto version = reader.read<std::int16_t>();
  const auto message = Message::decode(reader, version);
  return message ? to_json(*message, version) : field;
}

// For a member of a classic consumer group.
inline Json with_consumer_protocol(const Json& member) {
  std::vector<Json::Member> fields = member.members();
  for (auto& [name, value] : fields) {
    if (name == "subscription") value = embedded_message<ConsumerProtocolSubscription>(value);
    if (name == "assignment") value = embedded_message<ConsumerProtocolAssignment>(value);
  }
  return Json::object(std::move(fields));
}

// Like to_json(), but decodes the subscriptions and assignments of a classic consumer group.
[[nodiscard]] Json coordinator_json(const auto& message, std::int16_t version) {
  Json json = to_json(message, version);
  if (json.text_of("protocolType") != "consumer") return json;
  std::vector<Json::Member> fields = json.members();
  for (auto& [name, value] : fields) {
    if (name == "members") value = Json::array_of(value.items(), with_consumer_protocol);
  }
  return Json::object(std::move(fields));
}

}  // namespace dohle::protocol
