// One request, partitions on several shards: each item is worked on by the shard where its partition lives.
#pragma once

#include <algorithm>
#include <coroutine>
#include <cstddef>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include <absl/container/inlined_vector.h>

#include <runtime/executor.h>
#include <runtime/per_shard.h>
#include <runtime/shard.h>
#include <runtime/task.h>

#include "shard/broker.h"
#include "shard/broker_shard.h"

namespace dohle::broker {

// In the order of the items; most requests name one partition.
template <typename R>
using CallResults = absl::InlinedVector<R, 1>;

namespace detail {

// What is still to come for a request; touched on its shard only.
template <typename R>
struct Calls {
  explicit Calls(CallResults<R> so_far) : results(std::move(so_far)) {}
  void finish(std::size_t at, R result) {
    results[at] = std::move(result);
    if (--missing == 0 && waiter) runtime::Executor::current()->resume_later(std::exchange(waiter, nullptr));
  }
  CallResults<R> results;
  std::size_t missing = 0;
  std::coroutine_handle<> waiter;
};

// The items of one other shard, and then their results on the way back; touched there only.
template <typename Item, typename R>
struct Group {
  std::shared_ptr<Calls<R>> calls;
  runtime::Executor* home;
  std::vector<std::pair<std::size_t, Item>> items;
  std::vector<std::pair<std::size_t, R>> results;

  void finish(std::size_t at, R result) {
    results.emplace_back(at, std::move(result));
    if (results.size() < items.size()) return;
    home->post([calls = std::move(calls), results = std::move(results)]() mutable {
      for (auto& [index, each] : results) calls->finish(index, std::move(each));
    });
  }
};

template <typename To, typename R>
runtime::Task<void> run_call(std::shared_ptr<To> to, std::size_t at, runtime::Task<R> call) {
  to->finish(at, co_await std::move(call));
}

template <typename Item, typename Called, typename... Services>
void send_group(BrokerShard& owner, std::shared_ptr<Group<Item, typename Called::value_type>> group,
                Called (*work)(BrokerShard&, Item, Services&...), Services&... services) {
  owner.shard().executor().post([&owner, group = std::move(group), work, &services...] {
    group->results.reserve(group->items.size());
    for (auto& [at, item] : group->items) {
      runtime::ValueTask<typename Called::value_type> call = work(owner, std::move(item), services...);
      if (call.is_ready()) {
        group->finish(at, call.take_value());
      } else {
        runtime::spawn(run_call(group, at, call.take_task()));
      }
    }
  });
}

}  // namespace detail

template <typename R>
class [[nodiscard]] PendingCalls {
 public:
  explicit PendingCalls(std::size_t count) : results_(count) {}
  // Awaited once, on the shard of the request: the results, in the order of the items.
  [[nodiscard]] bool await_ready() const { return calls_ == nullptr || calls_->missing == 0; }
  void await_suspend(std::coroutine_handle<> waiter) { calls_->waiter = waiter; }
  [[nodiscard]] CallResults<R> await_resume() { return std::move(calls_ == nullptr ? results_ : calls_->results); }

  // For start_calls: a result that is there, and one more that is to come.
  void set(std::size_t at, R result) { (calls_ == nullptr ? results_ : calls_->results)[at] = std::move(result); }
  [[nodiscard]] const std::shared_ptr<detail::Calls<R>>& expect_one() {
    if (calls_ == nullptr) calls_ = std::make_shared<detail::Calls<R>>(std::move(results_));
    ++calls_->missing;
    return calls_;
  }

 private:
  CallResults<R> results_;                   // until something has to be waited for:
  std::shared_ptr<detail::Calls<R>> calls_;  // most requests have no need of it
};

namespace detail {

template <typename Item, typename Called, typename... Services>
void start_range(PendingCalls<typename Called::value_type>& pending, std::size_t first, std::size_t end,
                 BrokerShard& here, std::span<Item> items, Called (*work)(BrokerShard&, Item, Services&...),
                 const runtime::PerShard<Services>&... services) {
  using R = typename Called::value_type;
  Broker& broker = here.broker();
  const std::size_t own = here.shard().id();
  std::vector<std::shared_ptr<detail::Group<Item, R>>> groups;  // by shard; empty while all is here
  for (std::size_t i = first; i < end; ++i) {
    const std::size_t shard = broker.shard_of(items[i].id);
    if (shard == own) {
      runtime::ValueTask<R> call = work(here, std::move(items[i]), services.at(own)...);
      if (call.is_ready()) {
        pending.set(i, call.take_value());
      } else {
        runtime::spawn(detail::run_call(pending.expect_one(), i, call.take_task()));
      }
      continue;
    }
    groups.resize(broker.shard_count());
    auto& group = groups[shard];
    const auto& calls = pending.expect_one();
    if (!group) group = std::make_shared<detail::Group<Item, R>>(calls, &here.shard().executor());
    group->items.emplace_back(i, std::move(items[i]));
  }
  for (std::size_t shard = 0; shard < groups.size(); ++shard) {
    if (groups[shard]) detail::send_group(broker.at(shard), std::move(groups[shard]), work, services.at(shard)...);
  }
}

// call_partitions() is no coroutine itself, because GCC 16.2 crashes on its parameter packs.
template <typename R, typename Start>
runtime::Task<CallResults<R>> start_and_await(Start start) {
  co_return co_await start();
}

}  // namespace detail

// When this returns, every item is queued at its shard (those of this shard have run up to their first wait), in the
// order of `items` among those of one shard. `work` returns a Task or a ValueTask. Item has a member `id`
// (TopicIdPartition); neither Item nor the result may hold a Slice, only ForeignSlice. The items are moved away.
// `work` also gets the instance of each of `services` on the item's shard.
template <typename Item, typename Called, typename... Services>
PendingCalls<typename Called::value_type> start_calls(BrokerShard& here, std::span<Item> items,
                                                      Called (*work)(BrokerShard&, Item, Services&...),
                                                      const runtime::PerShard<Services>&... services) {
  PendingCalls<typename Called::value_type> pending(items.size());
  detail::start_range(pending, 0, items.size(), here, items, work, services...);
  return pending;
}

// start_calls() in steps, for requests that may name thousands of partitions: starts the items from `first` on, few
// enough for one task of each shard, and returns the index of the next. The caller may yield between two steps.
template <typename Item, typename Called, typename... Services>
std::size_t start_some_calls(PendingCalls<typename Called::value_type>& pending, std::size_t first, BrokerShard& here,
                             std::span<Item> items, Called (*work)(BrokerShard&, Item, Services&...),
                             const runtime::PerShard<Services>&... services) {
  constexpr std::size_t kCallsPerTask = 32;
  const std::size_t end = std::min(items.size(), first + kCallsPerTask * here.broker().shard_count());
  detail::start_range(pending, first, end, here, items, work, services...);
  return end;
}

template <typename Item, typename Called, typename... Services>
runtime::Task<CallResults<typename Called::value_type>> call_partitions(
    BrokerShard& here, std::vector<Item> items, Called (*work)(BrokerShard&, Item, Services&...),
    const runtime::PerShard<Services>&... services) {
  return detail::start_and_await<typename Called::value_type>(
      [&here, items = std::move(items), work, &services...]() mutable {
        return start_calls(here, std::span(items), work, services...);
      });
}

}  // namespace dohle::broker
