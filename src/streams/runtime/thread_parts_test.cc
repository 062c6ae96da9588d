// A stream thread's member and output, against a scripted broker. tests/scenarios/streams*.txt run whole threads.
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <dohle/streams/builder.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <protocol/messages/find_coordinator_request.h>
#include <protocol/messages/streams_group_heartbeat_request.h>

#include "runtime/background_member.h"
#include "runtime/catch_up_time.h"
#include "runtime/thread_output.h"
#include "scripted_cluster.h"

namespace dohle::v1::streams::detail {
namespace {

using std::chrono::seconds;

// The thread, the heartbeats and the broker are three processes, so that each can be stopped alone.
class ThreadParts : public ::testing::Test {
 protected:
  ThreadParts() {
    const auto scope = server_.enter(0);
    cluster_.emplace(server_.at(0), 1, 2);
    cluster_->broker(1).on<protocol::FindCoordinatorRequest>([](const auto& request) {
      protocol::FindCoordinatorResponse response;
      auto& found = response.coordinators.emplace_back();
      found.node_id = 1;
      found.host = "host";
      found.port = client::ScriptedCluster::kPort + 1;
      if (request.key_type != 0) found.error_code = static_cast<int>(ErrorCode::kTransactionalIdAuthorizationFailed);
      return std::optional(response);
    });
    cluster_->broker(1).on<protocol::StreamsGroupHeartbeatRequest>([this](const auto& request) {
      epochs_.push_back(request.member_epoch);
      protocol::StreamsGroupHeartbeatResponse response{.member_epoch = 1, .heartbeat_interval_ms = 1000};
      response.active_tasks.emplace().push_back({.subtopology_id = "0", .partitions = {0}});
      return std::optional(response);
    });
    configure("false");
  }

  void configure(const char* fencing) {
    StreamsBuilder builder;
    builder.stream<std::string, std::string>("t").group_by_key().count();
    const Settings settings = {{"application.id", "app"},
                               {"bootstrap.servers", "boot:9093"},
                               {"max.poll.interval.ms", "60000"},
                               {"state.changelog.fencing", fencing}};
    instance_.emplace(*plan_topology(builder.build(), settings), *StreamsConfig::parse(settings), Listeners(),
                      server_.files(), [](MemoryBudget&) { return StateOpener(); });
  }

  ~ThreadParts() override {
    if (member_) thread_.run(0, [this] { return member_->close(); });
    if (output_) thread_.run(0, [this] { return output_->close(0); });
    server_.run(0, [this] { return cluster_->stop(); });
    server_.run_until_idle();
    {
      const auto scope = thread_.enter(0);
      output_.reset();
    }
    const auto scope = server_.enter(0);
    cluster_.reset();
  }

  void join() {
    {
      const auto scope = thread_.enter(0);
      member_.emplace(thread_.at(0), background_.at(0), *instance_, 0, [] {});
      member_->start();
    }
    thread_.run_until([this] { return member_->target().has_value(); });
  }

  Result<> open_output() {
    {
      const auto scope = thread_.enter(0);
      context_.may_send = [this] { return has_lease_; };
      output_.emplace(thread_.at(0), *instance_, 0, context_);
    }
    return thread_.run(0, [this] { return output_->open(); });
  }

  // A result for partition 0, and a changelog record for partition 1.
  void process_record() {
    {
      const auto scope = thread_.enter(0);
      output_->begin_slice(false);
      ASSERT_TRUE(output_->send({.topic = "t", .partition = 1, .key = "k", .value = "state", .is_changelog = true}));
      ASSERT_TRUE(output_->send({.topic = "t", .partition = 0, .key = "k", .value = "result"}));
    }
    ASSERT_TRUE(thread_.run(0, [this] { return output_->drain(); }));
  }

