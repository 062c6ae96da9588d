// ResponseMemory: the node's budget for large responses that are being built. Their requests are small, so the
// admission of frames does not limit them. Its state belongs to one shard, and any shard may call it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include <runtime/future.h>
#include <runtime/shard.h>
#include <runtime/task.h>

#include "admission.h"

namespace dohle::transport {

class ResponseMemory {
 public:
  ResponseMemory(runtime::Shard& home, std::uint64_t budget_bytes) : home_(&home), admission_(budget_bytes) {}

  // A response that exceeds the budget takes all of it.
  [[nodiscard]] runtime::Task<runtime::Unit> reserve(std::uint64_t bytes) {
    return runtime::submit_to(*home_, [this, bytes] { return reserve_at_home(bytes); });
  }
  [[nodiscard]] runtime::Task<runtime::Unit> release(std::uint64_t bytes) {
    return runtime::submit_to(*home_, [this, bytes] {
      for (const auto ticket : admission_.release(charge_of(bytes))) waiting_.extract(ticket).mapped().set();
      return runtime::Unit{};
    });
  }

 private:
  [[nodiscard]] std::uint64_t charge_of(std::uint64_t bytes) const {
    return std::min(bytes, admission_.largest_frame());
  }
  runtime::Task<runtime::Unit> reserve_at_home(std::uint64_t bytes) {
    const Admission::Ticket ticket = admission_.request(charge_of(bytes));
    if (ticket != Admission::kAdmitted) co_await waiting_[ticket].future();
    co_return runtime::Unit{};
  }

  runtime::Shard* home_;
  Admission admission_;
  std::map<Admission::Ticket, runtime::Promise<>> waiting_;
};

}  // namespace dohle::transport
