// AlterPartition and AssignReplicasToDirs: what a broker reports about its own partitions.
#include <algorithm>
#include <set>
#include <utility>

#include <base/collections.h>
#include <controller/partitions/partition_control.h>
#include <image/partition_records.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;
using PartitionData = protocol::AlterPartitionRequest::PartitionData;

ReplicaIds new_isr(const PartitionData& data, std::int16_t version) {
  if (version < 3) return data.new_isr;
  return to_vector(data.new_isr_with_epochs, [](const auto& broker) { return broker.broker_id; });
}

bool is_valid_isr(const PartitionRegistration& partition, const ReplicaIds& isr) {
  if (isr.empty() || std::ranges::find(isr, partition.leader) == isr.end()) return false;
  const std::set<std::int32_t> distinct(isr.begin(), isr.end());
  return distinct.size() == isr.size() &&
         std::ranges::all_of(isr, [&](std::int32_t id) { return id >= 0 && partition.is_replica(id); });
}

// A broker epoch of -1 is not checked.
bool all_eligible(const ControlView& view, const PartitionData& data, const ReplicaIds& isr) {
  return std::ranges::all_of(isr, [&view](std::int32_t id) { return view.is_active(id); }) &&
         std::ranges::none_of(data.new_isr_with_epochs, [&view](const auto& broker) {
           return broker.broker_epoch != -1 && view.check_broker_epoch(broker.broker_id, broker.broker_epoch).failed();
         });
}

// A leader may not know that a follower's directory has failed since its last fetch. A replica that is assigned to LOST
// has withdrawn from leadership only, and may still catch up.
bool adds_offline_replica(const ClusterImage& cluster, const PartitionRegistration& partition, const ReplicaIds& isr) {
  return std::ranges::any_of(isr, [&](std::int32_t id) {
    const BrokerRegistration* broker = cluster.broker(id);
    const Uuid directory = partition.directory(id);
    return !partition.is_in_sync(id) && directory != kDirectoryLost && broker != nullptr &&
           !broker->has_online_directory(directory);
  });
}

ErrorCode check(const ControlView& view, std::int32_t broker, const PartitionRegistration* partition,
                const PartitionData& data, const ReplicaIds& isr) {
  if (partition == nullptr) return ErrorCode::kUnknownTopicOrPartition;
  // A broker that knows more than this controller has heard of a newer one.
  if (data.leader_epoch > partition->leader_epoch || data.partition_epoch > partition->partition_epoch) {
    return ErrorCode::kNotController;
  }
  if (data.leader_epoch < partition->leader_epoch) return ErrorCode::kFencedLeaderEpoch;
  if (broker != partition->leader) return ErrorCode::kInvalidRequest;
  if (data.partition_epoch < partition->partition_epoch) return ErrorCode::kInvalidUpdateVersion;
  if (!is_valid_isr(*partition, isr)) return ErrorCode::kInvalidRequest;
  if (data.leader_recovery_state != 0 && data.leader_recovery_state != 1) return ErrorCode::kInvalidRequest;
  const bool recovering = data.leader_recovery_state == static_cast<std::int8_t>(LeaderRecoveryState::kRecovering);
  if (recovering && isr.size() > 1) return ErrorCode::kInvalidRequest;
  if (recovering && partition->leader_recovery_state == LeaderRecoveryState::kRecovered)
    return ErrorCode::kInvalidRequest;
  if (adds_offline_replica(view.image.cluster(), *partition, isr)) return ErrorCode::kIneligibleReplica;
  return all_eligible(view, data, isr) ? ErrorCode::kNone : ErrorCode::kIneligibleReplica;
}

}  // namespace

