// Server: listens, accepts, spreads connections over the shards, and turns their bytes into Requests.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/recent_values.h>
#include <base/result.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <transport/connection_limits.h>
#include <transport/connection_security.h>
#include <transport/request.h>

namespace dohle::security {
class AuditLog;
}  // namespace dohle::security

namespace dohle::transport {

struct ListenerOptions;

struct ServerOptions {
  std::uint32_t max_frame_bytes = 104'857'600;  // socket.request.max.bytes
  // Memory for frames, on each shard: of all clients; before authentication; of privileged listeners. A larger frame
  // takes a part of every shard's. A quarter more is there for small frames, and half as much again as all shards have
  // for clients is there for large responses that are being built.
  std::uint64_t request_bytes = 256U << 20U;
  std::uint64_t unauthenticated_bytes = 4U << 20U;
  std::uint64_t privileged_bytes = 64U << 20U;
  // Largest frame before authentication (sasl.server.max.receive.size).
  std::uint32_t max_unauthenticated_frame_bytes = 524'288;
  // For the TLS handshake and the first SASL exchange together.
  runtime::Duration authentication_timeout = std::chrono::seconds(30);
  runtime::Duration failed_authentication_delay = std::chrono::milliseconds(100);
  // Receives the logins. May be null; outlives the server.
  security::AuditLog* audit_log = nullptr;
  // A connection may have one frame of this size without waiting for memory.
  std::uint64_t allowance_bytes = 4096;
  // Requests of one connection that are begun and whose answer is not sent.
  std::size_t max_in_flight = 16;
  runtime::Duration max_idle = std::chrono::minutes(10);      // connections.max.idle.ms
  runtime::Duration body_timeout = std::chrono::seconds(30);  // a frame that has begun and does not go on
  // The same while others wait for the memory, and for a peer that does not take its answers while buffers are full.
  runtime::Duration contended_timeout = std::chrono::seconds(5);
  // Of all buffers of all shards, answers included; full: no new request is begun. 0: no limit.
  std::uint64_t buffer_bytes = 0;
  ConnectionLimitOptions limits;
  bool times_requests = false;  // fills ServerCounts::request_times
  // On shard 0, after each accept. While it is true, idle connections are closed to make room. May be empty.
  std::function<bool()> is_short_of_descriptors;
  // On shard 0, for each new connection from an address: zero lets it in. Else it is closed without a word once that
  // time has passed; none: all are let in.
  std::function<runtime::Duration(const std::string& address)> refusal;
  // On shard 0, for each new connection: how long its listener pauses before it serves it. May be empty.
  std::function<runtime::Duration(const ListenerOptions& listener)> accept_delay;
};

struct ListenerOptions {
  std::string name;  // PLAINTEXT, CONTROLLER ...
  runtime::Endpoint bind;
  int backlog = 50;                // socket.listen.backlog.size
  runtime::SocketBuffers buffers;  // socket.send.buffer.bytes, socket.receive.buffer.bytes
  bool privileged = false;         // memory of its own, for controllers and followers
  bool authenticated = true;       // false: connections begin with the small pool, until set_authenticated()
  // With it, a connection is authenticated by TLS or SASL, and only ApiVersions reaches the sink before that.
  ListenerSecurityRef security;
  // Reads file ranges that are not in the page cache for TLS connections. Outlives the server.
  runtime::IoThread* file_reader = nullptr;
};

struct AuthenticationCounts {
  std::uint64_t successful = 0;
  std::uint64_t successful_without_reauthentication = 0;  // those of them whose client is too old for it
  std::uint64_t failed = 0;
  std::uint64_t successful_reauthentications = 0;
  std::uint64_t failed_reauthentications = 0;
  std::uint64_t expired = 0;  // connections closed because they were used after the end of their session
};

struct RequestKind {
  std::int16_t api_key = 0;
  bool is_replica = false;  // of a follower's connection, or on a privileged listener
  friend auto operator<=>(const RequestKind&, const RequestKind&) = default;
};

// The phases of sampled requests, in milliseconds.
struct RequestTimes {
  RecentValues queue;           // from the last byte until the handler starts
  RecentValues local;           // until the handler first waits
  RecentValues remote;          // until it responds
  RecentValues response_queue;  // until the response is written
  RecentValues send;            // until the socket has taken all of it
  RecentValues total;
};

struct ListenerCounts {
  std::uint64_t opened = 0;  // connections
  std::uint64_t closed = 0;
  runtime::Duration blocked{0};  // by max.connections
  bool is_blocked = false;       // a new connection waits for that reason now
};

// Of one shard.
struct ServerCounts {
  std::uint64_t connections = 0;
  std::uint64_t evictions = 0;          // connections closed by evict_connections()
  std::uint64_t moves = 0;              // connections that came from another shard
  std::uint64_t frame_bytes = 0;        // admitted now
  std::uint64_t waits_for_memory = 0;   // frames that waited for it so far
  std::uint64_t waits_for_buffers = 0;  // requests that waited until others' answers had been taken
  std::map<std::string, AuthenticationCounts> authentications;  // by listener
  std::uint64_t queued_requests = 0;                            // received, and not started
  std::uint64_t queued_responses = 0;                           // complete, and not sent
  // Connections by listener, and the name and version of the client's software.
  std::map<std::array<std::string, 3>, std::uint64_t> clients = {};
  std::map<RequestKind, RequestTimes> request_times = {};
};

class ResponseMemory;
class ShardServer;

// Made, started and stopped on shard 0; its parts live on all shards.
class Server {
 public:
  // `sink_of` names each shard's sink; the sinks outlive the server.
  Server(runtime::Shards& shards, const std::function<RequestSink&(std::size_t shard)>& sink_of, ServerOptions options);
  ~Server();  // after stop()
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Opens a listener and accepts. Returns its port. kAddressInUse when that is taken.
  [[nodiscard]] Result<std::uint16_t> listen(const ListenerOptions& listener);
  // Frees the listener's port at once, and closes its connections on all shards soon after.
  void close_listener(const std::string& name);
  // Accepts nothing more.
  void stop_accepting();
  // Closes all connections and waits until their requests have ended.
  [[nodiscard]] runtime::Task<void> stop();
  void update_limits(ConnectionLimitOptions limits);
  // Closes a small share of the connections, the least recently used first, to free their descriptors.
  void evict_connections();
  [[nodiscard]] std::optional<runtime::MonotonicTime> last_eviction() const { return evicted_at_; }
  [[nodiscard]] std::int32_t connections() const { return limits_.total(); }
  [[nodiscard]] const std::map<std::string, ListenerCounts>& listener_counts() const { return listener_counts_; }
  // On that shard.
  [[nodiscard]] ServerCounts counts_on(std::size_t shard) const;

