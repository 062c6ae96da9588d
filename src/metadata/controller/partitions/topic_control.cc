#include <controller/partitions/topic_control.h>

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <base/collections.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <base/topic_name.h>
#include <controller/partitions/replication_defaults.h>
#include <image/partition_records.h>
#include <image/record_builders.h>
#include <metadata/error_responses.h>
#include <placement/cluster.h>
#include <placement/settings.h>
#include <protocol/messages/topic_record.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;

// Leaves out the drained brokers that the replication factor does not need. Counting as fenced is not enough: the placer
// prefers a fenced broker to a second replica in one rack.
std::vector<UsableBroker> brokers_for_new_partitions(const ControlView& view, std::int16_t replication_factor) {
  std::vector<UsableBroker> brokers = view.usable_brokers();
  const auto settings = placement::Settings::from({}, view.image.configs().of(ConfigResourceType::kBroker, ""));
  for (const std::int32_t id : settings.drained_brokers) {
    if (std::cmp_less_equal(brokers.size(), replication_factor)) break;
    std::erase_if(brokers, [id](const UsableBroker& broker) { return broker.id == id && broker.fenced; });
  }
  return brokers;
}

// Names that differ only in . and _ collide in metric names. Finds one among `names` that collides with `name`, trying
// both characters from `from` on, and only as long as a topic begins like that.
std::optional<std::string> find_colliding(const PersistentMap<std::string, TopicRef>& names, std::string name,
                                          std::size_t from) {
  const std::size_t at = name.find_first_of("._", from);
  if (at == std::string::npos) return names.contains(name) ? std::optional(name) : std::nullopt;
  for (const char c : {'.', '_'}) {
    name[at] = c;
    const std::string_view prefix = std::string_view(name).substr(0, at + 1);
    const auto next = names.lower_bound(prefix);
    if (next == names.end() || !(*next).key.starts_with(prefix)) continue;
    if (auto found = find_colliding(names, name, at + 1)) return found;
  }
  return std::nullopt;
}

// The first topic of each name, and whether that name occurs again.
template <typename Topic>
std::vector<std::pair<const Topic&, bool>> distinct_topics(const std::vector<Topic>& topics) {
  std::map<std::string_view, int> occurrences;
  for (const Topic& topic : topics) ++occurrences[topic.name];
  std::vector<std::pair<const Topic&, bool>> out;
  for (const Topic& topic : topics) {
    if (const int count = std::exchange(occurrences[topic.name], 0); count > 0) out.emplace_back(topic, count > 1);
  }
  return out;
}

ReplicaIds active_of(const ControlView& view, const ReplicaIds& replicas) {
  ReplicaIds out;
  std::ranges::copy_if(replicas, std::back_inserter(out), [&](std::int32_t id) { return view.is_active(id); });
  return out;
}

ApiError all_inactive(std::size_t replication_factor) {
  return {ErrorCode::kInvalidReplicationFactor,
          fmt::format("Unable to replicate the partition {} time(s): All brokers are currently fenced or in controlled "
                      "shutdown.",
                      replication_factor)};
}

ApiError check_new_topic_name(const ControlView& view, std::string_view name) {
  if (view.image.topics().find(name) != nullptr) {
    return {ErrorCode::kTopicAlreadyExists, fmt::format("Topic '{}' already exists.", name)};
  }
  if (name.find_first_of("._") != std::string_view::npos) {
    if (const auto other = find_colliding(view.image.topics().by_name(), std::string(name), 0)) {
      return {ErrorCode::kInvalidTopicException,
              fmt::format("Topic '{}' collides with existing topic: {}", name, *other)};
    }
  }
  if (const auto valid = validate_topic_name(name); !valid) {
    return {ErrorCode::kInvalidTopicException, valid.error().message};
  }
  return {};
}

