#include <controller/core/mutation_allowance.h>

namespace dohle::metadata {
namespace {

// More are looked through for those that owe nothing.
constexpr std::size_t kManyClients = 1000;

}  // namespace

ApiError MutationAllowance::take(std::size_t partitions) {
  if (use_ == nullptr) return {};
  if (strict_) {
    pause_ = use_->excess(now_, burst_);
    if (pause_.count() > 0) return protocol::ErrorCode::kThrottlingQuotaExceeded;
  }
  use_->add(static_cast<double>(partitions), rate_, now_);
  if (!strict_) pause_ = use_->excess(now_, burst_);
  return {};
}

std::int32_t MutationAllowance::throttle_time_ms() const {
  return static_cast<std::int32_t>(std::chrono::round<std::chrono::milliseconds>(pause_).count());
}

MutationAllowance MutationQuotas::allowance(const SecurityImage& security, std::string_view user,
                                            std::string_view client_id, bool strict, runtime::MonotonicTime now) {
  if (security.client_quotas.empty()) return {};
  const auto quota = ClientQuotas(security).find(QuotaKind::kControllerMutation, user, client_id);
  if (!quota) return {};
  if (uses_.size() > kManyClients) std::erase_if(uses_, [now](const auto& row) { return row.second.is_paid(now); });
  return {uses_[{quota->user, quota->client_id}], quota->limit, burst_, strict, now};
}

}  // namespace dohle::metadata
