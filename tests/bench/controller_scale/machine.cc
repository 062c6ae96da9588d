#include "machine.h"

#include <malloc.h>

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <new>
#include <utility>
#include <variant>

#include <base/check.h>

namespace {
std::size_t* freed_bytes = nullptr;  // null while nothing is counted
}

void* operator new(std::size_t size) {
  void* block = std::malloc(size);
  DOHLE_CHECK(block != nullptr);
  if (freed_bytes != nullptr) *freed_bytes -= malloc_usable_size(block);
  return block;
}
void operator delete(void* block) noexcept {
  if (freed_bytes != nullptr) *freed_bytes += malloc_usable_size(block);
  std::free(block);
}
void operator delete(void* block, std::size_t /*size*/) noexcept { operator delete(block); }

namespace dohle::scale {

std::chrono::nanoseconds thread_cpu_time() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

std::size_t bytes_freed_by(runtime::Work work) {
  std::size_t bytes = 0;
  freed_bytes = &bytes;
  work();
  freed_bytes = nullptr;
  return bytes;
}

std::vector<std::uint8_t> flatten(const runtime::Fragments& fragments) {
  std::vector<std::uint8_t> bytes(runtime::size_of(fragments));
  MutableBytes rest(bytes);
  for (const runtime::Fragment& fragment : fragments) {
    const auto size = runtime::size_of(fragment);
    if (const auto* slice = std::get_if<Slice>(&fragment)) {
      std::ranges::copy(slice->bytes(), rest.begin());
    } else {
      const auto& range = std::get<runtime::FileRange>(fragment);
      DOHLE_CHECK(range.file->read_at(range.offset, rest.first(size)).value() == size);
    }
    rest = rest.subspan(size);
  }
  return bytes;
}

void Machine::receive() {
  if (!is_powered) return;
  for (runtime::Work& work : std::exchange(in_flight_, {})) shards.at(0).executor().post(std::move(work));
}

void Machine::advance() {
  if (!is_powered) return;
  const std::uint64_t steps = shards.world().steps();
  const auto began = thread_cpu_time();
  shards.advance(kTick);
  if (shards.world().steps() == steps) return;  // only the cost of reading the clock
  const auto cpu = thread_cpu_time() - began;
  usage.cpu += cpu;
  usage.longest_tick = std::max(usage.longest_tick, cpu);
}

}  // namespace dohle::scale
