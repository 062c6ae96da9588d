#include <client/consumer.h>

#include <algorithm>
#include <set>
#include <utility>

#include <base/log.h>
#include <client/requests.h>
#include <fmt/core.h>
#include <protocol/messages/offset_commit_request.h>
#include <runtime/sync.h>

#include "consumer/consumer_membership.h"
#include "consumer/consumer_protocol.h"
#include "consumer/fetcher.h"
#include "consumer/group_membership.h"
#include "core/alarm.h"
#include "core/topic_problems.h"

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr std::int16_t kLastOffsetCommitByName = 9;
constexpr std::int16_t kFirstOffsetCommitByEpoch = 9;
// How long a rebalance waits for the offsets of what is let go.
constexpr std::int64_t kRevokeCommitMs = 5'000;

std::vector<TopicPartition> without(std::vector<TopicPartition> all, const std::vector<TopicPartition>& some) {
  std::erase_if(all, [&](const auto& partition) { return std::ranges::find(some, partition) != some.end(); });
  return all;
}

Answer<std::vector<TopicPartition>> partitions_of(const GroupMembership::Outcome& joined) {
  if (!joined) return std::unexpected(joined.error());
  auto partitions = decode_assignment(*joined);
  if (!partitions) return failure(ErrorCode::kUnknownServerError, partitions.error().message);
  return std::move(*partitions);
}

}  // namespace

class Consumer::Impl {
 public:
  Impl(Cluster& cluster, ConsumerConfig config)
      : cluster_(cluster),
        config_(std::move(config)),
        admin_(cluster),
        protocol_(cluster, config_),
        fetcher_(cluster, config_, [this] { alarm_.ring(); }) {
    if (config_.group_id && config_.uses_consumer_protocol) {
      member_.emplace(cluster, config_, [this] { alarm_.ring(); });
    } else if (config_.group_id) {
      group_.emplace(cluster, config_.group(), protocol_, [this] { alarm_.ring(); });
    }
  }

 private:
  friend class Consumer;

  void assign(const std::vector<TopicPartition>& partitions);
  Task<void> unsubscribe();
  Task<void> commit_and_leave(std::string_view when, std::string reason);
  template <typename Out>
  Task<Answer<Out>> poll(std::int64_t timeout_ms);
  Task<Answer<std::int64_t>> position(TopicPartition partition, std::int64_t timeout_ms);
  Task<Answer<>> commit(Offsets offsets, std::int64_t timeout_ms);
  [[nodiscard]] Offsets positions() const { return fetcher_.positions(); }
  [[nodiscard]] Offsets auto_commit_offsets() const;
  [[nodiscard]] bool auto_commits_assignment() const {
    return !in_group() && config_.group_id && config_.enable_auto_commit;
  }
  [[nodiscard]] std::optional<KafkaError> take_error();
  Task<void> close();
  [[nodiscard]] Metrics metrics() const;
  [[nodiscard]] GroupIdentity membership() const;
  [[nodiscard]] bool can_commit() const { return membership().generation >= 0 && !(group_ && group_->is_joining()); }
  // Logs a failure, and keeps it in last_commit_. `when` completes its sentence.
  Task<void> try_commit(Offsets offsets, std::string_view when);
  [[nodiscard]] bool in_group() const { return (group_ || member_) && subscribed_; }
  void replace_subscription(std::vector<std::string> topics, RebalanceListener listener);
  void tell_subscription(std::string reason);
  Task<void> leave_group(std::string reason);
  void take_assignment(const std::vector<TopicPartition>& partitions, const std::vector<TopicPartition>& added);
  [[nodiscard]] std::optional<std::vector<TopicPartition>> find_partitions(const MemberState::Partitions& by_id);
  Task<void> reconcile(MemberState::Partitions wanted);
  [[nodiscard]] std::int64_t now_ms() const { return cluster_.now().ms(); }
  Task<Answer<>> work_for_group();
  [[nodiscard]] bool is_committed_before_join();
  Task<void> commit_before_join();
  Task<void> prepare_join();
  Task<Answer<>> finish_join(GroupMembership::Outcome outcome);
  Task<void> let_go(std::vector<TopicPartition> partitions);
  void lose_everything();
  void watch_topics();
  void keep_metadata();
  void look_for_topics();
  Task<void> refresh_topics();
  Task<Answer<>> find_topics();
  void auto_commit_now_and_then();
  Task<void> auto_commit();
  Task<void> store_starts();
  Task<Answer<>> commit_once(Offsets offsets);
  Task<Answer<bool>> prepare_commit(std::int32_t coordinator, Offsets& offsets);
  Task<Answer<>> refresh_topics_of(const Offsets& offsets);