// `replication_factor` is 0 when any number will do.
ApiError check_assignment(const ControlView& view, std::int32_t index, const ReplicaIds& replicas,
                          std::size_t replication_factor) {
  ApiError error = PartitionControl::check_manual_assignment(view, replicas, replication_factor);
  if (error.failed() || !active_of(view, replicas).empty()) return error;
  return {ErrorCode::kInvalidReplicaAssignment,
          fmt::format("All brokers specified in the manual partition assignment for partition {} are fenced or in "
                      "controlled shutdown.",
                      index)};
}

// Each placement has an active broker.
void add_partitions(const ControlView& view, const TopicId& topic, std::int32_t first_index,
                    const std::vector<ReplicaIds>& placements, RecordList& out) {
  for (std::int32_t id = first_index; const ReplicaIds& replicas : placements) {
    PartitionRegistration partition{.replicas = replicas, .isr = active_of(view, replicas)};
    for (const std::int32_t broker : replicas) partition.directories.push_back(view.default_directory(broker));
    const auto healthy = std::ranges::find_if(
        partition.isr, [&](std::int32_t each) { return !view.is_avoided_for_new_partitions(each); });
    partition.leader = healthy == partition.isr.end() ? partition.isr.front() : *healthy;
    out.add(to_record(partition, topic, id++, view.version(), view.elr_enabled()), view.version().partition_record());
  }
}

}  // namespace

Decided<protocol::CreateTopicsResponse> TopicControl::create_topics(const ControlView& view,
                                                                    const protocol::CreateTopicsRequest& request,
                                                                    bool forwarded) const {
  std::int64_t partitions = 0;
  for (const CreatableTopic& topic : request.topics) {
    if (!topic.assignments.empty()) {
      partitions += static_cast<std::int64_t>(topic.assignments.size());
    } else if (topic.num_partitions == -1) {
      partitions += defaults_.partitions;
    } else if (topic.num_partitions > 0) {
      partitions += topic.num_partitions;
    }
  }
  if (std::cmp_greater(partitions, kMaxRecordsPerBatch)) {
    return reject(ErrorCode::kPolicyViolation, "Excessively large number of partitions per request.");
  }
  Decision<protocol::CreateTopicsResponse> decision;
  std::vector<CreatableTopicResult> refused;
  for (const auto& [topic, duplicate] : distinct_topics(request.topics)) {
    CreatableTopicResult result;
    result.name = topic.name.str();
    ApiError error;
    const bool metadata = topic.name.get() == kClusterMetadataTopic;
    if (duplicate) {
      error = {ErrorCode::kInvalidRequest, "Duplicate topic name."};
    } else if (metadata) {
      error = {ErrorCode::kInvalidRequest, "Creation of internal topic __cluster_metadata is prohibited."};
    } else {
      error = create_topic(view, topic, forwarded, decision.records, result);
    }
    set_error(result, error);
    auto& results = duplicate || metadata ? refused : decision.response.topics;
    results.push_back(std::move(result));
  }
  std::ranges::move(refused, std::back_inserter(decision.response.topics));
  return finish_decision(std::move(decision), request.validate_only);
}