 private:
  friend class ShardServer;
  struct Accepting {
    ListenerOptions options;
    std::unique_ptr<runtime::Listener> listener;
    bool is_closed = false;
  };
  [[nodiscard]] runtime::Task<void> accept(std::shared_ptr<Accepting> accepting, runtime::Gate::Pass pass);
  void warn_of_limit(const std::string& listener);
  void hand_over(const ListenerOptions& listener, std::unique_ptr<runtime::AcceptedPeer> peer);
  void connection_ended(const std::string& listener, const std::string& address);
  [[nodiscard]] runtime::Task<void> keep_waiting(std::unique_ptr<runtime::AcceptedPeer> peer, runtime::Duration time,
                                                 runtime::Gate::Pass pass);

  runtime::Shards* shards_;
  ServerOptions options_;
  ConnectionLimits limits_;
  std::map<std::string, ListenerCounts> listener_counts_;
  runtime::Event room_;  // set when a listener that waits for room may have some
  std::uint64_t next_connection_ = 0;
  runtime::Gate accepting_;
  runtime::StopSource stop_;
  std::size_t kept_waiting_ = 0;
  std::optional<runtime::MonotonicTime> evicted_at_;
  runtime::MonotonicTime warn_at_;  // the earliest time of the next warning about evictions
  runtime::MonotonicTime warn_of_limit_at_;
  std::vector<std::shared_ptr<Accepting>> listeners_;
  std::unique_ptr<ResponseMemory> response_memory_;
  std::vector<std::unique_ptr<ShardServer>> parts_;
};

}  // namespace dohle::transport
