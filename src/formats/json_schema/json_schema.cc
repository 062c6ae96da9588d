#include <formats/json_schema/json_schema.h>

#include "json_schema/validation.h"

namespace dohle::registry {

std::string JsonSchema::name() const { return root_->text_of("title"); }

std::string JsonSchema::text(bool normalized) const {
  return normalized ? sorted(documents_.front()).dump() : documents_.front().dump();
}

Result<std::vector<std::uint8_t>> JsonSchema::encode(const Json& value) const {
  DOHLE_TRY(json_schema::validate(*root_, value));
  const std::string text = value.dump();
  return std::vector<std::uint8_t>(text.begin(), text.end());
}

Result<Json> JsonSchema::decode(Bytes bytes) const { return parse_json(as_text(bytes)); }

}  // namespace dohle::registry
