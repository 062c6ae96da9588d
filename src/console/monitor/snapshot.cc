#include "monitor/snapshot.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "monitor/data_flow.h"

namespace dohle::console {

namespace {

void add_if_known(std::int64_t& sum, std::int64_t term) {
  sum = sum < 0 || term < 0 ? kUnknown : saturating_sum(sum, term);
}

}  // namespace

std::int64_t saturating_sum(std::int64_t a, std::int64_t b) {
  std::int64_t sum = 0;
  return __builtin_add_overflow(a, b, &sum) ? INT64_MAX : sum;
}

bool PartitionState::is_out_of_sync(std::int32_t replica) const {
  return std::ranges::count(isr, replica) == 0 && std::ranges::count(adding, replica) == 0;
}

bool PartitionState::is_under_replicated() const {
  return std::ranges::any_of(replicas, [this](std::int32_t replica) { return is_out_of_sync(replica); });
}

std::int64_t PartitionState::bytes_on(std::int32_t broker) const {
  const auto at = static_cast<std::size_t>(std::ranges::find(replicas, broker) - replicas.begin());
  return at < replica_bytes.size() ? replica_bytes[at] : kUnknown;
}

std::set<std::string> GroupState::topics() const {
  std::set<std::string> names;
  for (const auto& [partition, offset] : offsets) names.insert(partition.topic);
  for (const GroupMemberState& member : members) {
    for (const TopicPartition& partition : member.partitions) names.insert(partition.topic);
  }
  return names;
}

std::int64_t GroupState::lag() const {
  if (has_hidden_offsets) return kUnknown;
  std::int64_t sum = kUnknown;
  for (const auto& [partition, offset] : offsets) {
    if (offset.lag < 0 && offset.committed >= 0) return kUnknown;
    if (offset.lag >= 0) sum = saturating_sum(std::max<std::int64_t>(sum, 0), offset.lag);
  }
  return sum;
}

std::int64_t GroupState::lag_ms() const {
  std::int64_t oldest = kUnknown;
  for (const auto& [partition, offset] : offsets) oldest = std::max(oldest, offset.lag_ms);
  return oldest == 0 && lag() != 0 ? kUnknown : oldest;
}

const PartitionState* Snapshot::partition(std::string_view topic, std::int32_t index) const {
  const auto found = topics.find(topic);
  if (found == topics.end() || index < 0 || index >= std::ssize(found->second.partitions)) return nullptr;
  return &found->second.partitions[static_cast<std::size_t>(index)];
}

const PartitionState* Snapshot::partition(const TopicPartition& id) const { return partition(id.topic, id.partition); }

PartitionState* Snapshot::partition(std::string_view topic, std::int32_t index) {
  return const_cast<PartitionState*>(std::as_const(*this).partition(topic, index));
}

client::Answer<GroupState> find_group(const Snapshot& snapshot, const std::string& id) {
  if (const auto found = snapshot.groups.find(id); found != snapshot.groups.end()) return found->second;
  const auto is_outage = [](const Gap& gap) { return gap.part == "groups" && !gap.is_denied(); };
  if (const auto gap = std::ranges::find_if(snapshot.gaps, is_outage); gap != snapshot.gaps.end()) {
    return client::failure(protocol::ErrorCode::kCoordinatorNotAvailable,
                           fmt::format("Broker {} did not list its groups: {}", gap->broker, gap->message));
  }
  return client::failure(protocol::ErrorCode::kGroupIdNotFound, "There is no such group, or you may not describe it.");
}

bool includes(std::int32_t operations, AclOperation operation) {
  return (static_cast<std::uint32_t>(operations) >> static_cast<unsigned>(operation) & 1U) != 0;
}

bool Snapshot::allows(AclOperation operation) const { return includes(cluster_operations.value_or(0), operation); }

bool Gap::is_denied() const {
  using enum protocol::ErrorCode;
  return code == kClusterAuthorizationFailed || code == kTopicAuthorizationFailed || code == kGroupAuthorizationFailed;
}

std::vector<std::int32_t> Snapshot::live_brokers() const {
  std::vector<std::int32_t> ids;
  for (const auto& [id, broker] : brokers) {
    if (broker.is_alive) ids.push_back(id);
  }
  return ids;
}

void Snapshot::add_gap(std::string part, std::int32_t broker, std::string message) {
  add_gap(std::move(part), broker, client::KafkaError{protocol::ErrorCode::kNone, std::move(message)});
}

void Snapshot::add_gap(std::string part, std::int32_t broker, const client::KafkaError& error) {
  Gap added{std::move(part), broker, error.message, error.code};
  if (added.is_denied()) added = {added.part, -1, std::string(protocol::message(error.code)), error.code};
  const auto is_same = [&](const Gap& gap) { return gap.part == added.part && gap.broker == added.broker; };
  if (std::ranges::none_of(gaps, is_same)) gaps.push_back(std::move(added));
}

void Snapshot::add_denial(std::string part, protocol::ErrorCode code) {
  add_gap(std::move(part), -1, client::KafkaError{code});
}

void Snapshot::add_named_gap(std::string part, std::vector<std::string> names) {
  constexpr std::size_t kMaxListed = 5;
  if (names.empty()) return;
  std::string message = fmt::format("{}", fmt::join(std::span(names).first(std::min(names.size(), kMaxListed)), ", "));
  if (names.size() > kMaxListed) message += fmt::format(", +{}", names.size() - kMaxListed);
  gaps.push_back({.part = std::move(part), .message = std::move(message), .names = std::move(names)});
}

bool Snapshot::is_complete(std::string_view part) const { return std::ranges::count(gaps, part, &Gap::part) == 0; }

// As in Kafka, a partition never needs more replicas than it has.
bool TopicState::is_under_min_isr(const PartitionState& partition) const {
  return retention && !partition.is_offline() &&
         std::ssize(partition.isr) < std::min<std::int64_t>(retention->min_isr, std::ssize(partition.replicas));
}

const placement::TieringStatus& TopicState::tiering_of(std::int32_t partition) const {
  static const placement::TieringStatus kNoReport;
  const auto found = remote.find(partition);
  return found == remote.end() ? kNoReport : found->second;
}

TieringSummary summarize_tiering(const Snapshot& snapshot) {
  TieringSummary total;
  for (const auto& [name, topic] : snapshot.topics) {
    if (!topic.is_tiered()) continue;
    const TopicSummary summary = summarize(topic);
    ++total.topics;
    add_if_known(total.remote_bytes, summary.remote_bytes);
    add_if_known(total.upload_lag_bytes, summary.upload_lag_bytes);
  }
  return total;
}

TopicSummary summarize(const TopicState& topic) {
  TopicSummary summary;
  for (std::int32_t index = 0; topic.is_tiered() && index < std::ssize(topic.partitions); ++index) {
    const placement::TieringStatus& status = topic.tiering_of(index);
    add_if_known(summary.remote_bytes, status.remote_bytes);
    add_if_known(summary.upload_lag_bytes, status.upload_lag_bytes);
    summary.tiering_problems +=
        !status.upload_problem.empty() || !status.read_problem.empty() || !status.delete_problem.empty();
  }
  std::int64_t replicas = 0;
  for (const PartitionState& partition : topic.partitions) {
    const std::int64_t factor = std::ssize(partition.replicas) - std::ssize(partition.adding);
    summary.replication_factor = replicas == 0 ? factor : std::min(summary.replication_factor, factor);
    replicas += std::ssize(partition.replicas);
    add_if_known(summary.records,
                 partition.start_offset < 0 ? kUnknown : partition.end_offset - partition.start_offset);
    add_if_known(summary.end_offsets, partition.end_offset);
    add_if_known(summary.leader_bytes, partition.bytes_on(partition.leader));
    summary.offline += partition.is_offline();
    summary.under_replicated += partition.is_under_replicated();
    const bool is_unknown = !topic.retention && !partition.has_full_isr();
    add_if_known(summary.under_min_isr, is_unknown ? kUnknown : std::int64_t{topic.is_under_min_isr(partition)});
    summary.preferred_leaders += partition.has_preferred_leader();
    for (const std::int32_t broker : partition.replicas) {
      BrokerShare& share = summary.brokers[broker];
      ++share.replicas;
      share.leaders += broker == partition.leader;
      add_if_known(share.bytes, partition.bytes_on(broker));
    }
  }
  const std::int64_t brokers = std::ssize(summary.brokers);
  for (auto& [broker, share] : summary.brokers) {
    share.is_skewed = share.replicas > (replicas + brokers - 1) / brokers;
    share.is_leader_skewed = share.leaders > (std::ssize(topic.partitions) + brokers - 1) / brokers;
  }
  return summary;
}

Snapshot visible_snapshot(Snapshot snapshot, const security::Rights& rights) {
  const auto keep_visible = [&rights](auto& by_name, std::string_view type) {
    return std::erase_if(by_name, [&](const auto& entry) { return !rights.may_see(type, entry.first); });
  };
  const auto is_hidden = [&rights](const TopicPartition& one) {
    return !rights.may_see(security::kTopicType, one.topic);
  };
  // The gaps make the totals lower bounds, as for a user whose ACLs hide topics and groups.
  if (keep_visible(snapshot.topics, security::kTopicType) > 0)
    snapshot.add_denial("topics", protocol::ErrorCode::kTopicAuthorizationFailed);
  if (keep_visible(snapshot.groups, security::kGroupType) > 0)
    snapshot.add_denial("groups", protocol::ErrorCode::kGroupAuthorizationFailed);
  keep_visible(snapshot.connectors, security::kConnectorType);
  restrict_clients(snapshot, rights);
  std::erase_if(snapshot.hanging_transactions, is_hidden);
  for (auto& [id, group] : snapshot.groups) {
    group.has_hidden_offsets =
        std::erase_if(group.offsets, [&](const auto& entry) { return is_hidden(entry.first); }) > 0;
    for (GroupMemberState& member : group.members) std::erase_if(member.partitions, is_hidden);
  }
  for (Gap& gap : std::exchange(snapshot.gaps, {})) {
    if (gap.names.empty()) {
      snapshot.gaps.push_back(std::move(gap));
      continue;
    }
    const std::string_view type = gap.part.starts_with("group_")       ? security::kGroupType
                                  : gap.part.starts_with("connector_") ? security::kConnectorType
                                                                       : security::kTopicType;
    std::erase_if(gap.names, [&](const std::string& name) { return !rights.may_see(type, name); });
    snapshot.add_named_gap(gap.part, std::move(gap.names));
  }
  if (!snapshot.quorum) return snapshot;
  for (protocol::HealthReport& report : snapshot.quorum->health) {
    for (protocol::HealthProblem& problem : report.problems) problem.detail = problem.condition;
  }
  return snapshot;
}

}  // namespace dohle::console
