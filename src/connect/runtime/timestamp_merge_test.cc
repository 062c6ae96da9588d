#include "runtime/timestamp_merge.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace dohle::connect {
namespace {

using PartitionLogs = std::vector<std::vector<kafka::ConsumerRecord>>;

// The last partition is added halfway. With `has_skew`, timestamps are random.
PartitionLogs random_partition_logs(std::mt19937& random, bool has_skew) {
  constexpr std::int64_t kRecords = 200;
  PartitionLogs logs(2 + (random() % 4));
  for (std::int64_t i = 0; i < kRecords; ++i) {
    const std::size_t partition = random() % (i < kRecords / 2 ? logs.size() - 1 : logs.size());
    logs[partition].push_back({.topic = "t",
                               .partition = static_cast<std::int32_t>(partition),
                               .offset = std::ssize(logs[partition]),
                               .timestamp_ms = has_skew ? static_cast<std::int64_t>(random() % 50) - 1 : i / 3});
  }
  return logs;
}

// Polls a few records of any partition that is not paused, until none is left.
std::vector<kafka::ConsumerRecord> merge_random_polls(std::mt19937& random, PartitionLogs logs) {
  const std::size_t max_records = 1 + (random() % 20);
  TimestampMerge merge(max_records);
  std::vector<kafka::ConsumerRecord> out;
  for (int polls = 0; polls < 10'000; ++polls) {
    const auto polled = std::make_shared<std::vector<kafka::ConsumerRecord>>();
    auto& log = logs[random() % logs.size()];
    if (!log.empty() && !merge.waiting().contains({"t", log.front().partition})) {
      const auto end = log.begin() + static_cast<std::ptrdiff_t>(std::min<std::size_t>(random() % 9, log.size()));
      polled->assign(log.begin(), end);
      log.erase(log.begin(), end);
    }
    std::vector<kafka::TopicPartition> unread;
    for (const auto& left : logs) {
      if (!left.empty()) unread.push_back({"t", left.front().partition});
    }
    const kafka::Records due =
        polled->empty() && merge.has_due() ? merge.next_batch() : merge.merge({*polled, polled}, unread);
    EXPECT_LE(due.size(), max_records);
    out.insert(out.end(), due.begin(), due.end());
    if (unread.empty() && merge.held() == 0) break;
  }
  EXPECT_EQ(merge.held(), 0);
  return out;
}

TEST(TimestampMerge, DeliversEveryRecordInOffsetAndTimestampOrder) {
  for (std::uint32_t seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    const bool has_skew = seed % 2 == 1;
    const PartitionLogs logs = random_partition_logs(random, has_skew);
    const auto merged = merge_random_polls(random, logs);
    std::vector<std::int64_t> next(logs.size());
    for (const auto& record : merged) ASSERT_EQ(record.offset, next[static_cast<std::size_t>(record.partition)]++);
    for (std::size_t i = 0; i < logs.size(); ++i) ASSERT_EQ(next[i], std::ssize(logs[i])) << seed;
    ASSERT_TRUE(has_skew || std::ranges::is_sorted(merged, {}, &kafka::ConsumerRecord::timestamp_ms)) << seed;
  }
}

TEST(TimestampMerge, WaitsOnlyWithinATopicAndDropsAForgottenPartition) {
  const std::vector<kafka::ConsumerRecord> polled{{.topic = "a", .partition = 1}, {.topic = "b"}};
  TimestampMerge merge;
  const kafka::Records due = merge.merge({polled, nullptr}, {{"a", 0}});
  ASSERT_EQ(due.size(), 1U);
  EXPECT_EQ(due[0].topic, "b");
  EXPECT_EQ(merge.held(), 1);
  merge.forget({"a", 1});
  EXPECT_TRUE(merge.merge({}, {}).empty());
}

TEST(TimestampMerge, FillsABatchOnlyWhilePollsHaveRecordsOfItsTopic) {
  const std::vector<kafka::ConsumerRecord> two{{.topic = "a"}, {.topic = "a"}};
  const std::vector<kafka::ConsumerRecord> other{{.topic = "b"}};
  TimestampMerge merge(3);
  EXPECT_TRUE(merge.merge({two, nullptr}, {{"a", 0}}).empty());
  EXPECT_TRUE(merge.waiting().empty());
  EXPECT_EQ(merge.merge({two, nullptr}, {{"a", 0}}).size(), 3U);
  EXPECT_FALSE(merge.has_due());
  EXPECT_EQ(merge.held(), 1);
  EXPECT_EQ(merge.merge({other, nullptr}, {{"a", 0}}).size(), 2U);
}

TEST(TimestampMerge, DoesNotFillABatchOfLargeRecords) {
  const std::string value(std::size_t{4} << 20U, 'x');
  const std::vector<kafka::ConsumerRecord> polled{{.topic = "a", .value = value}};
  EXPECT_EQ(TimestampMerge(3).merge({polled, nullptr}, {{"a", 0}}).size(), 1U);
}

TEST(TimestampMerge, HoldsDueRecordsWhileAForgottenPartitionIsReadAgain) {
  const std::vector<kafka::ConsumerRecord> first{{.topic = "a", .timestamp_ms = 1}};
  const std::vector<kafka::ConsumerRecord> second{{.topic = "a", .partition = 1, .timestamp_ms = 2}};
  TimestampMerge merge(1);
  EXPECT_TRUE(merge.merge({second, nullptr}, {{"a", 0}}).empty());
  EXPECT_EQ(merge.merge({first, nullptr}, {}).size(), 1U);
  merge.forget({"a", 0});
  EXPECT_FALSE(merge.has_due());
  EXPECT_TRUE(merge.merge({}, {{"a", 0}}).empty());
  EXPECT_EQ(merge.merge({first, nullptr}, {})[0].timestamp_ms, 1);
  EXPECT_EQ(merge.next_batch()[0].timestamp_ms, 2);
}

}  // namespace
}  // namespace dohle::connect
