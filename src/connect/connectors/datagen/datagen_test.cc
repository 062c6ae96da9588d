#include <regex>

#include <connect/converter.h>
#include <connect/plugins.h>
#include <fmt/format.h>
#include <formats/avro/codec.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <runtime/live/system.h>

#include "connectors/datagen/datagen_source.h"
#include "connectors/datagen/quickstarts.h"
#include "connectors/datagen/string_pattern.h"
#include "connectors/datagen/value_generator.h"

namespace dohle::connect::datagen {
namespace {

using testing::HasSubstr;

// The JSON of `count` generated values with spaces between them, or the error.
std::string generated(std::string_view schema, int count, std::uint64_t before = 0) {
  const auto document = registry::avro::parse(schema);
  if (!document) return document.error().message;
  auto generator = ValueGenerator::make((*document)->root(), before);
  if (!generator) return generator.error().message;
  SeededRandom random(1);
  std::string out;
  for (int at = 0; at < count; ++at) {
    const auto bytes = generator->next(random);
    if (!bytes) return bytes.error().message;
    const auto value = registry::avro::decode((*document)->root(), as_bytes(*bytes));
    out += (at == 0 ? "" : " ") + (value ? value->dump() : value.error().message);
  }
  return out;
}

std::string with_args(std::string_view type, std::string_view args) {
  return fmt::format(R"({{"type":{},"arg.properties":{{{}}}}})", type, args);
}

TEST(Datagen, StringsMatchTheirRegex) {
  SeededRandom random(7);
  for (const char* regex : {"User_[1-9]{0,2}", R"(^(ab|c\d+)*\.[^a-z]\w?\s\S$)", "(?:x|y{2,}|)[-a][b-]", "grün.", ""}) {
    const auto pattern = StringPattern::parse(regex, 5);
    ASSERT_TRUE(pattern) << pattern.error().message;
    const std::regex judge(regex);
    for (int at = 0; at < 100; ++at) {
      const std::string text = pattern->generate(random);
      EXPECT_TRUE(std::regex_match(text, judge)) << regex << ": " << text;
    }
  }
  for (const char* regex : {"(a", "a)", "[a", "[z-a]", "a{3,1}", "*", R"(\1)", "(?=a)", "(a{1000}){10000}"}) {
    EXPECT_FALSE(StringPattern::parse(regex, 5)) << regex;
  }
}

TEST(Datagen, IterationsWrapAndContinue) {
  const std::string wraps = with_args(R"("int")", R"("iteration":{"start":1,"restart":8,"step":3,"initial":4})");
  EXPECT_EQ(generated(wraps, 4), "4 7 3 6");
  EXPECT_EQ(generated(wraps, 2, 2), "3 6");
  EXPECT_EQ(generated(with_args(R"("long")", R"("iteration":{"start":2,"restart":-1})"), 4), "2 1 0 2");
  EXPECT_EQ(generated(with_args(R"("double")", R"("iteration":{"start":0.5})"), 2), "0.5 1.5");
  EXPECT_EQ(generated(with_args(R"("boolean")", R"("iteration":{"start":true})"), 3), "true false true");
  EXPECT_EQ(generated(with_args(R"("string")", R"("iteration":{"start":9},"prefix":"n","suffix":"!")"), 2),
            R"("n9!" "n10!")");
}

TEST(Datagen, FollowsAnnotations) {
  using testing::MatchesRegex;
  EXPECT_THAT(generated(with_args(R"("int")", R"("range":{"min":3,"max":5})"), 50), MatchesRegex("([34] ?){50}"));
  EXPECT_EQ(generated(with_args(R"("boolean")", R"("odds":1)"), 2), "true true");
  EXPECT_THAT(generated(with_args(R"("string")", R"("regex":"a+","length":{"min":3,"max":5})"), 20),
              MatchesRegex("(\"a{3,4}\" ?){20}"));
  EXPECT_EQ(generated(with_args(R"("array","items":"null")", R"("length":2)"), 1), "[null,null]");
  EXPECT_EQ(generated(with_args(R"("map","values":"null")", R"("length":3,"keys":{"options":["k"]})"), 1),
            R"({"k":null})");
  EXPECT_EQ(generated(with_args(R"("record","name":"R","fields":[{"name":"a","type":["null","int"]},
                                   {"name":"b","type":"string","default":"x"}])",
                                R"("options":[{"a":1}])"),
                      1),
            R"({"a":{"int":1},"b":"x"})");
}

