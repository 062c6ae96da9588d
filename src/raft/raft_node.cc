#include "raft_node.h"

#include <limits>

#include <base/check.h>
#include <base/log.h>
#include <fmt/format.h>
#include <raft/restore.h>
#include <records/batch.h>

#include "core/control_records.h"

namespace dohle::raft {

namespace {

constexpr runtime::Duration kCleanInterval = std::chrono::minutes(1);
constexpr runtime::Duration kSpaceLookup = std::chrono::seconds(1);
constexpr std::uint32_t kRecoveryReadBytes = 1U << 20U;

CoreConfig core_config(const RaftConfig& config, const Uuid& directory) {
  CoreConfig out{.node_id = config.node_id,
                 .directory = directory,
                 .endpoints = config.endpoints,
                 .election_timeout_ms = config.election_timeout_ms,
                 .fetch_timeout_ms = config.fetch_timeout_ms,
                 .request_timeout_ms = config.request_timeout_ms,
                 .retry_backoff_ms = config.retry_backoff_ms,
                 .auto_join = config.auto_join && config.can_vote,
                 .first_election_wait_ms = config.first_election_wait_ms};
  for (std::size_t i = 0; i < config.bootstrap_servers.size(); ++i)
    out.bootstrap.push_back(-2 - static_cast<NodeId>(i));
  if (config.bootstrap_servers.empty() && config.static_voters) out.bootstrap = config.static_voters->ids();
  return out;
}

}  // namespace

runtime::Task<Result<std::unique_ptr<RaftNode>>> RaftNode::open(RaftConfig config, Surroundings around) {
  DOHLE_CO_ASSIGN(auto log, RaftLog::open(config, around));
  auto node = std::make_unique<RaftNodeImpl>(std::move(config), around, std::move(log));
  DOHLE_CO_TRY(co_await node->recover());
  co_return node;
}

RaftNodeImpl::RaftNodeImpl(RaftConfig config, Surroundings around, std::unique_ptr<RaftLog> log)
    : config_(std::move(config)),
      around_(around),
      log_(std::move(log)),
      state_file_(around_.shard.files(), log_->disk(), log_->directory()),
      core_(core_config(config_, around_.directory.id()), *log_, around_.shard.random(),
            VoterHistory(config_.static_voters.value_or(VoterSet()))),
      trouble_(config_.node_id, config_.cluster_id) {}

RaftNodeImpl::~RaftNodeImpl() {
  if (timer_ != runtime::kNoTimer) around_.shard.executor().cancel_timer(timer_);
  if (space_timer_ != runtime::kNoTimer) around_.shard.executor().cancel_timer(space_timer_);
}

// ---- start

Result<> RaftNodeImpl::load_history_from_snapshot() {
  const auto latest = log_->latest_snapshot();
  if (!latest) return {};
  DOHLE_ASSIGN(const auto snapshot, log_->open_snapshot(*latest));
  core_.history().clear();
  if (snapshot->kraft_version() > 0) {
    core_.history().set_kraft_version(latest->offset.prev(), snapshot->kraft_version());
  }
  if (snapshot->voters()) core_.history().set_voters(latest->offset.prev(), *snapshot->voters());
  return {};
}

Result<> RaftNodeImpl::note_control_batches(Bytes batches, Offset end) {
  records::BatchCursor cursor(batches);
  for (;;) {
    DOHLE_ASSIGN(const auto batch, cursor.next());
    if (!batch || batch->last_offset() >= end) return {};
    if (!batch->is_control()) continue;
    DOHLE_ASSIGN(std::vector<ControlContent> contents, read_control_batch(*batch));
    for (ControlContent& content : contents) {
      if (content.kraft_version) core_.history().set_kraft_version(content.offset, *content.kraft_version);
      if (content.voters) core_.history().set_voters(content.offset, std::move(*content.voters));
      if (!content.counted.empty()) counted_voters_ = std::move(content.counted);
    }
  }
}

runtime::Task<Result<>> RaftNodeImpl::recover() {
  DOHLE_CO_TRY(load_history_from_snapshot());
  const auto latest = log_->latest_snapshot();
  Offset next = latest ? std::max(latest->offset, log_->start()) : log_->start();
  while (next < log_->end().offset) {
    DOHLE_CO_ASSIGN(const auto bytes, co_await log_->read_bytes(next, Offset(storage::kMaxLong), kRecoveryReadBytes));
    DOHLE_CO_TRY(note_control_batches(bytes.bytes()));
    records::BatchCursor cursor(bytes.bytes());
    const Offset before = next;
    for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) next = (*batch)->next_offset();
    if (next <= before)
      co_return fail(Errc::kCorrupt, fmt::format("{} cannot be read at offset {}", log_->directory(), before.value()));
  }
  const VoterSet& known = core_.history().voters();
  const Voter* self = known.find(config_.node_id);
  if (self != nullptr && known.size() == 1 && !known.is_voter(core_.self())) {
    co_return fail(
        Errc::kInvalidConfig,
        fmt::format("the only voter of this cluster is node {}, but directory.id in {}/meta.properties is {}: "
                    "restore the meta.properties this directory was formatted with",
                    self->key.to_string(), around_.directory.path(), around_.directory.id().to_string()));
  }
  load_joined();
  DOHLE_CO_ASSIGN(auto saved, state_file_.read());
  if (saved && saved->voted) statistics_.vote = saved->voted->id;
  co_await load_catch_up(saved.has_value());
  if (around_.shard.files().exists(runtime::join_path(log_->directory(), kRestoreFile))) {
    log::warn("raft", "the metadata log was restored, so the first election waits for all voters");
    core_.require_all_votes();
  }
  core_.initialize(std::move(saved), now());
  co_return Result<>();
}

