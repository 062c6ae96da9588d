// ShardServer: a server's connections on one shard, the memory they share, and the watch over idle and silent ones.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include <runtime/buffer_gauge.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <tls/tls_connection.h>
#include <transport/request.h>
#include <transport/server.h>

#include "admission.h"
#include "frame_input.h"
#include "old_clients.h"
#include "request_sampler.h"

namespace dohle::transport {

class ServerConnection;

// Which budget a frame is charged to.
enum class Pool : std::uint8_t { kClients, kUnauthenticated, kPrivileged };

class ShardServer {
 public:
  ShardServer(Server& server, runtime::Shards& shards, std::size_t id, RequestSink& sink, const ServerOptions& options);
  ~ShardServer();
  ShardServer(const ShardServer&) = delete;
  ShardServer& operator=(const ShardServer&) = delete;

  // On its shard: makes a connection of an accepted peer and serves it.
  void serve(const ListenerOptions& listener, std::unique_ptr<runtime::AcceptedPeer> peer, std::uint64_t number);
  // Closes the listener's connections with a number below `end`, including those that move here later.
  void close_listener(const std::string& name, std::uint64_t end);
  // Closes all connections and waits until their requests have ended.
  [[nodiscard]] runtime::Task<bool> stop();

  [[nodiscard]] ShardServer& on_shard(std::size_t id) { return *server_->parts_[id]; }
  // From any shard. False if this one has far more connections than its share, as when all use the same partition.
  [[nodiscard]] bool accepts_moves() const;

  // See Server::evict_connections().
  void evict_connections();

  // Memory for a frame: true when admitted at once; else `connection` is told by admitted() later. A frame that exceeds
  // this shard's budget borrows an equal part from every shard, so the largest frame does not depend on their number.
  [[nodiscard]] bool admit(Pool pool, std::uint64_t bytes, ServerConnection& connection);
  void give_up_waiting(Pool pool, ServerConnection& connection);
  void release(Pool pool, std::uint64_t bytes);
  [[nodiscard]] std::uint32_t largest_frame(Pool pool) const;
  // Whether others may be waiting for the memory of a frame of this size.
  [[nodiscard]] bool is_contended(Pool pool, std::uint64_t bytes) const;

  // Whether buffers leave room for another request and its answer; long before they are full none for a peer that has
  // answers to take. If not, `connection` is told by room_again() later.
  [[nodiscard]] bool has_room() const { return !buffers_.is_full(); }
  [[nodiscard]] bool has_room_beside_answers() const { return !buffers_.is_half_full(); }
  void wait_for_room(ServerConnection& connection);
  void count_wait_for_room() { ++totals_.waits_for_buffers; }
  // See Request::reserve_response(). It also waits for room in the buffers, unless `closed` is stopped.
  [[nodiscard]] runtime::Task<void> reserve_response(std::int16_t api_key, std::uint64_t bytes,
                                                     runtime::StopSource& closed);
  [[nodiscard]] runtime::Task<void> release_response(std::int16_t api_key, std::uint64_t bytes);

  // Has its answers sent when what is queued on the shard has run: requests that came together are answered together.
  void send_soon(ServerConnection& connection);

  [[nodiscard]] tls::HandshakePacer& pacer() { return pacer_; }
  [[nodiscard]] AuthenticationCounts& authentications(const std::string& listener) {
    return totals_.authentications[listener];
  }
  // A warning about a peer that has not authenticated, and so could flood the log: only some per second are written.
  void log_failure(std::string_view sentence);

  // Shared by all shards, because a client may reconnect to any of them.
  [[nodiscard]] OldClients& old_clients() { return *on_shard(0).old_clients_; }
  [[nodiscard]] RequestSampler& sampler() { return sampler_; }
  [[nodiscard]] ServerCounts counts() const;
  [[nodiscard]] runtime::Shard& shard() { return *shard_; }
  [[nodiscard]] RequestSink& sink() { return *sink_; }
  [[nodiscard]] const ServerOptions& options() const { return *options_; }
  [[nodiscard]] ReadScratch& scratch() { return scratch_; }
  [[nodiscard]] runtime::MonotonicTime now() { return shard_->clock().now(); }
  [[nodiscard]] runtime::Gate& gate() { return gate_; }

 private:
  [[nodiscard]] runtime::Task<void> run(ServerConnectionRef connection, runtime::Gate::Pass pass);
  void take_over(ServerConnectionRef connection);
  runtime::Task<void> send_in_turn();
  void wake(Pool pool, const std::vector<Admission::Ticket>& tickets);
  [[nodiscard]] bool must_borrow(Pool pool, std::uint64_t bytes) const {
    return bytes > admission(pool).largest_frame();
  }
  [[nodiscard]] std::uint64_t part_of(std::uint64_t borrowed_bytes) const;
  runtime::Task<void> borrow(Pool pool, std::uint64_t bytes, Admission::Ticket borrower);
  runtime::Task<void> return_borrowed(Pool pool, std::uint64_t bytes);
  // Completes once the bytes are reserved on this shard.
  runtime::Task<runtime::Unit> lend(Pool pool, std::uint64_t bytes);
  void publish_waiting(Pool pool);
  void watch();
  void look_for_room();
  void report_end(std::string listener, std::string address);
  [[nodiscard]] Admission& admission(Pool pool) { return admission_[static_cast<std::size_t>(pool)]; }
  [[nodiscard]] const Admission& admission(Pool pool) const { return admission_[static_cast<std::size_t>(pool)]; }

  Server* server_;
  runtime::Shard* shard_;
  RequestSink* sink_;
  const ServerOptions* options_;
  ReadScratch scratch_;
  std::array<Admission, 3> admission_;
  std::array<std::map<Admission::Ticket, ServerConnection*>, 3> waiting_;
  std::array<std::map<Admission::Ticket, runtime::Promise<>>, 3> waiting_loans_;
  std::array<std::atomic<bool>, 3> has_waiting_{};            // for the other shards
  std::map<Admission::Ticket, ServerConnection*> borrowers_;  // that wait for borrow()
  Admission::Ticket last_borrower_ = 0;
  std::map<std::uint64_t, ServerConnection*> connections_;
  std::atomic<std::size_t> assigned_ = 0;  // those, and the ones that are moving here
  std::map<std::string, std::uint64_t> closed_listeners_;  // the arguments of close_listener()
  ServerCounts totals_;  // the counters; counts() adds the gauges
  tls::HandshakePacer pacer_;
  std::int64_t log_second_ = -1;
  std::uint64_t logged_in_second_ = 0;
  std::uint64_t not_logged_ = 0;
  runtime::BufferGauge buffers_;
  std::vector<std::uint64_t> wait_for_room_;  // connections, by number
  std::vector<ServerConnectionRef> to_send_;
  std::vector<ServerConnectionRef> sending_;  // empty but in send_in_turn()
  runtime::TimerId watch_timer_ = runtime::kNoTimer;
  bool stopping_ = false;
  RequestSampler sampler_;
  std::unique_ptr<OldClients> old_clients_ = std::make_unique<OldClients>();
  runtime::Gate gate_;  // connections and requests
};

}  // namespace dohle::transport
