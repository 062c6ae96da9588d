#include "records/internal_topics.h"

#include <utility>
#include <variant>
#include <vector>

#include <base/base64.h>
#include <base/reader.h>
#include <protocol/coordinator_record.h>
#include <protocol/json.h>
#include <protocol/messages/consumer_protocol_assignment.h>
#include <protocol/messages/consumer_protocol_subscription.h>

namespace dohle::console {
namespace {

// Returns `field`, which is base64, unchanged if it is not such a message.
template <typename Message>
Json embedded_message(const Json& field) {
  const auto bytes = base64_decode(field.as_string());
  if (!bytes || bytes->size() < sizeof(std::int16_t)) return field;
  Reader reader{Bytes(*bytes)};
  const auto version = reader.read<std::int16_t>();
  const auto message = Message::decode(reader, version);
  return message ? protocol::to_json(*message, version) : field;
}

// For a member of a classic consumer group.
Json with_consumer_protocol(const Json& member) {
  std::vector<Json::Member> fields = member.members();
  for (auto& [name, value] : fields) {
    if (name == "subscription") value = embedded_message<protocol::ConsumerProtocolSubscription>(value);
    if (name == "assignment") value = embedded_message<protocol::ConsumerProtocolAssignment>(value);
  }
  return Json::object(std::move(fields));
}

Json with_first_member(Json::Member first, const Json& fields) {
  Json out = Json::object({std::move(first)});
  const bool is_consumer_group = fields.text_of("protocolType") == "consumer";
  for (const auto& [name, value] : fields.members())
    out.add(name,
            is_consumer_group && name == "members" ? Json::array_of(value.items(), with_consumer_protocol) : value);
  return out;
}

template <typename Key, typename Value>
Result<Json> decode_by(Result<Key> (*decode_key)(Bytes), Result<Value> (*decode_value)(std::int16_t, Bytes), Bytes key,
                       std::optional<Bytes> value) {
  if (!value) {
    DOHLE_ASSIGN(const Key decoded, decode_key(key));
    return std::visit(
        []<typename Message>(const Message& message) {
          return with_first_member({"type", Json(Message::kName)}, protocol::to_json(message, 0));
        },
        decoded);
  }
  DOHLE_ASSIGN(const std::int16_t type, protocol::coordinator_record_type(key));
  DOHLE_ASSIGN(const Value decoded, decode_value(type, *value));
  const auto version = load_be<std::int16_t>(value->data());
  return with_first_member(
      {"version", Json(int{version})},
      std::visit([&](const auto& message) { return protocol::to_json(message, version); }, decoded));
}

}  // namespace

Result<Json> decode_coordinator_field(std::string_view topic, Bytes key, std::optional<Bytes> value) {
  if (topic == "__consumer_offsets")
    return decode_by(protocol::decode_group_key, protocol::decode_group_value, key, value);
  if (topic == "__transaction_state")
    return decode_by(protocol::decode_transaction_key, protocol::decode_transaction_value, key, value);
  return decode_by(protocol::decode_share_key, protocol::decode_share_value, key, value);
}

}  // namespace dohle::console