  runtime::MemoryShards server_{1, 7};
  runtime::MemoryShards thread_{server_.world(), {.machine = server_.name(), .files = &server_.files()}};
  runtime::MemoryShards background_{server_.world(), {.machine = server_.name(), .files = &server_.files()}};
  std::optional<client::ScriptedCluster> cluster_;
  std::vector<std::int32_t> epochs_;
  std::optional<Instance> instance_;
  std::optional<BackgroundMember> member_;
  OutputContext context_;
  std::optional<ThreadOutput> output_;
  bool has_lease_ = true;
};

TEST_F(ThreadParts, HeartbeatsContinueWhileTheThreadIsBlocked) {
  join();
  thread_.pause(seconds(50));
  server_.advance(seconds(50));
  EXPECT_GE(epochs_.size(), 50);
  EXPECT_TRUE(member_->has_lease());
}

TEST_F(ThreadParts, AFrozenProcessHasNoLeaseUntilItsNextHeartbeat) {
  join();
  background_.pause(seconds(5));
  server_.advance(seconds(3));
  EXPECT_FALSE(member_->has_lease());
  server_.advance(seconds(3));
  EXPECT_TRUE(member_->has_lease());
}

TEST_F(ThreadParts, AThreadThatIsBlockedForTooLongLeavesTheGroup) {
  join();
  thread_.pause(seconds(65));
  server_.advance(seconds(70));
  EXPECT_EQ(epochs_.back(), -1);
  EXPECT_TRUE(member_->is_lost());
  EXPECT_FALSE(member_->has_lease());
  {
    const auto scope = thread_.enter(0);
    member_->rejoin();
  }
  server_.advance(seconds(5));
  EXPECT_TRUE(member_->has_lease() && member_->target() && !member_->is_lost());
}

TEST_F(ThreadParts, NothingIsSentWithoutTheLease) {
  ASSERT_TRUE(open_output());
  process_record();
  has_lease_ = false;
  server_.advance(seconds(5));
  EXPECT_EQ(cluster_->produce_requests, 0);
  has_lease_ = true;
  server_.advance(seconds(1));
  EXPECT_THAT(cluster_->partitions[0].values(), ::testing::ElementsAre("result"));
}

TEST_F(ThreadParts, DeniedTransactionsAreAnErrorThatNamesTheAcl) {
  configure("true");
  const Result<> opened = open_output();
  ASSERT_FALSE(opened);
  EXPECT_FALSE(is_recoverable(opened.error()));
  EXPECT_THAT(opened.error().message, ::testing::HasSubstr("Write on the transactional ids with the prefix 'app-'"));
  EXPECT_THAT(opened.error().message, ::testing::HasSubstr("processing.guarantee=at_least_once"));
}

TEST_F(ThreadParts, WithoutTransactionsTheChangelogStillFollowsTheResults) {
  ASSERT_TRUE(open_output());
  EXPECT_FALSE(output_->changelogs().is_transactional());
  process_record();
  server_.advance(seconds(5));
  EXPECT_THAT(cluster_->partitions[1].values(), ::testing::IsEmpty());
  ASSERT_TRUE(thread_.run(0, [this] { return output_->flush(); }));
  EXPECT_THAT(cluster_->partitions[1].values(), ::testing::ElementsAre("state"));

  cluster_->refuse = [calls = 0]() mutable {
    return ++calls == 1 ? protocol::ErrorCode::kInvalidRecord : protocol::ErrorCode::kNone;
  };
  process_record();
  EXPECT_FALSE(thread_.run(0, [this] { return output_->flush(); }));
  EXPECT_EQ(cluster_->partitions[1].values().size(), 1);
}

TEST(StreamsSettings, DefaultsToExactlyOnceUnlessASettingExcludesIt) {
  const auto is_exactly_once = [](Settings settings) {
    settings.insert({{"application.id", "app"}, {"bootstrap.servers", "boot:9093"}});
    const auto config = StreamsConfig::parse(settings);
    EXPECT_TRUE(config);
    return config && config->is_exactly_once;
  };
  EXPECT_TRUE(is_exactly_once({}));
  EXPECT_TRUE(is_exactly_once({{"commit.interval.ms", "30000"}}));
  EXPECT_TRUE(is_exactly_once({{"processing.guarantee", "exactly_once_v2"}, {"state.changelog.fencing", "false"}}));
  for (const auto& setting : Settings{{"processing.guarantee", "at_least_once"},
                                      {"state.changelog.fencing", "false"},
                                      {"producer.acks", "1"},
                                      {"enable.idempotence", "false"},
                                      {"isolation.level", "read_uncommitted"}}) {
    EXPECT_FALSE(is_exactly_once({setting})) << setting.first;
  }
}

TEST(StreamsSettings, ATopicPatternNeedsAClassicGroup) {
  Settings settings = {{"application.id", "app"}, {"bootstrap.servers", "boot:9093"}};
  EXPECT_TRUE(StreamsConfig::parse(settings, true)->is_classic);
  settings["group.protocol"] = "streams";
  EXPECT_THAT(StreamsConfig::parse(settings, true).error().message, ::testing::HasSubstr("group.protocol=classic"));
}

TEST(StreamsSettings, AnInstanceDoesNotLimitScansByTheWallClock) {
  const TaskConfig task = StreamsConfig::parse({{"application.id", "app"}, {"bootstrap.servers", "boot:9093"}})->task;
  EXPECT_EQ(task.window_emit_interval_ms, 0);
  EXPECT_EQ(task.join_emit_interval_ms, 0);
  EXPECT_TRUE(task.has_compacted_changelogs);
}

TEST(StreamsSettings, AcceptsJavasValueForBlockingForever) {
  const auto config = StreamsConfig::parse(
      {{"application.id", "app"}, {"bootstrap.servers", "boot:9093"}, {"max.block.ms", "9223372036854775807"}});
  ASSERT_TRUE(config);
  EXPECT_EQ(config->producer.own.max_block_ms, runtime::from_ms(INT64_MAX).ms());
}

TEST(CatchUpTime, IsKeptWithTheOffsetAndExpiresBeforeTheTombstones) {
  MemoryBudget budget(1 << 20, 0);
  const auto state = make_memory_backend(budget);
  const auto loaded = [&](std::int64_t retention_ms) {
    CatchUpTime time(retention_ms, 9000);
    time.load(*state, "s");
    return time;
  };
  EXPECT_FALSE(loaded(1000).may_miss_tombstones(9000)) << "the store is empty";
  std::map<std::string, std::int64_t> offsets = {{"s", 7}};
  ASSERT_TRUE(state->commit(offsets));
  EXPECT_TRUE(loaded(1000).may_miss_tombstones(9000)) << "its age is unknown";
  EXPECT_FALSE(loaded(kEndOfTimeMs).may_miss_tombstones(9000));
  CatchUpTime time(1000, 0);
  time.advance(8500);
  time.save("s", offsets);
  ASSERT_TRUE(state->commit(offsets));
  EXPECT_FALSE(loaded(1000).may_miss_tombstones(9000));
  EXPECT_TRUE(loaded(1000).may_miss_tombstones(9500));
}

TEST(OutageLog, HasALineForTheStartEachMinuteAndTheEnd) {
  OutageLog outages;
  std::vector<std::string> lines;
  for (std::int64_t now_ms = 0; now_ms <= 100'000; now_ms += 100) {
    if (auto line = outages.note_attempt("b:9092", now_ms >= 90'000, now_ms)) lines.push_back(std::move(*line));
  }
  EXPECT_THAT(lines, ::testing::ElementsAre("Cannot connect to broker b:9092; retrying",
                                            "Broker b:9092 has been unreachable for 60 s and 601 attempts; retrying",
                                            "Connected to broker b:9092 after 90 s and 900 failed attempts"));
}

}  // namespace
}  // namespace dohle::v1::streams::detail