  Cluster& cluster_;
  ConsumerConfig config_;
  Admin admin_;
  ConsumerProtocol protocol_;
  Alarm alarm_;
  Fetcher fetcher_;
  TopicProblems topic_problems_;
  std::optional<GroupMembership> group_;      // of the classic protocol
  std::optional<ConsumerMembership> member_;  // of that of KIP-848
  // Who the partitions were given to. Once the group has gone on without that member, it takes no offsets from it; the
  // membership itself is forgotten then, and would look like nobody's in particular.
  GroupIdentity assigned_as_;
  bool cooperative_ = std::ranges::all_of(config_.partition_assignment_strategy, is_cooperative);
  bool subscribed_ = false;
  std::vector<std::string> topics_;
  std::function<bool(std::string_view)> matches_;
  std::optional<std::string> pattern_;  // that the coordinator looks after
  RebalanceListener listener_;
  std::function<ConsumerPositions()> unprocessed_ = [] { return ConsumerPositions(); };
  std::vector<TopicPartition> owned_before_;  // for sticky eager assignors, which let go before they join
  std::optional<runtime::MonotonicTime> topics_found_at_;
  runtime::MonotonicTime ids_not_before_{};  // that no name is known for may be asked about
  bool refreshing_topics_ = false;
  std::optional<KafkaError> search_error_;  // of the search for topics that match
  enum class BeforeJoin : std::uint8_t { kNothing, kCommitting, kCommitted };
  BeforeJoin before_join_ = BeforeJoin::kNothing;
  std::uint64_t seen_metadata_ = 0;  // ClusterMetadata::updates
  std::int64_t next_auto_commit_ms_ = 0;
  bool auto_committing_ = false;
  std::int64_t next_starts_check_ms_ = 0;
  bool commits_in_transactions_ = false;
  bool storing_starts_ = false;
  Answer<> last_commit_;
  std::uint64_t committed_records_ = 0;  // how many poll() had returned when all positions were last committed
  Average commit_ms_;
  std::uint64_t rebalances_ = 0;
  runtime::MonotonicTime last_poll_{};
  bool woken_ = false;
  bool closed_ = false;
  runtime::Gate gate_;
};

// --- subscription

void Consumer::Impl::replace_subscription(std::vector<std::string> topics, RebalanceListener listener) {
  DOHLE_CHECK(group_ || member_);
  std::ranges::sort(topics);
  topics_ = std::move(topics);
  matches_ = {};
  pattern_.reset();
  listener_ = std::move(listener);
  subscribed_ = true;
  if (before_join_ == BeforeJoin::kCommitted) before_join_ = BeforeJoin::kNothing;
}

void Consumer::Impl::tell_subscription(std::string reason) {
  fetcher_.request_starts(topics_);
  if (member_) {
    keep_metadata();  // to know the names of what the coordinator will assign
    return member_->subscribe({topics_.begin(), topics_.end()}, pattern_);
  }
  group_->request_join(std::move(reason));
}

void Consumer::subscribe(std::vector<std::string> topics, RebalanceListener listener) {
  impl_->replace_subscription(std::move(topics), std::move(listener));
  impl_->tell_subscription("the subscription has changed");
}

void Consumer::subscribe_pattern(std::string pattern, RebalanceListener listener) {
  DOHLE_CHECK(impl_->member_.has_value());
  impl_->replace_subscription({}, std::move(listener));
  impl_->pattern_ = std::move(pattern);
  impl_->tell_subscription("the subscription has changed");
}

void Consumer::subscribe(std::function<bool(std::string_view)> matches, RebalanceListener listener) {
  impl_->replace_subscription({}, std::move(listener));
  impl_->matches_ = std::move(matches);
  impl_->topics_found_at_.reset();
  impl_->search_error_.reset();
  // The other protocol joins once there are topics.
  if (impl_->group_) impl_->tell_subscription("the subscription has changed");
}

void Consumer::Impl::assign(const std::vector<TopicPartition>& partitions) {
  subscribed_ = false;
  assigned_as_ = {};
  fetcher_.watch_topics({}, true);
  fetcher_.set_partitions(partitions);
  alarm_.ring();
}

Task<void> Consumer::Impl::commit_and_leave(std::string_view when, std::string reason) {
  last_commit_ = {};
  if (!in_group()) {
    co_await store_starts();
    if (auto_commits_assignment()) co_await try_commit(auto_commit_offsets(), when);
    co_return;
  }
  if (config_.enable_auto_commit && can_commit()) {
    co_await try_commit(auto_commit_offsets(), when);
  } else if (config_.enable_auto_commit && config_.enable_auto_offset_store && !positions().empty() &&
             fetcher_.counts().records > committed_records_) {
    last_commit_ = failure(membership().generation < 0 ? ErrorCode::kUnknownMemberId : ErrorCode::kRebalanceInProgress,
                           "The final offsets were not committed: the group is rebalancing or has removed this member");
  }
  co_await let_go(fetcher_.partitions());
  co_await leave_group(std::move(reason));
}

