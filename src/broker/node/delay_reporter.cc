#include "node/delay_reporter.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/collections.h>
#include <base/log.h>
#include <protocol/messages/broker_heartbeat_request.h>

#include "node/broker_part.h"
#include "node/quorum_part.h"
#include "node/watchdog.h"

namespace dohle::broker {
namespace {

// Longer than an election of the quorum. After that, the controller may be one that does not demote.
constexpr std::chrono::seconds kVerdictLifetime{10};
constexpr std::chrono::seconds kRejectedReportPause{2};
// For this long after a catch-up, its samples are still among the recent ones, and among the stalls.
constexpr std::chrono::seconds kCatchUpAftermath{3};
constexpr std::chrono::seconds kCatchUpStallAftermath{30};
// With a very low threshold, the sleep between two reports would otherwise count as a pause.
constexpr runtime::Duration kMinNoticedPause = 2 * metadata::kDelayReportInterval;
// The shards repeat the signal of a drain every 100 ms.
constexpr std::chrono::milliseconds kDrainSignalLifetime{400};

}  // namespace

DelayReporter::DelayReporter(const Parts& parts)
    : parts_(parts),
      config_(parts.broker.broker().config(), parts.quorum.metadata(0),
              [this](const config::ServerConfig& current) { configure(current); }) {}

void DelayReporter::configure(const config::ServerConfig& current) {
  limits_ = {std::chrono::milliseconds(std::max(current.values().get_int("broker.demotion.threshold.ms"), 0))};
  commits_wait_for_flush_ = current.values().get_long("log.flush.interval.messages") == 1;
}

runtime::Task<void> DelayReporter::stop() {
  config_.close();
  stop_.stop();
  return gate_.wait_empty();
}

runtime::Task<void> DelayReporter::run() {
  const auto pass = gate_.enter();
  runtime::Duration paused_for;
  while (!stop_.stopped()) {
    metadata::DelayReport report = measure(paused_for);
    const runtime::MonotonicTime now = parts_.clock.now();
    const bool has_peers = parts_.quorum.metadata(0).image()->cluster().brokers.size() > 1;
    if (has_peers && !is_sending_ && now >= next_report_at_ && parts_.lifecycle.controller_has_calls()) {
      runtime::spawn(send(std::move(report)));
    }
    if (now - verdicts_at_ > kVerdictLifetime) verdicts_.reset();
    publish();
    const metadata::DemotionLimits limits = published_.verdicts.limits;
    const bool can_be_demoted = has_peers && limits.is_enabled();
    parts_.broker.broker().session().note_awake(
        now, can_be_demoted ? std::optional(std::max(limits.silence(), kMinNoticedPause)) : std::nullopt);
    const runtime::Duration interval = metadata::kDelayReportInterval * (has_peers ? 1 : 4);
    co_await runtime::sleep_for(interval, &stop_);
    const runtime::Duration lateness = parts_.clock.now() - (now + interval);
    paused_for = lateness > metadata::kDelayReportInterval ? lateness : runtime::Duration(0);
  }
}

metadata::DelayReport DelayReporter::measure(runtime::Duration paused_for) {
  Broker& broker = parts_.broker.broker();
  const runtime::MonotonicTime now = parts_.clock.now();
  replication::PaceSignals& signals = broker.pace_signals();
  metadata::DelayReport report{.broker_epoch = parts_.lifecycle.broker_epoch(),
                               .limits = limits_,
                               .is_catching_up = signals.backlog().was_within(kCatchUpAftermath, now),
                               .is_draining = signals.drain().was_within(kDrainSignalLifetime, now),
                               .demotions = published_.verdicts.demotions};
  const metadata::DemotionLimits limits = verdicts_ ? limits_.relaxed_by(verdicts_->limits) : limits_;
  report.peers = parts_.quorum.broker_watch().measure(limits, paused_for);
  bool is_metadata_disk_hung = false;
  for (const auto& disk : parts_.watchdog.disks()) {
    const storage::LogDirectory& directory = disk->directory();
    // Behind unflushed records, even a healthy disk can take seconds for a flush.
    if (directory.offline() || !commits_wait_for_flush_) continue;
    metadata::Delay delay = disk->measure(limits, paused_for > runtime::Duration(0));
    if (signals.backlog().was_within(kCatchUpStallAftermath, now)) delay.stalls = 0;
    if (broker.logs().directory(directory.id()) != nullptr) report.flushes[directory.path()] = delay;
    if (&directory == &broker.logs().metadata_directory()) is_metadata_disk_hung = delay.waiting >= limits.hung_disk();
  }
  relieve_quorum(limits.is_enabled() && is_metadata_disk_hung);
  return report;
}

// A demoted node must learn of the elections even if its disk hangs, and must not make them wait for its link.
void DelayReporter::relieve_quorum(bool is_metadata_disk_hung) {
  raft::RaftNode& raft = parts_.quorum.raft();
  const auto* own = find_or_null(published_.verdicts.demotions, parts_.broker.broker().id().value());
  raft.set_disk_hung(own != nullptr && is_metadata_disk_hung);
  if (own == nullptr) has_resigned_ = false;
  if (own == nullptr || own->cause != metadata::DemotionCause::kLink) return;
  // Only once, because it may be the only voter that can win.
  if (!raft.is_leader() || raft.voters().size() < 2 || std::exchange(has_resigned_, true)) return;
  log::warn("broker", "Resigning as the active controller, because this node's link is slow.");
  raft.resign(raft.leader_and_epoch().epoch);
}

runtime::Task<void> DelayReporter::send(metadata::DelayReport report) {
  const auto pass = gate_.enter();
  protocol::BrokerHeartbeatRequest request;
  request.broker_id = parts_.broker.broker().id().value();
  metadata::add_delay_report(request.unknown_tags, report);
  is_sending_ = true;
  auto sent = parts_.quorum.result_channel().send(request, {.api_version = request.kMaxVersion});
  const auto response = co_await std::move(sent);
  is_sending_ = false;
  if (!response || stop_.stopped()) co_return;
  if (auto verdicts = metadata::read_demotion_verdicts(response->unknown_tags)) {
    verdicts_ = std::move(verdicts);
    verdicts_at_ = parts_.clock.now();
    publish();
  } else if (response->error_code != number(protocol::ErrorCode::kNotController)) {
    next_report_at_ = parts_.clock.now() + kRejectedReportPause;
  }
}

void DelayReporter::publish() {
  replication::DemotionView view{.verdicts = verdicts_.value_or(metadata::DemotionVerdicts{.limits = limits_}),
                                 .participants = parts_.quorum.broker_watch().participants()};
  if (view == published_) return;
  metadata::log_demotions(published_.verdicts.demotions, view.verdicts.demotions);
  published_ = std::move(view);
  parts_.broker.set_demotions(published_);
}

}  // namespace dohle::broker
