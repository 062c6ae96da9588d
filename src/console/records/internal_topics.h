// The records of __consumer_offsets, __transaction_state and __share_group_state as JSON. No I/O.
#pragma once

#include <optional>
#include <string_view>

#include <base/bytes.h>
#include <base/json.h>
#include <base/result.h>

namespace dohle::console {

// Decodes `value`, or without one the key. The fields are those of Kafka's schemas, after "type" for a key and
// "version" for a value.
[[nodiscard]] Result<Json> decode_coordinator_field(std::string_view topic, Bytes key, std::optional<Bytes> value);

}  // namespace dohle::console
