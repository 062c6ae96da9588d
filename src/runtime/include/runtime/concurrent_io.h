// Blocking calls that are independent of each other, such as the syncs of several files.
#pragma once

#include <cstddef>
#include <functional>

#include <base/result.h>

namespace dohle::runtime {

// Runs `call` with each index below `count`, and returns when all calls have returned: with the error of the lowest
// index, if any. A live IoThread shares the calls with threads of its own, which it starts on demand. On any other
// thread, and so in memory, they run in order.
[[nodiscard]] Result<> run_concurrently(std::size_t count, const std::function<Result<>(std::size_t)>& call);

}  // namespace dohle::runtime
