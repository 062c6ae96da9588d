#include "node/watchdog.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/collections.h>
#include <base/log.h>
#include <base/mark.h>
#include <metadata/features.h>

#include "authentication/node_security.h"
#include "node/broker_part.h"
#include "node/delay_reporter.h"
#include "node/quorum_part.h"

namespace dohle::broker {
namespace {

constexpr runtime::Duration kProbeInterval = 2 * metadata::kDelayReportInterval;
// By then, followers that make no progress have left the ISR by Kafka's default.
constexpr std::chrono::seconds kMaxShutdownDrain{60};
constexpr std::chrono::milliseconds kShutdownDrainCheckInterval{5};
constexpr std::chrono::minutes kDescriptorShortageMemory{1};

runtime::Task<runtime::Unit> metadata_applied(BrokerShard* shard) {
  co_await shard->settled();
  co_return runtime::Unit{};
}

}  // namespace

Watchdog::Watchdog(Parts parts) : parts_(std::move(parts)), shard_waits_(parts_.shards.size()) {
  for (const auto& directory : parts_.logs.directories()) {
    disks_.push_back(std::make_unique<DiskWatch>(parts_.shards, *directory, parts_.stall_timeout));
  }
}

void Watchdog::start(metadata::BrokerLifecycle* lifecycle) {
  lifecycle_ = lifecycle;
  runtime::spawn(run());
}

runtime::Task<void> Watchdog::first_probes() {
  constexpr int kMaxWaitMs = 1000;
  const auto has_been_probed = [](const auto& disk) { return disk->has_been_probed(); };
  for (int waited_ms = 0; waited_ms < kMaxWaitMs && !std::ranges::all_of(disks_, has_been_probed); ++waited_ms) {
    co_await runtime::sleep_for(std::chrono::milliseconds(1));
  }
}

runtime::Task<void> Watchdog::stop() {
  stop_.stop();
  co_await gate_.wait_empty();
  for (const auto& disk : disks_) co_await disk->stop();
}

// Waits are counted in ticks, so that a pause of the whole process is not blamed on a disk or a shard.
runtime::Task<void> Watchdog::run() {
  const auto pass = gate_.enter();
  const runtime::Clock& clock = parts_.shards.at(0).clock();
  runtime::Duration paused_for;
  runtime::Duration since_probes = kProbeInterval;
  while (!stop_.stopped()) {
    if (since_probes >= kProbeInterval) {
      since_probes = {};
      watch_disks(kProbeInterval);
      watch_shards(kProbeInterval);
      if (parts_.is_short_of_descriptors && parts_.is_short_of_descriptors()) parts_.server.evict_connections();
    }
    const runtime::MonotonicTime now = clock.now();
    if (reporter_ != nullptr) {
      parts_.broker.broker().session().note_awake(reporter_->silence_deadline(now), now);
      reporter_->report(measure_flushes(paused_for > runtime::Duration(0)), paused_for);
    }
    apply(metadata::decide_fitness(fitness_evidence()));
    const bool has_peers = reporter_ != nullptr && reporter_->has_peers();
    const runtime::Duration interval = has_peers ? metadata::kDelayReportInterval : kProbeInterval;
    co_await runtime::sleep_for(interval, &stop_);
    since_probes += interval;
    const runtime::Duration lateness = clock.now() - (now + interval);
    paused_for = lateness > metadata::kDelayReportInterval ? lateness : runtime::Duration(0);
  }
}

void Watchdog::watch_disks(runtime::Duration elapsed) {
  for (const auto& disk : disks_) {
    const storage::Disk& state = disk->directory().disk();
    const bool was_stalled = state.is_stalled();
    disk->tick(elapsed);
    if (state.is_stalled() && !was_stalled) parts_.broker.directory_stalled();
  }
}

std::map<std::string, metadata::Delay> Watchdog::measure_flushes(bool was_paused) {
  std::map<std::string, metadata::Delay> flushes;
  const metadata::DemotionLimits limits = reporter_->limits();
  is_metadata_disk_hung_ = false;
  for (const auto& disk : disks_) {
    const storage::LogDirectory& directory = disk->directory();
    if (directory.offline() || !reporter_->compares_disks()) continue;
    const metadata::Delay delay = disk->measure(limits, was_paused);
    if (parts_.logs.directory(directory.id()) != nullptr) flushes[directory.path()] = delay;
    if (&directory == &parts_.logs.metadata_directory()) is_metadata_disk_hung_ = delay.waiting >= limits.hung_disk();
  }
  return flushes;
}

bool Watchdog::has_stalled_disk() const {
  return std::ranges::any_of(disks_, [](const auto& disk) { return disk->directory().disk().is_stalled(); });
}

// A shard blocks in a file operation of its own. Its metadata updates wait behind one that needs the stalled disk;
// without a stalled disk they may just be many.
void Watchdog::watch_shards(runtime::Duration elapsed) {
  std::optional<std::size_t> blocked;
  for (std::size_t shard = 0; shard < shard_waits_.size(); ++shard) {
    ShardWaits& waits = shard_waits_[shard];
    if (waits.to_run) {
      *waits.to_run += elapsed;
      if (*waits.to_run >= parts_.stall_timeout) blocked = shard;
    } else if (waits.to_apply_metadata) {
      *waits.to_apply_metadata += elapsed;
      const bool waits_for_disk = *waits.to_apply_metadata >= metadata::kMaxReliableWriteAge && has_stalled_disk();
      if (waits_for_disk) blocked = shard;
    } else {
      runtime::spawn(ping_shard(shard));
    }
  }
  if (blocked && !blocked_shard_) {
    DOHLE_MARK("broker.shard_blocked");
    log::error("broker", "Shard {} is blocked, probably by a disk; handing over to other nodes.", *blocked);
  }
  if (!blocked && blocked_shard_) log::info("broker", "No shard is blocked any more.");
  blocked_shard_ = blocked;
}

runtime::Task<void> Watchdog::ping_shard(std::size_t shard) {
  const auto pass = gate_.enter();
  ShardWaits& waits = shard_waits_[shard];
  runtime::Shard& target = parts_.shards.at(shard);
  waits.to_run.emplace();
  co_await runtime::submit_to(target, [] { return runtime::Unit{}; });
  waits = {.to_run = std::nullopt, .to_apply_metadata = runtime::Duration(0)};
  BrokerShard* const replicas = &parts_.broker.broker().at(shard);
  co_await runtime::submit_to(target, [replicas] { return metadata_applied(replicas); });
  waits = {};
}

metadata::FitnessEvidence Watchdog::fitness_evidence() const {
  const metadata::ImageRef image = parts_.quorum.metadata(0).image();
  const std::int32_t self = parts_.broker.broker().id().value();
  const auto* demotion = find_or_null(parts_.broker.demotions(), self);
  const auto is_other_broker = [self](const auto& entry) { return entry.first != self && !entry.second->fenced; };
  const auto is_offline = [](const auto& disk) { return disk->directory().offline(); };
  return {.is_metadata_disk_stalled = parts_.logs.metadata_directory().disk().is_stalled(),
          .is_metadata_disk_hung = is_metadata_disk_hung_,
          .has_unusable_disk = has_stalled_disk() || std::ranges::any_of(disks_, is_offline),
          .has_frozen_shard = blocked_shard_ && shard_waits_[*blocked_shard_].to_run,
          .has_blocked_shard = blocked_shard_.has_value(),
          .demotion = demotion != nullptr ? std::optional(demotion->cause) : std::nullopt,
          .has_other_voter = parts_.quorum.raft().voters().size() > 1,
          .has_other_broker = std::ranges::any_of(image->cluster().brokers, is_other_broker),
          .can_withdraw = metadata::MetadataVersion(image->features().metadata_version()).has_directory_assignment()};
}

void Watchdog::apply(const metadata::Fitness& fitness) {
  raft::RaftNode& raft = parts_.quorum.raft();
  raft.set_disk_hung(fitness.bypasses_metadata_disk);
  if (fitness.resignation_cause.empty()) {
    has_resigned_ = false;
  } else if (raft.is_leader() && !(std::exchange(has_resigned_, true) && fitness.resigns_once)) {
    log::warn("broker", "Resigning as the active controller, because {}.", fitness.resignation_cause);
    raft.resign(raft.leader_and_epoch().epoch);
  }
  if (reporter_ != nullptr) reporter_->set_leaving(is_stopping_ || fitness.gives_up_session);
  const bool has_drained = !parts_.broker.broker().early_acks().has_pins();
  if (lifecycle_ != nullptr) lifecycle_->set_unfit(fitness.gives_up_session && has_drained);
}

// Without a controller, no leadership moves, and no follower that is gone leaves an ISR.
runtime::Task<void> Watchdog::drain() {
  if (reporter_ == nullptr) co_return;
  is_stopping_ = true;
  reporter_->set_leaving(true);
  Broker& broker = parts_.broker.broker();
  const runtime::Clock& clock = parts_.shards.at(0).clock();
  const runtime::MonotonicTime deadline = clock.now() + kMaxShutdownDrain;
  while (broker.early_acks().has_pins()) {
    if (clock.now() >= deadline || broker.session().has_expired(clock.now())) {
      DOHLE_MARK("broker.stopped_without_drain");
      log::warn("broker", "Stopping although followers may lack records that were acknowledged with acks=1.");
      break;
    }
    co_await runtime::sleep_for(kShutdownDrainCheckInterval);
  }
}

metadata::NodeEvidence Watchdog::evidence() const {
  metadata::NodeEvidence evidence;
  for (const auto& disk : disks_) evidence.disks.push_back(disk->evidence());
  for (const auto& path : parts_.logs.failed_directories())
    evidence.disks.push_back({.path = path, .is_offline = true});
  evidence.blocked_shard = blocked_shard_;
  evidence.suspended_followers =
      parts_.broker.broker().pace_signals().suspended_followers(parts_.shards.at(0).clock().now());
  const NodeSecurity* security = parts_.broker.broker().node_security();
  evidence.has_closed_listener = security != nullptr && !security->why_closed().empty();
  for (const auto& [listener, counts] : parts_.server.listener_counts()) {
    if (counts.is_blocked) evidence.full_listener = listener;
  }
  const auto evicted_at = parts_.server.last_eviction();
  evidence.is_short_of_descriptors =
      evicted_at && parts_.shards.at(0).clock().now() - *evicted_at < kDescriptorShortageMemory;
  const auto leader = parts_.quorum.raft().leader_and_epoch().leader;
  if (!leader || parts_.quorum.metadata(0).image()->cluster().broker(*leader) != nullptr) return evidence;
  if (const auto* controller = parts_.quorum.controller()) evidence.older_brokers = controller->brokers_without_calls();
  evidence.has_older_controller = lifecycle_ != nullptr && lifecycle_->state() == metadata::BrokerState::kRunning &&
                                  !lifecycle_->controller_has_calls();
  return evidence;
}

}  // namespace dohle::broker
