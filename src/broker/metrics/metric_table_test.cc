#include "metrics/metric_table.h"

#include <set>
#include <string>

#include <gtest/gtest.h>

namespace dohle::broker {
namespace {

// What Prometheus' linter asks for.
TEST(MetricTable, NamesSayWhatTheyAre) {
  std::set<std::string_view> names;
  for (const auto& row : metric_table()) {
    EXPECT_TRUE(row.help.ends_with('.')) << row.name;
    EXPECT_EQ(row.help.find('\\'), std::string_view::npos) << row.name;
    if (row.name.empty()) continue;  // it has only Kafka's names
    EXPECT_TRUE(names.insert(row.name).second) << row.name;
    // One of Kafka's is the count of events, and others say how many there are now.
    const bool is_gauge = row.metric == Metric::kUncleanablePartitions || row.name.ends_with("_group_count");
    const bool counts = row.name.ends_with("_total") || (row.name.ends_with("_count") && !is_gauge);
    EXPECT_EQ(counts, row.kind == prometheus::Type::kCounter) << row.name;
    EXPECT_EQ(row.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz_"), std::string_view::npos) << row.name;
  }
}

}  // namespace
}  // namespace dohle::broker
