// StreamsGroupTopologyDescriptionUpdate (93). Kafka stores these descriptions only through a Java plugin. Like Kafka
// without one, this broker never asks a client for a description, and rejects one that is sent.
#include <protocol/messages/streams_group_topology_description_update_request.h>

#include "handlers/streams_request.h"

namespace dohle::broker {

Answer<protocol::StreamsGroupTopologyDescriptionUpdateResponse> handle_streams_group_topology_description_update(
    RequestContext& ctx, const protocol::StreamsGroupTopologyDescriptionUpdateRequest& request, const Access& access,
    ShardGroups& groups) {
  protocol::StreamsGroupTopologyDescriptionUpdateResponse response;
  response.error_code = number(protocol::ErrorCode::kUnsupportedVersion);
  if (!serves_streams_protocol(ctx, groups)) co_return response;
  if (!access.allows_group(AclOperation::kRead, request.group_id)) {
    response.error_code = number(protocol::ErrorCode::kGroupAuthorizationFailed);
  } else {
    response.error_message = Text("The broker has no streams group topology description plugin configured.");
  }
  co_return response;
}

}  // namespace dohle::broker
