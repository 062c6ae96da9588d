#include "files/resource_reader.h"

#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace dohle::apply {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

// Four lines.
std::string header_of(std::string_view kind) {
  return fmt::format("apiVersion: kafka.strimzi.io/v1\nkind: {}\nmetadata: {{name: a}}\nspec:\n", kind);
}

struct ReadResult : Diagnostics {
  DeclaredState state;
};

ReadResult read_text(std::string_view text) {
  ReadResult result;
  ResourceReader reader(result);
  reader.read("f", text);
  result.state = std::move(reader).finish();
  return result;
}

TEST(ResourceReader, ErrorsNameTheLine) {
  const std::string topic = header_of("KafkaTopic");
  const std::vector<std::pair<std::string, std::string>> cases{
      {topic + "  partition: 3", "f:5: spec.partition is not a known field"},
      {topic + "  replicas: 70000", "f:5: spec.replicas must be an integer"},
      {topic + "  config:\n    retention.ms:", "f:6: spec.config.retention.ms has no value"},
      {topic + "\tpartitions: 3", "f:5: invalid YAML"},
      {topic + "# \xE4 \n", "f:5: invalid trailing UTF-8"},
      {topic + topic, "f:5: this key is already set in line 1"},
      {topic + "---\n" + topic, "f:8: metadata.name declares topic:a again, after f:3"},
      {header_of("KafkaTopics"), "f:2: kind must be"},
  };
  for (const auto& [text, error] : cases) EXPECT_THAT(read_text(text).errors, ElementsAre(HasSubstr(error)));
}

TEST(ResourceReader, ErrorsDoNotQuotePasswords) {
  for (const char* value : {"canary", "*canary", "!canary", "{canary}", "\"canary", "{canary, canary}"}) {
    const auto result =
        read_text(header_of("KafkaUser") + "  authentication:\n    type: scram-sha-512\n    password: " + value);
    EXPECT_THAT(result.errors, ElementsAre(Not(HasSubstr("canary"))));
  }
}

TEST(ResourceReader, ReadsEncodingsMergesAndNumbers) {
  const std::string text =
      header_of("KafkaTopic") + "  config:\r\n    <<: {a: 1, b: &n 8.64e+07}\r\n    a: 1_000\r\n    c: *n\r\n";
  std::string utf16 = "\xFF\xFE";
  for (const char c : text) utf16 += {c, '\0'};
  EXPECT_THAT(read_text(utf16).errors, ::testing::ElementsAre(::testing::HasSubstr("save the file as UTF-8")));
  for (const std::string& bytes : {text, "\xEF\xBB\xBF" + text}) {
    auto result = read_text(bytes);
    EXPECT_THAT(result.errors, IsEmpty());
    EXPECT_EQ(result.state.topics["a"].settings, (PropertyMap{{"a", "1000"}, {"b", "86400000"}, {"c", "86400000"}}));
  }
}

TEST(ResourceReader, WarnsAboutHostNames) {
  for (const std::string_view host : {"*", "127.0.0.1", "::1", "127.0.0.0/8", "localhost"}) {
    const auto result = read_text(
        fmt::format("{}  authorization:\n    acls: [{{resource: {{type: cluster}}, operation: All, host: '{}'}}]",
                    header_of("KafkaUser"), host));
    EXPECT_EQ(result.warnings.empty(), host != "localhost") << host;
  }
}

TEST(ResourceReader, RejectsADenialOfAHostName) {
  const auto result = read_text(header_of("KafkaUser") +
                                "  authorization:\n"
                                "    acls: [{resource: {type: cluster}, operation: All, type: deny, host: localhost}]");
  EXPECT_THAT(result.errors, ElementsAre(HasSubstr("matches no client")));
}

TEST(ResourceReader, LimitsAliasesAndDepth) {
  std::string doubling = "- &a0 x\n";
  std::string nesting = doubling;
  for (int i = 0; i < 100; ++i) {
    doubling += fmt::format("- &a{0} [*a{1}, *a{1}]\n", i + 1, i);
    nesting += fmt::format("- &a{} [*a{}]\n", i + 1, i);
  }
  EXPECT_THAT(read_text(doubling).errors, ElementsAre(HasSubstr("aliases expand")));
  EXPECT_THAT(read_text(nesting).errors, ElementsAre(HasSubstr("nested")));
  EXPECT_THAT(read_text(std::string(100'000, '[')).errors, ElementsAre(HasSubstr("nested")));
}

}  // namespace
}  // namespace dohle::apply
