#include "share/share_partition.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include <base/backoff.h>
#include <base/collections.h>
#include <base/log.h>
#include <base/mark.h>
#include <protocol/error_map.h>

#include "fetch/partition_reader.h"
#include "share/log_batches.h"
#include "share/shard_shares.h"
#include "share/share_state_client.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr std::chrono::milliseconds kStateBackoff{200};
constexpr std::chrono::milliseconds kFirstDeadLetterBackoff{50};
constexpr std::chrono::milliseconds kMaxDeadLetterBackoff{2000};
constexpr std::chrono::seconds kConfirmationLifetime{5};
constexpr std::chrono::seconds kMaxResetWait{30};
constexpr std::size_t kMaxDeadLettersPerWrite = 1000;
constexpr std::uint64_t kMinShareReadBytes = 64U << 10U;
constexpr int kMaxReadsPerFetch = 32;  // over aborted or missing records; then others get their turn

// Maps an error of the share coordinator to the error that clients get.
ErrorCode client_error_of(ErrorCode from_coordinator) {
  switch (from_coordinator) {
    case ErrorCode::kNone:
    case ErrorCode::kGroupIdNotFound:
    case ErrorCode::kUnknownTopicOrPartition:
      return from_coordinator;
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kCoordinatorLoadInProgress:
      return ErrorCode::kCoordinatorNotAvailable;
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kFencedStateEpoch:
      return ErrorCode::kNotLeaderOrFollower;
    default:
      return ErrorCode::kUnknownServerError;
  }
}

// The stored state is no longer the one that was loaded. INVALID_REQUEST means that it was deleted.
bool is_stale_state(ErrorCode from_coordinator) {
  return from_coordinator == ErrorCode::kFencedLeaderEpoch || from_coordinator == ErrorCode::kFencedStateEpoch ||
         from_coordinator == ErrorCode::kGroupIdNotFound || from_coordinator == ErrorCode::kUnknownTopicOrPartition ||
         from_coordinator == ErrorCode::kInvalidRequest;
}

Task<AcknowledgeResult> result_of_write(runtime::Future<ErrorCode> written) {
  const ErrorCode error = co_await written;
  co_return AcknowledgeResult{error, protocol::message(error)};
}

}  // namespace

void ShareWaiter::leave() {
  for (const auto& partition : std::exchange(partitions, {})) partition->remove_waiter(this);
}

SharePartition::SharePartition(BrokerShard& here, ShardShares& owner, std::string group, PartitionRef partition)
    : here_(here),
      owner_(owner),
      group_(std::move(group)),
      partition_(std::move(partition)),
      loaded_epoch_(partition_->leader_epoch()),
      last_epoch_(loaded_epoch_),
      records_({}) {}

runtime::MonotonicTime SharePartition::now() const { return here_.shard().clock().now(); }

void SharePartition::refresh_settings() {
  const metadata::MetadataImage& image = *here_.image();
  if (std::exchange(settings_version_, image.last_offset()) == image.last_offset()) return;
  settings_ = share_settings(here_.broker().config().from_file(), image, group_);
  records_.set_limits(settings_.limits);
}

replication::Isolation SharePartition::isolation() const {
  return settings_.read_committed ? replication::Isolation::kReadCommitted : replication::Isolation::kReadUncommitted;
}

// ---- Loading and unloading ----

void SharePartition::load() { runtime::spawn(run_load(shared_from_this())); }

Task<void> SharePartition::run_load(std::shared_ptr<SharePartition> /*self*/) {
  const auto pass = owner_.enter();
  confirmed_at_ = now();
  // Java's consumer throws COORDINATOR_NOT_AVAILABLE to the application, so fetches wait for the coordinator instead.
  do {
    load_error_ = co_await read_state();
  } while (load_error_ == ErrorCode::kCoordinatorNotAvailable && !is_retired_ &&
           co_await runtime::sleep_for(kStateBackoff, &fenced_));
  if (phase_ == Phase::kFenced) co_return;
  phase_ = load_error_ == ErrorCode::kNone ? Phase::kActive : Phase::kLoadFailed;
  start_required_write();
  arm_lock_timer();
  start_dead_letters();
  wake_next_waiter();
  unload_if_retired();
}