Task<void> Consumer::leave_group() {
  const auto pass = impl_->gate_.enter();
  impl_->matches_ = {};
  co_await impl_->leave_group("the consumer has assigned partitions to itself");
}

Task<void> Consumer::Impl::unsubscribe() {
  const auto pass = gate_.enter();
  co_await commit_and_leave("at unsubscribe", "the consumer unsubscribed from all topics");
  topics_.clear();
  matches_ = {};
  pattern_.reset();
  assign({});
}

// The topics a pattern stands for now.
Task<Answer<>> Consumer::Impl::find_topics() {
  auto refreshed = co_await cluster_.refresh_metadata(std::nullopt);
  if (!refreshed || !matches_) co_return refreshed;  // another subscription may have taken its place
  std::vector<std::string> found;
  for (const auto& [name, topic] : cluster_.metadata().topics) {
    if (topic.error == ErrorCode::kNone && matches_(name)) found.push_back(name);
  }
  const bool is_first = !std::exchange(topics_found_at_, cluster_.now());
  if (found.empty() && (is_first || !topics_.empty())) {
    log::warn("client", "Group {}: the pattern matches no topic that this user may describe", *config_.group_id);
  }
  if (found == topics_ && !(is_first && member_)) co_return Answer<>{};
  topics_ = std::move(found);
  tell_subscription("the topics that match the pattern have changed");
  co_return Answer<>{};
}

// New topics for a pattern; for a leader, new topics and partitions of any member: either asks for a rebalance.
void Consumer::Impl::watch_topics() {
  const std::uint64_t updates = cluster_.metadata().updates;
  const bool settled = group_ && !group_->needs_join() && !group_->is_joining();
  if (settled && std::exchange(seen_metadata_, updates) != updates && protocol_.led_topics_changed()) {
    group_->request_join("the topics of the group or their partitions have changed");
  }
  const bool pattern_is_old =
      matches_ && topics_found_at_ &&
      cluster_.now() - *topics_found_at_ > std::chrono::milliseconds(cluster_.config().metadata_max_age_ms);
  if (pattern_is_old) look_for_topics();
}

void Consumer::Impl::look_for_topics() {
  if (!std::exchange(refreshing_topics_, true)) runtime::spawn(refresh_topics());
}

Task<void> Consumer::Impl::refresh_topics() {
  const auto pass = gate_.enter();
  const auto found = co_await find_topics();
  refreshing_topics_ = false;
  if (!found && found.error().is_retriable()) co_return;  // poll() looks again after a while
  if (!found) search_error_ = found.error();
  alarm_.ring();
}

// The metadata of what this member wants, and of what it leads.
void Consumer::Impl::keep_metadata() {
  std::set<std::string> topics(topics_.begin(), topics_.end());
  topics.insert(protocol_.led_topics().begin(), protocol_.led_topics().end());
  for (const auto& partition : fetcher_.partitions()) topics.insert(partition.topic);
  fetcher_.watch_topics(std::move(topics), !matches_ && !pattern_);
}

// --- the group's side of poll()

void Consumer::Impl::lose_everything() {
  const auto owned = fetcher_.partitions();
  fetcher_.set_partitions({});
  owned_before_.clear();
  if (owned.empty()) return;
  log::warn("client", "Group {}: lost the membership and {} partitions; uncommitted records will be read again",
            *config_.group_id, owned.size());
  listener_.lost(owned);
}

void Consumer::Impl::take_assignment(const std::vector<TopicPartition>& partitions,
                                     const std::vector<TopicPartition>& added) {
  fetcher_.set_partitions(partitions);
  keep_metadata();
  ++rebalances_;
  next_auto_commit_ms_ = now_ms() + config_.auto_commit_interval_ms;
  listener_.assigned(added);
}

Task<Answer<>> Consumer::Impl::work_for_group() {
  if (member_) {
    member_->heard();
    if (member_->state().take_lost()) {
      lose_everything();
      member_->rejoin();
    }
    if (auto error = member_->state().take_error()) co_return std::unexpected(std::move(*error));
  } else {
    group_->heard();
    if (group_->take_expelled()) lose_everything();
    if (auto outcome = group_->take_outcome()) DOHLE_CO_TRY(co_await finish_join(std::move(*outcome)));
  }
  if (matches_ && !topics_found_at_) {
    if (auto error = std::exchange(search_error_, std::nullopt)) co_return std::unexpected(std::move(*error));
    look_for_topics();
    co_return Answer<>{};
  }
  watch_topics();
  if (member_ && member_->state().target() != nullptr) {
    co_await reconcile(*member_->state().target());
  } else if (group_ && group_->needs_join() && !group_->is_joining()) {
    if (is_committed_before_join()) co_await prepare_join();
  } else {
    auto_commit_now_and_then();
  }
  co_return Answer<>{};
}

