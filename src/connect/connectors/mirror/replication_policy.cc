#include "connectors/mirror/replication_policy.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace dohle::connect::mirror {
namespace {

bool matches_any(const std::vector<JavaRegex>& patterns, std::string_view text) {
  return std::ranges::any_of(patterns, [&](const JavaRegex& pattern) { return pattern.matches_name(text); });
}

std::optional<std::string> first_unmatched(const std::vector<JavaRegex>& patterns,
                                           const std::vector<std::string>& texts,
                                           const std::vector<std::string>& names) {
  for (std::size_t at = 0; at < patterns.size(); ++at) {
    if (std::ranges::none_of(names, [&](const std::string& name) { return patterns[at].matches_name(name); }))
      return texts[at];
  }
  return std::nullopt;
}

// Before Kafka 4.0 the excluding settings had a second name.
Result<std::vector<JavaRegex>> read_patterns(const Config& config, std::string_view key,
                                             std::string_view older_key = {}) {
  if (config.all().contains(older_key)) key = older_key;
  std::vector<JavaRegex> patterns;
  for (const std::string& text : config.list(key)) {
    auto pattern = JavaRegex::compile(text);
    if (!pattern) return fail(Errc::kInvalidConfig, fmt::format("{}: {}", key, pattern.error().message));
    patterns.push_back(std::move(*pattern));
  }
  return patterns;
}

}  // namespace

Result<ReplicationPolicy> ReplicationPolicy::from(const Config& config) {
  ReplicationPolicy policy;
  policy.source_ = config.text("source.cluster.alias");
  policy.target_ = config.text("target.cluster.alias");
  policy.is_identity_ = config.text("replication.policy.class").ends_with("IdentityReplicationPolicy");
  policy.copies_heartbeats_ = config.flag("heartbeats.replication.enabled");
  policy.renames_heartbeats_ = config.flag("heartbeats.rename.enabled");
  policy.separator_ = config.text("replication.policy.separator");
  policy.internal_separator_ =
      config.flag("replication.policy.internal.topic.separator.enabled") ? policy.separator_ : ".";
  policy.topic_texts_ = config.list("topics");
  policy.group_texts_ = config.list("groups");
  DOHLE_ASSIGN(policy.topics_, read_patterns(config, "topics"));
  DOHLE_ASSIGN(policy.excluded_topics_, read_patterns(config, "topics.exclude", "topics.blacklist"));
  DOHLE_ASSIGN(policy.groups_, read_patterns(config, "groups"));
  DOHLE_ASSIGN(policy.excluded_groups_, read_patterns(config, "groups.exclude", "groups.blacklist"));
  DOHLE_ASSIGN(policy.excluded_configs_,
               read_patterns(config, "config.properties.exclude", "config.properties.blacklist"));
  return policy;
}

// By default, heartbeats are renamed under either policy: their names show the path that they took.
bool ReplicationPolicy::has_prefix(std::string_view topic) const {
  return !is_identity_ || (renames_heartbeats_ && topic.ends_with(kHeartbeatsTopic));
}

std::string ReplicationPolicy::remote_topic(std::string_view topic) const {
  return has_prefix(topic) ? fmt::format("{}{}{}", source_, separator_, topic) : std::string(topic);
}

bool ReplicationPolicy::is_internal(std::string_view topic) const {
  const std::string suffix = internal_separator_ + "internal";
  return topic.starts_with("__") || topic.starts_with('.') || (topic.starts_with("mm2") && topic.ends_with(suffix)) ||
         topic.ends_with(internal_separator_ + "checkpoints" + suffix);
}

bool ReplicationPolicy::copies_topic(std::string_view topic) const {
  std::string_view original = topic;
  while (has_prefix(topic) && !separator_.empty() && original.contains(separator_)) {
    const std::string_view cluster = original.substr(0, original.find(separator_));
    if (cluster == target_ || (cluster == source_ && !is_identity_)) return false;
    original.remove_prefix(cluster.size() + separator_.size());
  }
  const bool is_chosen = matches_any(topics_, topic) && !matches_any(excluded_topics_, topic);
  return (is_chosen || (copies_heartbeats_ && original == kHeartbeatsTopic)) && !is_internal(topic);
}

bool ReplicationPolicy::copies_group(std::string_view group) const {
  return matches_any(groups_, group) && !matches_any(excluded_groups_, group);
}

bool ReplicationPolicy::copies_config(std::string_view name) const { return !matches_any(excluded_configs_, name); }

std::optional<std::string> ReplicationPolicy::unmatched_topic_pattern(const std::vector<std::string>& names) const {
  return first_unmatched(topics_, topic_texts_, names);
}

std::optional<std::string> ReplicationPolicy::unmatched_group_pattern(const std::vector<std::string>& names) const {
  const auto pattern = first_unmatched(groups_, group_texts_, names);
  return pattern == ".*" ? std::nullopt : pattern;
}

std::string ReplicationPolicy::offset_syncs_topic(bool is_on_target) const {
  return fmt::format("mm2-offset-syncs{0}{1}{0}internal", internal_separator_, is_on_target ? source_ : target_);
}

std::string ReplicationPolicy::checkpoints_topic() const {
  return fmt::format("{1}{0}checkpoints{0}internal", internal_separator_, source_);
}

}  // namespace dohle::connect::mirror
