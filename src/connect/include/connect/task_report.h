// The state and progress of a task, as a worker reports them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace dohle::connect {

// Of a task that runs on this worker.
struct TaskReport {
  std::string connector;
  std::int64_t records = 0;  // since it was assigned here
  std::optional<std::int64_t> lag;
  std::string trouble;  // why it has failed, or what it is waiting for
  std::string warning;
  std::int64_t polls = 0;  // successful ones of a source; its lag and warning are from the last
};

}  // namespace dohle::connect