// With auto commit, whether the positions are. That goes on in the background, for a poll() may be over before it is
// done; no records are given meanwhile.
bool Consumer::Impl::is_committed_before_join() {
  if (!config_.enable_auto_commit) return true;
  if (before_join_ == BeforeJoin::kNothing) {
    before_join_ = BeforeJoin::kCommitting;
    runtime::spawn(commit_before_join());
  }
  if (before_join_ != BeforeJoin::kCommitted) return false;
  before_join_ = BeforeJoin::kNothing;
  return true;
}

Task<void> Consumer::Impl::commit_before_join() {
  const auto pass = gate_.enter();
  co_await try_commit(auto_commit_offsets(), "before the rebalance");
  before_join_ = BeforeJoin::kCommitted;
  alarm_.ring();
}

// Eager members let go of everything before they join; cooperative ones only of topics they no longer want.
Task<void> Consumer::Impl::prepare_join() {
  const auto owned = fetcher_.partitions();
  std::vector<TopicPartition> dropped = owned;
  if (cooperative_) {
    std::erase_if(dropped, [this](const auto& partition) { return std::ranges::count(topics_, partition.topic) > 0; });
  }
  if (!dropped.empty()) {
    co_await let_go(dropped);
    fetcher_.set_partitions(without(owned, dropped));
  }
  if (!owned.empty()) owned_before_ = owned;
  protocol_.subscribe(topics_, cooperative_ ? fetcher_.partitions() : owned_before_);
  group_->start_join();
}

// Tells that these are about to go, and commits what the listener says.
Task<void> Consumer::Impl::let_go(std::vector<TopicPartition> partitions) {
  if (partitions.empty()) co_return;
  co_await store_starts();
  if (listener_.done_so_far) co_await try_commit(listener_.done_so_far(partitions), "for revoked partitions");
  if (config_.enable_auto_commit) co_await try_commit(fetcher_.stored_offsets(), "for revoked partitions");
  listener_.revoked(partitions);
}

Task<Answer<>> Consumer::Impl::finish_join(GroupMembership::Outcome joined) {
  auto outcome = partitions_of(joined);
  if (!outcome) {
    lose_everything();
    group_->request_join("the last attempt failed");
    co_return std::unexpected(std::move(outcome).error());
  }
  const GroupIdentity member = group_->identity();
  const auto before = fetcher_.partitions();
  const auto revoked = without(before, *outcome);
  co_await let_go(revoked);
  owned_before_ = *outcome;
  assigned_as_ = member;
  take_assignment(*outcome, without(*outcome, before));
  // Others wait for what this member has just let go.
  if (!revoked.empty()) group_->request_join("need to revoke partitions and re-join");
  co_return Answer<>{};
}

// --- the same by the protocol of KIP-848

// By their names; nothing while the metadata has not all of the topics, which is asked for then.
std::optional<std::vector<TopicPartition>> Consumer::Impl::find_partitions(const MemberState::Partitions& by_id) {
  std::vector<TopicPartition> out;
  for (const auto& [id, partitions] : by_id) {
    const TopicInfo* topic = cluster_.metadata().topic(id);
    if (topic == nullptr) {
      if (cluster_.now() < ids_not_before_) return std::nullopt;
      ids_not_before_ = cluster_.now() + std::chrono::milliseconds(cluster_.config().retry_backoff_ms);
      look_for_topics();
      return std::nullopt;
    }
    for (const std::int32_t partition : partitions) out.push_back({topic->name, partition});
  }
  std::ranges::sort(out);
  return out;
}

// Lets go what others are to have, takes what is new, and has the coordinator told.
Task<void> Consumer::Impl::reconcile(MemberState::Partitions wanted) {
  const auto partitions = find_partitions(wanted);
  if (!partitions) co_return;
  const auto before = fetcher_.partitions();
  const auto revoked = without(before, *partitions);
  if (!revoked.empty() && !is_committed_before_join()) co_return;
  before_join_ = BeforeJoin::kNothing;
  const std::uint64_t life = member_->state().life();
  co_await let_go(revoked);
  if (member_->state().life() != life) co_return;  // the group went on meanwhile: all is lost
  take_assignment(*partitions, without(*partitions, before));
  member_->reconciled(wanted);
}

GroupIdentity Consumer::Impl::membership() const {
  if (group_) return group_->identity();
  if (!member_ || member_->state().epoch() < 0) return {};
  return {member_->state().member_id(), member_->state().epoch(), "", false};
}

Task<void> Consumer::Impl::leave_group(std::string reason) {
  return member_ ? member_->leave() : group_->leave(std::move(reason));
}

// --- poll

