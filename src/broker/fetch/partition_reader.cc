#include "fetch/partition_reader.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <metadata/kafka_rollback.h>
#include <protocol/error_map.h>
#include <replication/push_sender.h>
#include <replication/read_verifier.h>
#include <replication/remote_tier.h>
#include <runtime/turn.h>
#include <storage/tiered_log.h>

#include "fetch/near_replica.h"
#include "shard/broker_shard.h"

namespace dohle::broker {
namespace {

// Only the leader knows whether the offset exists. OFFSET_OUT_OF_RANGE would make a consumer reset its position.
bool is_ahead_of_follower(replication::Partition& partition, const ReadItem& item, const Error& error) {
  return error.code == Errc::kOffsetOutOfRange && !partition.is_leader() && !item.is_repair &&
         item.read.from > partition.log().log_end();
}

ReadOutcome outcome_of(replication::Partition& partition, const ReadItem& item,
                       std::uint64_t max_bytes, Result<replication::PartitionRead> read) {
  if (!read && is_ahead_of_follower(partition, item, read.error())) {
    return {.error = protocol::ErrorCode::kNotLeaderOrFollower};
  }
  if (!read) {
    return {.error = protocol::error_code_of(read.error(), protocol::ErrorFamily::kPartition)};
  }
  if (item.negative_limit && !read->diverging && item.read.from < partition.fetchable_end(item.read.isolation)) {
    return {.error = protocol::ErrorCode::kUnknownServerError};
  }
  ReadOutcome out;
  out.records = std::move(read->records);
  out.bytes = read->bytes;
  out.available = read->has_more ? std::max(read->bytes, max_bytes) : read->bytes;
  out.at_end = read->at_end;
  out.is_replay = read->bytes > 0 && read->has_more && !partition.has_failed() &&
                  item.read.from < storage::TieredLog(partition.log()).active_segment_base();
  out.high_watermark = read->high_watermark;
  out.last_stable_offset = read->last_stable_offset;
  out.log_start = read->log_start;
  out.log_end = read->log_end;
  out.diverging = read->diverging;
  out.aborted = std::move(read->aborted);
  return out;
}

ReadOutcome deferred_outcome(replication::Partition& partition, const ReadItem& item,
                             replication::ReadRequest request) {
  request.max_bytes = 0;
  request.min_one_batch = false;
  ReadOutcome out = outcome_of(partition, item, 0, partition.read_now(request));
  out.is_deferred = true;
  return out;
}

// Clients that are ahead of a leader's log. Another leader may have their offsets, so they get OFFSET_OUT_OF_RANGE only
// if the followers confirm the leadership.
class ReadsAhead {
 public:
  // The last of `outcomes` is that of `item`.
  void add_last_if_ahead(const std::vector<ReadOutcome>& outcomes, const replication::Partition& partition,
                         const ReadItem& item) {
    if (outcomes.back().error != protocol::ErrorCode::kOffsetOutOfRange) return;
    if (item.read.follower || item.is_repair || !partition.is_leader()) return;
    if (item.read.from <= partition.log().log_end()) return;
    positions_.push_back(outcomes.size() - 1);
    claims_.emplace_back(partition);
  }
  [[nodiscard]] bool empty() const { return positions_.empty(); }

  runtime::Task<void> redirect_unconfirmed(BrokerShard& shard, std::vector<ReadOutcome>& outcomes) {
    const std::vector<bool> confirmed = co_await shard.leadership_check().confirm(std::move(claims_), replication::LeadershipCheck::Response::kFinal);
    for (std::size_t i = 0; i < positions_.size(); ++i) {
      if (!confirmed[i]) outcomes[positions_[i]].error = protocol::ErrorCode::kNotLeaderOrFollower;
    }
  }

