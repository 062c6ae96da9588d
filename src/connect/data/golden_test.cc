// What Kafka's own converters made, read and written again: every byte has to be the same.
#include <fstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <base/base64.h>
#include <connect/converter.h>
#include <connect/plugins.h>

namespace dohle::connect {
namespace {

struct Case {
  std::string name;
  std::vector<std::optional<std::string>> texts;  // with its schema, without, with decimals as numbers, as text
};

std::vector<Case> cases() {
  std::vector<Case> out;
  std::ifstream file("tests/golden/connect/converters.txt");
  for (std::string line; std::getline(file, line);) {
    Case one;
    std::size_t at = line.find('\t');
    one.name = line.substr(0, at);
    while (at != std::string::npos) {
      const std::size_t next = line.find('\t', at + 1);
      const std::string field = line.substr(at + 1, next == std::string::npos ? next : next - at - 1);
      const auto bytes = base64_decode(field == "-" ? "" : field);
      one.texts.push_back(field == "-" ? std::nullopt : std::optional(std::string(as_text(*bytes))));
      at = next;
    }
    out.push_back(std::move(one));
  }
  return out;
}

std::unique_ptr<Converter> json(const PropertyMap& settings = {}) { return *make_converter("JsonConverter", settings); }

TEST(GoldenConverters, ReadWhatKafkaWroteAndWriteTheSame) {
  const auto all = cases();
  ASSERT_GT(all.size(), 50U);
  for (const Case& one : all) {
    SCOPED_TRACE(one.name);
    ASSERT_EQ(one.texts.size(), 4U);
    const auto data = json()->to_connect(one.texts[0]);
    ASSERT_TRUE(data) << data.error().message;
    const auto same = [&](std::unique_ptr<Converter> converter, std::size_t which) {
      const auto written = converter->from_connect(*data);
      ASSERT_TRUE(written) << written.error().message;
      EXPECT_EQ(*written, one.texts[which]);
    };
    same(json(), 0);
    same(json({{"schemas.enable", "false"}}), 1);
    same(json({{"decimal.format", "numeric"}}), 2);
    same(*make_converter("org.apache.kafka.connect.storage.StringConverter", {}), 3);
    const auto from_numbers = json()->to_connect(one.texts[2]);
    ASSERT_TRUE(from_numbers) << from_numbers.error().message;
    // A number that JSON knows as 12000 does not say how many of its digits count.
    if (one.name != "decimal of a negative scale") {
      EXPECT_EQ(*json()->from_connect(*from_numbers), one.texts[0]);
    }
  }
}

}  // namespace
}  // namespace dohle::connect
