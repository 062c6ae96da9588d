#include "monitor/history.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <set>
#include <utility>

namespace dohle::console {
namespace {

constexpr std::array<double, 3> kAverageSeconds{60, 300, 900};
constexpr float kMissing = std::numeric_limits<float>::quiet_NaN();
const Traffic kNoTraffic;

void append(Series& series, double value) {
  if (value != 0 || !series.empty()) series.push_back(static_cast<float>(value));
}

// Only kRecordsIn is known without a metrics page.
void add_sample(Traffic& traffic, const Counters& increase, bool has_metrics, double seconds) {
  for (std::size_t meter = 0; meter < kMeters; ++meter) {
    const auto now = static_cast<float>(increase[meter] / seconds);
    if (meter < traffic.series.size()) append(traffic.series[meter], now);
    std::optional<Rate>& rate = traffic.rates[meter];
    if (meter != kRecordsIn && !has_metrics) {
      rate.reset();
      continue;
    }
    if (!rate) rate.emplace();
    rate->now = now;
    if (std::isnan(now)) continue;
    rate->observed_seconds += static_cast<float>(seconds);
    for (std::size_t at = 0; at < kAverageSeconds.size(); ++at) {
      const auto weight =
          static_cast<float>(std::max(1 - std::exp(-seconds / kAverageSeconds[at]), seconds / rate->observed_seconds));
      rate->averages[at] += (now - rate->averages[at]) * weight;
    }
  }
}

// A topic that gets its first traffic has been idle for as long as the cluster has been observed.
Traffic idle_like(const Traffic& cluster, Traffic idle) {
  for (std::size_t meter = 0; meter < kMeters; ++meter) {
    if (const auto& rate = cluster.rates[meter]) idle.rates[meter] = Rate{.observed_seconds = rate->observed_seconds};
  }
  return idle;
}

// What happened between two snapshots. A sum with a missing term is missing.
struct Increase {
  Counters cluster{};
  std::map<std::int32_t, Counters> brokers;
  std::map<std::string_view, Counters> topics;