// The fetcher keeps refreshing a topic that has an error, so the error recurs until its cause is fixed.
std::optional<KafkaError> Consumer::Impl::take_error() {
  if (auto error = fetcher_.take_error()) return error;
  const std::vector<std::string> refreshed = fetcher_.take_refreshed();
  if (refreshed.empty()) return std::nullopt;
  TopicProblems::Topics used;
  if (subscribed_ && !matches_) {
    for (const std::string& topic : topics_) used[topic] = 0;
  }
  for (const auto& partition : fetcher_.partitions()) used[partition.topic] = partition.partition;
  std::erase_if(used, [&](const auto& topic) { return !std::ranges::binary_search(refreshed, topic.first); });
  auto error = topic_problems_.review(cluster_.metadata(), used, now_ms());
  if (!error || !subscribed_ || !(matches_ || pattern_)) return error;
  // A pattern stands only for the topics that the user may see.
  if (matches_) look_for_topics();
  return std::nullopt;
}

template <typename Out>
Task<Answer<Out>> Consumer::Impl::poll(std::int64_t timeout_ms) {
  const auto pass = gate_.enter();
  last_poll_ = cluster_.now();
  const std::int64_t deadline_ms = runtime::deadline_ms(now_ms(), timeout_ms);
  for (;;) {
    if (in_group()) DOHLE_CO_TRY(co_await work_for_group());
    if (auto_commits_assignment()) auto_commit_now_and_then();
    if (now_ms() >= next_starts_check_ms_) runtime::spawn(store_starts());
    if (auto error = take_error()) co_return std::unexpected(std::move(*error));
    Out out;
    if (before_join_ != BeforeJoin::kCommitting && !storing_starts_) DOHLE_CO_TRY(fetcher_.take(out));
    fetcher_.work();
    if (!out.empty()) co_return out;
    const std::int64_t left_ms = deadline_ms - now_ms();
    // Repeated only after the timeout, so that a caller that logs errors and polls again does not spin.
    if (left_ms <= 0 && in_group() && member_ && member_->state().fatal_error()) {
      co_return std::unexpected(*member_->state().fatal_error());
    }
    if (left_ms <= 0 || std::exchange(woken_, false) || closed_) co_return out;
    // What backs off has nobody to ring for it.
    const std::int64_t nap_ms = std::min(left_ms, std::max<std::int64_t>(cluster_.config().retry_backoff_ms, 1));
    co_await alarm_.wait(cluster_.shard().executor(), std::chrono::milliseconds(nap_ms));
  }
}

Task<Answer<std::int64_t>> Consumer::Impl::position(TopicPartition partition, std::int64_t timeout_ms) {
  const auto pass = gate_.enter();
  const std::int64_t deadline_ms = runtime::deadline_ms(now_ms(), timeout_ms);
  for (;;) {
    if (!fetcher_.has(partition))
      co_return failure(ErrorCode::kUnknownTopicOrPartition, "The partition is not assigned");
    if (const auto position = fetcher_.position(partition)) co_return position->offset;
    if (auto error = take_error()) co_return std::unexpected(std::move(*error));
    fetcher_.work();
    const std::int64_t left_ms = deadline_ms - now_ms();
    if (left_ms <= 0) co_return failure(ErrorCode::kRequestTimedOut);
    co_await alarm_.wait(cluster_.shard().executor(), std::chrono::milliseconds(std::min<std::int64_t>(left_ms, 100)));
  }
}

// --- offsets

Offsets Consumer::Impl::auto_commit_offsets() const {
  if (!config_.enable_auto_offset_store) return fetcher_.stored_offsets();
  Offsets out = positions();
  for (const auto& [partition, next] : unprocessed_()) out[partition] = {next.offset, next.leader_epoch, ""};
  return out;
}

void Consumer::Impl::auto_commit_now_and_then() {
  if (!config_.enable_auto_commit || auto_committing_ || now_ms() < next_auto_commit_ms_) return;
  if (in_group() && !can_commit()) return;
  next_auto_commit_ms_ = now_ms() + config_.auto_commit_interval_ms;
  auto_committing_ = true;
  runtime::spawn(auto_commit());
}

Task<void> Consumer::Impl::auto_commit() {
  const auto pass = gate_.enter();
  const auto committed = co_await commit_once(auto_commit_offsets());
  auto_committing_ = false;
  if (committed) co_return;
  log::warn("client", "Group {}: offsets were not committed: {}", *config_.group_id, committed.error().message);
  // A deleted topic does not return soon, so its commits keep the normal interval.
  const ErrorCode code = committed.error().code;
  if (code == ErrorCode::kUnknownTopicOrPartition || code == ErrorCode::kUnknownTopicId) co_return;
  if (committed.error().is_retriable()) next_auto_commit_ms_ = now_ms() + cluster_.config().retry_backoff_ms;
}

