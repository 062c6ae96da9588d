#include <base/config_keys.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle {
namespace {

class ConfigKeysTest : public ::testing::Test {
 protected:
  static constexpr int kCases = 500;

  std::string random_text(std::string_view alphabet, std::size_t min_size) {
    std::string out(min_size + random_() % 4, ' ');
    for (char& c : out) c = alphabet[random_() % alphabet.size()];
    return out;
  }

  std::string padded(const std::string& text) {
    return random_text(" \t\r\n\f", 0) + text + random_text(" \t\r\n\f", 0);
  }

  std::string in_random_case(std::string word) {
    for (char& c : word) c = static_cast<char>(random_() % 2 == 0 ? c : c - 'a' + 'A');
    return word;
  }

  // Empty if the value is accepted.
  static std::string rejection(const ConfigKey& key, const std::string& value, KeyRules rules = 0) {
    const auto read = read_keys({{std::string(key.name), value}}, {key}, rules);
    EXPECT_TRUE(read || read.error().code == Errc::kInvalidConfig);
    return read ? "" : read.error().message;
  }

  template <typename Integer>
  void check_random_ranges() {
    constexpr std::int64_t kLimit = std::numeric_limits<Integer>::max() / 4;
    std::uniform_int_distribution<std::int64_t> bound(std::numeric_limits<Integer>::is_signed ? -kLimit : 0, kLimit);
    for (int i = 0; i < kCases; ++i) {
      const std::int64_t min = bound(random_);
      const std::int64_t max = std::max(min, bound(random_));
      for (const std::int64_t number : {min - 1, min, bound(random_), max, max + 1}) {
        Integer variable = 7;
        const std::string text = padded(std::to_string(number));
        const bool is_valid = number >= min && number <= max;
        EXPECT_EQ(rejection(config_key("n", variable, min, max, ""), text),
                  is_valid ? "" : fmt::format("n is '{}'; expected an integer from {} to {}", text, min, max));
        EXPECT_EQ(static_cast<std::int64_t>(variable), is_valid ? number : 7);
      }
    }
  }

  std::mt19937_64 random_{1};
};

TEST_F(ConfigKeysTest, AcceptsExactlyTheIntegersInRange) {
  check_random_ranges<std::int16_t>();
  check_random_ranges<std::int32_t>();
  check_random_ranges<std::int64_t>();
  check_random_ranges<std::size_t>();
}

TEST_F(ConfigKeysTest, RejectsMalformedIntegers) {
  std::int64_t variable = 7;
  const ConfigKey key = config_key("n", variable, INT64_MIN, INT64_MAX, "");
  for (int i = 0; i < kCases; ++i) {
    std::string text = random_text("0123456789", 1);
    text.insert(random_() % (text.size() + 1), random_text("+.,xe_", 1));
    EXPECT_EQ(rejection(key, padded(text), kKafkaWording),
              "Invalid value " + text + " for configuration n: Not a number");
  }
  EXPECT_NE(rejection(key, ""), "");
  EXPECT_NE(rejection(key, " 1", kUntrimmed), "");
  EXPECT_NE(rejection(key, "9223372036854775808"), "");
  EXPECT_EQ(rejection(key, "9223372036854775808", kLenient), "");
  EXPECT_EQ(rejection(key, " ", kBlankIsUnset), "");
  EXPECT_EQ(variable, 7);
}

TEST_F(ConfigKeysTest, AcceptsExactlyTheFractionsInRange) {
  for (int i = 0; i < kCases; ++i) {
    double variable = 7;
    const double number = static_cast<double>(random_() % 17) / 16;
    const ConfigKey key = config_key("f", variable, 0.25, 0.75, "");
    const bool is_valid = number >= 0.25 && number <= 0.75;
    EXPECT_EQ(rejection(key, padded(fmt::format("{}", number))).empty(), is_valid);
    EXPECT_EQ(variable, is_valid ? number : 7);
    EXPECT_EQ(rejection(key, "nan"), "f is 'nan'; expected a number from 0.25 to 0.75");
  }
}

TEST_F(ConfigKeysTest, ReadsBooleansInAnyCase) {
  for (int i = 0; i < kCases; ++i) {
    const bool wanted = random_() % 2 == 0;
    bool variable = !wanted;
    const ConfigKey key = config_key("b", variable);
    EXPECT_EQ(rejection(key, padded(in_random_case(wanted ? "true" : "false"))), "");
    const std::string other = random_text("truyes01", 0);
    EXPECT_EQ(rejection(key, other), "b is '" + other + "'; expected true or false");
    EXPECT_EQ(variable, wanted);
    EXPECT_EQ(rejection(key, other, kLenient), "");
    EXPECT_FALSE(variable);
  }
}

TEST_F(ConfigKeysTest, StoresAWordAsTheTableSpellsIt) {
  for (int i = 0; i < kCases; ++i) {
    const std::string word = random_text("abcxyz", 1);
    const std::string given = in_random_case(word);
    std::string variable;
    const ConfigKey key = choice_key("w", variable, {"other", word}, "");
    EXPECT_EQ(rejection(key, padded(given)), "");
    EXPECT_EQ(variable, word);
    EXPECT_EQ(rejection(key, given, kExactCase).empty(), given == word);
    EXPECT_EQ(rejection(key, "no"), "w is 'no'; expected one of other, " + word);
  }
}

TEST_F(ConfigKeysTest, SplitsListsAndDropsEmptyItems) {
  for (int i = 0; i < kCases; ++i) {
    std::vector<std::string> items;
    std::string text;
    for (auto count = random_() % 5; count > 0; --count) {
      const std::string item = random_text("abc.", 0);
      if (!item.empty()) items.push_back(item);
      text += padded(item) + (count > 1 ? "," : "");
    }
    std::vector<std::string> variable{"default"};
    EXPECT_EQ(rejection(config_key("l", variable, ""), text), "");
    EXPECT_EQ(variable, items);
  }
}

TEST_F(ConfigKeysTest, NeverShowsAPassword) {
  for (KeyRules rules = 0; rules < 2 * kKafkaWording; ++rules) {
    std::string variable;
    ConfigKey key = password_key("p", variable, "");
    key.allowed = {"other"};
    const std::string secret = random_text("0123456789", 8);
    EXPECT_THAT(rejection(key, secret, rules),
                ::testing::AllOf(::testing::HasSubstr("[hidden]"), ::testing::Not(::testing::HasSubstr(secret))));
  }
}

TEST_F(ConfigKeysTest, KeepsDefaultsAndLetsLaterRowsOverride) {
  std::string variable = "default";
  const ConfigKeys keys{config_key("old", variable), config_key("new", variable)};
  EXPECT_TRUE(defines_key(keys, "old"));
  EXPECT_FALSE(defines_key(keys, "other"));
  ASSERT_TRUE(read_keys({{"other", "x"}}, keys));
  EXPECT_EQ(variable, "default");
  ASSERT_TRUE(read_keys({{"old", "a"}, {"new", " b\t"}}, keys));
  EXPECT_EQ(variable, "b");
  ASSERT_TRUE(read_keys({{"old", "\t"}}, keys, kUntrimmed));
  EXPECT_EQ(variable, "\t");
}

}  // namespace
}  // namespace dohle
