// What the kernel has counted for a thread and its process.
#pragma once

namespace dohle::runtime {

struct KernelCounters {
  double thread_busy_seconds = 0;  // running, or waiting for a CPU
  double disk_read_bytes = 0;      // of the process, without reads from the page cache
  double disk_write_bytes = 0;
};

// Of the calling thread. Asks Linux, so code that runs in the simulator receives this function as an option.
[[nodiscard]] KernelCounters kernel_counters();

}  // namespace dohle::runtime