// For a member whose own commits do not store them. A group that never commits stays new, so this waits for an offset
// from another member, or for a transaction. poll() returns no records meanwhile, whose commit it could overwrite.
Task<void> Consumer::Impl::store_starts() {
  const auto pass = gate_.enter();
  next_starts_check_ms_ = INT64_MAX;
  const auto is_possible = [this] {
    return !storing_starts_ && (!in_group() || can_commit()) && !fetcher_.uncommitted_starts().empty();
  };
  bool is_needed = is_possible() && !(config_.enable_auto_commit && config_.enable_auto_offset_store);
  if (is_needed && !commits_in_transactions_) is_needed = co_await fetcher_.has_lost_starts();
  if (is_needed && is_possible()) {
    storing_starts_ = true;
    (void)co_await commit_once(fetcher_.uncommitted_starts());  // a failure is retried
    storing_starts_ = false;
    alarm_.ring();
  }
  next_starts_check_ms_ = runtime::deadline_ms(now_ms(), std::max<std::int64_t>(config_.auto_commit_interval_ms, 100));
}

Task<Answer<>> Consumer::Impl::commit(Offsets offsets, std::int64_t timeout_ms) {
  const auto pass = gate_.enter();
  if (!config_.group_id) co_return failure(ErrorCode::kInvalidGroupId, "To commit offsets, group.id must be set");
  if (offsets.empty()) co_return Answer<>{};
  co_return co_await cluster_.retry(timeout_ms, [&] { return commit_once(offsets); });
}

Task<void> Consumer::Impl::try_commit(Offsets offsets, std::string_view when) {
  const auto committed = co_await commit(std::move(offsets), kRevokeCommitMs);
  if (committed) co_return;
  last_commit_ = cluster_.closed()
                     ? failure(ErrorCode::kRequestTimedOut, "The final commit was not confirmed within the timeout")
                     : failure(committed.error().code, "The final commit failed: " + committed.error().message);
  log::warn("client", "Group {}: offsets were not committed {}: {}", *config_.group_id, when,
            committed.error().message);
}

Task<Answer<>> Consumer::Impl::refresh_topics_of(const Offsets& offsets) {
  return cluster_.refresh_metadata(map_keys(by_topic(map_keys(offsets))));
}

// Keeps the offsets of a deleted topic away from a new one of that name. Returns whether they can be committed by topic
// id, which lets the coordinator check. Otherwise the metadata has to show it, which no fetch refreshes while paused.
Task<Answer<bool>> Consumer::Impl::prepare_commit(std::int32_t coordinator, Offsets& offsets) {
  const auto range = co_await cluster_.versions(coordinator, protocol::OffsetCommitRequest::kApiKey);
  if (!range) {
    cluster_.forget_coordinator(CoordinatorType::kGroup, *config_.group_id);
    co_return std::unexpected(range.error());
  }
  const auto has_id = [this](const auto& entry) { return !fetcher_.topic_id(entry.first).is_zero(); };
  const bool by_id = *range && (*range)->max > kLastOffsetCommitByName && std::ranges::all_of(offsets, has_id);
  if (!by_id && std::ranges::any_of(fetcher_.paused(), [&](const auto& paused) { return offsets.contains(paused); })) {
    DOHLE_CO_TRY(co_await refresh_topics_of(offsets));
  }
  fetcher_.remove_obsolete(offsets);
  co_return by_id;
}

Task<Answer<>> Consumer::Impl::commit_once(Offsets offsets) {
  if (offsets.empty()) co_return Answer<>{};
  offsets.merge(fetcher_.uncommitted_starts());
  DOHLE_CO_ASSIGN(const auto coordinator, co_await cluster_.coordinator(CoordinatorType::kGroup, *config_.group_id));
  DOHLE_CO_ASSIGN(const bool by_id, co_await prepare_commit(coordinator, offsets));
  if (offsets.empty()) co_return Answer<>{};
  // Who only assigns commits as nobody's member; who was put out of the group must not look like that.
  const GroupIdentity as = subscribed_ ? membership() : GroupIdentity{};
  if (subscribed_ && as.generation < 0) {
    co_return failure(ErrorCode::kUnknownMemberId, "This member is no longer part of the group");
  }
  auto request = commit_request<protocol::OffsetCommitRequest>(
      {*config_.group_id, as.generation, as.member_id, subscribed_ ? config_.group_instance_id : std::nullopt},
      offsets);
  for (auto& topic : request.topics) {
    topic.topic_id = fetcher_.topic_id({topic.name.str(), topic.partitions.front().partition_index});
  }
  const runtime::MonotonicTime sent = cluster_.now();
  CallOptions options;
  if (!by_id) options.max_version = kLastOffsetCommitByName;
  if (member_) options.min_version = kFirstOffsetCommitByEpoch;
  const auto reply = co_await cluster_.send(coordinator, std::move(request), options);
  if (reply) commit_ms_.add(std::chrono::duration<double, std::milli>(cluster_.now() - sent).count());
  if (!reply) {
    cluster_.forget_coordinator(CoordinatorType::kGroup, *config_.group_id);
    co_return std::unexpected(reply.error());
  }
  const ErrorCode code = protocol::error_code_from(first_commit_error(reply->body));
  if (code == ErrorCode::kNone) {
    fetcher_.note_committed(offsets);
    const auto is_covered = [&](const auto& position) {
      return offsets.contains(position.first) && offsets.at(position.first).offset >= position.second.offset;
    };
    if (config_.enable_auto_commit && std::ranges::all_of(positions(), is_covered)) {
      committed_records_ = fetcher_.counts().records;
    }
    co_return Answer<>{};
  }
  if (code == ErrorCode::kNotCoordinator || code == ErrorCode::kCoordinatorNotAvailable ||
      code == ErrorCode::kRequestTimedOut) {
    cluster_.forget_coordinator(CoordinatorType::kGroup, *config_.group_id);
  }
  if (code == ErrorCode::kUnknownTopicId) (void)co_await refresh_topics_of(offsets);
  // A commit that overlaps a join has the previous generation, which says nothing about the new one.
  const bool overlaps_join = group_ && (group_->is_joining() || membership().generation != as.generation);
  if (overlaps_join && (code == ErrorCode::kIllegalGeneration || code == ErrorCode::kRebalanceInProgress)) {
    co_return failure(ErrorCode::kRebalanceInProgress);
  }
  if (subscribed_) member_ ? member_->note_error(code) : group_->note_error(code);
  // The member is one still; a heartbeat is about to bring the epoch that it has by now.
  if (code == ErrorCode::kStaleMemberEpoch && member_ && member_->state().is_member()) {
    co_return failure(ErrorCode::kCoordinatorLoadInProgress, "The member's epoch has changed");
  }
  co_return failure(code);
}

