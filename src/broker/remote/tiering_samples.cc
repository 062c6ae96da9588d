// ShardTiering: its metrics and its status report.
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "remote/shard_tiering.h"

namespace dohle::broker {
namespace {

// A consumer that is stuck on an object retries more often than this.
constexpr std::chrono::minutes kReadFailureLifetime{1};
// With its retries, a request to a store that hangs takes minutes to fail.
constexpr std::chrono::seconds kReadStallTimeout{30};

void add_remote_counts(const std::string& topic, const RemoteCounts& counts, Samples& out) {
  const std::string labels = label_text({{"topic", topic}});
  const auto add = [&](Metric metric, auto value) { out.add(metric, labels, static_cast<double>(value)); };
  add(Metric::kRemoteCopyBytes, counts.copies.bytes);
  add(Metric::kRemoteCopyRequests, counts.copies.requests);
  add(Metric::kRemoteCopyErrors, counts.copies.errors);
  add(Metric::kRemoteFetchBytes, counts.fetches.bytes);
  add(Metric::kRemoteFetchRequests, counts.fetches.requests);
  add(Metric::kRemoteFetchErrors, counts.fetches.errors);
  add(Metric::kRemoteDeleteRequests, counts.deletions.requests);
  add(Metric::kRemoteDeleteErrors, counts.deletions.errors);
  add(Metric::kRemoteAuxStateRequests, counts.follower_starts.requests);
  add(Metric::kRemoteAuxStateErrors, counts.follower_starts.errors);
  add(Metric::kRemoteExpiredFetches, counts.expired_fetches);
  add(Metric::kRemoteExpiredSearches, counts.expired_searches);
  add(Metric::kRemoteCopyThrottle, std::chrono::duration<double>(counts.copies.throttled).count());
  add(Metric::kRemoteFetchThrottle, std::chrono::duration<double>(counts.fetches.throttled).count());
  if (counts.fetches.requests > 0) out.add(Metric::kRemoteReadDuration, labels, counts.read_durations);
}

}  // namespace

void ShardTiering::measure(replication::Partition& partition, std::span<const storage::LocalSegment> segments,
                           Progress& state) {
  const runtime::MonotonicTime started_at = now();
  const tiering::RemoteLog remote = context_.remote_log(partition);
  tiering::LocalLog local = local_log_of(partition.log(), segments);
  const tiering::RemoteUsage& usage = state.usage.emplace(tiering::measure_usage(remote, local));
  state.measuring_time = now() - started_at;
  state.total_bytes = usage.bytes + usage.copy_lag_bytes + segments.back().size;

  // What would be uploaded if no transaction were open.
  const Offset stable_end = std::exchange(local.last_stable_offset, local.high_watermark);
  const auto due =
      tiering::next_upload(remote, local, remote.covered_end(local.local_log_start, tiering::Match::kWhole),
                           context_.here.settled_clock().wall_ms());
  state.is_held_by_transaction = due && due->end > stable_end;
  state.upload_due_since = due ? std::optional(state.upload_due_since.value_or(now())) : std::nullopt;
}

runtime::Duration ShardTiering::stall_timeout() const {
  return std::max<runtime::Duration>(10 * interval_, std::chrono::seconds(30));
}

// Old numbers would say that all is well while nothing is uploaded.
bool ShardTiering::has_current_usage(const replication::Partition& partition, const Progress& state) const {
  return state.usage && partition.is_leader() && now() - state.reviewed_at < stall_timeout() &&
         !unavailable_sources_.contains(context_.metadata.source_of(partition.id()));
}

// A partition that waits for its turn while others are uploaded has lag, but no problem.
std::string ShardTiering::upload_problem(const Progress& state) const {
  if (now() - state.reviewed_at >= stall_timeout()) return fmt::format("{} cannot be read", tiering::kMetadataTopic);
  if (!state.upload_error.empty()) return state.upload_error;
  if (!state.upload_due_since || now() - *state.upload_due_since < stall_timeout()) return {};
  if (state.is_held_by_transaction) return "an open transaction holds the next segment back";
  if (state.is_uploading && now() - last_upload_at_ < stall_timeout()) return {};
  const bool is_throttled = context_.tiered.copy_quota.pause(now()) > runtime::Duration(0);
  return fmt::format("no upload has finished for {} s, because {}", stall_timeout() / std::chrono::seconds(1),
                     is_throttled ? "the quota for uploads is used up" : "the store is slow or does not respond");
}

std::string ShardTiering::read_problem(const replication::Partition& partition, const Progress& state) const {
  if (state.usage && state.usage->missing_offsets > 0 && has_current_usage(partition, state)) {
    return fmt::format("{} offsets are in no local or remote segment", state.usage->missing_offsets);
  }
  if (reader_.longest_wait(partition.id()) >= kReadStallTimeout) {
    return fmt::format("a read has waited {} s for the store", kReadStallTimeout.count());
  }
  const auto counts = context_.counts.find(partition.topic());
  if (counts == context_.counts.end()) return {};
  const auto& failures = counts->second.fetches.last_failures;
  const auto last = failures.find(partition.id().partition);
  return last != failures.end() && now() - last->second.at < kReadFailureLifetime ? last->second.message : "";
}

std::string ShardTiering::delete_problem(const replication::Partition& partition, const Progress& state) const {
  const auto checks = context_.object_checks.find(partition.id());
  if (checks != context_.object_checks.end() && !checks->second.error.empty()) {
    return fmt::format("broker {} keeps uploaded segments on disk: {}", context_.here.broker().id().value(),
                       checks->second.error);
  }
  if (!partition.is_leader() || state.delete_error.empty()) return {};
  return "the store keeps expired or incomplete segments: " + state.delete_error;
}

std::optional<TopicPartition> ShardTiering::name_of_unknown(const TopicIdPartition& id, const Progress& state) const {
  if (state.unknown.empty()) return std::nullopt;
  if (const auto replica = context_.here.replicas().find(id); replica != context_.here.replicas().end()) {
    if (!replica->second->is_leader()) return std::nullopt;
    return TopicPartition{replica->second->topic(), id.partition};
  }
  if (context_.here.image()->topics().find(id.topic) != nullptr) return std::nullopt;
  return TopicPartition{fmt::format("{}-{}", context_.metadata.find(id).topic(), id.topic.uuid.to_string()),
                        id.partition};
}

placement::TieringReport ShardTiering::status_report() const {
  placement::TieringReport report;
  for (const auto& [id, state] : progress_) {
    const auto replica = context_.here.replicas().find(id);
    if (replica == context_.here.replicas().end()) continue;
    replication::Partition& partition = *replica->second;
    if (partition.has_failed() || !partition.log().config().tiering.enabled) continue;
    placement::TieringStatus status{.read_problem = read_problem(partition, state),
                                    .delete_problem = delete_problem(partition, state)};
    if (!partition.is_leader() && status.read_problem.empty() && status.delete_problem.empty()) continue;
    if (partition.is_leader()) status.upload_problem = upload_problem(state);
    if (state.usage && has_current_usage(partition, state)) {
      status.remote_bytes = static_cast<std::int64_t>(state.usage->bytes);
      status.upload_lag_bytes = static_cast<std::int64_t>(state.usage->copy_lag_bytes);
    }
    report[{partition.topic(), id.partition}] = std::move(status);
  }
  for (const auto& [id, state] : progress_) {
    const auto name = name_of_unknown(id, state);
    if (!name) continue;
    placement::TieringStatus& status = report[*name];
    status.unknown_segments = std::ssize(state.unknown);
    if (!status.delete_problem.empty()) continue;
    status.delete_problem =
        fmt::format("the store has {} segments that are not part of the log, and may be the only copy of their records",
                    state.unknown.size());
  }
  return report;
}

void ShardTiering::add_leader_samples(replication::Partition& partition, const Progress& state, Samples& out) const {
  const storage::LogConfig& config = partition.log().config();
  const std::string labels = label_text({{"topic", partition.topic()}});
  const auto add = [&](Metric metric, auto value) { out.add(metric, labels, static_cast<double>(value)); };
  if (config.tiering.enabled) add(Metric::kRemoteBlockedPartitions, !upload_problem(state).empty());
  if (!state.usage || !has_current_usage(partition, state)) return;
  add(Metric::kRemoteCopyLagBytes, state.usage->copy_lag_bytes);
  add(Metric::kRemoteCopyLagSegments, state.usage->copy_lag_segments);
  add(Metric::kRemoteDeleteLagBytes, state.delete_lag_bytes);
  add(Metric::kRemoteDeleteLagSegments, state.delete_lag_segments);
  add(Metric::kRemoteLogSize, state.usage->bytes);
  add(Metric::kRemoteSegments, state.usage->segments);
  add(Metric::kRemoteMissingOffsets, state.usage->missing_offsets);
  add(Metric::kRemoteSizeComputationTime, std::chrono::duration<double, std::milli>(state.measuring_time).count());
  const auto put_percent = [&](Metric metric, std::uint64_t bytes, std::int64_t limit) {
    if (limit <= 0) return;
    out.put(metric, label_text({{"topic", partition.topic()}, {"partition", std::to_string(partition.id().partition)}}),
            static_cast<std::int64_t>(bytes) * 100 / limit);
  };
  put_percent(Metric::kRemoteRetentionPercent, state.total_bytes, config.retention_bytes);
  put_percent(Metric::kLocalRetentionPercent, partition.log().size_bytes(), config.tiering.local_retention_bytes);
}

void ShardTiering::add_samples(Samples& out) const {
  for (const auto& [topic, counts] : context_.counts) add_remote_counts(topic, counts, out);
  for (const auto& [id, state] : progress_) {
    const auto replica = context_.here.replicas().find(id);
    if (replica == context_.here.replicas().end() || replica->second->has_failed() || !replica->second->is_leader())
      continue;
    add_leader_samples(*replica->second, state, out);
  }
  const auto shards = static_cast<double>(context_.tiered.shards.size());
  out.raise(Metric::kRemoteMetadataUnavailable, {}, static_cast<double>(unavailable_sources_.size()));
  out.add(Metric::kRemotePendingReads, static_cast<double>(reader_.pending_reads()));
  out.add(Metric::kRemoteCacheBytes, static_cast<double>(reader_.downloads().cached_bytes()));
  out.add(Metric::kRemoteReaderQueue, static_cast<double>(reader_.downloads().slots().waiting()));
  out.add(Metric::kRemoteReaderIdle, reader_.downloads().slots().free_share() / shards);
  out.add(Metric::kRemoteCopierIdle, upload_slots_.free_share() / shards);
}

}  // namespace dohle::broker
