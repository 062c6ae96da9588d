// AlterPartitionReassignments and ListPartitionReassignments (KIP-455).
#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include <controller/partitions/partition_control.h>
#include <metadata/error_responses.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;

// In ascending order.
ReplicaIds difference(const ReplicaIds& a, const ReplicaIds& b) {
  std::set<std::int32_t> out(a.begin(), a.end());
  for (const std::int32_t id : b) out.erase(id);
  return {out.begin(), out.end()};
}

// Replicas a partition will have when what goes on now has ended.
std::size_t settled_replicas(const PartitionRegistration& partition) {
  if (!partition.is_reassigning()) return partition.replicas.size();
  std::set<std::int32_t> all(partition.replicas.begin(), partition.replicas.end());
  all.insert(partition.adding_replicas.begin(), partition.adding_replicas.end());
  for (const std::int32_t id : partition.removing_replicas) all.erase(id);
  return all.size();
}

// Those of `abandoned` whose removal leaves enough in-sync replicas and loses no committed record.
ReplicaIds droppable(const PartitionRegistration& partition, const ReplicaIds& abandoned, std::int32_t min_isr) {
  if (std::cmp_greater_equal(without(partition.isr, abandoned).size(), min_isr)) return abandoned;
  // Without a leader, any replica may be the one that unclean recovery needs.
  return partition.has_leader() ? without(without(abandoned, partition.isr), partition.elr) : ReplicaIds{};
}

}  // namespace

ApiError PartitionControl::check_manual_assignment(const ControlView& view, const ReplicaIds& replicas,
                                                   std::size_t replication_factor) {
  const auto invalid = [](std::string text) { return ApiError(ErrorCode::kInvalidReplicaAssignment, std::move(text)); };
  if (replicas.empty()) return invalid("The manual partition assignment includes an empty replica list.");
  ReplicaIds sorted = replicas;
  std::ranges::sort(sorted);
  for (std::size_t i = 0; i < sorted.size(); ++i) {
    const BrokerRegistration* broker = view.image.cluster().broker(sorted[i]);
    if (broker == nullptr) {
      return invalid(fmt::format(
          "The manual partition assignment includes broker {}, but no such broker is registered.", sorted[i]));
    }
    if (!broker->has_uncordoned_directory()) {
      return invalid(fmt::format(
          "The manual partition assignment includes broker {}, but all its log directories are cordoned.", sorted[i]));
    }
    if (i > 0 && sorted[i] == sorted[i - 1]) {
      return invalid(fmt::format("The manual partition assignment includes the broker {} more than once.", sorted[i]));
    }
  }
  if (replication_factor != 0 && sorted.size() != replication_factor) {
    return invalid(
        fmt::format("The manual partition assignment includes a partition with {} replica(s), but this is not "
                    "consistent with previous partitions, which have {} replica(s).",
                    sorted.size(), replication_factor));
  }
  return {};
}

ApiError PartitionControl::cancel_reassignment(const ControlView& view, const IndexedPartition& at,
                                               RecordList& out) const {
  const PartitionRegistration& partition = *at.partition;
  if (!partition.is_reassigning()) {
    return {ErrorCode::kNoReassignmentInProgress, "No partition reassignment is in progress."};
  }
  const bool unclean_allowed = configs_.unclean_leader_election(view.image, at.topic->name);
  ReplicaIds replicas = without(partition.replicas, partition.adding_replicas);
  PartitionTarget target{.isr = without(partition.isr, partition.adding_replicas), .replicas = replicas};
  target.removing = target.adding = ReplicaIds{};
  if (target.isr->empty()) {
    // Only new replicas are in sync: to go back means to start from one that is behind.
    if (replicas.empty()) {
      return {ErrorCode::kInvalidReplicaAssignment,
              "Invalid replica assignment: addingReplicas contains all replicas."};
    }
    if (!unclean_allowed) {
      return {ErrorCode::kInvalidReplicaAssignment,
              fmt::format("Unable to revert partition assignment for {}:{} because it would require an unclean leader "
                          "election.",
                          at.topic->name, at.id)};
    }
    target.isr = ReplicaIds{replicas.front()};
    target.recovery_state = LeaderRecoveryState::kRecovering;
  }
  if (unclean_allowed) target.election = Election::kUnclean;
  change(view, at, std::move(target), out);
  return {};
}

