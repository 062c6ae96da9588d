#include "shard_server.h"

#include <algorithm>
#include <tuple>
#include <vector>

#include <base/check.h>
#include <base/log.h>
#include <base/mark.h>

#include "response_memory.h"
#include "server_connection.h"

namespace dohle::transport {
namespace {
using runtime::Duration;
constexpr Duration kLongestWatch = std::chrono::seconds(5);
constexpr Duration kShortestWatch = std::chrono::milliseconds(10);
constexpr Duration kRoomWatch = std::chrono::milliseconds(10);
}  // namespace

ShardServer::ShardServer(Server& server, runtime::Shards& shards, std::size_t id, RequestSink& sink,
                         const ServerOptions& options)
    : server_(&server),
      shard_(&shards.at(id)),
      sink_(&sink),
      options_(&options),
      scratch_(kScratchBytes),
      admission_{Admission(options.request_bytes), Admission(options.unauthenticated_bytes),
                 Admission(options.privileged_bytes)},
      pacer_(shard_->clock(), &shards),
      buffers_(shards, options.buffer_bytes) {}

ShardServer::~ShardServer() { DOHLE_CHECK(connections_.empty()); }

void ShardServer::serve(const ListenerOptions& listener, std::unique_ptr<runtime::AcceptedPeer> peer,
                        std::uint64_t number) {
  std::string address = peer->peer().host;
  auto connection = stopping_ ? fail(Errc::kClosed) : shard_->network().attach(std::move(peer));
  if (!connection) {
    report_end(listener.name, std::move(address));
    return;
  }
  assigned_.fetch_add(1, std::memory_order_relaxed);
  spawn(run(new ServerConnection(*this, std::move(*connection), listener, number), gate_.enter()));
}

runtime::Task<void> ShardServer::run(ServerConnectionRef connection, runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  connections_.emplace(connection->number(), connection.get());
  if (watch_timer_ == runtime::kNoTimer) watch();
  ShardServer* const target = co_await connection->run();
  connections_.erase(connection->number());
  assigned_.fetch_sub(1, std::memory_order_relaxed);
  if (connections_.empty()) {
    shard_->executor().cancel_timer(std::exchange(watch_timer_, runtime::kNoTimer));
  }
  if (target == nullptr) co_return report_end(connection->listener(), connection->peer().host);
  target->assigned_.fetch_add(1, std::memory_order_relaxed);
  target->shard_->executor().post(
      [target, moved = std::move(connection)]() mutable { target->take_over(std::move(moved)); });
}

void ShardServer::take_over(ServerConnectionRef connection) {
  DOHLE_MARK("transport.connection_moved");
  ++totals_.moves;
  connection->attach(*this);
  const auto closed = closed_listeners_.find(connection->listener());
  const bool has_listener = closed == closed_listeners_.end() || connection->number() >= closed->second;
  if (has_listener && !stopping_) return spawn(run(std::move(connection), gate_.enter()));
  std::string address = connection->peer().host;
  std::string listener = connection->listener();
  connection.reset();
  report_end(std::move(listener), std::move(address));
}

bool ShardServer::accepts_moves() const {
  constexpr std::size_t kAlwaysAccepted = 16;
  std::size_t total = 0;
  for (const auto& part : server_->parts_) total += part->assigned_.load(std::memory_order_relaxed);
  const std::size_t share = total / server_->parts_.size();
  return assigned_.load(std::memory_order_relaxed) < share + (share / 2) + kAlwaysAccepted;
}

// The counts are kept where connections are accepted.
void ShardServer::report_end(std::string listener, std::string address) {
  server_->shards_->at(0).executor().post([server = server_, listener = std::move(listener),
                                           address = std::move(address)] { server->connection_ended(listener, address); });
}

// Looks at all connections now and then, as long as there are any.
void ShardServer::watch() {
  const Duration shorter = std::min(
      {options_->max_idle, options_->body_timeout, options_->contended_timeout, options_->authentication_timeout});
  const Duration period = std::clamp(shorter / 4, kShortestWatch, kLongestWatch);
  watch_timer_ = shard_->executor().start_timer(period, [this] {
    const auto now = this->now();
    // One that is closed lets another have its memory, which is then no longer waited for.
    for (const auto& [number, connection] : connections_) connection->check_time(now);
    watch();
  });
}

void ShardServer::close_listener(const std::string& name, std::uint64_t end) {
  closed_listeners_[name] = end;
  for (const auto& [number, connection] : connections_) {
    if (number < end && connection->listener() == name) connection->close();
  }
}

runtime::Task<bool> ShardServer::stop() {
  stopping_ = true;
  for (const auto& [number, connection] : connections_) connection->close();
  co_await gate_.wait_empty();
  co_return true;
}

// Followers and controllers exchange requests all the time, so they go last. Connections that have never sent a request
// go first only if they are the majority; otherwise they are just new.
void ShardServer::evict_connections() {
  constexpr std::size_t kEvictedShare = 32;
  std::vector<ServerConnectionRef> open;
  for (const auto& [number, connection] : connections_) {
    if (!connection->usage().is_closed) open.emplace_back(connection);
  }
  const auto unused = std::ranges::count_if(open, [](const auto& each) { return !each->usage().has_sent_request; });
  const bool unused_go_first = static_cast<std::size_t>(unused) > open.size() / 2;
  const std::size_t count = (open.size() + kEvictedShare - 1) / kEvictedShare;
  std::ranges::nth_element(open, open.begin() + static_cast<std::ptrdiff_t>(count), {}, [&](const auto& each) {
    const ServerConnection::Usage usage = each->usage();
    return std::tuple(usage.has_sent_request || !unused_go_first, usage.is_busy, usage.last_active, each->number());
  });
  for (std::size_t i = 0; i < count; ++i) open[i]->close();
  totals_.evictions += count;
}

void ShardServer::send_soon(ServerConnection& connection) {
  to_send_.emplace_back(&connection);
  if (to_send_.size() == 1) spawn(send_in_turn());
}

runtime::Task<void> ShardServer::send_in_turn() {
  const auto inside = gate_.enter();
  co_await runtime::yield();
  std::swap(sending_, to_send_);
  for (const auto& connection : sending_) connection->send_answers();
  sending_.clear();
}

bool ShardServer::admit(Pool pool, std::uint64_t bytes, ServerConnection& connection) {
  if (must_borrow(pool, bytes)) {
    borrowers_.emplace(++last_borrower_, &connection);
    spawn(borrow(pool, bytes, last_borrower_));
    return false;
  }
  const Admission::Ticket ticket = admission(pool).request(bytes);
  if (ticket == Admission::kAdmitted) return true;
  publish_waiting(pool);
  ++totals_.waits_for_memory;
  waiting_[static_cast<std::size_t>(pool)].emplace(ticket, &connection);
  return false;
}

void ShardServer::publish_waiting(Pool pool) {
  has_waiting_[static_cast<std::size_t>(pool)].store(admission(pool).waiting() > 0, std::memory_order_relaxed);
}

std::uint64_t ShardServer::part_of(std::uint64_t borrowed_bytes) const {
  return (borrowed_bytes + server_->parts_.size() - 1) / server_->parts_.size();
}

// In ascending order of the shards, so that two borrowers never wait for each other.
runtime::Task<void> ShardServer::borrow(Pool pool, std::uint64_t bytes, Admission::Ticket borrower) {
  const auto inside = gate_.enter();
  // At least one lender is another shard, so admit() has returned before the connection is notified.
  for (const auto& part : server_->parts_) {
    co_await submit_to(part->shard(),
                       [lender = part.get(), pool, lent = part_of(bytes)] { return lender->lend(pool, lent); });
  }
  if (const auto waiting = borrowers_.extract(borrower)) co_return waiting.mapped()->admitted();
  co_await return_borrowed(pool, bytes);
}

runtime::Task<runtime::Unit> ShardServer::lend(Pool pool, std::uint64_t bytes) {
  const Admission::Ticket ticket = admission(pool).request(bytes);
  if (ticket != Admission::kAdmitted) {
    ++totals_.waits_for_memory;
    publish_waiting(pool);
    co_await waiting_loans_[static_cast<std::size_t>(pool)][ticket].future();
  }
  co_return runtime::Unit{};
}

runtime::Task<void> ShardServer::return_borrowed(Pool pool, std::uint64_t bytes) {
  const auto inside = gate_.enter();
  for (const auto& part : server_->parts_) {
    co_await submit_to(part->shard(), [lender = part.get(), pool, lent = part_of(bytes)] {
      lender->wake(pool, lender->admission(pool).release(lent));
      return runtime::Unit{};
    });
  }
}

void ShardServer::give_up_waiting(Pool pool, ServerConnection& connection) {
  if (std::erase_if(borrowers_, [&](const auto& entry) { return entry.second == &connection; }) > 0) return;
  auto& waiting = waiting_[static_cast<std::size_t>(pool)];
  const auto at = std::ranges::find(waiting, &connection, [](const auto& entry) { return entry.second; });
  DOHLE_CHECK(at != waiting.end());
  const Admission::Ticket ticket = at->first;
  waiting.erase(at);
  wake(pool, admission(pool).cancel(ticket));
}

void ShardServer::release(Pool pool, std::uint64_t bytes) {
  if (must_borrow(pool, bytes)) return spawn(return_borrowed(pool, bytes));
  wake(pool, admission(pool).release(bytes));
}

std::uint32_t ShardServer::largest_frame(Pool pool) const {
  const std::uint32_t allowed =
      pool == Pool::kUnauthenticated ? options_->max_unauthenticated_frame_bytes : options_->max_frame_bytes;
  const std::uint64_t of_shard = std::min<std::uint64_t>(allowed, admission(pool).largest_frame());
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(allowed, of_shard * server_->parts_.size()));
}

