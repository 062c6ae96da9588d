#include "remote/remote_context.h"

#include <algorithm>
#include <chrono>

#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <runtime/settled_clock.h>
#include <storage/tiered_log.h>

namespace dohle::broker {

tiering::LocalLog local_log_of(const storage::Log& log, std::span<const storage::LocalSegment> segments) {
  return {.log_start = log.log_start(),
          .local_log_start = log.local_log_start(),
          .high_watermark = log.high_watermark(),
          .last_stable_offset = log.last_stable_offset(),
          .segments = segments,
          .config = log.config()};
}

RemoteContext::RemoteContext(BrokerShard& shard, TieredStorage& tiered_storage)
    : here(shard),
      tiered(tiered_storage),
      resources(tiered.shards[shard.index()]),
      metadata(shard, *resources.encoder, *resources.store, tiered.config.prefix),
      settings_(shard.broker().config()) {
  resources.context = this;
}

runtime::Duration RemoteContext::duration_setting(std::string_view name) const { return settings().get_duration(name); }

void RemoteContext::refresh_settings() {
  const auto& configs = here.image()->configs();
  const auto& cluster = configs.of(metadata::ConfigResourceType::kBroker, "");
  const auto& broker = configs.of(metadata::ConfigResourceType::kBroker, std::to_string(here.broker().id().value()));
  if (cluster != settings_.cluster() || broker != settings_.broker())
    settings_ = settings_.with_dynamic(cluster, broker);
  if (here.index() != 0) return;
  const auto now = here.shard().clock().now();
  const std::int64_t copy_rate = settings().get_long("remote.log.manager.copy.max.bytes.per.second");
  tiered.copy_quota.set_rate(std::min(copy_rate, tiered.config.upload_bytes_per_second), now);
  tiered.fetch_quota.set_rate(settings().get_long("remote.log.manager.fetch.max.bytes.per.second"), now);
}

Result<> RemoteContext::check_open(const replication::Partition& partition) const {
  if (stop.stopped() || partition.has_failed()) return fail(Errc::kNotLeader, "the replica is closed");
  return {};
}

Result<> RemoteContext::check_lease() const {
  const tiering::LeaseState state = tiered.lease_state.load();
  const std::int32_t broker = here.broker().id().value();
  if (state == tiering::LeaseState::kHeld) return {};
  if (state == tiering::LeaseState::kWaiting) return fail(Errc::kNotLeader, "the previous lease has not expired");
  if (state == tiering::LeaseState::kUnreadable) {
    return fail(Errc::kStorage, fmt::format("broker {} cannot read its lease in the store", broker));
  }
  return fail(Errc::kInvalidConfig,
              fmt::format("broker {} neither uploads nor deletes objects, because a copy of its disk runs in another "
                          "cluster with the same store. Stop the cloned cluster or give it its own copy of the objects "
                          "(remote.log.storage.url), and restart this broker",
                          broker));
}

tiering::RemoteLog RemoteContext::remote_log(replication::Partition& partition) const {
  storage::Log& log = partition.log();
  return {metadata.find(partition.id()), storage::TieredLog(log).leader_epochs(), log.log_end()};
}

tiering::RemoteLog RemoteContext::present_segments(replication::Partition& partition) const {
  return remote_log(partition).only([this, id = partition.id()](const tiering::RemoteSegment& segment) {
    const auto checks = object_checks.find(id);
    return checks != object_checks.end() && checks->second.present.contains(segment.id);
  });
}

tiering::RemoteLog RemoteContext::without_lost_segments(replication::Partition& partition) const {
  return remote_log(partition).only([this, id = partition.id()](const tiering::RemoteSegment& segment) {
    const auto checks = object_checks.find(id);
    return checks == object_checks.end() || !checks->second.lost.contains(segment.id);
  });
}

void RemoteContext::reconcile(replication::Partition& partition) const {
  storage::Log& log = partition.log();
  if (!log.config().tiering.enabled || !metadata.is_loaded(partition.id())) return;
  if (const Offset start = tiering::recovered_log_start(remote_log(partition), local_log_of(log));
      start > log.log_start()) {
    DOHLE_MARK("tiering.log_start_recovered");
    static_cast<void>(partition.is_leader() ? partition.delete_records_before(start).has_value()
                                            : log.delete_records_before(start).has_value());
  }
  storage::TieredLog tiered_log(log);
  if (const auto missing = remote_log(partition).missing_epochs(log.log_start()); !missing.empty()) {
    DOHLE_MARK("tiering.epochs_restored");
    tiered_log.prepend_leader_epochs(missing);
  }
  tiered_log.set_tiered_end(present_segments(partition).covered_end(log.local_log_start(), tiering::Match::kWhole));
}

runtime::Task<Result<>> RemoteContext::refresh(PartitionRef partition) {
  const auto synced = co_await metadata.sync(metadata.source_of(partition->id()));
  DOHLE_CO_TRY(check_open(*partition));
  if (synced) reconcile(*partition);
  co_return synced;
}

runtime::Task<Result<bool>> RemoteContext::is_object_lost(const SegmentRef& ref, std::string_view suffix) {
  const auto read = co_await resources.store->get(stem(ref) + std::string(suffix), {0, 1});
  if (!read && objects::is_transient(read.error())) co_return fail(Errc::kStorage, read.error().message);
  if (read || read.error().code != Errc::kNotFound) co_return false;
  co_return co_await is_still_finished(ref);
}

runtime::Task<Result<bool>> RemoteContext::is_still_finished(const SegmentRef& ref) {
  DOHLE_CO_TRY(co_await metadata.sync(metadata.source_of(ref.partition)));
  const tiering::RemoteSegment* const segment = metadata.find(ref.partition).find(ref.segment.id);
  co_return segment != nullptr && segment->state == tiering::SegmentState::kCopyFinished;
}

tiering::ObjectNames RemoteContext::names(const TopicIdPartition& partition, std::string_view topic) const {
  return {tiered.config.prefix, topic, partition};
}

std::string RemoteContext::stem(const SegmentRef& ref) const {
  return names(ref.partition, ref.topic).stem(ref.segment);
}

tiering::SegmentEvent RemoteContext::event(const SegmentRef& ref, tiering::SegmentState state) const {
  tiering::SegmentEvent out{ref.partition, ref.topic, here.broker().id(), here.settled_clock().wall_ms(), ref.segment};
  out.segment.state = state;
  return out;
}

void RemoteContext::report(std::string_view activity, const TopicPartition& partition, const Error& error,
                           OperationCounts* counted, Offset offset) {
  if (stop.stopped() || error.code == Errc::kNotLeader || error.code == Errc::kOffsetOutOfRange) return;
  const runtime::MonotonicTime now = here.shard().clock().now();
  if (counted != nullptr) {
    ++counted->errors;
    counted->last_failures[partition.partition] = {now, error.code, error.message, offset};
  }
  const auto [last, is_first] = reported_at_.try_emplace(std::string(activity), now);
  if (!is_first && now - last->second < std::chrono::minutes(1)) return;
  last->second = now;
  log::warn("tiering", "{}-{}: {} failed: {}", partition.topic, partition.partition, activity, error.message);
}

void RemoteContext::forget_metadata_failures(const std::set<TopicIdPartition>& partitions) {
  for (const TopicIdPartition& id : partitions) {
    const auto* const topic = here.image()->topics().find(id.topic);
    const auto counted = topic == nullptr ? counts.end() : counts.find(topic->name);
    if (counted == counts.end()) continue;
    std::erase_if(counted->second.fetches.last_failures, [&](const auto& each) {
      return each.first == id.partition && each.second.code == Errc::kRemoteMetadata;
    });
  }
}

}  // namespace dohle::broker
