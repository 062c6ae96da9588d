// Authorization of the controller requests that name topics or other resources, each of which succeeds or fails alone.
#pragma once

#include <metadata/controller_channel.h>
#include <metadata/image.h>
#include <security/authorizer.h>

namespace dohle::metadata {

// remove_denied() takes the unauthorized resources out of the request and returns their results. A resource that is
// named twice stays, because the controller rejects it without looking at it.
// add_denied() adds those results to the controller's response.
#define DOHLE_X(name)                                                                                               \
  [[nodiscard]] protocol::name##Response remove_denied(protocol::name##Request& request,                            \
                                                       const security::Access& access, const MetadataImage& image); \
  void add_denied(protocol::name##Response& response, const protocol::name##Response& denied,                       \
                  const security::Access& access);
DOHLE_X(AlterConfigs)
DOHLE_X(CreatePartitions)
DOHLE_X(CreateTopics)
DOHLE_X(DeleteTopics)
DOHLE_X(IncrementalAlterConfigs)
#undef DOHLE_X

}  // namespace dohle::metadata