void RaftNodeImpl::start() {
  if (around_.outbound != nullptr) statistics_.traffic = around_.outbound->traffic();
  measure_latencies();
  log::info("raft", "node {} takes part as {} in epoch {}: {} voters, kraft.version {}, log from {} to {}",
            core_.self().to_string(), core_.is_voter() ? "voter" : "observer", core_.epoch().value(), voters().size(),
            kraft_version(), log_start().value(), log_end().value());
  runtime::spawn(settle_detached());
  runtime::spawn(clean_loop());
  if (core_.is_catching_up()) runtime::spawn(watch_catch_up());
}

runtime::Task<void> RaftNodeImpl::shutdown() {
  flush_appends();
  if (!failed_ && is_leader()) {
    const Offset end = log_->end().offset;
    if (auto done = co_await log_->commit(end); done) core_.on_flushed(now());
    co_await settle();
  }
  stopping_ = true;
  core_.begin_shutdown();
  co_await settle();
  stop_.stop();
  wake_fetches();
  if (space_timer_ != runtime::kNoTimer) {
    around_.shard.executor().cancel_timer(std::exchange(space_timer_, runtime::kNoTimer));
  }
  co_await gate_.wait_empty();
  if (timer_ != runtime::kNoTimer) around_.shard.executor().cancel_timer(std::exchange(timer_, runtime::kNoTimer));
  if (auto closed = co_await log_->close(); !closed)
    log::warn("raft", "closing the metadata log: {}", closed.error().message);
}

void RaftNodeImpl::fail_stop(Error error) {
  if (failed_) return;
  log::error("raft", "the metadata log failed, this node can no longer take part: {}", error.message);
  failed_ = error;
  log_->disk().report_failure(error);
  end_epoch_waiters();
  wake_fetches();
}

// ---- the epoch

runtime::Task<void> RaftNodeImpl::settle() {
  std::vector<Outgoing> outgoing;
  {
    const auto hold = co_await settling_.lock();
    if (failed_) co_return;
    note_joined();
    if (!co_await save_and_lead()) co_return;
    outgoing = core_.take_outgoing();
  }
  for (Outgoing& out : outgoing) send(std::move(out));
  publish();
}

