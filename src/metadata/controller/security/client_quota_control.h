// ClientQuotaControl: what AlterClientQuotas may change (KIP-546). Sans-I/O.
#pragma once

#include <controller/core/control_view.h>
#include <controller/core/record_list.h>
#include <metadata/controller_channel.h>

namespace dohle::metadata {

// Each entity succeeds or fails alone.
[[nodiscard]] Decided<protocol::AlterClientQuotasResponse> alter_client_quotas(
    const ControlView& view, const protocol::AlterClientQuotasRequest& request);

}  // namespace dohle::metadata
