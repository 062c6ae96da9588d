// ListOffsets (2): offsets by timestamp; -1 latest, -2 earliest, -3 maximum timestamp, -4 to -6 local and tiered ends.
#include <algorithm>
#include <chrono>
#include <map>
#include <ranges>
#include <utility>

#include <protocol/error_map.h>
#include <protocol/messages/list_offsets_request.h>
#include <replication/cleaned_end_query.h>
#include <runtime/future.h>
#include <runtime/turn.h>
#include <storage/batch_time.h>

#include "groups/end_offsets.h"
#include "handlers/controller_requests.h"
#include "handlers/handlers.h"
#include "shard/pending_rows.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using protocol::ListOffsetsRequest;
using protocol::ListOffsetsResponse;

constexpr std::int32_t kConsumerReplicaId = -1;
constexpr std::int32_t kDebuggingReplicaId = -2;  // asks any replica for all that it has
constexpr std::int16_t kFirstVersionWithNotAvailable = 5;
constexpr int kAnswered = 0;
constexpr std::chrono::seconds kMaxFlushWait{30};  // the default request.timeout.ms

struct Item {
  TopicIdPartition id;
  LeaderEpoch current_leader_epoch;
  std::int64_t timestamp = 0;
  std::optional<replication::Isolation> isolation;
  bool leader_only = true;
  std::int32_t timeout_ms = 0;  // 0 or less: the broker's
  ErrorCode not_available = ErrorCode::kOffsetNotAvailable;  // as the request's version reports it
};

// The first request version that knows each special timestamp.
bool is_known_timestamp(std::int64_t timestamp, std::int16_t version, std::int32_t replica_id) {
  if (timestamp >= 0) return true;
  switch (timestamp) {
    case storage::kLatestTimestamp:
    case storage::kEarliestTimestamp:
      return true;
    case storage::kMaxTimestamp:
      return version >= 7;
    case storage::kEarliestLocalTimestamp:
      return version >= 8;
    case storage::kLatestTieredTimestamp:
      return version >= 9;
    case storage::kEarliestPendingUploadTimestamp:
      return version >= 11;
    case replication::kCleanedEndTimestamp:
    case replication::kPurgedEndTimestamp:
      return replica_id == kDebuggingReplicaId;
    default:
      return is_timestamp_at_offset(timestamp) && replica_id == kDebuggingReplicaId;
  }
}

using FoundOffset = Result<std::optional<storage::TimestampOffset>>;

// Each search ends after remote.list.offsets.request.timeout.ms, and the next one finds what it has downloaded.
runtime::Task<void> search_until_done(runtime::Promise<FoundOffset> done, PartitionRef partition, Item item) {
  while (!done.is_set() && !partition->has_failed()) {
    auto found = co_await partition->offset_for_timestamp(item.timestamp, item.isolation);
    if (found || found.error().code != Errc::kTimedOut) done.try_set(std::move(found));
  }
  done.try_set(fail(Errc::kNotLeader));
}

// KIP-1075: the request's timeout replaces the broker's.
runtime::Task<FoundOffset> search_within_timeout(runtime::Executor* executor, PartitionRef partition, Item item) {
  runtime::Promise<FoundOffset> done;
  const auto timer = executor->start_timer(std::chrono::milliseconds(item.timeout_ms), [done]() mutable {
    done.try_set(fail(Errc::kTimedOut, "remote storage does not respond"));
  });
  runtime::spawn(search_until_done(done, std::move(partition), item));
  auto found = co_await done.future();
  executor->cancel_timer(timer);
  co_return found;
}

runtime::Task<RowResult<storage::TimestampOffset>> look_up(BrokerShard& shard, Item item) {
  const auto known = shard.replica_of(item.id);
  if (!known) co_return std::unexpected(known.error());
  const PartitionRef partition = (*known)->shared_from_this();
  const LeaderEpoch epoch = item.current_leader_epoch;
  if (auto agrees = item.leader_only ? partition->check_leader(epoch) : partition->check_epoch(epoch); !agrees) {
    co_return std::unexpected(protocol::error_code_of(agrees.error(), protocol::ErrorFamily::kPartition));
  }
  if (item.timestamp == replication::kCleanedEndTimestamp) {
    const Offset end = std::max(partition->log().cleaned_end(), partition->log().log_start());
    co_return storage::TimestampOffset{replication::kCleanedEndTimestamp, end, kNoLeaderEpoch};
  }
  if (item.timestamp == replication::kPurgedEndTimestamp) {
    co_return storage::TimestampOffset{replication::kPurgedEndTimestamp, partition->purged_end(), kNoLeaderEpoch};
  }
  if (is_timestamp_at_offset(item.timestamp)) {
    const Offset offset(item.timestamp - kTimestampAtOffsetZero);
    const auto found = co_await storage::timestamp_at(partition->log(), std::max(offset, partition->log().local_log_start()));
    if (!found) co_return std::unexpected(protocol::error_code_of(found.error(), protocol::ErrorFamily::kPartition));
    co_return storage::TimestampOffset{*found, offset, kNoLeaderEpoch};
  }
  const bool wants_start = item.timestamp == storage::kEarliestTimestamp;
  replication::LeadershipCheck& check = shard.leadership_check();
  if (item.isolation && !wants_start && check.is_in_doubt()) {
    const bool leads = co_await check.confirm(*partition, replication::LeadershipCheck::Response::kOrdinary);
    if (!leads || !partition->check_leader(epoch)) co_return std::unexpected(ErrorCode::kNotLeaderOrFollower);
  }
  if (const auto end = partition->unflushed_acknowledged_end(); end && item.isolation && !wants_start) {
    const auto visible = co_await partition->wait_visible(*end, kMaxFlushWait);
    if (!visible)
      co_return std::unexpected(protocol::error_code_of(visible.error(), protocol::ErrorFamily::kPartition));
  }
  // Until its followers have confirmed what a new leader began with, a client might be told less than others have read.
  const bool is_late = item.isolation && partition->is_catching_up();
  if (is_late && item.timestamp == storage::kLatestTimestamp) co_return std::unexpected(item.not_available);
  const bool has_timeout = item.timeout_ms > 0 && partition->log().config().tiering.enabled;
  auto search = has_timeout ? search_within_timeout(&shard.shard().executor(), partition, item)
                            : partition->offset_for_timestamp(item.timestamp, item.isolation);
  const auto found = co_await std::move(search);
  if (!found) co_return std::unexpected(protocol::error_code_of(found.error(), protocol::ErrorFamily::kPartition));
  if (is_late && !*found) co_return std::unexpected(item.not_available);
  co_return found->value_or(storage::TimestampOffset{});
}

