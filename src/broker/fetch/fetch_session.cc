#include "fetch/fetch_session.h"

#include <algorithm>
#include <utility>

#include <base/collections.h>

namespace dohle::broker {
namespace {

using protocol::ErrorCode;

// A session that was used within this time is not pushed out by another (min.incremental.fetch.session.eviction.ms).
constexpr runtime::Duration kMinEvictionAge = std::chrono::seconds(120);

FetchPlan refused(ErrorCode error) {
  FetchPlan plan;
  plan.error = error;
  return plan;
}

bool is_worth_telling(const FetchedState& told, const FetchedState& state, bool fresh) {
  return fresh || state.has_records || state.diverging || state.has_preferred_replica || state.is_pushed ||
         state.error != ErrorCode::kNone || told.error != state.error || told.high_watermark != state.high_watermark ||
         told.log_start_offset != state.log_start_offset;
}

}  // namespace

FetchPlan FetchSessions::begin(FetchSessionRequest request, runtime::MonotonicTime now) {
  const auto at = sessions_.find(request.session_id);
  if (request.epoch == kInitialFetchEpoch || request.epoch == kFinalFetchEpoch) {
    if (at != sessions_.end()) end(at);
    if (request.epoch == kInitialFetchEpoch) return open(std::move(request), now);
    FetchPlan plan;
    plan.targets = std::move(request.targets);
    return plan;
  }
  if (at == sessions_.end()) return refused(ErrorCode::kFetchSessionIdNotFound);
  return resume(at, std::move(request), now);
}

FetchPlan FetchSessions::open(FetchSessionRequest request, runtime::MonotonicTime now) {
  FetchPlan plan;
  if (make_room(request.targets.size(), request.from_follower, now)) {
    plan.session_id = new_id();
    Session& session = sessions_[plan.session_id];
    session.uses_topic_ids = request.uses_topic_ids;
    session.from_follower = request.from_follower;
    session.read_committed = request.read_committed;
    session.acl_version = request.acl_version;
    session.created = now;
    session.topics_counted = now;
    session.last_used = now;
    plan.next_epoch = session.next_epoch;
    plan.from_follower = session.from_follower;
    plan.calls = calls_;
    for (const auto& target : request.targets) plan.places.push_back(put(session, target, kInitialFetchEpoch));
  }
  plan.targets = std::move(request.targets);
  return plan;
}

FetchPlan FetchSessions::resume(Sessions::iterator at, FetchSessionRequest request, runtime::MonotonicTime now) {
  Session& session = at->second;
  if (session.next_epoch != request.epoch) return refused(ErrorCode::kInvalidFetchSessionEpoch);
  if (session.uses_topic_ids != request.uses_topic_ids) return refused(ErrorCode::kFetchSessionTopicIdError);

  for (const auto& gone : request.forgotten) remove(session, gone);
  for (auto& target : request.targets) put(session, std::move(target), session.next_epoch);
  // What had nothing for the one way to read may have something for the other.
  if (std::exchange(session.read_committed, request.read_committed) != request.read_committed) wake_all(session);
  if (std::exchange(session.acl_version, request.acl_version) != request.acl_version) wake_all(session);
  if (request.is_immediate) wake_all(session);

  session.last_used = now;
  const std::int32_t epoch = session.next_epoch;
  session.next_epoch = epoch == INT32_MAX ? 1 : epoch + 1;
  if (!session.order.empty()) return plan_of(at->first, session, epoch);
  end(at);  // nothing left to fetch
  return {};
}

FetchPlan FetchSessions::plan_of(std::int32_t id, const Session& session, std::int32_t now) const {
  FetchPlan plan;
  plan.session_id = id;
  plan.incremental = true;
  plan.next_epoch = session.next_epoch;
  plan.wakes = session.wakes;
  plan.from_follower = session.from_follower;
  plan.calls = calls_;
  plan.resting = session.order.size() - session.awake.size();
  plan.targets.reserve(session.awake.size());
  plan.places.reserve(session.awake.size());
  for (const auto& [place, entry] : session.awake) {
    FetchTarget& target = plan.targets.emplace_back(entry->target);
    // What a follower said when its leader did not lead yet was not heard; it need not say it again.
    target.is_news = entry->named_in == now || entry->told.error != ErrorCode::kNone;
    target.told_high_watermark = entry->told.high_watermark;
    plan.places.push_back(place);
  }
  return plan;
}

std::vector<bool> FetchSessions::finish(const FetchPlan& plan, const std::vector<FetchedState>& states,
                                        std::vector<RestingPartition> at_end) {
  std::vector<bool> carried(plan.targets.size(), true);
  const auto at = sessions_.find(plan.session_id);
  if (at == sessions_.end()) return carried;
  Session& session = at->second;
  auto next = session.awake.begin();  // the plan's next target, if nobody changed the session meanwhile
  auto next_at_end = at_end.begin();
  for (std::size_t i = 0; i < plan.targets.size(); ++i) {
    const bool is_at_end = next_at_end != at_end.end() && next_at_end->place == plan.places[i];
    RestingPartition* const resting = is_at_end ? &*next_at_end++ : nullptr;
    const bool in_step = next != session.awake.end() && next->first == plan.places[i];
    Entry* const entry = in_step ? (next++)->second : find_or_null(session.order, plan.places[i]);
    if (entry == nullptr) continue;
    if (plan.incremental) carried[i] = is_worth_telling(entry->told, states[i], entry->fresh);
    entry->told = states[i];
    // An error is told again until it is gone, and its end is told too.
    entry->fresh = states[i].error != ErrorCode::kNone;
    if (plan.incremental && states[i].has_records) move_to_end(session, *entry);
    if (resting != nullptr) resting->place = entry->place;
  }
  if (is_latest(session, plan)) rest(at->first, session, std::move(at_end));
  return carried;
}

std::vector<FetchTarget> FetchSessions::topics_to_count(std::int32_t session_id) {
  constexpr runtime::Duration kInterval = std::chrono::seconds(5);
  std::vector<FetchTarget> topics;
  Session* const session = find_or_null(sessions_, session_id);
  if (session == nullptr || session->last_used - session->topics_counted < kInterval) return topics;
  session->topics_counted = session->last_used;
  for (auto at = session->by_key.begin(); at != session->by_key.end();) {
    const FetchTarget& target = topics.emplace_back(at->second->target);
    at = session->by_key.upper_bound({target.topic_id, target.topic, INT32_MAX});
  }
  return topics;
}

void FetchSessions::rest(std::int32_t id, Session& session, std::vector<RestingPartition> at_end) {
  if (watcher_ == nullptr) return;
  std::erase_if(at_end, [&](const auto& partition) { return session.awake.erase(partition.place) == 0; });
  if (at_end.empty()) return;
  session.has_rested = true;
  watcher_->watch(id, std::move(at_end));
}

void FetchSessions::wake(std::int32_t session_id, FetchPlace place) {
  const auto at = sessions_.find(session_id);
  if (at == sessions_.end()) return;
  Session& session = at->second;
  Entry* const entry = find_or_null(session.order, place);
  if (entry == nullptr || !session.awake.emplace(place, entry).second) return;
  ++session.wakes;
  if (const auto bell = std::exchange(session.bell, nullptr)) bell();
}

void FetchSessions::call_followers() {
  ++calls_;
  for (auto& [id, session] : sessions_) {
    if (!session.from_follower) continue;
    if (const auto bell = std::exchange(session.bell, nullptr)) bell();
  }
}

void FetchSessions::ring_at_news(const SeenSession& seen, std::function<void()> bell) {
  const auto at = sessions_.find(seen.session_id);
  if (at == sessions_.end() || !is_latest(at->second, seen)) return;
  if (has_news(at->second, seen)) return bell();
  at->second.bell = std::move(bell);
}

std::optional<FetchPlan> FetchSessions::renew(const SeenSession& seen) const {
  const auto at = sessions_.find(seen.session_id);
  if (at == sessions_.end() || !is_latest(at->second, seen) || !has_news(at->second, seen)) return std::nullopt;
  return plan_of(at->first, at->second, kFinalFetchEpoch);
}

void FetchSessions::end(Sessions::iterator session) {
  if (session->second.has_rested) watcher_->forget(session->first);
  sessions_.erase(session);
}

bool FetchSessions::make_room(std::size_t targets, bool from_follower, runtime::MonotonicTime now) {
  if (sessions_.size() < slots_) return true;
  const auto oldest = std::ranges::min_element(sessions_, {}, [](const auto& entry) { return entry.second.last_used; });
  if (oldest == sessions_.end()) return false;
  const bool stale = now - oldest->second.last_used > kMinEvictionAge;
  const bool outranked = (from_follower && !oldest->second.from_follower) ||
                         (from_follower == oldest->second.from_follower &&
                          now - oldest->second.created > kMinEvictionAge && targets > oldest->second.order.size());
  if (!stale && !outranked) return false;
  end(oldest);
  ++evictions_;
  return true;
}

std::int32_t FetchSessions::new_id() {
  for (;;) {
    const auto raw = 1 + random_.below(INT32_MAX / shards_ - 1);
    const auto id = static_cast<std::int32_t>(raw * shards_ + shard_);
    if (id > 0 && !sessions_.contains(id)) return id;
  }
}

FetchPlace FetchSessions::put(Session& session, FetchTarget target, std::int32_t now) {
  auto& entry = session.by_key[key_of(target)];
  if (entry == nullptr) {
    const FetchPlace place = session.next_place++;
    entry = &session.order.emplace_hint(session.order.end(), place, Entry{.place = place})->second;
  }
  // A follower ignores the rows of earlier requests once it sets its position again, so it may have missed this offset.
  entry->fresh |=
      session.from_follower && target.log_start != kNoOffset && target.log_start < entry->told.log_start_offset;
  entry->target = std::move(target);
  entry->named_in = now;
  session.awake.emplace(entry->place, entry);
  return entry->place;
}

void FetchSessions::remove(Session& session, const FetchTarget& target) {
  const auto known = session.by_key.find(key_of(target));
  if (known == session.by_key.end()) return;
  const FetchPlace place = known->second->place;
  session.by_key.erase(known);
  session.awake.erase(place);
  session.order.erase(place);
}

void FetchSessions::move_to_end(Session& session, Entry& entry) {
  if (entry.place + 1 == session.next_place) return;
  session.awake.erase(entry.place);
  auto node = session.order.extract(entry.place);
  node.key() = entry.place = session.next_place++;
  session.order.insert(session.order.end(), std::move(node));
  session.awake.emplace_hint(session.awake.end(), entry.place, &entry);
}

void FetchSessions::wake_all(Session& session) {
  for (auto& [place, entry] : session.order) session.awake.emplace_hint(session.awake.end(), place, &entry);
}

}  // namespace dohle::broker