Decided<protocol::AlterPartitionResponse> PartitionControl::alter_partition(
    const ControlView& view, const protocol::AlterPartitionRequest& request, std::int16_t request_version) const {
  if (ApiError error = view.check_broker_epoch(request.broker_id, request.broker_epoch); error.failed()) {
    return std::unexpected(std::move(error));
  }
  Decision<protocol::AlterPartitionResponse> decision{.records = {}, .response = {}, .atomic = false};
  for (const auto& asked : request.topics) {
    auto& answer = decision.response.topics.emplace_back();
    answer.topic_id = asked.topic_id;
    const TopicImage* topic = view.image.topics().find(TopicId{asked.topic_id});
    for (const PartitionData& data : asked.partitions) {
      auto& result = answer.partitions.emplace_back();
      result.partition_index = data.partition_index;
      if (topic == nullptr) {
        result.error_code = number(ErrorCode::kUnknownTopicId);
        continue;
      }
      const PartitionRegistration* partition = topic->find(data.partition_index);
      const ReplicaIds isr = new_isr(data, request_version);
      const ErrorCode error = check(view, request.broker_id, partition, data, isr);
      if (error != ErrorCode::kNone) {
        result.error_code = number(error);
        continue;
      }
      PartitionTarget target{.isr = isr, .recovery_state = LeaderRecoveryState{data.leader_recovery_state}};
      if (configs_.unclean_leader_election(view.image, topic->name)) target.election = Election::kUnclean;
      PartitionRegistration after = *partition;
      if (auto record = change(view, {topic, data.partition_index, partition}, std::move(target), decision.records)) {
        if (auto merged = merge_partition(after, *record)) after = std::move(*merged);
        // The change ended a reassignment and the leader with it: it must read the metadata before it asks again.
        if (record->leader != kNoLeaderChange && record->leader != request.broker_id) {
          result.error_code = number(ErrorCode::kNewLeaderElected);
          continue;
        }
      }
      result.leader_id = after.leader;
      result.leader_epoch = after.leader_epoch;
      result.isr = after.isr;
      result.leader_recovery_state = static_cast<std::int8_t>(after.leader_recovery_state);
      result.partition_epoch = after.partition_epoch;
    }
  }
  return decision;
}

Decided<protocol::AssignReplicasToDirsResponse> PartitionControl::assign_replicas_to_dirs(
    const ControlView& view, const protocol::AssignReplicasToDirsRequest& request) const {
  if (!view.version().has_directory_assignment()) {
    return reject(ErrorCode::kUnsupportedVersion, "Directory assignment is not supported yet.");
  }
  if (ApiError error = view.check_broker_epoch(request.broker_id, request.broker_epoch); error.failed()) {
    return std::unexpected(std::move(error));
  }
  const std::int32_t broker = request.broker_id;
  const BrokerRegistration& registration = *view.image.cluster().broker(broker);
  Decision<protocol::AssignReplicasToDirsResponse> decision{.records = {}, .response = {}, .atomic = false};
  std::set<TopicIdPartition> offline;
  for (const auto& asked_directory : request.directories) {
    auto& directory = decision.response.directories.emplace_back();
    directory.id = asked_directory.id;
    const bool is_offline = !registration.has_online_directory(asked_directory.id);
    for (const auto& asked_topic : asked_directory.topics) {
      auto& answer = directory.topics.emplace_back();
      answer.topic_id = asked_topic.topic_id;
      const TopicImage* topic = view.image.topics().find(TopicId{asked_topic.topic_id});
      for (const auto& asked : asked_topic.partitions) {
        auto& result = answer.partitions.emplace_back();
        result.partition_index = asked.partition_index;
        const PartitionRegistration* partition = topic == nullptr ? nullptr : topic->find(asked.partition_index);
        if (topic == nullptr) {
          result.error_code = number(ErrorCode::kUnknownTopicId);
        } else if (partition == nullptr) {
          result.error_code = number(ErrorCode::kUnknownTopicOrPartition);
        } else if (!partition->is_replica(broker)) {
          result.error_code = number(ErrorCode::kNotLeaderOrFollower);
        } else {
          change(view, {topic, asked.partition_index, partition}, {.directories = {{broker, asked_directory.id}}},
                 decision.records);
          if (is_offline) offline.insert({topic->id, asked.partition_index});
        }
      }
    }
  }
  for (const TopicIdPartition& at : offline) {
    const TopicImage* topic = view.image.topics().find(at.topic);
    update(view, {topic, at.partition, topic->find(at.partition)}, {.leaving = {broker}}, decision.records);
  }
  return decision;
}

}  // namespace dohle::metadata
