#include <transport/client_connection.h>

#include <algorithm>
#include <deque>
#include <optional>
#include <vector>

#include <fmt/format.h>
#include <protocol/api_table.h>
#include <protocol/messages/sasl_authenticate_request.h>
#include <protocol/messages/sasl_handshake_request.h>
#include <tls/tls_connection.h>
#include <transport/client_traffic.h>

#include "frame_input.h"
#include "sasl_login.h"

namespace dohle::transport {

using runtime::Task;

// What a connection is made of; its coroutines hold it, so that its owner may go at any time.
class ClientConnection::Core : public std::enable_shared_from_this<Core> {
 public:
  Core(runtime::Shard& shard, std::string host, std::unique_ptr<runtime::Connection> connection, ClientOptions options)
      : shard_(&shard),
        host_(std::move(host)),
        connection_(std::move(connection)),
        options_(std::move(options)),
        scratch_(kScratchBytes),
        input_(*connection_, scratch_, options_.max_response_bytes) {
    if (traffic_) ++traffic_->connections;
  }

  void start() { spawn(read(gate_.enter())); }
  // In place of start(): the TLS handshake, if `encrypted` is not null, and the SASL exchange.
  [[nodiscard]] Task<Result<>> start_secured(tls::TlsConnection* encrypted, runtime::StopSource* cancel);
  [[nodiscard]] Task<Result<Slice>> exchange(Outgoing request, runtime::Duration timeout);
  [[nodiscard]] Task<Result<>> send_only(Outgoing request);
  // Ends the connection; what is under way fails with `error`.
  void end(Error error);

 private:
  friend class ClientConnection;

  struct Pending {
    std::int16_t api_key;
    std::int16_t version;
    std::int32_t correlation_id;
    runtime::TimerId timer;
    runtime::Promise<Result<Slice>> answer;
  };
  void enqueue(runtime::Fragments frame);
  [[nodiscard]] Task<void> send(runtime::Gate::Pass pass);
  [[nodiscard]] Task<void> read(runtime::Gate::Pass pass);
  [[nodiscard]] Result<> take_answer(const Slice& frame);
  [[nodiscard]] bool needs_admission() const;
  void time_out(std::int32_t correlation_id, runtime::Duration timeout);
  [[nodiscard]] std::unexpected<Error> closed_error() const;
  [[nodiscard]] Task<Result<>> secure(tls::TlsConnection* encrypted);
  [[nodiscard]] Task<Result<>> authenticate();
  [[nodiscard]] bool must_hold(const Outgoing& request);
  [[nodiscard]] Task<void> reauthenticate(runtime::Gate::Pass pass);

  // Requests that wait for the end of a re-authentication.
  struct Held {
    runtime::Fragments frames;
    std::size_t pending = 0;  // at the end of pending_
    std::vector<runtime::Promise<Result<>>> sent_waiters;
  };

