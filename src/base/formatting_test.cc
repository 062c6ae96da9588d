// Strings, times, sizes and names as text.
#include <string>
#include <string_view>
#include <vector>

#include <base/edit_distance.h>
#include <base/json.h>
#include <base/quantity_text.h>
#include <base/utc_time.h>
#include <gtest/gtest.h>

namespace dohle {
namespace {

TEST(Formatting, JsonStringsEscapeWhatTheCallerAsksFor) {
  const auto escaped = [](JsonEscapes escapes) {
    std::string out;
    append_quoted(out, "\"\n\x01\x7F주\u2028\U0001F426\xFF", escapes);
    return out;
  };
  EXPECT_EQ(escaped(JsonEscapes::kNone), "\"\\\"\\n\\u0001\x7F주\u2028\U0001F426\xFF\"");
  EXPECT_EQ(escaped(JsonEscapes::kSurrogatePairs), "\"\\\"\\n\\u0001\x7F주\u2028\\uD83D\\uDC26\xFF\"");
  EXPECT_EQ(escaped(JsonEscapes::kInvisible), "\"\\\"\\n\\u0001\\u007F주\\u2028\U0001F426\\uFFFD\"");
}

TEST(Formatting, TimesAreUtc) {
  EXPECT_EQ(utc_text(784'111'777'999, kHttpDatePattern), "Sun, 06 Nov 1994 08:49:37 GMT");
  EXPECT_EQ(utc_text(-1, "%Y%m%dT%H%M%SZ"), "19691231T235959Z");
}

TEST(Formatting, SizesAndDurationsUseTheLargestUnit) {
  EXPECT_EQ(size_text(1023), "1023 B");
  EXPECT_EQ(size_text(1536), "1.5 KiB");
  EXPECT_EQ(size_text(2048LL << 40U), "2048.0 TiB");
  EXPECT_EQ(duration_text(59'999), "59 s");
  EXPECT_EQ(duration_text(125'000), "2 min 5 s");
  EXPECT_EQ(duration_text(10'860'000), "3 h 1 min");
}

TEST(Formatting, SuggestsTheFirstOfTheNearestNames) {
  const std::vector<std::string_view> names{"at", "topics", "topic", "tonic"};
  EXPECT_EQ(closest_name("toxic", names, 3), "topic");
  EXPECT_EQ(closest_name("toxxx", names, 1), std::nullopt);
  EXPECT_EQ(closest_name("by", names, 3), std::nullopt);
}

}  // namespace
}  // namespace dohle