Task<ErrorCode> SharePartition::read_state() {
  protocol::ReadShareGroupStateRequest request;
  request.group_id = Text::view(group_);
  auto& topic = request.topics.emplace_back();
  topic.topic_id = partition_->id().topic.uuid;
  topic.partitions.push_back({.partition = partition_->id().partition, .leader_epoch = loaded_epoch_.value()});
  const auto response = co_await owner_.state().read(std::move(request));
  const auto& state = response.results.front().partitions.front();
  if (state.error_code != 0) co_return client_error_of(protocol::error_code_from(state.error_code));
  if (phase_ == Phase::kFenced) co_return ErrorCode::kNotLeaderOrFollower;
  refresh_settings();
  state_epoch_ = state.state_epoch;
  std::int64_t start = state.start_offset;
  if (start == kNoOffset.value()) {
    const auto reset = co_await reset_offset();
    if (!reset && (reset.error().code == Errc::kNotFound || reset.error().code == Errc::kTimedOut)) {
      co_return ErrorCode::kOffsetNotAvailable;
    }
    if (!reset) co_return protocol::error_code_of(reset.error(), protocol::ErrorFamily::kPartition);
    start = reset->value();
    // The next load would choose a later offset, and skip the records in between.
    if (settings_.offset_reset.kind != ShareOffsetReset::Kind::kEarliest) required_write_ = 1;
  }
  const auto stored = to_vector(state.state_batches, [](const auto& batch) {
    return StoredRange{batch.first_offset, batch.last_offset, static_cast<DeliveryState>(batch.delivery_state),
                       batch.delivery_count};
  });
  // AlterShareGroupOffsets accepts any offset. One below the log start offset means the first record.
  const auto restored = records_.restore(std::max<std::int64_t>(start, 0), stored, now());
  if (restored) co_return ErrorCode::kNone;
  log::error("broker", "Cannot load the state of share group {} for {}-{}: {}", group_, partition_->topic(),
             partition_->id().partition, restored.error().message);
  co_return ErrorCode::kUnknownServerError;
}

Task<Result<Offset>> SharePartition::reset_offset() {
  const ShareOffsetReset reset = settings_.offset_reset;
  if (reset.kind == ShareOffsetReset::Kind::kEarliest) co_return partition_->log().log_start();
  // The high watermark of a new leader may lag behind what was acknowledged to producers.
  if (partition_->is_catching_up()) {
    DOHLE_CO_TRY(co_await partition_->wait_high_watermark(partition_->in_sync().epoch_start(), kMaxResetWait));
  }
  if (const auto end = phase_ == Phase::kFenced ? std::nullopt : partition_->unflushed_acknowledged_end()) {
    DOHLE_CO_TRY(co_await partition_->wait_visible(*end, kMaxResetWait));
  }
  if (phase_ == Phase::kFenced) co_return fail(Errc::kNotLeader);
  if (reset.kind == ShareOffsetReset::Kind::kLatest) co_return partition_->high_watermark();
  const std::int64_t timestamp = std::max<std::int64_t>(here_.shard().clock().wall_ms() - reset.duration_ms, 0);
  DOHLE_CO_ASSIGN(const auto found,
                  co_await partition_->offset_for_timestamp(timestamp, replication::Isolation::kReadUncommitted));
  if (!found) co_return fail(Errc::kNotFound);
  co_return found->offset;
}

void SharePartition::on_new_epoch() {
  // With an epoch in between, another broker may have led and changed the state.
  const LeaderEpoch before = std::exchange(last_epoch_, partition_->leader_epoch());
  if (last_epoch_.value() - before.value() > 1) fence();
}

void SharePartition::retire() {
  is_retired_ = true;
  unload_if_retired();
}

// The group's offsets may have been reset meanwhile, in which case the share coordinator fences the next write. It
// does not fence for a group that was deleted and re-created, so a partition that was retired for long is loaded again.
void SharePartition::resume() {
  is_retired_ = false;
  if (has_dead_letter_write_failed_ && !is_writing_) return fence();
  required_write_ = writes_begun_ + 1;
  start_required_write();
}

void SharePartition::unload_if_retired() {
  if (!is_retired_ || phase_ == Phase::kLoading || is_writing_ || !waiters_.empty()) return;
  if (!is_writing_dead_letters_ && !records_.has_locks()) fence();
}

void SharePartition::fence() {
  if (std::exchange(phase_, Phase::kFenced) == Phase::kFenced) return;
  const auto self = shared_from_this();
  Watch::leave();
  here_.shard().executor().cancel_timer(std::exchange(lock_timer_, runtime::kNoTimer));
  fenced_.stop();
  for (auto& waiting : std::exchange(next_write_, {})) waiting.set(ErrorCode::kNotLeaderOrFollower);
  for (ShareWaiter* waiter : waiters_) waiter->wake();
  owner_.forget(*this);
}

