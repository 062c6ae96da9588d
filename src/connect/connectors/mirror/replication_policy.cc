#include "connectors/mirror/replication_policy.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <mirror/describing/cluster_admin.h>

namespace dohle::connect::mm2 {
namespace {

Result<bool> matches_any(const std::vector<JavaRegex>& patterns, std::string_view name) {
  for (const JavaRegex& pattern : patterns) {
    const Result<bool> matches = pattern.matches(name);
    if (!matches || *matches) return matches;
  }
  return false;
}

Result<bool> passes_filters(const std::vector<JavaRegex>& included, const std::vector<JavaRegex>& excluded,
                            std::string_view kind, std::string_view name) {
  const Result<bool> is_included = matches_any(included, name);
  if (is_included && !*is_included) return false;
  const Result<bool> is_excluded = matches_any(excluded, name);
  if (is_excluded && (*is_excluded || is_included)) return !*is_excluded;
  return fail(Errc::kMalformed, fmt::format("The {} {} is not copied, because a filter fails on its name: {}", kind,
                                            name, (is_included ? is_excluded : is_included).error().message));
}

std::optional<std::string> first_unmatched(const std::vector<JavaRegex>& patterns,
                                           const std::vector<std::string>& texts,
                                           const std::vector<std::string>& names) {
  for (std::size_t at = 0; at < patterns.size(); ++at) {
    const auto matches = [&](const std::string& name) { return patterns[at].matches(name).value_or(false); };
    if (std::ranges::none_of(names, matches)) return texts[at];
  }
  return std::nullopt;
}

// Before Kafka 4.0 the excluding settings had a second name.
std::expected<std::vector<JavaRegex>, ReplicationPolicy::InvalidPattern> read_patterns(
    const Config& config, std::string_view key, std::string_view older_key = {}) {
  if (config.all().contains(older_key)) key = older_key;
  std::vector<JavaRegex> patterns;
  for (const std::string& text : config.list(key)) {
    auto pattern = JavaRegex::compile(text);
    if (!pattern) {
      return std::unexpected(ReplicationPolicy::InvalidPattern{std::string(key), text,
                                                               fmt::format("{}: {}", key, pattern.error().message)});
    }
    patterns.push_back(std::move(*pattern));
  }
  return patterns;
}

}  // namespace

Result<ReplicationPolicy> ReplicationPolicy::from(const Config& config) {
  auto policy = parse(config);
  if (!policy) return fail(Errc::kInvalidConfig, policy.error().message);
  return std::move(*policy);
}

std::expected<ReplicationPolicy, ReplicationPolicy::InvalidPattern> ReplicationPolicy::parse(const Config& config) {
  ReplicationPolicy policy;
  policy.source_ = config.text("source.cluster.alias");
  policy.target_ = config.text("target.cluster.alias");
  policy.is_identity_ = config.text("replication.policy.class").ends_with("IdentityReplicationPolicy");
  policy.is_migration_ = config.flag("migration.enabled");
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

bool ReplicationPolicy::is_mirror_maker_topic(std::string_view topic) const {
  const std::string suffix = internal_separator_ + "internal";
  return (topic.starts_with("mm2") && topic.ends_with(suffix)) ||
         topic.ends_with(internal_separator_ + "checkpoints" + suffix);
}

// Applications keep state in topics such as __debezium_history, which MirrorMaker leaves out.
bool ReplicationPolicy::is_internal(std::string_view topic) const {
  return is_mirror_maker_topic(topic) ||
         (is_migration_ ? mirror::is_broker_topic(topic) : topic.starts_with("__") || topic.starts_with('.'));
}

std::pair<std::string_view, std::string_view> ReplicationPolicy::find_loop(std::string_view topic) const {
  std::string_view rest = topic;
  while (has_prefix(topic) && !separator_.empty() && rest.contains(separator_)) {
    const std::string_view cluster = rest.substr(0, rest.find(separator_));
    rest.remove_prefix(cluster.size() + separator_.size());
    if (cluster == target_ || (cluster == source_ && !is_identity_)) return {cluster, rest};
  }
  return {{}, rest};
}

bool ReplicationPolicy::copies_topic(std::string_view topic) const {
  const auto [alias, original] = find_loop(topic);
  if (!alias.empty() || is_internal(topic)) return false;
  return (copies_heartbeats_ && original == kHeartbeatsTopic) ||
         passes_filters(topics_, excluded_topics_, "topic", topic).value_or(false);
}

std::optional<ReplicationPolicy::Omission> ReplicationPolicy::omission(
    std::string_view topic, const std::function<bool(std::string_view)>& is_on_target) const {
  const auto belongs_to = [&](const std::string& alias) {
    return topic.starts_with(alias + internal_separator_) || topic.ends_with(alias + internal_separator_ + "internal");
  };
  const bool is_own = is_mirror_maker_topic(topic) && (belongs_to(source_) || belongs_to(target_));
  if (is_own || mirror::is_broker_topic(topic)) return std::nullopt;
  const Result<bool> is_selected = passes_filters(topics_, excluded_topics_, "topic", topic);
  if (!is_selected) return Omission{is_selected.error().message};
  if (!*is_selected) return std::nullopt;
  if (is_internal(topic)) {
    return Omission{fmt::format("The topic {} is not copied, because it has the name of an internal one", topic), true};
  }
  const auto [alias, original] = find_loop(topic);
  if (alias.empty() || topic.ends_with(kHeartbeatsTopic)) return std::nullopt;
  if (alias == target_ && is_on_target(original)) return std::nullopt;
  return Omission{fmt::format(
      "The topic {} is not copied, because its name marks it as a copy from {}; choose another alias or separator",
      topic, alias)};
}

Result<bool> ReplicationPolicy::selects_group(std::string_view group) const {
  return passes_filters(groups_, excluded_groups_, "group", group);
}

// Names of settings are short, and not chosen by users.
bool ReplicationPolicy::copies_config(std::string_view name) const {
  return std::ranges::none_of(excluded_configs_, [name](const JavaRegex& one) { return one.matches_name(name); });
}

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

}  // namespace dohle::connect::mm2
