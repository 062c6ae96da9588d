// Concurrent handshakes on real threads, so that ThreadSanitizer sees the hand-over between a shard and its pacer.
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include <runtime/live/live_shards.h>
#include <runtime/start_all.h>
#include <tls/tls_connection.h>

#include "test_authority.h"

namespace dohle::tls {
namespace {

struct SharedContexts {
  TlsContextRef client;
  TlsContextRef server;
};

// Returns whether the server has authenticated the client. It closes the connection after `timeout`.
runtime::Task<bool> handshake_within(runtime::Shard* shard, HandshakePacer* pacer, SharedContexts contexts,
                                     runtime::Duration timeout) {
  runtime::Network& network = shard->network();
  const auto listener = network.listen({.host = "127.0.0.1", .port = 0}, 1).value();
  auto outgoing = co_await network.connect({.host = "127.0.0.1", .port = listener->port()}, std::chrono::minutes(1));
  auto incoming = network.attach((co_await listener->accept()).value());
  const std::int64_t now_ms = shard->clock().wall_ms();
  TlsConnection client(std::move(outgoing).value(), contexts.client, {.host = "localhost", .now_ms = now_ms});
  TlsConnection server(std::move(incoming).value(), contexts.server, {.host = "", .now_ms = now_ms, .pacer = pacer});
  const auto timer = shard->executor().start_timer(timeout, [&server] { server.close(); });
  std::vector<runtime::Task<Result<>>> sides;
  sides.push_back(client.handshake());
  sides.push_back(server.handshake());
  const auto results = co_await runtime::start_all(std::move(sides));
  shard->executor().cancel_timer(timer);
  co_return results.back().has_value() && server.peer_subject() == "CN=localhost";
}

constexpr int kHandshakeRounds = 20;

// In each round one connection is closed a little later than before. Returns how many of the others have succeeded.
runtime::Task<int> handshake_in_pairs(runtime::Shards* shards, std::size_t id, SharedContexts contexts) {
  runtime::Shard* const shard = &shards->at(id);
  HandshakePacer pacer(shard->clock(), shards);
  int authenticated = 0;
  for (int round = 0; round < kHandshakeRounds; ++round) {
    std::vector<runtime::Task<bool>> pair;
    pair.push_back(handshake_within(shard, &pacer, contexts, std::chrono::microseconds(100 * round * round)));
    pair.push_back(handshake_within(shard, &pacer, contexts, std::chrono::minutes(1)));
    const auto results = co_await runtime::start_all(std::move(pair));
    if (results.back()) ++authenticated;
  }
  co_return authenticated;
}

runtime::Task<int> handshake_on_all_shards(runtime::Shards* shards, SharedContexts contexts) {
  std::vector<runtime::Task<int>> tasks;
  tasks.reserve(shards->size());
  for (std::size_t id = 0; id < shards->size(); ++id) {
    tasks.push_back(runtime::submit_to(shards->at(id), [=] { return handshake_in_pairs(shards, id, contexts); }));
  }
  int authenticated = 0;
  for (const auto results = co_await runtime::start_all(std::move(tasks)); const int count : results)
    authenticated += count;
  co_return authenticated;
}

TEST(HandshakeThreads, ShardsShareAContextWhileConnectionsClose) {
  constexpr int kShards = 4;
  runtime::LiveShards shards({.shards = kShards});
  PropertyMap settings = TestAuthority("ca").issue();
  settings["ssl.client.auth"] = "required";
  runtime::FileSystem& files = shards.at(0).files();
  const SharedContexts contexts{.client = TlsContext::load(settings, TlsRole::kClient, files).value(),
                                .server = TlsContext::load(settings, TlsRole::kServer, files).value()};
  EXPECT_EQ(shards.run([&] { return handshake_on_all_shards(&shards, contexts); }), kShards * kHandshakeRounds);
}

}  // namespace
}  // namespace dohle::tls
