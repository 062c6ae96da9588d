#include <mirror/preserving/acl_probes.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include <base/collections.h>
#include <fmt/format.h>
#include <mirror/describing/cluster_admin.h>
#include <protocol/messages/describe_groups_request.h>
#include <security/acl.h>

namespace dohle::mirror {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using Sentences = std::vector<std::string>;

void add_alternative(std::string_view pattern, PatternNames& out) {
  if (pattern.starts_with('^')) pattern.remove_prefix(1);
  if (pattern.ends_with('$')) pattern.remove_suffix(1);
  std::string prefix;
  for (; !pattern.empty(); pattern.remove_prefix(1)) {
    if (pattern.starts_with("\\.") || pattern.starts_with("\\-")) pattern.remove_prefix(1);
    const char next = pattern.front();
    if (std::string_view("*+?{").contains(next) && !prefix.empty()) prefix.pop_back();
    if (std::string_view("*+?{([\\").contains(next)) return out.prefixes.push_back(std::move(prefix));
    prefix += next;
  }
  if (!prefix.empty()) out.names.push_back(std::move(prefix));
}

// All topics that have a replica, whatever their ACLs. Needs Describe on the cluster. Nothing unless every log
// directory is listed.
Task<std::optional<std::set<std::string>>> list_stored_topics(client::Admin& admin) {
  // Before Kafka 4.0, only the replicas of visible topics show that a broker is down.
  const auto cluster = co_await admin.describe_cluster(true);
  const auto is_fenced = [](const auto& broker) { return broker.is_fenced; };
  if (cluster && std::ranges::any_of(cluster->body.brokers, is_fenced)) co_return std::nullopt;
  const client::ClusterMetadata& metadata = admin.cluster().metadata();
  const auto is_live = [&metadata](std::int32_t id) { return metadata.nodes.contains(id); };
  for (const auto& [name, topic] : metadata.topics) {
    for (const client::PartitionInfo& partition : topic.partitions) {
      if (!std::ranges::all_of(partition.replicas, is_live)) co_return std::nullopt;
    }
  }
  protocol::DescribeLogDirsRequest request;
  request.topics.reset();
  std::set<std::string> names;
  const auto replies = co_await admin.describe_log_dirs(map_keys(metadata.nodes), request);
  for (const auto& [broker, reply] : replies) {
    // Before version 3, a denial is an empty list.
    if (!reply || reply->body.error_code != 0 || reply->body.results.empty()) co_return std::nullopt;
    for (const auto& directory : reply->body.results) {
      if (directory.error_code != 0) co_return std::nullopt;
      for (const auto& topic : directory.topics) names.insert(topic.name.str());
    }
  }
  co_return names;
}

// The topics that have ACLs. Nothing without Describe on the cluster, or if the broker does not list ACLs.
Task<std::optional<PatternNames>> list_topics_with_acls(client::Admin& admin) {
  const auto acls = co_await list_acls(admin);
  if (!acls && acls.error().code != ErrorCode::kSecurityDisabled) co_return std::nullopt;
  PatternNames found;
  for (const security::Acl& acl : acls.value_or(std::set<security::Acl>{})) {
    if (acl.resource != security::AclResource::kTopic || acl.name == security::kWildcard) continue;
    (acl.pattern == security::AclPattern::kPrefixed ? found.prefixes : found.names).push_back(acl.name);
  }
  co_return found;
}

std::string may_hide(std::string_view kind, std::string_view pattern) {
  return fmt::format(
      "ACLs of the source may hide {0} that {1} matches; grant Describe on the cluster, or list the {0} by name", kind,
      pattern);
}

// Without a list of all topics, a prefix stands for the topics that have it.
Task<client::Answer<>> probe_prefixes(client::Admin& source, const NameFilters& filters, std::string pattern,
                                      std::vector<std::string> acl_prefixes, Sentences& found) {
  std::vector<std::string> probes;
  for (const std::string& prefix : names_of_pattern(pattern).prefixes) {
    probes.push_back(probe_name(prefix));
    // Only if the filters select any name with this prefix do they show which longer prefixes they exclude.
    const bool selects_any = filters.copies_topic(probes.back());
    for (const std::string& longer : acl_prefixes) {
      if (longer.starts_with(prefix) && (!selects_any || filters.copies_topic(probe_name(longer))))
        probes.push_back(probe_name(longer));
    }
  }
  DOHLE_CO_ASSIGN(const auto hidden, co_await find_hidden_topics(source, std::move(probes)));
  if (hidden.empty()) co_return client::Answer<>{};
  found.push_back(
      fmt::format("The {} may not describe all topics that {} matches on the source; grant Describe, or list the "
                  "topics by name",
                  filters.copier, pattern));
  co_return client::Answer<>{};
}

// For a client without Describe on the cluster, to which ListGroups shows only the groups that it may describe.
Task<client::Answer<>> probe_groups(client::Admin& source, const NameFilters& filters, Sentences& found) {
  protocol::DescribeGroupsRequest request;
  for (const std::string& pattern : filters.group_patterns) {
    const PatternNames matches = names_of_pattern(pattern);
    if (!matches.prefixes.empty()) found.push_back(may_hide("groups", pattern));
    for (const std::string& name : matches.names) {
      if (filters.copies_group(name)) request.groups.emplace_back(name);
    }
  }
  if (request.groups.empty()) co_return client::Answer<>{};
  // Any broker checks the ACL.
  DOHLE_CO_ASSIGN(const auto reply, co_await source.call(std::move(request)));
  for (const auto& group : reply->groups) {
    if (group.error_code == number(ErrorCode::kGroupAuthorizationFailed))
      found.push_back(
          fmt::format("The {} may not describe the group {} on the source", filters.copier, group.group_id.get()));
  }
  co_return client::Answer<>{};
}

}  // namespace

