// The sink loop and the herder, with fake tasks.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/resuming_sink.h"
#include "runtime/fake_worker_test.h"
#include "runtime/sink_offsets.h"

namespace dohle::connect {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

struct FakeSink final : SinkTask {
  std::function<Result<>(const std::vector<SinkRecord>&)> on_put;
  std::function<void()> on_cancel;
  Result<> put(const std::vector<SinkRecord>& records) override { return on_put(records); }
  void cancel() override { on_cancel(); }
};

// Writes two records at a time.
class BufferingSink final : public SinkTask {
 public:
  explicit BufferingSink(FakeKafka& kafka, bool checks_ownership = false)
      : kafka_(kafka), checks_ownership_(checks_ownership) {}
  Result<> put(const std::vector<SinkRecord>& records) override {
    for (const SinkRecord& record : records) offsets_.push_back(record.offset);
    return {};
  }
  Result<> flush_due() override {
    if (offsets_.size() < 2) return {};
    awaits_check_ = std::exchange(checks_ownership_, false);
    if (awaits_check_) {
      kafka_.record("conflict");
      kafka_.commits_to_fail = 2;
      return {};
    }
    kafka_.record("write " + std::to_string(offsets_.front()));
    offsets_.erase(offsets_.begin(), offsets_.begin() + 2);
    return {};
  }
  [[nodiscard]] BufferedOffsets first_buffered_offsets() const override {
    return offsets_.empty() ? BufferedOffsets() : BufferedOffsets{{{"in", 0}, offsets_.front()}};
  }
  [[nodiscard]] bool awaits_ownership_check() const override { return awaits_check_; }
  void close(const SinkPartition& /*partition*/) override {
    kafka_.record("close");
    offsets_.clear();
  }

 private:
  FakeKafka& kafka_;
  bool checks_ownership_;
  bool awaits_check_ = false;
  std::vector<std::int64_t> offsets_;
};

// Buffers all records, and cannot write them.
class DeniedSink final : public ResumingSink {
 public:
  explicit DeniedSink(FakeKafka& kafka) : kafka_(kafka) {}
  void resume(const SinkPartition& /*partition*/, std::string_view metadata, const std::string& /*id*/) override {
    metadata_ = metadata;
  }
  void make_due(const SinkPartition& /*partition*/) override {}
  [[nodiscard]] std::string commit_metadata(const SinkPartition& /*partition*/) const override {
    return metadata_ + "+";
  }
  Result<> put(const std::vector<SinkRecord>& records) override {
    buffered_.try_emplace({"in", 0}, records.front().offset);
    return {};
  }
  Result<> flush_due() override {
    kafka_.record("write after " + kafka_.metadata);
    return fail(Errc::kPermissionDenied, "denied");
  }
  [[nodiscard]] BufferedOffsets first_buffered_offsets() const override { return buffered_; }

 private:
  FakeKafka& kafka_;
  std::string metadata_;
  BufferedOffsets buffered_;
};

class SinkRunTest : public FakeWorkerTest {
 protected:
  // `accept` is called with the first letters of a put's values and the task's setting "file".
  void use_sink(
      const std::function<Result<>(const std::string& values, const std::string& file)>& accept,
      const std::function<void()>& on_cancel = [] {}) {
    make_sink_ = [this, accept, on_cancel](const TaskContext& context) {
      auto sink = std::make_unique<FakeSink>();
      sink->on_cancel = on_cancel;
      sink->on_put = [this, accept, file = context.config.text("file")](const std::vector<SinkRecord>& records) {
        std::string values;
        for (const SinkRecord& record : records) values += record.value.value.as<std::string>()->front();
        Result<> result = accept(values, file);
        if (result) kafka_.record("put " + values + file);
        return result;
      };
      return sink;
    };
  }
  [[nodiscard]] bool commits(std::int64_t offset) {
    return eventually([&] { return kafka_.committed == offset; });
  }