bool ShardServer::is_contended(Pool pool, std::uint64_t bytes) const {
  if (!must_borrow(pool, bytes)) return admission(pool).waiting() > 0;
  return std::ranges::any_of(server_->parts_, [pool](const auto& part) {
    return part->has_waiting_[static_cast<std::size_t>(pool)].load(std::memory_order_relaxed);
  });
}

ServerCounts ShardServer::counts() const {
  ServerCounts out = totals_;
  out.connections = connections_.size();
  for (const auto& pool : admission_) out.frame_bytes += pool.used_bytes();
  for (const auto& [number, connection] : connections_) connection->add_counts(out);
  out.request_times = sampler_.times();
  return out;
}

void ShardServer::log_failure(std::string_view sentence) {
  constexpr std::uint64_t kMaxLinesPerSecond = 20;
  const std::int64_t second = now().ms() / 1000;
  if (std::exchange(log_second_, second) != second) logged_in_second_ = 0;
  if (++logged_in_second_ > kMaxLinesPerSecond) {
    ++not_logged_;
    return;
  }
  if (not_logged_ > 0) log::warn("transport", "{} more failed authentications were not logged", not_logged_);
  not_logged_ = 0;
  log::warn("transport", "{}", sentence);
}

void ShardServer::wait_for_room(ServerConnection& connection) {
  wait_for_room_.push_back(connection.number());
  if (wait_for_room_.size() == 1) look_for_room();
}

