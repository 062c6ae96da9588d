#include <replication/pace_watch.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <utility>

#include <runtime/turn.h>

namespace dohle::replication {
namespace {

constexpr std::chrono::milliseconds kPaceCheckInterval{100};
constexpr int kPaceChecksPerSuspensionReview = 10;
// For a follower that is behind, this long without a fetch is a symptom.
constexpr std::chrono::seconds kMaxFetchGap{3};
// A drain counts whole responses, and one can take this long on a narrow link.
constexpr std::chrono::seconds kMaxDrainGapOnSlowLink{15};
// By then, followers that lag have left the ISR by Kafka's default.
constexpr std::chrono::seconds kMaxDemotionDrain{30};
// A new leader epoch normally ends the wait much earlier.
constexpr std::chrono::seconds kMaxHandoverWait{5};

std::int64_t undrained(const Partition& partition, std::span<const BrokerId> successors) {
  std::int64_t count = 0;
  for (const BrokerId successor : successors) count += partition.acknowledged_beyond(successor);
  return count;
}

}  // namespace

void PaceWatch::update(DemotionView view) {
  if (stop_.stopped()) return;
  const std::int32_t self = here_.broker().id().value();
  const bool was_demoted = pace_.demotions().contains(self);
  pace_.update(std::move(view), now());
  std::set<std::int32_t> unresponsive;
  for (const auto& [id, demotion] : pace_.demotions()) {
    if (demotion.is_unresponsive()) unresponsive.insert(id);
  }
  here_.set_unresponsive(std::move(unresponsive));
  if (!was_demoted && pace_.demotions().contains(self)) runtime::spawn(drain());
  apply_exclusions();
  start();
}

void PaceWatch::watch(PartitionRef partition) {
  if (stop_.stopped()) return;
  watched_.push_back(std::move(partition));
  start();
}

void PaceWatch::start() {
  if (!std::exchange(is_running_, true)) runtime::spawn(run());
}

runtime::Task<void> PaceWatch::run() {
  const auto pass = gate_.enter();
  runtime::MonotonicTime awake_since = now();
  for (std::int64_t checks = 0; !watched_.empty() || !applied_.empty(); ++checks) {
    const runtime::MonotonicTime due = now() + kPaceCheckInterval;
    if (!co_await runtime::sleep_for(kPaceCheckInterval, &stop_) || stop_.stopped()) break;
    // This shard was paused or busy, so it may not have served the followers.
    if (now() - due > kPaceCheckInterval) awake_since = now();
    for (PartitionRef& partition : std::exchange(watched_, {})) {
      if (partition->check_pace(awake_since)) watched_.push_back(std::move(partition));
      if (!runtime::is_turn_over()) continue;
      const runtime::MonotonicTime yielded_at = now();
      co_await runtime::maybe_yield();
      if (stop_.stopped()) co_return;
      if (now() - yielded_at > kPaceCheckInterval) awake_since = now();
    }
    if (checks % kPaceChecksPerSuspensionReview == 0) review_suspensions();
    pace_.expire(now());
    apply_exclusions();
  }
  is_running_ = false;
}

void PaceWatch::apply_exclusions() {
  if (applied_ == pace_.excluded()) return;
  applied_ = pace_.excluded();
  runtime::spawn(notify_partitions());
}

// A partition reads the current exclusions, so two of these may overlap.
runtime::Task<void> PaceWatch::notify_partitions() {
  const auto pass = gate_.enter();
  const auto& all = here_.replicas();
  for (auto at = all.begin(); at != all.end() && !stop_.stopped();) {
    const TopicIdPartition id = at->first;
    at->second->on_exclusions_changed();
    at = co_await runtime::maybe_yield() ? all.upper_bound(id) : std::next(at);
  }
}

// A follower that is cut off from this leader holds up no commit once it has left the ISRs. If its probation ended, new
// partitions and new leaderships would wait for it again.
void PaceWatch::review_suspensions() {
  for (const BrokerId follower : pace_.excluded()) {
    if (follower == here_.broker().id() || pace_.demotions().contains(follower.value())) continue;
    here_.broker().pace_signals().repeat_suspension(follower, now());
    if (has_stopped_fetching(follower)) pace_.prolong(follower, now());
  }
}

bool PaceWatch::has_stopped_fetching(BrokerId follower) const {
  bool is_behind = false;
  for (const auto& [id, partition] : here_.replicas()) {
    const InSyncSet& replicas = partition->in_sync();
    if (!partition->is_leader() || !replicas.is_follower(follower)) continue;
    if (now() - replicas.heard_at(follower) < kMaxFetchGap) return false;
    is_behind |= replicas.end_of(follower) < partition->high_watermark() &&
                 here_.directory_of(id, follower) == ReplicaDirectory::kOnline;
  }
  return is_behind;
}

std::vector<BrokerId> PaceWatch::successors(const Partition& partition) const {
  std::vector<BrokerId> found;
  const auto* registration = here_.image()->topics().find(partition.id());
  if (registration == nullptr) return found;
  for (const std::int32_t id : registration->isr) {
    if (!pace_.demotions().contains(id) && here_.image()->cluster().is_active(id) &&
        here_.directory_of(partition.id(), BrokerId(id)) == ReplicaDirectory::kOnline) {
      found.emplace_back(id);
    }
  }
  return found;
}

runtime::Task<std::int64_t> PaceWatch::count_undrained(std::span<const PartitionRef> partitions) const {
  std::int64_t count = 0;
  for (const PartitionRef& partition : partitions) {
    count += undrained(*partition, successors(*partition));
    co_await runtime::maybe_yield();
  }
  co_return count;
}

// The election would lose what was acknowledged with acks=1 and is not replicated. So the partitions take no more
// records, and the controller waits for as long as the followers make progress.
runtime::Task<void> PaceWatch::drain() {
  const auto pass = gate_.enter();
  std::vector<PartitionRef> drained;
  std::int64_t left = 0;
  // Without a yield: a report between here and the first signal would let the controller elect at once.
  for (const auto& [id, partition] : here_.replicas()) {
    if (!partition->is_leader()) continue;
    const std::vector<BrokerId> candidates = successors(*partition);
    if (candidates.empty()) continue;
    partition->set_handing_over(true);
    left += undrained(*partition, candidates);
    drained.push_back(partition);
  }
  const std::int32_t self = here_.broker().id().value();
  const bool is_link_slow =
      pace_.demotions().contains(self) && pace_.demotions().at(self).cause == metadata::DemotionCause::kLink;
  const runtime::Duration max_gap = is_link_slow ? kMaxDrainGapOnSlowLink : kMaxFetchGap;
  RepeatedSignal& signal = here_.broker().pace_signals().drain();
  const runtime::MonotonicTime began = now();
  runtime::MonotonicTime progress_at = began;
  while (pace_.demotions().contains(self)) {
    if (left > 0 && now() < std::min(began + kMaxDemotionDrain, progress_at + max_gap)) signal.repeat(now());
    // The controller waits for the slowest shard, so the others must not take records again before that.
    if (now() - began >= kMaxHandoverWait && !signal.was_within(kMaxHandoverWait, now())) break;
    if (!co_await runtime::sleep_for(kPaceCheckInterval, &stop_) || stop_.stopped()) break;
    if (left == 0) continue;
    const std::int64_t before = std::exchange(left, co_await count_undrained(drained));
    if (left < before) progress_at = now();
  }
  for (const PartitionRef& partition : drained) partition->set_handing_over(false);
}

runtime::Task<void> PaceWatch::close() {
  stop_.stop();
  watched_.clear();
  return gate_.wait_empty();
}

}  // namespace dohle::replication
