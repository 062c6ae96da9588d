#include "records/internal_topics.h"

#include <utility>
#include <variant>

#include <protocol/coordinator_json.h>
#include <protocol/coordinator_record.h>

namespace dohle::console {
namespace {

Json with_first_member(Json::Member first, const Json& fields) {
  Json out = Json::object({std::move(first)});
  for (const auto& [name, value] : fields.members()) out.add(name, value);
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
      std::visit([&](const auto& message) { return protocol::coordinator_json(message, version); }, decoded));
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