  runtime::Shard* shard_;
  std::string host_;  // as it was configured or advertised
  std::unique_ptr<runtime::Connection> connection_;
  ClientOptions options_;
  std::shared_ptr<ClientTraffic> traffic_ = watched_traffic(options_.client_id);  // may be null
  ReadScratch scratch_;
  FrameInput input_;
  std::int32_t next_correlation_id_ = 0;
  std::deque<Pending> pending_;  // in the order they were sent, which is that of their answers
  runtime::Fragments outgoing_;
  bool sending_ = false;
  std::deque<runtime::Promise<Result<>>> sent_waiters_;  // of send_only: told when outgoing_ is sent
  std::optional<Error> error_;                           // set when closed
  bool has_response_ = false;
  std::int16_t sasl_version_ = 0;
  std::optional<runtime::MonotonicTime> reauthenticate_at_;
  std::optional<Held> held_;  // set during a re-authentication
  runtime::StopSource closed_;
  runtime::Gate gate_;
};

Task<Result<Slice>> ClientConnection::Core::exchange(Outgoing request, runtime::Duration timeout) {
  const auto self = shared_from_this();
  if (error_) co_return closed_error();
  if (!request.unsupported_field.empty()) {
    co_return fail(Errc::kUnsupported, fmt::format("version {} has no {}", request.version, request.unsupported_field));
  }
  if (traffic_) ++traffic_->requests;
  runtime::Promise<Result<Slice>> promise;
  auto answer = promise.future();
  const auto timer = shard_->executor().start_timer(
      timeout, [self, id = request.correlation_id, timeout] { self->time_out(id, timeout); });
  Pending pending{request.api_key, request.version, request.correlation_id, timer, std::move(promise)};
  if (must_hold(request)) {
    pending_.push_back(std::move(pending));
    ++held_->pending;
    std::ranges::move(request.frame, std::back_inserter(held_->frames));
  } else {
    pending_.insert(pending_.end() - static_cast<std::ptrdiff_t>(held_ ? held_->pending : 0), std::move(pending));
    enqueue(std::move(request.frame));
  }
  co_return co_await answer;
}

Task<Result<>> ClientConnection::Core::send_only(Outgoing request) {
  const auto self = shared_from_this();
  if (error_) co_return closed_error();
  if (!request.unsupported_field.empty()) {
    co_return fail(Errc::kUnsupported, fmt::format("version {} has no {}", request.version, request.unsupported_field));
  }
  if (traffic_) ++traffic_->requests;
  if (must_hold(request)) {
    std::ranges::move(request.frame, std::back_inserter(held_->frames));
    co_return co_await held_->sent_waiters.emplace_back().future();
  }
  auto& waiter = sent_waiters_.emplace_back();
  auto sent = waiter.future();
  enqueue(std::move(request.frame));
  co_return co_await sent;
}

void ClientConnection::Core::enqueue(runtime::Fragments frame) {
  if (traffic_) traffic_->outgoing_bytes += runtime::size_of(frame);
  std::ranges::move(frame, std::back_inserter(outgoing_));
  if (!std::exchange(sending_, true)) spawn(send(gate_.enter()));
}

// Sends what has gathered, all of it at once, until there is no more.
Task<void> ClientConnection::Core::send(runtime::Gate::Pass pass) {
  const auto self = shared_from_this();
  const auto inside = std::move(pass);
  co_await runtime::yield();
  while (!outgoing_.empty() && !error_) {
    auto waiters = std::exchange(sent_waiters_, {});
    const auto sent = co_await connection_->write(std::exchange(outgoing_, {}));
    for (auto& waiter : waiters) waiter.set(sent);
    if (!sent) end(sent.error());
  }
  sending_ = false;
}

Result<> ClientConnection::Core::take_answer(const Slice& frame) {
  if (pending_.size() == (held_ ? held_->pending : 0)) return fail(Errc::kMalformed, "a response without a request");
  has_response_ = true;
  if (traffic_) {
    ++traffic_->responses;
    traffic_->incoming_bytes += sizeof(std::int32_t) + frame.size();
  }
  Reader reader(frame.bytes());
  auto header = protocol::ResponseHeader::decode(reader, pending_.front().api_key, pending_.front().version);
  if (!header) return fail(std::move(header).error());
  if (header->correlation_id != pending_.front().correlation_id) {
    return fail(Errc::kMalformed, fmt::format("a response to request {}, but expected one to {}",
                                              header->correlation_id, pending_.front().correlation_id));
  }
  Pending pending = std::move(pending_.front());
  pending_.pop_front();
  shard_->executor().cancel_timer(pending.timer);
  pending.answer.set(frame.sub(reader.rest()));
  return {};
}

bool ClientConnection::Core::needs_admission() const {
  constexpr std::int16_t kFetchKey = 1;
  constexpr std::int16_t kShareFetchKey = 78;
  return options_.admit_fetch_response && !pending_.empty() &&
         (pending_.front().api_key == kFetchKey || pending_.front().api_key == kShareFetchKey);
}

Task<void> ClientConnection::Core::read(runtime::Gate::Pass pass) {
  const auto self = shared_from_this();
  const auto inside = std::move(pass);
  std::shared_ptr<void> permit;
  while (!error_) {
    const auto step = input_.step();
    if (!step) {
      end(step.error());
    } else if (*step == FrameInput::Step::kSize) {
      constexpr std::uint32_t kTlsAlert = 0x1503;  // record type and major version, where the length should be
      if (!has_response_ && input_.splitter().size() >> 16U == kTlsAlert) {
        end({Errc::kWrongProtocol, connection_->peer().to_string() + " expects TLS; check security.protocol"});
      } else {
        if (needs_admission()) permit = co_await options_.admit_fetch_response(input_.splitter().size(), closed_);
        if (!error_) input_.begin_body();
      }
    } else if (*step == FrameInput::Step::kFrame) {
      if (auto taken = take_answer(input_.take_frame()); !taken) end(std::move(taken).error());
      if (permit != nullptr) {
        co_await runtime::yield();
        permit.reset();
      }
    } else {
      const auto got = input_.pull();
      if (got && *got == 0) co_await connection_->readable();
      if (!got) end({got.error().code, connection_->peer().to_string() + ": " + got.error().message});
    }
  }
}

void ClientConnection::Core::time_out(std::int32_t correlation_id, runtime::Duration timeout) {
  const auto at = std::ranges::find(pending_, correlation_id, &Pending::correlation_id);
  if (at == pending_.end()) return;
  const auto* info = protocol::find_api(at->api_key);
  const auto name = info != nullptr ? info->name : std::string_view("request");
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(timeout).count();
  auto text = fmt::format("{} got no response from {} within {} ms", name, connection_->peer().to_string(), ms);
  auto answer = std::move(at->answer);
  pending_.erase(at);
  answer.set(fail(Errc::kTimedOut, text));
  end({Errc::kClosed, std::move(text)});
}

void ClientConnection::Core::end(Error error) {
  if (error_) return;
  error_ = std::move(error);
  if (traffic_) --traffic_->connections;
  if (traffic_ && is_authentication_failure(error_->code)) ++traffic_->failed_authentications;
  const auto self = shared_from_this();
  connection_->close();
  for (auto& pending : std::exchange(pending_, {})) {
    shard_->executor().cancel_timer(pending.timer);
    pending.answer.set(closed_error());
  }
  for (auto& waiter : std::exchange(sent_waiters_, {})) waiter.set(closed_error());
  if (auto held = std::exchange(held_, std::nullopt)) {
    for (auto& waiter : held->sent_waiters) waiter.set(closed_error());
  }
  closed_.stop();
}

std::unexpected<Error> ClientConnection::Core::closed_error() const {
  return fail(is_security_failure(error_->code) ? error_->code : Errc::kClosed, error_->message);
}

Task<Result<>> ClientConnection::Core::start_secured(tls::TlsConnection* encrypted, runtime::StopSource* cancel) {
  const auto self = shared_from_this();
  const auto timer = shard_->executor().start_timer(options_.authentication_timeout, [self] {
    self->end({Errc::kTimedOut, self->connection_->peer().to_string() + " did not complete authentication in time"});
  });
  runtime::StopRegistration cancellation;
  if (cancel != nullptr) cancellation = cancel->on_stop([self] { self->end({Errc::kCancelled, "cancelled"}); });
  auto secured = co_await secure(encrypted);
  shard_->executor().cancel_timer(timer);
  cancellation.reset();
  if (secured && traffic_) ++traffic_->authentications;
  if (secured) co_return secured;
  Error error = std::move(secured).error();
  if (error.code == Errc::kClosed && error_) error = *error_;
  if (error.code == Errc::kClosed && encrypted != nullptr && !encrypted->has_received()) {
    error = {Errc::kWrongProtocol, fmt::format("{} closed the connection without a response to the TLS handshake; "
                                               "check that security.protocol fits the port",
                                               connection_->peer().to_string())};
  } else if (error.code == Errc::kClosed) {
    error = {Errc::kIo, connection_->peer().to_string() + " closed the connection during authentication"};
  }
  end(error);
  co_await gate_.wait_empty();
  co_return fail(std::move(error));
}

Task<Result<>> ClientConnection::Core::secure(tls::TlsConnection* encrypted) {
  if (encrypted != nullptr) DOHLE_CO_TRY(co_await encrypted->handshake());
  start();
  if (options_.security->get()->sasl.empty()) co_return Result<>{};
  ClientConnection handle(shared_from_this(), false);
  DOHLE_CO_ASSIGN(sasl_version_, co_await negotiate_sasl_version(handle, options_.authentication_timeout));
  co_return co_await authenticate();
}

Task<Result<>> ClientConnection::Core::authenticate() {
  ClientConnection handle(shared_from_this(), false);
  const auto client = options_.security->get()->sasl.at(shard_->id());
  DOHLE_CO_ASSIGN(const std::int64_t lifetime_ms,
                  co_await log_in(handle, *client, host_, sasl_version_, options_.authentication_timeout));
  reauthenticate_at_.reset();
  if (lifetime_ms <= 0) co_return Result<>{};
  // At 85 to 95 % of the lifetime (KIP-368). A server accepts one re-authentication per second.
  const auto percent = 85 + static_cast<std::int64_t>(shard_->random().below(11));
  const std::int64_t after_ms =
      std::max<std::int64_t>(runtime::from_ms(lifetime_ms).ms() * percent / 100, held_ ? 1000 : 0);
  reauthenticate_at_ = shard_->clock().now() + std::chrono::milliseconds(after_ms);
  co_return Result<>{};
}

// Starts a re-authentication if one is due. The server accepts nothing else until that is complete.
bool ClientConnection::Core::must_hold(const Outgoing& request) {
  if (!reauthenticate_at_ || request.api_key == protocol::SaslHandshakeRequest::kApiKey ||
      request.api_key == protocol::SaslAuthenticateRequest::kApiKey) {
    return false;
  }
  if (!held_ && shard_->clock().now() >= *reauthenticate_at_) {
    held_ = Held{};
    spawn(reauthenticate(gate_.enter()));
  }
  return held_.has_value();
}

Task<void> ClientConnection::Core::reauthenticate(runtime::Gate::Pass pass) {
  const auto self = shared_from_this();
  const auto inside = std::move(pass);
  co_await runtime::yield();  // until the caller of must_hold() has stored its request
  if (auto renewed = co_await authenticate(); !renewed) end(std::move(renewed).error());
  if (error_) co_return;
  Held held = *std::exchange(held_, std::nullopt);
  std::ranges::move(held.sent_waiters, std::back_inserter(sent_waiters_));
  enqueue(std::move(held.frames));
}

Task<Result<std::unique_ptr<ClientConnection>>> ClientConnection::connect(runtime::Shard& shard,
                                                                          runtime::Endpoint endpoint,
                                                                          ClientOptions options,
                                                                          runtime::StopSource* cancel) {
  DOHLE_CO_ASSIGN(auto connection, co_await shard.network().connect(endpoint, options.connect_timeout));
  const auto security = options.security != nullptr ? options.security->get() : nullptr;
  tls::TlsConnection* encrypted = nullptr;
  if (security != nullptr && security->tls != nullptr) {
    auto made =
        std::make_unique<tls::TlsConnection>(std::move(connection), security->tls,
                                             tls::TlsOptions{.host = endpoint.host, .now_ms = shard.clock().wall_ms()});
    encrypted = made.get();
    connection = std::move(made);
  }
  auto core = std::make_shared<Core>(shard, std::move(endpoint.host), std::move(connection), std::move(options));
  if (security == nullptr) {
    core->start();
  } else {
    DOHLE_CO_TRY(co_await core->start_secured(encrypted, cancel));
  }
  co_return std::unique_ptr<ClientConnection>(new ClientConnection(std::move(core)));
}

ClientConnection::ClientConnection(std::shared_ptr<Core> core, bool owns_core)
    : core_(std::move(core)), owns_core_(owns_core) {}

ClientConnection::~ClientConnection() {
  if (owns_core_) core_->end({Errc::kClosed, "connection closed"});
}

protocol::RequestHeader ClientConnection::next_header(std::int16_t api_key, std::int16_t version) {
  return {.api_key = api_key,
          .api_version = version,
          .correlation_id = core_->next_correlation_id_++,
          .client_id = Text::view(core_->options_.client_id)};
}

Task<Result<Slice>> ClientConnection::exchange(Outgoing request, runtime::Duration timeout) {
  return core_->exchange(std::move(request), timeout);
}

Task<Result<>> ClientConnection::send(Outgoing request) { return core_->send_only(std::move(request)); }

Task<void> ClientConnection::close() {
  const auto core = core_;
  core->end({Errc::kClosed, "connection closed"});
  co_await core->gate_.wait_empty();
}

bool ClientConnection::is_closed() const { return core_->error_.has_value(); }
runtime::StopSource& ClientConnection::closed() { return core_->closed_; }
std::size_t ClientConnection::in_flight() const { return core_->pending_.size(); }

}  // namespace dohle::transport
