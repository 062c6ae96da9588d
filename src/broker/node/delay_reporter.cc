#include "node/delay_reporter.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <protocol/messages/broker_heartbeat_request.h>

#include "node/broker_part.h"
#include "node/quorum_part.h"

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
  is_stopped_ = true;
  return gate_.wait_empty();
}

bool DelayReporter::has_peers() const { return parts_.quorum.metadata(0).image()->cluster().brokers.size() > 1; }

std::optional<runtime::MonotonicTime> DelayReporter::silence_deadline(runtime::MonotonicTime from) const {
  if (!has_peers() || !limits().is_enabled()) return std::nullopt;
  return from + std::max(limits().silence(), kMinNoticedPause);
}

void DelayReporter::report(std::map<std::string, metadata::Delay> flushes, runtime::Duration paused_for) {
  if (is_stopped_) return;
  Broker& broker = parts_.broker.broker();
  const runtime::MonotonicTime now = parts_.clock.now();
  const replication::RepeatedSignal& backlog = broker.pace_signals().backlog();
  if (backlog.was_within(kCatchUpStallAftermath, now)) {
    for (auto& [path, delay] : flushes) delay.stalls = 0;
  }
  metadata::DelayReport report{.broker_epoch = parts_.lifecycle.broker_epoch(),
                               .limits = limits_,
                               .is_catching_up = backlog.was_within(kCatchUpAftermath, now),
                               .flushes = std::move(flushes),
                               .peers = parts_.quorum.broker_watch().measure(limits(), paused_for),
                               .demotions = published_.verdicts.demotions};
  if (!has_peers() || !parts_.lifecycle.controller_has_calls()) {
    set_verdicts(nullptr, now);
  } else if (!is_sending_ && now >= next_report_at_) {
    runtime::spawn(send(std::move(report)));
  }
  if (now - verdicts_at_ > kVerdictLifetime) verdicts_.reset();
  publish();
}

void DelayReporter::set_leaving(bool is_leaving) {
  if (std::exchange(is_leaving_, is_leaving) != is_leaving && !is_stopped_) publish();
}

runtime::Task<void> DelayReporter::send(metadata::DelayReport report) {
  const auto pass = gate_.enter();
  protocol::BrokerHeartbeatRequest request;
  request.broker_id = parts_.broker.broker().id().value();
  const auto* own = parts_.quorum.metadata(0).image()->cluster().broker(request.broker_id);
  parts_.broker.broker().early_acks().add_to(report, own == nullptr ? 0 : own->early_ack_topics.version);
  metadata::add_delay_report(request.unknown_tags, report);
  is_sending_ = true;
  const runtime::MonotonicTime sent_at = parts_.clock.now();
  auto sent = parts_.quorum.result_channel().send(request, {.api_version = request.kMaxVersion});
  const auto response = co_await std::move(sent);
  is_sending_ = false;
  if (!response && response.error().code == Errc::kClosed) {
    parts_.broker.broker().session().note_disconnected(parts_.clock.now());
  }
  if (!response || is_stopped_) co_return;
  if (const auto verdicts = metadata::read_demotion_verdicts(response->unknown_tags)) {
    set_verdicts(&*verdicts, sent_at);
  } else if (response->error_code != number(protocol::ErrorCode::kNotController)) {
    next_report_at_ = parts_.clock.now() + kRejectedReportPause;
  }
}

void DelayReporter::set_verdicts(const metadata::DemotionVerdicts* verdicts, runtime::MonotonicTime sent_at) {
  Broker& broker = parts_.broker.broker();
  broker.early_acks().set_logged(verdicts != nullptr && verdicts->logs_early_acks);
  if (verdicts != nullptr) {
    verdicts_ = *verdicts;
    verdicts_at_ = parts_.clock.now();
    publish();
  }
  broker.session().reported(verdicts != nullptr ? silence_deadline(sent_at) : std::nullopt, parts_.clock.now());
}

void DelayReporter::publish() {
  replication::DemotionView view{.verdicts = verdicts_.value_or(metadata::DemotionVerdicts{.limits = limits_}),
                                 .participants = parts_.quorum.broker_watch().participants(),
                                 .is_leaving = is_leaving_};
  if (view == published_) return;
  metadata::log_demotions(published_.verdicts.demotions, view.verdicts.demotions);
  published_ = std::move(view);
  parts_.broker.set_demotions(published_);
}

}  // namespace dohle::broker
