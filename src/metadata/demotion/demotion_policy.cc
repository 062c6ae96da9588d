#include <demotion/demotion_policy.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include <base/collections.h>
#include <base/mark.h>

namespace dohle::metadata {
namespace {

constexpr std::chrono::seconds kDefaultSessionTimeout{9};
// Below the default limit of silence, so that a frozen broker's last report has expired when its silence counts.
constexpr std::chrono::milliseconds kMaxDelayReportAge{1500};
// A review reads every report, so a large cluster gets fewer of them.
constexpr std::chrono::microseconds kReviewPausePerBroker{250};
constexpr std::chrono::seconds kHandoverInterval{1};
// Noise can hide a symptom for a moment.
constexpr std::chrono::seconds kSymptomGap{1};
// After a symptom has followed the leaderships, slowness demotes no broker for this long.
constexpr std::chrono::minutes kLoadPause{5};

}  // namespace

DemotionPolicy::DemotionPolicy(runtime::Duration session_timeout)
    : min_silence_(session_timeout > kDefaultSessionTimeout ? session_timeout : runtime::Duration(0)) {
  verdicts_.logs_early_acks = true;
}

DemotionPolicy::Broker& DemotionPolicy::state_of(const BrokerRegistration& registration) {
  Broker& state = brokers_[registration.id];
  if (state.epoch != registration.epoch) {
    state = {.epoch = registration.epoch};
    verdicts_.demotions.erase(registration.id);
  }
  return state;
}

void DemotionPolicy::on_report(std::int32_t broker, DelayReport report, const ClusterImage& cluster,
                               runtime::MonotonicTime now) {
  Broker& state = state_of(*cluster.broker(broker));
  if (!state.report) {
    state.first_report_at = now;
    adopt(report.demotions, cluster, now);
  }
  state.report = std::move(report);
  state.last_report_at = now;
  if (now >= review_at_) review(cluster, now);
}

void DemotionPolicy::adopt(const Demotions& earlier, const ClusterImage& cluster, runtime::MonotonicTime now) {
  for (const auto& [id, demotion] : earlier) {
    if (!cluster.is_active(id) || cluster.broker(id)->epoch != demotion.broker_epoch) continue;
    Broker& state = state_of(*cluster.broker(id));
    if (state.probation.count() > 0) continue;
    DOHLE_MARK("controller.demotion_adopted");
    state.probation.resume(demotion.count, now);
    if (!demotion.is_on_probation) state.symptom_at = now;
    verdicts_.demotions[id] = demotion;
  }
}

OutlierInput DemotionPolicy::collect(const ClusterImage& cluster, runtime::MonotonicTime now) const {
  OutlierInput input{.cluster = cluster, .min_silence = min_silence_};
  std::optional<DemotionLimits> limits;
  for (const auto& [id, state] : brokers_) {
    if (!state.report || !cluster.is_active(id) || cluster.broker(id)->epoch != state.epoch) continue;
    limits = limits.value_or(state.report->limits).relaxed_by(state.report->limits);
    if (now - state.last_report_at > kMaxDelayReportAge) continue;
    input.reports[id] = {&*state.report, now - state.first_report_at};
  }
  input.limits = limits.value_or(DemotionLimits{});
  return input;
}

void DemotionPolicy::review(const ClusterImage& cluster, runtime::MonotonicTime now) {
  review_at_ = now + runtime::Duration(kReviewPausePerBroker) * std::ssize(brokers_);
  const OutlierInput input = collect(cluster, now);
  Outliers outliers = find_outliers(input);
  verdicts_.limits = input.limits;
  unconfirmed_ = std::move(outliers.unconfirmed);
  overdue_ = std::move(outliers.overdue);
  const bool has_outage =
      std::ranges::any_of(outliers.symptoms, [](const auto& entry) { return entry.second.is_outage; });
  for (auto& [id, symptom] : outliers.symptoms) on_symptom(*cluster.broker(id), std::move(symptom), now);
  for (auto& [id, demotion] : verdicts_.demotions) {
    Broker& state = brokers_.at(id);
    demotion.is_on_probation = now - state.symptom_at > kSymptomGap;
    const bool has_left = !cluster.is_active(id) || cluster.broker(id)->epoch != state.epoch;
    // A broker that has recovered is needed to take over from one that hangs or is silent.
    const bool is_needed = has_outage && demotion.is_on_probation;
    if (has_left || is_needed || !input.limits.is_enabled()) state.probation.waive();
  }
  std::erase_if(verdicts_.demotions,
                [&](const auto& entry) { return !brokers_.at(entry.first).probation.is_running(now); });
  std::erase_if(brokers_, [&cluster](const auto& entry) { return cluster.broker(entry.first) == nullptr; });
}

bool DemotionPolicy::has_followed_leaderships(const Symptom& symptom) const {
  return std::ranges::any_of(verdicts_.demotions, [&symptom](const auto& entry) {
    return entry.second.is_on_probation && entry.second.cause == symptom.cause;
  });
}

void DemotionPolicy::on_symptom(const BrokerRegistration& registration, Symptom symptom, runtime::MonotonicTime now) {
  Broker& state = state_of(registration);
  if (!symptom.is_outage && !verdicts_.demotions.contains(registration.id)) {
    if (now >= paused_until_ && has_followed_leaderships(symptom)) {
      DOHLE_MARK("controller.symptom_was_load");
      paused_until_ = now + kLoadPause;
    }
    if (now < paused_until_ || state.probation.is_waived(now)) return;
  }
  state.probation.on_symptom(now);
  state.symptom_at = now;
  const auto [entry, is_new] = verdicts_.demotions.try_emplace(registration.id);
  Demotion& demotion = entry->second;
  if (!is_new && demotion.cause == symptom.cause) return;
  demotion = {.broker_epoch = registration.epoch,
              .cause = symptom.cause,
              .count = static_cast<std::uint8_t>(std::min<std::size_t>(state.probation.count(), UINT8_MAX)),
              .evidence = std::move(symptom.evidence)};
  DOHLE_MARK("controller.broker_demoted");
  state.handover_at = now;
}

std::vector<std::int32_t> DemotionPolicy::take_due_handovers(runtime::MonotonicTime now) {
  std::vector<std::int32_t> due;
  for (const auto& [id, demotion] : verdicts_.demotions) {
    Broker& state = brokers_.at(id);
    if (now < state.handover_at) continue;
    state.handover_at = now + kHandoverInterval;
    due.push_back(id);
  }
  return due;
}

}  // namespace dohle::metadata
