// How kafka-metadata-quorum writes the state of the metadata quorum, and what it reads of a controller's settings.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <base/uuid.h>
#include <client/client_config.h>
#include <protocol/messages/describe_quorum_response.h>

#include "cli/tool.h"

namespace dohle::app {

// `answer` is one of Admin::describe_quorum. Both fail when the leader is not among its voters.
[[nodiscard]] Checked<std::string> quorum_status(const std::string& cluster_id,
                                                 const protocol::DescribeQuorumResponse& answer);
// A table, with times as they are or, for people, by how long ago they were.
[[nodiscard]] Checked<std::string> quorum_replication(const protocol::DescribeQuorumResponse& answer,
                                                      bool human_readable, std::int64_t now_ms);

// A controller that is to join, by its server.properties.
struct NewController {
  struct Listener {
    std::string name;
    std::string host;
    std::uint16_t port = 0;
    [[nodiscard]] std::string text() const;  // NAME://host:port
  };
  std::int32_t id = -1;
  std::string metadata_directory;
  std::vector<Listener> listeners;
};
[[nodiscard]] Checked<NewController> new_controller(const client::Properties& properties);

}  // namespace dohle::app
