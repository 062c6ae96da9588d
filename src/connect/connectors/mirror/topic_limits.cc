#include "connectors/mirror/topic_limits.h"

#include <cstdint>

#include <base/ascii.h>

namespace dohle::connect::mirror {
namespace {

std::int64_t limit_in(const PropertyMap& topic, std::string_view key) {
  const auto found = topic.find(key);
  const std::int64_t limit = found == topic.end() ? -1 : parse_number<std::int64_t>(found->second).value_or(-1);
  return limit < 0 ? INT64_MAX : limit;
}

bool has_cleanup(const PropertyMap& topic, std::string_view kind) {
  const auto found = topic.find("cleanup.policy");
  return found != topic.end() && found->second.contains(kind);
}

}  // namespace

bool is_topic_limit(std::string_view key) {
  return deletes_records(key) || key == "max.message.bytes" || key == "message.timestamp.after.max.ms";
}

bool deletes_records(std::string_view key) {
  return key == "retention.ms" || key == "retention.bytes" || key == "cleanup.policy";
}

bool keeps_as_much(std::string_view key, const PropertyMap& copy, const PropertyMap& source) {
  if (key != "cleanup.policy") {
    // Retention has no effect on a topic that is only compacted.
    if (deletes_records(key) && !has_cleanup(copy, "delete") && !has_cleanup(source, "delete")) return true;
    return limit_in(copy, key) >= limit_in(source, key);
  }
  if (has_cleanup(copy, "compact") && !has_cleanup(source, "compact")) return false;
  const bool expires = limit_in(copy, "retention.ms") < INT64_MAX || limit_in(copy, "retention.bytes") < INT64_MAX;
  return !has_cleanup(copy, "delete") || has_cleanup(source, "delete") || !expires;
}

}  // namespace dohle::connect::mirror
