#include <replication/in_sync_set.h>

#include <algorithm>
#include <functional>
#include <utility>

#include <base/collections.h>
#include <base/mark.h>
#include <replication/follower_pace.h>
#include <storage/invariant.h>

namespace dohle::replication {
namespace {

using protocol::ErrorCode;

template <typename Ids>
bool contains(const Ids& ids, BrokerId id) {
  return std::ranges::find(ids, id) != ids.end();
}

bool is_excluded(BrokerId broker, const Circumstances& at) {
  return at.pace != nullptr && at.pace->is_excluded(broker);
}

// The ISR never becomes smaller than this for the sake of speed.
std::size_t min_copies(const Circumstances& at) {
  return static_cast<std::size_t>(std::max(at.min_in_sync_replicas, 2));
}

}  // namespace

bool InSyncSet::decide(const Leadership& decided, Offset log_end, runtime::MonotonicTime now) {
  if (decided.partition_epoch < partition_epoch_) return false;
  const bool is_new_epoch = decided.epoch != epoch_;
  // What an answer of the controller told before is no reason to forget what was proposed since.
  if (decided.partition_epoch > partition_epoch_) proposed_.reset();
  epoch_ = decided.epoch;
  partition_epoch_ = decided.partition_epoch;
  isr_.assign(decided.isr.begin(), decided.isr.end());
  if (is_new_epoch) {
    epoch_start_ = log_end;
    followers_.clear();
    timed_append_.reset();
  }
  std::erase_if(followers_, [&](const Follower& known) { return !contains(decided.replicas, known.id); });
  for (const BrokerId replica : decided.replicas) {
    if (replica == self_ || find(replica) != nullptr) continue;
    Follower& follower = followers_.emplace_back(Follower{.id = replica});
    // It has its time to show that it is there. Nobody waits for one that was not in sync.
    if (is_in_sync(replica)) follower.caught_up_at = now;
  }
  return true;
}

const InSyncSet::Follower* InSyncSet::find(BrokerId broker) const { return find_by(followers_, &Follower::id, broker); }

bool InSyncSet::has_heard_all() const {
  return std::ranges::all_of(
      followers_, [this](const Follower& follower) { return follower.end != kNoOffset || !is_in_sync(follower.id); });
}

Offset InSyncSet::end_of(BrokerId follower) const {
  const Follower* found = find(follower);
  return found == nullptr ? kNoOffset : found->end;
}

runtime::MonotonicTime InSyncSet::heard_at(BrokerId follower) const {
  const Follower* found = find(follower);
  return found == nullptr ? runtime::MonotonicTime{} : found->heard_at;
}

bool InSyncSet::is_in_sync(BrokerId broker) const { return contains(isr_, broker); }

PushToken InSyncSet::push_token_of(BrokerId follower) const {
  const Follower* found = find(follower);
  return found == nullptr ? kNoPushToken : found->push_token;
}

bool InSyncSet::is_pushed_in_sync(const FollowerFetch& follower) const {
  return is_in_sync(follower.follower) && push_token_of(follower.follower) == follower.push_token;
}

// What is proposed may have been decided already. With both sets the high watermark is right either way.
bool InSyncSet::counts(BrokerId broker) const {
  return is_in_sync(broker) || (proposed_ && contains(*proposed_, broker));
}

std::vector<BrokerId> InSyncSet::electable_followers() const {
  std::vector<BrokerId> electable;
  for (const Follower& follower : followers_) {
    if (counts(follower.id)) electable.push_back(follower.id);
  }
  return electable;
}

Offset InSyncSet::electable_end(Offset log_end) const {
  for (const Follower& follower : followers_) {
    if (counts(follower.id)) log_end = std::min(log_end, follower.end);
  }
  return log_end;
}

void InSyncSet::on_append(Offset before, runtime::MonotonicTime now) {
  for (Follower& follower : followers_) {
    if (follower.end == before) follower.caught_up_at = now;
  }
  if (!timed_append_ && has_heard_all()) timed_append_ = {before, now};
}

bool InSyncSet::on_fetch(const FollowerFetch& fetch, Offset from, const Circumstances& at) {
  const auto found = std::ranges::find(followers_, fetch.follower, &Follower::id);
  if (found == followers_.end()) return false;
  const auto live = at.cluster.live(fetch.follower);
  if (fetch.broker_epoch != -1 && live && live->epoch > fetch.broker_epoch) {
    DOHLE_MARK("replication.fetch_of_another_life");
    return false;
  }
  Follower& follower = *found;
  if (fetch.is_acknowledgement && fetch.push_token != follower.push_token) return false;
  // After a restart it may have a backlog, for which commits must not wait.
  if (follower.broker_epoch != fetch.broker_epoch && !counts(follower.id)) follower.caught_up_at.reset();
  if (from >= at.log_end) {
    follower.caught_up_at = at.now;
  } else if (follower.end_when_asked != kNoOffset && from >= follower.end_when_asked &&
             (follower.was_sent_all || !fetch.is_acknowledgement)) {
    // It has got all there was when it asked the last time: where there is always more to come nobody is ever at the
    // very end.
    follower.caught_up_at = std::max(follower.caught_up_at.value_or(follower.asked_at), follower.asked_at);
  }
  follower.end = from;
  follower.log_start = fetch.log_start;
  follower.broker_epoch = fetch.broker_epoch;
  follower.heard_at = at.now;
  if (fetch.is_acknowledgement) return true;
  follower.push_token = fetch.push_token;
  follower.was_sent_all = false;
  follower.asked_at = at.now;
  follower.end_when_asked = std::max(at.log_end, follower.end_when_asked);
  return true;
}

void InSyncSet::on_read_to_end(BrokerId follower, const Circumstances& at) {
  const auto found = std::ranges::find(followers_, follower, &Follower::id);
  if (found == followers_.end() || (found->was_sent_all && found->end < found->end_when_asked)) return;
  found->was_sent_all = true;
  found->asked_at = at.now;
  found->end_when_asked = at.log_end;
}

// The replicas that a move adds count, as in Kafka. Its controller keeps replicas eligible while the ISR is below the
// same number, so a leader that committed records with fewer could lose them in a clean election.
std::size_t InSyncSet::needed(std::int32_t min_in_sync_replicas) const {
  return std::min(static_cast<std::size_t>(std::max(min_in_sync_replicas, 0)), replica_count());
}

bool InSyncSet::has_caught_up(const Follower& follower, const Circumstances& at) {
  if (follower.end == at.log_end) return true;
  return follower.caught_up_at && at.now - *follower.caught_up_at <= at.lag_time_max;
}

// What the controller will check as well: it must not be told of a broker's former life.
bool InSyncSet::may_join(const Follower& follower, const Circumstances& at) const {
  if (is_excluded(follower.id, at) && end_held_by(min_copies(at), at)) return false;
  // Its last fetch says nothing about a disk that has failed or filled up since.
  const ReplicaDirectory directory = at.cluster.directory_of(at.partition, follower.id);
  if (directory == ReplicaDirectory::kOffline) return false;
  if (directory == ReplicaDirectory::kWithdrawn && follower.end != at.log_end) return false;
  const auto live = at.cluster.live(follower.id);
  return live && live->may_join && follower.broker_epoch &&
         (*follower.broker_epoch == -1 || *follower.broker_epoch == live->epoch);
}

// A follower that is about to join would never reach a high watermark that runs ahead of it.
bool InSyncSet::is_waited_for(const Follower& follower, const Circumstances& at) const {
  return counts(follower.id) || (has_caught_up(follower, at) && may_join(follower, at));
}

std::optional<Offset> InSyncSet::end_held_by(std::size_t copies, const Circumstances& at) const {
  absl::InlinedVector<Offset, 4> ends{at.own_end};
  for (const Follower& follower : followers_) {
    if (is_in_sync(follower.id) && !is_excluded(follower.id, at)) ends.push_back(std::min(follower.end, at.own_end));
  }
  if (ends.size() < copies) return std::nullopt;
  std::ranges::sort(ends, std::greater{});
  return ends[copies - 1];
}

bool InSyncSet::can_spare(const Follower& follower, const Circumstances& at) const {
  return follower.end < end_held_by(min_copies(at), at).value_or(kNoOffset);
}

bool InSyncSet::time_commits(const Circumstances& at) {
  if (at.pace == nullptr) return false;
  // Where every replica is needed, the last one's delay is still measured.
  const auto held = end_held_by(std::min(min_copies(at), followers_.size()), at);
  if (!held) timed_append_.reset();
  if (timed_append_ && *held > timed_append_->offset) {
    at.pace->record(self_, at.now - std::exchange(timed_append_, std::nullopt)->since, at.now);
  }
  for (Follower& follower : followers_) {
    // After its exclusion, it has to catch up again before commits wait for it.
    if (is_excluded(follower.id, at) && !is_waited_for(follower, at)) follower.caught_up_at.reset();
    // A follower that has not fetched under this epoch may still be creating its log.
    const bool is_behind = follower.end != kNoOffset && follower.end < held && is_waited_for(follower, at);
    if (follower.awaited && (!is_behind || follower.end > follower.awaited->offset)) {
      at.pace->record(follower.id, at.now - std::exchange(follower.awaited, std::nullopt)->since, at.now);
    }
    if (is_behind && !follower.awaited) follower.awaited = {held->prev(), at.now};
  }
  return is_waiting_for_follower();
}

bool InSyncSet::is_waiting_for_follower() const {
  return std::ranges::any_of(followers_, [](const Follower& follower) { return follower.awaited.has_value(); });
}

std::optional<OverdueFollower> InSyncSet::check_pace(runtime::MonotonicTime awake_since, const Circumstances& at) {
  for (Follower& follower : followers_) {
    if (!follower.awaited || is_excluded(follower.id, at) || !can_spare(follower, at)) continue;
    const runtime::Duration waited = at.now - std::max(follower.awaited->since, awake_since);
    if (!at.pace->is_overdue(follower.id, waited, at.now)) continue;
    if (is_in_sync(follower.id)) return OverdueFollower{follower.id, waited};
    follower.caught_up_at.reset();
  }
  return std::nullopt;
}

std::optional<Offset> InSyncSet::replicated_end(Offset own_end, std::int32_t min_in_sync_replicas,
                                                const Circumstances& at) const {
  if (!has_enough(min_in_sync_replicas)) return std::nullopt;
  Offset lowest = own_end;
  for (const Follower& follower : followers_) {
    if (follower.end >= lowest) continue;
    if (is_waited_for(follower, at)) lowest = follower.end;
  }
  for (const Follower& follower : followers_) DOHLE_INVARIANT(follower.end >= lowest || !counts(follower.id));
  return lowest;
}

std::optional<IsrProposal> InSyncSet::propose(Offset high_watermark, bool drop_laggards, const Circumstances& at) {
  if (proposed_) return std::nullopt;
  Brokers wanted;
  for (const BrokerId replica : isr_) {
    const Follower* follower = find(replica);
    const bool stays = replica == self_ || !drop_laggards || (follower != nullptr && has_caught_up(*follower, at));
    if (stays) wanted.push_back(replica);
  }
  // An excluded follower does not leave together with a laggard, which can_spare() may have counted on.
  if (wanted.size() == isr_.size()) {
    for (const Follower& follower : followers_) {
      if (is_excluded(follower.id, at) && can_spare(follower, at)) std::erase(wanted, follower.id);
    }
    DOHLE_INVARIANT(wanted.size() >= std::min(isr_.size(), min_copies(at)));
  }
  const Offset least = std::max(high_watermark, epoch_start_);
  for (const Follower& follower : followers_) {
    if (is_in_sync(follower.id) || follower.end < least) continue;
    // One that fell silent holds what it held, but the next record would have to wait for it.
    const bool is_there = follower.end == at.log_end || at.now - follower.heard_at <= at.lag_time_max;
    if (is_there && may_join(follower, at)) wanted.push_back(follower.id);
  }
  if (std::ranges::equal(wanted, isr_)) return std::nullopt;
  DOHLE_INVARIANT(contains(wanted, self_) == is_in_sync(self_));
  for (const BrokerId replica : wanted) DOHLE_INVARIANT(is_in_sync(replica) || end_of(replica) >= high_watermark);
  proposed_ = std::move(wanted);
  ++proposals_;
  return open_proposal();
}

std::optional<IsrProposal> InSyncSet::open_proposal() const {
  if (!proposed_) return std::nullopt;
  const Brokers& isr = *proposed_;
  IsrProposal out{.number = proposals_, .epoch = epoch_, .partition_epoch = partition_epoch_};
  out.shrinks = std::ranges::any_of(isr_, [&isr](BrokerId replica) { return !contains(isr, replica); });
  for (const BrokerId replica : isr) {
    const Follower* follower = find(replica);
    out.isr.push_back({replica, follower == nullptr ? -1 : follower->broker_epoch.value_or(-1)});
  }
  return out;
}

IsrOutcome InSyncSet::settle(std::uint64_t number, const IsrAnswer& answer) {
  if (!proposed_ || number != proposals_) return IsrOutcome::kOutdated;
  switch (answer.error) {
    case ErrorCode::kNone:
      if (answer.epoch != epoch_ || answer.partition_epoch < partition_epoch_) return IsrOutcome::kWaiting;
      partition_epoch_ = answer.partition_epoch;
      isr_.assign(answer.isr.begin(), answer.isr.end());
      proposed_.reset();
      return IsrOutcome::kDone;
    // These two say that the set was not changed, and never will be by this proposal.
    case ErrorCode::kOperationNotAttempted:
    case ErrorCode::kIneligibleReplica:
      proposed_.reset();
      return IsrOutcome::kRefused;
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kUnknownTopicId:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kInvalidUpdateVersion:
    case ErrorCode::kInvalidRequest:
    case ErrorCode::kNewLeaderElected:
      return IsrOutcome::kWaiting;
    default:
      return IsrOutcome::kAgain;
  }
}

Offset InSyncSet::low_watermark(Offset own_start, const ClusterView& cluster) const {
  Offset lowest = own_start;
  for (const Follower& follower : followers_) {
    if (follower.log_start < lowest && cluster.live(follower.id)) lowest = follower.log_start;
  }
  return lowest;
}

std::vector<ReadableReplica> InSyncSet::readable_from(Offset from, runtime::MonotonicTime now) const {
  std::vector<ReadableReplica> out;
  for (const Follower& follower : followers_) {
    if (!is_in_sync(follower.id) || follower.end < from || follower.log_start > from) continue;
    out.push_back({follower.id, follower.end, now - follower.caught_up_at.value_or(runtime::MonotonicTime{})});
  }
  return out;
}

}  // namespace dohle::replication