runtime::Task<void> RaftNodeImpl::settle_detached() {
  const auto pass = gate_.enter();
  co_await settle();
}

// Until the core has nothing new to save. False when this node failed.
runtime::Task<bool> RaftNodeImpl::save_and_lead() {
  for (;;) {
    const TimeMs wake = core_.poll(now());
    if (has_catch_up_file_ && !core_.is_catching_up()) {
      co_await remove_catch_up_file();
      continue;
    }
    if (auto state = core_.take_unsaved()) {
      statistics_.vote = core_.is_leader() ? config_.node_id : state->voted ? state->voted->id : -1;
      log::info("raft", "epoch {}: {}, leader {}", state->epoch.value(), core_.role_name(), state->leader.value_or(-1));
      if (state->epoch.value() == INT32_MAX) log::error("raft", "The epoch is at its maximum; no election is possible");
      if (auto saved = co_await save_state(std::move(*state)); !saved) {
        fail_stop(saved.error());
        co_return false;
      }
      continue;
    }
    if (core_.is_leader() && led_ != core_.epoch()) {
      if (auto begun = begin_epoch(); !begun && can_leave_to_others(begun.error())) {
        resign_for_lack_of_space(begun.error());
      } else if (!begun) {
        fail_stop(begun.error());
        co_return false;
      }
      continue;
    }
    arm_timer(wake);
    co_return true;
  }
}

// A new leader's first batch: committing it commits everything before it.
Result<> RaftNodeImpl::begin_epoch() {
  if (unsaved_state_ || log_->has_unwritten() || bypasses_disk()) {
    return fail(Errc::kNoSpace, "earlier writes still wait for the disk");
  }
  const LeaderEpoch epoch = core_.epoch();
  const VoterHistory& history = core_.history();
  const std::vector<NodeId> ids = history.voters().ids();
  std::vector<ControlRecord> first = {leader_change_record(config_.node_id, ids, core_.leading()->granting)};
  if (history.kraft_version() >= 1) {
    const auto at = history.voters_offset();
    if (!at) return fail(Errc::kCorrupt, "kraft.version is 1, but neither log nor snapshot holds a voter set");
    // A voter set that stands only in the bootstrap snapshot, which is never replicated, or one with old endpoints.
    Voter self = core_.self_as_voter();
    if (history.voters().size() > 1 && has_new_address(self)) {
      self.endpoints = history.voters().find(config_.node_id)->endpoints;  // until the new address is verified
      runtime::spawn(update_own_address(epoch));
    }
    if (*at == kNoOffset || history.voters().needs_update(self)) {
      first.push_back(kraft_version_record(history.kraft_version()));
      first.push_back(voters_record(history.voters().with(self)));
    }
  }
  return write_control_batch(epoch, first);
}

// Appends at the end of the log, as the leader of `epoch`. The queue must hold nothing of that epoch.
Result<> RaftNodeImpl::write_control_batch(LeaderEpoch epoch, const std::vector<ControlRecord>& records) {
  const Slice batch = control_batch(log_->end().offset, epoch, wall_ms(), records);
  DOHLE_TRY(log_->append_as_leader(batch, epoch));
  DOHLE_TRY(note_control_batches(batch.bytes()));
  core_.on_voters_changed(now());
  led_ = epoch;
  epoch_with_waiters_ = epoch;
  queue_.begin(log_->end().offset);
  wake_fetches();
  start_commit();
  return {};
}

void RaftNodeImpl::arm_timer(TimeMs wake) {
  auto& executor = around_.shard.executor();
  if (timer_ != runtime::kNoTimer) executor.cancel_timer(std::exchange(timer_, runtime::kNoTimer));
  if (wake == std::numeric_limits<TimeMs>::max() || stopping_) return;
  const auto after = std::chrono::milliseconds(std::max<TimeMs>(wake - now(), 1));
  timer_ = executor.start_timer(after, [this] {
    timer_ = runtime::kNoTimer;
    runtime::spawn(settle_detached());
  });
}

