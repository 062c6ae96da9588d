#include "dohle/mirror_progress.h"

#include <vector>

#include <gtest/gtest.h>

namespace dohle::app {
namespace {

TEST(MirrorProgressTest, IsSafeOnlyAfterAWholeRoundOverTheGroups) {
  std::vector<connect::TaskReport> tasks(2);
  connect::TaskReport& source = tasks[0];
  connect::TaskReport& checkpoint = tasks[1];
  source.connector = "MirrorSourceConnector";
  checkpoint.connector = "MirrorCheckpointConnector";
  source.lag = checkpoint.lag = 0;
  MirrorProgress progress;
  const auto reports_safe = [&] {
    ++source.polls;
    progress.begin_verification();
    progress.end_verification({.differences = {}, .unknowns = {}, .notes = {}, .is_source_unchanged = true});
    return progress.update(tasks).contains("safe to switch");
  };
  for (source.records = 1; source.records <= 2; ++source.records) {
    checkpoint.polls += 3;
    for (int second = 0; second < 60; ++second) ASSERT_FALSE(reports_safe());
    ++checkpoint.polls;
    EXPECT_FALSE(reports_safe());
    ++checkpoint.polls;
    EXPECT_TRUE(reports_safe());
  }
}

}  // namespace
}  // namespace dohle::app
