#include "connectors/debezium/column_masks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "connectors/debezium/postgres/postgres_records.h"
#include "connectors/debezium/postgres/settings.h"
#include "connectors/debezium/postgres/table_shape.h"

namespace dohle::connect::debezium {
namespace {

constexpr std::size_t kAny = std::string::npos;
const Value kText = "äöü € \U0001F600";

Value masked(std::string_view setting, const Value& value, std::size_t longest = kAny) {
  const auto mask = ColumnMask::parse(setting);
  return mask ? mask->apply(value, longest) : Value(mask.error().message);
}

TEST(ColumnMasks, StarsSayNothingOfTheValue) {
  EXPECT_EQ(masked("column.mask.with.3.chars", kText), Value("***"));
  EXPECT_EQ(masked("column.mask.with.0.chars", kText), Value(""));
  EXPECT_EQ(masked("column.mask.with.3.chars", {}), Value("***"));
}

TEST(ColumnMasks, TextsAreCutBetweenCharacters) {
  EXPECT_EQ(masked("column.truncate.to.2.chars", kText), Value("äö"));
  EXPECT_EQ(masked("column.truncate.to.7.chars", kText), Value("äöü € "));
  EXPECT_EQ(masked("column.truncate.to.8.chars", kText), kText);
  EXPECT_EQ(masked("column.truncate.to.8.chars", {}), Value());
}

// As Java's MessageDigest has it, of the text as an object and as UTF-8.
TEST(ColumnMasks, DigestsAreThoseOfDebezium) {
  const Value text = "ä€ \U0001F600";
  EXPECT_EQ(masked("column.mask.hash.SHA-256.with.salt.salt", text),
            Value("060911f4eb7c0d277918f1625ef12b284be211c2fd0ebc08a2162f2a0681fa27"));
  EXPECT_EQ(masked("column.mask.hash.v2.SHA-512.with.salt.salt", text, 20), Value("e3f6e5b5b7b1925087be"));
}

// Debezium leaves JSON readable, whatever the schema says.
TEST(ColumnMasks, HideWhateverIsSentAsText) {
  constexpr std::uint32_t kJson = 114;
  constexpr std::uint32_t kInt4 = 23;
  const Config config(settings(), {{"topic.prefix", "shop"}, {"column.mask.with.3.chars", "public.items.(data|id)"}});
  const CatalogTable table{.schema = "public", .name = "items"};
  const TableShape shape = TableShape::make(table, {{"id", kInt4, -1}, {"data", kJson, -1}}, {},
                                            *CaptureFilter::of(config), postgres_style(config));
  const auto row = shape.read({{Cell::Kind::kText, "7"}, {Cell::Kind::kText, R"({"card":"1234"})"}});
  ASSERT_TRUE(row);
  EXPECT_EQ(row->value.as<Value::Struct>()->fields, (Value::List{7, "***"}));
}

TEST(ColumnMasks, WhatIsNoMaskIsNamed) {
  for (const char* setting :
       {"column.mask.with.x.chars", "column.mask.with..chars", "column.mask.hash.SHA-256.with.salt",
        "column.truncate.to.-1.chars", "column.mask.hash.MD5.with.salt.a"}) {
    const auto mask = ColumnMask::parse(setting);
    ASSERT_FALSE(mask) << setting;
    EXPECT_THAT(mask.error().message, testing::HasSubstr(setting));
  }
}

}  // namespace
}  // namespace dohle::connect::debezium
