// ReplicaFetcher: the partitions that the leader pushes.
#include <algorithm>
#include <chrono>
#include <utility>

#include <base/log.h>
#include <base/mark.h>
#include <replication/replica_fetcher.h>
#include <runtime/turn.h>

#include "fetcher_session.h"
#include "followed.h"

namespace dohle::replication {
namespace {

// A partition that has left the stream is fetched for this long, so that Fetch deals with the cause.
constexpr std::chrono::seconds kRejoinPause{1};

}  // namespace

void ReplicaFetcher::on_heartbeat(StreamId stream) {
  if (!config_.push || stop_.stopped()) return;
  stream_heard_at_ = host_.now();
  if (stream != stream_) set_stream(stream);
  if (!std::exchange(is_watching_stream_, true)) runtime::spawn(watch_stream());
  for (const TopicIdPartition& id : session_->wanted_ids()) offer(*followed_.at(id));
}

void ReplicaFetcher::offer(const Followed& followed) {
  if (stream_ == kNoStream || host_.now() < followed.joins_at || is_throttled(*followed.partition)) return;
  session_->offer(followed.partition->id(), followed.state.token());
}

// The leader may have accepted any token for the old stream, so all are discarded.
void ReplicaFetcher::set_stream(StreamId stream) {
  if (std::exchange(stream_, stream) == kNoStream) return;
  DOHLE_MARK("replication.stream_ended");
  for (const auto& [id, followed] : followed_) {
    if (followed->state.token() != kNoPushToken) runtime::spawn(resume(pause(followed), {}));
  }
}

runtime::Task<void> ReplicaFetcher::watch_stream() {
  const auto self = shared_from_this();
  const auto pass = gate_.enter();
  while (host_.now() < stream_heard_at_ + kStreamTimeout) {
    if (!co_await runtime::sleep_for(stream_heard_at_ + kStreamTimeout - host_.now(), &stop_)) co_return;
  }
  is_watching_stream_ = false;
  set_stream(kNoStream);
}

void ReplicaFetcher::on_pushed(Followed& followed) {
  if (followed.state.phase() == FetchState::Phase::kFetching) session_->leave(followed.partition->id());
  followed.state.on_pushed();
}

void ReplicaFetcher::leave_stream(const Claim& claim, Result<> reason) {
  claim.followed->joins_at = std::max(claim.followed->joins_at, host_.now() + kRejoinPause);
  runtime::spawn(resume(pause(claim.followed), std::move(reason)));
}

// Responses leave in order, so a slow disk would hold up the partitions of the others.
runtime::Task<Result<>> ReplicaFetcher::flush(Followed& followed) {
  const runtime::MonotonicTime began = host_.now();
  auto done = co_await followed.partition->secure();
  if (const auto now = host_.now(); now - began > config_.push_patience) followed.joins_at = now + (2 * kRejoinPause);
  co_return done;
}

// The leader drops a partition whose row is rejected, so its token must not survive that.
ReplicaFetcher::Claim ReplicaFetcher::admit(StreamId stream, const PushRow& row) {
  const auto at = followed_.find(row.id);
  if (at == followed_.end() || stop_.stopped()) return {};
  Followed& followed = *at->second;
  if (!followed.state.has_token(row.token)) {
    // An old Fetch may have reached the leader after the current one, and replaced its position.
    if (row.next != kNoOffset) session_->repeat(row.id);
    return {};
  }
  Claim claim{at->second, followed.state.ticket()};
  if (stream != stream_ || row.next == kNoOffset || is_throttled(*followed.partition)) {
    leave_stream(claim, {});
    return {};
  }
  on_pushed(followed);
  return claim;
}

runtime::Task<PushResults> ReplicaFetcher::take_pushed(StreamId stream, Slice frame, std::span<const PushRow> rows) {
  const auto self = shared_from_this();
  const auto pass = gate_.enter();
  const auto round = std::make_shared<Round>();
  round->unflushed.resize(rows.size());
  round->results.assign(rows.size(), kNoOffset);
  if (stream == stream_) stream_heard_at_ = host_.now();
  {
    const auto in_order = co_await frames_.lock();
    for (std::size_t i = 0; i < rows.size(); ++i) {
      if (i > 0) co_await runtime::maybe_yield();
      round->unflushed[i] = admit(stream, rows[i]);
      if (round->unflushed[i].followed == nullptr) continue;
      ++round->missing;
      runtime::spawn(work_on_pushed(rows[i], frame.sub(rows[i].records), round, i));
    }
  }
  frame = Slice();
  co_await round->wait(shard_.executor(), config_.push_patience);
  for (const Claim& claim : round->unflushed) {
    if (claim.followed == nullptr || !is_current(claim)) continue;
    DOHLE_MARK("replication.slow_partition_left_stream");
    leave_stream(claim, {});
  }
  co_return std::move(round->results);
}

// The partition's next row is appended during the flush.
runtime::Task<void> ReplicaFetcher::work_on_pushed(PushRow row, Slice records, std::shared_ptr<Round> round,
                                                   std::size_t index) {
  const auto self = shared_from_this();
  const auto pass = gate_.enter();
  const Claim claim = round->unflushed[index];
  Followed& followed = *claim.followed;
  Partition& partition = *followed.partition;
  const FetchPosition expected{.leader_epoch = row.leader_epoch, .from = row.from};
  const LeaderMarks marks{.high_watermark = row.high_watermark, .log_start = row.log_start};
  Result<> done;
  {
    const auto hold = co_await followed.lock_appends();
    const bool continues_log = is_current(claim) && partition.stands_at(expected) && !partition.needs_purged_end(marks);
    if (continues_log) done = co_await append(partition, expected, std::move(records), marks);
    if (is_current(claim) && !(continues_log && done && partition.log().log_end() == row.next))
      leave_stream(claim, done);
  }
  if (is_current(claim)) done = co_await flush(followed);
  if (is_current(claim) && !done) leave_stream(claim, std::move(done));
  if (is_current(claim)) {
    followed.clear_failures();
    round->results[index] = partition.log().stored_log_start();
    store_log_start_soon(partition);
  }
  round->unflushed[index] = {};
  round->finish_row();
}

}  // namespace dohle::replication
