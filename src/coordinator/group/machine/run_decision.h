// Runs a decision whose error has a message.
#pragma once

#include <type_traits>

#include <coordinator/core/partition_runtime.h>
#include <runtime/task.h>

#include "group/group_error.h"

namespace dohle::coordinator {

// PartitionRuntime::run for a `decide` that returns a GroupResult. Errors of the partition become those that group
// requests report, without a message.
template <typename F>
[[nodiscard]] runtime::Task<std::invoke_result_t<F&, Turn&>> run_decision(PartitionRuntime& partition, F decide) {
  std::invoke_result_t<F&, Turn&> result;
  const auto done = co_await partition.run([&](Turn& turn) -> Decision<runtime::Unit> {
    result = decide(turn);
    if (!result) return std::unexpected(result.error().code);
    return runtime::Unit{};
  });
  if (result && !done) result = refuse(operation_error(done.error()));
  co_return result;
}

}  // namespace dohle::coordinator