Task<void> Consumer::Impl::close() {
  {
    const auto pass = gate_.enter();
    closed_ = true;
    alarm_.ring();
    co_await commit_and_leave("at close", "the consumer is being closed");
    co_await fetcher_.stop();
    if (group_) co_await group_->stop();
    if (member_) co_await member_->stop();
  }
  co_await gate_.wait_empty();
}

Metrics Consumer::Impl::metrics() const {
  const Fetcher::Counts& counts = fetcher_.counts();
  const auto number = [](auto value) { return static_cast<double>(value); };
  std::int64_t lag = 0;
  const auto partitions = fetcher_.partitions();
  for (const auto& partition : partitions) lag = std::max(lag, fetcher_.lag(partition).value_or(0));
  return {{"records-consumed-total", number(counts.records)},
          {"bytes-consumed-total", number(counts.bytes)},
          {"records-lag-max", number(lag)},
          {"fetch-total", counts.latency_ms.count()},
          {"fetch-latency-avg", counts.latency_ms.average()},
          {"fetch-latency-max", counts.latency_ms.max()},
          {"fetch-size-avg", counts.fetch_bytes.average()},
          {"fetch-size-max", counts.fetch_bytes.max()},
          {"assigned-partitions", number(partitions.size())},
          {"commit-total", commit_ms_.count()},
          {"commit-latency-avg", commit_ms_.average()},
          {"commit-latency-max", commit_ms_.max()},
          {"rebalance-total", number(rebalances_)},
          {"last-poll-seconds-ago", std::chrono::duration<double>(cluster_.now() - last_poll_).count()}};
}

// --- the public face

Consumer::Consumer(Cluster& cluster, ConsumerConfig config)
    : impl_(std::make_unique<Impl>(cluster, std::move(config))) {}
Consumer::~Consumer() = default;

void Consumer::assign(std::vector<TopicPartition> partitions) { impl_->assign(partitions); }
Task<void> Consumer::unsubscribe() { return impl_->unsubscribe(); }
std::vector<TopicPartition> Consumer::assignment() const { return impl_->fetcher_.partitions(); }
bool Consumer::is_subscribed() const { return impl_->in_group(); }
bool Consumer::is_assigned(const TopicPartition& partition) const { return impl_->fetcher_.has(partition); }
Answer<> Consumer::final_commit() const { return impl_->last_commit_; }
bool Consumer::auto_commits_positions() const {
  return impl_->config_.enable_auto_offset_store && impl_->config_.enable_auto_commit &&
         (impl_->in_group() || impl_->auto_commits_assignment());
}

void Consumer::limit_auto_commits(std::function<ConsumerPositions()> unprocessed) {
  impl_->unprocessed_ = std::move(unprocessed);
}

