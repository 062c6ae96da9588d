#include <controller/partitions/recovery_tracker.h>

#include <algorithm>
#include <functional>
#include <utility>

#include <controller/partitions/partition_change.h>

namespace dohle::metadata {
namespace {

bool is_replica_online(const MetadataImage& image, const PartitionRegistration& partition, std::int32_t broker) {
  const BrokerRegistration* registration = image.cluster().broker(broker);
  return registration != nullptr && registration->is_active() &&
         registration->has_online_directory(partition.directory(broker));
}

// A single replica that the partition still names is elected as soon as its broker is unfenced.
bool needs_recovery(const PartitionRegistration& partition) {
  if (partition.has_leader()) return false;
  if (partition.replicas.size() != 1) return true;
  return !is_in_isr_or_elr(partition, partition.replicas.front()) && partition.last_known_elr != partition.replicas;
}

// Epochs that the metadata has not reached show that it has gone back in time. In a single log, one may be corrupt.
void ignore_unconfirmed_epoch(RecoveryState& state, std::int32_t leader_epoch) {
  const auto is_ahead = [leader_epoch](const ReplicaState& replica) {
    return replica.log && replica.log->last_epoch > leader_epoch;
  };
  if (std::ranges::count_if(state.replicas, is_ahead) != 1) return;
  ReplicaLog& log = *std::ranges::find_if(state.replicas, is_ahead)->log;
  log.last_epoch.reset();
  log.epoch_starts.clear();
}

}  // namespace

RecoveryTracker::RecoveryTracker(const ConfigurationControl& configs, const MetadataImage& image,
                                 const PartitionIndex& index, CompleteReplicas complete)
    : configs_(configs), complete_(std::move(complete)) {
  for (const auto& [topic, id, partition] : index.find(image, kNoLeader)) {
    if (needs_recovery(*partition)) leaderless_.try_emplace({topic->id, id});
  }
}

void RecoveryTracker::on_change(const MetadataImage& before, const MetadataImage& after,
                                const MetadataChanges& changes) {
  complete_.on_change(before, after, changes);
  for (const auto& [topic, partitions] : changes.topics) {
    for (const std::int32_t index : partitions) {
      const TopicIdPartition id{topic, index};
      const PartitionRegistration* partition = after.topics().find(id);
      if (partition != nullptr && needs_recovery(*partition)) {
        leaderless_.try_emplace(id);
      } else {
        leaderless_.erase(id);
      }
    }
  }
}

std::optional<ReplicaLog> RecoveryTracker::reported_log(const MetadataImage& image,
                                                        const PartitionRegistration& partition, const Leaderless& entry,
                                                        std::int32_t broker) {
  const auto found = entry.reports.find(broker);
  if (found == entry.reports.end() || !is_replica_online(image, partition, broker)) return std::nullopt;
  const Report& report = found->second;
  const bool current =
      report.broker_epoch == image.cluster().broker(broker)->epoch && report.leader_epoch == partition.leader_epoch;
  return current ? std::optional(report.log) : std::nullopt;
}

std::map<std::int32_t, std::vector<ReplicaLogQuery>> RecoveryTracker::queries(const MetadataImage& image) const {
  std::map<std::int32_t, std::vector<ReplicaLogQuery>> out;
  for (const auto& [id, entry] : leaderless_) {
    const PartitionRegistration& partition = *image.topics().find(id);
    for (const std::int32_t broker : partition.replicas) {
      if (!is_replica_online(image, partition, broker) || reported_log(image, partition, entry, broker)) continue;
      out[broker].push_back({id, image.topics().find(id.topic)->name, partition.leader_epoch});
    }
  }
  return out;
}

void RecoveryTracker::on_response(const MetadataImage& image, BrokerIdAndEpoch broker, const ReplicaLogQuery& query,
                                  const ReplicaLog& log) {
  const auto entry = leaderless_.find(query.id);
  if (entry == leaderless_.end()) return;
  entry->second.reports[broker.id] = {broker.epoch, query.leader_epoch, log};
  const Uuid directory = image.topics().find(query.id)->directory(broker.id);
  if (log.end_offset > 0 && !is_reserved_directory(directory) && complete_.contains(image, query.id, broker.id)) {
    directories_with_data_[directory] = broker.epoch;
  }
}

RecoveryState RecoveryTracker::state_of(const ControlView& view, const TopicIdPartition& id, const Leaderless& entry,
                                        runtime::MonotonicTime now) const {
  const PartitionRegistration& partition = *view.image.topics().find(id);
  RecoveryState state;
  for (const std::int32_t broker : partition.replicas) {
    ReplicaState& replica = state.replicas.emplace_back();
    replica.broker = broker;
    replica.eligible = is_in_isr_or_elr(partition, broker);
    replica.was_complete = complete_.contains(view.image, id, broker);
    replica.online = is_replica_online(view.image, partition, broker);
    replica.log = reported_log(view.image, partition, entry, broker);
    const BrokerRegistration* registration = view.image.cluster().broker(broker);
    if (registration == nullptr) continue;
    replica.starting = registration->fenced && view.heartbeats.has_valid_session({broker, registration->epoch}, now);
    const auto data = directories_with_data_.find(partition.directory(broker));
    replica.directory_has_data = data != directories_with_data_.end() && data->second == registration->epoch;
  }
  ignore_unconfirmed_epoch(state, partition.leader_epoch);
  return state;
}

std::vector<RecoveryTracker::Outcome> RecoveryTracker::decide(const ControlView& view, runtime::MonotonicTime now) {
  std::vector<Outcome> out;
  for (auto& [id, entry] : leaderless_) {
    RecoveryState state = state_of(view, id, entry, now);
    Candidates candidates = Candidates::kNone;
    for (const ReplicaState& replica : state.replicas) {
      if (!replica.online) continue;
      candidates = std::max(candidates, replica.was_complete ? Candidates::kComplete : Candidates::kIncomplete);
    }
    if (std::exchange(entry.candidates, candidates) != candidates) entry.since = now;
    if (candidates == Candidates::kNone) continue;
    state.waited = now - entry.since;
    state.unclean_allowed = configs_.unclean_leader_election(view.image, view.image.topics().find(id.topic)->name);
    auto choice = choose_recovery_leader(state);
    if (choice) choice->highest_epoch = entry.highest_epoch(view.image.topics().find(id)->leader_epoch);
    if (choice || (state.waited >= 2 * kRecoveryShortWait && !std::exchange(entry.logged, true))) {
      out.push_back({id, choice, describe_replica_logs(state)});
    }
  }
  return out;
}

std::optional<RecoveryChoice> RecoveryTracker::best_known(const ControlView& view, const TopicIdPartition& id) const {
  const auto entry = leaderless_.find(id);
  if (entry == leaderless_.end()) return std::nullopt;
  const RecoveryState state = state_of(view, id, entry->second, entry->second.since);
  const ReplicaState* best = most_complete_replica(state);
  if (best == nullptr) return std::nullopt;
  const std::int32_t highest = entry->second.highest_epoch(view.image.topics().find(id)->leader_epoch);
  return RecoveryChoice{.leader = best->broker, .lossless = false, .highest_epoch = highest};
}

// An epoch far above the partition's and those of all other logs is corrupt. After a restore all logs are far ahead.
std::int32_t RecoveryTracker::Leaderless::highest_epoch(std::int32_t leader_epoch) const {
  constexpr std::int32_t kMaxDistance = 4096;
  std::vector<std::int32_t> epochs{leader_epoch};
  for (const auto& [broker, report] : reports) epochs.push_back(std::max(report.log.last_epoch.value_or(0), 0));
  std::ranges::sort(epochs, std::greater{});
  const auto confirmed = std::ranges::adjacent_find(epochs, [](std::int32_t epoch, std::int32_t lower) {
    return epoch - lower <= kMaxDistance && epoch < INT32_MAX - kMaxDistance;
  });
  return confirmed != epochs.end() && *confirmed > leader_epoch ? *confirmed : -1;
}

}  // namespace dohle::metadata
