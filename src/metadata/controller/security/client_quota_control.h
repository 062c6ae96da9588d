// ClientQuotaControl: what AlterClientQuotas may change (KIP-546). Sans-I/O.
#pragma once

#include <map>
#include <optional>
#include <string>

#include <controller/core/control_view.h>
#include <controller/core/record_list.h>

namespace dohle::protocol {
struct AlterClientQuotasRequest;
struct AlterClientQuotasResponse;
}  // namespace dohle::protocol

namespace dohle::metadata {

// Each entity succeeds or fails alone.
[[nodiscard]] Decided<protocol::AlterClientQuotasResponse> alter_client_quotas(
    const ControlView& view, const protocol::AlterClientQuotasRequest& request);

// One row for an entity, in an answer.
void answer_entity(protocol::AlterClientQuotasResponse& response, const QuotaEntity& entity, const ApiError& error);
// Types that are named twice count once, with the last name.
[[nodiscard]] QuotaEntity entity_of(const auto& parts) {
  std::map<std::string, std::optional<std::string>> by_type;
  for (const auto& part : parts) {
    by_type[part.entity_type.str()] = part.entity_name ? std::optional(part.entity_name->str()) : std::nullopt;
  }
  return {by_type.begin(), by_type.end()};
}

}  // namespace dohle::metadata
