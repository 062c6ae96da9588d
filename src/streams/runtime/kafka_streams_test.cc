// The life cycle of an instance on real threads. The bootstrap server is a socket of the test that never responds.
#include <dohle/streams/kafka_streams.h>

#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <dohle/streams/builder.h>
#include <gtest/gtest.h>
#include <runtime/live/guest_shard.h>
#include <runtime/live/system.h>
#include <runtime/network.h>

namespace dohle::v1::streams {
namespace {

class ReentrantListener : public ::testing::Test {
 protected:
  void SetUp() override {
    server_.run([&] {
      if (auto socket = server_.shard().network().listen({"127.0.0.1", 0}, 16)) socket_ = std::move(*socket);
    });
    ASSERT_TRUE(socket_);
    // As an earlier release left it.
    std::filesystem::create_directories(directory_ + "/app");
    std::filesystem::permissions(directory_ + "/app", std::filesystem::perms::all);
    StreamsBuilder builder;
    builder.stream<std::string, std::string>("in").to("out");
    auto opened = KafkaStreams::open(builder.build(),
                                     {{"application.id", "app"},
                                      {"bootstrap.servers", "127.0.0.1:" + std::to_string(socket_->port())},
                                      {"state.dir", directory_}},
                                     {.on_state_change = [this](State state, State /*previous*/) { reenter(state); }});
    ASSERT_TRUE(opened) << opened.error().message;
    EXPECT_EQ(std::filesystem::status(directory_ + "/app").permissions(), std::filesystem::perms{0770});
    streams_ = std::make_unique<KafkaStreams>(std::move(*opened));
  }

  void TearDown() override {
    streams_.reset();
    server_.run([&] { socket_.reset(); });
    std::filesystem::remove_all(directory_);
  }

  std::unique_ptr<KafkaStreams> streams_;
  std::vector<State> states_;

 private:
  void reenter(State state) {
    for (const Result<>& result :
         {streams_->start(), streams_->clean_up(), streams_->wait(), streams_->close(Duration(0))}) {
      ASSERT_FALSE(result);
      EXPECT_EQ(result.error().code, ErrorCode::kInvalidRequest);
    }
    states_.push_back(state);
  }

  runtime::GuestShard server_{runtime::GuestShard::Drive::kByCaller};
  std::unique_ptr<runtime::Listener> socket_;
  std::string directory_ = ::testing::TempDir() + "dohle-streams-" + runtime::make_system_random()->uuid().to_string();
};

// The first change is reported on the caller's thread, and the last on a stream thread.
TEST_F(ReentrantListener, BlockingCallsFailDuringAndAfterStart) {
  ASSERT_TRUE(streams_->start());
  ASSERT_TRUE(streams_->wait());  // the listener's close() has requested the shutdown
  ASSERT_GE(states_.size(), 2);
  EXPECT_EQ(states_.front(), State::kRebalancing);
  EXPECT_EQ(states_.back(), State::kNotRunning);
}

TEST_F(ReentrantListener, BlockingCallsFailWhileAnUnstartedInstanceCloses) {
  ASSERT_TRUE(streams_->close());
  EXPECT_EQ(states_, std::vector{State::kNotRunning});
}

}  // namespace
}  // namespace dohle::v1::streams
