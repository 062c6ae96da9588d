#include <formats/schema_parser.h>
#include <formats/schema_tags.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::registry {
namespace {

struct TagCase {
  std::string type;
  std::string text;
  std::string record;
  std::string field;
};

TEST(SchemaTags, AreAddedListedAndRemovedInEveryFormat) {
  const std::vector<TagCase> cases = {
      {"AVRO",
       R"({"type":"record","name":"shop.Order","fields":[{"name":"to","type":["null",{"type":"array","items":
           {"type":"record","name":"Home","fields":[{"name":"zip","type":"string"}]}}]}]})",
       "shop.Order", "shop.Home.zip"},
      {"JSON", R"({"type":"object","properties":{"to":{"type":"array","items":{"properties":{"zip":{}}}}}})", "object",
       "object.to.array.object.zip"},
      {"PROTOBUF",
       R"(syntax = "proto3"; package shop; message Order { Home to = 1; message Home { string zip = 1; } })", "Order",
       "Order.Home.zip"}};
  for (const TagCase& one : cases) {
    SCOPED_TRACE(one.type);
    const auto plain = *parse_schema(one.type, one.text);
    const std::vector<EntityTags> tags = {{{one.record, false}, {"A"}}, {{one.field, true}, {"PII", "B"}}};
    const auto text = with_tags(*plain, tags, {});
    ASSERT_TRUE(text) << text.error().message;
    const auto tagged = parse_schema(one.type, *text);
    ASSERT_TRUE(tagged) << tagged.error().message << *text;
    EXPECT_EQ(inline_tags(**tagged), tags) << *text;
    EXPECT_EQ(*with_tags(**tagged, {}, tags), plain->text(false));
    EXPECT_FALSE(with_tags(*plain, {{{one.record + ".missing", true}, {"A"}}}, {}));
    EXPECT_THAT(top_level_fields(*plain), testing::ElementsAre("to"));
  }
}

}  // namespace
}  // namespace dohle::registry