  const PropertyMap dead_letters_{{"errors.tolerance", "all"}, {"errors.deadletterqueue.topic.name", "dead"}};
  std::atomic<int> calls_ = 0;
};

TEST_F(SinkRunTest, RetriesAndCommitsOnlyWhatWasDelivered) {
  kafka_.input = {"a", "b"};
  use_sink([this](auto&, auto&) { return ++calls_ < 3 ? fail(Errc::kClosed, "away") : Result<>(); });
  start_worker();
  put_connector("sink");
  ASSERT_TRUE(commits(2));
  EXPECT_THAT(kafka_.events(), ElementsAre("put ab", "commit 2"));
}

TEST_F(SinkRunTest, RepeatsAFailedCommitWithoutFurtherRecords) {
  kafka_.input = {"a", "b"};
  kafka_.commits_to_fail = 2;
  use_sink([](auto&, auto&) { return Result<>(); });
  start_worker();
  put_connector("sink");
  ASSERT_TRUE(commits(2));
  herder_->stop();
  EXPECT_THAT(kafka_.events(), ElementsAre("put ab", "commit 2"));
}

TEST_F(SinkRunTest, RepeatsAFailedCommitOfItsStartingPosition) {
  kafka_.committed = -1;
  kafka_.commits_to_fail = 1;
  use_sink([](auto&, auto&) { return Result<>(); });
  start_worker();
  put_connector("sink");
  EXPECT_TRUE(commits(0));
}

TEST_F(SinkRunTest, RepeatsAFailedCommitWhenItStops) {
  kafka_.input = {"a", "b"};
  kafka_.commits_to_fail = 1;
  use_sink([](auto&, auto&) { return Result<>(); });
  start_worker();
  put_connector("sink");
  ASSERT_TRUE(eventually([&] { return kafka_.commits_to_fail == 0; }));
  herder_->stop();
  EXPECT_THAT(kafka_.events(), ElementsAre("put ab", "commit 2"));
}

TEST(SinkOffsets, ACommitDoesNotCoverRecordsThatWereAcceptedMeanwhile) {
  const kafka::TopicPartition idle{"in", 0};
  const kafka::TopicPartition busy{"in", 1};
  SinkOffsets offsets;
  offsets.accept(idle, 5);
  offsets.accept(busy, 5);
  offsets.update({});
  const kafka::Offsets sent = offsets.committable();
  offsets.accept(busy, 7);
  offsets.update({});
  offsets.mark_committed(sent);
  ASSERT_EQ(offsets.committable().size(), 1U);
  EXPECT_EQ(offsets.committable().at(busy).offset, 7);
}

TEST_F(SinkRunTest, FailsOnABadRecordAndRecoversAfterARestart) {
  kafka_.input = {"a"};
  use_sink([this](auto&, auto&) { return ++calls_ == 1 ? fail(Errc::kMalformed, "bad column") : Result<>(); });
  start_worker();
  put_connector("sink");
  ASSERT_TRUE(eventually([&] { return task_status().state == "FAILED"; }));
  EXPECT_THAT(task_status().trace, HasSubstr("bad column"));
  EXPECT_EQ(kafka_.committed, 0);
  ASSERT_TRUE(herder_->restart({.connector = "c", .task = 0}));
  EXPECT_TRUE(commits(1));
}

TEST_F(SinkRunTest, IsNotRunningBetweenFailuresOnOneRecord) {
  kafka_.input = {std::string(9 << 20, 'a'), "x"};  // two puts
  std::atomic<bool> is_fixed = false;
  use_sink([&](const std::string& values, auto&) -> Result<> {
    if (++calls_ > 2) EXPECT_EQ(own_state(), "RESTARTING");
    return values == "x" && !is_fixed ? fail(Errc::kMalformed, "bad column") : Result<>();
  });
  start_worker();
  put_connector("sink", {{"task.restart.max", "2"}, {"task.restart.delay.max.ms", "1"}});
  ASSERT_TRUE(
      eventually([&] { return calls_ == 4 && live_status().state == "FAILED" && task_status().state == "FAILED"; }));
  is_fixed = true;
  ASSERT_TRUE(herder_->restart({.connector = "c", .task = 0}));
  ASSERT_TRUE(becomes("HEALTHY"));
  EXPECT_TRUE(eventually([&] { return task_status().state == "RUNNING" && task_status().trace.empty(); }));
}

TEST_F(SinkRunTest, SkipsARecordThatExpandsTooMuchAndSurvivesAnException) {
  std::string nulls = "null";
  for (int i = 0; i < 100'000; ++i) nulls += ",null";
  kafka_.input = {R"({"schema":{"type":"array","items":{"type":"string","default":")" + std::string(400'000, 'x') +
                      R"("}},"payload":[)" + nulls + "]}",
                  R"({"schema":{"type":"string"},"payload":"a"})"};
  use_sink([](auto&, auto&) -> Result<> { throw std::length_error("too long"); });
  start_worker({{"value.converter", "JsonConverter"}});
  put_connector("sink", {{"errors.tolerance", "all"}});
  ASSERT_TRUE(eventually([&] { return live_status().state == "FAILED"; }));
  EXPECT_THAT(live_status().trace, HasSubstr("too long"));
  EXPECT_EQ(*live_status().progress.find("errors"), Value(1));
}

