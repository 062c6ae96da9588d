// Authorization of the controller requests that name topics or other resources, each of which succeeds or fails alone.
#pragma once

#include <controller/core/controller_messages.h>
#include <metadata/image.h>
#include <security/authorizer.h>

namespace dohle::metadata {

// remove_denied() takes the unauthorized resources out of the request and returns their results. A resource that is
// named twice stays, because the controller rejects it without looking at it.
#define DOHLE_X(name)                                                                    \
  [[nodiscard]] protocol::name##Response remove_denied(protocol::name##Request& request, \
                                                       const security::Access& access, const MetadataImage& image);
DOHLE_X(AlterConfigs)
DOHLE_X(CreatePartitions)
DOHLE_X(CreateTopics)
DOHLE_X(DeleteTopics)
DOHLE_X(IncrementalAlterConfigs)
#undef DOHLE_X

// Adds the results of remove_denied() to the controller's response.
template <typename Response>
void add_denied(Response& response, const Response& denied, const security::Access& /*access*/) {
  response.responses.insert(response.responses.end(), denied.responses.begin(), denied.responses.end());
}
void add_denied(protocol::CreatePartitionsResponse& response, const protocol::CreatePartitionsResponse& denied,
                const security::Access& access);
void add_denied(protocol::CreateTopicsResponse& response, const protocol::CreateTopicsResponse& denied,
                const security::Access& access);

}  // namespace dohle::metadata
