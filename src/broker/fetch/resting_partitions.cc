#include "fetch/resting_partitions.h"

#include <utility>

#include <replication/partition.h>
#include <runtime/shard.h>

#include "shard/broker.h"

namespace dohle::broker {
namespace {

// Calls `work(shard, its part)` there, for each shard that has one.
template <typename T, typename ShardOf, typename F>
void on_their_shards(BrokerShard& here, std::vector<T> all, ShardOf shard_of, F work) {
  Broker& broker = here.broker();
  std::vector<std::vector<T>> parts(broker.shard_count());
  for (auto& one : all) parts[shard_of(one)].push_back(std::move(one));
  for (std::size_t shard = 0; shard < parts.size(); ++shard) {
    if (parts[shard].empty()) continue;
    BrokerShard& owner = broker.at(shard);
    run_or_post(owner.shard().executor(), [&owner, work, part = std::move(parts[shard])] { work(owner, part); });
  }
}

}  // namespace

// At one partition, for one session.
class RestingPartitions::Watch final : public replication::Partition::Watch {
 public:
  Watch() = default;
  ~Watch() override { leave(); }  // while the partition lives

  void place(RestingPartitions& all, std::int32_t session_id, const RestingPartition& resting) {
    leave();
    all_ = &all;
    news_ = {session_id, resting.id, resting.place};
    has_news_ = false;
    const auto partition = resting.leader_only ? all.here_.leader_of(resting.id) : all.here_.replica_of(resting.id);
    if (!partition) return wake();
    partition_ = (*partition)->shared_from_this();
    const bool stands =
        partition_->check_epoch(resting.leader_epoch) && partition_->log().log_start() == resting.log_start;
    if (!stands) return wake();
    if (resting.log_end == kNoOffset) return partition_->watch(resting.high_watermark, *this);
    partition_->watch_end(resting.log_end, resting.high_watermark, *this);
  }
  [[nodiscard]] bool has_news() const { return has_news_; }

 private:
  void wake() override {
    has_news_ = true;
    all_->note(news_);
  }

  RestingPartitions* all_ = nullptr;
  PartitionRef partition_;
  News news_{};  // what to tell
  bool has_news_ = false;
};

RestingPartitions::RestingPartitions(BrokerShard& here, const runtime::PerShard<RestingPartitions>& all,
                                     const runtime::PerShard<FetchSessions>& sessions)
    : here_(here), all_shards_(all), sessions_(sessions) {}
RestingPartitions::~RestingPartitions() = default;

void RestingPartitions::watch(std::int32_t session_id, std::vector<RestingPartition> partitions) {
  on_their_shards(
      here_, std::move(partitions), [this](const auto& resting) { return here_.broker().shard_of(resting.id); },
      [&all = all_shards_, session_id](BrokerShard& owner, const auto& part) {
        all.at(owner.index()).place(session_id, part);
      });
}

void RestingPartitions::forget(std::int32_t session_id) {
  for (std::size_t shard = 0; shard < here_.broker().shard_count(); ++shard) {
    RestingPartitions& owner = all_shards_.at(shard);
    owner.here_.shard().executor().post([&owner, session_id] { owner.by_session_.erase(session_id); });
  }
}

void RestingPartitions::close() {
  closed_ = true;
  by_session_.clear();
}

void RestingPartitions::place(std::int32_t session_id, std::span<const RestingPartition> partitions) {
  if (closed_) return;
  auto& watches = by_session_[session_id];
  for (const auto& resting : partitions) watches[resting.id].place(*this, session_id, resting);
}

// Not at once: whoever brings the news goes over the partition's watches, and many may come together.
void RestingPartitions::note(const News& news) {
  if (news_.empty()) here_.shard().executor().post([this] { tell_news(); });
  news_.push_back(news);
}

void RestingPartitions::tell_news() {
  auto news = std::exchange(news_, {});
  for (const auto& [session_id, partition, place] : news) {
    const auto watches = by_session_.find(session_id);
    if (watches == by_session_.end()) continue;
    // One that was placed again since stays.
    const auto watch = watches->second.find(partition);
    if (watch != watches->second.end() && watch->second.has_news()) watches->second.erase(watch);
    if (watches->second.empty()) by_session_.erase(watches);
  }
  on_their_shards(
      here_, std::move(news),
      [this](const News& one) { return FetchSessions::shard_of(one.session_id, here_.broker().shard_count()); },
      [&sessions = sessions_](BrokerShard& home, const auto& part) {
        for (const auto& one : part) sessions.at(home.index()).wake(one.session_id, one.place);
      });
}

}  // namespace dohle::broker
