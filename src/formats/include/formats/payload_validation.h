// Checks a key or value from an untrusted producer against its schema, in any language, with bounded time and memory.
#pragma once

#include <cstddef>
#include <string>

#include <base/bytes.h>
#include <base/result.h>
#include <formats/parsed_schema.h>

namespace dohle::registry {

inline constexpr std::size_t kMaxJsonPayloadValues = 250'000;

// `body` follows the schema id, and begins with the message indexes for Protobuf. Stricter than decode(): it rejects
// trailing bytes, invalid UTF-8, and Protobuf fields with a wrong wire type. kMalformed names the field and the reason.
// Work that is not linear in the size of `body` is deducted from `steps_left`, and fails when none are left. A step
// takes up to about 100 ns.
[[nodiscard]] Result<> validate_payload(const ParsedSchema& schema, Bytes body, std::size_t& steps_left);

// The name for the subject name strategies. For Protobuf it takes the message indexes from the front of `body`.
[[nodiscard]] Result<std::string> take_record_name(const ParsedSchema& schema, Bytes& body);

}  // namespace dohle::registry
