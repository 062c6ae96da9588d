#include <replication/replica_health.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <string_view>
#include <utility>

#include <base/log.h>
#include <base/mark.h>
#include <metadata/features.h>
#include <replication/replica_repair.h>
#include <storage/log_manager.h>

namespace dohle::replication {

using runtime::Task;

namespace {

constexpr std::chrono::milliseconds kHealthReviewInterval{200};
constexpr std::chrono::seconds kWithdrawalRequestInterval{1};
constexpr std::chrono::seconds kFetchPauseAfterWithdrawal{3};
constexpr std::chrono::seconds kRepairRetryInterval{1};
constexpr std::chrono::seconds kRepairRetryIntervalWithoutSpace{30};
constexpr std::size_t kMaxConcurrentRepairs = 4;

ReplicaStatus status_in_metadata(const metadata::PartitionRegistration& registration, std::int32_t self) {
  const auto has_self = [self](const auto& ids) { return std::ranges::find(ids, self) != ids.end(); };
  return {.has_leader = registration.has_leader(),
          .is_leader = registration.leader == self,
          .is_in_isr = registration.is_in_sync(self),
          .is_electable =
              registration.is_in_sync(self) || has_self(registration.elr) || has_self(registration.last_known_elr),
          .is_withdrawn = registration.directory(self) == metadata::kDirectoryLost,
          .isr_size = registration.isr.size()};
}

// Without `partition`, its log could not be created.
bool is_unwritable(const Partition* partition) {
  return partition == nullptr || partition->log().is_disk_full() || partition->log().is_disk_stalled();
}

}  // namespace

ReplicaHealth::Time ReplicaHealth::now() const { return here_.shard().clock().now(); }

void ReplicaHealth::on_applied(Partition& partition, const metadata::PartitionRegistration& registration) {
  if (partition.has_failed()) return;
  const bool is_withdrawn = registration.directory(here_.broker().id().value()) == metadata::kDirectoryLost;
  if (!is_withdrawn && !is_unwritable(&partition) && !partition.log().has_damage()) return;
  if (Watched* watched = watch(partition.id())) watched->was_withdrawn |= is_withdrawn;
}

void ReplicaHealth::on_no_space(const TopicIdPartition& id) {
  Watched* watched = watch(id);
  if (watched != nullptr) watched->append_failed = watched->has_run_out = true;
  if (stop_.stopped() || now() < alert_at_) return;
  alert_at_ = now() + kWithdrawalRequestInterval;
  for (ReplicaHealth* other : all_.instances()) {
    other->here_.shard().executor().post([other] { other->watch_full_directories(); });
  }
}

void ReplicaHealth::on_damage(const TopicIdPartition& id) { watch(id); }

// A follower may be stuck in an append or a sync, which would never report a failure.
void ReplicaHealth::on_disk_stalled() {
  if (stop_.stopped()) return;
  for (const auto& [id, partition] : here_.replicas()) {
    if (partition->has_failed() || !partition->log().is_disk_stalled()) continue;
    if (Watched* watched = watch(id)) watched->append_failed = true;
  }
}

void ReplicaHealth::watch_full_directories() {
  if (stop_.stopped()) return;
  for (const auto& [id, partition] : here_.replicas()) {
    if (partition->is_leader() && !partition->has_failed() && partition->log().is_disk_full()) watch(id);
  }
}

// Null when there is nobody to take over or to repair from.
ReplicaHealth::Watched* ReplicaHealth::watch(const TopicIdPartition& id) {
  const auto* registration = here_.image()->topics().find(id);
  if (stop_.stopped() || registration == nullptr) return nullptr;
  const bool is_withdrawn = registration->directory(here_.broker().id().value()) == metadata::kDirectoryLost;
  if (registration->replicas.size() < 2 && !is_withdrawn) return nullptr;
  Watched& watched = watched_[id];
  if (!std::exchange(is_running_, true)) runtime::spawn(run());
  return &watched;
}

runtime::Duration ReplicaHealth::fetch_pause(const TopicIdPartition& id) const {
  const auto at = watched_.find(id);
  return at == watched_.end() ? runtime::Duration(0) : std::max(at->second.fetch_at - now(), runtime::Duration(0));
}

Task<void> ReplicaHealth::run() {
  const auto pass = gate_.enter();
  co_await runtime::yield();  // the caller is in the middle of an append or a read
  while (!watched_.empty() && !stop_.stopped()) {
    for (auto at = watched_.begin(); at != watched_.end();) {
      const bool stays = review(at->first, at->second) || at->second.is_repairing;
      at = stays ? std::next(at) : watched_.erase(at);
    }
    co_await runtime::sleep_for(kHealthReviewInterval, &stop_);
  }
  is_running_ = false;
}

// Without `partition`, its log could not be created.
ReplicaStatus ReplicaHealth::status_of(const TopicIdPartition& id, Partition* partition,
                                       const metadata::PartitionRegistration& registration,
                                       const Watched& watched) const {
  const std::int32_t self = here_.broker().id().value();
  ReplicaStatus out = status_in_metadata(registration, self);
  out.is_withdrawn |= watched.is_requested;
  out.is_electable &= watched.was_withdrawn;
  out.cannot_append = watched.append_failed;
  out.successors = here_.successors(id).size();
  if (partition == nullptr) {
    out.is_unfit_to_lead = true;
    out.is_healthy = false;
    return out;
  }
  const storage::Log& log = partition->log();
  out.min_isr = static_cast<std::size_t>(std::max(log.config().min_insync_replicas, 1));
  // Internal topics are written from the directory's reserve for as long as that lasts.
  const bool is_full = log.is_disk_full() && (watched.has_run_out || !partition->topic().starts_with("__"));
  const bool is_damaged = watched.damage_end != kNoOffset;
  // Damage above the high watermark may have no other copy, so a successor could not repair it.
  const bool others_have_it = is_damaged && watched.damage_end <= log.high_watermark();
  out.is_unfit_to_lead = is_full || log.is_disk_stalled() || others_have_it;
  out.is_healthy = !is_full && !log.is_disk_stalled() && !is_damaged;
  out.cannot_append |= log.is_disk_stalled() && out.is_in_isr && log.acknowledged_end() < log.log_end();
  return out;
}

bool ReplicaHealth::review(const TopicIdPartition& id, Watched& watched) {
  const metadata::ImageRef image = here_.image();
  const auto* registration = image->topics().find(id);
  if (registration == nullptr || !registration->is_replica(here_.broker().id().value())) return false;
  const auto found = here_.replicas().find(id);
  Partition* const partition = found == here_.replicas().end() ? nullptr : found->second.get();
  if (partition != nullptr && partition->has_failed()) {
    // The controller is to know which directory the replica failed with.
    if (watched.was_withdrawn) return_replica(*partition, watched);
    return false;
  }
  if (!is_unwritable(partition)) watched.append_failed = watched.has_run_out = false;
  const bool is_suspect = partition != nullptr && partition->log().has_damage() && registration->replicas.size() > 1;
  if (!is_suspect) watched.damage_end = kNoOffset;

  const ReplicaStatus status = status_of(id, partition, *registration, watched);
  const bool can_withdraw = metadata::MetadataVersion(image->features().metadata_version()).has_directory_assignment();
  const WithdrawalStep step = can_withdraw ? next_withdrawal_step(status) : WithdrawalStep::kNone;
  const bool leads = partition != nullptr && partition->is_leader();
  if (partition != nullptr) partition->set_unfit(step == WithdrawalStep::kWithdraw || status.is_withdrawn);
  if (now() >= watched.request_at) {
    if (step == WithdrawalStep::kWithdraw && (!leads || partition->is_drained())) {
      withdraw(id, watched, status.is_leader, partition);
    }
    if (step == WithdrawalStep::kReturn && partition != nullptr) return_replica(*partition, watched);
    watched.append_failed = false;
  }
  if (is_suspect && !watched.is_repairing && now() >= watched.repair_at && repairs_ < kMaxConcurrentRepairs) {
    runtime::spawn(repair(found->second));
  }
  return is_suspect || !status.is_healthy || status.is_withdrawn || step != WithdrawalStep::kNone;
}

void ReplicaHealth::withdraw(const TopicIdPartition& id, Watched& watched, bool is_leader, const Partition* partition) {
  const bool is_stalled = partition != nullptr && partition->log().is_disk_stalled();
  const std::string_view disk_problem = is_stalled ? "the disk has stalled" : "the disk is full";
  DOHLE_MARK("replication.replica_withdrew");
  if (!std::exchange(watched.is_requested, true)) {
    log::warn("replication", "{}-{}: {} because {}", here_.image()->topics().find(id.topic)->name, id.partition,
              is_leader ? "giving up leadership" : "leaving the ISR",
              is_unwritable(partition) ? disk_problem : "its log is damaged");
  }
  watched.was_withdrawn = true;
  watched.request_at = now() + kWithdrawalRequestInterval;
  if (is_unwritable(partition)) watched.fetch_at = now() + kFetchPauseAfterWithdrawal;
  assigner_.assigned(id, metadata::kDirectoryLost);
}

void ReplicaHealth::return_replica(const Partition& partition, Watched& watched) {
  const storage::LogDirectory* directory = logs_.directory_of(partition.name());
  if (directory == nullptr) return;
  if (std::exchange(watched.is_requested, false) && !partition.has_failed()) {
    log::info("replication", "{}-{} is available for leadership again", partition.topic(), partition.id().partition);
  }
  watched.request_at = now() + kWithdrawalRequestInterval;
  watched.fetch_at = {};
  assigner_.assigned(partition.id(), directory->id());
}

Task<void> ReplicaHealth::repair(PartitionRef partition) {
  const auto pass = gate_.enter();
  Watched& watched = watched_.at(partition->id());
  watched.is_repairing = true;
  ++repairs_;
  const auto done = co_await scan_and_repair(partition, watched);
  --repairs_;
  watched.is_repairing = false;
  if (done || done.error().code == Errc::kClosed) co_return;
  const bool lacks_space = done.error().code == Errc::kNoSpace;
  watched.repair_at = now() + (lacks_space ? kRepairRetryIntervalWithoutSpace : kRepairRetryInterval);
  if (std::exchange(watched.repair_error, done.error().message) == done.error().message) co_return;
  log::warn("replication", "{}-{} cannot be repaired yet: {}", partition->topic(), partition->id().partition,
            done.error().message);
}

Task<Result<>> ReplicaHealth::scan_and_repair(const PartitionRef& partition, Watched& watched) {
  ReplicaRepair attempt(here_, partition, stop_);
  DOHLE_CO_ASSIGN(auto ranges, co_await partition->log().find_damage(stop_));
  if (ranges.empty()) {
    watched.repair_at = now() + kRepairRetryInterval;  // whatever made it suspect may do so again at once
    co_return Result<>{};
  }
  if (std::exchange(watched.damage_end, ranges.back().end) != kNoOffset) {
    co_return co_await attempt.run(std::move(ranges));
  }
  // The next review decides about leadership first.
  for (const storage::DamagedRange& range : ranges) {
    log::error("replication", "{}-{}: {} offsets from {} on are damaged; fetching them from other replicas",
               partition->topic(), partition->id().partition, range.end - range.first, range.first.value());
  }
  co_return Result<>{};
}

Task<void> ReplicaHealth::close() {
  stop_.stop();
  return gate_.wait_empty();
}

}  // namespace dohle::replication
