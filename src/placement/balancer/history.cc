#include "balancer/history.h"

#include <algorithm>
#include <cmath>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/property_lists.h>
#include <fmt/format.h>

namespace dohle::placement {
namespace {

// Keeps the time at which a condition began, and returns whether it has lasted for `limit_ms`.
bool has_lasted(std::int64_t& since_ms, bool is_true, std::int64_t limit_ms, std::int64_t now_ms) {
  if (!is_true) since_ms = kUnknown;
  if (is_true && since_ms == kUnknown) since_ms = now_ms;
  return is_true && now_ms - since_ms >= limit_ms;
}

constexpr std::int64_t kNoReturnMs = 3'600'000;

// Numbers of requests by the upper bound of their duration. They count as evenly spread within a bucket.
using Durations = std::map<std::int64_t, double>;

double requests_slower_than(const Durations& durations, double microseconds) {
  double slower = 0;
  double lower = 0;
  for (const auto& [bound, requests] : durations) {
    const auto upper = static_cast<double>(bound);
    slower += requests * std::clamp((upper - microseconds) / std::max(upper - lower, 1.0), 0.0, 1.0);
    lower = upper;
  }
  return slower;
}

double p99_of(const Durations& durations) {
  double left = requests_slower_than(durations, 0) * 0.99;
  double lower = 0;
  for (const auto& [bound, requests] : durations) {
    const auto upper = static_cast<double>(bound);
    if (requests > left) return lower + ((upper - lower) * left / requests);
    left -= requests;
    lower = upper;
  }
  return lower;
}

// All of `totals` if the broker has restarted since `earlier`.
Durations requests_since(const ProduceLatency& earlier, const ProduceLatency& totals) {
  Durations durations;
  for (const auto& [bound, requests] : totals) {
    const std::int64_t before = find_or(earlier, bound);
    if (requests < before) return requests_since({}, totals);
    durations[bound] = static_cast<double>(requests - before);
  }
  return durations;
}

// By broker and file_system_of().
using UsageByFileSystem = std::map<std::pair<std::int32_t, std::int32_t>, PendingDeletions::Usage>;

std::int32_t file_system_of(const Broker& broker, std::int32_t disk) {
  const std::int32_t shared = broker.disks[static_cast<std::size_t>(disk)].file_system;
  return shared == kNoDisk ? disk : shared;
}

UsageByFileSystem count_replicas(const Cluster& cluster) {
  UsageByFileSystem sums;
  const auto add = [&](const Broker& broker, std::int32_t disk, std::int64_t bytes) {
    if (disk == kNoDisk || disk >= std::ssize(broker.disks)) return;
    PendingDeletions::Usage& usage = sums[{broker.id, file_system_of(broker, disk)}];
    ++usage.replicas;
    usage.log_bytes += std::max<std::int64_t>(bytes, 0);
  };
  for (const Partition& partition : cluster.partitions) {
    for (const Replica& replica : partition.replicas) {
      const Broker& broker = *cluster.broker(replica.broker);
      add(broker, replica.disk, replica.bytes);
      add(broker, replica.future_disk, replica.future_bytes);
    }
  }
  return sums;
}

}  // namespace

void BrokerHistory::update(Record& record, Broker& broker, bool is_lagging, const Settings& settings,
                           std::int64_t now_ms) {
  const std::int64_t timeout_ms = settings.dead_broker_timeout_ms;
  const bool is_up = broker.liveness == Liveness::kUp;
  const bool has_new_epoch = record.epoch != kUnknown && broker.epoch != record.epoch;
  if (is_up && (record.down_since_ms != kUnknown || has_new_epoch)) record.returned_at_ms = now_ms;
  if (has_new_epoch) record.down_since_ms = kUnknown;
  record.epoch = broker.epoch;
  if (record.returned_at_ms != kUnknown) {
    record.unsettled_at_ms = now_ms;
    if (!is_lagging || now_ms - record.returned_at_ms >= timeout_ms) record.returned_at_ms = kUnknown;
  }
  if (has_lasted(record.down_since_ms, !is_up, timeout_ms, now_ms)) broker.liveness = Liveness::kDead;
  broker.has_lost_disk = has_lasted(record.disk_offline_since_ms, std::ranges::any_of(broker.disks, &Disk::is_offline),
                                    timeout_ms, now_ms);
}

std::string BrokerHistory::observe(Cluster& cluster, const Settings& settings, std::int64_t now_ms) {
  std::map<std::int32_t, bool> is_lagging;  // of the brokers that have replicas
  for (const Partition& partition : cluster.partitions) {
    for (const Replica& replica : partition.replicas) {
      const bool can_catch_up = replica.disk != kNoDisk && partition.leader != kNoBroker;
      is_lagging[replica.broker] |= !replica.is_in_sync && !replica.is_adding && can_catch_up;
    }
  }
  std::erase_if(records_, [&](const auto& entry) { return cluster.broker(entry.first) == nullptr; });
  std::string cause;
  std::size_t members = 0;
  std::size_t down = 0;
  for (Broker& broker : cluster.brokers) {
    broker.is_draining |= settings.drained_brokers.contains(broker.id);
    const auto lagging = is_lagging.find(broker.id);
    const bool is_empty = lagging == is_lagging.end();
    Record& record = records_[broker.id];
    update(record, broker, !is_empty && lagging->second && broker.problem.empty(), settings, now_ms);
    if (is_empty) record = {};  // its starts and stops harm no partition
    const bool is_up = broker.liveness == Liveness::kUp;
    if (broker.is_draining || (is_empty && !is_up)) continue;
    ++members;
    down += is_up ? 0 : 1;
    if (broker.liveness == Liveness::kDown) {
      cause = fmt::format("broker {} is down; its replicas are restored elsewhere unless it returns within {} s",
                          broker.id, (record.down_since_ms + settings.dead_broker_timeout_ms - now_ms + 999) / 1000);
    }
    const bool is_unsettled =
        record.unsettled_at_ms != kUnknown && now_ms - record.unsettled_at_ms <= settings.restart_wait_ms;
    if (cause.empty() && is_up && is_unsettled) {
      cause = fmt::format("broker {} has just restarted, and others may follow", broker.id);
    }
  }
  if (down * 3 > members) return fmt::format("{} of {} brokers are down", down, members);
  return cause;
}

void WriteRates::Growth::add(std::int64_t grown_bytes, double elapsed_ms, double decay) {
  bytes = (bytes * decay) + static_cast<double>(grown_bytes);
  observed_ms = (observed_ms * decay) + elapsed_ms;
}

std::int64_t WriteRates::Growth::rate() const { return std::llround(bytes * 1000 / observed_ms); }

void WriteRates::observe(Cluster& cluster, std::int64_t now_ms) {
  constexpr double kRecentMemoryMs = 30'000;
  constexpr double kMinRecentMs = 500;
  constexpr double kMemoryMs = 1'800'000;
  constexpr double kMinObservedMs = 240'000;
  const auto elapsed_ms = static_cast<double>(now_ms - std::exchange(observed_at_ms_, now_ms));
  const double decay = std::exp(-elapsed_ms / kMemoryMs);
  const double recent_decay = std::exp(-elapsed_ms / kRecentMemoryMs);
  std::vector<Record> earlier = std::exchange(records_, {});
  records_.reserve(cluster.partitions.size());
  auto known = earlier.begin();
  for (Partition& partition : cluster.partitions) {
    while (known != earlier.end() && known->id < partition.id) ++known;
    const bool is_known = known != earlier.end() && known->id == partition.id;
    Record& record = records_.emplace_back(is_known ? std::move(*known++) : Record{.id = partition.id});
    const std::int64_t bytes = partition.bytes();
    // A log that has shrunk says nothing about its writes.
    if (record.bytes != kUnknown && bytes >= record.bytes && record.leader == partition.leader) {
      record.lasting.add(bytes - record.bytes, elapsed_ms, decay);
      record.recent.add(bytes - record.bytes, elapsed_ms, recent_decay);
    }
    record.bytes = bytes;
    record.leader = partition.leader;
    if (record.lasting.observed_ms >= kMinObservedMs) partition.write_rate = record.lasting.rate();
    if (record.recent.observed_ms >= kMinRecentMs) partition.recent_write_rate = record.recent.rate();
  }
}

void PendingDeletions::Record::update(const Usage& now, std::int64_t now_ms) {
  constexpr std::int64_t kMaxPendingMs = 300'000;
  const Usage before = std::exchange(usage, now);
  const std::int64_t removed = before.log_bytes - now.log_bytes;
  const std::int64_t freed = before.used_bytes - now.used_bytes;
  const std::int64_t kept = removed - std::max<std::int64_t>(freed, 0);
  // Retention does not count: it always has segments to delete.
  if (now.replicas < before.replicas && kept > 0) pending.emplace_back(now_ms, kept);
  for (std::int64_t left = freed - removed; left > 0 && !pending.empty();) {
    const std::int64_t bytes = std::min(left, pending.front().second);
    left -= bytes;
    pending.front().second -= bytes;
    if (pending.front().second == 0) pending.pop_front();
  }
  while (!pending.empty() && now_ms - pending.front().first >= kMaxPendingMs) pending.pop_front();
}

void PendingDeletions::observe(const Cluster& cluster, std::int64_t now_ms) {
  // Replicas that a broker loses while it is down are kept as strays.
  std::erase_if(records_, [&](const auto& entry) {
    const Broker* broker = cluster.broker(entry.first.first);
    return broker == nullptr || broker->liveness != Liveness::kUp || broker->epoch != entry.second.epoch;
  });
  UsageByFileSystem sums = count_replicas(cluster);
  for (const Broker& broker : cluster.brokers) {
    for (std::int32_t index = 0; index < std::ssize(broker.disks); ++index) {
      const Disk& disk = broker.disks[static_cast<std::size_t>(index)];
      if (!disk.has_known_size()) continue;
      Usage usage = sums[{broker.id, file_system_of(broker, index)}];
      usage.used_bytes = disk.total_bytes - disk.usable_bytes;
      const auto [found, is_new] = records_.try_emplace({broker.id, disk.path});
      if (is_new || found->second.file_system != disk.file_system) {
        found->second = {broker.epoch, disk.file_system, usage, {}};
      }
      found->second.update(usage, now_ms);
    }
  }
}

std::int64_t PendingDeletions::bytes_on(std::int32_t broker, const Disk& disk) const {
  const Record* record = find_or_null(records_, {broker, disk.path});
  if (record == nullptr) return 0;
  std::int64_t sum = 0;
  for (const auto& [at_ms, bytes] : record->pending) sum = std::min(sum + bytes, disk.total_bytes);
  return sum;
}

void RecentMoves::load(std::string_view text, std::int64_t now_ms, std::int64_t wall_ms) {
  const std::vector<std::string> items = list_items(text);
  const auto newest = items.empty() ? std::nullopt : parse_number<std::int64_t>(items.front());
  if (!newest || *newest < 0) return;
  newest_wall_ms_ = std::min(*newest, wall_ms);
  std::string topic;
  for (const std::string_view item : items) {
    const std::size_t first = item.find(':');
    const std::size_t last = item.rfind(':');
    if (first == last) continue;
    if (first > 0) topic = item.substr(0, std::min<std::size_t>(first, 255));
    const auto partition = parse_number<std::int32_t>(item.substr(first + 1, last - first - 1));
    const auto broker = parse_number<std::int32_t>(item.substr(last + 1));
    if (partition && broker) entries_.push_back({{topic, *partition}, *broker, now_ms - (wall_ms - newest_wall_ms_)});
  }
}

void RecentMoves::add(const TopicPartition& partition, std::int32_t broker, std::int64_t now_ms, std::int64_t wall_ms) {
  entries_.push_front({partition, broker, now_ms});
  newest_wall_ms_ = wall_ms;
}

void RecentMoves::observe(Cluster& cluster, std::int64_t now_ms) {
  while (!entries_.empty() && now_ms - entries_.back().at_ms >= kNoReturnMs) entries_.pop_back();
  for (const Entry& entry : entries_) {
    if (Partition* partition = cluster.partition(entry.partition)) partition->recently_left.push_back(entry.broker);
  }
}

std::string RecentMoves::text() const {
  constexpr std::size_t kMaxBytes = 16'000;
  std::string text = entries_.empty() ? "" : std::to_string(newest_wall_ms_);
  std::string_view topic;
  for (const auto& [partition, broker, at_ms] : entries_) {
    if (text.size() >= kMaxBytes) break;
    text += fmt::format(",{}:{}:{}", partition.topic == topic ? "" : partition.topic, partition.partition, broker);
    topic = partition.topic;
  }
  return text;
}

void Pace::observe(const Cluster& cluster, const std::set<std::int32_t>& busy, bool is_starving) {
  constexpr double kMinRequests = 10;
  constexpr double kMaxRise = 1.5;
  constexpr double kNoiseMicroseconds = 100;
  constexpr double kBaselineRequests = 5000;
  constexpr double kMaxOlderWeight = 0.7;
  constexpr std::int64_t kMaxRaise = 2;
  std::erase_if(records_, [&](const auto& entry) { return cluster.broker(entry.first) == nullptr; });
  double excess = 0;  // slow requests beyond one in a hundred
  for (const Broker& broker : cluster.brokers) {
    if (!broker.latency) continue;
    Record& record = records_[broker.id];
    const Durations sample = requests_since(record.totals, *broker.latency);
    const double requests = requests_slower_than(sample, 0);
    if (requests < kMinRequests) continue;
    record.totals = *broker.latency;
    if (!record.usual.empty() && busy.contains(broker.id) && steps_ > 1) {
      excess += requests_slower_than(sample, (p99_of(record.usual) * kMaxRise) + kNoiseMicroseconds) - (requests / 100);
      continue;
    }
    // Older requests only fill up a small sample: a few from a past peak would be enough to set the p99.
    const double older = std::max(requests_slower_than(record.usual, 0), 1.0);
    const double weight = std::clamp((kBaselineRequests - requests) / older, 0.0, kMaxOlderWeight);
    Durations usual = sample;
    for (auto& [bound, count] : usual) count += record.usual[bound] * weight;
    record.usual = std::move(usual);
  }
  steps_ = excess > 0 && !is_starving ? steps_ / 2 : std::min({steps_ * 2, steps_ + kMaxRaise, kSteps});
}

std::int64_t Pace::rate(std::int64_t max_rate) const { return is_slowed() ? max_rate / kSteps * steps_ : max_rate; }

std::int64_t Forecast::observe(std::int64_t bytes_left, std::int64_t now_ms) {
  constexpr std::int64_t kWindowMs = 60'000;
  constexpr std::int64_t kMinWindowMs = 2000;
  samples_.emplace_back(now_ms, bytes_left);
  while (samples_.size() > 2 && now_ms - samples_[1].first >= kWindowMs) samples_.pop_front();
  const auto [then_ms, left_then] = samples_.front();
  if (now_ms - then_ms < kMinWindowMs || left_then <= bytes_left) return kUnknown;
  const double seconds = static_cast<double>(bytes_left) / static_cast<double>(left_then - bytes_left) *
                         static_cast<double>(now_ms - then_ms) / 1000;
  return std::llround(std::min(std::ceil(seconds), 1e15));
}

}  // namespace dohle::placement
