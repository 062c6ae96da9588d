#include "clients/instances.h"

#include <algorithm>
#include <chrono>

#include <base/collections.h>
#include <base/log.h>

namespace dohle::rest {

using runtime::Task;

namespace {

constexpr auto kMaintenanceInterval = std::chrono::milliseconds(250);
constexpr auto kMaxLeaveTime = std::chrono::seconds(4);

}  // namespace

std::unexpected<ApiError> instance_not_found() { return reject(kInstanceNotFound, "Consumer instance not found."); }

std::int64_t Instance::next_wait_ms(std::int64_t deadline_ms) const {
  constexpr std::int64_t kMaxOvertimeMs = 10'000;
  const std::int64_t overtime_ms = admission_->is_receiving() ? kMaxOvertimeMs : 0;
  return std::clamp<std::int64_t>(deadline_ms + overtime_ms - now_ms(), 0, kPollSliceMs);
}

Task<Outcome<>> Instance::wait_for_memory(std::size_t bytes, const PollOptions& options, std::int64_t start_ms) {
  const std::int64_t deadline_ms = runtime::deadline_ms(start_ms, std::max(options.timeout_ms, kMemoryWaitMs));
  const auto should_give_up = [&] { return now_ms() >= deadline_ms || is_closing() || options.is_abandoned(); };
  if (!co_await memory_.wait_to_resize(bytes, should_give_up)) co_return memory_exhausted();
  co_return Outcome<>();
}

Instances::Lease::~Lease() {
  if (instance_ != nullptr) instance_->last_used_ms_ = instance_->now_ms();
}

Outcome<> Instances::add(const InstanceKey& key, std::int64_t timeout_ms,
                         const std::function<std::shared_ptr<Instance>()>& make) {
  if (is_closed_) return reject(kUnavailable, "The proxy is shutting down");
  if (contains(key)) return reject(kInstanceExists, "The group already has a consumer instance with this name");
  if (size() >= max_count_) return reject(kUnavailable, "The proxy has reached consumer.instance.max.count");
  const auto& instance = instances_[key] = make();
  instance->last_used_ms_ = instance->now_ms();
  runtime::spawn(run(key, instance, timeout_ms));
  return {};
}

Task<void> Instances::run(InstanceKey key, std::shared_ptr<Instance> instance, std::int64_t timeout_ms) {
  const auto pass = running_.enter();
  runtime::Executor& executor = instance->cluster_.shard().executor();
  runtime::TimerId cut_timer = runtime::kNoTimer;
  const auto on_close = instance->closing_.on_stop([&] {
    instances_.erase(key);
    cut_timer = executor.start_timer(kMaxLeaveTime, [&instance] { instance->cluster_.cut(); });
  });
  while (co_await runtime::sleep_for(kMaintenanceInterval, &instance->closing_)) {
    const auto turn = co_await instance->turn_.lock();
    if (instance->is_closing()) break;
    if (instance->now_ms() - instance->last_used_ms_ >= timeout_ms) {
      if (!key.group.empty()) log::info("rest", "Deleting the idle instance {:?} of group {:?}", key.name, key.group);
      instance->closing_.stop();
      break;
    }
    co_await instance->maintain();
  }
  const auto turn = co_await instance->turn_.lock();
  instance->memory_.pin();
  co_await instance->leave(instance->is_deletion_requested_);
  executor.cancel_timer(cut_timer);
  co_await instance->cluster_.close();
  instance->closed_.set();
}

Task<Outcome<Instances::Lease>> Instances::lease(const InstanceKey& key) {
  std::shared_ptr<Instance> instance = find_or(instances_, key);
  if (instance == nullptr) co_return instance_not_found();
  auto turn = co_await instance->turn_.lock();
  if (instance->is_closing()) co_return instance_not_found();
  co_return Lease(std::move(instance), std::move(turn));
}

std::optional<InstanceKey> Instances::find_idle_reader(const std::string& owner,
                                                       const std::function<bool(const Instance&)>& fits) const {
  std::optional<InstanceKey> idle;
  for (auto at = instances_.lower_bound({InstanceKey::Kind::kReader, owner, "", ""});
       at != instances_.end() && at->first.owner == owner; ++at) {
    if (at->second->turn_.is_held()) continue;
    if (fits(*at->second)) return at->first;
    if (!idle) idle = at->first;
  }
  return idle;
}

Task<void> Instances::remove(const InstanceKey& key) {
  const std::shared_ptr<Instance> instance = find_or(instances_, key);
  if (instance == nullptr) co_return;
  instance->is_deletion_requested_ = true;
  instance->closing_.stop();
  co_await instance->closed_.wait();
}

Task<void> Instances::close() {
  is_closed_ = true;
  for (const auto& [key, instance] : std::exchange(instances_, {})) instance->closing_.stop();
  co_await running_.wait_empty();
}

}  // namespace dohle::rest
