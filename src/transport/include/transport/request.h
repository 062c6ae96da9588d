// Request: one request of a client, from the socket to its answer. Lives on the shard of its connection.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <boost/smart_ptr/intrusive_ptr.hpp>

#include <base/buffer.h>
#include <protocol/header.h>
#include <runtime/clock.h>
#include <runtime/fragment.h>
#include <runtime/network.h>
#include <runtime/sync.h>
#include <transport/shard_affinity.h>

namespace dohle::transport {

// What is known of a client connection; handlers may change what is marked so. Lives as long as any of its requests.
class ConnectionContext {
 public:
  virtual ~ConnectionContext() = default;

  [[nodiscard]] const std::string& listener() const { return listener_; }
  [[nodiscard]] const runtime::Endpoint& peer() const { return peer_; }
  // The address the client used to reach us.
  [[nodiscard]] const runtime::Endpoint& local() const { return local_; }
  // Unique in the process, with both addresses, as Kafka's: "127.0.0.1:9092-127.0.0.1:40000-7".
  [[nodiscard]] const std::string& id() const { return id_; }
  // Unique in its server, and higher for a connection that was accepted later.
  [[nodiscard]] std::uint64_t number() const { return number_; }
  // Stopped when the connection is closed: a parked request then need not wait any longer.
  [[nodiscard]] runtime::StopSource& closed() { return closed_; }

  // From the client's ApiVersions request; set by its handler.
  std::string client_software_name;
  std::string client_software_version;
  bool is_replica = false;  // another broker has fetched or pinged on it; set by those handlers
  // Set by authentication.
  std::string principal = "User:ANONYMOUS";
  bool token_authenticated = false;
  void set_authenticated() { authenticated_ = true; }
  // Its further frames take the memory of privileged listeners, and so never wait for the requests of clients.
  void set_privileged() { privileged_ = true; }
  // Handlers vote for the shards on which they work. Between two requests the server may move the connection to the
  // preferred one, unless a callback is registered with closed().
  ShardAffinity affinity;
  // Lets a shard's table of clients find this connection's entry without a search. Only that table interprets it.
  struct CachedClient {
    const void* table = nullptr;
    std::uint64_t generation = 0;
    void* client = nullptr;
  };
  mutable CachedClient cached_client;

 protected:
  std::string listener_;
  runtime::Endpoint peer_;
  runtime::Endpoint local_;
  std::string id_;
  std::uint64_t number_ = 0;
  bool privileged_ = false;
  bool authenticated_ = false;
  runtime::StopSource closed_;
};

class ServerConnection;
using ServerConnectionRef = boost::intrusive_ptr<ServerConnection>;  // on its shard

// Exactly one of respond(), no_response() and close_connection() is called; a request that is dropped without closes
// its connection. The frame's memory counts against the admission budget until the Request is destroyed.
class Request {
 public:
  // How its connection let it in.
  struct Admitted {
    std::uint64_t number = 0;  // its place among the connection's requests
    std::uint8_t pool = 0;     // whose memory its frame has, and how much of it
    std::uint64_t bytes = 0;
    runtime::MonotonicTime received_at;
  };
  Request(ServerConnectionRef connection, Admitted admitted, Slice frame, protocol::RequestHeader header, Bytes body);
  ~Request();
  Request(const Request&) = delete;
  Request& operator=(const Request&) = delete;

  // Its texts are views of frame().
  [[nodiscard]] const protocol::RequestHeader& header() const { return header_; }
  // Everything after the length; body() is a view of the part after the header.
  [[nodiscard]] const Slice& frame() const { return frame_; }
  [[nodiscard]] Bytes body() const { return body_; }
  [[nodiscard]] ConnectionContext& connection() const;
  // When the frame was complete.
  [[nodiscard]] runtime::MonotonicTime received_at() const { return admitted_.received_at; }

  // For a handler that is about to build a response far larger than its request, in about `bytes` of memory. Waits
  // until the node has that, and keeps it until the Request is destroyed. At most once. False if the connection has
  // closed meanwhile, so that nobody needs the response.
  [[nodiscard]] runtime::Task<bool> reserve_response(std::uint64_t bytes);
  // A small response gets no reservation. Its handler must not yield, or thousands of requests could each hold one.
  [[nodiscard]] bool has_reserved_response() const { return reserved_response_bytes_ > 0; }

  // The first stage is done: the connection's next request may start without overtaking this one. Answering implies it.
  void enqueued();
  // The whole answer as protocol::Writer::finish_frame gives it: length, header, body. Leaves after the answers before
  // it. With a throttle time, no further request of the connection is started until that has passed (KIP-219).
  void respond(runtime::Fragments frame, runtime::Duration throttle = {});
  // For acks=0.
  void no_response(runtime::Duration throttle = {});
  // Closes the connection, with one line in the log that names the peer and says `why`.
  void close_connection(std::string_view why);

 private:
  runtime::Gate::Pass pass_;  // first, so that it goes last: then the server may end
  ServerConnectionRef connection_;
  Admitted admitted_;
  Slice frame_;
  protocol::RequestHeader header_;
  Bytes body_;
  std::uint64_t reserved_response_bytes_ = 0;
  bool enqueued_ = false;
  bool answered_ = false;
};

// What the server gives requests to; one per shard.
class RequestSink {
 public:
  virtual ~RequestSink() = default;
  // Started as soon as the request before it on the connection is enqueued.
  [[nodiscard]] virtual runtime::Task<void> handle(std::unique_ptr<Request> request) = 0;
};

}  // namespace dohle::transport
