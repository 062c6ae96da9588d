#include <replication/pace_watch.h>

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

}  // namespace

void PaceWatch::update(DemotionView view) {
  if (stop_.stopped()) return;
  pace_.update(std::move(view), now());
  std::set<std::int32_t> unresponsive;
  for (const auto& [id, demotion] : pace_.demotions()) {
    if (demotion.is_unresponsive()) unresponsive.insert(id);
  }
  here_.set_unresponsive(std::move(unresponsive));
  applied_ = pace_.excluded();
  runtime::spawn(notify_partitions());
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
    at->second->on_verdicts_changed();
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

runtime::Task<void> PaceWatch::close() {
  stop_.stop();
  watched_.clear();
  return gate_.wait_empty();
}

}  // namespace dohle::replication
