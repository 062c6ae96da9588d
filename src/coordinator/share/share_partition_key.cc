#include <coordinator/share/share_partition_key.h>

#include <base/ascii.h>
#include <coordinator/group/java_string.h>

#include "group/request_text.h"

namespace dohle::coordinator {
namespace {

// Removes the text after the last colon, and the colon, from `text`. Nothing if there is no colon.
std::optional<std::string_view> take_last_field(std::string_view& text) {
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const std::string_view field = text.substr(colon + 1);
  text = text.substr(0, colon);
  return field;
}

std::optional<std::int32_t> parse_partition_number(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  return parse_number<std::int32_t>(text);
}

}  // namespace

std::optional<SharePartitionKey> SharePartitionKey::parse(std::string_view text) {
  while (text.ends_with(':')) text.remove_suffix(1);  // Kafka ignores empty fields at the end
  const auto partition_text = take_last_field(text);
  const auto topic_text = take_last_field(text);
  if (!partition_text || !topic_text || is_blank(text)) return std::nullopt;
  const auto topic_id = Uuid::parse(*topic_text);
  const auto partition = parse_partition_number(*partition_text);
  if (!topic_id || !partition) return std::nullopt;
  return SharePartitionKey{.group_id = std::string(text), .topic_id = *topic_id, .partition = *partition};
}

std::string SharePartitionKey::to_string() const {
  return group_id + ':' + topic_id.to_string() + ':' + std::to_string(partition);
}

std::int32_t SharePartitionKey::state_partition(std::int32_t partitions) const {
  return partition_for_group(to_string(), partitions);
}

}  // namespace dohle::coordinator