// ---- Fetching ----

Task<ShareRead> SharePartition::fetch(std::string_view member, ShareReadRequest request, ShareWaiter* waiter) {
  const auto self = shared_from_this();
  if (phase_ == Phase::kLoadFailed) {
    fence();  // the next fetch loads again
    co_return ShareRead{.error = load_error_, .is_load_error = true};
  }
  if (is_retired_) resume();
  if (woken_ == waiter) woken_ = nullptr;
  refresh_settings();
  ShareRead out;
  const bool can_acquire = phase_ == Phase::kActive && records_.next_fetch_offset();
  if (const auto from = readable_offset(); from && request.only_counts_bytes) {
    const std::int64_t at = std::max(*from, partition_->log().log_start().value());
    const ReadOutcome read = co_await read_log(at, request.max_bytes, true);
    out = {.error = read.error, .bytes = read.available};
  } else if (from && needs_confirmation()) {
    DOHLE_MARK("share.confirmed_before_delivery");
    start_writing();
  } else if (from) {
    out = co_await read_and_acquire(member, request);
  }
  out.was_read = can_acquire;
  if (waiter != nullptr && out.acquired.empty() && std::ranges::find(waiters_, waiter) == waiters_.end()) {
    waiters_.push_back(waiter);
    waiter->partitions.push_back(self);
    if (phase_ == Phase::kFenced) waiter->wake();
  }
  request.only_counts_bytes ? watch_log() : wake_next_waiter();
  co_return out;
}

std::optional<std::int64_t> SharePartition::readable_offset() const {
  if (phase_ != Phase::kActive) return std::nullopt;
  const auto from = records_.next_fetch_offset();
  const Offset end = partition_->fetchable_end(isolation());
  if (!from || *from >= end.value() || (*from == empty_from_ && end == empty_up_to_)) return std::nullopt;
  return from;
}

// A broker that has lost the controller may have been replaced as leader. The share coordinator would fence it.
bool SharePartition::needs_confirmation() const {
  if (is_write_required()) return true;
  const auto time = now();
  return time - confirmed_at_ > kConfirmationLifetime && here_.broker().session().may_be_over(time);
}

Task<ReadOutcome> SharePartition::read_log(std::int64_t from, std::uint32_t max_bytes, bool min_one_batch) {
  const ReadItem item{.id = partition_->id(),
                      .read = {.from = Offset(from), .max_bytes = max_bytes, .isolation = isolation()}};
  auto outcomes = co_await read_partitions(here_, {&item, 1}, {.bytes = max_bytes, .hard = !min_one_batch});
  co_return std::move(outcomes.front());
}

// Clients allow 50 MB and want a few hundred records: a read of that size would cost more than all the rest.
std::uint32_t SharePartition::estimate_bytes(std::int64_t offsets, std::uint32_t max_bytes) const {
  const auto count = static_cast<std::uint64_t>(std::clamp<std::int64_t>(offsets, 1, max_bytes));
  return static_cast<std::uint32_t>(
      std::min<std::uint64_t>(max_bytes, (count * bytes_per_offset_ * 5 / 4) + kMinShareReadBytes));
}

