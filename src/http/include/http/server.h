// Server: HTTP/1.1 on one shard. Requests of a connection are answered one after the other, in order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <base/result.h>
#include <http/browser_guard.h>
#include <http/memory_budget.h>
#include <http/message.h>
#include <http/request_parser.h>
#include <http/server_security.h>
#include <runtime/network.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::tls {
class HandshakePacer;
class TlsConnection;
}  // namespace dohle::tls

namespace dohle::http {

class Stream;

// The request lives until the task ends.
using Handler = std::function<runtime::Task<Response>(const Request&)>;
// For a handler that needs its connection: see stream.h. If it has written to the stream, its response is ignored.
using StreamHandler = std::function<runtime::Task<Response>(const Request&, Stream&)>;

// Which handler answers which path. HEAD is answered by the handler of GET. A path may have segments like {name}, which
// stand for any text but an empty one; a path that names the segment itself goes before it.
class Routes {
 public:
  void add(const std::string& method, const std::string& path, Handler handler);
  void add_with_stream(const std::string& method, const std::string& path, StreamHandler handler);
  // 404 for a path that is not there, 405 for a method that the path does not have.
  // How what no handler answers is refused; else a sentence.
  std::function<Response(int status, std::string_view why)> refuse = &Response::text;
  // 400 for a path whose percent signs make no sense.
  [[nodiscard]] runtime::Task<Response> answer(Request& request, Stream* stream = nullptr) const;

 private:
  using AnyHandler = std::function<runtime::Task<Response>(const Request&, Stream*)>;
  void add_any(const std::string& method, const std::string& path, AnyHandler handler);
  // A segment, and what may follow it.
  struct Node {
    std::map<std::string, Node, std::less<>> segments;
    std::string parameter;  // the name of the segment that stands for any
    std::unique_ptr<Node> any;
    std::string path;  // as it was added, if one ends here
    std::map<std::string, AnyHandler> handlers;  // by method, of a path that ends here
  };
  [[nodiscard]] static const Node* find(const Node& from, std::span<const std::string> segments,
                                        std::map<std::string, std::string>& parameters);
  Node root_;
};

struct ServerOptions {
  RequestLimits limits;
  // At this limit a new connection is closed at once, unless an idle one can be evicted.
  std::size_t max_connections = 64;
  // Whether the connection that has waited longest for a complete request makes room for a new one.
  bool evicts_idle_connections = false;
  runtime::Duration request_timeout = std::chrono::seconds(10);  // from a request's first byte to its last
  runtime::Duration idle_timeout = std::chrono::minutes(2);      // between two requests
  runtime::Duration answer_timeout = std::chrono::minutes(1);    // for a peer to take an answer
  std::optional<BrowserGuard> guard = {};                        // what it forbids gets 403
  ServerSecurity security = {};
  StreamFilter streams = {};  // only for routes with a StreamHandler
  // Outlives the server. A large request that does not fit gets 429. Null: the server has its own limit, and sends 503.
  MemoryBudget* memory = nullptr;
  runtime::Duration stop_timeout = std::chrono::seconds(2);  // for the responses in progress at stop(); may be 0
};

class Server {
 public:
  // On `shard`, which runs everything.
  Server(runtime::Shard& shard, Routes routes, ServerOptions options = {});
  ~Server();  // after stop()
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Returns the port. Once. HTTPS needs the keys in the options.
  [[nodiscard]] Result<std::uint16_t> listen(const runtime::Endpoint& endpoint, bool is_https = false);
  // Closes each connection after its response in progress, at the latest after ServerOptions::stop_timeout. Waits until
  // all handlers have ended.
  [[nodiscard]] runtime::Task<void> stop();
  [[nodiscard]] std::size_t connections() const { return connections_.size(); }

 private:
  class Peer;
  [[nodiscard]] runtime::Task<void> accept(runtime::Gate::Pass pass);
  [[nodiscard]] runtime::Task<void> serve(std::unique_ptr<runtime::Connection> connection, runtime::Gate::Pass pass);
  [[nodiscard]] runtime::Task<bool> shake_hands(Peer& peer, tls::TlsConnection& connection);
  [[nodiscard]] runtime::Task<bool> answer_one(Peer& peer);
  [[nodiscard]] runtime::Task<Response> respond(Peer& peer, Request& request, Stream& stream);
  [[nodiscard]] bool evict_idle_connection();

  runtime::Shard& shard_;
  Routes routes_;
  ServerOptions options_;
  PasswordVerifier verifier_;
  std::vector<std::uint8_t> scratch_;  // what was read; taken before anyone else reads
  std::unique_ptr<runtime::Listener> listener_;
  std::vector<Peer*> connections_;
  MemoryBudget own_memory_;  // for all requests that are being received or handled
  std::unique_ptr<tls::HandshakePacer> pacer_;  // only with HTTPS
  runtime::MonotonicTime next_handshake_warning_;
  bool is_loopback_ = false;
  bool stopping_ = false;
  runtime::Gate gate_;
};

}  // namespace dohle::http
