// Which topic may be copied into which, when offsets are kept. No I/O.
//
// A mirror topic's mirror.source is CLUSTER_ID/TOPIC_ID/GENERATION. Promotion moves that value to mirror.promoted.from.
// The generation grows with each change of direction, and so shows which of two topics was promoted last.
#pragma once

#include <string>
#include <string_view>

#include <base/uuid.h>

namespace dohle::mirror {

// Appended to mirror.source during a fail-over, which fences the mirror.
inline constexpr std::string_view kFailingOverSuffix = " failing over";

struct LinkedTopic {
  std::string identity;  // see topic_identity()
  std::string mirror_source = {};
  std::string promoted_from = {};
  bool is_compacted = false;
  bool has_offsets = true;  // a partition ends after offset 0
};

struct LinkDecision {
  std::string mirror_source = {};  // what the target must have; empty if the topic is not to be copied
  std::string problem = {};        // why not: the end of a sentence that begins with the topic's name
};

[[nodiscard]] std::string topic_identity(std::string_view cluster_id, const Uuid& topic_id);
// Whether a value of mirror.source or mirror.promoted.from names this topic.
[[nodiscard]] bool names_topic(std::string_view link, std::string_view identity);
// `may_fail_back`: the target may be made a mirror of the topic that was promoted from it.
[[nodiscard]] LinkDecision decide_link(const LinkedTopic& source, const LinkedTopic& target, bool may_fail_back);

}  // namespace dohle::mirror
