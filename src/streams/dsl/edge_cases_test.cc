// The cases in which Java's result is wrong.
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <dohle/streams/builder.h>
#include <dohle/streams/test_driver.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::v1::streams {
namespace {

class EdgeCases : public ::testing::Test {
 protected:
  using Table = KTable<std::string, std::string>;
  using Rows = std::map<std::string, std::string>;

  // Keeps the table's rows in `rows_`.
  void watch(const Table& table) {
    table.to_stream().foreach ([this](const std::string& key, Nullable<std::string> value) {
      rows_.erase(key);
      if (value) rows_[key] = *value;
    });
  }
  // Keeps the sum of `measure` over the table's rows in `total_`.
  template <typename K, typename V, typename Measure>
  void watch_total(const KTable<K, V>& table, const Measure& measure) {
    table.group_by([=](const K& /*key*/, const V& value) { return std::pair(std::string("all"), measure(value)); })
        .reduce([](std::int64_t sum, std::int64_t n) { return sum + n; },
                [](std::int64_t sum, std::int64_t n) { return sum - n; })
        .to_stream()
        .foreach ([this](std::int64_t sum) { total_ = sum; });
  }
  static std::int64_t same(std::int64_t value) { return value; }
  static std::string concatenate(const std::string& left, const std::string& right) { return left + "+" + right; }

  void open(const char* cache_bytes = "0") {
    driver_.push_back(*TopologyTestDriver::open(builder_.build(), {{"statestore.cache.max.bytes", cache_bytes}}));
  }
  void pipe(const std::string& topic, const std::string& key, const std::optional<std::string>& value,
            std::int64_t time_ms = 0) {
    auto input = driver_.back().create_input_topic<std::string, std::string>(topic);
    ASSERT_TRUE(input.pipe_input(key, value, time_ms));
  }

  StreamsBuilder builder_;
  std::vector<TopologyTestDriver> driver_;
  Rows rows_;
  std::int64_t total_ = 0;
};

TEST_F(EdgeCases, RegroupingDoesNotSubtractTheInitialAggregate) {
  watch_total(builder_.stream<std::string, std::string>("in").group_by_key().aggregate(
                  [] { return std::int64_t{100}; }, [](const std::string&, std::int64_t sum) { return sum + 1; }),
              same);
  open();
  pipe("in", "a", "");
  pipe("in", "b", "");
  EXPECT_EQ(total_, 202);
}

TEST_F(EdgeCases, RegroupedFinalCountsAddUp) {
  watch_total(builder_.stream<std::string, std::string>("in")
                  .group_by_key()
                  .windowed_by(TimeWindows::of_size_with_no_grace(Duration(10)))
                  .count()
                  .suppress(Suppressed::until_window_closes()),
              same);
  open();
  for (const char* key : {"a", "b", "a", "b", "a", "b"}) pipe("in", key, "", 1);
  pipe("in", "c", "", 100);
  EXPECT_EQ(total_, 6);
}

TEST_F(EdgeCases, SessionsAndSlidingWindowsHaveOneFinalResult) {
  std::vector<std::int64_t> counts;
  const auto watch_final = [&](const KTable<Windowed<std::string>, std::int64_t>& table) {
    table.suppress(Suppressed::until_window_closes())
        .to_stream()
        .foreach ([&](const Windowed<std::string>& key, std::int64_t count) {
          if (key.key == "a") counts.push_back(count);
        });
  };
  const auto grouped = builder_.stream<std::string, std::string>("in").group_by_key();
  watch_final(grouped.windowed_by(SessionWindows::of_inactivity_gap_with_no_grace(Duration(10))).count());
  watch_final(grouped.windowed_by(SlidingWindows::of_time_difference_and_grace(Duration(5), Duration(10))).count());
  open();
  pipe("in", "a", "", 100);
  pipe("in", "b", "", 110);
  pipe("in", "a", "", 100);
  pipe("in", "b", "", 200);
  EXPECT_THAT(counts, ::testing::ElementsAre(2, 2));
}

TEST_F(EdgeCases, ForeignKeyJoinMatchesAnEmptyValue) {
  watch(builder_.table<std::string, std::string>("left").join(
      builder_.table<std::string, std::string>("right"), [](const std::string& value) { return value; }, concatenate));
  open();
  pipe("right", "p", "");
  pipe("left", "o", "p");
  EXPECT_EQ(rows_, (Rows{{"o", "p+"}}));
}

TEST_F(EdgeCases, ForeignKeyJoinDeletesARowWhoseResponseWasOvertaken) {
  // Each value of the input becomes several updates in a row; "-" deletes.
  const auto updates = [](const std::string& text) {
    std::vector<std::optional<std::string>> values;
    for (const char c : text) values.push_back(c == '-' ? std::nullopt : std::optional(std::string(1, c)));
    return values;
  };
  watch(builder_.stream<std::string, std::string>("left").flat_map_values(updates).to_table().join(
      builder_.table<std::string, std::string>("right"),
      [](const std::string& value) { return value == "p" ? value : "none"; }, concatenate));
  open();
  pipe("right", "p", "tea");
  for (const char* changes : {"xy", "-x"}) {
    pipe("left", "o", "p");
    EXPECT_EQ(rows_, (Rows{{"o", "p+tea"}}));
    pipe("left", "o", changes);
    EXPECT_EQ(rows_, Rows()) << changes;
  }
}

TEST_F(EdgeCases, SelfJoinsFollowTheirTable) {
  const auto copy = [](const std::string& value) { return value; };
  for (int variant = 0; variant < 8; ++variant) {
    builder_ = StreamsBuilder();
    rows_.clear();
    total_ = 0;
    const Table table = builder_.table<std::string, std::string>("in");
    const std::vector<Table> others = {table, table.map_values(copy), table.map_values(copy, {.name = "copy"}),
                                       table.suppress(Suppressed::until_time_limit(Duration(0)))};
    const Table joined = table.join(others[variant % 4], concatenate);
    watch(joined);
    watch_total(joined, [](const std::string& value) { return std::int64_t{std::ssize(value)}; });
    open(variant < 4 ? "0" : "100000");
    Rows expected;
    std::mt19937 random(variant);
    for (int i = 0; i < 60; ++i) {
      const std::string key = std::to_string(random() % 3);
      const std::string value(random() % 4, 'v');
      pipe("in", key, value.empty() ? std::nullopt : std::optional(value), i);
      expected.erase(key);
      if (!value.empty()) expected[key] = concatenate(value, value);
      std::int64_t total = 0;
      for (const auto& [row, text] : expected) total += std::ssize(text);
      ASSERT_EQ(rows_, expected) << "variant " << variant;
      ASSERT_EQ(total_, total) << "variant " << variant;
    }
  }
}

}  // namespace
}  // namespace dohle::v1::streams
