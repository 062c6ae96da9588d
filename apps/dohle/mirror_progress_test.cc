#include "dohle/mirror_progress.h"

#include <string>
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
    progress.end_verification(
        {.differences = {}, .unknowns = {}, .notes = {}, .warnings = {}, .is_source_unchanged = true});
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

TEST(MirrorProgressTest, IsSafeOnlyWithARecentCompleteVerification) {
  std::vector<connect::TaskReport> tasks(2);
  tasks[0].connector = "MirrorSourceConnector";
  tasks[0].lag = tasks[1].lag = 0;
  MirrorProgress progress;
  std::string status;
  const auto is_safe_after = [&](int seconds) {
    for (; seconds > 0; --seconds) {
      ++tasks[1].polls;
      if (const std::string line = progress.update(tasks); !line.empty()) status = line;
    }
    return status.contains("safe to switch");
  };
  const auto is_safe_with = [&](const connect::Verification& result) {
    progress.begin_verification();
    progress.end_verification(result);
    return is_safe_after(1);
  };
  connect::Verification complete;
  complete.is_source_unchanged = true;
  progress.begin_verification();
  EXPECT_FALSE(is_safe_after(20));
  progress.end_verification(complete);
  EXPECT_FALSE(is_safe_after(1)) << "it began before the mirror was idle";
  EXPECT_TRUE(is_safe_with(complete));
  EXPECT_FALSE(is_safe_after(20)) << "it is too old";
  progress.begin_verification();
  progress.end_verification(complete, 22);
  EXPECT_TRUE(is_safe_after(25)) << "the next one cannot have ended";
  EXPECT_FALSE(is_safe_with({}));
  for (auto findings : {&connect::Verification::differences, &connect::Verification::unknowns,
                        &connect::Verification::warnings, &connect::Verification::deferred}) {
    connect::Verification result = complete;
    (result.*findings).emplace_back("orders-0");
    EXPECT_FALSE(is_safe_with(result));
    EXPECT_TRUE(status.contains("orders-0"));
  }
}

TEST(MirrorProgressTest, VerifiesAgainOnceTheSourceIsKnownToBeQuiet) {
  std::vector<connect::TaskReport> tasks(2);
  tasks[0].connector = "MirrorSourceConnector";
  tasks[0].lag = tasks[1].lag = 0;
  MirrorProgress progress;
  connect::Verification complete;
  complete.is_source_unchanged = true;
  for (int second = 1; second <= 24; ++second) {
    EXPECT_FALSE(progress.awaits_verification());
    tasks[1].polls = second / 12;
    EXPECT_FALSE(progress.update(tasks).contains("safe to switch")) << second;
    if (second != 2) continue;
    progress.begin_verification();
    progress.end_verification(complete, 22);
  }
  EXPECT_TRUE(progress.awaits_verification());
  progress.begin_verification();
  EXPECT_FALSE(progress.awaits_verification());
  progress.end_verification(complete, 22);
  EXPECT_TRUE(progress.update(tasks).contains("safe to switch"));
}

TEST(MirrorProgressTest, PausesLongerForMoreTopics) {
  EXPECT_EQ(mirror_round_seconds(0), 1);
  EXPECT_EQ(mirror_round_seconds(1'000), 6);
  EXPECT_EQ(mirror_round_seconds(100'000), 8);
}

}  // namespace
}  // namespace dohle::app
