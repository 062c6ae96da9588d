#include "remote/remote_reader.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/mark.h>
#include <fmt/format.h>
#include <storage/tiered_log.h>

namespace dohle::broker {

using runtime::Task;

namespace {

constexpr std::uint64_t kMaxRemoteReadBytes = 8U << 20U;
constexpr std::uint64_t kIndexSlackBytes = 64U << 10U;  // between an index entry and the wanted batch
constexpr std::chrono::seconds kUnclaimedReadLifetime{5};
constexpr std::chrono::milliseconds kFullQueuePause{50};

struct BatchSummary {
  Offset end{0};
  bool has_transactions = false;
};

BatchSummary summarize_batches(Bytes batches) {
  BatchSummary out;
  records::BatchCursor cursor(batches);
  while (const auto batch = cursor.next().value_or(std::nullopt)) {
    out.end = batch->next_offset();
    out.has_transactions = out.has_transactions || batch->is_transactional();
  }
  return out;
}

}  // namespace

// kNotFound for an offset that no segment holds: it is never skipped.
Result<RemoteReader::Located> RemoteReader::locate(Attempt& attempt, Offset offset) const {
  replication::Partition& partition = *attempt.partition;
  const tiering::RemoteLog remote = context_.remote_log(partition);
  auto range = remote.find(offset);
  if (range && attempt.failed.contains(range->segment->id)) {
    const auto is_untried = [&](const tiering::RemoteSegment& each) { return !attempt.failed.contains(each.id); };
    if (const auto other = remote.only(is_untried).find(offset)) range = other;
  }
  if (!range) return fail(Errc::kNotFound, fmt::format("no remote segment holds offset {}", offset.value()));
  attempt.segment = range->segment->id;
  return Located{{partition.id(), partition.topic(), *range->segment}, offset, range->end};
}

// Empty only when the walker is done.
Task<Result<Slice>> RemoteReader::next_batches(const Located& at, SegmentDownloads::Indexes indexes,
                                               tiering::BatchWalker& walker, std::uint64_t bytes, bool reads_ahead) {
  while (!walker.is_done()) {
    DOHLE_CO_ASSIGN(Slice batches, co_await downloads_.read(at.ref, indexes, walker, bytes, reads_ahead));
    if (!batches.empty()) co_return batches;
  }
  co_return Slice();
}

Task<Result<RemoteReader::Records>> RemoteReader::read_records(Attempt& attempt, replication::ReadRequest request) {
  replication::Partition& partition = *attempt.partition;
  const std::uint64_t bytes = std::min<std::uint64_t>(request.max_bytes, kMaxRemoteReadBytes) + kIndexSlackBytes;
  // A topic that was compacted earlier has gaps, which may be whole segments.
  for (Offset from = request.from;;) {
    DOHLE_CO_TRY(context_.check_open(partition));
    if (request.from < partition.log().log_start()) co_return fail(Errc::kOffsetOutOfRange);
    if (from >= partition.log().local_log_start()) co_return Records{.continues_locally_at = from};
    const Offset upper_bound = partition.fetchable_end(request.isolation);
    if (from >= upper_bound) co_return Records{};
    DOHLE_CO_ASSIGN(const Located at, locate(attempt, from));
    downloads_.add_reader(at.ref.segment.id);
    DOHLE_CO_ASSIGN(const auto indexes, co_await downloads_.indexes(at.ref));
    tiering::BatchWalker walker(at.ref.segment, *indexes, from, std::min(at.end, upper_bound));
    Records records;
    DOHLE_CO_ASSIGN(records.batches, co_await next_batches(at, indexes, walker, bytes, true));
    if (request.isolation == replication::Isolation::kReadCommitted) {
      DOHLE_CO_TRY(co_await add_aborted(attempt, from, records));
    }
    if (!records.batches.empty()) co_return records;
    from = std::min(at.end, upper_bound);
  }
}

// An aborted transaction is indexed in the segment of its marker, which may be any later one, remote or local.
Task<Result<>> RemoteReader::add_aborted(Attempt& attempt, Offset from, Records& records) {
  const BatchSummary batches = summarize_batches(records.batches.bytes());
  if (!batches.has_transactions) co_return Result<>{};
  replication::Partition& partition = *attempt.partition;
  for (Offset next = from;;) {
    DOHLE_CO_TRY(context_.check_open(partition));
    if (from < partition.log().log_start()) co_return fail(Errc::kOffsetOutOfRange);
    if (next >= partition.log().local_log_start()) {
      const auto local = storage::TieredLog(partition.log()).aborted_between(next, batches.end);
      records.aborted.insert(records.aborted.end(), local.begin(), local.end());
      co_return Result<>{};
    }
    DOHLE_CO_ASSIGN(const Located at, locate(attempt, next));
    const bool is_first = std::exchange(next, at.end) == from;
    if (!is_first && at.ref.segment.is_txn_index_empty) {
      co_await runtime::yield();
      continue;
    }
    DOHLE_CO_ASSIGN(const auto indexes, co_await downloads_.indexes(at.ref));
    for (const storage::TransactionIndexEntry& txn : indexes->aborted) {
      if (txn.last_offset < at.from || txn.last_offset >= at.end) continue;
      if (txn.first_offset < batches.end) records.aborted.push_back({txn.producer_id, txn.first_offset});
      if (txn.last_stable_offset >= batches.end) co_return Result<>{};
    }
    if (at.end == at.ref.segment.end && indexes->stable_end >= batches.end) co_return Result<>{};
  }
}

Task<void> RemoteReader::run_read(std::shared_ptr<PendingRead> pending, PartitionRef partition,
                                  replication::ReadRequest request) {
  const auto pass = context_.gate.enter();
  ++context_.counts[partition->topic()].fetches.requests;
  pending->started_at = context_.here.shard().clock().now();
  auto result = co_await run_attempts<Records>(partition, [&](Attempt& each) { return read_records(each, request); });
  if (!result) {
    DOHLE_MARK("tiering.read_failed");
    context_.report("a remote read", {partition->topic(), partition->id().partition}, result.error(),
                    &context_.counts[partition->topic()].fetches);
  }
  pending->result = std::move(result);
  pending->finished_at = context_.here.shard().clock().now();
  context_.counts[partition->topic()].read_durations.observe(pending->finished_at - pending->started_at);
  for (auto& waiter : std::exchange(pending->waiters, {})) waiter.try_set();
}

void RemoteReader::drop_unclaimed_reads() {
  const runtime::MonotonicTime now = context_.here.shard().clock().now();
  std::erase_if(reads_, [now](const auto& each) {
    return each.second->result && now - each.second->finished_at > kUnclaimedReadLifetime;
  });
}

runtime::Duration RemoteReader::longest_wait(const TopicIdPartition& partition) const {
  const runtime::MonotonicTime now = context_.here.shard().clock().now();
  runtime::MonotonicTime oldest = now;
  for (const auto& [key, pending] : reads_) {
    if (std::get<0>(key) == partition && !pending->result) oldest = std::min(oldest, pending->started_at);
  }
  return now - oldest;
}

void RemoteReader::evict_idle() {
  drop_unclaimed_reads();
  downloads_.evict_idle();
}

// Null if too many are pending.
std::shared_ptr<RemoteReader::PendingRead> RemoteReader::find_or_start(const ReadKey& key,
                                                                       const PartitionRef& partition,
                                                                       const replication::ReadRequest& request) {
  drop_unclaimed_reads();
  if (const auto found = reads_.find(key); found != reads_.end()) return found->second;
  if (std::cmp_greater_equal(reads_.size(), context_.settings().get_int("remote.log.reader.max.pending.tasks"))) {
    return nullptr;
  }
  auto pending = reads_[key] = std::make_shared<PendingRead>();
  runtime::spawn(run_read(pending, partition, request));
  return pending;
}

Task<Result<replication::PartitionRead>> RemoteReader::read(PartitionRef partition, replication::ReadRequest request,
                                                            replication::PartitionRead described) {
  const auto pass = context_.gate.enter();
  DOHLE_CO_TRY(context_.check_open(*partition));
  runtime::Shard& shard = context_.here.shard();
  const runtime::Duration max_wait = context_.duration_setting("remote.fetch.max.wait.ms");
  const ReadKey key{partition->id(), partition->leader_epoch(), request.from, request.isolation};
  const runtime::Duration throttle = context_.tiered.fetch_quota.pause(shard.clock().now());
  const auto pending = throttle > runtime::Duration(0) ? nullptr : find_or_start(key, partition, request);
  described.has_more = true;
  if (pending == nullptr) {
    context_.counts[partition->topic()].fetches.throttled += std::min(max_wait, throttle);
    co_await runtime::sleep_for(std::min(max_wait, std::max<runtime::Duration>(throttle, kFullQueuePause)),
                                &context_.stop);
    co_return described;
  }
  if (!pending->result) {
    std::erase_if(pending->waiters, [](const auto& waiter) { return waiter.is_set(); });
    runtime::Promise<> woken = pending->waiters.emplace_back();
    const auto timer = shard.executor().start_timer(max_wait, [woken]() mutable { woken.try_set(); });
    co_await woken.future();
    shard.executor().cancel_timer(timer);
    if (!pending->result) {
      ++context_.counts[partition->topic()].expired_fetches;
      co_return described;
    }
  }
  if (const auto found = reads_.find(key); found != reads_.end() && found->second == pending) reads_.erase(found);
  DOHLE_CO_ASSIGN(Records records, Result<Records>(*pending->result));
  if (records.continues_locally_at != kNoOffset) {
    DOHLE_CO_TRY(context_.check_open(*partition));
    request.from = records.continues_locally_at;
    request.last_fetched_epoch = kNoLeaderEpoch;
    DOHLE_CO_ASSIGN(described, co_await partition->read(request));
    described.at_end = false;  // the reader's own offset is not the end
    described.has_more = described.has_more || described.is_remote;
    co_return described;
  }
  const Bytes batches = tiering::leading_batches(records.batches.bytes(), request.max_bytes, request.min_one_batch);
  described.has_more = !records.batches.empty();
  if (batches.empty()) co_return described;
  DOHLE_MARK("tiering.records_read");
  described.records.emplace_back(records.batches.sub(batches));
  described.bytes = batches.size();
  described.aborted = std::move(records.aborted);
  context_.counts[partition->topic()].fetches.bytes += described.bytes;
  context_.tiered.fetch_quota.record(described.bytes, shard.clock().now());
  co_return described;
}

}  // namespace dohle::broker
