// Connections that move to the shard which their requests use.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <runtime/memory/memory_shards.h>
#include <transport/server.h>
#include <transport/shard_affinity.h>

#include "testing/echo.h"

namespace dohle::transport {
namespace {

using testing_echo::EchoSink;
using testing_echo::frame_of;
using testing_echo::RawClient;

class MovingServer {
 public:
  static constexpr std::size_t kShards = 4;

  explicit MovingServer(std::uint64_t seed) : shards(kShards, seed) {
    for (std::size_t id = 0; id < kShards; ++id) sinks.push_back(std::make_unique<EchoSink>(shards.at(id)));
    const auto scope = shards.enter(0);
    server = std::make_unique<Server>(
        shards, [this](std::size_t id) -> RequestSink& { return *sinks[id]; }, ServerOptions{});
    port = server->listen({.name = "PLAINTEXT"}).value();
  }
  ~MovingServer() {
    shards.run(0, [this] { return server->stop(); });
    EXPECT_EQ(server->connections(), 0);
    const auto scope = shards.enter(0);
    server.reset();
  }
  MovingServer(const MovingServer&) = delete;
  MovingServer& operator=(const MovingServer&) = delete;

  RawClient& connect() {
    RawClient& client = *clients.emplace_back(std::make_unique<RawClient>(shards, 0));
    EXPECT_TRUE(client.connect(port));
    return client;
  }
  static void call(RawClient& client, const std::string& body) {
    client.send(frame_of(1, body));
    EXPECT_EQ(client.answers(1), std::vector{"1:" + body});
  }
  [[nodiscard]] std::uint64_t moves() const {
    std::uint64_t sum = 0;
    for (std::size_t id = 0; id < kShards; ++id) sum += server->counts_on(id).moves;
    return sum;
  }

  runtime::MemoryShards shards;
  std::vector<std::unique_ptr<EchoSink>> sinks;
  std::unique_ptr<Server> server;
  std::uint16_t port = 0;
  std::vector<std::unique_ptr<RawClient>> clients;
};

TEST(ShardAffinity, NeedsMoreThanTwoThirdsOfTheVotes) {
  ShardAffinity even;
  ShardAffinity lopsided;
  for (std::size_t vote = 0; vote < 1000; ++vote) {
    even.vote(vote % 3 == 0 ? 1 : 2);
    ASSERT_FALSE(even.preferred()) << vote;
    lopsided.vote(vote % 5 == 0 ? 1 : 2);
  }
  EXPECT_EQ(lopsided.preferred(), 2U);
}

TEST(ConnectionMove, NextRequestIsServedOnThePreferredShard) {
  MovingServer world(1);
  RawClient& client = world.connect();
  MovingServer::call(client, "prefer 3");
  MovingServer::call(client, "next");
  EXPECT_EQ(world.sinks[3]->handled, std::vector<std::string>{"next"});
  EXPECT_EQ(world.server->counts_on(0).connections, 0U);
  EXPECT_EQ(world.server->counts_on(3).connections, 1U);
}

TEST(ConnectionMove, ConnectionWithACloseCallbackStays) {
  MovingServer world(1);
  RawClient& client = world.connect();
  for (const char* body : {"watch", "prefer 3", "next"}) MovingServer::call(client, body);
  EXPECT_EQ(world.moves(), 0U);
}

TEST(ConnectionMove, OneShardDoesNotGetAllConnections) {
  MovingServer world(1);
  for (int i = 0; i < 200; ++i) world.connect();
  for (const auto& client : world.clients) {
    MovingServer::call(*client, "prefer 2");
    MovingServer::call(*client, "next");
  }
  EXPECT_GT(world.server->counts_on(2).connections, 75U);
  EXPECT_LT(world.server->counts_on(2).connections, 100U);
}

std::string random_request(runtime::Random& random) {
  switch (random.below(6)) {
    case 0:
      return fmt::format("park {}", random.below(5));
    case 1:
      return fmt::format("throttle {}", random.below(3));
    case 2:
      return {std::string(random.below(40'000), 'x')};
    default:
      return fmt::format("prefer {}", random.below(MovingServer::kShards));
  }
}

// The last requests are not awaited, so the server also stops while a connection is between two shards.
TEST(ConnectionMove, PipelinedRequestsKeepTheirOrder) {
  std::uint64_t moves = 0;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    MovingServer world(seed);
    runtime::Random& random = world.shards.random();
    RawClient& client = world.connect();
    std::int32_t next = 0;
    for (int round = 0; round < 30; ++round) {
      std::string frames;
      std::vector<std::string> expected;
      for (auto left = 1 + random.below(4); left > 0; --left) {
        const std::string body = random_request(random);
        frames += frame_of(next, body);
        expected.push_back(fmt::format("{}:{}", next++, body));
      }
      client.send(frames);
      ASSERT_EQ(client.answers(expected.size()), expected) << "seed " << seed;
    }
    MovingServer::call(client, "prefer 1");
    client.send(frame_of(next, "last"));
    moves += world.moves();
  }
  EXPECT_GT(moves, 200U);
}

// Each seed closes the listener at another point of the moves. A new listener of that name keeps its connections.
TEST(ConnectionMove, ClosingAListenerReachesMovingConnections) {
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    MovingServer world(seed);
    for (std::size_t i = 0; i < 8; ++i) world.connect();
    for (const auto& client : world.clients) {
      MovingServer::call(*client, fmt::format("prefer {}", world.shards.random().below(MovingServer::kShards)));
    }
    for (const auto& client : world.clients) client->send(frame_of(1, "next"));
    world.shards.run_until([&world] { return world.moves() > 0; });
    {
      const auto scope = world.shards.enter(0);
      world.server->close_listener("PLAINTEXT");
      ASSERT_TRUE(world.server->listen({.name = "PLAINTEXT", .bind = {.port = world.port}}));
    }
    RawClient& later = world.connect();
    for (const char* body : {"prefer 1", "prefer 2", "next"}) MovingServer::call(later, body);
    world.shards.run_until_idle();
    ASSERT_EQ(world.server->connections(), 1) << "seed " << seed;
  }
}

}  // namespace
}  // namespace dohle::transport
