// Divides work on many topics or groups, so that neither a response nor the number of requests is large.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <base/collections.h>
#include <base/result.h>
#include <runtime/start_all.h>

namespace dohle::backup {

// The settings of this many topics take a few megabytes.
inline constexpr std::size_t kNamesPerRequest = 200;
inline constexpr std::size_t kConcurrentNames = 32;

[[nodiscard]] inline std::vector<std::vector<std::string>> in_batches(const std::vector<std::string>& names,
                                                                      std::size_t size = kNamesPerRequest) {
  std::vector<std::vector<std::string>> batches;
  for (const std::string& name : names) {
    if (batches.empty() || batches.back().size() == size) batches.emplace_back();
    batches.back().push_back(name);
  }
  return batches;
}

// Runs `work(name)`, a task, for several names at a time, until one fails.
template <typename Work>
[[nodiscard]] runtime::Task<Result<>> for_each_concurrently(std::vector<std::string> names, Work work) {
  for (const auto& batch : in_batches(names, kConcurrentNames)) {
    for (const auto results = co_await runtime::start_all(to_vector(batch, work)); const Result<>& done : results)
      DOHLE_CO_TRY(done);
  }
  co_return Result<>{};
}

}  // namespace dohle::backup