ApiError TopicControl::create_topic(const ControlView& view, const CreatableTopic& topic, bool forwarded,
                                    RecordList& out, CreatableTopicResult& result) const {
  if (ApiError error = check_new_topic_name(view, topic.name.get()); error.failed()) return error;
  ConfigChanges changes;
  ConfigMap values;
  std::vector<std::string> nulls;
  for (const auto& config : topic.configs) {
    if (!config.value) {
      nulls.push_back(config.name.str());
      continue;
    }
    changes[config.name.str()] = {ConfigOperation::kSet, config.value->str()};
    values[config.name.str()] = config.value->str();
  }
  if (!nulls.empty()) {
    return {ErrorCode::kInvalidConfig,
            fmt::format("Null value not supported for topic configs: {}", fmt::join(nulls, ","))};
  }
  RecordList config_records;
  const ConfigResource resource{ConfigResourceType::kTopic, topic.name.str()};
  if (!changes.empty()) {
    ApiError error = configs_.alter(view, resource, changes, AlterMode::kCreate, forwarded, config_records);
    if (error.failed()) return error;
  }
  Placements placements;
  ApiError error = topic.assignments.empty()
                       ? place(view, topic.num_partitions, topic.replication_factor, true, values, placements)
                       : place_by_hand(view, topic, placements);
  if (error.failed()) return error;
  if (ApiError over = view.take_partitions(placements.size()); over.failed()) return over;
  if (needs_default_min_isr(view, placements.front().size(), configs_.has_min_isr_in_file())) {
    const auto [entry, is_new] = values.try_emplace("min.insync.replicas", std::to_string(kDefaultMinIsr));
    if (is_new) config_records.add(config_record(resource, entry->first, entry->second), 0);
  }

  const TopicId id{random_.uuid()};
  result.topic_id = id.uuid;
  result.num_partitions = static_cast<std::int32_t>(placements.size());
  result.replication_factor = static_cast<std::int16_t>(placements.front().size());
  result.configs.emplace();
  for (EffectiveConfig& config : configs_.new_topic_configs(view.image, values)) {
    auto& entry = result.configs->emplace_back();
    entry.name = std::move(config.name);
    entry.value.reset();
    if (config.value && !config.is_sensitive) entry.value = std::move(*config.value);
    entry.read_only = config.is_read_only;
    entry.config_source = config.source;
    entry.is_sensitive = config.is_sensitive;
  }
  protocol::TopicRecord record;
  record.name = topic.name.str();
  record.topic_id = id.uuid;
  out.add(record, 0);
  out.append(std::move(config_records));
  add_partitions(view, id, 0, placements, out);
  return {};
}

ApiError TopicControl::place_by_hand(const ControlView& view, const CreatableTopic& topic, Placements& out) const {
  if (topic.replication_factor != -1) {
    return {ErrorCode::kInvalidRequest,
            "A manual partition assignment was specified, but replication factor was not set to -1."};
  }
  if (topic.num_partitions != -1) {
    return {ErrorCode::kInvalidRequest,
            "A manual partition assignment was specified, but numPartitions was not set to -1."};
  }
  std::map<std::int32_t, ReplicaIds> placements;
  std::size_t replication_factor = 0;
  for (const auto& assignment : topic.assignments) {
    const std::int32_t index = assignment.partition_index;
    if (!placements.emplace(index, assignment.broker_ids).second) {
      return {ErrorCode::kInvalidReplicaAssignment,
              fmt::format("Found multiple manual partition assignments for partition {}", index)};
    }
    ApiError error = check_assignment(view, index, assignment.broker_ids, replication_factor);
    if (error.failed()) return error;
    replication_factor = assignment.broker_ids.size();
  }
  std::int32_t expected = 0;
  for (auto& [index, placement] : placements) {
    if (index != expected++) {
      return {ErrorCode::kInvalidReplicaAssignment, "partitions should be a consecutive 0-based integer sequence"};
    }
    out.push_back(std::move(placement));
  }
  return {};
}

ApiError TopicControl::place(const ControlView& view, std::int32_t partitions, std::int16_t replication_factor,
                             bool creates_topic, const PropertyMap& configs, Placements& out) const {
  if (creates_topic) {
    if (replication_factor < -1 || replication_factor == 0) {
      return {ErrorCode::kInvalidReplicationFactor,
              "Replication factor must be larger than 0, or -1 to use the default value."};
    }
    if (partitions < -1 || partitions == 0) {
      return {ErrorCode::kInvalidPartitions, "Number of partitions was set to an invalid non-positive value."};
    }
    if (partitions == -1) partitions = defaults_.partitions;
    if (replication_factor == -1) {
      const auto configured = configured_replication_factor(view.image.cluster(), defaults_.replication_factor);
      const auto factor = configured ? *configured : automatic_replication_factor(view);
      if (!factor) return factor.error();
      replication_factor = *factor;
    }
  }
  const std::vector<UsableBroker> brokers = brokers_for_new_partitions(view, replication_factor);
  auto placed = place_replicas(brokers, partitions, replication_factor, random_);
  if (!placed) {
    if (!creates_topic) return {ErrorCode::kInvalidReplicationFactor, placed.error().message};
    return {ErrorCode::kInvalidReplicationFactor, fmt::format("Unable to replicate the partition {} time(s): {}",
                                                              replication_factor, placed.error().message)};
  }
  const auto racks = list_items(setting_text(configs, placement::kLeaderRacksSetting));
  if (!racks.empty() && !place_leaders_in_racks(brokers, racks, *placed, random_)) {
    log::warn("controller", "No available broker matches {}={:?}; the new partitions get leaders in other racks",
              placement::kLeaderRacksSetting, setting_text(configs, placement::kLeaderRacksSetting));
  }
  for (ReplicaIds& replicas : *placed) {
    if (active_of(view, replicas).empty()) return all_inactive(replicas.size());
    out.push_back(std::move(replicas));
  }
  return {};
}

