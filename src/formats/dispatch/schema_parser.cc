#include <formats/schema_parser.h>

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <formats/avro/avro_schema.h>
#include <formats/json_schema/json_schema.h>
#include <formats/protobuf/protobuf_schema.h>

namespace dohle::registry {
namespace {

constexpr std::array<std::string_view, 3> kTypes = {"AVRO", "JSON", "PROTOBUF"};
constexpr std::array kParsers = {&AvroSchema::parse, &JsonSchema::parse, &ProtobufSchema::parse};

}  // namespace

std::span<const std::string_view> schema_types() { return kTypes; }

Result<std::shared_ptr<const ParsedSchema>> parse_schema(std::string_view type, std::string_view text,
                                                         std::span<const NamedText> references, bool is_new) {
  const auto known = std::ranges::find(kTypes, type);
  if (known == kTypes.end()) {
    return fail(Errc::kUnsupported,
                fmt::format("unknown schema type {}; supported are {}", type.substr(0, 50), fmt::join(kTypes, ", ")));
  }
  return kParsers.at(static_cast<std::size_t>(known - kTypes.begin()))(text, references, is_new);
}

}  // namespace dohle::registry
