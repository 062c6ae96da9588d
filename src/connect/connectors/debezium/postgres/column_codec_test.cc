#include "connectors/debezium/postgres/column_codec.h"

#include <random>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <connect/json_text.h>

#include "connectors/debezium/postgres/copy_text.h"
#include "connectors/debezium/times.h"

namespace dohle::connect::debezium {
namespace {

using ::testing::HasSubstr;

constexpr std::uint32_t kText = 25;
constexpr std::uint32_t kInt4 = 23;
constexpr std::uint32_t kNumeric = 1700;

const TypeCatalog& types() {
  static const TypeCatalog kTypes{{kText, {.name = "text"}},
                                  {1009, {.name = "_text", .element = kText}},
                                  {1007, {.name = "_int4", .element = kInt4}},
                                  {90'001, {.name = "hstore"}},
                                  {90'002, {.name = "loop", .base = 90'003}},
                                  {90'003, {.name = "pool", .base = 90'002}}};
  return kTypes;
}

std::string read(std::uint32_t type, std::string_view text, std::int32_t modifier = -1, const ValueModes& modes = {}) {
  const auto codec = ColumnCodec::make(type, modifier, types(), modes);
  if (!codec) return "no codec";
  const auto value = codec->read(text);
  return value ? to_text(SchemaAndValue{{}, *value}) : value.error().message;
}

TEST(ColumnCodec, ReadsArraysWithWhatTheyQuote) {
  EXPECT_EQ(read(1009, R"({a,"b \"c\", d",NULL,"NULL",""})"), R"([a, b "c", d, null, NULL, ])");
  EXPECT_EQ(read(1007, "[0:1]={5,6}"), "an array does not begin at index 1; exclude the column");
  EXPECT_THAT(read(1007, "{{1,2},{3,4}}"), testing::HasSubstr("several dimensions"));
  EXPECT_EQ(read(1082, "infinity"), "2147483647");
  EXPECT_THAT(read(1007, "{1,\"2"), HasSubstr("not a valid array"));
  EXPECT_THAT(read(1007, "{1,x}"), HasSubstr("not a valid integer"));
}

TEST(ColumnCodec, ReadsPairs) {
  EXPECT_EQ(read(90'001, R"("a"=>"1", "q\"x"=>NULL)"), R"({"a":"1","q\"x":null})");
  EXPECT_EQ(read(90'001, ""), "{}");
  EXPECT_THAT(read(90'001, R"("a"=>)"), HasSubstr("not a valid hstore"));
}

TEST(ColumnCodec, SaysWhatTakesANumberThatIsNone) {
  constexpr std::int32_t kTenWithTwoDigits = ((10 << 16) | 2) + 4;
  EXPECT_THAT(read(kNumeric, "NaN", kTenWithTwoDigits), HasSubstr("decimal.handling.mode=string"));
  EXPECT_EQ(read(kNumeric, "NaN", kTenWithTwoDigits, {.numbers = ValueModes::Numbers::kString}), "NAN");
  EXPECT_THAT(read(kNumeric, "1.234", kTenWithTwoDigits), HasSubstr("2 digits"));
}

TEST(ColumnCodec, LeavesOutWhatItDoesNotKnow) {
  EXPECT_EQ(read(603, "(1,1),(0,0)"), "no codec");  // a box
  EXPECT_EQ(read(90'002, "x"), "no codec");         // domains that lead to each other
  EXPECT_NE(read(603, "(1,1),(0,0)", -1, {.unknown_types = ValueModes::UnknownTypes::kBytes}), "no codec");
}

TEST(ColumnCodec, KnowsDefaultsAsTheCatalogWritesThem) {
  const auto text = [](std::string_view expression) {
    return to_json(ColumnCodec::make(kText, -1, types(), {})->default_value(expression));
  };
  EXPECT_EQ(text("'it''s'::text"), "\"it's\"");
  EXPECT_EQ(text("NULL::text"), "null");
  EXPECT_EQ(text("lower('X'::text)"), "\"\"");
}

TEST(Times, ReadWhatPostgresWrites) {
  std::mt19937_64 random(1);
  for (int i = 0; i < 2000; ++i) {
    const std::int64_t day = static_cast<std::int64_t>(random() % 3'000'000) - 700'000;
    const std::int64_t micros = static_cast<std::int64_t>(random() % kDayMicros);
    const std::string text = day_text(day) + " " + time_text(micros);
    if (text.front() == '-' || text.front() == '+') continue;  // PostgreSQL has no signs there
    const auto moment = parse_moment(text + "+00");
    ASSERT_TRUE(moment) << text;
    EXPECT_EQ(*moment, day * kDayMicros + micros) << text;
    EXPECT_EQ(*parse_day(day_text(day)), day);
  }
  EXPECT_EQ(*parse_moment("2020-01-01 00:00:00-02:30"), *parse_moment("2020-01-01 02:30:00"));
  EXPECT_EQ(parse_interval("-1 years -2 mons +3 days -04:05:06.5")->iso(), "P-1Y-2M3DT-4H-5M-6.5S");
  for (const char* wrong : {"", "2020", "2020-13-01 00:00:00", "2020-01-01 99:00:00", "2020-01-01 00:00:00x"}) {
    EXPECT_FALSE(parse_moment(wrong)) << wrong;
  }
  EXPECT_FALSE(parse_interval("3 weeks"));
}

TEST(Times, BeyondSixtyFourBitsKeepTheirSign) {
  EXPECT_EQ(*parse_moment("294276-12-31 23:59:59"), kInfiniteMicros);
  EXPECT_EQ(parse_interval("178000000 years")->in_micros(), INT64_MAX);
  EXPECT_EQ(parse_interval("-178000000 years")->in_micros(), INT64_MIN);
}

TEST(CopyText, ReadsItsEscapes) {
  std::string line = "a\\tb\t\\N\t\t\\\\N\n";
  const auto row = read_copy_row(line);
  ASSERT_TRUE(row);
  ASSERT_EQ(row->size(), 4U);
  EXPECT_EQ((*row)[0].text, "a\tb");
  EXPECT_EQ((*row)[1].kind, Cell::Kind::kNull);
  EXPECT_EQ((*row)[2].text, "");
  EXPECT_EQ((*row)[3].text, "\\N");
  for (std::string wrong : {"\\", "a\\q", "a\\N"}) EXPECT_FALSE(read_copy_row(wrong));
}

}  // namespace
}  // namespace dohle::connect::debezium
