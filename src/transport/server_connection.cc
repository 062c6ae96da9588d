#include "server_connection.h"

#include <algorithm>
#include <coroutine>

#include <base/check.h>
#include <base/log.h>
#include <base/reader.h>
#include <protocol/api_table.h>
#include <protocol/messages/broker_heartbeat_request.h>
#include <runtime/sync.h>
#include <runtime/turn.h>
#include <tls/tls_connection.h>

#include "sasl_session.h"

namespace dohle::transport {

using runtime::Task;

namespace {

std::unique_ptr<runtime::Connection> with_tls(ShardServer& server, std::unique_ptr<runtime::Connection> connection,
                                              const ListenerSecurity* security, runtime::IoThread* file_reader) {
  if (security == nullptr || security->tls == nullptr) return connection;
  return std::make_unique<tls::TlsConnection>(std::move(connection), security->tls,
                                              tls::TlsOptions{.now_ms = server.shard().clock().wall_ms(),
                                                              .pacer = &server.pacer(),
                                                              .file_reader = file_reader});
}

bool is_broker_heartbeat(Bytes frame) {
  return frame.size() >= sizeof(std::int16_t) &&
         load_be<std::int16_t>(frame.data()) == protocol::BrokerHeartbeatRequest::kApiKey;
}

}  // namespace

void attribute_turn_to(const protocol::RequestHeader& header) {
  const protocol::ApiInfo* const api = protocol::find_api(header.api_key);
  if (api != nullptr) runtime::attribute_turn(api->name, header.client_id ? header.client_id->get() : "");
}

ServerConnection::ServerConnection(ShardServer& server, std::unique_ptr<runtime::Connection> connection,
                                   const ListenerOptions& listener, std::uint64_t number)
    : server_(&server),
      security_(listener.security != nullptr ? listener.security->get() : nullptr),
      connection_(with_tls(server, std::move(connection), security_.get(), listener.file_reader)),
      input_(*connection_, server.scratch(), server.options().max_frame_bytes),
      last_active_(server.now()) {
  number_ = number;
  listener_ = listener.name;
  peer_ = connection_->peer();
  local_ = connection_->local();
  id_ = fmt::format("{}-{}-{}", local_.to_string(), peer_.to_string(), number);
  privileged_ = listener.privileged;
  authenticated_ = listener.authenticated && security_ == nullptr;
  if (security_ == nullptr) return;
  authenticate_by_ = last_active_ + server.options().authentication_timeout;
  if (!security_->sasl.empty()) sasl_ = std::make_unique<SaslSession>(server.shard(), listener.security);
}

ServerConnection::~ServerConnection() { DOHLE_CHECK(running_ == 0); }

Pool ServerConnection::pool() const {
  if (!authenticated_) return Pool::kUnauthenticated;
  return privileged_ ? Pool::kPrivileged : Pool::kClients;
}

void ServerConnection::close(std::string_view why) {
  if (std::exchange(is_closed_, true)) return;
  if (!why.empty()) log::warn("transport", "closed the connection of {} on {}: {}", peer_.to_string(), listener_, why);
  connection_->close();
  closed_.stop();
  changed_.pass();
}

void ServerConnection::admitted() {
  waiting_for_memory_ = false;
  charge_ = {waiting_pool_, input_.splitter().size()};
  changed_.pass();
}

bool ServerConnection::get_memory(std::uint64_t bytes) {
  if (bytes <= server_->options().allowance_bytes && !allowance_used_) {
    allowance_used_ = true;
    charge_ = {pool(), 0};
    return true;
  }
  waiting_pool_ = pool();
  waiting_for_memory_ = !server_->admit(waiting_pool_, bytes, *this);
  if (!waiting_for_memory_) charge_ = {waiting_pool_, bytes};
  return !waiting_for_memory_;
}

void ServerConnection::release(Charge charge) {
  if (charge.bytes > 0) return server_->release(charge.pool, charge.bytes);
  allowance_used_ = waiting_for_memory_ && input_.splitter().size() <= server_->options().allowance_bytes;
  if (!allowance_used_) return;
  // The waiting frame takes over the allowance: the pool may be full of Produce requests that wait for this follower.
  waiting_for_memory_ = false;
  charge_ = {pool(), 0};
  server_->give_up_waiting(waiting_pool_, *this);
  changed_.pass();
}

// One between two frames is nobody's fault.
Error ServerConnection::end_of_stream() {
  if (!input_.splitter().in_frame() || is_closed_) return {Errc::kClosed, {}};
  return {Errc::kMalformed, "the connection ended inside a frame"};
}

// Reads the next frame; or what has to be waited for first.
Result<std::optional<ServerConnection::Wait>> ServerConnection::read_frame() {
  for (;;) {
    input_.splitter().set_max_frame_bytes(server_->largest_frame(pool()));
    DOHLE_ASSIGN(const auto step, input_.step());
    if (step == FrameInput::Step::kFrame) {
      frame_ = input_.take_frame();
      return std::nullopt;
    }
    // A peer that says a size and then nothing gets no memory.
    if (step == FrameInput::Step::kSize && (input_.has_pending() || input_.splitter().size() == 0)) {
      if (!charge_ && !get_memory(input_.splitter().size())) return Wait::kMemory;
      progress_at_ = last_active_;
      progress_bytes_ = 0;
      input_.begin_body();
      continue;
    }
    const auto got = input_.pull();
    if (!got) return fail(end_of_stream());
    if (*got == 0) return Wait::kBytes;
    received_at_ = last_active_ = server_->now();
  }
}

bool ServerConnection::may_start() const {
  return last_enqueued_ == last_started_ && answers_.open() + sending_count_ < server_->options().max_in_flight &&
         (!muted_until_ || *muted_until_ <= server_->now());
}

bool ServerConnection::has_room() {
  // Its response is tiny, and a broker that misses its heartbeats is fenced.
  if (privileged_ && frame_ && is_broker_heartbeat(frame_->bytes())) return true;
  // Its responses are bounded by its own settings, and a broker that waits here is demoted or leaves the ISR.
  if (is_replica) return true;
  const bool has_answers = answers_.open() + sending_count_ > 0;
  if (has_answers ? server_->has_room_beside_answers() : server_->has_room()) return true;
  if (!std::exchange(waiting_for_room_, true)) server_->wait_for_room(*this);
  if (!std::exchange(counted_waiting_, true)) server_->count_wait_for_room();
  return false;
}

void ServerConnection::room_again() {
  waiting_for_room_ = false;
  changed_.pass();
}

Result<> ServerConnection::start(Slice frame) {
  if (sasl_ != nullptr) {
    DOHLE_ASSIGN(const bool is_sasl, start_sasl(frame));
    if (is_sasl) return {};
  }
  Reader reader(frame.bytes());
  auto header = protocol::RequestHeader::decode(reader);
  if (!header || !reader.ok()) {
    if (auto reason = server_->old_clients().rejection(frame.bytes(), *this)) {
      return fail(Errc::kUnsupported, std::move(*reason));
    }
    return fail(Errc::kMalformed, header ? "a malformed request header" : header.error().message);
  }
  const Bytes body = reader.rest();
  last_started_ = answers_.begin();
  counted_waiting_ = false;
  ++running_;
  const bool is_timed = server_->options().times_requests && !timed_ &&
                        server_->sampler().should_time({header->api_key, is_replica || privileged_}, received_at_);
  if (is_timed) [[unlikely]] timed_ = TimedRequest{last_started_, header->api_key, received_at_, server_->now()};
  const Charge charge = *std::exchange(charge_, std::nullopt);
  auto request = std::make_unique<Request>(ServerConnectionRef(this),
                                           Request::Admitted{.number = last_started_,
                                                             .pool = static_cast<std::uint8_t>(charge.pool),
                                                             .bytes = charge.bytes,
                                                             .received_at = received_at_},
                                           std::move(frame), std::move(*header), body);
  attribute_turn_to(request->header());
  spawn(server_->sink().handle(std::move(request)));
  if (is_timed && timed_) [[unlikely]] timed_->suspended = server_->now();
  return {};
}

void ServerConnection::end(const Error& why) {
  if (waiting_for_memory_) server_->give_up_waiting(waiting_pool_, *this);
  waiting_for_memory_ = false;
  frame_.reset();
  if (charge_) release(*std::exchange(charge_, std::nullopt));
  if (authenticate_by_ && !authenticated_) return end_unauthenticated(why);
  close(why.message);
}

// Starts the requests that have come, until something has to be waited for.
Result<ServerConnection::Wait> ServerConnection::serve_received() {
  for (bool is_first = true; !is_closed_; is_first = false) {
    if (!frame_) {
      DOHLE_ASSIGN(const auto wait, read_frame());
      if (wait) return *wait;
    }
    if (must_wait(Wait::kStart)) return Wait::kStart;
    if (!is_first && runtime::is_turn_over()) return Wait::kYield;
    DOHLE_TRY(start(*std::exchange(frame_, std::nullopt)));
  }
  return fail(Errc::kClosed, {});
}

bool ServerConnection::must_wait(Wait wait) {
  return wait == Wait::kMemory ? waiting_for_memory_ : !may_start() || !has_room();
}

Task<ShardServer*> ServerConnection::run() {
  if (security_ != nullptr && security_->tls == nullptr && security_->sasl.empty()) {
    report_failure("the listener is closed, because its security settings cannot be loaded");
    close();
    co_return nullptr;
  }
  if (auto security = std::exchange(security_, nullptr); security != nullptr && security->tls != nullptr) {
    if (!co_await accept_tls(std::move(security))) {
      close();
      co_return nullptr;
    }
  }
  for (;;) {
    const auto wait = serve_received();
    if (!wait) {
      end(wait.error());
      co_return nullptr;
    }
    if (*wait != Wait::kBytes) input_.keep_pending();
    if (*wait == Wait::kYield) {
      co_await runtime::maybe_yield();
      continue;
    }
    if (*wait == Wait::kBytes) {
      is_awaiting_bytes_ = true;
      co_await connection_->readable();
      is_awaiting_bytes_ = false;
      if (ShardServer* const target = try_to_leave()) co_return target;
    } else {
      while (must_wait(*wait) && !is_closed_) co_await changed_.wait();
      last_active_ = server_->now();
    }
    if (!privileged_ && !is_replica) co_await runtime::yield_if_backlogged();
  }
}

// Requests, responses on their way and throttles each hold a reference.
bool ServerConnection::is_between_requests() const {
  return use_count() == 1 && !input_.splitter().in_frame() && !input_.has_pending() && !waiting_for_room_ &&
         !closed_.has_callbacks() && (sasl_ == nullptr || sasl_->is_authenticated());
}

ShardServer* ServerConnection::try_to_leave() {
  const auto preferred = affinity.preferred();
  if (!preferred || *preferred == server_->shard().id() || !is_between_requests()) return nullptr;
  affinity = {};
  ShardServer& target = server_->on_shard(*preferred);
  if (!target.accepts_moves() || !connection_->detach()) return nullptr;
  input_.detach();
  return &target;
}

void ServerConnection::attach(ShardServer& server) {
  server_ = &server;
  connection_->attach(server.shard().network());
  input_.attach(server.scratch());
  if (sasl_ != nullptr) sasl_->move_to(server.shard());
}

void ServerConnection::enqueued(std::uint64_t number) {
  DOHLE_CHECK(number == last_started_);
  last_enqueued_ = number;
  changed_.pass();
}

void ServerConnection::complete(std::uint64_t number, runtime::Fragments answer, runtime::Duration throttle) {
  --running_;
  if (timed_ && timed_->number == number) [[unlikely]] timed_->completed = server_->now();
  answers_.complete(number, std::move(answer));
  if (throttle > runtime::Duration{0}) {
    const auto until = server_->now() + throttle;
    muted_until_ = std::max(muted_until_.value_or(until), until);
    runtime::Executor::current()->start_timer(throttle, [self = ServerConnectionRef(this)] { self->changed_.pass(); });
  }
  if (answers_.ready() && !std::exchange(sending_, true)) server_->send_soon(*this);
}

void ServerConnection::send_answers() {
  runtime::Fragments all;
  while (auto answer = answers_.pop()) {
    ++sending_count_;
    if (all.empty()) {
      all = std::move(*answer);
    } else {
      std::ranges::move(*answer, std::back_inserter(all));
    }
  }
  sending_since_ = server_->now();
  if (is_closed_ || all.empty()) return answers_sent({}, sending_since_);
  const auto sent = connection_->write_now(all);
  if (sent && !*sent) return spawn(send_rest(std::move(all)));
  answers_sent(sent ? Result<>{} : fail(sent.error()), sending_since_);
}

Task<void> ServerConnection::send_rest(runtime::Fragments rest) {
  const ServerConnectionRef self(this);
  const auto inside = server_->gate().enter();
  const auto sent = co_await connection_->write(std::move(rest));
  answers_sent(sent, server_->now());
}

void ServerConnection::answers_sent(const Result<>& sent, runtime::MonotonicTime now) {
  if (sent) last_active_ = now;
  if (timed_ && timed_->number + answers_.open() <= last_started_) [[unlikely]] {
    if (!is_closed_) server_->sampler().record(*timed_, is_replica || privileged_, sending_since_, server_->now());
    timed_.reset();
  }
  if (!sent) close(sent.error().code == Errc::kClosed ? std::string_view() : sent.error().message);
  if (closes_when_sent_ && answers_.open() == 0) close();
  sending_count_ = 0;
  changed_.pass();
  sending_ = answers_.ready();
  if (sending_) server_->send_soon(*this);
}

void ServerConnection::add_counts(ServerCounts& counts) const {
  // A client may choose any length.
  const auto label = [](const std::string& text) { return text.empty() ? "unknown" : text.substr(0, 100); };
  ++counts.clients[{listener_, label(client_software_name), label(client_software_version)}];
  counts.queued_requests += frame_ || waiting_for_memory_ ? 1 : 0;
  counts.queued_responses += answers_.open() - running_ + sending_count_;
}

// A frame that others wait for has to come with so many bytes in each contended_timeout. The peer is not to blame while
// this connection waits for its turn on a busy shard.
bool ServerConnection::holds_others_up(runtime::MonotonicTime now) {
  constexpr std::size_t kLeastProgress = 16U << 10U;
  const std::size_t got = input_.splitter().body_bytes();
  if (!is_awaiting_bytes_ || !server_->is_contended(charge_->pool, charge_->bytes) ||
      got >= progress_bytes_ + kLeastProgress) {
    progress_bytes_ = got;
    progress_at_ = now;
  }
  return now - progress_at_ > server_->options().contended_timeout;
}

void ServerConnection::check_time(runtime::MonotonicTime now) {
  const auto silent = now - last_active_;
  const ServerOptions& options = server_->options();
  if (authenticate_by_ && !authenticated_ && !is_closed_ && now > *authenticate_by_) {
    report_failure("the client did not authenticate in time");
    close();
  } else if (sasl_ != nullptr && !is_closed_ && sasl_->is_revoked()) {
    record_session_end("the credential with which it logged in was deleted or has expired");
    close();
  } else if (input_.splitter().in_frame() && is_awaiting_bytes_ && silent > options.body_timeout) {
    close("timed out in the middle of a request");
  } else if (input_.splitter().in_body() && holds_others_up(now)) {
    close("sends a request too slowly, with others waiting for its memory");
  } else if (sending_count_ > 0 && !server_->has_room() && now - sending_since_ > options.contended_timeout) {
    close("does not read its responses, with no memory left for others");
  } else if (running_ == 0 && sending_count_ == 0 && silent > options.max_idle) {
    log::debug("transport", "closed the idle connection of {}", peer_.to_string());
    close();
  }
}

}  // namespace dohle::transport