ApiError PartitionControl::reassign_one(
    const ControlView& view, std::string_view name,
    const protocol::AlterPartitionReassignmentsRequest::ReassignablePartition& target,
    bool allow_replication_factor_change, RecordList& out) const {
  const TopicImage* topic = view.image.topics().find(name);
  if (topic == nullptr) {
    return {ErrorCode::kUnknownTopicOrPartition, fmt::format("Unable to find a topic named {}.", name)};
  }
  const PartitionRegistration* partition = topic->find(target.partition_index);
  if (partition == nullptr) {
    return {ErrorCode::kUnknownTopicOrPartition,
            fmt::format("Unable to find partition {}:{}.", name, target.partition_index)};
  }
  if (!target.replicas) return cancel_reassignment(view, {topic, target.partition_index, partition}, out);
  if (ApiError error = check_manual_assignment(view, *target.replicas, 0); error.failed()) return error;
  if (!allow_replication_factor_change && settled_replicas(*partition) != target.replicas->size()) {
    return {ErrorCode::kInvalidReplicationFactor, fmt::format("The replication factor is changed from {} to {}",
                                                              settled_replicas(*partition), target.replicas->size())};
  }
  // Apache Kafka never completes a reassignment that both adds and removes a replica. So a replica that only the
  // previous target wanted is dropped now, or, if the partition depends on it, is removed like an original replica.
  const std::int32_t min_isr = configs_.effective_min_isr(view.image, *topic);
  const ReplicaIds dropped = droppable(*partition, difference(partition->adding_replicas, *target.replicas), min_isr);
  const ReplicaIds removing = difference(without(partition->replicas, dropped), *target.replicas);
  const ReplicaIds adding = difference(*target.replicas, without(partition->replicas, partition->adding_replicas));
  ReplicaIds merged = *target.replicas;
  merged.insert(merged.end(), removing.begin(), removing.end());
  change(view, {topic, target.partition_index, partition},
         {.isr = without(partition->isr, dropped), .replicas = merged, .removing = removing, .adding = adding}, out);
  return {};
}

Decided<protocol::AlterPartitionReassignmentsResponse> PartitionControl::alter_reassignments(
    const ControlView& view, const protocol::AlterPartitionReassignmentsRequest& request) const {
  Decision<protocol::AlterPartitionReassignmentsResponse> decision;
  decision.response.error_message.reset();
  decision.response.allow_replication_factor_change = request.allow_replication_factor_change;
  for (const auto& asked : request.topics) {
    auto& topic = decision.response.responses.emplace_back();
    topic.name = asked.name.str();
    for (const auto& target : asked.partitions) {
      const ApiError error =
          reassign_one(view, asked.name.get(), target, request.allow_replication_factor_change, decision.records);
      auto& result = topic.partitions.emplace_back();
      result.partition_index = target.partition_index;
      set_error(result, error);
    }
  }
  return decision;
}

protocol::ListPartitionReassignmentsResponse PartitionControl::list_reassignments(
    const MetadataImage& image, const protocol::ListPartitionReassignmentsRequest& request) const {
  protocol::ListPartitionReassignmentsResponse response;
  response.error_message.reset();
  const auto add = [](auto& to, std::int32_t id, const PartitionRegistration* partition) {
    if (partition == nullptr || !partition->is_reassigning()) return;
    auto& ongoing = to.partitions.emplace_back();
    ongoing.partition_index = id;
    ongoing.replicas = partition->replicas;
    ongoing.adding_replicas = without(partition->adding_replicas, partition->removing_replicas);
    ongoing.removing_replicas = partition->removing_replicas;
  };
  protocol::ListPartitionReassignmentsResponse::OngoingTopicReassignment ongoing;
  const auto finish = [&response, &ongoing](std::string_view name) {
    ongoing.name = name;
    if (!ongoing.partitions.empty()) response.topics.push_back(std::move(ongoing));
    ongoing = {};
  };
  if (!request.topics) {
    for (auto [name, topic] : image.topics().by_name()) {
      for (auto [id, partition] : topic->partitions) add(ongoing, id, partition.get());
      finish(name);
    }
    return response;
  }
  for (const auto& asked : *request.topics) {
    const TopicImage* topic = image.topics().find(asked.name.get());
    if (topic == nullptr) continue;
    for (const std::int32_t id : asked.partition_indexes) add(ongoing, id, topic->find(id));
    finish(topic->name);
  }
  return response;
}

}  // namespace dohle::metadata