TEST_F(SinkRunTest, ReportsABlockedPutAsStalled) {
  kafka_.input = {"a", "b"};
  kafka_.empty_polls = 1;
  use_sink([this](auto&, auto&) {
    block();
    return Result<>();
  });
  start_worker();
  put_connector("sink", {{"task.stall.timeout.ms", "50"}});
  ASSERT_TRUE(eventually([&] { return blocked_ == 1; }));
  ASSERT_TRUE(becomes("STALLED"));
  EXPECT_EQ(*live_status().progress.find("lag"), Value(2));
  EXPECT_NE(live_status().progress.find("stalled_since_ms"), nullptr);
  release_.cancel();
  ASSERT_TRUE(becomes("HEALTHY"));
  kafka_.is_silent = true;
  EXPECT_TRUE(becomes("UNKNOWN"));
}

TEST_F(SinkRunTest, DeliversTheOthersOnceAroundADeadLetterAndAnOutage) {
  kafka_.input = {"a", "x", "b", "c"};
  use_sink([this](const std::string& values, auto&) -> Result<> {
    if (values.contains('x')) return fail(Errc::kMalformed, "bad");
    return values == "c" && ++calls_ == 1 ? fail(Errc::kClosed, "away") : Result<>();
  });
  start_worker();
  put_connector("sink", dead_letters_);
  ASSERT_TRUE(commits(4));
  EXPECT_THAT(kafka_.events("put"), ElementsAre("put a", "put b", "put c"));
  EXPECT_THAT(kafka_.events("send"), ElementsAre("send dead x"));
}

TEST_F(SinkRunTest, BoundsEachPutByBytes) {
  kafka_.input = {std::string(3 << 20, 'a'), std::string(3 << 20, 'b'), std::string(9 << 20, 'c'), "d"};
  use_sink([](auto&, auto&) { return Result<>(); });
  start_worker();
  put_connector("sink");
  ASSERT_TRUE(commits(4));
  EXPECT_THAT(kafka_.events("put"), ElementsAre("put ab", "put c", "put d"));
}

TEST_F(SinkRunTest, CommitsTheFirstBufferedOffsetBeforeEachWrite) {
  kafka_.input = {"a", "b", "c", "d", "e"};
  kafka_.commits_to_fail = 1;
  make_sink_ = [this](const TaskContext&) { return std::make_unique<BufferingSink>(kafka_); };
  start_worker();
  put_connector("sink");
  ASSERT_TRUE(commits(4));
  kafka_.rebalances = true;
  ASSERT_TRUE(eventually([&] { return !kafka_.events("close").empty(); }));
  herder_->stop();
  std::vector<std::string> events = kafka_.events();
  events.erase(std::ranges::unique(events).begin(), events.end());
  events.resize(6);
  EXPECT_THAT(events, ElementsAre("commit 0", "write 0", "commit 2", "write 2", "commit 4", "close"));
  EXPECT_EQ(kafka_.committed, 4);
}

TEST_F(SinkRunTest, CommitsAgainWhenTheTaskAsksWhetherItOwnsItsPartitions) {
  kafka_.input = {"a", "b"};
  make_sink_ = [this](const TaskContext&) { return std::make_unique<BufferingSink>(kafka_, true); };
  start_worker();
  put_connector("sink");
  ASSERT_TRUE(commits(2));
  std::vector<std::string> events = kafka_.events();
  events.erase(std::ranges::unique(events).begin(), events.end());
  EXPECT_THAT(events, ElementsAre("commit 0", "conflict", "commit 0", "write 0", "commit 2"));
}

