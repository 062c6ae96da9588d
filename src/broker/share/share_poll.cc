#include "share/share_poll.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include <runtime/shard.h>
#include <runtime/transit.h>

#include "share/shard_shares.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr std::chrono::milliseconds kBetweenByteCounts{1};

// Which shards have woken a poll. Touched only on the poll's shard.
struct PollSignal {
  std::vector<bool> is_due;  // by visit
  std::optional<runtime::Promise<>> sleeper{};

  void interrupt() {
    if (sleeper) sleeper->try_set();
  }
  void set(std::size_t visit) {
    is_due[visit] = true;
    interrupt();
  }
};

// The partitions of a poll that live on one shard.
struct ShardVisit {
  BrokerShard* owner = nullptr;
  std::vector<std::size_t> indexes{};
  std::shared_ptr<ShareWaiter> waiter{};  // used on `owner`
  bool has_waited = false;
  std::uint64_t counted_bytes = 0;
};

class SharePoll {
 public:
  SharePoll(BrokerShard& here, const runtime::PerShard<ShardShares>& shares, const ShareMember& member,
            std::span<const SessionPartition> partitions, SharePollLimits limits)
      : here_(here),
        shares_(shares),
        member_(member),
        partitions_(partitions),
        limits_(limits),
        reads_(partitions.size()),
        records_(partitions.size()),
        left_{.limits = limits.acquire, .max_bytes = limits.max_bytes} {
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      BrokerShard* const owner = &here.broker().at(here.broker().shard_of(partitions[i].id));
      const auto visit = std::ranges::find(visits_, owner, &ShardVisit::owner);
      (visit == visits_.end() ? visits_.emplace_back(owner) : *visit).indexes.push_back(i);
    }
    signal_ = std::make_shared<PollSignal>(std::vector<bool>(visits_.size(), true));
  }

  Task<std::vector<ShareRead>> run(runtime::StopSource* disconnected) {
    runtime::Clock& clock = here_.shard().clock();
    const auto deadline = clock.now() + limits_.max_wait;
    const bool counts_bytes = limits_.min_bytes > 1;
    const bool has_new = std::ranges::any_of(partitions_, &SessionPartition::is_new);
    for (bool is_last = limits_.max_wait <= runtime::Duration(0); !disconnected->stopped();) {
      if (counts_bytes && !is_last) co_await visit_due_shards(true, true);
      if (!counts_bytes || is_last || counted_bytes() >= limits_.min_bytes) {
        // The response lists a new partition even without records, if it is loaded by now.
        if (counts_bytes || (is_last && has_new)) signal_->is_due.assign(visits_.size(), true);
        co_await visit_due_shards(false, !is_last);
      }
      if (is_last || is_done_) break;
      co_await sleep(deadline, disconnected);
      if (counted_bytes() > 0) co_await runtime::sleep_for(kBetweenByteCounts);
      is_last = clock.now() >= deadline;
    }
    leave_shards();
    for (std::size_t i = 0; i < reads_.size(); ++i) reads_[i].records = runtime::take_fragments(std::move(records_[i]));
    co_return std::move(reads_);
  }

 private:
  [[nodiscard]] bool is_full() const { return left_.limits.max_records <= 0 || left_.max_bytes == 0; }

  [[nodiscard]] std::uint64_t counted_bytes() const {
    std::uint64_t bytes = 0;
    for (const ShardVisit& visit : visits_) bytes += visit.counted_bytes;
    return bytes;
  }

  Task<void> visit_due_shards(bool only_counts_bytes, bool may_wait) {
    for (std::size_t i = 0; i < visits_.size() && !is_full(); ++i) {
      if (!signal_->is_due[i]) continue;
      signal_->is_due[i] = false;
      ShardVisit& visit = visits_[i];
      if (may_wait && !is_done_ && visit.waiter == nullptr) visit.waiter = make_waiter(i);
      co_await runtime::submit_to(visit.owner->shard(), [&] { return fetch_on_owner(&visit, only_counts_bytes); });
    }
  }

  // The poll's own shard waits meanwhile, and does not touch what is used here.
  Task<runtime::Unit> fetch_on_owner(ShardVisit* visit, bool only_counts_bytes) {
    ShardShares& shares = shares_.at(visit->owner->index());
    const auto pass = shares.enter();
    visit->counted_bytes = 0;
    for (const std::size_t index : visit->indexes) {
      ShareRead& read = reads_[index];
      if (is_full()) break;
      if (read.error != ErrorCode::kNone) continue;
      const auto partition = shares.find_or_load(member_.group, partitions_[index].id);
      if (partition) {
        ShareReadRequest request = left_;
        request.only_counts_bytes = only_counts_bytes;
        if (only_counts_bytes) request.max_bytes = limits_.min_bytes;
        read = co_await (*partition)->fetch(member_.member, request, is_done_ ? nullptr : visit->waiter.get());
      } else {
        read.error = partition.error();
      }
      if (read.error != ErrorCode::kNone && !read.is_load_error) is_done_ = true;
      if (only_counts_bytes) visit->counted_bytes += std::exchange(read.bytes, 0);
      if (read.acquired.empty()) continue;
      is_done_ = true;
      records_[index] = runtime::share_fragments(std::exchange(read.records, {}));
      left_.min_one_batch = false;
      left_.max_bytes -= static_cast<std::uint32_t>(std::min<std::uint64_t>(read.bytes, left_.max_bytes));
      for (const AcquiredRange& range : read.acquired) left_.limits.max_records -= range.last - range.first + 1;
      left_.limits.follows_others = true;
      if (read.is_throttled) left_.limits.max_records = 0;
    }
    if (visit->waiter != nullptr) {
      if (is_done_) visit->waiter->leave();
      visit->has_waited = !visit->waiter->partitions.empty();
    }
    co_return runtime::Unit{};
  }

  std::shared_ptr<ShareWaiter> make_waiter(std::size_t visit) {
    auto wake = [home = &here_.shard().executor(), signal = signal_, visit] {
      run_or_post(*home, [signal, visit] { signal->set(visit); });
    };
    return std::make_shared<ShareWaiter>(std::move(wake), limits_.min_bytes > 1);
  }

  Task<void> sleep(runtime::MonotonicTime deadline, runtime::StopSource* disconnected) {
    if (std::ranges::count(signal_->is_due, true) > 0) {
      co_await runtime::yield();
      co_return;
    }
    runtime::Executor& executor = here_.shard().executor();
    auto woken = signal_->sleeper.emplace().future();
    const auto interrupt = [signal = signal_] { signal->interrupt(); };
    const auto left = std::max(deadline - here_.shard().clock().now(), runtime::Duration(0));
    const auto timer = executor.start_timer(left, interrupt);
    const auto on_disconnect = disconnected->on_stop(interrupt);
    co_await woken;
    executor.cancel_timer(timer);
    signal_->sleeper.reset();
  }

  void leave_shards() {
    for (ShardVisit& visit : visits_) {
      if (!visit.has_waited) continue;
      run_or_post(visit.owner->shard().executor(), [waiter = std::move(visit.waiter)] { waiter->leave(); });
    }
  }

  BrokerShard& here_;
  const runtime::PerShard<ShardShares>& shares_;
  const ShareMember& member_;
  const std::span<const SessionPartition> partitions_;
  const SharePollLimits limits_;
  std::vector<ShardVisit> visits_;
  std::shared_ptr<PollSignal> signal_;
  std::vector<ShareRead> reads_;  // without their records, until the end
  std::vector<std::vector<runtime::TransitFragment>> records_;
  ShareReadRequest left_;
  bool is_done_ = false;
};

}  // namespace

Task<std::vector<ShareRead>> poll_share_partitions(BrokerShard& here, const runtime::PerShard<ShardShares>& shares,
                                                   const ShareMember& member,
                                                   std::span<const SessionPartition> partitions, SharePollLimits limits,
                                                   runtime::StopSource& disconnected) {
  SharePoll poll(here, shares, member, partitions, limits);
  co_return co_await poll.run(&disconnected);
}

}  // namespace dohle::broker
