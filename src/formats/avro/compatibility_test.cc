#include <formats/avro/compatibility.h>

#include <fstream>
#include <random>
#include <sstream>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "testing/canonical_form.h"

namespace dohle::registry::avro {
namespace {

std::vector<Conflict> compare(std::string_view reader, std::string_view writer) {
  const auto one = parse(reader);
  const auto other = parse(writer);
  EXPECT_TRUE(one && other) << reader << writer;
  auto found = find_incompatibilities((*one)->root(), (*other)->root());
  EXPECT_TRUE(found);
  return std::move(*found);
}

auto is_conflict(std::string rule, std::string place, std::string reader, std::string writer) {
  return testing::FieldsAre(rule, place, reader, writer, testing::_);
}

struct Golden {
  std::string reader;
  std::string writer;
  std::string answer;
  std::string canonical;
};

// What Avro's own Python library says; tests/compat/registry/make_golden.py asked it.
std::vector<Golden> read_golden() {
  std::ifstream file("src/formats/avro/golden/resolution.txt");
  std::vector<Golden> out;
  for (std::string line; std::getline(file, line);) {
    std::istringstream parts(line);
    Golden one;
    std::getline(parts, one.reader, '\t');
    std::getline(parts, one.writer, '\t');
    std::getline(parts, one.answer, '\t');
    std::getline(parts, one.canonical, '\t');
    out.push_back(std::move(one));
  }
  return out;
}

TEST(AvroCompatibility, AgreesWithAvrosOwnLibrary) {
  const auto all = read_golden();
  ASSERT_GE(all.size(), 200U);
  for (const Golden& one : all) {
    EXPECT_EQ(compare(one.reader, one.writer).empty() ? "yes" : "no", one.answer) << one.reader << "\n" << one.writer;
    EXPECT_EQ(canonical_form(**parse(one.reader)), one.canonical);
  }
}

TEST(AvroCompatibility, SaysWhichRuleWhereAndWhichTypes) {
  const auto record = [](std::string_view fields) {
    return R"({"type":"record","name":"shop.Order","fields":[)" + std::string(fields) + "]}";
  };
  const std::string address = R"({"name":"to","type":{"type":"record","name":"A","fields":[{"name":"zip","type":")";
  EXPECT_THAT(compare(record(address + R"(int"}]}})"), record(address + R"(string"}]}})")),
              testing::ElementsAre(
                  is_conflict("TYPE_MISMATCH", "field to.zip (at /fields/0/type/fields/0/type)", "int", "string")));
  EXPECT_THAT(
      compare(record(R"({"name":"a","type":"int"},{"name":"b","type":"int"})"), record(R"({"name":"a","type":"int"})")),
      testing::ElementsAre(
          is_conflict("READER_FIELD_MISSING_DEFAULT_VALUE", "field b (at /fields/1)", "int", "no such field")));
  EXPECT_THAT(
      compare(R"(["null","int"])", R"(["null","string"])"),
      testing::ElementsAre(is_conflict("MISSING_UNION_BRANCH", "at /", "union of null and int", "string")));
}

// Any schema reads what it has written itself, whatever order its text had; and the text that is kept is read as
// itself.
TEST(AvroCompatibility, HoldsOfEverySchemaWithItself) {
  for (const Golden& one : read_golden()) {
    EXPECT_TRUE(compare(one.reader, one.reader).empty()) << one.reader;
    const std::string text = (*parse(one.reader))->to_text();
    EXPECT_EQ((*parse(text))->to_text(), text);
    EXPECT_TRUE(compare(text, one.reader).empty() && compare(one.reader, text).empty()) << text;
  }
}

// Schemas with a byte changed here and there are refused or compared, and nothing else happens.
TEST(AvroCompatibility, SurvivesDamagedSchemas) {
  const auto all = read_golden();
  std::mt19937 random(7);
  int parsed = 0;
  for (int round = 0; round < 3000; ++round) {
    const Golden& one = all[random() % all.size()];
    std::string text = one.reader;
    for (int change = 0; change < 2; ++change) text[random() % text.size()] = "\"{}[],:ntR10"[random() % 12];
    const auto damaged = parse(text);
    if (!damaged) continue;
    ++parsed;
    EXPECT_TRUE(find_incompatibilities((*damaged)->root(), (*damaged)->root()).value().empty()) << text;
  }
  EXPECT_GT(parsed, 30);
}

