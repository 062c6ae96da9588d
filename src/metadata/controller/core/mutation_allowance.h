// MutationAllowance: how many partitions one request may create or delete, by the controller_mutation_rate of who asks
// (KIP-599). Sans-I/O.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <metadata/client_quotas.h>
#include <metadata/config_validator.h>

namespace dohle::metadata {

class MutationAllowance {
 public:
  // Without a quota everything is allowed.
  MutationAllowance() = default;
  // A request that is not `strict` is carried out and waits afterwards. `use` outlives this.
  MutationAllowance(QuotaUse& use, double rate, runtime::Duration burst, bool strict, runtime::MonotonicTime now)
      : use_(&use), rate_(rate), burst_(burst), strict_(strict), now_(now) {}

  // THROTTLING_QUOTA_EXCEEDED when the quota was used up before.
  [[nodiscard]] ApiError take(std::size_t partitions);
  // What the answer says.
  [[nodiscard]] std::int32_t throttle_time_ms() const;

 private:
  QuotaUse* use_ = nullptr;
  double rate_ = 0;
  runtime::Duration burst_{0};
  bool strict_ = false;
  runtime::MonotonicTime now_;
  runtime::Duration pause_{0};
};

// What all clients have used, of one controller.
class MutationQuotas {
 public:
  // `burst`: controller.quota.window.num times controller.quota.window.size.seconds.
  explicit MutationQuotas(runtime::Duration burst) : burst_(burst) {}
  [[nodiscard]] MutationAllowance allowance(const SecurityImage& security, std::string_view user,
                                            std::string_view client_id, bool strict, runtime::MonotonicTime now);

 private:
  runtime::Duration burst_;
  std::map<std::pair<std::string, std::string>, QuotaUse> uses_;
};

}  // namespace dohle::metadata
