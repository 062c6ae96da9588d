#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <base/streams_late_records.h>
#include <dohle/streams/builder.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "task/arrival_delay.h"
#include "task/commit_metadata.h"
#include "task/task.h"

namespace dohle::v1::streams::detail {
namespace {

// A task with the defaults of an instance. Times are in seconds.
class TaskTime : public ::testing::Test, public RecordCollector {
 protected:
  using Counts = std::vector<std::pair<std::int64_t, std::int64_t>>;  // window start and count
  static constexpr std::int64_t kNow = 1'000'000;

  Result<> send(const OutputRecord& record) override {
    written_[std::string(record.topic)].push_back(make_record(0, record.timestamp_ms, record.key, record.value));
    return {};
  }
  Result<std::int32_t> partition_count(std::string_view /*topic*/) override { return 1; }

  ConsumerRecord make_record(std::int64_t offset, std::int64_t time_ms, Bytes key, Bytes value) {
    const auto keep = [this](Bytes bytes) { return bytes.is_null() ? bytes : Bytes(texts_.emplace_back(bytes.str())); };
    return {"", 0, offset, time_ms, false, -1, keep(key), keep(value)};
  }
  KStream<std::string, std::string> input(const std::string& topic = "a") {
    return builder_.stream<std::string, std::string>(topic);
  }
  void count_minutes(const KStream<std::string, std::string>& stream) {
    stream.group_by_key()
        .windowed_by(TimeWindows::of_size_with_no_grace(std::chrono::minutes(1)))
        .emit_strategy(EmitStrategy::kOnWindowClose)
        .count()
        .to_stream()
        .foreach ([this](const Windowed<std::string>& key, std::int64_t count) {
          counts_.emplace_back(key.window.start_ms / 1000, count);
        });
  }

  // Commits, and replaces the task with one that has only the changelogs.
  void start(bool has_upstream, Settings settings = {}) {
    const Offsets committed = task_ && task_->flush() ? task_->committable_offsets() : Offsets();
    settings["application.id"] = "app";
    const std::int32_t subtopology = 0;
    task_.reset();
    backend_ = make_memory_backend(budget_);
    task_ = *Task::open(
        *plan_topology(builder_.build(), settings), {}, {&subtopology, 1}, *TaskConfig::parse_for_cluster(settings),
        {backend_.get(), nullptr, this, &budget_, has_upstream, retention_time_of(committed).value_or(kEndOfTimeMs)});
    for (StateStore* store : task_->stores()) ASSERT_TRUE(task_->restore(*store, written_[store->changelog_topic()]));
    ASSERT_TRUE(task_->start(kNow * 1000, committed));
    for (std::size_t i = 0; i < task_->input_topics().size(); ++i) task_->set_position(i, next_offsets_[i], 0);
  }
  void fetch(const std::vector<std::int64_t>& times, std::size_t index = 0, std::int64_t lag = 0) {
    const auto records = std::make_shared<std::vector<ConsumerRecord>>();
    for (const std::int64_t time : times) records->push_back(make_record(next_offsets_[index]++, time * 1000, "k", ""));
    task_->add_records(index, *records, records);
    task_->set_position(index, next_offsets_[index], lag);
  }
  void process(const std::vector<std::int64_t>& times, std::size_t index = 0, std::int64_t lag = 0) {
    fetch(times, index, lag);
    ASSERT_TRUE(task_->process(kNow * 1000, 1000));
    ASSERT_TRUE(task_->punctuate(kNow * 1000));
  }
  void reach_watermark(std::int64_t time) {
    task_->add_watermark(time * 1000, {next_offsets_[0]});
    process({});
  }
  [[nodiscard]] std::int64_t committed_late_count() const {
    return StreamsLateRecords::parse(task_->committable_offsets().begin()->second.metadata).count;
  }

