#include <http/server.h>

#include <chrono>
#include <utility>

#include <base/check.h>
#include <base/log.h>
#include <base/loopback.h>
#include <http/stream.h>
#include <tls/store_reloader.h>
#include <tls/tls_connection.h>

namespace dohle::http {

using runtime::Task;

namespace {
constexpr std::size_t kScratchBytes = 16U << 10U;
// After a failed accept, for want of descriptors mostly.
constexpr runtime::Duration kAcceptPause = std::chrono::milliseconds(100);
// What a refused peer may still send before it is cut off: one that is cut off at once may never read why.
constexpr std::size_t kMostIgnored = 1U << 20U;
constexpr runtime::Duration kIgnoredTime = std::chrono::seconds(2);
// All requests in progress may together hold this many bodies of the largest size. Small ones are always admitted.
constexpr std::uint64_t kMaxBufferedBodies = 8;
constexpr std::uint64_t kSmallRequestBytes = 64U << 10U;
}  // namespace

// A connection, and the one thing it has to do in time: when that has passed it is closed.
class Server::Peer {
 public:
  Peer(Server& server, std::unique_ptr<runtime::Connection> connection)
      : parser(server.options_.limits, server.options_.streams),
        memory(server.options_.memory != nullptr ? *server.options_.memory : server.own_memory_),
        connection_(std::move(connection)),
        server_(server) {
    server_.connections_.push_back(this);
  }
  ~Peer() {
    within({});
    std::erase(server_.connections_, this);
  }
  Peer(const Peer&) = delete;
  Peer& operator=(const Peer&) = delete;

  // 0: as long as it takes.
  void within(runtime::Duration limit) {
    runtime::Executor& executor = server_.shard_.executor();
    executor.cancel_timer(std::exchange(timer_, runtime::kNoTimer));
    if (limit > runtime::Duration{0}) timer_ = executor.start_timer(limit, [this] { close(); });
  }
  void close() {
    waiting_since.reset();
    connection_->close();
  }
  // False if the request exceeds the memory limit.
  [[nodiscard]] bool count_received(std::size_t bytes) {
    const std::size_t total = memory.bytes() + bytes;
    if (total > kSmallRequestBytes) return memory.try_resize(total);
    memory.resize(total);
    return true;
  }
  [[nodiscard]] runtime::Connection& connection() { return *connection_; }

  RequestParser parser;
  std::optional<runtime::MonotonicTime> waiting_since;  // for a complete request
  MemoryReservation memory;
  std::string subject;     // of its certificate
  std::string basic_user;  // of its last login

