#include "fetch/fetch_round.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <replication/remote_tier.h>
#include <runtime/shard.h>
#include <runtime/start_all.h>
#include <runtime/transit.h>

#include "fetch/session_home.h"
#include "shard/broker.h"
#include "shard/broker_shard.h"

namespace dohle::broker {
namespace {

using Indices = std::vector<std::size_t>;

// By shard; nothing when all of them live here.
std::vector<Indices> spread(BrokerShard& here, const std::vector<ReadItem>& items) {
  Broker& broker = here.broker();
  const auto is_here = [&](const ReadItem& item) { return broker.shard_of(item.id) == here.shard().id(); };
  if (broker.shard_count() == 1 || std::ranges::all_of(items, is_here)) return {};
  std::vector<Indices> out(broker.shard_count());
  for (std::size_t i = 0; i < items.size(); ++i) out[broker.shard_of(items[i].id)].push_back(i);
  return out;
}

// What another shard has read, on its way here.
struct Transit {
  std::vector<ReadOutcome> outcomes;  // without their records
  std::vector<std::vector<runtime::TransitFragment>> records;
};

runtime::Task<Transit> read_for_others(BrokerShard& owner, const std::vector<ReadItem>& items, ReadBudget budget) {
  Transit out{.outcomes = co_await read_partitions(owner, items, budget), .records = {}};
  for (auto& outcome : out.outcomes) out.records.push_back(runtime::share_fragments(std::exchange(outcome.records, {})));
  co_return out;
}

runtime::Task<std::vector<ReadOutcome>> read_on(BrokerShard& owner, std::vector<ReadItem> items, ReadBudget budget) {
  auto read = co_await runtime::submit_to(
      owner.shard(), [&owner, items = std::move(items), budget] { return read_for_others(owner, items, budget); });
  for (std::size_t i = 0; i < read.outcomes.size(); ++i) {
    read.outcomes[i].records = runtime::take_fragments(std::move(read.records[i]));
  }
  co_return std::move(read.outcomes);
}

runtime::Task<std::vector<ReadOutcome>> read_everywhere(BrokerShard& here, const std::vector<ReadItem>& items,
                                                        ReadBudget budget) {
  const auto shards = spread(here, items);
  if (shards.empty()) co_return co_await read_partitions(here, items, budget);
  budget.defers_cold_reads = std::ranges::count_if(shards, [](const Indices& part) { return !part.empty(); }) > 1;
  std::vector<runtime::Task<std::vector<ReadOutcome>>> tasks;
  std::vector<const Indices*> asked;
  for (std::size_t shard = 0; shard < shards.size(); ++shard) {
    if (shards[shard].empty()) continue;
    std::vector<ReadItem> group;
    for (const std::size_t index : shards[shard]) group.push_back(items[index]);
    tasks.push_back(read_on(here.broker().at(shard), std::move(group), budget));
    asked.push_back(&shards[shard]);
  }
  auto results = co_await runtime::start_all(std::move(tasks));
  std::vector<ReadOutcome> ordered(items.size());
  for (std::size_t g = 0; g < asked.size(); ++g) {
    for (std::size_t i = 0; i < asked[g]->size(); ++i) ordered[(*asked[g])[i]] = std::move(results[g][i]);
  }
  co_return ordered;
}

// A fetch that waits for news. They go home, to where it waits.
struct Waiting {
  runtime::Promise<bool> news;
  runtime::Executor* home;

  void tell() {
    if (home->is_current()) {
      news.try_set(true);
    } else {
      home->post([told = news]() mutable { told.try_set(true); });
    }
  }
};

// Of a partition that is waited for.
struct Seen {
  TopicIdPartition id;
  bool leader_only = true;
  Offset high_watermark;       // none: a follower that is not in a hurry to hear of it
  Offset log_end = kNoOffset;  // for a follower
};

Seen seen_of(BrokerShard& here, const ReadItem& item, const ReadOutcome& outcome) {
  Seen out{.id = item.id, .leader_only = item.read.leader_only, .high_watermark = outcome.high_watermark};
  if (!item.read.follower) return out;
  out.log_end = outcome.log_end;
  if (!here.broker().settings().prefer_near_replicas) out.high_watermark = kNoOffset;
  return out;
}

// At one partition. There may be a thousand of a fetch, and a hundred fetches: small.
class NewsWatch final : public replication::Partition::Watch {
 public:
  ~NewsWatch() override { leave(); }  // while the partition lives
  // `waiting` outlives it.
  void place(BrokerShard& owner, const Seen& seen, Waiting& waiting) {
    waiting_ = &waiting;
    const auto partition = seen.leader_only ? owner.leader_of(seen.id) : owner.replica_of(seen.id);
    if (!partition) return wake();
    partition_ = (*partition)->shared_from_this();
    if (seen.log_end == kNoOffset) return partition_->watch(seen.high_watermark, *this);
    partition_->watch_end(seen.log_end, seen.high_watermark, *this);
  }

