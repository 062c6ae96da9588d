// A streams group as kafka-streams-groups queries and prints it.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <protocol/messages/streams_group_describe_response.h>

#include "cli/tool.h"
#include "groups/group_queries.h"

namespace dohle::app {

struct StreamsGroupView {
  client::Reply<protocol::StreamsGroupDescribeResponse> reply;  // has exactly one group, with subtopologies
  std::string coordinator;                                      // "host:port (id)"

  [[nodiscard]] const protocol::StreamsGroupDescribeResponse::DescribedGroup& group() const {
    return reply.body.groups.front();
  }
  [[nodiscard]] std::set<std::string> source_topics() const;
  // Repartition and changelog topics, except those that are also source topics.
  [[nodiscard]] std::set<std::string> internal_topics() const;
};

[[nodiscard]] runtime::Task<client::Answer<StreamsGroupView>> describe_streams_group(client::Admin& admin,
                                                                                     std::string group);

[[nodiscard]] std::string streams_state_text(const StreamsGroupView& view, bool verbose);
[[nodiscard]] std::string streams_members_text(const StreamsGroupView& view, bool verbose);
// The offsets and lag of the input partitions of all active tasks.
[[nodiscard]] runtime::Task<client::Answer<std::string>> streams_offsets_text(client::Admin& admin,
                                                                              const StreamsGroupView& view,
                                                                              bool verbose);

// Whether Kafka Streams would give this name to an internal topic of the application.
[[nodiscard]] bool has_internal_topic_name(const std::string& topic, const std::string& application_id);

}  // namespace dohle::app