void RaftNodeImpl::resign(LeaderEpoch epoch) {
  core_.resign(epoch);
  runtime::spawn(settle_detached());
}

LeaderAndEpoch RaftNodeImpl::leader_and_epoch() const {
  LeaderAndEpoch out = core_.leader_and_epoch();
  if (core_.is_leader() && !is_leader()) out.leader.reset();  // not before its first batch is written
  return out;
}

// ---- appends

Result<Offset> RaftNodeImpl::append(LeaderEpoch epoch, std::vector<std::vector<std::uint8_t>> records) {
  if (failed_) return fail(Errc::kStorage, failed_->message);
  if (!is_leader() || stopping_) return fail(Errc::kNotLeader, "this node does not lead the metadata quorum");
  if (epoch < led_)
    return fail(Errc::kFencedEpoch, fmt::format("epoch {} is over, {} runs", epoch.value(), led_.value()));
  DOHLE_CHECK(epoch == led_);
  DOHLE_ASSIGN(const Offset last, queue_.add(std::move(records)));
  if (!std::exchange(flush_posted_, true)) {
    around_.shard.executor().post([this, pass = gate_.enter()] { flush_appends(); });
  }
  return last;
}

// What came in during one loop turn becomes one batch and shares one sync.
void RaftNodeImpl::flush_appends() {
  flush_posted_ = false;
  if (failed_ || queue_.empty()) return;
  if (!is_leader()) {
    queue_.begin(Offset(0));
    return;
  }
  auto groups = queue_.take();
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const Slice batch = data_batch(groups[i].base, led_, wall_ms(), groups[i].records);
    const auto appended = log_->append_as_leader(batch, led_);
    if (appended) {
      statistics_.appended_records.record(static_cast<double>(groups[i].records.size()), now());
      append_times_.emplace(groups[i].base, around_.shard.clock().now());
      continue;
    }
    if (appended.error().code != Errc::kNoSpace) return fail_stop(appended.error());
    queue_.put_back(std::move(groups), i);
    if (can_leave_to_others(appended.error())) {
      resign_for_lack_of_space(appended.error());
      runtime::spawn(settle_detached());
    } else {
      wait_for_space(appended.error());
    }
    break;
  }
  wake_fetches();
  start_commit();
}

// Nothing was written and nobody has been told anything: it waits until there is space.
void RaftNodeImpl::wait_for_space(const Error& error) {
  if (!std::exchange(told_full_, true)) log::error("raft", "the metadata log waits for space: {}", error.message);
  flush_posted_ = true;
  if (space_timer_ != runtime::kNoTimer) return;
  space_timer_ = around_.shard.executor().start_timer(kSpaceLookup, [this] {
    space_timer_ = runtime::kNoTimer;
    flush_appends();
    if (flush_posted_ || !std::exchange(told_full_, false)) return;
    log::info("raft", "the metadata log has resumed");
  });
}

void RaftNodeImpl::start_commit() {
  if (!std::exchange(committing_, true)) runtime::spawn(commit_loop());
}

runtime::Task<void> RaftNodeImpl::commit_loop() {
  const auto pass = gate_.enter();
  while (!failed_ && log_->flushed() < log_->written_end()) {
    // A deposed leader may truncate and append meanwhile, so the same offsets can need another commit.
    if (auto done = co_await log_->commit(log_->written_end()); !done) {
      fail_stop(done.error());
      break;
    }
    core_.on_flushed(now());
    co_await settle();
  }
  committing_ = false;
}

