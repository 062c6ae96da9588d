// An object store in memory, with faults, for tests and the simulator. The same seed gives the same run.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <objects/object_store.h>
#include <runtime/clock.h>
#include <runtime/executor.h>
#include <runtime/random.h>

namespace dohle::objects {

enum class Operation : std::uint8_t { kPut, kBeginUpload, kAppend, kComplete, kAbort, kGet, kHead, kList, kRemove };

// What happens to one call.
struct Fault {
  enum class Kind : std::uint8_t {
    kNone,
    kReject,        // fails with `error` and has no effect
    kLoseResponse,  // takes effect, then fails with `error`
    kHang,          // times out and has no effect
    kLateEffect,    // times out; a put, completion or removal takes effect after `delay` more
    kLoseObject,    // a write is confirmed, but nothing is stored
    kCorrupt,       // a write stores, or a read returns, one flipped bit, and nothing reports it
  };
  Kind kind = Kind::kNone;
  Errc error = Errc::kClosed;
  runtime::Duration delay{0};  // before the call takes effect
};

// Shares of all calls, in thousandths.
struct FaultRates {
  std::uint32_t throttle = 0;
  std::uint32_t deny = 0;  // as with expired credentials
  std::uint32_t fail = 0;
  std::uint32_t lose_response = 0;
  std::uint32_t hang = 0;
  std::uint32_t late_effect = 0;
  std::uint32_t lose_object = 0;
  std::uint32_t corrupt = 0;
  runtime::Duration max_delay{0};  // every call takes a random time up to this
};

using FaultPlan = std::function<Fault(Operation operation, std::string_view key)>;
// `random` outlives the plan.
[[nodiscard]] FaultPlan random_faults(FaultRates rates, runtime::Random& random);

// The server's side. It outlives its stores, which may be on any shards of one thread. Tests may change any member.
struct MemoryBucket {
  struct Object {
    std::string bytes;
    std::string etag = {};
    std::int64_t modified_ms = 0;
  };
  std::map<std::string, Object, std::less<>> objects = {};
  FaultPlan faults = {};  // empty: none
  // Schedules a late effect. The simulator's outlive the process that made the call.
  std::function<void(runtime::Duration, runtime::Work)> schedule = [](runtime::Duration after, runtime::Work work) {
    runtime::Executor::current()->start_timer(after, std::move(work));
  };
  std::size_t min_part_bytes = kMinPartBytes;
  std::size_t max_page_keys = 1000;
  std::size_t open_uploads = 0;
  std::map<Operation, std::uint64_t> calls = {};
  std::uint64_t bytes_read = 0;
};

// The clock outlives the store.
[[nodiscard]] std::unique_ptr<ObjectStore> make_memory_store(MemoryBucket& bucket, const runtime::Clock& clock,
                                                             Timeouts timeouts = {});

}  // namespace dohle::objects