 private:
  void wake() override { waiting_->tell(); }
  PartitionRef partition_;
  Waiting* waiting_ = nullptr;
};
using Watches = std::unique_ptr<NewsWatch[]>;

// Watches of one other shard's partitions; made, filled and emptied there.
struct ForeignWatches {
  std::vector<Seen> wanted;
  Waiting waiting;
  Watches watches;
};

// The first pending download of a shard has seen the least progress.
void watch_downloads(Broker& broker, const std::vector<ReadItem>& items, const FetchRound& seen, const Waiting& waiting) {
  std::vector<bool> is_watched(broker.shard_count());
  for (std::size_t i = 0; i < items.size(); ++i) {
    const std::optional<PendingDownload>& download = seen.outcomes[i].download;
    const std::size_t shard = broker.shard_of(items[i].id);
    if (!download || is_watched[shard]) continue;
    is_watched[shard] = true;
    BrokerShard& owner = broker.at(shard);
    owner.shard().executor().post([&owner, progress = download->progress, waiting] {
      owner.remote_tier()->on_progress(progress, [woken = waiting]() mutable { woken.tell(); });
    });
  }
}

}  // namespace

runtime::Task<FetchRound> read_round(BrokerShard& here, const std::vector<ReadItem>& items, ReadBudget budget) {
  FetchRound round;
  budget.is_provisional = true;  // each shard may use the whole budget
  round.outcomes = co_await read_everywhere(here, items, budget);
  for (std::size_t i = 0; i < items.size(); ++i) {
    auto& outcome = round.outcomes[i];
    const bool hard = round.bytes > 0 || budget.hard;
    const bool over = hard && outcome.bytes > budget.bytes;
    if (hard && budget.bytes == 0) {
      outcome.records.clear();
      outcome.bytes = 0;
    } else if (over || outcome.is_provisional || outcome.is_deferred) {
      const ReadBudget left{.bytes = budget.bytes,
                            .hard = hard,
                            .waits_for_flush = budget.waits_for_flush && outcome.is_deferred,
                            .waits_for_download = false};
      auto again = co_await read_everywhere(here, {items[i]}, left);
      outcome = std::move(again.front());
    }
    round.bytes += outcome.bytes;
    round.available += outcome.available;
    budget.bytes -= static_cast<std::uint32_t>(std::min<std::uint64_t>(outcome.bytes, budget.bytes));
    const bool is_final = outcome.error != protocol::ErrorCode::kNone || outcome.better_replica != kNoBroker;
    if (is_final || outcome.is_pushed || outcome.diverging || outcome.is_replay) round.answer_now = true;
    if (outcome.download) round.download_wait = outcome.download->max_wait;
  }
  // Records that are ready never wait for the store.
  if (round.download_wait && round.bytes > 0) round.answer_now = true;
  co_return round;
}

runtime::Task<bool> wait_for_news(BrokerShard& here, const runtime::PerShard<FetchSessions>& sessions,
                                  const std::vector<ReadItem>& items, const FetchRound& seen, const FetchPlan& plan,
                                  runtime::Duration timeout, runtime::StopSource& gone) {
  runtime::Promise<bool> news;
  auto arrived = news.future();
  runtime::Executor& home = here.shard().executor();
  Waiting waiting{news, &home};
  const auto timer = home.start_timer(timeout, [news]() mutable { news.try_set(false); });
  const auto end = gone.on_stop([&news] { news.try_set(false); });
  if (plan.resting > 0 || plan.from_follower) {
    const SessionHome session(here, sessions, plan.session_id);
    run_or_post(session.shard.executor(), [session, state = SeenSession(plan), waiting] {
      session.sessions.ring_at_news(state, [told = waiting]() mutable { told.tell(); });
    });
  }
  if (seen.download_wait) watch_downloads(here.broker(), items, seen, waiting);
  const auto shards = spread(here, items);
  const std::size_t own = here.shard().id();
  const std::size_t local = shards.empty() ? items.size() : shards[own].size();
  const Watches watches = std::make_unique<NewsWatch[]>(local);
  for (std::size_t i = 0; i < local; ++i) {
    const std::size_t at = shards.empty() ? i : shards[own][i];
    watches[i].place(here, seen_of(here, items[at], seen.outcomes[at]), waiting);
  }
  std::vector<std::pair<runtime::Executor*, std::shared_ptr<ForeignWatches>>> foreign;
  for (std::size_t shard = 0; shard < shards.size(); ++shard) {
    if (shard == own || shards[shard].empty()) continue;
    BrokerShard& owner = here.broker().at(shard);
    auto set = std::make_shared<ForeignWatches>(ForeignWatches{.wanted = {}, .waiting = waiting, .watches = {}});
    for (const std::size_t i : shards[shard]) set->wanted.push_back(seen_of(here, items[i], seen.outcomes[i]));
    owner.shard().executor().post([&owner, set] {
      set->watches = std::make_unique<NewsWatch[]>(set->wanted.size());
      for (std::size_t i = 0; i < set->wanted.size(); ++i) {
        set->watches[i].place(owner, set->wanted[i], set->waiting);
      }
    });
    foreign.emplace_back(&owner.shard().executor(), std::move(set));
  }
  const bool came = co_await arrived;
  home.cancel_timer(timer);
  for (auto& [executor, set] : foreign) {
    executor->post([done = std::move(set)] { done->watches.reset(); });
  }
  co_return came;
}

}  // namespace dohle::broker