runtime::Task<Result<>> RaftNodeImpl::wait_committed(LeaderEpoch epoch, Offset offset) {
  if (failed_) co_return fail(Errc::kStorage, failed_->message);
  if (!is_leader() || epoch != led_) co_return fail(Errc::kNotLeader, "the epoch is over");
  if (offset < core_.high_watermark().value_or(Offset(0))) co_return Result<>();
  runtime::Promise<Result<>> promise;
  auto future = promise.future();
  commit_waiters_.emplace(offset, std::move(promise));
  co_return co_await future;
}

// Tells everyone who waits what the core's state means for them.
void RaftNodeImpl::publish() {
  if (epoch_with_waiters_ != LeaderEpoch(-1) && !(is_leader() && epoch_with_waiters_ == led_)) end_epoch_waiters();
  if (const auto mark = core_.high_watermark(); mark && *mark > published_) {
    published_ = *mark;
    log_->set_high_watermark(*mark);
    while (!commit_waiters_.empty() && commit_waiters_.begin()->first < *mark) {
      commit_waiters_.begin()->second.try_set(Result<>());
      commit_waiters_.erase(commit_waiters_.begin());
    }
    wake_fetches();
  }
  measure_latencies();
  start_delivery();
  if (core_.is_done_leading()) {
    log::info("raft", "this node is no longer a voter and resigns epoch {}", core_.epoch().value());
    resign(core_.epoch());
  }
}

void RaftNodeImpl::measure_latencies() {
  for (auto at = append_times_.begin(); at != append_times_.end() && at->first < published_; at = append_times_.erase(at)) {
    const std::chrono::duration<double, std::milli> latency = around_.shard.clock().now() - at->second;
    statistics_.commit_latency_ms.record(latency.count(), now());
  }
  if (!leader_and_epoch().leader) {
    leaderless_since_ = leaderless_since_.value_or(now());
  } else if (const auto since = std::exchange(leaderless_since_, std::nullopt)) {
    statistics_.election_latency_ms.record(static_cast<double>(now() - *since), now());
  }
}

void RaftNodeImpl::end_epoch_waiters() {
  append_times_.clear();
  epoch_with_waiters_ = LeaderEpoch(-1);
  queue_.begin(Offset(0));
  for (auto& [offset, waiter] : std::exchange(commit_waiters_, {})) {
    waiter.try_set(failed_ ? Result<>(fail(Errc::kStorage, failed_->message))
                           : Result<>(fail(Errc::kNotLeader, "the epoch ended before the records were committed")));
  }
  wake_fetches();
}

// ---- snapshots

Result<std::unique_ptr<SnapshotWriter>> RaftNodeImpl::create_snapshot(SnapshotId id,
                                                                      std::int64_t last_contained_log_timestamp_ms) {
  const VoterHistory& history = core_.history();
  SnapshotOptions options{.last_contained_log_timestamp_ms = last_contained_log_timestamp_ms,
                          .now_ms = wall_ms(),
                          .kraft_version = history.kraft_version_at(id.offset.prev()),
                          .max_batch_bytes = kMaxBatchBytes};
  if (options.kraft_version >= 1) options.voters = history.voters_at(id.offset.prev());
  return log_->create_snapshot(id, std::move(options));
}

runtime::Task<Result<>> RaftNodeImpl::finish_snapshot(std::unique_ptr<SnapshotWriter> snapshot) {
  const auto pass = gate_.enter();
  const SnapshotId id = snapshot->id();
  DOHLE_CO_TRY(co_await log_->finish_snapshot(std::move(snapshot)));
  core_.history().truncate_old(log_->start());
  log::debug("raft", "snapshot {} is in place", snapshot_name(id));
  co_return log_->clean();
}

runtime::Task<void> RaftNodeImpl::clean_loop() {
  const auto pass = gate_.enter();
  while (co_await runtime::sleep_for(kCleanInterval, &stop_)) {
    if (auto cleaned = log_->clean(); !cleaned)
      log::warn("raft", "cleaning the metadata log: {}", cleaned.error().message);
    log_->delete_due_files();
  }
}

}  // namespace dohle::raft
