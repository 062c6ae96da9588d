#include "connectors/mirror/group_offsets.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include <base/collections.h>
#include <base/topic_name.h>
#include <client/share_admin.h>
#include <fmt/format.h>
#include <mirror/describing/cluster_admin.h>
#include <mirror/preserving/acl_probes.h>
#include <protocol/messages/describe_groups_request.h>
#include <runtime/start_all.h>

#include "connectors/mirror/copy_evidence.h"
#include "connectors/mirror/mirror_clients.h"

namespace dohle::connect::mm2 {
namespace {

// Kafka's choice, by String.hashCode(). For a name that is not ASCII it differs, which costs only the isolation.
std::size_t offsets_partition_of(std::string_view group, std::size_t partitions) {
  std::uint32_t hash = 0;
  for (const char byte : group) hash = hash * 31 + static_cast<unsigned char>(byte);
  const std::uint32_t magnitude = hash >> 31U == 0 ? hash : 0 - hash;
  return (magnitude & 0x7fff'ffffU) % partitions;
}

runtime::Task<runtime::Unit> visit_in_turn(
    std::vector<std::string> groups, const std::function<runtime::Task<client::Answer<>>(const std::string&)>& visit,
    GroupErrors& errors) {
  client::Answer<> outcome;
  for (const std::string& group : groups) {
    if (outcome || !outcome.error().is_retriable()) outcome = co_await visit(group);
    if (!outcome) errors.emplace(group, outcome.error());
  }
  co_return runtime::Unit{};
}

runtime::Task<client::Answer<>> read_group_into(client::Admin& admin, std::string name, GroupKind kind,
                                                bool require_stable, GroupOffsets& result) {
  const auto listed = co_await mirror::list_group_offsets(admin, name, kind == GroupKind::kShare, require_stable);
  auto offsets = mirror::offsets_in(listed);
  // A partition's error is not retriable, since it says nothing about the coordinator's other groups.
  if (listed && !offsets && kind == GroupKind::kConsumer)
    co_return client::failure(protocol::ErrorCode::kUnknownServerError, offsets.error().message);
  if (!offsets && offsets.error().code != protocol::ErrorCode::kGroupIdNotFound) {
    co_return std::unexpected(offsets.error());
  }
  result.offsets[name] = std::move(offsets).value_or(client::Offsets{});
  co_return client::Answer<>{};
}

runtime::Task<client::Answer<>> copy_share_group(client::Admin& source, client::Admin& target, std::string group,
                                                 const TopicSync::Topics& topics) {
  DOHLE_CO_ASSIGN(const auto originals, co_await client::list_share_group_offsets(source, group));
  DOHLE_CO_ASSIGN(const auto copies, co_await mirror::list_group_offsets(target, group, true));
  const auto copied_offset = [&copies](const TopicPartition& partition) {
    const auto copy = copies.find(partition);
    return copy == copies.end() || !copy->second ? -1 : copy->second->offset;
  };
  std::map<TopicPartition, std::int64_t> outdated;
  for (const auto& [partition, original] : originals) {
    if (!topics.contains(partition.topic)) continue;
    DOHLE_CO_TRY(original);
    if (original->start_offset < 0 || original->start_offset == copied_offset(partition)) continue;
    outdated[partition] = client::kLatestTimestamp;
  }
  if (outdated.empty()) co_return client::Answer<>{};
  client::Offsets starts;
  for (const auto answers = co_await target.list_offsets(std::move(outdated)); const auto& [partition, end] : answers) {
    DOHLE_CO_TRY(end);
    const std::int64_t start = std::min(originals.at(partition)->start_offset, end->offset);
    if (start != copied_offset(partition)) starts[partition].offset = start;
  }
  if (starts.empty()) co_return client::Answer<>{};
  co_return co_await mirror::alter_group_offsets(target, group, true, std::move(starts));
}

enum class Coordinators : std::uint8_t { kAvailable, kMissing, kUnknown, kDenied };

// Names with consecutive hash codes, and so in each partition of a __consumer_offsets with up to 155.
void add_names_across_partitions(const std::string& stem, std::set<std::string>& names) {
  constexpr char kHashBase = 31;
  for (char high = 'a'; high <= 'e'; ++high) {
    for (char low = 0; low < kHashBase; ++low) names.insert(stem + high + static_cast<char>('A' + low));
  }
}

// Each name has to have a broker that responds as its coordinator. FindCoordinator could create __consumer_offsets.
runtime::Task<Coordinators> ask_coordinators(client::Admin& admin, std::set<std::string> names) {
  using protocol::ErrorCode;
  protocol::DescribeGroupsRequest request;
  for (const std::string& name : names) request.groups.emplace_back(name);
  const auto brokers = co_await admin.brokers();
  if (!brokers) co_return Coordinators::kUnknown;
  for (const std::int32_t broker : *brokers) {
    const auto reply = co_await admin.call_node(broker, request);
    if (!reply) co_return Coordinators::kUnknown;
    for (const auto& group : reply->body.groups) {
      const ErrorCode code = protocol::error_code_from(group.error_code);
      if (code == ErrorCode::kGroupAuthorizationFailed) co_return Coordinators::kDenied;
      if (code == ErrorCode::kNone || code == ErrorCode::kGroupIdNotFound) names.erase(group.group_id.str());
    }
  }
  if (names.empty()) co_return Coordinators::kAvailable;
  // A cluster that has never had a group has no coordinator at all.
  co_return names.size() < request.groups.size() ? Coordinators::kMissing : Coordinators::kUnknown;
}

// For the selected groups, if the metadata has no __consumer_offsets.
runtime::Task<Coordinators> probe_coordinators(client::Admin& admin, const ReplicationPolicy& policy) {
  std::set<std::string> names;
  std::set<std::string> stems;
  for (const std::string& pattern : policy.group_patterns()) {
    const mirror::PatternNames matches = mirror::names_of_pattern(pattern);
    names.insert(matches.names.begin(), matches.names.end());
    for (const std::string& prefix : matches.prefixes) stems.insert(mirror::probe_name(prefix));
  }
  if (names.empty() && stems.empty()) co_return Coordinators::kAvailable;
  std::vector<std::string> topics{std::string(kConsumerOffsetsTopic)};
  const auto hidden = co_await mirror::find_hidden_topics(admin, std::move(topics));
  if (hidden && hidden->empty()) co_return Coordinators::kAvailable;
  // One name at first, since a broker logs each denial.
  if (!stems.empty()) names = {*stems.begin()};
  Coordinators found = co_await ask_coordinators(admin, names);
  if (found != Coordinators::kDenied && !stems.empty()) {
    add_names_across_partitions(*stems.begin(), names);
    found = co_await ask_coordinators(admin, std::move(names));
  }
  if (found == Coordinators::kAvailable || found == Coordinators::kMissing) co_return found;
  // Only brokers from Kafka 4.0 on list those that are fenced.
  const auto cluster = co_await admin.describe_cluster(true);
  const auto is_fenced = [](const auto& broker) { return broker.is_fenced; };
  if (cluster && std::ranges::none_of(cluster->body.brokers, is_fenced)) co_return Coordinators::kAvailable;
  co_return found;
}

}  // namespace

runtime::Task<GroupListing> list_selected_groups(client::Admin& admin, const ReplicationPolicy& policy,
                                                 std::string cluster) {
  GroupListing listing;
  // No broker lists the groups of a partition that has no leader.
  const client::TopicInfo* topic = admin.cluster().metadata().topic(kConsumerOffsetsTopic);
  Coordinators coordinators = Coordinators::kAvailable;
  if (topic == nullptr) {
    coordinators = co_await probe_coordinators(admin, policy);
  } else if (std::ranges::count(topic->partitions, client::kNoNode, &client::PartitionInfo::leader) > 0) {
    coordinators = Coordinators::kMissing;
  }
  if (coordinators == Coordinators::kMissing) {
    listing.problems.push_back(fmt::format("A group coordinator of {} is not available", cluster));
  } else if (coordinators != Coordinators::kAvailable) {
    listing.problems.push_back(
        fmt::format("A group coordinator of {} may be down; the mirror needs Describe on {} to tell", cluster,
                    kConsumerOffsetsTopic));
  }
  const mirror::GroupList listed = co_await mirror::list_groups(admin);
  for (const auto& [broker, error] : listed.errors)
    listing.problems.push_back(
        fmt::format("Failed to list the groups of broker {} of {}: {}", broker, cluster, error.message));
  for (const auto& [name, group] : listed.groups) {
    const Result<bool> is_selected = policy.selects_group(name);
    if (!is_selected) listing.problems.push_back(is_selected.error().message);
    if (is_selected.value_or(false))
      listing.groups[name] = group.is_share_group ? GroupKind::kShare : GroupKind::kConsumer;
  }
  co_return listing;
}

runtime::Task<GroupErrors> for_each_group(client::Admin& admin, std::vector<std::string> groups,
                                          std::function<runtime::Task<client::Answer<>>(const std::string&)> visit) {
  constexpr std::size_t kDefaultPartitions = 50;
  const auto visible = static_cast<std::size_t>(mirror::partition_count(admin, kConsumerOffsetsTopic));
  const std::size_t partitions = visible > 0 ? visible : kDefaultPartitions;
  std::map<std::size_t, std::vector<std::string>> by_partition;
  for (const std::string& group : groups) by_partition[offsets_partition_of(group, partitions)].push_back(group);
  GroupErrors errors;
  auto visits = to_vector(by_partition, [&](const auto& entry) { return visit_in_turn(entry.second, visit, errors); });
  static_cast<void>(co_await runtime::start_all(std::move(visits)));
  co_return errors;
}

runtime::Task<GroupOffsets> read_group_offsets(client::Admin& admin, Groups groups, bool require_stable) {
  GroupOffsets result;
  const auto read = [&](const std::string& name) {
    return read_group_into(admin, name, groups.at(name), require_stable, result);
  };
  result.errors = co_await for_each_group(admin, map_keys(groups), read);
  co_return result;
}

runtime::Task<Result<>> copy_share_offsets(client::Admin& source, client::Admin& target,
                                           const ReplicationPolicy& policy, const TopicSync::Topics& topics) {
  Result<> outcome;
  const mirror::GroupList listed = co_await mirror::list_groups(source);
  if (!listed.errors.empty()) outcome = failed_to("copy the offsets of share groups", listed.errors.begin()->second);
  for (const auto& [name, group] : listed.groups) {
    if (!group.is_share_group || !policy.copies_group(name)) continue;
    const auto copied = co_await copy_share_group(source, target, name, topics);
    if (outcome) outcome = result_of(copied, "copy the offsets of the share group " + name);
  }
  co_return outcome;
}

std::string describe_group_errors(std::string_view action, std::string_view cluster, const GroupErrors& errors) {
  if (errors.empty()) return "";
  return fmt::format("Failed to {} of the group{} {} on {}: {}", action, errors.size() > 1 ? "s" : "",
                     abbreviated_list(map_keys(errors)), cluster, errors.begin()->second.message);
}

}  // namespace dohle::connect::mm2