Task<ShareRead> SharePartition::read_and_acquire(std::string_view member, ShareReadRequest request) {
  std::uint64_t min_read_bytes = 0;
  for (int reads = 0; reads < kMaxReadsPerFetch; ++reads) {
    auto from = readable_offset();
    if (from && *from < partition_->log().log_start().value()) {
      DOHLE_MARK("share.log_start_passed");
      records_.advance_start(partition_->log().log_start().value());
      from = readable_offset();
    }
    if (!from) break;
    const std::int64_t wanted = records_.last_wanted(request.limits.max_records);
    const auto max_bytes = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
        min_read_bytes, estimate_bytes(wanted - *from + 1, request.max_bytes), request.max_bytes));
    const Offset end = partition_->fetchable_end(isolation());
    const ReadOutcome read = co_await read_log(*from, max_bytes, request.min_one_batch);
    if (phase_ != Phase::kActive) break;
    if (read.error == ErrorCode::kOffsetOutOfRange) continue;  // the log start has moved during the read
    if (read.error != ErrorCode::kNone) co_return ShareRead{.error = read.error};
    const bool could_read_more = max_bytes < request.max_bytes && read.available >= max_bytes;
    min_read_bytes = std::uint64_t{max_bytes} * 8;
    if (read.bytes == 0) {
      if (could_read_more) continue;
      if (read.available == 0) std::tie(empty_from_, empty_up_to_) = std::pair(*from, end);
      break;
    }
    const auto batches = scan_log_batches(read.records, *from, wanted, read.log_end.value(), read.aborted);
    if (!batches) {
      partition_->log().suspect_damage({Offset(*from), Offset(*from + 1)});
      co_return ShareRead{.error = protocol::error_code_of(batches.error(), protocol::ErrorFamily::kPartition)};
    }
    const auto offsets = static_cast<std::uint64_t>(batches->back().last - batches->front().first) + 1;
    bytes_per_offset_ = (batches->back().end_position / std::max<std::uint64_t>(offsets, 1)) + 1;
    if (batches->front().first > *from) {
      records_.archive_missing(*from, batches->front().first - 1);
    } else if (batches->back().last < std::min(wanted, end.value() - 1) && could_read_more) {
      continue;
    } else if (auto acquired = records_.acquire(member, request.limits, *batches, now()); !acquired.empty()) {
      arm_lock_timer();
      auto fragments = acquired_fragments(read.records, *batches, acquired);
      const std::uint64_t bytes = runtime::size_of(fragments);
      const std::int32_t deliveries = std::ranges::max(acquired, {}, &AcquiredRange::delivery_count).delivery_count;
      if (deliveries > settings_.limits.delivery_count) owner_.report_stuck_record(*this, acquired.back());
      co_return ShareRead{.is_throttled = deliveries > records_.throttling_threshold(),
                          .acquired = std::move(acquired),
                          .records = std::move(fragments),
                          .bytes = bytes};
    } else if (request.limits.follows_others && readable_offset() == from) {
      break;  // throttled records wait for a fetch that starts at this partition
    }
    min_read_bytes = 0;
  }
  co_return ShareRead{};
}

// ---- State transitions ----

runtime::ValueTask<AcknowledgeResult> SharePartition::acknowledge(std::string_view member,
                                                                  std::span<const AcknowledgedRange> ranges) {
  refresh_settings();
  const AcknowledgeResult result = records_.acknowledge(member, ranges, now());
  if (result.error != ErrorCode::kNone) return result;
  owner_.count_acknowledged(ranges);
  if (!result.needs_write) {
    arm_lock_timer();  // the lock duration may have been shortened
    return result;
  }
  auto written = next_write_.emplace_back().future();
  start_writing();
  return result_of_write(std::move(written));
}

void SharePartition::release(std::string_view member) {
  refresh_settings();
  records_.release(member);
  if (records_.has_pending()) start_writing();
}

void SharePartition::arm_lock_timer() {
  const auto at = records_.next_expiry();
  if (!at || (lock_timer_ != runtime::kNoTimer && lock_timer_at_ <= *at)) return;
  runtime::Executor& executor = here_.shard().executor();
  executor.cancel_timer(lock_timer_);
  lock_timer_at_ = *at;
  lock_timer_ = executor.start_timer(std::max(*at - now(), runtime::Duration(0)), [self = shared_from_this()] {
    self->lock_timer_ = runtime::kNoTimer;
    self->refresh_settings();
    const std::int64_t expired = self->records_.expire_locks(self->now());
    self->owner_.counts().expired_locks += static_cast<std::uint64_t>(expired);
    self->arm_lock_timer();
    if (expired > 0) self->start_writing();
    self->wake_next_waiter();  // a backoff may have ended
  });
}

void SharePartition::start_writing() {
  if (!std::exchange(is_writing_, true)) runtime::spawn(run_writes(shared_from_this()));
}

void SharePartition::start_required_write() {
  if (phase_ == Phase::kActive && is_write_required()) start_writing();
}

// One write at a time; transitions that begin meanwhile share the next one.
Task<void> SharePartition::run_writes(std::shared_ptr<SharePartition> /*self*/) {
  const auto pass = owner_.enter();
  do {
    auto acknowledgements = std::exchange(next_write_, {});
    const std::uint64_t number = ++writes_begun_;
    const auto begun_at = now();
    const ErrorCode error = co_await write_state(records_.begin_write());
    for (auto& waiting : acknowledgements) waiting.set(client_error_of(error));
    if (is_stale_state(error) || (error != ErrorCode::kNone && is_retired_)) fence();
    if (phase_ == Phase::kFenced) co_return;
    records_.end_write(error == ErrorCode::kNone, now());
    arm_lock_timer();
    if (error == ErrorCode::kNone) {
      last_stored_write_ = number;
      confirmed_at_ = begun_at;
      start_dead_letters();
      wake_next_waiter();
    } else {
      DOHLE_MARK("share.state_write_failed");
      co_await runtime::sleep_for(kStateBackoff, &fenced_);
    }
  } while (phase_ != Phase::kFenced && (!next_write_.empty() || records_.has_pending() || is_write_required()));
  is_writing_ = false;
  wake_next_waiter();
  unload_if_retired();
}

