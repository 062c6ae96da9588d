// The source loop, with fake tasks.
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/clients.h"
#include "runtime/fake_worker_test.h"

namespace dohle::connect {
namespace {

using testing::ElementsAre;

// Returns all values after the stored offset in one poll.
class FakeSource final : public SourceTask {
 public:
  FakeSource(const TaskContext& context, std::vector<std::string> values, std::function<Result<>()> before_poll)
      : interruption_(context.interruption), values_(std::move(values)), before_poll_(std::move(before_poll)) {
    const Value stored = context.stored_offset(partition());
    if (const Value* next = stored.find("next")) next_ = static_cast<std::size_t>(*next->as<std::int64_t>());
  }
  static Value partition() { return object({{"table", "t"}}); }

  Result<std::vector<SourceRecord>> poll() override {
    DOHLE_TRY(before_poll_());
    std::vector<SourceRecord> out;
    for (; next_ < values_.size(); ++next_) {
      out.push_back({.partition = partition(),
                     .offset = object({{"next", next_ + 1}}),
                     .topic = "out",
                     .value = {schema_of(Type::kString), values_[next_]}});
    }
    if (out.empty()) static_cast<void>(interruption_.wait(std::chrono::milliseconds(5)));
    return out;
  }

 private:
  runtime::Cancellation& interruption_;
  std::vector<std::string> values_;
  std::function<Result<>()> before_poll_;
  std::size_t next_ = 0;
};

// Has no offsets, and fails on its second record.
class BrokenSnapshot final : public SourceTask {
 public:
  Result<std::vector<SourceRecord>> poll() override {
    if (++polls_ > 1) return fail(Errc::kIo, "bad row");
    return std::vector<SourceRecord>{{.topic = "out", .value = {schema_of(Type::kString), "a"}}};
  }
  [[nodiscard]] SourceHealth health() const override { return {.lag = 1}; }

