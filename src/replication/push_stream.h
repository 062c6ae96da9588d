// PushStream: a leader's connection to one follower, which carries the frames of all shards. It lives on one shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <base/ids.h>
#include <replication/push_protocol.h>
#include <replication/shard_replicas.h>
#include <runtime/future.h>
#include <runtime/network.h>
#include <runtime/sync.h>
#include <runtime/task.h>
#include <runtime/transit.h>
#include <transport/client_connection.h>

namespace dohle::replication {

// The encoded rows of one shard. It may cross shards.
struct PushRows {
  std::vector<runtime::TransitFragment> fragments;
  std::size_t count = 0;
  std::uint64_t bytes = 0;
};

class PushStream final : public std::enable_shared_from_this<PushStream> {
 public:
  // One registration of the follower.
  struct Target {
    BrokerId follower;
    std::int64_t broker_epoch = -1;
    runtime::Endpoint endpoint;
    friend bool operator==(const Target&, const Target&) = default;
  };
  // Completes when all shards know the stream's id. kNoStream: it has ended.
  using Announce = std::function<runtime::Task<void>(StreamId)>;

  PushStream(ShardReplicas& here, Target target, PushLimits limits)
      : here_(here), target_(std::move(target)), limits_(limits) {}

  [[nodiscard]] const Target& target() const { return target_; }
  // Connects and sends heartbeats. A connection that has worked is made again, as a new stream. Completes after stop(),
  // or some time after a failure. Call it once.
  [[nodiscard]] runtime::Task<void> run(Announce announce);
  // Rows are sent in the order of the calls. Nothing if stream `id` has ended before the follower responded.
  [[nodiscard]] runtime::Task<std::optional<PushResults>> send(StreamId id, PushRows rows);
  void stop() { stop_.stop(); }
  // Why run() has ended, if it could not connect.
  [[nodiscard]] const std::optional<Error>& connect_error() const { return connect_error_; }

 private:
  using Connection = std::shared_ptr<transport::ClientConnection>;
  struct Part {
    std::size_t rows = 0;
    runtime::Promise<std::optional<PushResults>> results;
  };
  // The frame that is being collected.
  struct Frame {
    runtime::Fragments rows;
    std::vector<Part> parts;
    std::uint64_t bytes = 0;
  };

  runtime::Task<void> close(Connection connection);
  // Returns whether the follower has responded at all.
  runtime::Task<bool> send_heartbeats();
  runtime::Task<void> send_after_other_shards();
  void send_frame();
  runtime::Task<Result<>> exchange(Frame frame);

  ShardReplicas& here_;
  const Target target_;
  const PushLimits limits_;
  StreamId id_ = kNoStream;
  Connection connection_;
  Frame next_;
  bool is_collecting_ = false;
  runtime::Mutex closing_;  // only one task at a time may wait for a connection to close
  runtime::StopSource stop_;
  std::optional<Error> connect_error_;
};

}  // namespace dohle::replication
