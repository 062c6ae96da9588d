#include <replication/partition.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include <base/log.h>
#include <base/mark.h>
#include <records/batch.h>
#include <replication/follower_pace.h>
#include <replication/remote_tier.h>
#include <storage/invariant.h>

namespace dohle::replication {
namespace {

using storage::AppendFailure;

constexpr std::chrono::milliseconds kHeldAppendCheckInterval{20};

void add_records(storage::ReadInfo found, PartitionRead& to) {
  to.bytes = found.bytes;
  to.has_more = found.has_more;
  to.records = std::move(found.records);
  to.aborted = std::move(found.aborted);
  to.segment = found.segment;
  to.next_offset = found.next_offset;
}

bool needs_remote_tier(const storage::Log& log, std::int64_t timestamp) {
  if (timestamp >= 0 || timestamp == storage::kMaxTimestamp) return log.config().tiering.enabled;
  return log.config().tiering.enabled &&
         (timestamp == storage::kLatestTieredTimestamp || timestamp == storage::kEarliestPendingUploadTimestamp);
}

}  // namespace

Partition::Partition(TopicIdPartition id, std::string topic, ReplicaHost& host, storage::Log& log)
    : log_(&log), in_sync_(host.self()), host_(&host), id_(id), topic_(std::move(topic)) {}

Result<> Partition::lead(const Leadership& leadership) {
  if (!in_sync_.decide(leadership, log_->log_end(), host_->now())) return {};
  if (!is_leader() || leadership.epoch != epoch_) {
    DOHLE_TRY(log_->assign_epoch_start(leadership.epoch, log_->log_end()));
    enter_epoch(leadership.epoch);
    DOHLE_INVARIANT(log_->latest_epoch() == epoch_);
  }
  role_ = Role::kLeader;
  hear_commits();
  keep_flushing();
  advance_high_watermark();
  review_isr(false);
  review_handover();
  return {};
}

void Partition::stop_leading() {
  if (is_leader()) end_waits(Error{Errc::kNotLeader, "leadership of " + topic_ + " ended"});
  role_ = Role::kNone;
  review_handover();
}

void Partition::enter_epoch(LeaderEpoch epoch) {
  epoch_ = epoch;
  lost_ = {Offset(0), Offset(0)};
  wake_all();
}

void Partition::hear_commits() {
  log_->set_commit_listener([self = weak_from_this()](const Result<>& done) {
    if (const auto partition = self.lock()) partition->on_commit(done);
  });
  log_->set_damage_listener([self = weak_from_this()] {
    const auto partition = self.lock();
    if (partition && !partition->failed_) partition->host_->on_damage(*partition);
  });
}

Result<> Partition::check_epoch(LeaderEpoch client_epoch) const {
  if (failed_) return fail(*failed_);
  if (client_epoch != kNoLeaderEpoch && client_epoch != epoch_) {
    return fail(client_epoch < epoch_ ? Errc::kFencedEpoch : Errc::kUnknownEpoch);
  }
  return {};
}

Result<> Partition::check_leader(LeaderEpoch client_epoch) const {
  DOHLE_TRY(check_epoch(client_epoch));
  if (!is_leader()) return fail(Errc::kNotLeader);
  return {};
}

void Partition::fail_storage(const Error& error) {
  if (failed_) return;
  failed_ = Error{Errc::kStorage, error.message};
  review_handover();
  end_waits(*failed_);
}

std::optional<Error> Partition::refuse_append(bool wait_for_all) const {
  if (auto leader = check_leader(kNoLeaderEpoch); !leader) return leader.error();
  // A hung disk can keep the election from being applied.
  if (is_drained() && !host_->logged_early_acks(*this)) {
    return Error{Errc::kNotLeader, "leadership has moved to another replica"};
  }
  if (wait_for_all && !has_enough_in_sync()) return Error{Errc::kNotEnoughReplicas, "too few in-sync replicas"};
  return std::nullopt;
}

storage::AppendResult Partition::append(Slice records, bool wait_for_all, storage::AppendOptions options) {
  if (auto error = refuse_append(wait_for_all)) return std::unexpected(AppendFailure{*error, {}});
  if (is_held(wait_for_all)) return std::unexpected(AppendFailure{{Errc::kWouldBlock, {}}, {}});
  options.awaits_commit = wait_for_all;
  auto appended = log_->append_as_leader(std::move(records), epoch_, options);
  appended ? after_append(*appended, wait_for_all) : after_failed_append(appended.error().error);
  return appended;
}

runtime::Task<storage::AppendResult> Partition::append_waiting(
    Slice records, bool wait_for_all, storage::AppendOptions options) {
  auto keep = shared_from_this();
  const auto pass = gate_.enter();
  while (is_held(wait_for_all)) co_await runtime::sleep_for(kHeldAppendCheckInterval);
  if (auto error = refuse_append(wait_for_all)) co_return std::unexpected(AppendFailure{*error, {}});
  options.awaits_commit = wait_for_all;
  const LeaderEpoch epoch = epoch_;
  // Validation stamps LogAppendTime into the header, and rejects a batch that has it, so a retry needs the original.
  std::array<std::uint8_t, records::kBatchHeaderBytes> header{};
  const std::size_t header_bytes = std::min(header.size(), records.size());
  std::copy_n(records.bytes().data(), header_bytes, header.data());
  for (;;) {
    storage::Log* const log = log_;
    auto appended = co_await log->append_as_leader_waiting(records, epoch, options, [this, epoch, log] {
      return is_leader() && !failed_ && epoch_ == epoch && log_ == log;
    });
    // It waited for its turn while the log moved to another directory.
    if (!appended && log_ != log && is_leader() && !failed_) {
      std::copy_n(header.data(), header_bytes, records.mutable_bytes().data());
      continue;
    }
    appended ? after_append(*appended, wait_for_all) : after_failed_append(appended.error().error);
    co_return appended;
  }
}

void Partition::after_append(const storage::AppendInfo& appended, bool wait_for_all) {
  if (appended.duplicate) return;
  if (!wait_for_all) leader_acknowledged_end_ = appended.last_offset.next();
  if (in_sync_.has_followers()) in_sync_.on_append(appended.first_offset, host_->now());
  wake(end_watches_);
  keep_flushing();
  advance_high_watermark();
}

void Partition::after_failed_append(const Error& error) {
  if (error.code == Errc::kNoSpace) host_->on_no_space(*this);
}

runtime::Task<Result<>> Partition::wait_high_watermark(Offset end, runtime::Duration timeout) {
  auto keep = shared_from_this();
  if (failed_) co_return std::unexpected(*failed_);
  if (is_lost(end)) co_return fail(Errc::kTimedOut, "the batch was damaged before it was replicated");
  if (high_watermark() >= end) co_return Result<>{};
  if (!is_leader()) co_return fail(Errc::kNotLeader, "leadership of " + topic_ + " ended");
  const auto pass = gate_.enter();
  // The time is for other replicas. Our own disk takes what it takes, as it does in Kafka's append.
  if (!in_sync_.has_followers()) co_return co_await waiters_.wait(end);
  co_return co_await waiters_.wait(end, timeout);
}

void Partition::fail_appends_in(storage::OffsetSpan lost) {
  if (!is_leader() || lost.end <= high_watermark()) return;
  lost.first = std::max(lost.first, high_watermark());
  const bool is_adjacent = lost.first <= lost_.end && lost_.first <= lost.end;
  lost_ = is_adjacent ? storage::OffsetSpan{std::min(lost.first, lost_.first), std::max(lost.end, lost_.end)} : lost;
  waiters_.fail_all({Errc::kTimedOut, "a batch was damaged before it was replicated"});
}

std::optional<Offset> Partition::unflushed_acknowledged_end() const {
  if (leader_acknowledged_end_ <= high_watermark() || !is_leader() || failed_) return std::nullopt;
  std::optional<Offset> end = std::min(leader_acknowledged_end_, log_->log_end());
  if (in_sync_.has_followers())
    end = in_sync_.replicated_end(*end, log_->config().min_insync_replicas, circumstances());
  return end && *end > std::max(high_watermark(), log_->acknowledged_end()) ? end : std::nullopt;
}

runtime::Task<Result<>> Partition::wait_visible(Offset end, runtime::Duration timeout) {
  auto keep = shared_from_this();
  DOHLE_CO_TRY(check_leader(kNoLeaderEpoch));
  if (high_watermark() >= end) co_return Result<>{};
  const auto pass = gate_.enter();
  co_return co_await waiters_.wait(end, timeout);
}

Offset Partition::fetchable_end(Isolation isolation) const {
  if (isolation == Isolation::kLogEnd) return log_->log_end();
  return isolation == Isolation::kReadCommitted ? log_->last_stable_offset() : log_->high_watermark();
}

Result<PartitionRead> Partition::describe_read(const ReadRequest& request) {
  DOHLE_TRY(check_epoch(request.current_leader_epoch));
  if (request.leader_only ? !is_leader() : role_ == Role::kNone) return fail(Errc::kNotLeader);
  if (request.follower && !in_sync_.is_follower(request.follower->follower)) {
    // Its metadata may be newer than ours, when it has become a replica just now: it tries again.
    return fail(request.current_leader_epoch == kNoLeaderEpoch ? Errc::kNotLeader : Errc::kUnknownEpoch);
  }
  PartitionRead out;
  out.log_start = log_->log_start();
  out.log_end = log_->log_end();
  if (request.last_fetched_epoch != kNoLeaderEpoch) {
    const auto end = log_->end_offset_for_epoch(request.last_fetched_epoch);
    if (end.end_offset == kNoOffset || end.epoch == kNoLeaderEpoch) return fail(Errc::kOffsetOutOfRange);
    if (request.from < out.log_start) return fail(Errc::kOffsetOutOfRange);
    const bool diverges = end.epoch < request.last_fetched_epoch || end.end_offset < request.from;
    if (diverges) out.diverging = end;
  }
  if (!out.diverging) {
    if (request.from < out.log_start || request.from > out.log_end) return fail(Errc::kOffsetOutOfRange);
    if (request.follower && request.is_news) DOHLE_TRY(note_follower(request));
  }
  out.high_watermark = log_->high_watermark();
  out.last_stable_offset = log_->last_stable_offset();
  return out;
}

// What a follower holds counts only for the epoch it names: under another one it may still have to cut its log.
Result<> Partition::note_follower(const ReadRequest& request) {
  if (request.current_leader_epoch == kNoLeaderEpoch) return {};
  DOHLE_INVARIANT(request.current_leader_epoch == epoch_ && request.from <= log_->log_end());
  const PushToken token = in_sync_.push_token_of(request.follower->follower);
  if (!in_sync_.on_fetch(*request.follower, request.from, circumstances())) return fail(Errc::kNotLeader);
  if (token != kNoPushToken && token != request.follower->push_token) wake(end_watches_);
  if (deletions_ != nullptr) deletions_->reached(in_sync_.low_watermark(log_->log_start(), *host_));
  review_isr(false);
  advance_high_watermark();
  if (handover_.is_active()) review_handover();
  return {};
}

Result<> Partition::acknowledge(LeaderEpoch epoch, const FollowerFetch& follower, Offset end) {
  DOHLE_TRY(check_leader(epoch));
  if (end > log_->log_end()) return fail(Errc::kOffsetOutOfRange);
  return note_follower({.from = end, .current_leader_epoch = epoch, .follower = follower});
}

storage::ReadLimits Partition::limits_of(const ReadRequest& request) const {
  return {.max_bytes = request.max_bytes,
          .upper_bound = fetchable_end(request.isolation),
          .min_one_batch = request.min_one_batch,
          .tell_aborted = request.isolation == Isolation::kReadCommitted,
          .needs_next_offset = request.follower && request.follower->push_token != kNoPushToken};
}

Result<PartitionRead> Partition::read_now(const ReadRequest& request) {
  DOHLE_ASSIGN(PartitionRead out, describe_read(request));
  const storage::ReadLimits limits = limits_of(request);
  const bool wants_records = request.max_bytes > 0 || request.min_one_batch;
  if (out.diverging || !wants_records) return out;
  if (request.from >= limits.upper_bound) {
    log_->expect_readers();
    out.at_end = true;
    return out;
  }
  if (request.from < log_->local_log_start()) {
    out.is_remote = true;
    return out;
  }
  DOHLE_ASSIGN(auto info, log_->read(request.from, limits));
  if (request.follower && !info.has_more) in_sync_.on_read_to_end(request.follower->follower, circumstances());
  add_records(std::move(info), out);
  return out;
}

runtime::Task<Result<PartitionRead>> Partition::read(ReadRequest request) {
  auto keep = shared_from_this();
  const auto pass = gate_.enter();
  auto now = read_now(request);
  if (now || now.error().code != Errc::kWouldBlock) co_return now;
  for (;;) {
    DOHLE_CO_ASSIGN(PartitionRead out, describe_read(request));
    const storage::Log* const log = log_;
    const Circumstances before = circumstances();
    auto info = co_await log_->read_cold(request.from, limits_of(request));
    if (!info && log_ != log) continue;  // its files have gone to another directory
    if (!info && request.from < log_->local_log_start()) co_return read_now(request);
    DOHLE_CO_TRY(info);
    if (request.follower && !info->has_more) in_sync_.on_read_to_end(request.follower->follower, before);
    add_records(std::move(*info), out);
    co_return out;
  }
}

runtime::Task<Result<std::optional<storage::TimestampOffset>>> Partition::offset_for_timestamp(
    std::int64_t timestamp, std::optional<Isolation> isolation) {
  auto keep = shared_from_this();
  // A client sees only what it may fetch; a follower or a tool asking for the replica sees all of the log.
  const Offset bound = isolation ? fetchable_end(*isolation) : log_->log_end();
  if (timestamp == storage::kLatestTimestamp) co_return storage::TimestampOffset{-1, bound, epoch_};
  const bool is_tiered = needs_remote_tier(*log_, timestamp);
  RemoteTier* const tier = host_->remote_tier();
  if (is_tiered && tier == nullptr) co_return fail(Errc::kStorage, "remote storage is not enabled on this broker");
  auto looked_up = is_tiered ? co_await tier->offset_for_timestamp(keep, timestamp)
                             : log_->offset_for_timestamp(timestamp);
  if (!looked_up && looked_up.error().code == Errc::kWouldBlock) {
    const auto pass = gate_.enter();
    looked_up = co_await log_->offset_for_timestamp_cold(timestamp);
  }
  DOHLE_CO_ASSIGN(auto found, std::move(looked_up));
  const bool is_position = timestamp == storage::kEarliestTimestamp || timestamp == storage::kEarliestLocalTimestamp ||
                           timestamp == storage::kLatestTieredTimestamp ||
                           timestamp == storage::kEarliestPendingUploadTimestamp;
  if (found && !is_position && found->offset >= bound) co_return std::nullopt;
  co_return found;
}

Result<Offset> Partition::delete_records_before(Offset offset) {
  DOHLE_TRY(check_leader(kNoLeaderEpoch));
  const Offset target = offset == kNoOffset ? high_watermark() : offset;
  if (target < Offset(0)) return fail(Errc::kOffsetOutOfRange);
  DOHLE_TRY(log_->delete_records_before(target));
  tell_log_start();
  return log_->log_start();
}

runtime::Task<Result<>> Partition::wait_deleted_before(Offset start, runtime::Duration timeout) {
  auto keep = shared_from_this();
  DOHLE_CO_TRY(check_leader(kNoLeaderEpoch));
  const auto pass = gate_.enter();
  DOHLE_CO_TRY(co_await log_->store_log_start());
  DOHLE_CO_TRY(check_leader(kNoLeaderEpoch));
  if (in_sync_.low_watermark(log_->log_start(), *host_) >= start) co_return Result<>{};
  if (deletions_ == nullptr) deletions_ = std::make_unique<OffsetWaiters>();
  co_return co_await deletions_->wait(start, timeout);
}

Circumstances Partition::circumstances() const {
  return {.now = host_->now(),
          .lag_time_max = host_->lag_time_max(),
          .log_end = log_->log_end(),
          .cluster = *host_,
          .partition = id_,
          .pace = host_->follower_pace(),
          .own_end = log_->acknowledged_end(),
          .min_in_sync_replicas = log_->config().min_insync_replicas};
}

void Partition::review_isr(bool drop_laggards) {
  if (!is_leader() || failed_ || !in_sync_.has_followers()) return;
  // Without a pin, a follower that joins can be elected at once.
  const Offset required = pin_ ? high_watermark() : std::max(high_watermark(), leader_acknowledged_end_);
  if (auto proposal = in_sync_.propose(required, drop_laggards, circumstances())) {
    host_->propose_isr(*this, std::move(*proposal));
  }
}

bool Partition::check_pace(runtime::MonotonicTime awake_since) {
  if (handover_.is_active()) review_handover();
  const bool is_waiting =
      is_leader() && !failed_ && in_sync_.is_waiting_for_follower() && in_sync_.time_commits(circumstances());
  is_pace_watched_ = is_waiting || handover_.is_active();
  if (!is_waiting) return is_pace_watched_;
  const Circumstances at = circumstances();
  if (const auto overdue = in_sync_.check_pace(awake_since, at)) {
    DOHLE_MARK("replication.follower_suspended");
    const runtime::Duration probation = at.pace->suspend(overdue->broker, at.now);
    log::warn("replication",
              "{}-{}: broker {} has held up a commit for {} ms; it leaves the ISRs that can spare it for at least {} s",
              topic_, id_.partition, overdue->broker.value(), overdue->waited.ms(), probation.ms() / 1000);
  }
  advance_high_watermark();
  return true;
}

void Partition::settle_isr(std::uint64_t proposal, const IsrAnswer& answer) {
  if (!is_leader()) return;
  switch (in_sync_.settle(proposal, answer)) {
    case IsrOutcome::kDone:
      advance_high_watermark();
      return review_isr(false);  // others may have come up meanwhile
    case IsrOutcome::kAgain:
      if (auto open = in_sync_.open_proposal()) host_->propose_isr(*this, std::move(*open));
      return;
    case IsrOutcome::kOutdated:
    case IsrOutcome::kRefused:
    case IsrOutcome::kWaiting:
      return;
  }
}

runtime::Task<void> Partition::close(Error reason) {
  auto keep = shared_from_this();
  role_ = Role::kNone;
  if (!failed_) failed_ = std::move(reason);
  review_handover();
  end_waits(*failed_);
  co_await gate_.wait_empty();
}

void Partition::advance_high_watermark() {
  if (!is_leader()) return;
  const Offset own = log_->acknowledged_end();
  if (own <= log_->high_watermark()) return;
  if (!in_sync_.has_followers()) return move_high_watermark(own);
  const Circumstances at = circumstances();
  if (in_sync_.time_commits(at)) {
    if (!std::exchange(is_pace_watched_, true)) host_->watch_pace(*this);
    if (!at.pace->excluded().empty()) review_isr(false);
  }
  const auto replicated = in_sync_.replicated_end(own, at.min_in_sync_replicas, at);
  if (replicated) move_high_watermark(*replicated);
}

void Partition::move_high_watermark(Offset target) {
  if (target <= log_->high_watermark()) return;
  const Offset after = log_->set_high_watermark(target);
  DOHLE_INVARIANT(after == target);
  if (is_leader()) {
    DOHLE_INVARIANT(after <= (log_->config().flush_before_ack() ? log_->flushed_end() : log_->log_end()));
    DOHLE_INVARIANT(!in_sync_.has_followers() || has_enough_in_sync());
  }
  waiters_.reached(after);
  wake(watches_);
  for (Watch* at = end_watches_.first; at != nullptr;) {
    Watch& watch = *std::exchange(at, at->after_);
    if (!watch.hears_high_watermark_) continue;
    watch.leave();
    watch.wake();
  }
}

void Partition::keep_flushing() {
  if (!failed_ && is_leader() && log_->acknowledged_end() < log_->log_end()) log_->flush_soon();
}

void Partition::on_commit(const Result<>& done) {
  if (failed_) return;
  // Its files were removed. The log's next check of its files restores them, and commits again.
  if (!done && done.error().code == Errc::kNotFound) return;
  if (!done) {
    DOHLE_MARK("replication.commit_failed");
    log::error("replication", "{}-{}: {}", topic_, id_.partition, done.error().message);
    return fail_storage(done.error());
  }
  keep_flushing();
  advance_high_watermark();
  tell_log_start();  // retention ends with a commit
}

void Partition::tell_log_start() {
  if (log_->log_start() != watched_start_) wake_all();
}

void Partition::end_waits(const Error& reason) {
  waiters_.fail_all(reason);
  if (deletions_ != nullptr) deletions_->fail_all(reason);
  wake_all();
}

void Partition::watch(Offset seen, Watch& watch) {
  if (role_ == Role::kNone || failed_ || high_watermark() > seen) return watch.wake();
  watch.hears_high_watermark_ = false;
  place(watches_, watch);
}

void Partition::watch_end(Offset seen_end, Offset seen_high_watermark, Watch& watch) {
  const bool hears = seen_high_watermark != kNoOffset;
  const bool has_news = log_->log_end() > seen_end || (hears && high_watermark() > seen_high_watermark);
  if (!is_leader() || failed_ || has_news) return watch.wake();
  watch.hears_high_watermark_ = hears;
  place(end_watches_, watch);
}

void Partition::place(WatchList& list, Watch& watch) {
  DOHLE_CHECK(watch.in_ == nullptr);
  if (watches_.first == nullptr && end_watches_.first == nullptr) watched_start_ = log_->log_start();
  watch.in_ = &list;
  watch.after_ = std::exchange(list.first, &watch);
  if (watch.after_ != nullptr) watch.after_->before_ = &watch;
}

void Partition::Watch::leave() {
  if (in_ == nullptr) return;
  (before_ != nullptr ? before_->after_ : in_->first) = after_;
  if (after_ != nullptr) after_->before_ = before_;
  in_ = nullptr;
  before_ = nullptr;
  after_ = nullptr;
}

void Partition::wake(WatchList& list) {
  while (list.first != nullptr) {
    Watch& watch = *list.first;
    watch.leave();
    watch.wake();
  }
}

void Partition::wake_all() {
  wake(watches_);
  wake(end_watches_);
}

}  // namespace dohle::replication
