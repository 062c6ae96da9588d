#include <controller/partitions/partition_control.h>

#include <algorithm>
#include <utility>

#include <controller/partitions/recovery_tracker.h>
#include <fmt/format.h>
#include <image/partition_records.h>
#include <metadata/error_responses.h>

namespace dohle::metadata {

using protocol::ErrorCode;

std::optional<protocol::PartitionChangeRecord> PartitionControl::change(
    const ControlView& view, const IndexedPartition& at, PartitionTarget target, RecordList& out) const {
  const std::int32_t min_isr = configs_.effective_min_isr(view.image, *at.topic);
  auto record = PartitionChange(view, *at.partition, min_isr, std::move(target)).build({at.topic->id, at.id});
  if (record) out.add(*record, view.version().partition_change_record());
  return record;
}

void PartitionControl::update(const ControlView& view, const IndexedPartition& at, PartitionTarget target,
                              RecordList& out) const {
  // With the ELR, unclean recovery makes unclean elections, after comparing the logs.
  const bool compares_logs = view.elr_enabled() && at.partition->replicas.size() > 1;
  if (!compares_logs && configs_.unclean_leader_election(view.image, at.topic->name)) {
    target.election = Election::kUnclean;
  }
  change(view, at, std::move(target), out);
}

void PartitionControl::update_leaders_and_isrs(const ControlView& view, const ReplicaIds& brokers,
                                               const PartitionTarget& target, const Filter& concerned,
                                               RecordList& out) const {
  for (const IndexedPartition& at : view.index.find(view.image, brokers)) {
    if (concerned(*at.partition)) update(view, at, target, out);
  }
}

void PartitionControl::broker_may_lead(const ControlView& view, std::int32_t broker, RecordList& out) const {
  update_leaders_and_isrs(
      view, {kNoLeader}, {.unfencing = broker}, [](const PartitionRegistration& p) { return !p.has_leader(); }, out);
}

void PartitionControl::brokers_stop_leading(const ControlView& view, const ReplicaIds& brokers, RecordList& out) const {
  update_leaders_and_isrs(
      view, brokers, {.leaving = brokers},
      [&brokers](const PartitionRegistration& p) { return std::ranges::find_first_of(p.isr, brokers) != p.isr.end(); },
      out);
}

void PartitionControl::broker_restarted(const ControlView& view, std::int32_t broker, bool clean,
                                        std::span<const Uuid> directories, RecordList& out) const {
  const BrokerRegistration* previous = view.image.cluster().broker(broker);
  const bool lost_data = !clean && view.elr_enabled();
  for (const IndexedPartition& at : view.index.find(view.image, broker)) {
    const PartitionRegistration* partition = at.partition;
    const bool eligible = is_in_isr_or_elr(*partition, broker);
    if (!eligible && !has_replica_id(partition->last_known_elr, broker)) continue;
    // A single replica leads again with an empty log: no other copy exists.
    if (partition->replicas.size() > 1 && has_lost_directory(*partition, broker, previous, directories)) {
      update(view, at, {.leaving = {broker}, .unclean_shutdown = broker, .lost_directory = broker}, out);
    } else if (lost_data && eligible) {
      update(view, at, {.leaving = {broker}, .unclean_shutdown = broker}, out);
    } else if (partition->is_in_sync(broker)) {
      update(view, at, {.leaving = {broker}}, out);
    }
  }
}

void PartitionControl::broker_is_gone(const ControlView& view, std::int32_t broker, RecordList& out) const {
  update_leaders_and_isrs(
      view, {broker}, {.leaving = {broker}},
      [broker](const PartitionRegistration& p) { return is_in_isr_or_elr(p, broker); }, out);
}

void PartitionControl::directory_goes_offline(const ControlView& view, std::int32_t broker, const Uuid& directory,
                                              RecordList& out) const {
  update_leaders_and_isrs(
      view, {broker}, {.leaving = {broker}},
      [&](const PartitionRegistration& p) { return p.is_replica(broker) && p.directory(broker) == directory; }, out);
}

void PartitionControl::move_leaderships_from(const ControlView& view, std::int32_t broker,
                                             std::span<const TopicIdPartition> offers, Election election,
                                             RecordList& out) const {
  const EarlyAckTopics& early_acks = view.image.cluster().broker(broker)->early_ack_topics;
  for (const IndexedPartition& at : view.index.find(view.image, broker)) {
    if (at.partition->leader != broker || at.partition->isr.size() < 2) continue;
    const TopicIdPartition id{at.topic->id, at.id};
    if (election == Election::kPreferred && !view.requested_offers->contains(id)) continue;
    const bool is_offered = std::ranges::binary_search(offers, id);
    if (is_offered || !early_acks.contains(id.topic)) change(view, at, {.election = election}, out);
  }
}

bool PartitionControl::has_leaderships(const ControlView& view, std::int32_t broker) const {
  return std::ranges::any_of(view.index.find(view.image, broker),
                             [broker](const IndexedPartition& each) { return each.partition->leader == broker; });
}

bool PartitionControl::elect_preferred_leader(const ControlView& view, const IndexedPartition& at, RecordList& out) const {
  // A leader without a list is Apache Kafka or release 1.3, and would never make an offer.
  const BrokerRegistration* leader = view.image.cluster().broker(at.partition->leader);
  const bool needs_offer = view.requested_offers != nullptr && leader != nullptr &&
                           leader->early_ack_topics.version > 0 && leader->early_ack_topics.contains(at.topic->id);
  RecordList postponed;
  if (!change(view, at, {.election = Election::kPreferred}, needs_offer ? postponed : out)) return false;
  if (needs_offer) view.requested_offers->try_emplace({at.topic->id, at.id});
  return true;
}

ApiError PartitionControl::elect_one(const ControlView& view, std::string_view name, std::int32_t id, ElectionType type,
                                     RecordList& out) const {
  const TopicImage* topic = view.image.topics().find(name);
  if (topic == nullptr) return {ErrorCode::kUnknownTopicOrPartition, fmt::format("No such topic as {}", name)};
  const PartitionRegistration* partition = topic->find(id);
  if (partition == nullptr) {
    return {ErrorCode::kUnknownTopicOrPartition, fmt::format("No such partition as {}-{}", name, id)};
  }
  const bool preferred = type == ElectionType::kPreferred;
  if (preferred ? partition->has_preferred_leader() : partition->has_leader()) return ErrorCode::kElectionNotNeeded;
  if (!preferred && view.recovery != nullptr) {
    if (const auto best = view.recovery->best_known(view, {topic->id, id})) {
      elect_recovered(view, {topic->id, id}, *best, out);
      return {};
    }
  }
  const IndexedPartition at{topic, id, partition};
  if (preferred ? elect_preferred_leader(view, at, out) : change(view, at, {.election = Election::kUnclean}, out).has_value()) return {};
  return preferred ? ErrorCode::kPreferredLeaderNotAvailable : ErrorCode::kEligibleLeadersNotAvailable;
}

Decided<protocol::ElectLeadersResponse> PartitionControl::elect_leaders(
    const ControlView& view, const protocol::ElectLeadersRequest& request) const {
  if (request.election_type != 0 && request.election_type != 1) {
    return reject(ErrorCode::kInvalidRequest, fmt::format("Unknown election type {}", request.election_type));
  }
  const auto type = static_cast<ElectionType>(request.election_type);
  Decision<protocol::ElectLeadersResponse> decision{.records = {}, .response = {}, .atomic = false};
  using TopicResult = protocol::ElectLeadersResponse::ReplicaElectionResult;
  const auto elect = [&](TopicResult& result, std::string_view name, std::int32_t id, bool all) {
    const ApiError error = elect_one(view, name, id, type, decision.records);
    // Who asks for all partitions hears of those only that something was done or tried for.
    if (all && error.code == ErrorCode::kElectionNotNeeded) return;
    auto& partition = result.partition_result.emplace_back();
    partition.partition_id = id;
    set_error(partition, error);
  };
  if (request.topic_partitions) {
    for (const auto& topic : *request.topic_partitions) {
      auto& result = decision.response.replica_election_results.emplace_back();
      result.topic = topic.topic.str();
      for (const std::int32_t id : topic.partitions) elect(result, topic.topic.get(), id, false);
    }
    return decision;
  }
  for (auto [name, topic] : view.image.topics().by_name()) {
    auto& result = decision.response.replica_election_results.emplace_back();
    result.topic = name;
    for (auto [id, partition] : topic->partitions) elect(result, name, id, true);
  }
  return decision;
}

std::optional<TopicIdPartition> PartitionControl::elect_preferred(const ControlView& view, const TopicIdPartition& from,
                                                                  std::size_t limit, RecordList& out) const {
  const auto& topics = view.image.topics().by_id();
  for (auto at = topics.lower_bound(from.topic); at != topics.end(); ++at) {
    const auto [id, topic] = *at;
    for (auto [index, partition] : topic->partitions) {
      if (partition->has_preferred_leader() || TopicIdPartition{id, index} < from) continue;
      if (out.size() >= limit) return TopicIdPartition{id, index};
      elect_preferred_leader(view, {topic.get(), index, partition.get()}, out);
    }
  }
  return std::nullopt;
}

void PartitionControl::elect_recovered(const ControlView& view, const TopicIdPartition& id, RecoveryChoice choice,
                                       RecordList& out) const {
  const TopicImage& topic = *view.image.topics().find(id.topic);
  // The new leader's epoch must be above those in the logs, and a PartitionChangeRecord can raise it by one only.
  if (choice.highest_epoch > topic.find(id.partition)->leader_epoch) {
    auto record = to_record(*topic.find(id.partition), id.topic, id.partition, view.version(), view.elr_enabled());
    record.leader_epoch = choice.highest_epoch;
    ++record.partition_epoch;
    out.add(record, view.version().partition_record());
  }
  change(view, {&topic, id.partition, topic.find(id.partition)}, {.recovered = choice}, out);
}

bool PartitionControl::elect_unclean(const ControlView& view, std::size_t limit, RecordList& out) const {
  for (const auto& [topic, index, partition] : view.index.find(view.image, kNoLeader)) {
    if (partition->has_leader() || !configs_.unclean_leader_election(view.image, topic->name)) continue;
    if (out.size() >= limit) return true;
    static_cast<void>(elect_one(view, topic->name, index, ElectionType::kUnclean, out));
  }
  return false;
}

}  // namespace dohle::metadata