  StreamsBuilder builder_;
  MemoryBudget budget_{std::int64_t{1} << 30U, 100'000};
  std::deque<std::string> texts_;
  std::map<std::string, std::vector<ConsumerRecord>> written_;
  std::map<std::size_t, std::int64_t> next_offsets_;
  Counts counts_;
  std::unique_ptr<StateBackend> backend_;
  std::unique_ptr<Task> task_;
};

TEST_F(TaskTime, WindowsStayOpenUntilTheWatermarkAlsoAfterARestore) {
  count_minutes(input());
  start(true);
  process({0, 500'000, 1});
  start(true);
  task_->add_watermark(60'000, {4});
  process({});
  EXPECT_EQ(counts_, Counts()) << "the offset of the watermark has not been reached";
  process({2});
  EXPECT_EQ(counts_, (Counts{{0, 3}}));
  EXPECT_EQ(task_->stream_time_lag_ms(), (500'000 - 60) * 1000);
  start(true);
  process({3});
  EXPECT_EQ(task_->metrics().late_records, 1);
}

TEST_F(TaskTime, MaxLagLimitsTheWait) {
  count_minutes(input());
  start(true, {{"stream.time.max.lag.ms", "100000"}});
  process({0, 159});
  ASSERT_TRUE(task_->flush());
  EXPECT_EQ(counts_, Counts());
  process({160});
  ASSERT_TRUE(task_->flush());
  EXPECT_EQ(counts_, (Counts{{0, 1}}));
}

TEST_F(TaskTime, PunctuatorsAndVersionedStoresFollowTheWatermark) {
  struct Clock final : Processor<std::string, std::string> {
    explicit Clock(std::vector<std::int64_t>& out) : times(out) {}
    void init() override {
      context().schedule(Duration(1000), PunctuationType::kStreamTime,
                         [this](std::int64_t ms) { times.push_back(ms); });
    }
    void process(const Record<std::string, std::string>& /*record*/) override {}
    std::vector<std::int64_t>& times;
  };
  std::vector<std::int64_t> times;
  const auto stream = input();
  stream.process([&] { return std::make_unique<Clock>(times); });
  stream.to_table({.name = "versions", .history_retention = Duration(1000)});
  start(true);
  process({900, 5});
  reach_watermark(7);
  start(true);
  reach_watermark(9);
  EXPECT_THAT(times, ::testing::ElementsAre(7000, 9000));
  EXPECT_EQ(committed_late_count(), 0);
}

TEST_F(TaskTime, RecordFromTheFutureMakesNoOtherLate) {
  count_minutes(input());
  start(false);
  for (const std::int64_t time : {std::int64_t{0}, kNow * 1'000'000, std::int64_t{1}}) process({time});
  start(false);
  process({2, 60});
  ASSERT_TRUE(task_->flush());
  EXPECT_EQ(counts_, (Counts{{0, 3}}));
}

TEST_F(TaskTime, OutlierInABacklogMakesNoOtherLate) {
  count_minutes(input().merge(input("b")));
  start(false);
  fetch({3, 70, 130}, 1);
  process({0, 1800, 1801, 1, 2, 2, 2});
  process({900}, 0, 2);  // its successors have not been fetched
  process({131, 132});
  process({1860});
  EXPECT_EQ(counts_, (Counts{{0, 6}, {60, 1}, {120, 3}, {900, 1}, {1800, 2}}));
}

TEST_F(TaskTime, StatelessTaskUpstreamLogsAnOutlier) {
  count_minutes(input().repartition());
  start(false);
  ::testing::internal::CaptureStderr();
  process({kNow + 1800});
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), ::testing::HasSubstr("ahead of the wall clock"));
}

TEST_F(TaskTime, SourceTaskCommitsTheDelayOfABurstButNotOfABacklog) {
  const auto committed_bound_ms = [this](std::int64_t now) {
    const auto metadata = CommitMetadata::decode(task_->committable_offsets().begin()->second.metadata);
    return ArrivalDelay(metadata.operator_time_ms(CommitMetadata::kArrivalDelay, -1)).bound_ms(now * 1000);
  };
  count_minutes(input().repartition());
  start(false);
  process({kNow - 600, kNow - 595});
  EXPECT_EQ(committed_bound_ms(kNow), 0);
  process({});
  fetch({kNow - 590, kNow - 585});
  ASSERT_TRUE(task_->process((kNow + 10) * 1000, 1000));
  start(false);
  EXPECT_EQ(committed_bound_ms(kNow + 10), 720'000);
}

TEST_F(TaskTime, LateRecordsAreCountedInTheCommitOrWrittenToATopic) {
  const auto join = [](const std::string& left, const std::string& /*right*/) { return left; };
  const auto stream = input();
  count_minutes(stream);
  stream.join(input("b"), join, JoinWindows::of_time_difference_with_no_grace(Duration(1000)));
  start(false);
  process({600});
  process({600}, 1);
  process({1});
  process({590}, 1);
  EXPECT_EQ(committed_late_count(), 2);
  start(false, {{"late.records.topic.name", "late"}});
  process({2});
  process({591}, 1);
  EXPECT_EQ(committed_late_count(), 2);
  EXPECT_EQ(to_vector(written_["late"], &ConsumerRecord::timestamp_ms), (std::vector<std::int64_t>{2000, 591'000}));
}

}  // namespace
}  // namespace dohle::v1::streams::detail
