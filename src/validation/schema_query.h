// What the check of a batch needs to know from the registry.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include <base/result.h>
#include <formats/parsed_schema.h>

namespace dohle::validation {

struct SchemaQuery {
  enum class Kind : std::uint8_t {
    kMembership,  // is the schema a version of the subject?
    kSchema,      // the schema itself; the subject, which may be empty, selects the context
  };
  Kind kind = Kind::kMembership;
  std::string id;  // as in serde::SchemaTag
  std::string subject;

  friend auto operator<=>(const SchemaQuery&, const SchemaQuery&) = default;
};

struct FoundSchema {
  std::shared_ptr<const registry::ParsedSchema> parsed = nullptr;  // only for kSchema
  std::size_t text_bytes = 0;
};

// kNotFound makes the record invalid. Any other error means that the registry gave no usable response.
using QueryResult = Result<FoundSchema>;

[[nodiscard]] inline bool is_missing(const QueryResult& result) {
  return !result && result.error().code == Errc::kNotFound;
}

}  // namespace dohle::validation
