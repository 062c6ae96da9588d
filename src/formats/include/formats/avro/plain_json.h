// Avro values as plain JSON: unions have no wrappers, and logical types have their usual form. encoder.h reads it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <base/bytes.h>
#include <base/result.h>
#include <formats/avro/schema.h>

namespace dohle::registry::avro {

// The member that names a record if its union has several, which may have the same fields. No field has this name.
inline constexpr std::string_view kTypeMember = "@type";
[[nodiscard]] bool needs_type_member(const Schema& union_schema, const Schema& branch);

enum class Unions : std::uint8_t { kPlain, kWrapped };

// Appends the value at the start of `bytes`, and returns the bytes after it. Decimals become exact numbers; dates,
// times and timestamps ISO 8601 strings; UUIDs their usual text. A value that logical_types.h cannot write has its
// underlying type. U+FFFD replaces invalid UTF-8. Fails like decode().
[[nodiscard]] Result<Bytes> append_plain_json(std::string& out, const Schema& schema, Bytes bytes,
                                              Unions unions = Unions::kPlain);

// As a number, or as one of the strings "NaN", "Infinity" and "-Infinity".
[[nodiscard]] Json fraction_json(float value);
[[nodiscard]] Json fraction_json(double value);

}  // namespace dohle::registry::avro