TEST(Datagen, RejectsInvalidAnnotations) {
  EXPECT_THAT(generated(with_args(R"("int")", R"("range":{"min":3,"max":3})"), 1), HasSubstr("less than"));
  EXPECT_THAT(generated(with_args(R"("int")", R"("range":{"max":3000000000})"), 1), HasSubstr("2147483647"));
  EXPECT_THAT(generated(with_args(R"("int")", R"("options":["x"])"), 1), HasSubstr("does not fit"));
  EXPECT_THAT(generated(with_args(R"("int")", R"("iteration":{"start":1,"step":0})"), 1), HasSubstr("step"));
  EXPECT_THAT(generated(R"({"type":"record","name":"R","fields":[{"name":"next","type":["null","R"]}]})", 1),
              HasSubstr("field next: the type contains itself"));
  EXPECT_THAT(generated(with_args(R"("array","items":)" +
                                      with_args(R"("string")", R"("prefix":")" + std::string(99'999, 'x') + '"'),
                                  R"("length":1000)"),
                        1),
              HasSubstr("exceeds 16 MiB"));
}

class DatagenConnector : public testing::Test {
 protected:
  static Config config_of(PropertyMap settings) {
    settings.insert({{"kafka.topic", "t"}, {"max.interval", "0"}});
    return {datagen_source().keys(), std::move(settings)};
  }
  // Starts a task at `offset`, and polls once.
  std::vector<SourceRecord> poll(PropertyMap settings, const Value& offset = {}, std::size_t task = 0) {
    const Config config = config_of(std::move(settings));
    runtime::Cancellation interruption;
    interruption.cancel();  // no pauses
    auto source = datagen_source().make_source(
        {config, task, 2, [&](const Value&) { return offset; }, interruption, *files_, *clock_});
    EXPECT_TRUE(source) << source.error().message;
    if (!source) return {};
    auto records = (*source)->poll();
    EXPECT_TRUE(records) << records.error().message;
    return records.value_or(std::vector<SourceRecord>());
  }
  static std::string error_of(PropertyMap settings) {
    const ConfigErrors errors = datagen_source().check(config_of(std::move(settings)));
    return errors.empty() ? "" : errors.front().why;
  }

  std::unique_ptr<runtime::FileSystem> files_ = runtime::make_system_files();
  std::unique_ptr<runtime::Clock> clock_ = runtime::make_system_clock();
};

TEST_F(DatagenConnector, EveryQuickstartGeneratesKeyedRecords) {
  EXPECT_EQ(quickstarts().size(), 38U);
  const auto converter = make_converter("JsonConverter", {});
  for (const Quickstart& one : quickstarts()) {
    SCOPED_TRACE(one.name);
    const auto records = poll({{"quickstart", std::string(one.name)}, {"iterations", "5"}});
    ASSERT_EQ(records.size(), 5U);
    EXPECT_EQ(records[4].key.value, find(records[4].value, one.key_field).value().value);
    EXPECT_TRUE((*converter)->from_connect(records[4].value));
  }
  EXPECT_THAT(to_text(poll({{"quickstart", "Pageviews"}, {"iterations", "2"}}).at(1).value),
              testing::MatchesRegex(R"(Struct\{viewtime=11,userid=User_[1-9],pageid=Page_[0-9]{2}\})"));
}

TEST_F(DatagenConnector, ARestartContinuesTheSameSequenceUpToIterations) {
  const PropertyMap settings = {{"quickstart", "orders"}, {"iterations", "10"}, {"random.seed", "42"}};
  const auto whole = poll(settings);
  ASSERT_EQ(whole.size(), 10U);
  const auto rest = poll(settings, whole[5].offset);
  ASSERT_EQ(rest.size(), 4U);
  for (std::size_t at = 0; at < rest.size(); ++at) EXPECT_EQ(rest[at].value.value, whole[6 + at].value.value);
  EXPECT_EQ(rest[0].headers[0].value.value, Value(1));  // task.generation
  EXPECT_TRUE(poll(settings, rest.back().offset).empty());
  EXPECT_EQ(poll(settings).at(9).value.value, whole[9].value.value);
  EXPECT_NE(poll(settings, {}, 1).at(9).value.value, whole[9].value.value);
}

TEST_F(DatagenConnector, ValidatesItsSettings) {
  EXPECT_EQ(error_of({{"quickstart", "users"}}), "");
  EXPECT_THAT(error_of({}), HasSubstr("exactly one"));
  EXPECT_THAT(error_of({{"quickstart", "users"}, {"schema.string", "{}"}}), HasSubstr("exactly one"));
  EXPECT_THAT(error_of({{"quickstart", "users"}, {"schema.keyfield", "age"}}), HasSubstr("no field age"));
  EXPECT_THAT(error_of({{"quickstart", "users"}, {"random.seed", "1x"}}), HasSubstr("random.seed"));
  EXPECT_THAT(error_of({{"schema.string", R"("int")"}}), HasSubstr("not a record"));
  EXPECT_EQ(error_of({{"schema.filename", "users_schema.avro"}, {"schema.keyfield", "userid"}}), "");
  EXPECT_EQ(error_of({{"schema.filename", "purchase.avro"}}), "");
  EXPECT_EQ(error_of({{"schema.filename", "shoes.avro"}}), "");
  EXPECT_THAT(error_of({{"schema.filename", "missing.avsc"}}), HasSubstr("schema.filename"));
}

}  // namespace
}  // namespace dohle::connect::datagen
