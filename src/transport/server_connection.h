// ServerConnection: one client connection. A coroutine reads frames and starts requests in order; answers are sent in
// order, those of a turn of the shard together. Own shard.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

#include <runtime/network.h>
#include <transport/request.h>

#include "answer_order.h"
#include "baton.h"
#include "frame_input.h"
#include "shard_server.h"

namespace dohle::transport {

class SaslSession;

// Names the request in the log if the running task stalls the shard.
void attribute_turn_to(const protocol::RequestHeader& header);

class ServerConnection final : public ConnectionContext,
                               public boost::intrusive_ref_counter<ServerConnection, boost::thread_unsafe_counter> {
 public:
  ServerConnection(ShardServer& server, std::unique_ptr<runtime::Connection> connection,
                   const ListenerOptions& listener, std::uint64_t number);
  ~ServerConnection() override;

  // Serves until the connection ends, and returns null; or until it moves, and returns where to. It is then detached
  // and nothing else refers to it: the caller hands it to that shard, which calls attach() and run().
  [[nodiscard]] runtime::Task<ShardServer*> run();
  void attach(ShardServer& server);
  // Why a line in the log is due, or empty when it is not.
  void close(std::string_view why = {});

  // How a frame's memory was got.
  struct Charge {
    Pool pool = Pool::kClients;
    std::uint64_t bytes = 0;  // 0: from the connection's own allowance
  };

  // From Request.
  void enqueued(std::uint64_t number);
  void complete(std::uint64_t number, runtime::Fragments answer, runtime::Duration throttle);
  void release(Charge charge);

  // From ShardServer: memory for the frame that waits is there.
  void admitted();
  // Its turn has come: sends what is ready, all of it at once.
  void send_answers();
  // Closes the connection when it has been idle, or silent inside a frame, for too long, or its user was deleted.
  void check_time(runtime::MonotonicTime now);
  // Buffers may have room for another request.
  void room_again();
  struct Usage {
    bool is_closed = false;
    bool has_sent_request = false;
    bool is_busy = false;  // a request is in flight
    runtime::MonotonicTime last_active;
  };
  [[nodiscard]] Usage usage() const { return {is_closed_, last_started_ > 0, running_ > 0, last_active_}; }
  void add_counts(ServerCounts& counts) const;
  [[nodiscard]] ShardServer& server() { return *server_; }

 private:
  // What the reader waits for: bytes, memory for a frame, that the frame's request may start, or the shard's next turn.
  enum class Wait : std::uint8_t { kBytes, kMemory, kStart, kYield };
  [[nodiscard]] Result<std::optional<Wait>> read_frame();
  [[nodiscard]] Result<Wait> serve_received();
  [[nodiscard]] bool must_wait(Wait wait);
  [[nodiscard]] bool get_memory(std::uint64_t bytes);
  void end(const Error& why);
  [[nodiscard]] bool is_between_requests() const;
  [[nodiscard]] ShardServer* try_to_leave();
  [[nodiscard]] Pool pool() const;
  [[nodiscard]] Error end_of_stream();
  [[nodiscard]] bool may_start() const;
  [[nodiscard]] bool has_room();
  [[nodiscard]] bool holds_others_up(runtime::MonotonicTime now);
  [[nodiscard]] Result<> start(Slice frame);
  [[nodiscard]] runtime::Task<void> send_rest(runtime::Fragments rest);
  void answers_sent(const Result<>& sent, runtime::MonotonicTime now);

  // In server_authentication.cc.
  [[nodiscard]] runtime::Task<bool> accept_tls(std::shared_ptr<const ListenerSecurity> security);
  // True if the frame belongs to the SASL exchange, and not to the sink.
  [[nodiscard]] Result<bool> start_sasl(const Slice& frame);
  [[nodiscard]] runtime::Task<void> authenticate(std::uint64_t number, Slice frame, Charge charge);
  // Counts and logs that the server closes an authenticated connection.
  void record_session_end(std::string_view why);
  // Records the failure, and notifies the sink.
  void report_failure(std::string_view why, bool is_reauthentication = false);
  // Counts, audits and logs the first failure of the connection.
  void record_failure(std::string_view why, bool is_reauthentication);
  void audit_login(std::optional<std::string_view> failure, bool is_reauthentication);
  void end_unauthenticated(const Error& why);

  ShardServer* server_;
  std::shared_ptr<const ListenerSecurity> security_;  // until run() has begun
  std::unique_ptr<runtime::Connection> connection_;
  std::unique_ptr<SaslSession> sasl_;  // null without SASL
  FrameInput input_;
  AnswerOrder answers_;
  Baton changed_;                 // for the reader: memory, an enqueued request, a sent answer, the end
  std::optional<Charge> charge_;  // of the frame being read, or of frame_
  std::optional<Slice> frame_;    // whole, its request not started yet
  bool waiting_for_memory_ = false;
  Pool waiting_pool_ = Pool::kClients;
  bool allowance_used_ = false;
  std::size_t running_ = 0;          // requests not yet answered
  std::uint64_t last_enqueued_ = 0;  // number of the youngest request behind which the next may start
  std::uint64_t last_started_ = 0;
  std::size_t sending_count_ = 0;  // answers popped and not sent yet
  bool sending_ = false;
  runtime::MonotonicTime sending_since_;  // the answers that are being written
  bool waiting_for_room_ = false;
  bool is_awaiting_bytes_ = false;  // from the peer, and not waiting for memory or for its turn
  bool counted_waiting_ = false;    // the frame that is next
  std::size_t progress_bytes_ = 0;  // of the body, at progress_at_
  runtime::MonotonicTime progress_at_;
  bool is_closed_ = false;
  bool closes_when_sent_ = false;  // after a failed authentication
  bool reported_failure_ = false;
  std::optional<runtime::MonotonicTime> authenticate_by_;  // none on a PLAINTEXT listener
  std::optional<runtime::MonotonicTime> muted_until_;
  runtime::MonotonicTime received_at_;  // the last bytes
  runtime::MonotonicTime last_active_;
  std::optional<TimedRequest> timed_;  // one at a time
};

}  // namespace dohle::transport