Task<ErrorCode> SharePartition::write_state(DeliveryUpdate update) {
  protocol::WriteShareGroupStateRequest request;
  request.group_id = Text::view(group_);
  auto& topic = request.topics.emplace_back();
  topic.topic_id = partition_->id().topic.uuid;
  auto& state = topic.partitions.emplace_back();
  state.partition = partition_->id().partition;
  state.state_epoch = state_epoch_;
  state.leader_epoch = loaded_epoch_.value();
  state.start_offset = update.start_offset;
  state.delivery_complete_count = update.delivery_complete_count;
  for (const StoredRange& range : update.ranges) {
    state.state_batches.push_back({.first_offset = range.first,
                                   .last_offset = range.last,
                                   .delivery_state = std::to_underlying(range.state),
                                   .delivery_count = range.delivery_count});
  }
  const auto response = co_await owner_.state().write(std::move(request));
  co_return protocol::error_code_from(response.results.front().partitions.front().error_code);
}

void SharePartition::start_dead_letters() {
  if (phase_ != Phase::kActive || is_writing_dead_letters_ || records_.dead_letters(1).empty()) return;
  is_writing_dead_letters_ = true;
  runtime::spawn(run_dead_letters(shared_from_this()));
}

// The state ARCHIVING is stored first, so the next leader continues where this one stops.
Task<void> SharePartition::run_dead_letters(std::shared_ptr<SharePartition> /*self*/) {
  const auto pass = owner_.enter();
  std::int64_t retries = 0;
  while (phase_ == Phase::kActive) {
    const std::vector<DeadLetter> letters = records_.dead_letters(kMaxDeadLettersPerWrite);
    if (letters.empty()) break;
    refresh_settings();
    const std::size_t done =
        co_await owner_.dead_letters().write({.group = group_,
                                              .source = partition_->id(),
                                              .source_topic = partition_->topic(),
                                              .topic = settings_.dead_letter_topic,
                                              .copies_record = settings_.dead_letter_copies_record},
                                             letters);
    if (phase_ != Phase::kActive) break;
    has_dead_letter_write_failed_ = done == 0;
    if (has_dead_letter_write_failed_) {
      const auto backoff = exponential_backoff(kFirstDeadLetterBackoff, kMaxDeadLetterBackoff, retries++);
      co_await runtime::sleep_for(backoff, &fenced_);
      continue;
    }
    retries = 0;
    records_.archive_dead_letters(std::span(letters).first(done));
    start_writing();
  }
  is_writing_dead_letters_ = false;
  unload_if_retired();
}

// ---- Waiting fetches ----

void SharePartition::remove_waiter(ShareWaiter* waiter) {
  std::erase(waiters_, waiter);
  if (woken_ == waiter) {
    woken_ = nullptr;
    wake_next_waiter();
  }
  unload_if_retired();
}

void SharePartition::wake_next_waiter() {
  if (waiters_.empty() || phase_ == Phase::kFenced) return;
  watch_log();
  if (phase_ != Phase::kLoadFailed && (!readable_offset() || (is_writing_ && needs_confirmation()))) return;
  for (ShareWaiter* waiter : waiters_) {
    if (!waiter->counts_bytes && woken_ != nullptr) continue;
    if (!waiter->counts_bytes) woken_ = waiter;
    waiter->wake();
  }
}

void SharePartition::watch_log() {
  if (phase_ != Phase::kActive || waiters_.empty() || std::exchange(is_watching_, true)) return;
  partition_->watch(partition_->high_watermark(), *this);
}

void SharePartition::wake() { runtime::spawn(on_log_changed(shared_from_this())); }

Task<void> SharePartition::on_log_changed(std::shared_ptr<SharePartition> /*self*/) {
  const auto pass = owner_.enter();
  co_await runtime::yield();  // the partition is still walking its list of watches
  is_watching_ = false;
  if (!partition_->is_leader() || partition_->has_failed()) fence();
  wake_next_waiter();
}

}  // namespace dohle::broker
