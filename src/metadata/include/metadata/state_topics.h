// The topics in which brokers keep their own state, and the cleanup settings under which that state is safe.
#pragma once

#include <string_view>

#include <base/properties.h>

namespace dohle::metadata {

// Lists the state topics that may be deleted, grown or given other cleanup settings.
inline constexpr std::string_view kUnprotectedTopicsSetting = "unprotected.internal.topics";

struct StateTopic {
  std::string_view name;
  std::string_view state;           // what it holds, for messages
  std::string_view cleanup_policy;  // the only one that keeps the state

  // The topic settings that could delete state, with their safe values.
  [[nodiscard]] PropertyMap safe_settings() const;
};

// Null for any other topic.
[[nodiscard]] const StateTopic* find_state_topic(std::string_view name);

// A topic's own settings. A state topic also gets the safe values that it lacks, so that it inherits no cleanup
// setting from the broker.
[[nodiscard]] PropertyMap with_safe_cleanup(std::string_view topic, PropertyMap settings);

}  // namespace dohle::metadata
