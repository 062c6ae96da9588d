#include <transport/server.h>

#include <base/check.h>
#include <base/log.h>
#include <runtime/start_all.h>

#include "response_memory.h"
#include "shard_server.h"

namespace dohle::transport {

using runtime::Task;

namespace {
// After a failed accept, for want of descriptors mostly.
constexpr runtime::Duration kAcceptPause = std::chrono::milliseconds(100);
// Connections that are refused after a while; more are closed at once.
constexpr std::size_t kMostKeptWaiting = 1000;
// Time for the shards to close their connections.
constexpr runtime::Duration kEvictionInterval = std::chrono::milliseconds(10);
// So few are not the cause of a shortage, and peers and operators need them.
constexpr std::int32_t kMinConnectionsKept = 64;
constexpr runtime::Duration kWarningInterval = std::chrono::minutes(1);
}  // namespace

Server::Server(runtime::Shards& shards, const std::function<RequestSink&(std::size_t shard)>& sink_of,
               ServerOptions options)
    : shards_(&shards),
      options_(std::move(options)),
      limits_(options_.limits),
      response_memory_(std::make_unique<ResponseMemory>(shards.at(0), options_.request_bytes / 2 * shards.size())) {
  room_.set();
  for (std::size_t id = 0; id < shards.size(); ++id) {
    parts_.push_back(std::make_unique<ShardServer>(*this, shards, id, sink_of(id), options_));
  }
}

Server::~Server() { DOHLE_CHECK(listeners_.empty() || stop_.stopped()); }

Result<std::uint16_t> Server::listen(const ListenerOptions& listener) {
  DOHLE_CHECK(shards_->at(0).executor().is_current());
  if (stop_.stopped()) return fail(Errc::kClosed, "the server is stopping");
  DOHLE_ASSIGN(auto opened, shards_->at(0).network().listen_with(listener.bind, listener.backlog, listener.buffers));
  listeners_.push_back(std::make_shared<Accepting>(listener, std::move(opened)));
  spawn(accept(listeners_.back(), accepting_.enter()));
  return listeners_.back()->listener->port();
}

void Server::close_listener(const std::string& name) {
  std::erase_if(listeners_, [&name](const auto& accepting) {
    if (accepting->options.name != name) return false;
    accepting->is_closed = true;
    accepting->listener->close();
    return true;
  });
  room_.set();
  for (std::size_t id = 0; id < parts_.size(); ++id) {
    shards_->at(id).executor().post(
        [part = parts_[id].get(), name, end = next_connection_] { part->close_listener(name, end); });
  }
}

Task<void> Server::accept(std::shared_ptr<Accepting> accepting, runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  ListenerCounts& counts = listener_counts_[accepting->options.name];
  for (;;) {
    auto peer = co_await accepting->listener->accept();
    while (!limits_.has_room(accepting->options.name, accepting->options.privileged) && !stop_.stopped() &&
           !accepting->is_closed) {
      warn_of_limit(accepting->options.name);
      room_.reset();
      const auto blocked_at = shards_->at(0).clock().now();
      counts.is_blocked = true;
      co_await room_.wait();
      counts.is_blocked = false;
      counts.blocked += shards_->at(0).clock().now() - blocked_at;
    }
    const auto delay = peer && options_.accept_delay ? options_.accept_delay(accepting->options) : runtime::Duration(0);
    if (delay.count() > 0) co_await runtime::sleep_for(delay, &stop_);
    const bool may_evict = peer && options_.is_short_of_descriptors && limits_.total() > kMinConnectionsKept;
    if (may_evict && options_.is_short_of_descriptors()) {
      evict_connections();
      co_await runtime::sleep_for(kEvictionInterval, &stop_);
      if (options_.is_short_of_descriptors()) continue;  // which closes the new connection
    }
    if (stop_.stopped() || accepting->is_closed) co_return;
    if (!peer && peer.error().code == Errc::kClosed) co_return;
    if (!peer) {
      log::warn("transport", "listener {}: {}", accepting->options.name, peer.error().message);
      co_await runtime::sleep_for(kAcceptPause);
      continue;
    }
    hand_over(accepting->options, std::move(*peer));
  }
}

void Server::warn_of_limit(const std::string& listener) {
  const auto now = shards_->at(0).clock().now();
  if (now < warn_of_limit_at_) return;
  warn_of_limit_at_ = now + kWarningInterval;
  log::warn("transport", "New connections to listener {} wait, because max.connections is reached; the node has {}.",
            listener, limits_.total());
}

void Server::hand_over(const ListenerOptions& listener, std::unique_ptr<runtime::AcceptedPeer> peer) {
  const std::string address = peer->peer().host;
  const auto refusal = options_.refusal ? options_.refusal(address) : runtime::Duration(0);
  if (refusal.count() > 0) {
    if (kept_waiting_ < kMostKeptWaiting) spawn(keep_waiting(std::move(peer), refusal, accepting_.enter()));
    return;
  }
  if (!limits_.add(listener.name, address, listener.privileged)) {
    log::info("transport", "rejected a connection from {}: it has {} already", address,
              limits_.limit_of(address, listener.privileged));
    return;
  }
  ++listener_counts_[listener.name].opened;
  const std::size_t id = next_connection_ % parts_.size();
  auto serve = [part = parts_[id].get(), listener, peer = std::move(peer), number = next_connection_++]() mutable {
    part->serve(listener, std::move(peer), number);
  };
  shards_->at(id).executor().post(std::move(serve));
}

Task<void> Server::keep_waiting([[maybe_unused]] std::unique_ptr<runtime::AcceptedPeer> peer, runtime::Duration time,
                                [[maybe_unused]] runtime::Gate::Pass pass) {
  ++kept_waiting_;
  co_await runtime::sleep_for(time, &stop_);
  --kept_waiting_;
}

void Server::evict_connections() {
  const auto now = shards_->at(0).clock().now();
  if (stop_.stopped() || limits_.total() <= kMinConnectionsKept) return;
  if (evicted_at_ && now - *evicted_at_ < kEvictionInterval) return;
  evicted_at_ = now;
  if (now >= warn_at_) {
    warn_at_ = now + kWarningInterval;
    log::warn("transport",
              "Few file descriptors are left, with {} connections open; closing the least recently used ones. Raise "
              "the limit, or find the client that leaks connections.",
              limits_.total());
  }
  for (std::size_t id = 0; id < parts_.size(); ++id) {
    shards_->at(id).executor().post([part = parts_[id].get()] { part->evict_connections(); });
  }
}

void Server::connection_ended(const std::string& listener, const std::string& address) {
  limits_.remove(listener, address);
  ++listener_counts_[listener].closed;
  room_.set();
}

void Server::update_limits(ConnectionLimitOptions limits) {
  limits_.update(std::move(limits));
  room_.set();
}

ServerCounts Server::counts_on(std::size_t shard) const { return parts_[shard]->counts(); }

void Server::stop_accepting() {
  stop_.stop();
  for (const auto& accepting : listeners_) accepting->listener->close();
  room_.set();
}

Task<void> Server::stop() {
  stop_accepting();
  co_await accepting_.wait_empty();
  // All at once, because a connection may wait for memory that those of another shard hold.
  std::vector<Task<bool>> stops;
  stops.reserve(parts_.size());
  for (const auto& part : parts_)
    stops.push_back(submit_to(part->shard(), [part = part.get()] { return part->stop(); }));
  co_await runtime::start_all(std::move(stops));
  // The last reports of ended connections are on their way here, before this.
  while (limits_.total() > 0) co_await runtime::yield();
}

}  // namespace dohle::transport
