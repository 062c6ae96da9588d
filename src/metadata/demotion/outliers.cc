#include <demotion/outliers.h>

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dohle::metadata {
namespace {

using runtime::Duration;

constexpr int kSlowFactor = 5;
// Higher, because a stall that all brokers share reaches their reports at different times.
constexpr int kHungFactor = 10;
constexpr int kMinOutlierStalls = 4;

void include_in_worst(Delay& worst, const Delay& other) {
  worst.typical = std::max(worst.typical, other.typical);
  worst.peak = std::max(worst.peak, other.peak);
  worst.stalls = std::max(worst.stalls, other.stalls);
}

bool is_hung(const Delay& delay, Duration others_peak, Duration limit) {
  return delay.waiting >= std::max(limit, others_peak * kHungFactor);
}

// The peak is part of the comparison, since it shows at once that the others are slowing down too.
bool is_slow(const Delay& delay, const Delay& others, Duration limit) {
  return delay.typical && others.typical && *delay.typical >= limit + *others.typical * kSlowFactor &&
         *delay.typical >= others.peak * 2;
}

bool is_stuttering(const Delay& delay, const Delay& others) {
  return others.typical && delay.stalls >= kMinOutlierStalls + others.stalls * kSlowFactor;
}

// Examines one broker.
class Examination {
 public:
  // `observers` have reported their round trips to this incarnation.
  Examination(const OutlierInput& input, const BrokerRegistration& broker, const std::vector<std::int32_t>& observers,
              bool is_in_minority_rack)
      : input_(input),
        broker_(broker),
        observers_(observers),
        own_(find_or_null(input.reports, broker.id)),
        is_in_minority_rack_(is_in_minority_rack) {}

  [[nodiscard]] std::optional<Symptom> symptom() const {
    auto found = disk_symptom();  // first, because a disk can also block the shard that responds to peers
    if (!found) found = silence_symptom();
    if (!found) found = link_symptom();
    return found;
  }

  [[nodiscard]] bool is_unconfirmed() const {
    return !observers_.empty() &&
           std::ranges::none_of(observers_, [this](std::int32_t id) { return round_trip_from(id).has_completed; });
  }

  [[nodiscard]] bool keeps_an_observer_waiting() const {
    return std::ranges::any_of(observers_,
                               [this](std::int32_t id) { return round_trip_from(id).waiting >= input_.limits.stall; });
  }

 private:
  // The disks or links of one rack can fail together.
  [[nodiscard]] bool is_independent(std::int32_t id) const {
    const BrokerRegistration* other = input_.cluster.broker(id);
    return id != broker_.id && other != nullptr && !(is_in_minority_rack_ && other->rack == broker_.rack);
  }
  [[nodiscard]] bool is_catching_up() const { return own_ != nullptr && own_->report->is_catching_up; }
  [[nodiscard]] const auto& peers_of(std::int32_t observer) const { return input_.reports.at(observer).report->peers; }
  [[nodiscard]] const Delay& round_trip_from(std::int32_t observer) const {
    return peers_of(observer).at(broker_.id).round_trip;
  }

  // The observers that pass `test`, or none unless they are at least two and a majority. A single one may itself be at
  // fault.
  [[nodiscard]] std::vector<std::int32_t> witnesses(const auto& test) const {
    std::vector<std::int32_t> found;
    std::ranges::copy_if(observers_, std::back_inserter(found), test);
    if (found.size() < 2 || 2 * found.size() <= observers_.size()) found.clear();
    return found;
  }

  [[nodiscard]] Delay worst_other_disk() const {
    Delay worst;
    for (const auto& [id, current] : input_.reports) {
      if (!is_independent(id) || current.report->is_catching_up) continue;
      for (const auto& [path, delay] : current.report->flushes) include_in_worst(worst, delay);
    }
    return worst;
  }

  [[nodiscard]] Duration best_other_flush_peak() const {
    Duration best = Duration::max();
    for (const auto& [id, current] : input_.reports) {
      Delay worst;
      for (const auto& [path, delay] : current.report->flushes) include_in_worst(worst, delay);
      if (is_independent(id) && worst.typical) best = std::min(best, worst.peak);
    }
    return best;
  }

  [[nodiscard]] Delay worst_other_link(std::int32_t observer) const {
    Delay worst;
    for (const auto& [id, peer] : peers_of(observer)) {
      if (is_independent(id) && peer.round_trip.has_completed) include_in_worst(worst, peer.round_trip);
    }
    return worst;
  }

  // Duration::max() if `observer` reaches no other broker.
  [[nodiscard]] Duration best_other_peak(std::int32_t observer) const {
    Duration best = Duration::max();
    for (const auto& [id, peer] : peers_of(observer)) {
      if (id != broker_.id && peer.round_trip.has_completed) best = std::min(best, peer.round_trip.peak);
    }
    return best;
  }

  [[nodiscard]] std::optional<Symptom> disk_symptom() const {
    if (own_ == nullptr) return std::nullopt;
    for (const auto& [path, delay] : own_->report->flushes) {
      if (delay.peak < input_.limits.slow_flush() && delay.stalls < kMinOutlierStalls) continue;
      const Delay others = worst_other_disk();
      if (!others.typical) break;
      // A slow disk elsewhere only postpones the verdict on one that hangs.
      const Duration limit = input_.limits.hung_disk();
      const bool hangs = is_hung(delay, others.peak, limit) || is_hung(delay, best_other_flush_peak(), limit * 2);
      const std::string problem = hangs ? "stopped completing flushes" : disk_slowness(delay, others);
      if (problem.empty()) continue;
      return Symptom{DemotionCause::kDisk, fmt::format("log directory {} {}", path, problem), hangs};
    }
    return std::nullopt;
  }

  [[nodiscard]] std::string disk_slowness(const Delay& delay, const Delay& others) const {
    if (is_catching_up()) return {};
    if (is_slow(delay, others, input_.limits.slow_flush())) {
      return fmt::format("took {} ms for a flush, and those of other brokers {} ms", delay.typical->ms(),
                         others.typical->ms());
    }
    if (!is_stuttering(delay, others)) return {};
    return fmt::format("repeatedly took more than {} ms for a flush", input_.limits.stall.ms());
  }

  [[nodiscard]] std::optional<Symptom> silence_symptom() const {
    const Duration limit = std::max(input_.limits.silence(), own_ == nullptr ? input_.min_silence : Duration(0));
    // A starting broker is unfenced before it serves requests, and reports only once it does.
    const bool has_started = own_ != nullptr && own_->reporting_for >= limit;
    const auto ids = witnesses([&](std::int32_t id) {
      const Delay& delay = round_trip_from(id);
      return (delay.has_completed || has_started) && is_hung(delay, best_other_peak(id), limit);
    });
    if (ids.empty()) return std::nullopt;
    if (own_ != nullptr && best_other_peak(broker_.id) < input_.limits.stall) {
      return Symptom{DemotionCause::kUnreachable,
                     fmt::format("brokers {} could not reach its inter-broker listener", fmt::join(ids, ", ")), true};
    }
    return Symptom{DemotionCause::kSilence, fmt::format("it stopped responding to brokers {}", fmt::join(ids, ", ")),
                   true};
  }

  [[nodiscard]] std::optional<Symptom> link_symptom() const {
    // A backlog also fills the links of the leaders that serve it.
    const auto copies_backlog = [](const auto& entry) { return entry.second.report->is_catching_up; };
    if (std::ranges::any_of(input_.reports, copies_backlog)) return std::nullopt;
    auto ids = witnesses([this](std::int32_t id) {
      return is_slow(round_trip_from(id), worst_other_link(id), input_.limits.slow_round_trip());
    });
    if (!ids.empty()) {
      const std::int32_t first = ids.front();
      return Symptom{DemotionCause::kLink,
                     fmt::format("a round trip from broker {} took {} ms, and to other brokers {} ms", first,
                                 round_trip_from(first).typical->ms(), worst_other_link(first).typical->ms())};
    }
    ids = witnesses([this](std::int32_t id) { return is_stuttering(round_trip_from(id), worst_other_link(id)); });
    if (ids.empty()) return std::nullopt;
    return Symptom{DemotionCause::kLink, fmt::format("it repeatedly took more than {} ms to respond to brokers {}",
                                                     input_.limits.stall.ms(), fmt::join(ids, ", "))};
  }

  const OutlierInput& input_;
  const BrokerRegistration& broker_;
  const std::vector<std::int32_t>& observers_;
  const CurrentReport* own_;  // null if it has not reported recently
  bool is_in_minority_rack_;
};

std::map<std::int32_t, std::vector<std::int32_t>> observers_by_broker(const OutlierInput& input) {
  std::map<std::int32_t, std::vector<std::int32_t>> observers;
  for (const auto& [observer, current] : input.reports) {
    for (const auto& [id, peer] : current.report->peers) {
      const BrokerRegistration* broker = input.cluster.broker(id);
      if (broker != nullptr && broker->epoch == peer.broker_epoch) observers[id].push_back(observer);
    }
  }
  return observers;
}

}  // namespace

Outliers find_outliers(const OutlierInput& input) {
  Outliers found;
  if (!input.limits.is_enabled()) return found;
  const auto& brokers = input.cluster.brokers;
  auto observers = observers_by_broker(input);
  std::map<std::optional<std::string>, std::size_t> rack_sizes;
  for (const auto& [id, broker] : brokers) ++rack_sizes[broker->rack];
  for (const auto& [id, broker] : brokers) {
    if (!broker->is_active()) continue;
    const Examination examination(input, *broker, observers[id],
                                  broker->rack && 2 * rack_sizes[broker->rack] < brokers.size());
    if (auto symptom = examination.symptom()) found.symptoms.emplace(id, std::move(*symptom));
    if (!examination.is_unconfirmed()) continue;
    found.unconfirmed.insert(id);
    if (examination.keeps_an_observer_waiting()) found.overdue.insert(id);
  }
  // Half of the cluster is no outlier, except for new brokers: they lead nothing yet. Slow brokers are excused first.
  const auto is_established = [&found](const auto& entry) { return !found.unconfirmed.contains(entry.first); };
  for (const bool is_outage : {false, true}) {
    if (2 * std::ranges::count_if(found.symptoms, is_established) < std::ssize(brokers)) break;
    std::erase_if(found.symptoms,
                  [&](const auto& entry) { return is_established(entry) && entry.second.is_outage == is_outage; });
  }
  return found;
}

}  // namespace dohle::metadata
