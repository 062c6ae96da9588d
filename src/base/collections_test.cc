#include <base/collections.h>

#include <map>
#include <string>

#include <gtest/gtest.h>

#include <base/json.h>

namespace dohle {
namespace {

TEST(Collections, FindsValuesInPlace) {
  std::map<std::string, int> counts{{"a", 1}, {"b", 2}};
  EXPECT_EQ(find_or_null(counts, "a"), &counts.at("a"));
  EXPECT_EQ(find_or_null(counts, "c"), nullptr);
  EXPECT_EQ(find_or(counts, "b", -1), 2);
  EXPECT_EQ(find_or(counts, "c", -1), -1);
}

TEST(Collections, FindsFirstMatchingItem) {
  using Pair = std::pair<int, int>;
  const std::vector<Pair> pairs{{1, 10}, {2, 20}, {2, 30}};
  EXPECT_EQ(find_by(pairs, &Pair::first, 2), &pairs[1]);
  EXPECT_EQ(find_by(pairs, &Pair::first, 3), nullptr);
}

TEST(Collections, ProjectsInOrder) {
  const std::map<std::string, int> counts{{"b", 1}, {"a", 2}};
  EXPECT_EQ(Json::array_of(map_keys(counts)).dump(), R"(["a","b"])");
  EXPECT_EQ(Json::array_of(map_values(counts), [](int count) { return count * 2; }).dump(), "[4,2]");
}

}  // namespace
}  // namespace dohle
