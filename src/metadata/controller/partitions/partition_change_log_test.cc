#include <controller/partitions/partition_change_log.h>

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <protocol/messages/partition_change_record.h>
#include <testing/control_fixture.h>

namespace dohle::metadata {
namespace {

class PartitionChangeLogTest : public ControlFixture {
 protected:
  void start(const std::vector<ReplicaIds>& assignments) {
    set_levels(33, 1);
    for (const std::int32_t id : {1, 2}) add_broker(id);
    on_applied = [this](const MetadataImage& before, const MetadataChanges& changes) {
      change_log.on_change(before, *image, changes, now);
    };
    add_topic("t", assignments);
  }
  void change(std::int32_t leader, const ReplicaIds& isr, bool recovering = false) {
    protocol::PartitionChangeRecord record;
    record.topic_id = image->topics().find("t")->id.uuid;
    record.partition_id = 0;
    record.leader = leader;
    record.isr = isr;
    record.leader_recovery_state = recovering ? 1 : 0;
    RecordList records;
    records.add(record, 2);
    apply(records);
  }
  void stop_broker(std::int32_t id) {
    RecordList records;
    partitions.brokers_stop_leading(view(), {id}, records);
    apply(records);
  }

  std::vector<std::string> lines;
  PartitionChangeLog change_log{[this](log::Level level, const std::string& line) {
    lines.push_back((level == log::Level::kWarn ? "WARN " : "") + line);
  }};
};

TEST_F(PartitionChangeLogTest, WritesOneLinePerChange) {
  start({{1, 2}});
  change(1, {1});
  change(1, {1, 2});
  change(2, {2});
  change(kNoLeader, {2});
  change(1, {1}, true);
  EXPECT_THAT(lines,
              testing::ElementsAre("Shrinking ISR of t-0 from [1,2] to [1].", "Expanding ISR of t-0 from [1] to [1,2].",
                                   "Elected broker 2 as leader of t-0 in epoch 3, replacing broker 1; ISR from "
                                   "[1,2] to [2].",
                                   testing::StartsWith("WARN No leader for t-0 after broker 2"),
                                   testing::StartsWith("WARN Unclean leader election for t-0: broker 1")));
}

TEST_F(PartitionChangeLogTest, SummarizesManyChangesButStillLogsAnUncleanElection) {
  start(std::vector<ReplicaIds>(1000, {1, 2}));
  stop_broker(2);
  EXPECT_EQ(lines.size(), PartitionChangeLog::kMaxLinesPerInterval);
  lines.clear();
  change(2, {2}, true);
  change_log.poll(now + PartitionChangeLog::kInterval);
  EXPECT_THAT(lines, testing::ElementsAre(testing::StartsWith("WARN Unclean leader election for t-0"),
                                          "There were 1000 ISR shrinks; only the first 200 are logged."));
}

TEST_F(PartitionChangeLogTest, ASingleNodeStopsWithOneLine) {
  start(std::vector<ReplicaIds>(50, {1}));
  stop_broker(1);
  EXPECT_THAT(lines, testing::ElementsAre("No leader for t-0 and 49 more partition(s) with one replica."));
}

}  // namespace
}  // namespace dohle::metadata
