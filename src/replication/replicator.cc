#include <replication/replicator.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <base/check.h>
#include <runtime/shard.h>
#include <runtime/turn.h>

namespace dohle::replication {

using runtime::Task;

namespace {

constexpr std::chrono::milliseconds kFirstCall{4};
constexpr std::chrono::milliseconds kLastCall{256};
constexpr std::chrono::milliseconds kLongestThrottle{500};  // then the rate may be another one
constexpr std::uint64_t kMinBacklogRowBytes = 64U << 10U;
constexpr std::uint64_t kMaxPushRequestBytes = 8U << 20U;
constexpr std::int32_t kRequestsInWindow = 4;
constexpr std::chrono::milliseconds kPushPatienceWithOtherDisks{50};

std::optional<PushLimits> push_limits(const LocalBroker& broker) {
  const FetcherConfig& config = broker.replication_config().fetcher;
  if (config.max_in_flight == 1) return std::nullopt;
  const auto request_bytes = static_cast<std::int32_t>(std::min(broker.max_push_request_bytes(), kMaxPushRequestBytes));
  // The leader holds unacknowledged frames in memory, so small nodes get a smaller window.
  return PushLimits{.max_frames = config.max_in_flight,
                    .max_window_bytes = std::min(config.window_bytes, kRequestsInWindow * request_bytes),
                    .max_frame_bytes = request_bytes - kPushFrameOverheadBytes};
}

Task<PushResults> reject_rows(std::size_t rows) { co_return PushResults(rows, kNoOffset); }

}  // namespace

Replicator::Replicator(ShardReplicas& here, ReplicaHealth& health, std::function<void()> wake_followers)
    : here_(here),
      health_(health),
      wake_followers_(std::move(wake_followers)),
      lag_time_max_(here.broker().replication_config().lag_time_max),
      isr_updater_(here.broker(),
                   [this](const auto& id, const auto& proposal, const auto& answer) { settle(id, proposal, answer); }),
      pace_watch_(here),
      push_sender_(here) {}

BrokerId Replicator::self() const { return here_.broker().id(); }
std::int64_t Replicator::broker_epoch() const { return here_.broker().epoch(); }
runtime::MonotonicTime Replicator::now() const { return here_.shard().clock().now(); }

void Replicator::on_no_space(const Partition& partition) { health_.on_no_space(partition.id()); }
void Replicator::on_damage(const Partition& partition) { health_.on_damage(partition.id()); }

std::optional<std::int64_t> Replicator::logged_early_acks(const Partition& partition) const {
  const auto* registration = here_.image()->topics().find(partition.id());
  const auto* own = here_.image()->cluster().broker(self().value());
  if (registration == nullptr || own == nullptr || registration->leader != own->id) return std::nullopt;
  return own->early_ack_topics.version;
}

HandoverNeed Replicator::handover_need(const Partition& partition) {
  const DemotionView& view = pace_watch_.pace().view();
  if (view.is_leaving || std::ranges::binary_search(view.verdicts.requested_offers, partition.id())) {
    return HandoverNeed::kRequired;
  }
  const auto is_demoted = [&view](std::int32_t broker) { return view.verdicts.demotions.contains(broker); };
  const bool is_optional = is_demoted(self().value()) && !std::ranges::all_of(here_.successors(partition.id()), is_demoted);
  return is_optional ? HandoverNeed::kOptional : HandoverNeed::kNone;
}

Replicator::Fetchers Replicator::make_fetchers(BrokerId leader) {
  FetcherConfig config = here_.broker().replication_config().fetcher;
  config.security = here_.broker().peer_security();
  if (here_.broker().replication_config().log_dirs.size() > 1) config.push_patience = kPushPatienceWithOtherDisks;
  const auto make = [&](std::optional<PushLimits> push) {
    config.push = push;
    auto fetcher = std::make_shared<ReplicaFetcher>(here_.shard(), *this, leader, config);
    fetcher->reach(here_.endpoint_of(*here_.image(), leader));
    return fetcher;
  };
  Fetchers fetchers{make(push_limits(here_.broker())), make(std::nullopt)};
  fetchers.in_sync->expect_partitions_from(fetchers.catching_up);
  return fetchers;
}

void Replicator::follow(const PartitionRef& partition, BrokerId leader, bool is_in_isr) {
  const auto known = followed_.find(partition->id());
  if (known != followed_.end() && known->second != leader) unfollow(partition->id());
  if (stop_.stopped()) return;
  followed_[partition->id()] = leader;
  if (!fetchers_.contains(leader)) fetchers_.emplace(leader, make_fetchers(leader));
  const Fetchers& fetchers = fetchers_.at(leader);
  fetchers.of(!is_in_isr).forget(partition->id());
  fetchers.of(is_in_isr).follow(partition);
  // Commits would otherwise wait for the handshakes, once the replica has joined the ISR.
  if (!is_in_isr) fetchers.in_sync->connect_early();
}

void Replicator::set_in_isr(const TopicIdPartition& id, bool is_in_isr) {
  const auto known = followed_.find(id);
  if (known == followed_.end()) return;
  const Fetchers& fetchers = fetchers_.at(known->second);
  fetchers.of(!is_in_isr).move_to(fetchers.of(is_in_isr), id);
}

void Replicator::unfollow(const TopicIdPartition& id) {
  const auto node = followed_.extract(id);
  if (!node) return;
  const auto entry = fetchers_.find(node.mapped());
  DOHLE_CHECK(entry != fetchers_.end());
  const auto& [in_sync, catching_up] = entry->second;
  in_sync->forget(id);
  catching_up->forget(id);
  if (!in_sync->is_idle() || !catching_up->is_idle()) return;
  runtime::spawn(close_fetchers(std::move(entry->second)));
  fetchers_.erase(entry);
}

void Replicator::on_heartbeat(BrokerId leader, StreamId stream) {
  if (const auto entry = fetchers_.find(leader); entry != fetchers_.end()) entry->second.in_sync->on_heartbeat(stream);
}

Task<PushResults> Replicator::take_pushed(BrokerId leader, StreamId stream, Slice frame, std::span<const PushRow> rows) {
  const auto entry = fetchers_.find(leader);
  if (entry == fetchers_.end()) return reject_rows(rows.size());
  return entry->second.in_sync->take_pushed(stream, std::move(frame), rows);
}

Task<void> Replicator::close_fetchers(Fetchers fetchers) {
  const auto pass = gate_.enter();
  bytes_before_ += fetchers.in_sync->bytes_received() + fetchers.catching_up->bytes_received();
  fetchers.catching_up->stop();  // the other may be waiting for one of its appends
  co_await fetchers.in_sync->close();
  co_await fetchers.catching_up->close();
}

std::uint64_t Replicator::bytes_received() const {
  std::uint64_t out = bytes_before_;
  for (const auto& [leader, both] : fetchers_)
    out += both.in_sync->bytes_received() + both.catching_up->bytes_received();
  return out;
}

void Replicator::leads(const PartitionRef& partition, bool is_new) {
  if (!partition->in_sync().has_followers() || stop_.stopped()) return;
  if (!std::exchange(reviews_, true)) runtime::spawn(review_in_turn());
  if (!is_new) return;
  next_call_ = kFirstCall;
  unheard_.push_back(partition);
  if (unheard_.size() == 1) runtime::spawn(call_followers());
}

// A follower that waits for other partitions' records would ask for a new one only half a second later, and until then
// nothing is acknowledged. It may not have heard of the partition itself yet: called again, at growing intervals.
Task<void> Replicator::call_followers() {
  const auto pass = gate_.enter();
  while (!unheard_.empty() && next_call_ <= kLastCall) {
    if (!co_await runtime::sleep_for(std::exchange(next_call_, next_call_ * 2), &stop_)) break;
    std::erase_if(unheard_, [](const PartitionRef& partition) {
      return !partition->is_leader() || partition->in_sync().has_heard_all();
    });
    if (unheard_.empty()) break;
    wake_followers_();
  }
  unheard_.clear();
}

void Replicator::on_brokers_changed(const metadata::MetadataUpdate& update) {
  for (const std::int32_t id : update.changes->brokers) {
    const auto entry = fetchers_.find(BrokerId(id));
    if (entry == fetchers_.end()) continue;
    const auto endpoint = here_.endpoint_of(*update.image, BrokerId(id));
    entry->second.in_sync->reach(endpoint);
    entry->second.catching_up->reach(endpoint);
  }
  if (update.changes->brokers.empty()) return;
  push_sender_.on_brokers_changed();
  if (!reviews_) return;
  for (const auto& [id, partition] : here_.replicas()) partition->review_isr(false);
}

// Who has fallen behind: each follower is looked at twice within the time that it has.
Task<void> Replicator::review_in_turn() {
  const auto pass = gate_.enter();
  const runtime::Duration period = lag_time_max_ / 2;
  for (;;) {
    const auto before = now();
    if (!co_await runtime::sleep_for(period, &stop_)) co_return;
    // This process stood still, and has heard nobody meanwhile: no follower is to blame.
    if (now() - before > period + period / 2) continue;
    std::vector<PartitionRef> all;
    for (const auto& [id, partition] : here_.replicas()) {
      if (partition->is_leader() && partition->in_sync().has_followers()) all.push_back(partition);
    }
    for (const PartitionRef& partition : all) {
      partition->review_isr(true);
      partition->review_handover();
      co_await runtime::maybe_yield();
    }
  }
}

runtime::Duration Replicator::fetch_pause(const Partition& partition) const {
  // A fetch at the log end would bring the replica back into the ISR.
  if (partition.log().is_disk_stalled()) return kLongestThrottle;
  if (const auto pause = health_.fetch_pause(partition.id()); pause > runtime::Duration(0)) {
    return std::min<runtime::Duration>(pause, kLongestThrottle);
  }
  if (!is_throttled(partition)) return {};
  return std::min<runtime::Duration>(here_.broker().quotas().follower.pause(now()), kLongestThrottle);
}

// A replica that has caught up is not throttled, or it would leave the ISR.
bool Replicator::is_throttled(const Partition& partition) const {
  return partition.lag() > 0 && here_.throttled().follows(partition.id());
}

std::uint32_t Replicator::fetch_limit(const Partition& partition) const {
  return is_throttled(partition) ? here_.broker().quotas().follower.chunk_bytes(now()) : UINT32_MAX;
}

void Replicator::count_fetched(const Partition& partition, std::uint64_t bytes) {
  if (here_.throttled().follows(partition.id())) {
    here_.broker().quotas().follower.record(bytes, now());
  } else if (!partition.has_been_in_isr() && partition.lag() > 0 && bytes >= kMinBacklogRowBytes) {
    here_.broker().pace_signals().backlog().repeat(now());
  }
}

void Replicator::propose_isr(const Partition& partition, IsrProposal proposal) {
  isr_updater_.propose(partition.id(), std::move(proposal));
}

void Replicator::settle(const TopicIdPartition& id, const IsrProposal& proposal, const IsrAnswer& answer) {
  ReplicaTraffic& traffic = here_.traffic();
  const bool failed = answer.error != protocol::ErrorCode::kNone;
  ++(failed ? traffic.isr_failures : proposal.shrinks ? traffic.isr_shrinks : traffic.isr_expands);
  const auto partition = here_.replicas().find(id);
  if (partition != here_.replicas().end()) partition->second->settle_isr(proposal.number, answer);
}

Task<void> Replicator::close() {
  stop_.stop();
  co_await pace_watch_.close();
  co_await push_sender_.close();
  co_await isr_updater_.close();
  followed_.clear();
  for (auto& [leader, both] : std::exchange(fetchers_, {})) co_await close_fetchers(std::move(both));
  co_await gate_.wait_empty();
}

}  // namespace dohle::replication