TEST_F(SinkRunTest, PassesMetadataOnAndDoesNotCountBufferingAsProgress) {
  kafka_.input = {"a"};
  kafka_.metadata = "m";
  make_sink_ = [this](const TaskContext&) { return std::make_unique<DeniedSink>(kafka_); };
  start_worker();
  put_connector("sink", {{"task.restart.max", "2"}, {"task.restart.delay.max.ms", "1"}});
  ASSERT_TRUE(eventually([&] { return kafka_.events("write").size() >= 3; }));
  static_cast<void>(release_.wait(std::chrono::milliseconds(200)));
  EXPECT_THAT(kafka_.events("write"), ElementsAre("write after m+", "write after m++", "write after m+++"));
}

TEST_F(SinkRunTest, CancelsABlockedPutWithoutBlamingItsRecord) {
  kafka_.input = {"a"};
  use_sink(
      [this](auto&, auto&) -> Result<> {
        block();
        return fail(Errc::kMalformed, "statement cancelled");
      },
      [this] {
        ++calls_;
        release_.cancel();
      });
  start_worker({{"task.shutdown.graceful.timeout.ms", "600"}});
  put_connector("sink", dead_letters_);
  ASSERT_TRUE(eventually([&] { return blocked_ == 1; }));
  ASSERT_TRUE(herder_->set_target("c", TargetState::kPaused));
  ASSERT_TRUE(eventually([&] { return herder_->running().empty() && calls_ > 0; }));
  EXPECT_THAT(kafka_.events(), ElementsAre());
}

TEST_F(SinkRunTest, AbandonsATaskWhosePutAndCancelBlock) {
  kafka_.input = {"a"};
  use_sink(
      [this](auto&, const std::string& file) {
        if (file == "-old") block();
        return Result<>();
      },
      [this] { static_cast<void>(release_.wait(std::chrono::minutes(2))); });
  start_worker({{"task.shutdown.graceful.timeout.ms", "100"}});
  put_connector("sink", {{"file", "-old"}});
  ASSERT_TRUE(eventually([&] { return blocked_ == 1; }));
  put_connector("sink", {{"file", "-new"}});
  ASSERT_TRUE(commits(1));
  EXPECT_EQ(kafka_.open_consumers, 1);
  // The abandoned task outlives the herder, and commits nothing when its put succeeds.
  herder_->stop();
  herder_.reset();
  release_.cancel();
  ASSERT_TRUE(eventually([] { return !release_abandoned_threads(); }));
  EXPECT_THAT(kafka_.events(), ElementsAre("put a-new", "commit 1", "put a-old"));
}

TEST_F(SinkRunTest, StopsAWorkerWhoseTaskIsStillBeingCreated) {
  make_sink_ = [this](const TaskContext& context) {
    block();
    EXPECT_TRUE(context.stored_offsets().empty());
    return std::make_unique<FakeSink>();
  };
  start_worker({{"task.shutdown.graceful.timeout.ms", "0"}});
  put_connector("sink");
  ASSERT_TRUE(eventually([&] { return blocked_ == 1; }));
  herder_->stop();
  herder_.reset();
  EXPECT_EQ(kafka_.open_consumers, 0);
  EXPECT_TRUE(release_abandoned_threads());
}

TEST_F(SinkRunTest, RunsOnlyTheTasksThatAreAssignedToTheWorker) {
  use_sink([](auto&, auto&) { return Result<>(); });
  start_worker();
  put_connector("sink");
  ASSERT_TRUE(eventually([&] { return kafka_.open_consumers == 1; }));
  herder_->set_work({.is_mine_alone = false});
  ASSERT_TRUE(eventually([&] { return herder_->running().empty() && kafka_.open_consumers == 0; }));
  herder_->set_work({.is_mine_alone = false, .tasks = {{"c", 0}}});
  ASSERT_TRUE(eventually([&] { return kafka_.open_consumers == 1; }));
  ASSERT_TRUE(herder_->remove("c"));
  EXPECT_TRUE(eventually([&] { return herder_->running().empty() && kafka_.open_consumers == 0; }));
}

}  // namespace
}  // namespace dohle::connect
