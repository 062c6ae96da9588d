#include <replication/push_sender.h>

#include <utility>
#include <vector>

#include <base/log.h>
#include <runtime/shard.h>
#include <runtime/start_all.h>

#include "push_queue.h"
#include "push_stream.h"

namespace dohle::replication {
namespace {

std::optional<PushStream::Target> push_target(const ShardReplicas& here, BrokerId follower) {
  const auto live = here.live(follower);
  auto endpoint = here.endpoint_of(*here.image(), follower);
  if (!live || !endpoint) return std::nullopt;
  return PushStream::Target{.follower = follower, .broker_epoch = live->epoch, .endpoint = std::move(*endpoint)};
}

runtime::Task<std::optional<PushResults>> no_push_results() { co_return std::nullopt; }

}  // namespace

PushSender::PushSender(ShardReplicas& here) : here_(here) { here.broker().push_senders().set(here.index(), *this); }

PushSender& PushSender::owner_of(BrokerId follower) {
  LocalBroker& broker = here_.broker();
  return broker.push_senders().at(static_cast<std::size_t>(follower.value()) % broker.shard_count());
}

void PushSender::open_stream(BrokerId follower, const PushLimits& limits) {
  if (!is_stopping_ && !queues_.contains(follower)) runtime::spawn(ask_for_stream(follower, limits));
}

runtime::Task<void> PushSender::ask_for_stream(BrokerId follower, PushLimits limits) {
  const auto pass = gate_.enter();
  PushSender& owner = owner_of(follower);
  co_await runtime::submit_to(owner.here_.shard(), [&] {
    runtime::spawn(owner.run_stream(follower, limits));
    return runtime::Unit{};
  });
}

runtime::Task<void> PushSender::run_stream(BrokerId follower, PushLimits limits) {
  if (is_stopping_ || streams_.contains(follower)) co_return;
  auto target = push_target(here_, follower);
  if (!target) co_return;
  const auto pass = gate_.enter();
  const auto stream = std::make_shared<PushStream>(here_, std::move(*target), limits);
  streams_.emplace(follower, stream);
  bool has_connected = false;
  co_await stream->run([&](StreamId id) {
    has_connected = true;
    return announce(follower, {.stream = id, .limits = limits});
  });
  streams_.erase(follower);
  if (has_connected) {
    unreachable_.erase(follower);
  } else if (stream->connect_error() && unreachable_.insert(follower).second) {
    log::warn("replication", "Cannot connect to broker {} to push records, so it fetches them, which is slower: {}",
              follower.value(), stream->connect_error()->message);
  }
}

runtime::Task<void> PushSender::announce(BrokerId follower, PushOffer stream) {
  std::vector<runtime::Task<runtime::Unit>> calls;
  calls.reserve(here_.broker().shard_count());
  for (PushSender* const sender : here_.broker().push_senders().instances()) {
    calls.push_back(runtime::submit_to(sender->here_.shard(), [=] { return sender->set_stream(follower, stream); }));
  }
  co_await runtime::start_all(std::move(calls));
}

runtime::Unit PushSender::set_stream(BrokerId follower, const PushOffer& stream) {
  if (const auto old = queues_.extract(follower)) old.mapped()->end();
  if (stream.stream == kNoStream || is_closed_) return {};
  const auto send_rows = [this, follower, id = stream.stream](PushRows rows) {
    return send(follower, id, std::move(rows));
  };
  queues_.emplace(follower, std::make_shared<PushQueue>(here_, gate_, stream, send_rows));
  used_.insert(follower);
  return {};
}

runtime::Task<std::optional<PushResults>> PushSender::send(BrokerId follower, StreamId stream, PushRows rows) {
  PushSender& owner = owner_of(follower);
  return runtime::submit_to(owner.here_.shard(), [&owner, follower, stream, rows = std::move(rows)]() mutable {
    const auto found = owner.streams_.find(follower);
    return found == owner.streams_.end() ? no_push_results() : found->second->send(stream, std::move(rows));
  });
}

std::optional<PartitionRead> PushSender::join(Partition& partition, const ReadRequest& fetch, StreamId stream) {
  const auto queue = queues_.find(fetch.follower->follower);
  if (queue == queues_.end() || queue->second->stream() != stream) return std::nullopt;
  return queue->second->join(partition, fetch);
}

void PushSender::on_brokers_changed() {
  for (const auto& [follower, stream] : std::map(streams_)) {
    if (push_target(here_, follower) != stream->target()) stream->stop();
  }
}

std::size_t PushSender::pushed_replicas() const {
  std::size_t count = 0;
  for (const auto& [follower, queue] : queues_) count += queue->partitions();
  return count;
}

runtime::Unit PushSender::stop_streams() {
  is_stopping_ = true;
  for (const auto& [follower, stream] : std::map(streams_)) stream->stop();
  return {};
}

// Frames of this shard may wait at a follower that never responds, on a stream whose shard closes later.
runtime::Task<void> PushSender::close() {
  is_closed_ = true;
  stop_streams();
  for (const auto& [follower, queue] : std::exchange(queues_, {})) queue->end();
  for (const BrokerId follower : used_) {
    PushSender& owner = owner_of(follower);
    co_await runtime::submit_to(owner.here_.shard(), [&owner] { return owner.stop_streams(); });
  }
  co_await gate_.wait_empty();
}

}  // namespace dohle::replication
