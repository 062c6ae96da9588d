#include "remote/shard_tiering.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/log.h>
#include <base/mark.h>
#include <runtime/settled_clock.h>
#include <runtime/turn.h>
#include <storage/tiered_log.h>

#include "remote/segment_removal.h"
#include "remote/segment_upload.h"

namespace dohle::broker {

using runtime::Task;

namespace {

constexpr std::chrono::seconds kTieringTick{1};
constexpr std::chrono::seconds kReviewRetry{3};
constexpr std::chrono::minutes kIdleCacheLifetime{1};
// The objects of a deleted topic are removed by the leader of its metadata, or after so many reviews by any broker.
constexpr int kReviewsBeforeTakeover = 10;

TopicPartition topic_partition_of(const replication::Partition& partition) {
  return {partition.topic(), partition.id().partition};
}

}  // namespace

ShardTiering::ShardTiering(BrokerShard& here, TieredStorage& tiered, AutoTopicCreator& topic_creator)
    : context_(here, tiered),
      reader_(context_),
      topic_creator_(topic_creator),
      interval_(context_.duration_setting("remote.log.manager.task.interval.ms")) {
  here.set_remote_tier(&reader_);
}

void ShardTiering::start() { runtime::spawn(run()); }

Task<void> ShardTiering::stop() {
  context_.stop.stop();
  context_.resources.store->cancel();
  co_await context_.metadata.close();
  co_await context_.gate.wait_empty();
  reader_.close();
  co_await context_.metadata.save_snapshot(true);
}

void ShardTiering::on_leading(const PartitionRef& partition) {
  if (partition->log().config().tiering.enabled) next_review_ = now();
}

// The next review is soon, so that the snapshot records the deletion. A partition without recorded segments may still
// have objects, so it needs the final sweep too.
void ShardTiering::on_topics_deleted(const std::vector<TopicId>& ids, const std::vector<std::string>& names) {
  for (std::size_t i = 0; i < ids.size(); ++i) {
    for (auto at = progress_.lower_bound({ids[i], 0}); at != progress_.end() && at->first.topic == ids[i]; ++at) {
      context_.metadata.remember(at->first, names[i]);
    }
  }
  context_.metadata.on_topics_deleted(ids);
  next_review_ = now();
}

ShardTiering::Progress& ShardTiering::progress(const TopicIdPartition& id) {
  return progress_.try_emplace(id, Progress{.reviewed_at = now()}).first->second;
}

// A broker that has lost the controller may have been replaced as leader, and may have outdated retention settings.
bool ShardTiering::may_delete(const replication::Partition& partition) const {
  return context_.check_open(partition) && partition.is_leader() &&
         !context_.here.broker().session().may_be_over(now());
}

Task<void> ShardTiering::run() {
  const auto pass = context_.gate.enter();
  if (context_.here.index() == 0) {
    runtime::spawn(report_store_problems());
    runtime::spawn(keep_lease());
  }
  co_await context_.metadata.load_snapshot();
  runtime::MonotonicTime evicted_at = now();
  while (co_await runtime::sleep_for(std::min<runtime::Duration>(interval_, kTieringTick), &context_.stop)) {
    context_.refresh_settings();
    reader_.tick();
    watch_for_disabling();
    if (now() - evicted_at >= kIdleCacheLifetime) {
      evicted_at = now();
      reader_.downloads().evict_idle();
    }
    if (now() < next_review_) continue;
    next_review_ = now() + interval_;
    start_reviews();
    co_await context_.metadata.save_snapshot(false);
  }
}

// The operator may remove remote.log.delete.on.disable again before the next review is due.
void ShardTiering::watch_for_disabling() {
  for (auto& [id, state] : progress_) {
    const auto replica = context_.here.replicas().find(id);
    if (replica == context_.here.replicas().end() || replica->second->has_failed()) continue;
    const storage::TieringConfig& config = replica->second->log().config().tiering;
    if (std::exchange(state.is_tiered, config.enabled) != config.enabled) {
      state.swept_at.reset();
      next_review_ = now();
    }
    state.is_disabled_to_delete = !config.enabled && (state.is_disabled_to_delete || config.delete_on_disable);
  }
}

void ShardTiering::start_reviews() {
  BrokerShard& here = context_.here;
  MetadataTopic& metadata = context_.metadata;
  std::map<std::int32_t, std::set<TopicIdPartition>> by_source;
  for (const auto& [id, partition] : here.replicas()) {
    if (partition->has_failed() || !partition->log().config().tiering.enabled) continue;
    by_source[metadata.source_of(id)].insert(id);
    progress(id).is_tiered = true;  // also so that a first review that never comes is noticed
  }
  if (metadata.partition_count() == 0 && !by_source.empty()) {
    topic_creator_.create(std::string(tiering::kMetadataTopic), {.from_this_node = true});
    next_review_ = std::min(next_review_, now() + kReviewRetry);
    unavailable_sources_ = {0};
  }
  for (std::int32_t source = 0; source < metadata.partition_count(); ++source) {
    if (sources_in_review_.insert(source).second) runtime::spawn(review_source(source, std::move(by_source[source])));
  }
  std::erase_if(progress_, [&](const auto& each) {
    const auto& [id, state] = each;
    const bool has_segments = state.topic_missing_since && !metadata.find(id).topic().empty();
    // on_topics_deleted() is called only after the replicas have been removed.
    const bool awaits_deletion = !state.topic_missing_since && here.image()->topics().find(id.topic) == nullptr &&
                                 now() - state.reviewed_at < kReviewsBeforeTakeover * interval_;
    return !state.is_uploading && !state.is_deleting && !has_segments && !awaits_deletion &&
           !here.replicas().contains(id);
  });
  std::erase_if(context_.object_checks,
                [&](const auto& each) { return !each.second.is_running && !here.replicas().contains(each.first); });
  std::erase_if(context_.counts, [&](const auto& each) { return here.image()->topics().find(each.first) == nullptr; });
}

Task<void> ShardTiering::review_source(std::int32_t source, std::set<TopicIdPartition> partitions) {
  const auto pass = context_.gate.enter();
  BrokerShard& here = context_.here;
  if (const auto synced = co_await context_.metadata.sync(source); synced) {
    unavailable_sources_.erase(source);
    context_.forget_metadata_failures(partitions);
    for (const auto& entry : context_.metadata.cache(source).partitions) partitions.insert(entry.first);
    if (context_.metadata.should_share_snapshot(source) && context_.check_lease()) {
      runtime::spawn(share_snapshot(source));
    }
  } else {
    // One failure is usual while leadership moves.
    if (!unavailable_sources_.insert(source).second) {
      context_.report("reading", {std::string(tiering::kMetadataTopic), source}, synced.error(), nullptr);
    }
    next_review_ = std::min(next_review_, now() + kReviewRetry);
    partitions.clear();
  }
  for (const TopicIdPartition& id : partitions) {
    if (context_.stop.stopped()) break;
    if (here.image()->topics().find(id.topic) == nullptr) {
      review_missing_topic(id, source);
    } else if (const auto replica = here.replicas().find(id); replica != here.replicas().end()) {
      const PartitionRef partition = replica->second;
      const auto reviewed = co_await review(partition);
      if (!reviewed) context_.report("the review", topic_partition_of(*partition), reviewed.error(), nullptr);
    }
    co_await runtime::maybe_yield();
  }
  sources_in_review_.erase(source);
}

Task<void> ShardTiering::share_snapshot(std::int32_t source) {
  const auto pass = context_.gate.enter();
  if (const auto shared = co_await context_.metadata.share_snapshot(source); !shared) {
    context_.report("the upload of a snapshot", {std::string(tiering::kMetadataTopic), source}, shared.error(),
                    nullptr);
  }
}

Task<Result<>> ShardTiering::review(PartitionRef partition) {
  DOHLE_CO_TRY(context_.check_open(*partition));
  storage::Log& log = partition->log();
  const auto segments = co_await storage::TieredLog(log).segments();
  DOHLE_CO_TRY(context_.check_open(*partition));
  if (&partition->log() != &log || !context_.metadata.is_loaded(partition->id())) co_return Result<>{};
  context_.reconcile(*partition);
  const std::int64_t now_ms = context_.here.settled_clock().wall_ms();
  const bool is_tiered = log.config().tiering.enabled;
  Progress& state = progress(partition->id());
  if (std::exchange(state.topic_missing_since, std::nullopt)) state.unknown.clear();
  state.usage.reset();
  state.reviewed_at = now();
  if (!segments || !partition->is_leader()) {
    state.upload_due_since.reset();
    state.delete_error.clear();
    state.swept_at.reset();
    state.unknown.clear();
    state.condemned.clear();
    state.upload_error = segments ? "" : segments.error().message;
  } else {
    // The log start offset moves before any object is deleted.
    const Offset start =
        tiering::retained_log_start(context_.remote_log(*partition), local_log_of(log, *segments), now_ms);
    if (is_tiered && start > log.log_start() && may_delete(*partition)) {
      DOHLE_MARK("tiering.records_expired");
      DOHLE_CO_TRY(partition->delete_records_before(start));
    }
    measure(*partition, *segments, state);
    if (is_tiered && !std::exchange(state.is_uploading, true)) runtime::spawn(run_uploads(partition));
    if (!std::exchange(state.is_deleting, true)) runtime::spawn(run_deletions(partition));
  }
  if (segments && is_tiered) {
    const Offset due_end = tiering::local_retention_end(local_log_of(log, *segments), now_ms);
    start_object_checks(partition, log.has_damage() ? log.log_end() : due_end);
  }
  // Local retention deletes a damaged segment that has been uploaded, which ends its repair.
  if (is_tiered && log.has_damage()) DOHLE_CO_TRY(co_await log.delete_old_segments_waiting(now_ms));
  DOHLE_CO_TRY(segments);
  co_return Result<>{};
}

Task<void> ShardTiering::run_uploads(PartitionRef partition) {
  const auto pass = context_.gate.enter();
  Result<bool> has_uploaded = true;
  while (has_uploaded.value_or(false)) has_uploaded = co_await upload_next(partition);
  if (!has_uploaded) {
    DOHLE_MARK("tiering.upload_failed");
    context_.report("an upload", topic_partition_of(*partition), has_uploaded.error(),
                    &context_.counts[partition->topic()].copies);
  }
  Progress& state = progress(partition->id());
  state.is_uploading = false;
  const bool has_failed = !has_uploaded && has_uploaded.error().code != Errc::kNotLeader;
  state.upload_error = has_failed ? has_uploaded.error().message : "";
}

// Partitions take turns after each segment.
Task<Result<bool>> ShardTiering::upload_next(PartitionRef partition) {
  const auto slot = co_await upload_slots_.acquire();
  // Every attempt is recorded, and stays in all brokers' memory until the store is back. Listing may be denied.
  if (!progress(partition->id()).failed_uploads.empty()) {
    const objects::ListRequest probe{.prefix = context_.names(partition->id(), partition->topic()).folder(),
                                     .max_keys = 1};
    const auto listed = co_await context_.resources.store->list(probe);
    if (!listed && listed.error().code != Errc::kPermissionDenied) co_return fail(listed.error());
  }
  DOHLE_CO_TRY(context_.check_open(*partition));
  storage::Log& log = partition->log();
  const auto segments = co_await storage::TieredLog(log).segments();
  DOHLE_CO_TRY(context_.check_open(*partition));
  if (!partition->is_leader() || &partition->log() != &log) co_return false;
  DOHLE_CO_TRY(segments);
  const tiering::RemoteLog remote = context_.without_lost_segments(*partition);
  const Offset tiered_end = remote.covered_end(log.local_log_start(), tiering::Match::kWhole);
  auto segment =
      tiering::next_upload(remote, local_log_of(log, *segments), tiered_end, context_.here.settled_clock().wall_ms());
  if (!segment) co_return false;
  const LeaderEpoch epoch = partition->leader_epoch();
  DOHLE_CO_TRY(co_await check_store(partition));
  DOHLE_CO_TRY(context_.check_open(*partition));
  if (partition->leader_epoch() != epoch || &partition->log() != &log) co_return false;
  if (segment->end <= log.local_log_start()) co_return true;  // deleted meanwhile

  Progress& state = progress(partition->id());
  state.uploading = segment->id = context_.here.shard().random().uuid();
  ++context_.counts[partition->topic()].copies.requests;
  bool may_finish = false;
  const auto uploaded =
      co_await upload_segment(&context_, partition, {partition->id(), partition->topic(), *segment}, &may_finish);
  state.uploading = {};
  if (!may_finish && context_.metadata.find(partition->id()).find(segment->id) != nullptr) {
    state.failed_uploads.insert(segment->id);
  }
  DOHLE_CO_TRY(uploaded);
  DOHLE_CO_TRY(context_.check_open(*partition));
  DOHLE_MARK("tiering.segment_uploaded");
  log::info("tiering", "{}-{}: uploaded the offsets {} to {}", partition->topic(), partition->id().partition,
            segment->start.value(), segment->end.prev().value());
  context_.counts[partition->topic()].copies.bytes += segment->size;
  state.upload_error.clear();
  state.upload_due_since.reset();
  last_upload_at_ = now();
  context_.reconcile(*partition);
  // It does not count if another leader has deleted it meanwhile; the next review decides.
  co_return context_.remote_log(*partition).find(segment->end.prev(), tiering::Match::kWhole).has_value();
}

// A segment that this broker cannot find or decode stays until retention, although it has been uploaded again: it is
// intact if this broker has the wrong store or key.
tiering::RemotePartition::Segments ShardTiering::deletable_segments(replication::Partition& partition) {
  Progress& state = progress(partition.id());
  state.delete_lag_segments = state.delete_lag_bytes = 0;
  if (!may_delete(partition)) return {};
  const tiering::RemoteLog remote = context_.without_lost_segments(partition);
  tiering::LocalLog local = local_log_of(partition.log());
  if (state.is_disabled_to_delete) local.config.tiering.delete_on_disable = true;
  const std::int64_t now_ms = context_.here.settled_clock().wall_ms();
  std::erase_if(state.failed_uploads, [&](const Uuid& id) { return remote.partition().find(id) == nullptr; });
  tiering::RemotePartition::Segments due;
  for (const tiering::RemoteSegment& segment : remote.partition().segments()) {
    if (segment.id == state.uploading) continue;
    const bool is_unwanted =
        !local.config.tiering.enabled &&
        (state.condemned.contains(segment.id) || tiering::is_expired(segment.max_timestamp, local.config, now_ms));
    if (!is_unwanted && !state.failed_uploads.contains(segment.id) &&
        !tiering::is_deletable(segment, remote, local, partition.leader_epoch())) {
      continue;
    }
    ++state.delete_lag_segments;
    state.delete_lag_bytes += segment.size;
    due.push_back(segment);
  }
  return due;
}

Task<Result<>> ShardTiering::sweep_partition(PartitionRef partition) {
  Progress& state = progress(partition->id());
  state.swept_at = now();
  const auto rules = [&]() -> Result<SweepRules> {
    if (!may_delete(*partition)) return fail(Errc::kNotLeader);
    return SweepRules{
        .condemned = std::exchange(state.condemned, {}),
        .config = partition->log().config(),
        .min_age = context_.duration_setting("remote.log.orphan.sweep.interval.ms"),
        .incomplete_below = tiering::sweep_limit(context_.remote_log(*partition), local_log_of(partition->log()))};
  };
  DOHLE_CO_ASSIGN(std::set<Uuid> kept, co_await sweep(&context_, partition->id(), partition->topic(), rules));
  DOHLE_CO_TRY(context_.check_open(*partition));
  if (!partition->log().config().tiering.enabled) {
    for (const auto& segment : context_.metadata.find(partition->id()).segments()) kept.insert(segment.id);
  }
  if (kept.size() > state.unknown.size()) {
    log::warn("tiering", "{}-{}: keeping {} remote segments that are not part of the log", partition->topic(),
              partition->id().partition, kept.size());
  }
  state.unknown = std::move(kept);
  co_return Result<>{};
}

Task<void> ShardTiering::run_deletions(PartitionRef partition) {
  const auto pass = context_.gate.enter();
  Progress& state = progress(partition->id());
  Result<> done;
  const bool is_sweep_due =
      !state.swept_at || now() - *state.swept_at >= context_.duration_setting("remote.log.orphan.sweep.interval.ms");
  const std::int64_t missing_offsets = state.usage ? state.usage->missing_offsets : 0;
  if (missing_offsets == 0 || is_sweep_due) state.searched_missing_offsets = 0;
  if (missing_offsets != state.searched_missing_offsets) {
    const auto slot = co_await deletion_slots_.acquire();
    const auto restored = co_await restore_from_manifests(partition);
    if (restored) state.searched_missing_offsets = missing_offsets;
    if (restored) state.swept_at.reset();
    if (!restored) context_.report("restoring metadata", topic_partition_of(*partition), restored.error(), nullptr);
  }
  for (bool has_more = true; done && has_more;) {
    const auto slot = co_await deletion_slots_.acquire();
    auto due = deletable_segments(*partition);
    has_more = !due.empty();
    if (has_more) {
      done = co_await delete_segments(&context_, std::move(due), partition->id(), partition->topic());
    } else if (may_delete(*partition) && context_.check_lease() &&
               (is_sweep_due || !state.swept_at || !state.condemned.empty())) {
      done = co_await sweep_partition(partition);
    }
  }
  if (!done) {
    context_.report("a deletion", topic_partition_of(*partition), done.error(),
                    &context_.counts[partition->topic()].deletions);
  }
  const bool has_failed = !done && done.error().code != Errc::kNotLeader;
  state.delete_error = has_failed && state.delete_lag_segments > 0 ? done.error().message : "";
  state.is_deleting = false;
}

placement::TieringReport ShardTiering::delete_unknown_segments(const placement::TieringReport& partitions) {
  placement::TieringReport accepted;
  for (auto& [id, state] : progress_) {
    const auto name = name_of_unknown(id, state);
    if (!name || !partitions.contains(*name)) continue;
    log::warn("tiering", "{}-{}: deleting {} unknown remote segments on request", name->topic, name->partition,
              state.unknown.size());
    accepted[*name].unknown_segments = std::ssize(state.unknown);
    state.condemned = state.unknown;
    next_review_ = now();
  }
  return accepted;
}

// A topic whose deletion this broker has not seen may be newer than its metadata, or lost by a restore of the
// controllers. Only deletions that are already recorded are then finished.
void ShardTiering::review_missing_topic(const TopicIdPartition& id, std::int32_t source) {
  const tiering::RemotePartition& remote = context_.metadata.find(id);
  const bool is_deleted = remote.is_topic_deleted;
  Progress& state = progress(id);
  state.usage.reset();
  state.unknown.clear();
  if (!is_deleted && remote.segments().empty()) return context_.metadata.forget(id);
  // A broker that has lost the controller does not know which topics exist.
  if (!state.topic_missing_since || (!is_deleted && context_.here.broker().session().may_be_over(now()))) {
    state.topic_missing_since = now();
  }
  const bool leads = context_.metadata.leads(source);
  const runtime::Duration delay = is_deleted && leads ? runtime::Duration(0) : kReviewsBeforeTakeover * interval_;
  const runtime::Duration waited = now() - *state.topic_missing_since;
  if (waited < delay) return;
  for (const tiering::RemoteSegment& segment : remote.segments()) {
    if (leads && !is_deleted && segment.state != tiering::SegmentState::kDeleteStarted)
      state.unknown.insert(segment.id);
  }
  // By then every write that was in flight has taken effect.
  const bool is_final =
      is_deleted && waited >= delay + (2 * context_.duration_setting("remote.log.storage.request.timeout.ms"));
  if (!std::exchange(state.is_deleting, true)) runtime::spawn(run_topic_deletion(id, is_final));
}

Task<void> ShardTiering::run_topic_deletion(TopicIdPartition id, bool is_final) {
  const auto pass = context_.gate.enter();
  const std::string topic = context_.metadata.find(id).topic();
  Progress& state = progress(id);
  Result<> done;
  for (bool has_more = true; done && has_more;) {
    const auto slot = co_await deletion_slots_.acquire();
    const tiering::RemotePartition& remote = context_.metadata.find(id);
    tiering::RemotePartition::Segments due = remote.segments();
    std::erase_if(due, [&](const tiering::RemoteSegment& segment) {
      return !remote.is_topic_deleted && segment.state != tiering::SegmentState::kDeleteStarted &&
             !state.condemned.contains(segment.id);
    });
    has_more = !due.empty();
    if (has_more) {
      DOHLE_MARK("tiering.deleted_topic_removed");
      done = co_await delete_segments(&context_, std::move(due), id, topic);
    } else if (is_final) {
      const auto swept = co_await sweep(&context_, id, topic, [] { return SweepRules{.removes_all = true}; });
      if (!swept) done = fail(swept.error());
      if (swept && context_.metadata.find(id).segments().empty()) context_.metadata.forget(id);
    }
  }
  if (!done) context_.report("a deletion", {topic, id.partition}, done.error(), &context_.counts[topic].deletions);
  state.is_deleting = false;
}

}  // namespace dohle::broker
