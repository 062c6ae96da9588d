// The CPU time and the memory of one thread.
#pragma once

#include <ctime>

#include <runtime/duration.h>
#include <sys/types.h>

namespace dohle::runtime {

// Of the calling thread by default. Costs a system call.
[[nodiscard]] Duration cpu_time(clockid_t thread_clock = CLOCK_THREAD_CPUTIME_ID);

// How long a thread of this process has run or waited for a CPU.
[[nodiscard]] double busy_seconds_of(pid_t thread, clockid_t thread_clock);

// Lets other threads reuse the heap of the calling thread, which will be idle. The allocator would otherwise keep every
// block that others free until this thread allocates again. No effect on the main thread.
void abandon_heap();

}  // namespace dohle::runtime
