// ResponseMemory: the node's budget for large responses that are being built. Their requests are small, so the
// admission of frames does not limit them. Its state belongs to one shard, and any shard may call it.
//
// Metadata has half of the budget to itself, because producers and consumers must not wait behind administrative tools.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include <protocol/messages/metadata_request.h>
#include <runtime/future.h>
#include <runtime/shard.h>
#include <runtime/task.h>

#include "admission.h"

namespace dohle::transport {

class ResponseMemory {
 public:
  ResponseMemory(runtime::Shard& home, std::uint64_t budget_bytes)
      : home_(&home), metadata_{Admission(budget_bytes / 2)}, others_{Admission(budget_bytes / 2)} {}

  // A response that exceeds its half takes all of that.
  [[nodiscard]] runtime::Task<runtime::Unit> reserve(std::int16_t api_key, std::uint64_t bytes) {
    return runtime::submit_to(*home_, [&half = half_of(api_key), bytes] { return reserve_at_home(half, bytes); });
  }
  [[nodiscard]] runtime::Task<runtime::Unit> release(std::int16_t api_key, std::uint64_t bytes) {
    return runtime::submit_to(*home_, [&half = half_of(api_key), bytes] {
      for (const auto ticket : half.admission.release(half.charge_of(bytes))) {
        half.waiting.extract(ticket).mapped().set();
      }
      return runtime::Unit{};
    });
  }

 private:
  struct Half {
    [[nodiscard]] std::uint64_t charge_of(std::uint64_t bytes) const {
      return std::min(bytes, admission.largest_frame());
    }
    Admission admission;
    std::map<Admission::Ticket, runtime::Promise<>> waiting;
  };

  [[nodiscard]] Half& half_of(std::int16_t api_key) {
    return api_key == protocol::MetadataRequest::kApiKey ? metadata_ : others_;
  }
  static runtime::Task<runtime::Unit> reserve_at_home(Half& half, std::uint64_t bytes) {
    const Admission::Ticket ticket = half.admission.request(half.charge_of(bytes));
    if (ticket != Admission::kAdmitted) co_await half.waiting[ticket].future();
    co_return runtime::Unit{};
  }

  runtime::Shard* home_;
  Half metadata_;
  Half others_;
};

}  // namespace dohle::transport
