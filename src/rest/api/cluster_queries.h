// The queries that v2 and v3 share.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <protocol/messages/describe_configs_response.h>
#include <protocol/messages/metadata_response.h>

#include "api/call.h"

namespace dohle::rest {

// Kafka's types of config resources.
enum class ConfigScope : std::int8_t { kTopic = 2, kBroker = 4 };

// The call's topic or else all topics, sorted, and only the call's partition if it has one. Fails with
// `missing_topic_code` or kPartitionNotFound.
[[nodiscard]] runtime::Task<Outcome<client::Reply<protocol::MetadataResponse>>> describe_topics(const Call& call,
                                                                                                int missing_topic_code);
// With synonyms. Fails if any resource does.
[[nodiscard]] runtime::Task<Outcome<std::vector<client::Reply<protocol::DescribeConfigsResponse>>>> describe_configs(
    const Call& call, ConfigScope scope, std::vector<std::string> names);
// The first offset and the end offset of the call's partition, under these names.
[[nodiscard]] runtime::Task<Outcome<Json>> partition_offsets(const Call& call, std::string first, std::string end);
// Null for nothing.
[[nodiscard]] Json nullable_text(const std::optional<Text>& text);

}  // namespace dohle::rest
