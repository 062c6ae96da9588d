#include "node/restore_detector.h"

#include <gtest/gtest.h>

namespace dohle::broker {
namespace {

const Uuid kRestoredDirectory{7, 7};

// The registration of the broker's run number `run`, which has the epoch 100 * run.
metadata::BrokerRegistration registration_of_run(std::uint64_t run) {
  metadata::BrokerRegistration registration;
  registration.epoch = static_cast<std::int64_t>(100 * run);
  registration.incarnation_id = Uuid{1, run};
  registration.directories = {kRestoredDirectory};
  return registration;
}

DirectoryHistory directory_after_run(std::uint64_t run, bool is_clean) {
  const storage::Incarnations incarnations{.broker_epoch = registration_of_run(run - 1).epoch, .ids = {Uuid{1, run}}};
  return {.id = kRestoredDirectory,
          .incarnations = incarnations,
          .clean_stop_epoch = is_clean ? registration_of_run(run).epoch : -1,
          .has_logs = true};
}

TEST(HasMissedRun, IsTrueExactlyForRunsAfterTheCopy) {
  for (const bool is_clean : {true, false}) {
    for (std::uint64_t copied = 1; copied <= 4; ++copied) {
      for (std::uint64_t run = 1; run <= 4; ++run) {
        EXPECT_EQ(has_missed_run(directory_after_run(copied, is_clean), registration_of_run(run)), run > copied)
            << "copied after run " << copied << ", registration of run " << run << ", clean " << is_clean;
      }
    }
  }
}

TEST(HasMissedRun, IsFalseForADirectoryThatTheRunDidNotUse) {
  DirectoryHistory directory = directory_after_run(1, true);
  directory.id = Uuid{8, 8};
  EXPECT_FALSE(has_missed_run(directory, registration_of_run(2)));
}

TEST(HasMissedRun, TrustsOnlyTheLogsOfACrashedKafkaBroker) {
  const DirectoryHistory crashed{.id = kRestoredDirectory, .has_logs = true};
  EXPECT_FALSE(has_missed_run(crashed, registration_of_run(2)));
  const DirectoryHistory emptied{.id = kRestoredDirectory};
  EXPECT_TRUE(has_missed_run(emptied, registration_of_run(2)));
  const DirectoryHistory stopped{.id = kRestoredDirectory, .clean_stop_epoch = 100, .has_logs = true};
  EXPECT_FALSE(has_missed_run(stopped, registration_of_run(1)));
  EXPECT_TRUE(has_missed_run(stopped, registration_of_run(2)));
}

}  // namespace
}  // namespace dohle::broker
