#include "push_stream.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include <runtime/turn.h>

namespace dohle::replication {
namespace {

// Nothing cancels a connect, so this also bounds a shutdown.
constexpr std::chrono::seconds kStreamConnectTimeout{3};
constexpr std::chrono::milliseconds kStreamReconnectPause{10};
constexpr std::chrono::seconds kStreamFailurePause{1};

runtime::Task<void> ignore_result(runtime::Task<Result<>> task) { static_cast<void>(co_await std::move(task)); }

}  // namespace

runtime::Task<void> PushStream::run(Announce announce) {
  const auto self = shared_from_this();
  transport::ClientOptions options;
  options.client_id = fmt::format("broker-{}-push", here_.broker().id().value());
  options.connect_timeout = kStreamConnectTimeout;
  options.security = here_.broker().peer_security();
  for (bool has_worked = true; has_worked;) {
    auto made = co_await transport::ClientConnection::connect(here_.shard(), target_.endpoint, options, &stop_);
    if (!made) {
      if (!stop_.stopped()) connect_error_ = made.error();
      break;
    }
    connection_ = std::move(*made);
    auto on_stop = stop_.on_stop([this] { runtime::spawn(close(connection_)); });
    id_ = StreamId{here_.shard().random().below(UINT64_MAX) + 1};
    co_await announce(id_);
    has_worked = co_await send_heartbeats();
    send_frame();  // fails it
    id_ = kNoStream;
    on_stop.reset();
    co_await close(std::exchange(connection_, nullptr));
    co_await announce(kNoStream);
    if (!co_await runtime::sleep_for(kStreamReconnectPause, &stop_)) break;
  }
  co_await runtime::sleep_for(kStreamFailurePause, &stop_);
}

runtime::Task<void> PushStream::close(Connection connection) {
  const auto self = shared_from_this();
  const auto hold = co_await closing_.lock();
  co_await connection->close();
}

runtime::Task<bool> PushStream::send_heartbeats() {
  bool has_worked = false;
  while (co_await exchange({})) {
    has_worked = true;
    if (!co_await runtime::sleep_for(kStreamHeartbeatInterval, &connection_->closed())) break;
  }
  co_return has_worked;
}

runtime::Task<std::optional<PushResults>> PushStream::send(StreamId id, PushRows rows) {
  if (id != id_) co_return std::nullopt;
  if (std::cmp_greater(next_.bytes + rows.bytes, limits_.max_frame_bytes)) send_frame();
  std::ranges::move(runtime::take_fragments(std::move(rows.fragments)), std::back_inserter(next_.rows));
  next_.bytes += rows.bytes;
  auto results = next_.parts.emplace_back(Part{.rows = rows.count, .results = {}}).results.future();
  if (here_.broker().shard_count() == 1) {
    send_frame();
  } else if (!std::exchange(is_collecting_, true)) {
    runtime::spawn(send_after_other_shards());
  }
  co_return co_await results;
}

// A request reaches many shards at once. Those that share this thread have their turn before the next one of this
// shard.
runtime::Task<void> PushStream::send_after_other_shards() {
  const auto self = shared_from_this();
  co_await runtime::MaybeYield(true);
  is_collecting_ = false;
  send_frame();
}

void PushStream::send_frame() {
  if (!next_.parts.empty()) runtime::spawn(ignore_result(exchange(std::exchange(next_, {}))));
}

runtime::Task<Result<>> PushStream::exchange(Frame frame) {
  const auto self = shared_from_this();
  const Connection connection = connection_;
  const runtime::Duration timeout = here_.broker().replication_config().fetcher.timeout;
  auto call = connection->call(PushRequest{.leader = here_.broker().id(), .stream = id_, .rows = std::move(frame.rows)},
                               protocol::kPushVersion, timeout);
  auto reply = co_await std::move(call);
  std::size_t rows = 0;
  for (const Part& part : frame.parts) rows += part.rows;
  if (!reply || reply->message.results.size() != rows) {
    for (Part& part : frame.parts) part.results.set(std::nullopt);
    co_await close(connection);
    co_return fail(Errc::kClosed);
  }
  auto first = reply->message.results.begin();
  for (Part& part : frame.parts) {
    const auto last = first + static_cast<std::ptrdiff_t>(part.rows);
    part.results.set(PushResults(std::exchange(first, last), last));
  }
  co_return Result<>{};
}

}  // namespace dohle::replication
