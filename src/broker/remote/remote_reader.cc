#include "remote/remote_reader.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include <base/collections.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <runtime/turn.h>
#include <storage/tiered_log.h>

namespace dohle::broker {

using runtime::Task;

namespace {

constexpr std::uint64_t kMaxRemoteReadBytes = 8U << 20U;
constexpr std::uint64_t kIndexSlackBytes = 64U << 10U;  // between an index entry and the wanted batch
// A queued read loses its place before a result is evicted. Otherwise the reads of a consumer that takes long to
// process a response would evict each other's results.
constexpr std::chrono::seconds kQueuedReadLifetime{3};
constexpr std::chrono::seconds kProtectedResultLifetime{5};
constexpr std::chrono::seconds kUndeliveredResultLifetime{60};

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

Bytes batches_from(Bytes batches, Offset from) {
  records::BatchCursor cursor(batches);
  for (;;) {
    const std::size_t position = cursor.consumed();
    const auto batch = cursor.next().value_or(std::nullopt);
    if (!batch || batch->last_offset() >= from) return batches.subspan(position);
  }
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

Task<Result<RemoteReader::Records>> RemoteReader::read_records(Attempt& attempt, replication::ReadRequest request,
                                                               std::uint64_t spare_bytes) {
  replication::Partition& partition = *attempt.partition;
  // A topic that was compacted earlier has gaps, which may be whole segments.
  for (Offset from = request.from;;) {
    DOHLE_CO_TRY(context_.check_open(partition));
    if (request.from < partition.log().log_start()) co_return fail(Errc::kOffsetOutOfRange);
    if (from >= partition.log().local_log_start()) co_return Records{.continues_locally_at = from};
    const Offset upper_bound = partition.fetchable_end(request.isolation);
    if (from >= upper_bound) co_return Records{};
    DOHLE_CO_ASSIGN(const Located at, locate(attempt, from));
    const auto bookmark = downloads_.take_bookmark(at.ref.segment.id, from);
    Records records{.segment = at.ref.segment.id, .indexes = bookmark ? bookmark->indexes : nullptr};
    if (!bookmark) {
      DOHLE_CO_ASSIGN(records.indexes, co_await downloads_.indexes(at.ref));
    }
    tiering::BatchWalker walker(at.ref.segment, *records.indexes, from, std::min(at.end, upper_bound));
    if (bookmark) walker.resume_at(bookmark->position);
    records.indexes = SegmentDownloads::without_lookup_tables(records.indexes);
    const std::uint64_t bytes = request.max_bytes + (bookmark ? records::kPrefixBytes : kIndexSlackBytes);
    while (!walker.is_done() && records.window.batches.empty()) {
      DOHLE_CO_ASSIGN(auto window, co_await downloads_.read(at.ref, records.indexes, walker, bytes, spare_bytes));
      if (!window.batches.empty()) records.window = std::move(window);
    }
    if (request.isolation == replication::Isolation::kReadCommitted) {
      DOHLE_CO_TRY(co_await add_aborted(attempt, from, records));
    }
    if (!records.window.batches.empty()) co_return records;
    from = std::min(at.end, upper_bound);
  }
}

// An aborted transaction is indexed in the segment of its marker, which may be any later one, remote or local.
Task<Result<>> RemoteReader::add_aborted(Attempt& attempt, Offset from, Records& records) {
  const BatchSummary batches = summarize_batches(records.window.batches.bytes());
  if (!batches.has_transactions) co_return Result<>{};
  replication::Partition& partition = *attempt.partition;
  for (Offset next = from;;) {
    DOHLE_CO_TRY(context_.check_open(partition));
    if (from < partition.log().log_start()) co_return fail(Errc::kOffsetOutOfRange);
    if (next >= partition.log().local_log_start()) {
      for (const auto& txn : storage::TieredLog(partition.log()).aborted_between(next, batches.end)) {
        records.aborted.push_back({txn.producer_id, txn.first_offset, next, kNoOffset});  // the marker is not earlier
      }
      co_return Result<>{};
    }
    DOHLE_CO_ASSIGN(const Located at, locate(attempt, next));
    const bool is_first = std::exchange(next, at.end) == from;
    if (!is_first && at.ref.segment.is_txn_index_empty) {
      co_await runtime::maybe_yield();
      continue;
    }
    SegmentDownloads::Indexes indexes = records.indexes;
    if (at.ref.segment.id != records.segment) {
      DOHLE_CO_ASSIGN(indexes, co_await downloads_.indexes(at.ref));
    }
    for (const storage::TransactionIndexEntry& txn : indexes->aborted) {
      if (txn.last_offset < at.from || txn.last_offset >= at.end) continue;
      if (txn.first_offset < batches.end) records.aborted.push_back(txn);
      if (txn.last_stable_offset >= batches.end) co_return Result<>{};
    }
    if (at.end == at.ref.segment.end && indexes->stable_end >= batches.end) co_return Result<>{};
  }
}

Task<void> RemoteReader::run_read(std::shared_ptr<PendingRead> pending, std::uint64_t spare_bytes) {
  const auto pass = context_.gate.enter();
  const PartitionRef partition = std::exchange(pending->partition, nullptr);
  const replication::ReadRequest request = pending->request;
  const TopicPartition name{partition->topic(), partition->id().partition};
  ++context_.counts[name.topic].fetches.requests;
  auto result = co_await run_attempts<Records>(partition,
                                               [&](Attempt& each) { return read_records(each, request, spare_bytes); });
  RemoteCounts& counts = context_.counts[name.topic];
  if (result) {
    pending->end = summarize_batches(result->window.batches.bytes()).end;
    std::erase_if(counts.fetches.last_failures,
                  [&](const auto& each) { return each.first == name.partition && each.second.offset == request.from; });
  } else {
    DOHLE_MARK("tiering.read_failed");
    context_.report("a remote read", name, result.error(), &counts.fetches, request.from);
  }
  pending->reserved_bytes = result ? result->window.batches.pinned_bytes() : 0;
  pending->result = std::move(result);
  pending->slot.reset();
  pending->used_at = now();
  counts.read_durations.observe(now() - pending->created_at);
  announce_progress();
  schedule_reads();
}

std::uint64_t RemoteReader::pool_bytes() const {
  return std::max(downloads_.share_bytes() / 8 * 7, kMaxRemoteReadBytes);
}

// Responses that clients have not read yet count in the node's buffers. Remote reads leave the last eighth to other
// requests, but not for ever: a client that has stopped reading is disconnected only when the buffers are full.
bool RemoteReader::has_buffers() {
  constexpr std::chrono::seconds kMaxWait{5};
  const runtime::BufferGauge& buffers = *context_.tiered.buffers;
  if (buffers.is_nearly_full()) return now() - had_buffers_at_ > kMaxWait && !buffers.is_full();
  had_buffers_at_ = now();
  return true;
}

// Evicts results, the delivered ones first.
bool RemoteReader::make_room(std::uint64_t bytes) {
  const auto rank = [](const auto& each) {
    return std::tuple(!each.second->result, !each.second->is_delivered, each.second->used_at);
  };
  std::uint64_t reserved = 0;
  for (const auto& [key, pending] : reads_) reserved += pending->reserved_bytes;
  while (reserved + bytes > pool_bytes() || !has_buffers()) {
    const auto victim = std::ranges::min_element(reads_, {}, rank);
    const PendingRead& read = *victim->second;  // there is at least the one that needs room
    if (!read.result || (!read.is_delivered && now() - read.used_at < kProtectedResultLifetime)) return false;
    reserved -= read.reserved_bytes;
    reads_.erase(victim);
  }
  return true;
}

void RemoteReader::schedule_reads() {
  if (!queue_.empty() && !std::exchange(is_scheduled_, true)) runtime::spawn(start_reads());
}

Task<void> RemoteReader::start_reads() {
  const auto pass = context_.gate.enter();
  co_await runtime::yield();  // until the current fetch has asked for all its partitions
  is_scheduled_ = false;
  for (; !queue_.empty() && !context_.stop.stopped(); queue_.pop_front()) {
    const auto pending = reads_.at(queue_.front());
    if (now() - pending->used_at > kQueuedReadLifetime) {
      reads_.erase(queue_.front());
      continue;
    }
    const std::uint64_t spare_bytes = std::min(downloads_.encoded_chunk_bytes(), pool_bytes() / 2);
    // The download, and its copy.
    const std::uint64_t bytes = (2 * (pending->request.max_bytes + kIndexSlackBytes)) + spare_bytes;
    if (!make_room(bytes)) break;
    pending->reserved_bytes = bytes;
    runtime::spawn(run_read(pending, spare_bytes));
  }
}

void RemoteReader::announce_progress() {
  ++progress_;
  for (runtime::Work& callback : std::exchange(progress_callbacks_, {})) callback();
}

void RemoteReader::on_progress(std::uint64_t seen, runtime::Work callback) {
  if (progress_ > seen) return callback();
  if (!context_.stop.stopped()) progress_callbacks_.push_back(std::move(callback));
}

void RemoteReader::tick() {
  std::erase_if(reads_, [this](const auto& each) {
    const PendingRead& read = *each.second;
    if (!read.result) return false;
    const bool is_awaited = read.result->has_value() && !read.is_delivered;
    return now() - read.used_at > (is_awaited ? kUndeliveredResultLifetime : kProtectedResultLifetime);
  });
  downloads_.update_share(!reads_.empty());
  announce_progress();
  schedule_reads();
}

void RemoteReader::close() {
  queue_.clear();
  reads_.clear();
  announce_progress();
}

std::size_t RemoteReader::pending_reads() const {
  return static_cast<std::size_t>(std::ranges::count_if(reads_, [](const auto& each) { return !each.second->result; }));
}

runtime::Duration RemoteReader::longest_wait(const TopicIdPartition& partition) const {
  runtime::MonotonicTime oldest = now();
  for (const auto& [key, pending] : reads_) {
    if (std::get<0>(key) == partition && !pending->result) oldest = std::min(oldest, pending->created_at);
  }
  return now() - oldest;
}

// The read that starts at this offset, or an earlier one whose result holds it. Null if there is none.
std::shared_ptr<RemoteReader::PendingRead> RemoteReader::find_read(const ReadKey& key) const {
  const auto after = reads_.upper_bound(key);
  if (after == reads_.begin()) return nullptr;
  const auto& [start, read] = *std::prev(after);
  ReadKey end = start;
  std::get<Offset>(end) = read->end;
  return start == key || key < end ? read : nullptr;
}

// A shard gets no more than its share, so that it cannot starve the others.
RemoteReader::PendingSlot RemoteReader::take_pending_slot() {
  const auto limit = static_cast<std::size_t>(context_.settings().get_int("remote.log.reader.max.pending.tasks"));
  if (pending_reads() * downloads_.reading_shards() >= limit) return nullptr;
  PendingSlot slot(&context_.tiered.pending_reads);
  if (++*slot > limit) return nullptr;
  return slot;
}

// Null if there is none, and none may start now.
std::shared_ptr<RemoteReader::PendingRead> RemoteReader::find_or_queue(const ReadKey& key,
                                                                       const PartitionRef& partition,
                                                                       replication::ReadRequest request,
                                                                       ReadOptions options) {
  constexpr std::uint64_t kMinConcurrentReads = 3;
  downloads_.update_share(true);
  if (const auto range = context_.remote_log(*partition).find(request.from)) {
    downloads_.add_reader(range->segment->id, request.from);
  }
  if (auto found = find_read(key)) return found;
  PendingSlot slot = options.if_missing == IfMissing::kSkip ? nullptr : take_pending_slot();
  if (slot == nullptr) return nullptr;
  request.max_bytes = static_cast<std::uint32_t>(
      std::min({std::uint64_t{options.download_bytes}, kMaxRemoteReadBytes, pool_bytes() / (2 * kMinConcurrentReads)}));
  auto pending = reads_[key] = std::make_shared<PendingRead>(PendingRead{.partition = partition,
                                                                         .request = request,
                                                                         .slot = std::move(slot),
                                                                         .created_at = now(),
                                                                         .used_at = now(),
                                                                         .expires_at = now() + max_wait()});
  queue_.push_back(key);
  schedule_reads();
  return pending;
}

Task<void> RemoteReader::wait_for_progress(runtime::Duration timeout) {
  runtime::Executor& executor = context_.here.shard().executor();
  runtime::Promise<> woken;
  const auto timer = executor.start_timer(timeout, [woken]() mutable { woken.try_set(); });
  on_progress(progress_, [woken]() mutable { woken.try_set(); });
  co_await woken.future();
  executor.cancel_timer(timer);
}

void RemoteReader::deliver(const std::string& topic, PendingRead& pending, const replication::ReadRequest& request,
                           bool is_provisional, replication::PartitionRead& out) {
  const Records& records = **pending.result;
  const Slice& all = records.window.batches;
  const Bytes unread = batches_from(all.bytes(), request.from);
  const Bytes batches = tiering::leading_batches(unread, request.max_bytes, request.min_one_batch);
  if (batches.empty()) return;
  out.records.emplace_back(all.sub(batches));
  out.bytes = batches.size();
  for (const storage::TransactionIndexEntry& txn : records.aborted) {
    // Without the marker, a consumer would take the producer's next transaction for the aborted one.
    if (txn.last_offset >= request.from) out.aborted.push_back({txn.producer_id, txn.first_offset});
  }
  if (is_provisional) return;
  DOHLE_MARK("tiering.records_read");
  context_.counts[topic].fetches.bytes += out.bytes;
  context_.tiered.fetch_quota.record(out.bytes, now());
  // A small rest is not worth a fetch of its own, and becomes the start of the next read.
  const std::size_t rest = unread.size() - batches.size();
  pending.is_delivered = rest <= kIndexSlackBytes;
  if (!pending.is_delivered) return;
  pending.end = summarize_batches(batches).end;
  downloads_.save_bookmark(records.segment, pending.end, records.indexes, records.window, all.size() - rest);
  schedule_reads();
}

Task<Result<replication::PartitionRead>> RemoteReader::read(PartitionRef partition, replication::ReadRequest request,
                                                            replication::PartitionRead described, ReadOptions options) {
  const auto pass = context_.gate.enter();
  const ReadKey key{partition->id(), partition->leader_epoch(), request.isolation, request.from};
  const runtime::MonotonicTime deadline = options.if_missing == IfMissing::kWait ? now() + max_wait() : now();
  described.has_more = true;
  std::shared_ptr<PendingRead> pending;
  for (;; co_await wait_for_progress(deadline - now())) {
    DOHLE_CO_TRY(context_.check_open(*partition));
    const runtime::Duration throttle = context_.tiered.fetch_quota.pause(now());
    pending = throttle > runtime::Duration(0) ? nullptr : find_or_queue(key, partition, request, options);
    if (pending) pending->used_at = now();
    if (pending && pending->result) break;
    if (pending && now() >= pending->expires_at) {
      pending->expires_at = now() + max_wait();
      ++context_.counts[partition->topic()].expired_fetches;
    }
    if (throttle > runtime::Duration(0) && now() >= throttled_until_) {
      throttled_until_ = now() + throttle;
      context_.counts[partition->topic()].fetches.throttled += throttle;
    }
    if (now() >= deadline) co_return described;
  }
  if (*pending->result && !(*pending->result)->window.batches.empty()) {
    deliver(partition->topic(), *pending, request, options.is_provisional, described);
    co_return described;
  }
  reads_.erase(key);
  DOHLE_CO_ASSIGN(const Records records, std::move(*pending->result));
  described.has_more = false;
  if (records.continues_locally_at == kNoOffset) co_return described;
  request.from = records.continues_locally_at;
  request.last_fetched_epoch = kNoLeaderEpoch;
  DOHLE_CO_ASSIGN(described, co_await partition->read(request));
  described.at_end = false;  // the reader's own offset is not the end
  described.has_more = described.has_more || described.is_remote;
  co_return described;
}

}  // namespace dohle::broker
