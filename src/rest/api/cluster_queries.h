// The queries and the parts of requests that several files of routes share.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <base/ascii.h>
#include <client/admin_results.h>
#include <client/requests.h>
#include <protocol/admin_requests.h>
#include <security/acl.h>

#include "api/call.h"

namespace dohle::rest {

using client::outcome_of;
using protocol::ConfigEditType;
using protocol::ConfigScope;
using DescribedConfig = protocol::DescribeConfigsResponse::DescribeConfigsResourceResult;

// Of the resource in the call's path.
[[nodiscard]] ConfigScope config_scope(const Call& call);
// Those of a request that creates a topic, or that changes one config or several. The keys view the call.
[[nodiscard]] std::vector<protocol::ConfigUpdate> config_changes(const Call& call);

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
// Visits each config, with its synonyms, of the named resources of the call's scope. Fails if any resource does.
[[nodiscard]] runtime::Task<Outcome<>> visit_configs(
    const Call& call, std::vector<std::string> names,
    std::function<void(std::string_view resource, const DescribedConfig&)> visit);
// The first offset and the end offset of the call's partition, under these names.
[[nodiscard]] runtime::Task<Outcome<Json>> partition_offsets(const Call& call, std::string first, std::string end);
// Null for nothing.
[[nodiscard]] Json nullable_text(const std::optional<Text>& text);

}  // namespace dohle::rest
