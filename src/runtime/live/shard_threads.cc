#include "shard_threads.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>
#include <utility>

#include <base/check.h>
#include <pthread.h>
#include <runtime/live/system.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "frame_pool_share.h"
#include "thread_resources.h"

namespace dohle::runtime {
namespace {

constexpr Duration kPolicyPeriod = std::chrono::milliseconds(100);
constexpr Duration kCpuSamplePeriod = std::chrono::milliseconds(10);
// A thread that has been spare for this long gives up its memory.
constexpr int kSpareMs = 50;
constexpr std::uint64_t kAllStopped = UINT64_MAX;  // in place of a group's index

std::size_t max_threads_of(const LiveOptions& options) {
  if (options.shuffles || options.shards == 1) return options.shards;
  return std::min(options.threads > 0 ? options.threads : processors(), options.shards);
}

void watch_descriptor(int epoll, int descriptor, std::uint32_t events, std::uint64_t data) {
  epoll_event event{.events = events, .data = {.u64 = data}};
  DOHLE_CHECK(epoll_ctl(epoll, EPOLL_CTL_ADD, descriptor, &event) == 0);
}

}  // namespace

ShardThreads::ShardThreads(const LiveOptions& options, std::span<const std::unique_ptr<LiveShard>> shards)
    : shards_(shards),
      clock_(&shards.front()->clock()),
      max_in_use_(max_threads_of(options)),
      shuffles_(options.shuffles),
      adapts_(max_in_use_ > 1 && (options.threads == 0 || shuffles_)),
      cpu_ns_(shards.size()),
      in_use_(adapts_ ? 1 : max_in_use_),
      running_shards_(shards.size()),
      period_began_(clock_->now()),
      policy_(shards.size(), max_in_use_) {
  if (shards.size() == 1) {
    groups_.emplace_back(*clock_, shards.front()->poller(), -1);
    return;
  }
  spare_epoll_ = epoll_create1(EPOLL_CLOEXEC);
  stopped_event_ = eventfd(0, EFD_CLOEXEC);
  watch_descriptor(spare_epoll_, stopped_event_, EPOLLIN, kAllStopped);  // level-triggered, to reach every thread
  for (const auto& shard : shards) {
    const int timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
    watch_descriptor(spare_epoll_, timer, EPOLLIN | EPOLLET, shard->id());
    groups_.emplace_back(*clock_, shard->poller(), timer);
  }
  share_frame_pool(in_use());
}

ShardThreads::~ShardThreads() {
  if (spare_epoll_ < 0) return;
  share_frame_pool(1);
  ::close(stopped_event_);
  ::close(spare_epoll_);
}

void ShardThreads::run() {
  for (const auto& shard : shards_) place(*shard);
  if (shards_.size() == 1) {
    register_thread();
    if (groups_.front().take_over()) run_group(0);
    return;
  }
  // The caller only waits, because a main thread cannot abandon its heap.
  std::vector<std::jthread> threads;
  threads.reserve(shards_.size());
  for (std::size_t number = 0; number < shards_.size(); ++number) {
    threads.emplace_back([this, number] {
      pthread_setname_np(pthread_self(), ("shards-" + std::to_string(number)).c_str());
      register_thread();
      run_spare_thread();
    });
  }
}

void ShardThreads::register_thread() {
  Thread self{.id = ::gettid()};
  DOHLE_CHECK(pthread_getcpuclockid(pthread_self(), &self.clock) == 0);
  const std::scoped_lock lock(mutex_);
  threads_.push_back(self);
}

double ShardThreads::mean_busy_seconds() const {
  const std::scoped_lock lock(mutex_);
  double sum = 0;
  for (const Thread& thread : threads_) sum += busy_seconds_of(thread.id, thread.clock);
  return sum / static_cast<double>(max_in_use_);
}

void ShardThreads::run_spare_thread() {
  for (bool has_memory = false;;) {
    epoll_event event{};
    const int count = epoll_wait(spare_epoll_, &event, 1, has_memory ? kSpareMs : -1);
    if (count == 0) {
      free_pooled_frames();
      abandon_heap();
      has_memory = false;
    }
    if (count <= 0) continue;
    const std::uint64_t index = event.data.u64;
    if (index == kAllStopped) return;
    if (!groups_[index].take_over()) continue;
    run_group(index);
    has_memory = true;
  }
}

void ShardThreads::run_group(std::size_t index) {
  ShardGroup& group = groups_[index];
  MonotonicTime sampled_at = clock_->now();
  Duration sampled_cpu = cpu_time();
  const auto sample_cpu = [&] {
    const Duration previous = std::exchange(sampled_cpu, cpu_time());
    cpu_ns_[index].fetch_add((sampled_cpu - previous).count(), std::memory_order_relaxed);
  };
  for (;;) {
    if (LiveShard* const stalled = group.run_round()) {
      sample_cpu();
      return place(*stalled);
    }
    if (adapts_ && clock_->now() - sampled_at >= kCpuSamplePeriod) {
      sampled_at = clock_->now();
      sample_cpu();
      adapt(sampled_at);
    }
    if (group.take_changes()) {
      const auto stays = [index, count = in_use()](const LiveShard& shard) { return shard.id() % count == index; };
      for (LiveShard* const shard : group.rearrange(stays)) place(*shard);
    }
    if (group.leave_if_empty()) return;
    group.wait();
  }
}

// If the number changes meanwhile, the group passes the shard on.
void ShardThreads::place(LiveShard& shard) {
  if (!shard.executor().is_stopped()) return groups_[shard.id() % in_use()].add(shard);
  if (running_shards_.fetch_sub(1) == 1 && stopped_event_ >= 0) DOHLE_CHECK(eventfd_write(stopped_event_, 1) == 0);
}

// A runner calls this between two rounds, so an idle node has no timer for it.
void ShardThreads::adapt(MonotonicTime now) {
  if (!shuffles_ && now - period_began_.load() < kPolicyPeriod) return;
  const std::unique_lock lock(mutex_, std::try_to_lock);
  const Duration period = now - period_began_.load();
  if (!lock || period < (shuffles_ ? kCpuSamplePeriod : kPolicyPeriod)) return;
  period_began_.store(now);
  std::vector<double> loads;
  loads.reserve(cpu_ns_.size());
  for (auto& ns : cpu_ns_) loads.push_back(static_cast<double>(ns.exchange(0)) / static_cast<double>(period.count()));
  policy_.observe(std::span(loads).first(policy_.threads()), period);
  const std::size_t wanted = shuffles_ ? (in_use() % max_in_use_) + 1 : policy_.threads();
  const std::size_t previous = in_use_.exchange(wanted);
  if (wanted == previous) return;
  share_frame_pool(wanted);
  for (std::size_t index = 0; index < previous; ++index) groups_[index].interrupt();
}

}  // namespace dohle::runtime