void Consumer::enforce_rebalance(std::string reason) {
  if (impl_->in_group() && impl_->group_) impl_->group_->request_join(std::move(reason));
  if (impl_->member_) log::warn("client", "With group.protocol=consumer only the coordinator triggers rebalances");
}
Task<Answer<ConsumerRecords>> Consumer::poll(std::int64_t timeout_ms) {
  return impl_->poll<ConsumerRecords>(timeout_ms);
}
Task<Answer<std::vector<FetchedBatches>>> Consumer::poll_batches(std::int64_t timeout_ms) {
  return impl_->poll<std::vector<FetchedBatches>>(timeout_ms);
}
void Consumer::on_fetch(std::function<void(const TopicPartition&, Bytes)> observer) {
  impl_->fetcher_.on_fetch(std::move(observer));
}
void Consumer::wakeup() {
  impl_->woken_ = true;
  impl_->alarm_.ring();
}

void Consumer::seek(const TopicPartition& partition, std::int64_t offset, std::int32_t leader_epoch) {
  impl_->fetcher_.seek(partition, offset, leader_epoch);
  impl_->alarm_.ring();
}
void Consumer::seek_to_beginning(const std::vector<TopicPartition>& partitions) {
  for (const auto& one : partitions.empty() ? assignment() : partitions)
    impl_->fetcher_.seek_by(one, kEarliestTimestamp);
  impl_->alarm_.ring();
}
void Consumer::seek_to_end(const std::vector<TopicPartition>& partitions) {
  for (const auto& one : partitions.empty() ? assignment() : partitions)
    impl_->fetcher_.seek_by(one, kLatestTimestamp);
  impl_->alarm_.ring();
}
void Consumer::rewind() { impl_->fetcher_.rewind(); }
std::size_t Consumer::prefetched_bytes() const { return impl_->fetcher_.prefetched_bytes(); }
void Consumer::give_back(const ConsumerPositions& unread) { impl_->fetcher_.give_back(unread); }
std::vector<TopicPartition> Consumer::take_recreated() { return impl_->fetcher_.take_recreated(); }
Task<Answer<std::int64_t>> Consumer::position(TopicPartition partition, std::int64_t timeout_ms) {
  return impl_->position(std::move(partition), timeout_ms);
}
void Consumer::pause(const std::vector<TopicPartition>& partitions) {
  for (const auto& partition : partitions) impl_->fetcher_.set_paused(partition, true);
}
void Consumer::resume(const std::vector<TopicPartition>& partitions) {
  for (const auto& partition : partitions) impl_->fetcher_.set_paused(partition, false);
  impl_->alarm_.ring();
}
std::vector<TopicPartition> Consumer::paused() const { return impl_->fetcher_.paused(); }
std::optional<std::int64_t> Consumer::lag(const TopicPartition& partition) const {
  impl_->fetcher_.request_end_offset(partition);
  return impl_->fetcher_.lag(partition);
}

Offsets Consumer::positions() const { return impl_->positions(); }
Answer<> Consumer::store_offsets(Offsets offsets) {
  if (impl_->config_.enable_auto_offset_store || !impl_->config_.group_id) {
    return failure(ErrorCode::kInvalidRequest, "To store offsets, set group.id and enable.auto.offset.store=false");
  }
  for (const auto& [partition, offset] : offsets) {
    if (offset.offset < 0) return failure(ErrorCode::kInvalidRequest, "A stored offset must not be negative");
    if (impl_->fetcher_.has(partition)) continue;
    return failure(ErrorCode::kUnknownTopicOrPartition,
                   fmt::format("Partition {}-{} is not assigned", partition.topic, partition.partition));
  }
  impl_->fetcher_.remove_obsolete(offsets);
  for (const auto& [partition, offset] : offsets) impl_->fetcher_.store_offset(partition, offset);
  return {};
}
Offsets Consumer::stored_offsets() const { return impl_->fetcher_.stored_offsets(); }
Task<Answer<>> Consumer::commit() { return commit(positions()); }
Task<Answer<>> Consumer::commit(Offsets offsets) {
  return impl_->commit(std::move(offsets), impl_->cluster_.config().default_api_timeout_ms);
}
Task<Answer<PerPartition<CommittedOffset>>> Consumer::committed(std::vector<TopicPartition> partitions) {
  return impl_->admin_.list_group_offsets(impl_->config_.group_id.value_or(""), std::move(partitions), true);
}
Task<PerPartition<ListedOffset>> Consumer::offsets_for(std::map<TopicPartition, std::int64_t> timestamps) {
  return impl_->admin_.list_offsets(std::move(timestamps), impl_->config_.isolation_level);
}
GroupIdentity Consumer::membership() const { return impl_->membership(); }
GroupMetadata Consumer::group_metadata() const {
  impl_->commits_in_transactions_ = true;
  runtime::spawn(impl_->store_starts());
  const GroupIdentity as = impl_->member_ && impl_->subscribed_ ? membership() : impl_->assigned_as_;
  return {impl_->config_.group_id.value_or(""), as.generation, as.member_id, impl_->config_.group_instance_id};
}
Metrics Consumer::metrics() const { return impl_->metrics(); }
Task<void> Consumer::close() { return impl_->close(); }

}  // namespace dohle::client