 private:
  int polls_ = 0;
};

class SourceRunTest : public FakeWorkerTest {
 protected:
  void use_source(
      const std::vector<std::string>& values,
      const std::function<Result<>()>& before_poll = [] { return Result<>(); }) {
    make_source_ = [values, before_poll](const TaskContext& context) {
      return std::make_unique<FakeSource>(context, values, before_poll);
    };
  }
  [[nodiscard]] Value stored_offset() const { return herder_->offsets().find("c", FakeSource::partition()); }
  [[nodiscard]] bool stores(int next) const {
    return eventually([&] { return stored_offset() == object({{"next", next}}); });
  }
};

TEST(WaitFor, ReturnsAResultThatArrivesJustAfterAStepTimesOut) {
  struct Late final : kafka::detail::Outcome<void> {
    bool is_ready() override { return value.has_value(); }
    kafka::Result<> wait(std::optional<std::chrono::milliseconds> /*at_most*/) override {
      if (value) return {};
      value = kafka::Result<>();
      return kafka::Error{kafka::ErrorCode::kRequestTimedOut, "not yet"};
    }
    bool when_ready(std::function<void()> /*go_on*/) override { return false; }
  };
  runtime::Cancellation interruption;
  EXPECT_TRUE(wait_for(kafka::Future<>(std::make_shared<Late>()), interruption));
}

TEST_F(SourceRunTest, ResumesAtTheStoredOffsetAndRetriesAPoll) {
  use_source({"a", "b", "c"},
             [polls = 0]() mutable { return ++polls < 3 ? fail(Errc::kTimedOut, "away") : Result<>(); });
  start_worker();
  ASSERT_TRUE(herder_->put_offsets("c", {{FakeSource::partition(), object({{"next", 1}})}}));
  put_connector("source");
  ASSERT_TRUE(stores(3));
  EXPECT_THAT(kafka_.events(), ElementsAre("send out b", "send out c", "flush"));
}

class SourceOrderTest : public SourceRunTest,
                        public testing::WithParamInterface<std::pair<const char*, const char*>> {};

TEST_P(SourceOrderTest, HasOneRequestInFlightWithoutIdempotence) {
  kafka_.on_open_producer = [](const kafka::Settings& settings) {
    EXPECT_THAT(settings, testing::Contains(testing::Pair("max.in.flight.requests.per.connection", "1")));
  };
  use_source({"a"});
  start_worker();
  put_connector("source", {{std::string("producer.override.") + GetParam().first, GetParam().second},
                           {"producer.override.max.in.flight.requests.per.connection", "5"}});
  ASSERT_TRUE(stores(1));
}

INSTANTIATE_TEST_SUITE_P(ProducerSettings, SourceOrderTest,
                         testing::Values(std::pair("acks", "1"), std::pair("acks", "0"), std::pair("retries", "0"),
                                         std::pair("enable.idempotence", "false")));

TEST_F(SourceRunTest, StoresNoOffsetBeyondARejectedRecordUnlessItIsTolerated) {
  use_source({"a", "huge", "b"});
  start_worker();
  put_connector("source");
  ASSERT_TRUE(eventually([&] { return task_status().state == "FAILED"; }));
  EXPECT_TRUE(stored_offset().is_null());
  put_connector("source", {{"errors.tolerance", "all"}});
  EXPECT_TRUE(stores(3));
}

TEST_F(SourceRunTest, IsNotRunningBetweenFailures) {
  const auto polls = std::make_shared<std::atomic<int>>(0);
  use_source({"a"}, [this, polls]() -> Result<> {
    if (++*polls > 2) EXPECT_EQ(own_state(), "RESTARTING");
    return *polls % 2 == 0 ? fail(Errc::kIo, "bad row") : Result<>();
  });
  start_worker();
  put_connector("source", {{"task.restart.max", "2"}, {"task.restart.delay.max.ms", "1"}});
  ASSERT_TRUE(eventually([&] { return *polls == 6 && live_status().state == "FAILED"; }));
  EXPECT_TRUE(becomes("FAILING"));
}

TEST_F(SourceRunTest, AnnouncesAnAutomaticRestartOnlyIfOneFollows) {
  make_source_ = [](const TaskContext&) { return std::make_unique<BrokenSnapshot>(); };
  start_worker();
  put_connector("source", {{"task.restart.max", "1"}});
  const auto fails_with = [this](const auto& matcher) {
    return eventually([&] {
      const Status status = live_status();
      return status.state == "FAILED" && testing::Value(status.trace, matcher);
    });
  };
  EXPECT_TRUE(fails_with(testing::EndsWith(". Automatic restart 1 of 1, after a delay of 1 s")));
  EXPECT_TRUE(fails_with(testing::Not(testing::HasSubstr("Automatic restart"))));
}

TEST_F(SourceRunTest, DoesNotCountARepeatedSnapshotAsProgress) {
  make_source_ = [](const TaskContext&) { return std::make_unique<BrokenSnapshot>(); };
  start_worker();
  put_connector("source", {{"task.restart.max", "2"}, {"task.restart.delay.max.ms", "1"}});
  ASSERT_TRUE(eventually([&] { return kafka_.events("send").size() >= 3; }));
  static_cast<void>(release_.wait(std::chrono::milliseconds(200)));
  EXPECT_EQ(kafka_.events("send").size(), 3U);
}

TEST_F(SourceRunTest, SendsRecordsAndOffsetsInOneTransaction) {
  use_source({"a"});
  start_worker({{"exactly.once.source.support", "enabled"}, {"offset.storage.topic", "offsets"}});
  put_connector("source");
  ASSERT_TRUE(eventually([&] { return !kafka_.events("end").empty(); }));
  EXPECT_THAT(kafka_.events(), ElementsAre("begin", "send out a", R"(send offsets {"next":1})", "end"));
}

TEST_F(SourceRunTest, FlushesBeforeTheProducersBufferIsFull) {
  use_source({std::string(9 << 20, 'a'), std::string(9 << 20, 'b'), "c"});
  start_worker();
  put_connector("source");
  ASSERT_TRUE(stores(3));
  EXPECT_THAT(kafka_.events(), ElementsAre(testing::_, testing::_, "flush", "send out c", "flush"));
}

TEST_F(SourceRunTest, AnAbandonedTaskNeitherProducesNorStoresOffsets) {
  use_source({"late"}, [this] {
    block();
    return Result<>();
  });
  start_worker({{"task.shutdown.graceful.timeout.ms", "100"}});
  put_connector("source");
  ASSERT_TRUE(eventually([&] { return blocked_ == 1; }));
  ASSERT_TRUE(herder_->set_target("c", TargetState::kPaused));
  ASSERT_TRUE(eventually([&] { return herder_->running().empty() && release_abandoned_threads(); }));
  release_.cancel();
  ASSERT_TRUE(eventually([] { return !release_abandoned_threads(); }));
  EXPECT_THAT(kafka_.events(), ElementsAre());
  EXPECT_TRUE(stored_offset().is_null());
}

}  // namespace
}  // namespace dohle::connect
