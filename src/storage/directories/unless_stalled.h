// Keeps background work on a hung disk from holding up the same work on the other disks.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include <runtime/sync.h>
#include <runtime/task.h>
#include <storage/disk.h>

namespace dohle::storage {

// Returns the result of `work`, or nothing once `disk` has stalled or failed. Work that has started then continues by
// itself, and keeps `pass`.
template <typename T>
runtime::Task<std::optional<T>> unless_stalled(const Disk* disk, runtime::Task<T> work, runtime::Gate::Pass pass) {
  constexpr std::chrono::seconds kCheckInterval{1};
  struct Outcome {
    std::optional<T> result;
    runtime::StopSource done;
  };
  if (disk->is_stalled()) co_return std::nullopt;
  const auto outcome = std::make_shared<Outcome>();
  runtime::spawn([](runtime::Task<T> task, std::shared_ptr<Outcome> into, runtime::Gate::Pass) -> runtime::Task<void> {
    into->result.emplace(co_await std::move(task));
    into->done.stop();
  }(std::move(work), outcome, std::move(pass)));
  while (!outcome->result && !disk->is_stalled() && !disk->offline()) {
    co_await runtime::sleep_for(kCheckInterval, &outcome->done);
  }
  co_return std::move(outcome->result);
}

}  // namespace dohle::storage
