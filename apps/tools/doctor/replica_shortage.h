// The topics that have fewer replicas than their cluster could give them. No I/O.
#pragma once

#include <string>

#include <protocol/messages/metadata_response.h>

namespace dohle::app {

// Two sentences that name the topics with fewer than three replicas, or than the brokers of a smaller cluster, and the
// command that adds replicas. Internal topics come first. Empty if there is no such topic.
[[nodiscard]] std::string replica_shortage_text(const protocol::MetadataResponse& metadata);

}  // namespace dohle::app
