#include <metadata/state_topics.h>

#include <algorithm>
#include <array>
#include <string>

#include <base/topic_name.h>

namespace dohle::metadata {

PropertyMap StateTopic::safe_settings() const {
  return {{"cleanup.policy", std::string(cleanup_policy)}, {"retention.bytes", "-1"}, {"retention.ms", "-1"}};
}

const StateTopic* find_state_topic(std::string_view name) {
  // In the last two, the records of one key build on each other, so compaction would lose state too.
  static constexpr std::array kTopics{
      StateTopic{kConsumerOffsetsTopic, "the groups and their committed offsets", "compact"},
      StateTopic{kTransactionStateTopic, "the state of transactions", "compact"},
      StateTopic{kShareGroupStateTopic, "the progress of share groups", "delete"},
      StateTopic{"__remote_log_metadata", "the locations of tiered segments", "delete"},
  };
  const auto* found = std::ranges::find(kTopics, name, &StateTopic::name);
  return found == kTopics.end() ? nullptr : found;
}

PropertyMap with_safe_cleanup(std::string_view topic, PropertyMap settings) {
  if (const StateTopic* state = find_state_topic(topic)) settings.merge(state->safe_settings());
  return settings;
}

}  // namespace dohle::metadata
