// The state and progress of a task, as a worker reports them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace dohle::connect {

// Of a task that runs on this worker.
struct TaskReport {
  std::string connector;
  std::int32_t task = 0;
  bool has_failed = false;
  std::int64_t records = 0;  // since it was assigned here
  std::int64_t errors = 0;
  std::optional<std::int64_t> lag;
  std::optional<std::int64_t> lag_ms;
  std::string trouble;  // why it has failed, or what it is waiting for
  std::string warning;
  std::int64_t polls = 0;  // successful ones of a source; its lag and warning are from the last
};

}  // namespace dohle::connect