runtime::Task<void> ShardServer::reserve_response(std::int16_t api_key, std::uint64_t bytes,
                                                  runtime::StopSource& closed) {
  co_await server_->response_memory_->reserve(api_key, bytes);
  while (!has_room() && !closed.stopped()) co_await runtime::sleep_for(kRoomWatch, &closed);
}

runtime::Task<void> ShardServer::release_response(std::int16_t api_key, std::uint64_t bytes) {
  const auto inside = gate_.enter();
  co_await server_->response_memory_->release(api_key, bytes);
}

// Memory becomes free on any shard and nobody says so.
void ShardServer::look_for_room() {
  shard_->executor().start_timer(kRoomWatch, [this, pass = std::make_shared<runtime::Gate::Pass>(gate_.enter())] {
    if (!has_room() && !stopping_) {
      look_for_room();
      return;
    }
    for (const auto number : std::exchange(wait_for_room_, {})) {
      if (const auto at = connections_.find(number); at != connections_.end()) at->second->room_again();
    }
  });
}

void ShardServer::wake(Pool pool, const std::vector<Admission::Ticket>& tickets) {
  publish_waiting(pool);
  for (const auto ticket : tickets) {
    if (auto loan = waiting_loans_[static_cast<std::size_t>(pool)].extract(ticket)) {
      loan.mapped().set();
      continue;
    }
    auto node = waiting_[static_cast<std::size_t>(pool)].extract(ticket);
    node.mapped()->admitted();
  }
}

}  // namespace dohle::transport