std::string probe_name(std::string_view prefix) { return std::string(prefix) + "0-acl-probe"; }

PatternNames names_of_pattern(std::string_view pattern) {
  PatternNames names;
  std::size_t begin = 0;
  int depth = 0;
  for (std::size_t at = 0; at <= pattern.size(); ++at) {
    const char next = at < pattern.size() ? pattern[at] : '|';
    if (next == '(' || next == ')') depth += next == '(' ? 1 : -1;
    if (next != '|' || (depth > 0 && at < pattern.size())) continue;
    add_alternative(pattern.substr(begin, at - begin), names);
    begin = at + 1;
  }
  return names;
}

runtime::Task<client::Answer<std::set<std::string>>> find_hidden_topics(client::Admin& admin,
                                                                        std::vector<std::string> names) {
  std::set<std::string> hidden;
  if (names.empty()) co_return hidden;
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.describe_topics(std::move(names)));
  for (const auto& topic : reply->topics) {
    if (topic.name && topic.error_code == number(protocol::ErrorCode::kTopicAuthorizationFailed))
      hidden.insert(topic.name->str());
  }
  co_return hidden;
}

Task<client::Answer<Sentences>> find_hidden_names(client::Admin& source, const NameFilters& filters,
                                                  std::set<std::string> candidates) {
  Sentences found;
  if (auto stored = co_await list_stored_topics(source)) {
    candidates = std::move(*stored);
  } else {
    const std::optional<PatternNames> with_acls = co_await list_topics_with_acls(source);
    for (const std::string& pattern : filters.topic_patterns) {
      const PatternNames matches = names_of_pattern(pattern);
      candidates.insert(matches.names.begin(), matches.names.end());
      if (with_acls) {
        DOHLE_CO_TRY(co_await probe_prefixes(source, filters, pattern, with_acls->prefixes, found));
      } else if (!matches.prefixes.empty()) {
        found.push_back(may_hide("topics", pattern));
      }
    }
    if (with_acls) {
      candidates.insert(with_acls->names.begin(), with_acls->names.end());
    } else {
      DOHLE_CO_TRY(co_await probe_groups(source, filters, found));
    }
  }
  std::erase_if(candidates, [&](const std::string& name) {
    return partition_count(source, name) > 0 || !filters.copies_topic(name);
  });
  DOHLE_CO_ASSIGN(const auto hidden, co_await find_hidden_topics(source, to_vector(candidates)));
  for (const std::string& name : hidden)
    found.push_back(fmt::format("The {} may not describe the topic {} on the source", filters.copier, name));
  co_return found;
}

}  // namespace dohle::mirror
