// What Confluent's JsonSchemaData makes of Connect's data, and of JSON. The order of properties is none of it.
// tests/golden/generate_schemas tells how the file is made.
#include <algorithm>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <connect/converter.h>
#include <connect/json_text.h>
#include <connect/plugins.h>
#include <formats/json_schema/json_schema.h>

#include "schema_registry/golden_lines_test.h"
#include "schema_registry/json_schemas.h"
#include "schema_registry/json_values.h"

namespace dohle::connect {
namespace {

using ::testing::HasSubstr;

auto lines_of(const std::string& kind) { return golden_lines("tests/golden/connect/json_schema.txt", kind); }

JsonSchemaOptions options_of(const std::string& text) {
  JsonSchemaOptions out;
  out.numeric_decimals = text == "decimal.format=NUMERIC";
  out.optional_unless_required = text == "use.optional.for.nonrequired=true";
  return out;
}

// Members by their names, and fields of structs too.
Json in_order(const Json& json) {
  Json out = json.is_array() ? Json::array() : Json::object();
  if (json.is_array()) {
    std::vector<Json> items;
    for (const Json& item : json.items()) items.push_back(in_order(item));
    const auto is_field = [](const Json& item) { return item.find("field") != nullptr; };
    if (std::ranges::all_of(items, is_field)) {
      std::ranges::sort(items, {}, [](const Json& item) { return item.text_of("field"); });
    }
    return Json::array(std::move(items));
  }
  // 1.50 and 1.5 are one number.
  if (json.kind() == Json::Kind::kNumber)
    return Json::number(std::to_string(std::stod(json.dump())));
  if (!json.is_object()) return json;
  for (const Json::Member& member : json.members()) out.add(member.name, in_order(member.value));
  return dohle::sorted(out);
}
std::string in_order(const std::string& text) {
  const auto json = dohle::parse_json(text);
  return json ? in_order(*json).dump() : text;
}

std::string read_back(const std::string& schema, const std::string& value, const JsonSchemaOptions& options) {
  const auto parsed = registry::JsonSchema::parse(schema, {}, false);
  if (!parsed) return parsed.error().message;
  const auto type = from_json_schema(static_cast<const registry::JsonSchema&>(**parsed).root(), 0, options);
  if (!type) return type.error().message;
  const auto read = read_json_value(**type, *parse_json(value, Fractions::kExact));
  if (!read) return read.error().message;
  const auto text = (*make_converter("JsonConverter", {}))->from_connect({*type, *read});
  return text && *text ? **text : "refused";
}

TEST(JsonSchemaGolden, DataBecomesTheJsonThatConfluentMakesOfIt) {
  const auto lines = lines_of("write");
  ASSERT_GT(lines.size(), 80U);
  for (const auto& line : lines) {
    if (line[4] == "-") continue;
    SCOPED_TRACE(line[1] + " " + line[2]);
    const JsonSchemaOptions options = options_of(line[1]);
    const auto data = (*make_converter("JsonConverter", {}))->to_connect(line[3]);
    ASSERT_TRUE(data) << data.error().message;
    const auto schema = to_json_schema(*data->schema, options);
    ASSERT_TRUE(schema) << schema.error().message;
    EXPECT_EQ(in_order(*schema), in_order(line[4]));
    std::string value;
    const auto done = append_json_value(value, *data->schema, data->value, options);
    ASSERT_TRUE(done) << done.error().message;
    EXPECT_EQ(value, line[5]);
    if (line[6] != "refused") EXPECT_EQ(in_order(read_back(*schema, value, options)), in_order(line[6]));
  }
}

TEST(JsonSchemaGolden, JsonBecomesTheDataThatConfluentMakesOfIt) {
  const auto lines = lines_of("read");
  ASSERT_GE(lines.size(), 9U);
  for (const auto& line : lines) {
    SCOPED_TRACE(line[2]);
    EXPECT_EQ(in_order(read_back(line[2], line[3], options_of(line[1]))), in_order(line[4]));
  }
}

TEST(JsonSchemas, SayWhatConnectCannotHave) {
  EXPECT_THAT(read_back(R"({"type":"object","properties":{"next":{"$ref":"#"}}})", "{}", {}), HasSubstr("itself"));
  EXPECT_THAT(read_back(R"({"type":"object","properties":{"x":{}}})", "{}", {}), HasSubstr("x: Connect has no type"));
  EXPECT_THAT(read_back(R"({"type":"array"})", "[]", {}), HasSubstr("items"));
  EXPECT_THAT(read_back(R"({"type":"object","properties":{"x":{"type":"integer"}}})", R"({"x":"a"})", {}),
              HasSubstr("x: "));
}

}  // namespace
}  // namespace dohle::connect
