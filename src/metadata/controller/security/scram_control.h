// ScramControl: what AlterUserScramCredentials may change (KIP-554). Sans-I/O.
#pragma once

#include <controller/core/control_view.h>
#include <controller/core/record_list.h>
#include <metadata/controller_channel.h>

namespace dohle::metadata {

// Each user succeeds or fails alone, and is named once, whatever the mechanism. Unlike in Kafka, deleting a user's last
// credential also removes the delegation tokens that it owns.
[[nodiscard]] Decision<protocol::AlterUserScramCredentialsResponse> alter_scram_credentials(
    const ControlView& view, const protocol::AlterUserScramCredentialsRequest& request);

}  // namespace dohle::metadata
