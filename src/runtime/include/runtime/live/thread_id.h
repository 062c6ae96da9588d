// The identity of the calling thread, for code that runs on an application's threads and must detect re-entry.
#pragma once

#include <thread>

namespace dohle::runtime {

// A default-constructed value identifies no thread. Compare only for equality: the values differ between runs.
using ThreadId = std::thread::id;

[[nodiscard]] inline ThreadId current_thread_id() { return std::this_thread::get_id(); }

}  // namespace dohle::runtime
