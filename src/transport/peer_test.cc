#include <transport/peer.h>

#include <gtest/gtest.h>

#include <protocol/messages/api_versions_request.h>
#include <protocol/messages/heartbeat_request.h>
#include <runtime/memory/memory_shards.h>
#include <runtime/start_all.h>
#include <transport/server.h>

namespace dohle::transport {
namespace {

using protocol::ApiVersionsRequest;
using protocol::ApiVersionsResponse;
using protocol::HeartbeatRequest;
using protocol::HeartbeatResponse;
using std::chrono::seconds;

// Serves Heartbeat up to version 3.
class OlderNode final : public RequestSink {
 public:
  runtime::Task<void> handle(std::unique_ptr<Request> request) override {
    request->enqueued();
    const std::int16_t version = request->header().api_version;
    if (request->header().api_key == ApiVersionsRequest::kApiKey) {
      ApiVersionsResponse response;
      response.api_keys.push_back({.api_key = HeartbeatRequest::kApiKey, .min_version = 0, .max_version = 3});
      answer(*request, response);
    } else {
      HeartbeatResponse response;
      response.throttle_time_ms = version;
      answer(*request, response);
    }
    co_return;
  }

 private:
  template <typename M>
  static void answer(Request& request, const M& message) {
    protocol::Writer writer;
    protocol::ResponseHeader{.correlation_id = request.header().correlation_id}.encode(writer, M::kApiKey,
                                                                                       request.header().api_version);
    message.encode(writer, request.header().api_version);
    request.respond(writer.finish_frame());
  }
};

class PeerTest : public testing::Test {
 protected:
  void SetUp() override {
    const auto scope = shards.enter(0);
    peer = std::make_shared<Peer>(shards.at(0), runtime::Endpoint{"localhost", kPort}, ClientOptions{});
  }
  void TearDown() override {
    shards.run(0, [this] { return peer->close(); });
    stop();
    const auto scope = shards.enter(0);
    peer.reset();
  }
  void start() {
    const auto scope = shards.enter(0);
    server = std::make_unique<Server>(shards, [this](std::size_t) -> RequestSink& { return node; }, ServerOptions{});
    ASSERT_TRUE(server->listen({.name = "PLAINTEXT", .bind = {"localhost", kPort}}).has_value());
  }
  void stop() {
    if (!server) return;
    shards.run(0, [this] { return server->stop(); });
    const auto scope = shards.enter(0);
    server.reset();
  }
  // The version it was asked in, or how it failed.
  std::string ask() {
    return shards.run(0, [this] { return ask_on(peer); });
  }
  static runtime::Task<std::string> ask_on(std::shared_ptr<Peer> peer, seconds timeout = seconds(5)) {
    const HeartbeatRequest request;
    const auto reply = co_await peer->call(request, timeout);
    co_return reply ? std::to_string(reply->message.throttle_time_ms) : std::string(to_string(reply.error().code));
  }

  static constexpr std::uint16_t kPort = 9092;
  runtime::MemoryShards shards{1, 5};
  OlderNode node;
  std::unique_ptr<Server> server;
  std::shared_ptr<Peer> peer;
};

TEST_F(PeerTest, AsksInTheNewestCommonVersionAndConnectsAnew) {
  start();
  EXPECT_EQ(ask(), "3");
  stop();
  start();
  EXPECT_EQ(ask(), "3");
}

TEST_F(PeerTest, WhoWasReachedAndRefusesIsGone) {
  EXPECT_EQ(ask(), to_string(Errc::kClosed));
  EXPECT_FALSE(peer->is_gone()) << "nobody was ever reached there";
  start();
  EXPECT_EQ(ask(), "3");
  EXPECT_FALSE(peer->is_gone());
  stop();
  EXPECT_EQ(ask(), to_string(Errc::kClosed));
  EXPECT_TRUE(peer->is_gone());
  start();
  EXPECT_EQ(ask(), "3");
  EXPECT_FALSE(peer->is_gone());
}

// The end of a node must not wait for another one that accepts connections and does not serve yet.
TEST_F(PeerTest, AnEndDoesNotWaitForWhoSaysNothing) {
  const auto scope = shards.enter(0);
  const auto silent = shards.at(0).network().listen({"localhost", kPort}, 10);
  ASSERT_TRUE(silent.has_value());
  const auto begin = shards.clock().now();
  std::optional<std::string> answer;
  runtime::spawn([](std::shared_ptr<Peer> asked, std::optional<std::string>* out) -> runtime::Task<void> {
    *out = co_await ask_on(asked);
  }(peer, &answer));
  shards.run_until_idle();
  EXPECT_FALSE(answer.has_value());
  shards.run(0, [this] { return peer->close(); });
  shards.run_until([&answer] { return answer.has_value(); });
  EXPECT_EQ(*answer, to_string(Errc::kClosed));
  EXPECT_LT(shards.clock().now() - begin, std::chrono::milliseconds(100));
}

TEST_F(PeerTest, CallersShareAFailedAttemptUnlessTheyHaveALongerTimeout) {
  start();
  shards.fabric().set_reach("localhost", runtime::Reach::kSilent);
  const auto begin = shards.clock().now();
  const auto scope = shards.enter(0);
  const auto ask_all = [](std::shared_ptr<Peer> asked, std::vector<std::string>* out) -> runtime::Task<void> {
    std::vector<runtime::Task<std::string>> calls;
    calls.reserve(21);
    for (int i = 0; i < 20; ++i) calls.push_back(ask_on(asked));
    calls.push_back(ask_on(asked, seconds(8)));
    *out = co_await runtime::start_all(std::move(calls));
  };
  std::vector<std::string> results;
  runtime::spawn(ask_all(peer, &results));
  shards.run_until_idle();
  shards.fabric().set_reach("localhost", runtime::Reach::kOpen);
  shards.run_until([&results] { return !results.empty(); });
  std::vector<std::string> expected(20, std::string(to_string(Errc::kTimedOut)));
  expected.emplace_back("3");
  EXPECT_EQ(results, expected);
  EXPECT_LT(shards.clock().now() - begin, seconds(6));
}

TEST_F(PeerTest, SilenceIsNoEvidence) {
  start();
  EXPECT_EQ(ask(), "3");
  stop();
  shards.fabric().set_reach("localhost", runtime::Reach::kSilent);
  EXPECT_EQ(ask(), to_string(Errc::kTimedOut));
  EXPECT_FALSE(peer->is_gone());
}

}  // namespace
}  // namespace dohle::transport
