// Machines in simulated time. Each has a world of its own and they advance in lockstep, so that one thread can charge
// its CPU time to the machine that used it. A message arrives one tick after it was sent.
#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include <runtime/memory/memory_shards.h>

namespace dohle::scale {

inline constexpr std::chrono::microseconds kTick{500};

[[nodiscard]] std::chrono::nanoseconds thread_cpu_time();
// By how many bytes `work` shrinks the heap.
[[nodiscard]] std::size_t bytes_freed_by(runtime::Work work);
// The bytes that a connection would send.
[[nodiscard]] std::vector<std::uint8_t> flatten(const runtime::Fragments& fragments);

struct Usage {
  std::chrono::nanoseconds cpu{0};
  std::chrono::nanoseconds longest_tick{0};
  std::chrono::nanoseconds lifecycle_cpu{0};  // of `cpu`: deciding on registrations and heartbeats
  std::uint64_t fetches = 0;                  // that it received
  std::uint64_t sent_bytes = 0;               // of its responses
};

class Machine {
 public:
  explicit Machine(std::uint64_t seed) : shards(1, seed) {}

  // `work` runs on this machine in the next tick.
  void deliver(runtime::Work work) { in_flight_.push_back(std::move(work)); }
  // A tick has two phases, each of which runs on all machines.
  void receive();
  void advance();

  runtime::MemoryShards shards;
  Usage usage;
  bool is_powered = true;

 private:
  std::vector<runtime::Work> in_flight_;
};

}  // namespace dohle::scale