TEST(AvroCompatibility, GivesUpWhatWouldTakeTooLong) {
  // Each record may be any of the others, and none of them ends well: there are more ways than anyone can try.
  std::string reader = "[";
  std::string writer = "[";
  constexpr int kRecords = 60;
  for (int at = 0; at < kRecords; ++at) {
    const auto record = [&](std::string_view more) {
      std::string fields;
      for (int other = 0; other <= at; ++other) {
        fields += (other == 0 ? "" : ",") + std::string(R"({"name":"f)") + std::to_string(other) +
                  R"(","type":{"type":"array","items":["null","R)" + std::to_string(other) + "\"]}}";
      }
      return (at == 0 ? "" : ",") + std::string(R"({"type":"record","name":"R)") + std::to_string(at) +
             R"(","fields":[)" + fields + std::string(more) + "]}";
    };
    reader += record(R"(,{"name":"z","type":"int"})");
    writer += record(R"(,{"name":"z","type":"string"})");
  }
  const auto one = parse(reader + "]");
  const auto other = parse(writer + "]");
  ASSERT_TRUE(one && other) << (one ? other.error().message : one.error().message);
  const auto found = find_incompatibilities((*one)->root(), (*other)->root());
  EXPECT_TRUE(!found || !found->empty());
}

TEST(AvroCompatibility, RefusesAChainOfRecordsThatIsLongerThanTheStack) {
  const auto is_compared = [](int length) {
    std::string text = R"([{"type":"record","name":"R0","fields":[]})";
    for (int at = 1; at <= length; ++at) {
      text += R"(,{"type":"record","name":"R)" + std::to_string(at) + R"(","fields":[{"name":"a","type":"R)" +
              std::to_string(at - 1) + R"("}]})";
    }
    const auto parsed = parse(text + "]").value();
    const Schema& last = *parsed->root().branches.back();
    return find_incompatibilities(last, last).has_value();
  };
  EXPECT_TRUE(is_compared(300));
  EXPECT_FALSE(is_compared(12'000));
}

TEST(AvroCompatibility, RejectsALogicalTypeThatGivesTheBytesAnotherMeaning) {
  const auto decimal = [](int precision, int scale) {
    return fmt::format(R"(["null",{{"type":"bytes","logicalType":"decimal","precision":{},"scale":{}}}])", precision,
                       scale);
  };
  EXPECT_THAT(compare(decimal(12, 4), decimal(12, 2)),
              testing::ElementsAre(is_conflict("LOGICAL_TYPE_MISMATCH", "at /1", "decimal(12, 4)", "decimal(12, 2)")));
  EXPECT_FALSE(compare(decimal(10, 2), decimal(12, 2)).empty());
  EXPECT_TRUE(compare(decimal(14, 2), decimal(12, 2)).empty());
  const std::string millis = R"({"type":"long","logicalType":"timestamp-millis"})";
  EXPECT_FALSE(compare(R"({"type":"long","logicalType":"timestamp-micros"})", millis).empty());
  EXPECT_FALSE(compare(millis, R"({"type":"int","logicalType":"date"})").empty());
  EXPECT_TRUE(compare(millis, R"("long")").empty());
}

TEST(AvroCompatibility, ComparesAUnionOfManyEventTypes) {
  const auto events = [](int count) {
    std::string out = R"(["null")";
    for (int event = 0; event < count; ++event) {
      out += fmt::format(R"(,{{"type":"record","name":"E{}","fields":[{{"name":"id","type":"long"}})", event);
      for (int field = 0; field < 15; ++field) out += fmt::format(R"(,{{"name":"f{}_{}","type":"int"}})", event, field);
      out += "]}";
    }
    return out + "]";
  };
  EXPECT_TRUE(compare(events(501), events(500)).empty());
  EXPECT_EQ(compare(events(500), events(501)).size(), 1U);
}

}  // namespace
}  // namespace dohle::registry::avro