ApiError TopicControl::grow_topic(const ControlView& view,
                                  const protocol::CreatePartitionsRequest::CreatePartitionsTopic& wanted,
                                  RecordList& out) const {
  const TopicImage* topic = view.image.topics().find(wanted.name.get());
  if (topic == nullptr) return ApiError::without_message(ErrorCode::kUnknownTopicOrPartition);
  const auto existing = static_cast<std::int32_t>(topic->partitions.size());
  if (wanted.count == existing) {
    return {ErrorCode::kInvalidPartitions, fmt::format("Topic already has {} partition(s).", existing)};
  }
  if (wanted.count < existing) {
    return {ErrorCode::kInvalidPartitions,
            fmt::format("The topic {} currently has {} partition(s); {} would not be an increase.", topic->name,
                        existing, wanted.count)};
  }
  ApiError protection = configs_.check_unprotected(view, topic->name, "Adding partitions to");
  if (protection.failed()) return protection;
  const std::int32_t additional = wanted.count - existing;
  if (std::cmp_greater(out.size() + static_cast<std::size_t>(additional), kMaxRecordsPerBatch))
    return batch_too_large();
  if (wanted.assignments && std::cmp_not_equal(wanted.assignments->size(), additional)) {
    return {ErrorCode::kInvalidReplicaAssignment,
            fmt::format("Attempted to add {} additional partition(s), but only {} assignment(s) were specified.",
                        additional, wanted.assignments->size())};
  }
  if (ApiError over = view.take_partitions(static_cast<std::size_t>(additional)); over.failed()) return over;
  if (topic->partitions.empty()) {
    return {ErrorCode::kUnknownServerError, fmt::format("Topic {} appears to have no partitions.", topic->name)};
  }
  // During a reassignment the list has the old replicas and the new ones.
  const PartitionRegistration& first = *(*topic->partitions.begin()).value;
  const std::size_t replication_factor = without(first.replicas, first.removing_replicas).size();
  Placements placements;
  if (wanted.assignments) {
    for (const auto& assignment : *wanted.assignments) {
      const std::int32_t index = existing + static_cast<std::int32_t>(placements.size());
      ApiError error = check_assignment(view, index, assignment.broker_ids, replication_factor);
      if (error.failed()) return error;
      placements.push_back(assignment.broker_ids);
    }
  } else {
    ApiError error = place(view, additional, static_cast<std::int16_t>(replication_factor), false,
                           view.image.configs().of(ConfigResourceType::kTopic, topic->name), placements);
    if (error.failed()) return error;
  }
  add_partitions(view, topic->id, existing, placements, out);
  return {};
}

Decided<protocol::CreatePartitionsResponse> TopicControl::create_partitions(
    const ControlView& view, const protocol::CreatePartitionsRequest& request) const {
  Decision<protocol::CreatePartitionsResponse> decision;
  for (const auto& [topic, duplicate] : distinct_topics(request.topics)) {
    const ApiError error = duplicate ? ApiError(ErrorCode::kInvalidRequest, "Duplicate topic name.")
                                     : grow_topic(view, topic, decision.records);
    auto& result = decision.response.results.emplace_back();
    result.name = topic.name.str();
    set_error(result, error);
  }
  if (request.validate_only) decision.records.clear();
  return decision;
}

}  // namespace dohle::metadata