 private:
  std::unique_ptr<runtime::Connection> connection_;
  Server& server_;
  runtime::TimerId timer_ = runtime::kNoTimer;
};

namespace {

// What has come, at least one byte; empty at the end. A view of `scratch`, valid until the next wait.
Task<Bytes> receive(runtime::Connection& connection, MutableBytes scratch) {
  for (;;) {
    const auto got = connection.read_now(scratch);
    if (!got) co_return Bytes();
    if (*got > 0) co_return Bytes(scratch.first(*got));
    co_await connection.readable();
  }
}

Task<bool> send(runtime::Connection& connection, const std::string& head, std::vector<Slice> body) {
  runtime::Fragments fragments;
  fragments.emplace_back(Slice::copy_of(as_bytes(head)));
  for (auto& part : body) {
    if (!part.empty()) fragments.emplace_back(std::move(part));
  }
  const auto sent = co_await connection.write(std::move(fragments));
  co_return sent.has_value();
}

}  // namespace

Server::Server(runtime::Shard& shard, Routes routes, ServerOptions options)
    : shard_(shard),
      routes_(std::move(routes)),
      options_(std::move(options)),
      scratch_(kScratchBytes),
      own_memory_(kMaxBufferedBodies * (options_.limits.body_bytes + kSmallRequestBytes)) {}

Server::~Server() { DOHLE_CHECK(connections_.empty() && gate_.count() == 0); }

Result<std::uint16_t> Server::listen(const runtime::Endpoint& endpoint, bool is_https) {
  constexpr int kBacklog = 128;
  DOHLE_CHECK(listener_ == nullptr && shard_.executor().is_current());
  DOHLE_CHECK(!is_https || options_.security.keys != nullptr);
  if (is_https) pacer_ = std::make_unique<tls::HandshakePacer>(shard_.clock());
  DOHLE_ASSIGN(listener_, shard_.network().listen(endpoint, kBacklog));
  is_loopback_ = is_loopback(endpoint.host);
  spawn(accept(gate_.enter()));
  return listener_->port();
}

Task<void> Server::accept(runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  for (;;) {
    auto accepted = co_await listener_->accept();
    if (stopping_ || (!accepted && accepted.error().code == Errc::kClosed)) co_return;
    if (!accepted) {
      log::warn("http", "cannot accept: {}", accepted.error().message);
      co_await runtime::sleep_for(kAcceptPause);
      continue;
    }
    if (connections_.size() >= options_.max_connections && !evict_idle_connection()) {
      log::info("http", "rejected a connection from {}: there are {} already", (*accepted)->peer().host,
                connections_.size());
      continue;
    }
    auto connection = shard_.network().attach(std::move(*accepted));
    if (connection) spawn(serve(std::move(*connection), gate_.enter()));
  }
}

bool Server::evict_idle_connection() {
  if (!options_.evicts_idle_connections) return false;
  Peer* oldest = nullptr;
  for (Peer* const peer : connections_) {
    if (peer->waiting_since && (oldest == nullptr || peer->waiting_since < oldest->waiting_since)) oldest = peer;
  }
  if (oldest != nullptr) oldest->close();
  return oldest != nullptr;
}

Task<Response> Server::respond(Peer& peer, Request& request, Stream& stream) {
  const auto& guard = options_.guard;
  const auto& basic = options_.security.basic;
  AccessObserver* observer = options_.security.observer.get();
  request.peer_host = peer.connection().peer().host;
  request.user = peer.subject;
  if (const auto why = guard ? guard->check(request, is_loopback_) : std::nullopt) {
    if (observer != nullptr) observer->on_response(request, 403);
    co_return routes_.refuse(403, *why);
  }
  Response response;
  // A browser sends a preflight without credentials.
  const bool needs_handler = !guard || !is_preflight(request);
  BasicAuthentication::Verdict login{.is_admitted = true};
  if (needs_handler && basic) {
    const auto users = basic->users->current(shard_.files(), shard_.clock().now());
    login = co_await basic->check(request, *users, verifier_);
    if (login.user && login.is_admitted) request.password_hash = users->hash_of(*login.user);
  }
  if (login.user && login.is_admitted) request.user = *login.user;
  if (observer != nullptr && login.user && (!login.is_admitted || std::exchange(peer.basic_user, *login.user) != *login.user)) {
    observer->on_login({*login.user, request.peer_host, "BASIC", login.is_admitted ? "" : "wrong user name or password"});
  }
  if (!login.is_admitted) {
    response = routes_.refuse(401, "Unauthorized");
    response.headers.push_back(basic->challenge());
  } else if (needs_handler) {
    response = co_await routes_.answer(request, &stream);
  }
  if (observer != nullptr && (login.is_admitted || !login.user)) observer->on_response(request, response.status);
  if (!guard) co_return response;
  for (Header& header : guard->response_headers(request)) response.headers.push_back(std::move(header));
  co_return response;
}

Task<bool> Server::shake_hands(Peer& peer, tls::TlsConnection& connection) {
  peer.within(options_.request_timeout);
  peer.waiting_since = shard_.clock().now();
  const auto secured = co_await connection.handshake();
  if (!secured && connection.has_received() && shard_.clock().now() >= next_handshake_warning_) {
    next_handshake_warning_ = shard_.clock().now() + std::chrono::seconds(1);
    log::warn("http", "Failed the TLS handshake with {}: {}", connection.peer().host, secured.error().message);
  }
  if (secured) peer.subject = connection.peer_subject().value_or("");
  if (const auto& observer = options_.security.observer; observer && (secured ? !peer.subject.empty() : connection.has_received())) {
    observer->on_login({peer.subject, connection.peer().host, "SSL", secured ? std::string_view() : secured.error().message});
  }
  co_return secured.has_value();
}

Task<void> Server::serve(std::unique_ptr<runtime::Connection> connection, runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  tls::TlsConnection* secured = nullptr;
  if (pacer_ != nullptr) {
    auto context = options_.security.keys->current(shard_.files(), shard_.clock().now())->context;
    const tls::TlsOptions options{.now_ms = shard_.clock().wall_ms(), .pacer = pacer_.get()};
    auto wrapped = std::make_unique<tls::TlsConnection>(std::move(connection), std::move(context), options);
    secured = wrapped.get();
    connection = std::move(wrapped);
  }
  Peer peer(*this, std::move(connection));
  bool is_open = secured == nullptr || co_await shake_hands(peer, *secured);
  while (is_open && !stopping_) is_open = co_await answer_one(peer);
  peer.close();
}

// False when the connection ends with it.
Task<bool> Server::answer_one(Peer& peer) {
  using Step = RequestParser::Step;
  runtime::Connection& connection = peer.connection();
  bool begun = peer.parser.in_request();
  peer.within(begun ? options_.request_timeout : options_.idle_timeout);
  peer.waiting_since = shard_.clock().now();
  Step step = peer.parser.step();
  bool has_memory = true;
  while ((step == Step::kNeedBytes || step == Step::kContinue) && has_memory) {
    if (step == Step::kContinue && !co_await send(connection, "HTTP/1.1 100 Continue\r\n\r\n", {})) co_return false;
    const Bytes got = co_await receive(connection, scratch_);
    if (got.empty()) co_return false;
    peer.parser.feed(got);
    has_memory = peer.count_received(got.size());
    // All of a request, however slowly it comes, within one time.
    if (!std::exchange(begun, true)) peer.within(options_.request_timeout);
    step = peer.parser.step();
  }
  peer.within({});
  peer.waiting_since.reset();
  const bool refused = step != Step::kRequest;
  Request request;
  Response response;
  Stream stream(shard_, options_, connection, peer.parser, request, scratch_);
  if (refused) {
    const int busy_status = options_.memory != nullptr ? 429 : 503;
    response = step == Step::kRefused ? routes_.refuse(peer.parser.status(), peer.parser.why())
                                      : routes_.refuse(busy_status, "too many large requests are in progress");
    // Frees the partial body; an assignment would keep its capacity.
    static_cast<void>(std::exchange(peer.parser, RequestParser(options_.limits)));
  } else {
    request = peer.parser.take_request();
    response = co_await respond(peer, request, stream);
    std::string().swap(request.body);
  }
  peer.memory.resize(0);
  if (stream.has_begun()) co_return co_await stream.finish() && request.keep_alive;
  const bool has_unread_body = refused || peer.parser.in_streamed_body();
  request.keep_alive = request.keep_alive && !has_unread_body && !stopping_;
  const std::string head = response_head(response, request.keep_alive, shard_.clock().wall_ms());
  if (request.method == "HEAD") response.body.clear();
  peer.within(options_.answer_timeout);
  if (!co_await send(connection, head, std::move(response.body))) co_return false;
  if (!has_unread_body) co_return request.keep_alive;
  peer.within(kIgnoredTime);
  for (std::size_t ignored = 0; ignored < kMostIgnored + 4 * options_.limits.body_bytes;) {
    const Bytes got = co_await receive(connection, scratch_);
    if (got.empty()) break;
    ignored += got.size();
  }
  co_return false;
}

Task<void> Server::stop() {
  stopping_ = true;
  if (listener_) listener_->close();
  const auto close_all = [this] {
    verifier_.cancel();
    for (Peer* const peer : connections_) peer->close();
  };
  if (options_.stop_timeout == runtime::Duration{0}) close_all();
  for (Peer* const peer : connections_) {
    if (peer->waiting_since) peer->close();
  }
  const runtime::TimerId timer = shard_.executor().start_timer(options_.stop_timeout, close_all);
  co_await gate_.wait_empty();
  shard_.executor().cancel_timer(timer);
}

}  // namespace dohle::http
