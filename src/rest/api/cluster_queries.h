// The queries and the parts of requests that several files of routes share.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <base/ascii.h>
#include <protocol/messages/describe_configs_response.h>
#include <protocol/messages/metadata_response.h>
#include <security/acl.h>

#include "api/call.h"

namespace dohle::rest {

// Kafka's types of config resources.
enum class ConfigScope : std::int8_t { kTopic = 2, kBroker = 4 };

struct ConfigChange {
  std::string name;
  bool is_deletion = false;
  std::optional<std::string> value;
};

// Of the resource in the call's path.
[[nodiscard]] ConfigScope config_scope(const Call& call);
// Those of a request that creates a topic, or that changes one config or several.
[[nodiscard]] std::vector<ConfigChange> config_changes(const Call& call);

// The wire value of an ACL's enumerator that a member names; that of ANY if it is missing, and 0 if it is unknown.
template <typename Enum>
[[nodiscard]] std::int8_t acl_code(const Json& object, std::string_view member) {
  const std::string name = ascii_upper(object.text_of(member, "ANY"));
  for (std::int8_t code = 1; code < INT8_MAX && name != "UNKNOWN"; ++code) {
    if (acl_name(static_cast<Enum>(code)) == name) return code;
  }
  return 0;
}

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
