#include "records/field_filter.h"

#include <string>
#include <utility>

#include <base/json.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::console {
namespace {

class JsonFields final : public FieldSource {
 public:
  explicit JsonFields(std::string json) : json_(std::move(json)) {}
  bool visit(const FieldPath& path, const JsonVisitor& visitor) override {
    return visit_json_path(json_, path.steps, visitor);
  }

 private:
  std::string json_;
};

TEST(FieldFilterTest, ComparesFields) {
  JsonFields record(R"( { "note": "}\"amount\":1,\\", "amount" : 100.50, "big": 9007199254740993, "long": "42",
      "na\u006de": "\uae40 \ud83d\ude00", "a.b": true, "none": null, "word": "null", "tags": ["x", "y"], "debt": -0.5,
      "items": [{"sku": "A", "n": 1}, {"sku": "B", "n": 2e1}], "inner": {"amount": 1}})");
  for (const char* text : {"",
                           "value.amount > 100",
                           "value.amount > \"100\" and value.amount = '100.5'",
                           "value.long < '100' and value.long != '042'",
                           "value.amount = 1.005e2",
                           "value.amount<=100.5 AND value.amount >= 100.5",
                           "value.big > 9007199254740992",
                           "value.long = 42",
                           "value.name = \"김 😀\"",
                           "value[\"a.b\"] = true",
                           "value.none = null",
                           "value.word != null",
                           "value.tags != null",
                           "value.tags = 'y'",
                           "value.items.sku = 'B'",
                           "value.items[1].n = 20",
                           "value.*.amount = 1",
                           "value.none exists",
                           "not value.missing exists",
                           "value.debt < 0 and value.debt > -1",
                           "value.name contains '김'",
                           R"(value.items[*].sku matches '^\w$')",
                           "value.amount = 1 and value.long = 1 or value.long = 42",
                           "value.word > 'a'",
                           "value.inner contains 'amount'"}) {
    EXPECT_TRUE(FieldFilter::parse(text).value().accepts(record)) << text;
  }
  for (const char* text :
       {"value.amount = 1", "value.big = 9007199254740992", "value.missing != 1", "value.missing = null",
        "value.word = null", "value.none = 'null'", "value.items[0].sku = 'B'", "value.name > 0",
        "value.tags[2] exists", "value.amount = 1 and (value.long = 1 or value.long = 42)", "not value.amount > 1",
        "value.none contains 'n'"}) {
    EXPECT_FALSE(FieldFilter::parse(text).value().accepts(record)) << text;
  }
}

TEST(FieldFilterTest, ComparesTimesAndDecimalsByValue) {
  JsonFields record(R"({"at": "2026-03-02T03:00:00.000Z", "day": "2026-03-02", "time": "09:30:00.000",
                        "total": {"value":"BNI=","precision":4,"scale":2}})");
  for (const char* text : {"value.at = '2026-03-02T12:00:00+09:00'", "value.at > '2026-03-02T11:59:59.999999+09:00'",
                           "value.at < '2026-03-01 23:00-05'", "value.at = 1772420400000", "value.at > '2026-03-02'",
                           "value.day = '2026-03-02'", "value.time = '9:30'", "value.total = 12.34",
                           "value.total < 12.340000000000000001"}) {
    EXPECT_TRUE(FieldFilter::parse(text).value().accepts(record)) << text;
    EXPECT_FALSE(FieldFilter::parse(std::string("not ") + text).value().accepts(record)) << text;
  }
  EXPECT_TRUE(FieldFilter::parse("timestamp > '2026-03-02T12:00:00+09:00'"));
}

TEST(FieldFilterTest, ErrorsHaveAPosition) {
  for (const std::string& text : std::initializer_list<std::string>{
           "amount > 1", "value.a", "value.a = kr", "value.a = 'kr", "value.a > true", "(value.a = 1", "value.a = 1 x",
           "value.a matches '('", "value.a.length() > 1", "headers = 1", "value.** = 1", "timestamp > '2024'",
           "value.a contains 1", std::string(100'000, '(')}) {
    const auto filter = FieldFilter::parse(text);
    ASSERT_FALSE(filter) << text;
    EXPECT_THAT(filter.error().message, testing::StartsWith("at character "));
  }
  EXPECT_THAT(FieldFilter::parse("value.이름 ~ 1").error().message, testing::StartsWith("at character 10:"));
}

TEST(JsonTextTest, UnescapesOnlyVisibleCharacters) {
  EXPECT_EQ(unescaped_json(R"(["\uae40\/\ud83d\ude00\u003c"])"), R"(["김/😀<"])");
  for (const char* kept : {R"("\\uae40")", R"("\u0022\u005c\u0000\n\u202e\ud83d")", "\\", "\\u12"})
    EXPECT_EQ(unescaped_json(kept), kept);
}

}  // namespace
}  // namespace dohle::console
