#include <transport/peer.h>

#include <algorithm>

#include <base/log.h>

namespace dohle::transport {

using runtime::Task;

Task<Result<>> Peer::ready(runtime::Duration timeout) {
  if (is_connected()) co_return Result<>{};
  const auto self = shared_from_this();
  const std::uint64_t failures_before = last_failure_.number;
  const auto hold = co_await connecting_.lock();
  if (is_connected()) co_return Result<>{};
  if (closing_.stopped()) co_return no_longer();
  // Otherwise the timeouts of all callers that wait for a silent node would add up.
  if (last_failure_.number != failures_before && timeout <= last_failure_.timeout) co_return fail(last_failure_.error);
  auto connected = co_await connect(timeout);
  if (!connected) last_failure_ = {.number = last_failure_.number + 1, .timeout = timeout, .error = connected.error()};
  co_return connected;
}

std::unexpected<Error> Peer::no_longer() const {
  return fail(Errc::kClosed, endpoint_.to_string() + " is no longer in use");
}

std::unexpected<Error> Peer::failed(Error error) {
  if (is_security_failure(error.code) && std::exchange(logged_failure_, error.message) != error.message) {
    log::warn("transport", "Failed authentication with the node at {}: {}", endpoint_.to_string(), error.message);
  }
  return fail(std::move(error));
}

Task<Result<>> Peer::connect(runtime::Duration timeout) {
  if (connection_ != nullptr) co_await std::exchange(connection_, nullptr)->close();
  const auto deadline = shard_.clock().now() + timeout;
  ClientOptions options = options_;
  options.connect_timeout = std::min(options.connect_timeout, timeout);
  options.authentication_timeout = timeout;
  auto made = co_await ClientConnection::connect(shard_, endpoint_, std::move(options), &closing_);
  // A machine that lives refuses at once where no process listens (kClosed); one that is cut off says nothing.
  gone_ = !made && made.error().code == Errc::kClosed && reached_;
  if (!made) co_return made.error().code == Errc::kCancelled ? no_longer() : failed(std::move(made).error());
  const std::shared_ptr<ClientConnection> connection = std::move(*made);
  if (closing_.stopped()) {
    co_await connection->close();
    co_return no_longer();
  }
  const auto left = std::max<runtime::Duration>(deadline - shard_.clock().now(), std::chrono::milliseconds(1));
  making_ = connection;
  auto versions = co_await ask_api_versions(*connection, left);
  making_.reset();
  if (closing_.stopped()) co_return no_longer();  // close() has ended the connection.
  if (!versions) {
    co_await connection->close();
    co_return failed(std::move(versions).error());
  }
  versions_ = std::move(*versions);
  connection_ = connection;
  reached_ = true;
  logged_failure_.clear();
  co_return Result<>{};
}

Task<void> Peer::lost() {
  const auto connection = connection_;
  if (connection == nullptr || connection->is_closed()) co_return;
  co_await connection->closed().wait();
}

Task<void> Peer::close() {
  const auto self = shared_from_this();
  closing_.stop();
  // Who was connected to and says nothing must not hold up the end.
  if (const auto connection = making_) co_await connection->close();
  if (const auto connection = std::exchange(connection_, nullptr)) co_await connection->close();
  const auto hold = co_await connecting_.lock();
}

}  // namespace dohle::transport
