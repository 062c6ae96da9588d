#include <base/prometheus.h>

#include <limits>

#include <gtest/gtest.h>

namespace dohle::prometheus {
namespace {

TEST(Prometheus, EscapesLabelValues) {
  EXPECT_EQ(label_text({}), "");
  EXPECT_EQ(label_text({{"group", "a\"b\\c\nd\t"}, {"topic", ""}}), "group=\"a\\\"b\\\\c\\nd\t\",topic=\"\"");
}

TEST(Prometheus, KeepsValidUtf8) {
  const std::string limits = "\xC2\x80\u07FF\u0800\uD7FF\uE000\uFFFF\U00010000\U0010FFFF";
  EXPECT_EQ(label_text({{"a", limits}}), "a=\"" + limits + "\"");
}

TEST(Prometheus, ReplacesEachByteOfInvalidUtf8) {
  for (const std::string bytes : {"\x80", "\xFF", "\xC3", "\xE2\x82", "\xC1\xBF", "\xE0\x9F\xBF", "\xED\xA0\x80",
                                  "\xF0\x8F\xBF\xBF", "\xF4\x90\x80\x80"}) {
    std::string replaced;
    for (std::size_t i = 0; i < bytes.size(); ++i) replaced += "\uFFFD";
    EXPECT_EQ(label_text({{"a", bytes}}), "a=\"" + replaced + "\"");
    EXPECT_EQ(label_text({{"a", bytes + "\""}}), "a=\"" + replaced + "\\\"\"");
  }
}

TEST(Prometheus, WritesHeaders) {
  std::string page;
  append_header(page, "a_total", type_of("a_total"), "One \"line\",\nand a \\.");
  append_header(page, "b", type_of("b"));
  EXPECT_EQ(page, "# HELP a_total One \"line\",\\nand a \\\\.\n# TYPE a_total counter\n# TYPE b gauge\n");
}

TEST(Prometheus, WritesSamples) {
  using Limits = std::numeric_limits<double>;
  std::string page;
  append_sample(page, "a", label_text({{"b", "c"}}), std::numeric_limits<std::int64_t>::max());
  for (const double value : {5e9, 0.5, Limits::infinity(), -Limits::infinity(), -Limits::quiet_NaN()}) {
    append_sample(page, "d", "", value);
  }
  EXPECT_EQ(page, "a{b=\"c\"} 9223372036854775807\nd 5000000000\nd 0.5\nd +Inf\nd -Inf\nd NaN\n");
}

}  // namespace
}  // namespace dohle::prometheus