  void add(std::int32_t broker, std::string_view topic, std::size_t meter, double amount) {
    if (amount <= 0) return;  // a counter falls when its broker restarts
    cluster[meter] += amount;
    brokers[broker][meter] += amount;
    topics[topic][meter] += amount;
  }
};

// The brokers whose metrics page could not be read for one of the snapshots.
std::set<std::int32_t> brokers_without_counters(const Snapshot& before, const Snapshot& after) {
  std::set<std::int32_t> brokers;
  for (const Gap& gap : after.gaps) {
    if (gap.part == "metrics") brokers.insert(gap.broker);
  }
  for (const auto& [id, broker] : after.brokers) {
    const auto earlier = before.brokers.find(id);
    if (broker.counters && (earlier == before.brokers.end() || !earlier->second.counters)) brokers.insert(id);
  }
  return brokers;
}

// Whether a fault may have kept groups or their offsets out of the snapshot.
bool may_lack_groups(const Snapshot& snapshot) {
  const auto offsets = snapshot.topics.find("__consumer_offsets");
  return std::ranges::any_of(snapshot.gaps, [](const Gap& gap) { return gap.part == "groups" && !gap.is_denied(); }) ||
         (offsets != snapshot.topics.end() &&
          std::ranges::any_of(offsets->second.partitions, &PartitionState::is_offline));
}

// Offsets of deleted topics, and of those that the principal may not see, are no fault.
bool has_unreadable_partition(const Snapshot& snapshot, const GroupState& group) {
  return std::ranges::any_of(group.offsets, [&snapshot](const auto& entry) {
    const PartitionState* partition = snapshot.partition(entry.first);
    return partition != nullptr && partition->end_offset < 0;
  });
}

Increase increase_between(const Snapshot& before, const Snapshot& after) {
  Increase increase;
  const std::set<std::int32_t> lacking_counters = brokers_without_counters(before, after);
  for (const auto& [name, topic] : after.topics) {
    const auto earlier = before.topics.find(name);
    if (earlier == before.topics.end() || earlier->second.id != topic.id) continue;
    for (std::size_t at = 0; at < std::min(topic.partitions.size(), earlier->second.partitions.size()); ++at) {
      const std::int64_t from = earlier->second.partitions[at].end_offset;
      const PartitionState& now = topic.partitions[at];
      if (now.is_offline()) continue;  // it takes no records
      const bool is_known = from >= 0 && now.end_offset >= 0;
      increase.add(now.leader, name, kRecordsIn, is_known ? static_cast<double>(now.end_offset - from) : kMissing);
      if (!lacking_counters.contains(now.leader)) continue;
      for (std::size_t meter = kBytesIn; meter < kMeters; ++meter) increase.add(now.leader, name, meter, kMissing);
    }
  }
  for (const auto& [id, broker] : after.brokers) {
    const auto earlier = before.brokers.find(id);
    if (!broker.counters || earlier == before.brokers.end() || !earlier->second.counters) continue;
    for (const auto& [topic, counters] : *broker.counters) {
      if (!before.topics.contains(topic)) continue;  // it may be old, and have become visible through an ACL
      const auto found = earlier->second.counters->find(topic);
      const Counters from = found == earlier->second.counters->end() ? Counters{} : found->second;
      for (std::size_t meter = kBytesIn; meter < kMeters; ++meter) {
        increase.add(id, topic, meter, counters[meter] - from[meter]);
      }
    }
  }
  return increase;
}

}  // namespace

void History::add(std::shared_ptr<const Snapshot> snapshot) {
  const std::int64_t last_ms = std::max(previous_ ? previous_->time_ms : 0, times_.empty() ? 0 : times_.back());
  if (snapshot->time_ms < last_ms) *this = {};  // the clock was set back
  if (previous_) {
    const std::int64_t elapsed_ms = snapshot->time_ms - previous_->time_ms;
    if (snapshot->time_ms - last_ms < kMinIntervalMs) return;
    add_time(snapshot->time_ms);
    add_traffic(*snapshot, static_cast<double>(elapsed_ms) / 1000);
    add_lag(*snapshot);
  } else {
    add_gap(snapshot->time_ms);  // after a pause
  }
  previous_ = std::move(snapshot);
}

void History::add_gap(std::int64_t time_ms) {
  if (times_.empty() || time_ms - times_.back() < kMinIntervalMs) return;
  add_time(time_ms);
  for_each_series([](Series& series) { series.push_back(kMissing); });
}

void History::add_time(std::int64_t time_ms) {
  while (!times_.empty() && times_.front() < time_ms - kMaxAgeMs) drop_point(0);
  if (times_.size() == kMaxPoints) drop_point(least_useful_point());
  times_.push_back(time_ms);
}

void History::for_each_series(const std::function<void(Series&)>& change) {
  change(total_lag_);
  for (Traffic* traffic : {&cluster_, &idle_topic_}) std::ranges::for_each(traffic->series, change);
  for (auto& [id, traffic] : brokers_) std::ranges::for_each(traffic.series, change);
  for (auto& [name, traffic] : topics_) std::ranges::for_each(traffic.series, change);
  for (auto& [id, group] : groups_) change(group.series);
}

History History::paused() const {
  History copy = *this;
  copy.previous_.reset();
  copy.cluster_.rates = {};
  for (auto& [id, traffic] : copy.brokers_) traffic.rates = {};
  for (auto& [name, traffic] : copy.topics_) traffic.rates = {};
  return copy;
}

void History::add_traffic(const Snapshot& snapshot, double seconds) {
  Increase increase = increase_between(*previous_, snapshot);
  const std::set<std::int32_t> lacking_counters = brokers_without_counters(*previous_, snapshot);
  bool has_metrics = false;
  std::erase_if(brokers_, [&](const auto& entry) { return !snapshot.brokers.contains(entry.first); });
  for (const auto& [id, broker] : snapshot.brokers) {
    const bool has_page = broker.counters || lacking_counters.contains(id);
    add_sample(brokers_[id], increase.brokers[id], has_page, seconds);
    has_metrics |= has_page;
  }
  const Traffic idle = idle_like(cluster_, idle_topic_);
  for (Series& series : idle_topic_.series) append(series, 0);
  add_sample(cluster_, increase.cluster, has_metrics, seconds);
  for (const auto& [name, counters] : increase.topics) topics_.try_emplace(std::string(name), idle);
  std::erase_if(topics_, [&](const auto& entry) { return !snapshot.topics.contains(entry.first); });
  for (auto& [name, traffic] : topics_) add_sample(traffic, increase.topics[name], has_metrics, seconds);
}

void History::add_lag(const Snapshot& snapshot) {
  constexpr std::int64_t kCoordinatorMoveMs = 60'000;
  const bool is_partial = may_lack_groups(snapshot);
  double total = is_partial ? kMissing : 0;
  for (const auto& [id, group] : snapshot.groups) {
    GroupLag& own = groups_.try_emplace(id, GroupLag{.first_listed_ms = snapshot.time_ms}).first->second;
    own.kept_until_ms = snapshot.time_ms + kCoordinatorMoveMs;
    const std::int64_t lag = group.lag();
    const bool has_no_offsets = group.offsets.empty() && !group.is_hidden && !is_partial;
    append(own.series, lag >= 0 || has_no_offsets ? static_cast<double>(std::max<std::int64_t>(lag, 0)) : kMissing);
    total += has_unreadable_partition(snapshot, group) ? kMissing : static_cast<double>(std::max<std::int64_t>(lag, 0));
  }
  append(total_lag_, total);
  for (auto& [id, own] : groups_) {
    if (snapshot.groups.contains(id)) continue;
    if (is_partial) own.kept_until_ms = snapshot.time_ms + kCoordinatorMoveMs;
    append(own.series, kMissing);
  }
  std::erase_if(groups_, [&snapshot](const auto& entry) { return entry.second.kept_until_ms < snapshot.time_ms; });
}

// The point whose removal leaves the smallest gap for its age.
std::size_t History::least_useful_point() const {
  const auto cost = [this](std::size_t at) {
    return static_cast<double>(times_[at + 1] - times_[at - 1]) / static_cast<double>(times_.back() - times_[at]);
  };
  std::size_t best = 1;
  for (std::size_t at = 2; at + 1 < times_.size(); ++at) {
    if (cost(at) < cost(best)) best = at;
  }
  return best;
}

void History::drop_point(std::size_t index) {
  const std::size_t from_end = times_.size() - index;
  const auto drop = [from_end](auto& values) {
    if (values.size() >= from_end) values.erase(values.end() - static_cast<std::ptrdiff_t>(from_end));
  };
  drop(times_);
  for_each_series(drop);
}

const Traffic& History::broker(std::int32_t id) const {
  const auto found = brokers_.find(id);
  return found == brokers_.end() ? kNoTraffic : found->second;
}

const Traffic& History::topic(std::string_view name) const {
  const auto found = topics_.find(name);
  return found == topics_.end() ? idle_topic_ : found->second;
}

Series History::lag(std::string_view group) const {
  Series values(times_.size(), kMissing);
  const auto found = groups_.find(group);
  if (found == groups_.end()) return values;
  const auto& [series, first_listed_ms, kept_until_ms] = found->second;
  std::fill(values.begin() + (std::ranges::lower_bound(times_, first_listed_ms) - times_.begin()), values.end(), 0);
  std::ranges::copy_backward(series, values.end());
  return values;
}

double History::lag_trend(std::string_view group) const {
  constexpr std::int64_t kWindowMs = 60'000;
  const auto found = groups_.find(group);
  if (found == groups_.end()) return 0;
  const Series& series = found->second.series;
  std::size_t back = 0;
  while (back + 1 < series.size() && times_.back() - times_[times_.size() - 1 - back] < kWindowMs) ++back;
  while (back > 0 && std::isnan(series[series.size() - 1 - back])) --back;
  if (back == 0 || std::isnan(series.back())) return 0;
  const double change = series.back() - series[series.size() - 1 - back];
  return change * 1000 / static_cast<double>(times_.back() - times_[times_.size() - 1 - back]);
}

}  // namespace dohle::console