 private:
  std::vector<std::size_t> positions_;
  std::vector<replication::LeadershipClaim> claims_;
};

// A follower that runs an older Kafka release rejects a response with more than segment.bytes (KAFKA-17375).
void limit_to_segment(BrokerShard& shard, replication::Partition& partition, replication::ReadRequest& read) {
  if (!read.follower || partition.has_failed()) return;
  const auto segment_bytes = static_cast<std::uint32_t>(partition.log().config().segment_bytes);
  if (read.max_bytes <= segment_bytes) return;
  const metadata::MetadataVersion version(shard.image()->features().metadata_version());
  if (version < metadata::kKafka44) read.max_bytes = segment_bytes;
}

// KIP-73: the leader's quota limits what a follower that is not in sync gets. Its fetch offset counts all the same.
bool is_throttled(BrokerShard& shard, const replication::Partition& partition, const replication::ReadRequest& read) {
  return read.follower && shard.throttled().leads(partition.id()) &&
         !partition.in_sync().is_in_sync(read.follower->follower);
}

// The throttled partitions of a fetch share one chunk, of which `used_bytes` are read. Returns whether that limits `read`.
bool limit_to_quota(BrokerShard& shard, std::uint64_t used_bytes, replication::ReadRequest& read) {
  const replication::ReplicationQuota& quota = shard.broker().quotas().leader;
  const auto now = shard.shard().clock().now();
  const std::uint64_t chunk = quota.pause(now) > runtime::Duration(0) ? 0 : quota.chunk_bytes(now);
  const std::uint64_t left = chunk - std::min(chunk, used_bytes);
  if (left > read.max_bytes) return false;
  read.max_bytes = static_cast<std::uint32_t>(left);
  if (left == 0) read.min_one_batch = false;
  return true;
}

// KIP-392: nothing is read for a client that has a replica with what it wants in its rack.
std::optional<ReadOutcome> send_to_near_replica(BrokerShard& shard, replication::Partition& partition,
                                                const ReadItem& item) {
  if (!partition.check_leader(item.read.current_leader_epoch)) return std::nullopt;
  const auto choices = partition.in_sync().readable_from(item.read.from, shard.shard().clock().now());
  const auto chosen = near_replica(*shard.image(), shard.broker().id(), *item.near, choices);
  if (!chosen) return std::nullopt;
  ReadOutcome out;
  out.better_replica = *chosen;
  out.high_watermark = partition.high_watermark();
  out.last_stable_offset = partition.log().last_stable_offset();
  out.log_start = partition.log().log_start();
  out.log_end = partition.log().log_end();
  return out;
}

// Nothing is read for a follower that gets the records on its stream.
std::optional<ReadOutcome> join_stream(BrokerShard& shard, replication::Partition& partition, const ReadItem& item) {
  if (!item.read.follower || !item.read.is_news) return std::nullopt;
  replication::ReadRequest fetch = item.read;
  fetch.follower->push_token = item.push_token;
  auto offsets = shard.broker().push_senders().at(shard.index()).join(partition, fetch, item.stream);
  if (!offsets) return std::nullopt;
  ReadOutcome out = outcome_of(partition, item, 0, std::move(*offsets));
  out.is_pushed = true;
  return out;
}

// The outcome of a reader that gets its records elsewhere.
std::optional<ReadOutcome> redirect(BrokerShard& shard, replication::Partition& partition, const ReadItem& item) {
  if (item.push_token != replication::kNoPushToken) return join_stream(shard, partition, item);
  return item.near != nullptr ? send_to_near_replica(shard, partition, item) : std::nullopt;
}

bool is_from_file(const Result<replication::PartitionRead>& read) {
  return read ? read->bytes > 0 && read->segment != kNoOffset : read.error().code == Errc::kCorrupt;
}

// Looks for damage where other replicas could repair it. Clients get an error that they retry meanwhile.
Result<replication::PartitionRead> verified(BrokerShard& shard, replication::Partition& partition, const ReadItem& item,
                                            Result<replication::PartitionRead> read) {
  const auto* registration = shard.image()->topics().find(item.id);
  if (registration == nullptr || registration->replicas.size() < 2 || partition.has_failed()) return read;
  if (read &&
      (item.is_repair || shard.read_verifier().is_due(partition, item.read, *read, shard.shard().clock().now()))) {
    if (auto valid = replication::keep_valid_batches(partition.log(), *read); !valid)
      read = fail(std::move(valid.error()));
  }
  if (!read && read.error().code == Errc::kCorrupt && !item.is_repair && !item.read.follower) {
    read.error().code = Errc::kStorage;
  }
  return read;
}

using IfMissing = replication::RemoteTier::IfMissing;

// So that one fetch does not fill the shard's queue of remote reads.
IfMissing missing_records_policy(const ReadBudget& budget, std::size_t downloads) {
  constexpr std::size_t kMaxDownloadsPerFetch = 32;
  if (budget.waits_for_download) return IfMissing::kWait;
  return downloads < kMaxDownloadsPerFetch ? IfMissing::kDownload : IfMissing::kSkip;
}

// `described` has `is_remote`. A follower copies only the local log.
runtime::Task<ReadOutcome> read_remote(BrokerShard& shard, PartitionRef partition, const ReadItem& item,
                                       replication::ReadRequest request, replication::PartitionRead described,
                                       replication::RemoteTier::ReadOptions options) {
  if (partition->has_failed()) co_return ReadOutcome{.error = protocol::ErrorCode::kNotLeaderOrFollower};
  if (item.read.follower) {
    co_return ReadOutcome{.error = protocol::ErrorCode::kOffsetMovedToTieredStorage,
                          .log_start = partition->log().log_start()};
  }
  replication::RemoteTier* const tier = shard.remote_tier();
  if (tier == nullptr) co_return outcome_of(*partition, item, 0, fail(Errc::kStorage));
  const PendingDownload download{tier->progress(), tier->max_wait()};
  auto records = co_await tier->read(partition, request, std::move(described), options);
  // A repair would take a corrupt object for records that no replica has.
  if (!records && records.error().code == Errc::kCorrupt && item.is_repair) records.error().code = Errc::kStorage;
  if (partition->has_failed()) co_return ReadOutcome{.error = protocol::ErrorCode::kNotLeaderOrFollower};
  const bool is_pending = records && records->bytes == 0 && records->has_more;
  const bool is_provisional = options.is_provisional && records && records->bytes > 0 && records->is_remote;
  ReadOutcome out = outcome_of(*partition, item, request.max_bytes, std::move(records));
  out.is_provisional = is_provisional;
  if (is_pending) out.download = download;
  co_return out;
}

// A partition that was read to its high watermark, and the end that its producers were told.
struct PendingFlush {
  PartitionRef partition;
  Offset end;
};

void add_pending_flush(replication::Partition& partition, const replication::PartitionRead& read,
                       std::vector<PendingFlush>& flushes) {
  const bool has_reached_end = read.at_end || (read.bytes > 0 && !read.has_more);
  if (!has_reached_end) return;
  if (const auto end = partition.unflushed_acknowledged_end()) flushes.push_back({partition.shared_from_this(), *end});
}

// A disk that is very slow does not hold up the other partitions of the fetch for ever. The read that follows reports
// errors.
runtime::Task<void> wait_for_flushes(runtime::Clock* clock, std::vector<PendingFlush> flushes) {
  const auto deadline = clock->now() + std::chrono::seconds(5);
  for (const auto& [partition, end] : flushes) {
    if (clock->now() >= deadline) break;
    static_cast<void>(co_await partition->wait_visible(end, deadline - clock->now()));
  }
}

}  // namespace

// It does not yield after a remote read: queued downloads would start, and evict results that it has yet to ask for.
// It does not defer throttled partitions: they share one chunk, which separate reads would each get again.
runtime::Task<std::vector<ReadOutcome>> read_partitions(BrokerShard& shard, std::span<const ReadItem> items,
                                                        ReadBudget budget) {
  std::vector<ReadOutcome> outcomes;
  outcomes.reserve(items.size());
  bool first = !budget.hard;
  ReadBudget again = budget;
  again.waits_for_flush = false;
  std::vector<PendingFlush> flushes;
  ReadsAhead ahead;
  std::size_t downloads = 0;
  std::uint64_t throttled_bytes = 0;
  bool has_read_remote = false;
  for (const auto& item : items) {
    if (!outcomes.empty() && !has_read_remote) co_await runtime::maybe_yield();
    const auto found = item.read.leader_only ? shard.leader_of(item.id) : shard.replica_of(item.id);
    if (!found) {
      outcomes.emplace_back().error = found.error();
      continue;
    }
    if (auto redirected = redirect(shard, **found, item)) {
      outcomes.push_back(std::move(*redirected));
      continue;
    }
    auto request = item.read;
    request.max_bytes = std::min(request.max_bytes, budget.bytes);
    request.min_one_batch = first;
    limit_to_segment(shard, **found, request);
    const bool throttled = is_throttled(shard, **found, request);
    const bool is_limited = throttled && limit_to_quota(shard, throttled_bytes, request);
    auto read = (*found)->read_now(request);
    PartitionRef keep;  // while it is waited for
    const bool is_cold = !read && read.error().code == Errc::kWouldBlock;
    if (is_cold && budget.defers_cold_reads && !throttled) {
      outcomes.push_back(deferred_outcome(**found, item, request));
      continue;
    }
    if (is_cold) {
      keep = (*found)->shared_from_this();
      read = co_await keep->read(request);
    }
    if (read && read->is_remote) [[unlikely]] {
      const replication::RemoteTier::ReadOptions options{.if_missing = missing_records_policy(budget, downloads),
                                                         .download_bytes = std::min(item.read.max_bytes, again.bytes),
                                                         .is_provisional = budget.is_provisional};
      outcomes.push_back(
          co_await read_remote(shard, (*found)->shared_from_this(), item, request, std::move(*read), options));
      if (outcomes.back().download) ++downloads;
      has_read_remote = true;
    } else {
      if (is_from_file(read)) read = verified(shard, **found, item, std::move(read));
      if (budget.waits_for_flush && read) add_pending_flush(**found, *read, flushes);
      outcomes.push_back(outcome_of(**found, item, request.max_bytes, std::move(read)));
      ahead.add_last_if_ahead(outcomes, **found, item);
    }
    const auto bytes = outcomes.back().bytes;
    outcomes.back().is_throttled = is_limited && !outcomes.back().at_end;
    if (throttled) throttled_bytes += bytes;
    if (bytes > 0) first = false;
    budget.bytes -= static_cast<std::uint32_t>(std::min<std::uint64_t>(bytes, budget.bytes));
  }
  if (flushes.empty()) {
    if (!ahead.empty()) co_await ahead.redirect_unconfirmed(shard, outcomes);
    co_return outcomes;
  }
  outcomes.clear();
  co_await wait_for_flushes(&shard.shard().clock(), std::move(flushes));
  co_return co_await read_partitions(shard, items, again);
}

}  // namespace dohle::broker
