#include <storage/flush_lanes.h>

#include <algorithm>
#include <utility>

#include <base/mark.h>
#include <storage/invariant.h>

namespace dohle::storage {

FlushLanes::Threads FlushLanes::start_threads(runtime::Shards& shards, const std::string& name) {
  Threads threads;
  for (auto& thread : threads) thread = shards.make_io_thread(name);
  return threads;
}

FlushLanes::FlushLanes(Threads threads) {
  for (std::size_t lane = 0; lane < kFlushLanes; ++lane) lanes_[lane].thread = std::move(threads[lane]);
}

std::optional<std::size_t> FlushLanes::acquire() {
  if (!pacer_.overlaps()) return std::nullopt;
  for (std::size_t lane = 0; lane < kFlushLanes; ++lane) {
    if (lanes_[lane].is_busy.exchange(true)) continue;
    if (lane > 0) DOHLE_MARK("storage.commit_rounds_overlap");
    if (const auto took = std::exchange(lanes_[lane].took, std::nullopt)) pacer_.record(*took);
    return lane;
  }
  return std::nullopt;
}

void FlushLanes::release(std::size_t lane, runtime::Duration took) {
  DOHLE_INVARIANT(lanes_[lane].is_busy.load() && !lanes_[lane].took);  // one round for each acquire()
  lanes_[lane].took = took;
  lanes_[lane].is_busy.store(false);
}

bool FlushLanes::is_any_busy() const {
  return std::ranges::any_of(lanes_, [](const Lane& lane) { return lane.is_busy.load(); });
}

void FlushLanes::add_busy_threads(std::vector<runtime::IoThread*>& threads) const {
  for (const Lane& lane : lanes_) {
    if (lane.is_busy.load()) threads.push_back(lane.thread.get());
  }
}

}  // namespace dohle::storage
