// Peer: the lasting way to another node: connected when there is something to ask, made anew after it broke, with the
// versions that the other side serves. Held by shared_ptr, as calls may outlive its place. One shard.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <base/result.h>
#include <runtime/network.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <runtime/task.h>
#include <transport/api_versions.h>
#include <transport/client_connection.h>

namespace dohle::transport {

class Peer : public std::enable_shared_from_this<Peer> {
 public:
  Peer(runtime::Shard& shard, runtime::Endpoint endpoint, ClientOptions options)
      : shard_(shard), endpoint_(std::move(endpoint)), options_(std::move(options)) {}

  [[nodiscard]] const runtime::Endpoint& endpoint() const { return endpoint_; }

  // Connects if there is no connection. Callers that come meanwhile share that attempt, and its failure unless they
  // have a longer timeout. The errors are those of ClientConnection::connect and ask_api_versions.
  [[nodiscard]] runtime::Task<Result<>> ready(runtime::Duration timeout);
  // What the other side serves, after ready().
  [[nodiscard]] const ApiVersions& versions() const { return versions_; }

  // Asks in the newest version that both sides know, but none above `newest`. `timeout` covers a connection that has to
  // be made. kUnsupported when no common version can carry the request; else the errors of ready() and
  // ClientConnection::call. `request` outlives the task.
  template <typename M>
  [[nodiscard]] runtime::Task<Result<Reply<M>>> call(const M& request, runtime::Duration timeout,
                                                     std::int16_t newest = M::kMaxVersion) {
    const auto self = shared_from_this();
    const auto deadline = shard_.clock().now() + timeout;
    DOHLE_CO_TRY(co_await ready(timeout));
    const auto connection = connection_;
    DOHLE_CO_ASSIGN(const std::int16_t version, versions_.usable(M::kApiKey, M::kMinVersion, newest));
    const auto left = std::max<runtime::Duration>(deadline - shard_.clock().now(), std::chrono::milliseconds(1));
    co_return co_await connection->call(request, version, left);
  }

  // The process that was reached here has ended: its connection closed, and the address refuses a new one. Silence and
  // an address that never answered are no such evidence. False again once somebody listens there.
  [[nodiscard]] bool is_gone() const { return gone_; }
  // Completes when the connection ends, at once when there is none.
  [[nodiscard]] runtime::Task<void> lost();

  // Fails what is under way, and waits until the connection is gone.
  [[nodiscard]] runtime::Task<void> close();

 private:
  struct FailedAttempt {
    std::uint64_t number = 0;  // counts the failures
    runtime::Duration timeout{0};
    Error error;
  };

  [[nodiscard]] bool is_connected() const { return connection_ != nullptr && !connection_->is_closed(); }
  [[nodiscard]] runtime::Task<Result<>> connect(runtime::Duration timeout);
  [[nodiscard]] std::unexpected<Error> no_longer() const;
  // Logs a failure of TLS or SASL, once as long as it stays the same.
  [[nodiscard]] std::unexpected<Error> failed(Error error);

  runtime::Shard& shard_;
  runtime::Endpoint endpoint_;
  ClientOptions options_;
  std::shared_ptr<ClientConnection> connection_;
  std::shared_ptr<ClientConnection> making_;  // its versions are being asked
  ApiVersions versions_;
  runtime::Mutex connecting_;
  FailedAttempt last_failure_;
  runtime::StopSource closing_;
  std::string logged_failure_;
  bool reached_ = false;
  bool gone_ = false;
};

}  // namespace dohle::transport