std::optional<replication::Isolation> isolation_of(const ListOffsetsRequest& request) {
  if (request.replica_id != kConsumerReplicaId) return std::nullopt;
  return request.isolation_level == 1 ? replication::Isolation::kReadCommitted
                                      : replication::Isolation::kReadUncommitted;
}

void fill_offset(ListOffsetsResponse::ListOffsetsPartitionResponse& row, const storage::TimestampOffset& found) {
  row.timestamp = found.timestamp;
  row.offset = found.offset.value();
  row.leader_epoch = found.epoch.value();
}

}  // namespace

// Offsets after an unverified gap prove nothing.
metadata::ReplicaLog describe_replica_log(const storage::Log& log) {
  metadata::ReplicaLog out;
  out.end_offset = std::max(log.unverified_gap().value_or(log.log_end()), log.high_watermark()).value();
  out.high_watermark = log.high_watermark().value();
  out.flushes = log.config().flush_before_ack();
  out.is_doubtful = log.is_doubtful() || log.unverified_gap().has_value();
  const std::int64_t first = log.log_start().value();
  const auto epoch_at = [&log](std::int64_t offset) { return log.epoch_at(Offset(offset)).value_or(kNoLeaderEpoch); };
  for (std::int64_t end = out.end_offset; end > first && out.epoch_starts.size() < metadata::kMaxReportedEpochs;) {
    const LeaderEpoch epoch = epoch_at(end - 1);
    if (epoch == kNoLeaderEpoch) break;
    const auto offsets = std::views::iota(first, end);
    end = *std::ranges::lower_bound(offsets, epoch, {}, epoch_at);
    out.epoch_starts[end] = epoch.value();
    if (!out.last_epoch) out.last_epoch = epoch.value();
  }
  return out;
}

Answer<ListOffsetsResponse> handle_list_offsets(RequestContext& ctx, const ListOffsetsRequest& request,
                                                const Access& access) {
  const auto image = ctx.here.image();
  ListOffsetsResponse out;
  PendingRows<Item> pending;
  const ErrorCode not_available =
      ctx.version() < kFirstVersionWithNotAvailable ? ErrorCode::kLeaderNotAvailable : ErrorCode::kOffsetNotAvailable;
  // Other nodes compare the logs of replicas this way.
  const bool is_node =
      request.replica_id == kDebuggingReplicaId && access.allows_cluster(AclOperation::kClusterAction, Audit::kSilent);
  for (const auto& topic : request.topics) {
    co_await runtime::maybe_yield();
    const bool is_allowed = is_node || access.allows_topic(AclOperation::kDescribe, topic.name);
    const auto* known = image->topics().find(topic.name.get());
    auto& result = out.topics.emplace_back();
    result.name = topic.name;
    std::map<std::int32_t, int> asked;
    for (const auto& partition : topic.partitions) ++asked[partition.partition_index];
    for (const auto& partition : topic.partitions) {
      // One that stands there twice is answered once.
      int& times = asked[partition.partition_index];
      if (times == kAnswered) continue;
      const bool twice = std::exchange(times, kAnswered) > 1;
      auto& row = result.partitions.emplace_back();
      row.partition_index = partition.partition_index;
      if (!is_allowed) {
        row.error_code = number(ErrorCode::kTopicAuthorizationFailed);
      } else if (twice) {
        row.error_code = number(ErrorCode::kInvalidRequest);
      } else if (!is_known_timestamp(partition.timestamp, ctx.version(), request.replica_id)) {
        row.error_code = number(ErrorCode::kUnsupportedVersion);
      } else if (known == nullptr || known->find(partition.partition_index) == nullptr) {
        row.error_code = number(ErrorCode::kUnknownTopicOrPartition);
      } else {
        pending.add(out, {{known->id, partition.partition_index},
                          LeaderEpoch(partition.current_leader_epoch),
                          partition.timestamp,
                          isolation_of(request),
                          request.replica_id != kDebuggingReplicaId,
                          request.timeout_ms,
                          not_available});
      }
    }
  }
  co_await pending.complete(ctx.here, out, &look_up, &fill_offset);
  co_return out;
}

}  // namespace dohle::broker
