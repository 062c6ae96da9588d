// The real part of the cluster: three controllers, and one observer that loads the metadata as a broker does.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include <base/reader.h>
#include <controller/core/controller_messages.h>
#include <metadata/controller.h>
#include <protocol/writer.h>
#include <raft/outbound.h>
#include <storage/log_manager.h>
#include <testing/fake_config_validator.h>

#include "machine.h"

namespace dohle::scale {

inline constexpr const char* kClusterId = "4L6g3nShT-eMCtK--X86sw";
inline constexpr std::int32_t kVoters = 3;
// The first check for leader imbalance comes after the other scenarios.
inline constexpr std::chrono::seconds kImbalanceCheckInterval{45};

class Quorum;

// Its port is its node id.
class QuorumNode : public Machine {
 public:
  QuorumNode(Quorum& quorum, std::int32_t id);
  // Shuts the node down, and returns the bytes that its controller and its images held.
  std::size_t release_metadata();

  metadata::ShardMetadata images;
  std::unique_ptr<raft::RaftNode> raft;
  std::unique_ptr<metadata::Controller> controller;  // null on the observer

 private:
  runtime::Task<Result<>> start(std::int32_t id);

  metadata::FakeConfigValidator validator_;
  std::unique_ptr<raft::Outbound> outbound_;
  std::unique_ptr<storage::LogManager> logs_;
  std::unique_ptr<runtime::IoThread> io_;
  std::unique_ptr<metadata::Publisher> publisher_;
  std::unique_ptr<metadata::MetadataLoader> loader_;
};

class Quorum {
 public:
  Quorum();
  [[nodiscard]] QuorumNode& node(std::int32_t id) { return *nodes.at(static_cast<std::size_t>(id - 1)); }
  [[nodiscard]] QuorumNode& observer() { return *nodes.back(); }
  // Null during an election.
  [[nodiscard]] QuorumNode* active();

  std::vector<std::unique_ptr<QuorumNode>> nodes;
};

template <typename Response>
struct Reply {
  Response response;
  runtime::Fragments encoded;
};
template <typename Request>
using ReplyRef = std::shared_ptr<Reply<typename Request::Response>>;
template <typename Request>
using PendingReply = runtime::Promise<ReplyRef<Request>>;

template <typename Request>
runtime::Task<void> serve(QuorumNode* server, std::vector<std::uint8_t> bytes, Machine* client,
                          PendingReply<Request> pending) {
  constexpr std::int16_t kVersion = Request::kMaxVersion;
  Reader reader(bytes);
  const Request request = Request::decode(reader, kVersion).value();
  // A reply holds buffers of the server, which only the server may free.
  using Owned = Reply<typename Request::Response>;
  ReplyRef<Request> reply(new Owned,
                          [server](Owned* used) { server->deliver([last = std::unique_ptr<Owned>(used)] {}); });
  server->usage.fetches += std::is_same_v<Request, protocol::FetchRequest> ? 1 : 0;
  if constexpr (requires { server->raft->handle(request, {}); }) {
    reply->response = co_await server->raft->handle(request, {.version = kVersion, .listener = "CONTROLLER"});
  } else {
    reply->response = co_await server->controller->handle(request, {.api_version = kVersion});
  }
  protocol::Writer writer;
  reply->response.encode(writer, kVersion);
  reply->encoded = writer.finish();
  server->usage.sent_bytes += runtime::size_of(reply->encoded);
  client->deliver([pending, reply = std::move(reply)]() mutable { pending.try_set(std::move(reply)); });
}

// Runs on `client`. The result is null after a timeout.
template <typename Request>
runtime::Task<ReplyRef<Request>> call(Machine& client, QuorumNode& server, const Request& request) {
  protocol::Writer writer;
  request.encode(writer, Request::kMaxVersion);
  PendingReply<Request> pending;
  server.deliver([&client, &server, pending, bytes = flatten(writer.finish())]() mutable {
    constexpr bool kIsLifecycle = std::is_same_v<Request, protocol::BrokerHeartbeatRequest> ||
                                  std::is_same_v<Request, protocol::BrokerRegistrationRequest>;
    if constexpr (kIsLifecycle) server.usage.lifecycle_cpu -= thread_cpu_time();
    runtime::spawn(serve<Request>(&server, std::move(bytes), &client, pending));  // decides before its first wait
    if constexpr (kIsLifecycle) server.usage.lifecycle_cpu += thread_cpu_time();
  });
  runtime::Executor& executor = client.shards.at(0).executor();
  const auto timer = executor.start_timer(std::chrono::seconds(2), [pending]() mutable { pending.try_set({}); });
  auto reply = co_await pending.future();
  executor.cancel_timer(timer);
  co_return reply;
}

}  // namespace dohle::scale
