#include <http/stream.h>

#include <chrono>
#include <utility>

#include <fmt/format.h>
#include <runtime/turn.h>

namespace dohle::http {

using runtime::Task;

namespace {

// Whether the request's user has been removed from the password file, or has a new password, since its login.
bool is_login_revoked(runtime::Shard& shard, const ServerOptions& options, const Request& request) {
  const auto& basic = options.security.basic;
  return basic && basic->needs_login(request) &&
         basic->users->current(shard.files(), shard.clock().now())->hash_of(request.user) != request.password_hash;
}

}  // namespace

runtime::TimerId Stream::close_after(runtime::Duration limit) {
  return shard_.executor().start_timer(limit, [this] { connection_.close(); });
}

Task<bool> Stream::send_text(std::string text) {
  if (text.empty()) co_return true;
  runtime::Fragments fragments;
  fragments.emplace_back(Slice::copy_of(as_bytes(text)));
  const runtime::TimerId timer = close_after(options_.answer_timeout);
  const auto sent = co_await connection_.write(std::move(fragments));
  shard_.executor().cancel_timer(timer);
  co_return sent.has_value();
}

Task<Result<std::string>> Stream::read() {
  using Step = RequestParser::Step;
  constexpr std::size_t kMaxPartBytes = 256U << 10U;
  std::string part;
  while (parser_.in_streamed_body()) {
    const Step step = parser_.step();
    part += parser_.take_body();
    if (step == Step::kRefused && part.empty()) co_return fail(Errc::kMalformed, std::string(parser_.why()));
    if (step == Step::kRefused || step == Step::kRequest || part.size() >= kMaxPartBytes) break;
    if (step == Step::kContinue && !has_begun_) co_await send_text("HTTP/1.1 100 Continue\r\n\r\n");
    const auto count = connection_.read_now(scratch_);
    if (count && *count > 0) {
      parser_.feed(scratch_.first(*count));
      co_await runtime::maybe_yield();  // a fast sender must not hold the shard
      continue;
    }
    if (!part.empty()) break;
    if (!count) co_return fail(Errc::kClosed, "the connection was closed before the end of the body");
    const runtime::TimerId timer = close_after(options_.idle_timeout);
    co_await connection_.readable();
    shard_.executor().cancel_timer(timer);
  }
  if (is_login_revoked(shard_, options_, request_)) {
    connection_.close();
    co_return fail(Errc::kClosed, "the login was revoked");
  }
  co_return part;
}

Task<bool> Stream::write(std::string_view content_type, std::string part) {
  if (is_login_revoked(shard_, options_, request_)) {
    connection_.close();
    co_return false;
  }
  const bool is_chunked = !parser_.is_http10();
  std::string text;
  if (!std::exchange(has_begun_, true)) {
    Response head{.content_type = std::string(content_type)};
    if (options_.guard) head.headers = options_.guard->response_headers(request_);
    head.headers.push_back({"Cache-Control", "no-cache"});
    head.headers.push_back({"X-Accel-Buffering", "no"});  // for nginx
    text = response_head(head, is_chunked && request_.keep_alive, shard_.clock().wall_ms(),
                         is_chunked ? BodyFraming::kChunked : BodyFraming::kUntilClose);
  }
  if (!part.empty()) text += is_chunked ? fmt::format("{:x}\r\n{}\r\n", part.size(), part) : part;
  co_return co_await send_text(std::move(text));
}

Task<bool> Stream::finish() {
  if (parser_.is_http10() || !co_await send_text("0\r\n\r\n")) co_return false;
  // The head has promised to keep the connection, so the rest of the body is skipped if it comes soon.
  const runtime::TimerId timer = close_after(std::chrono::seconds(2));
  while (parser_.in_streamed_body()) {
    if (!co_await read()) break;
  }
  shard_.executor().cancel_timer(timer);
  co_return !parser_.in_streamed_body();
}

bool Stream::is_closed() {
  // The end of the connection is behind any pipelined requests, of which only a few are read ahead.
  if (parser_.pending_bytes() >= options_.limits.head_bytes) return false;
  const auto count = connection_.read_now(scratch_);
  if (count) parser_.feed(scratch_.first(*count));
  return !count;
}

}  // namespace dohle::http
