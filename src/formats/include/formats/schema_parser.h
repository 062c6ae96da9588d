// Parses a schema whose language is given by name.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include <base/result.h>
#include <formats/parsed_schema.h>

namespace dohle::registry {

// "AVRO" and its kin, in the order of the alphabet.
[[nodiscard]] std::span<const std::string_view> schema_types();

// `references` are the schemas that `text` may refer to, each after those that it refers to itself. kMalformed says
// what is wrong and where; kUnsupported: there is no such type. One that `is_new` is held to all rules; one that was
// stored by somebody else has to be read as it is.
[[nodiscard]] Result<std::shared_ptr<const ParsedSchema>> parse_schema(std::string_view type, std::string_view text,
                                                                       std::span<const NamedText> references = {},
                                                                       bool is_new = true);

}  // namespace dohle::registry
