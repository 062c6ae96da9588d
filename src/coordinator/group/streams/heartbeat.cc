// StreamsGroupHeartbeat of a member that joins or stays.
#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include <base/log.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "group/streams/streams_groups.h"
#include "group/streams/streams_records.h"
#include "group/streams/target_assignment.h"
#include "group/streams/task_reconciliation.h"

namespace dohle::coordinator::streams {

using protocol::ErrorCode;
using HeartbeatResponse = protocol::StreamsGroupHeartbeatResponse;

// The state of one request. Its records reach the turn only after the last step that can fail.
struct StreamsGroups::Heartbeat {
  const RequestContext& context;
  const HeartbeatRequest& request;
  const StreamsGroupConfig config;

  StreamsGroup* group = nullptr;          // as it was before this request
  std::unique_ptr<StreamsGroup> created;  // owns `group` if it is new; replaying the records creates the real one
  std::string stored_id;                  // the member's id in `group`, or its own if it is not there
  StreamsGroup::Ref before;               // for a new member, its defaults
  StreamsGroup::Ref after;
  std::shared_ptr<const Topology> topology;
  std::shared_ptr<const ConfiguredTopology> configured;
  bool needs_new_epoch = false;
  std::int32_t group_epoch = 0;
  std::int32_t target_epoch = 0;
  StreamsGroup::TargetRef target;
  Records records;
  StreamsHeartbeatResult result;

  [[nodiscard]] bool joins() const { return request.member_epoch == kJoiningEpoch; }
  [[nodiscard]] bool tasks_changed() const { return after != before && after->assigned != before->assigned; }
  void add_status(StreamsStatus code, std::string detail) {
    result.response.status->push_back(
        {.status_code = static_cast<std::int8_t>(code), .status_detail = std::move(detail)});
  }
  void update_member();
  void update_soft_state();
};

namespace {

TaskOffsets offsets_of(const std::vector<HeartbeatRequest::TaskOffset>& rows) {
  TaskOffsets offsets;
  for (const auto& row : rows) offsets[{row.subtopology_id.str(), row.partition}] = row.offset;
  return offsets;
}

protocol::CreateTopicsRequest::CreatableTopic to_creatable(const InternalTopic& topic) {
  protocol::CreateTopicsRequest::CreatableTopic out;
  out.name = Text(topic.name);
  out.num_partitions = topic.partitions;
  out.replication_factor = topic.replication_factor == 0 ? std::int16_t{-1} : topic.replication_factor;
  for (const auto& [name, value] : topic.configs) out.configs.push_back({.name = name, .value = Text(value)});
  return out;
}

// The input partitions of a member's active tasks, or of its other tasks.
std::vector<HeartbeatResponse::TopicPartition> input_partitions(const Member& member, bool active,
                                                                const Topology& topology,
                                                                const MetadataView& metadata) {
  std::map<std::string_view, std::vector<std::int32_t>> by_subtopology;
  for (const auto& [task, holding] : member.assigned) {
    if ((holding.role == Role::kActive) == active) by_subtopology[task.subtopology].push_back(task.partition);
  }
  std::vector<HeartbeatResponse::TopicPartition> out;
  for (const auto& [id, partitions] : by_subtopology) {
    const Subtopology* subtopology = topology.find(id);
    if (subtopology == nullptr) continue;
    const auto inputs = subtopology->inputs();
    for (const std::string_view name : std::set(inputs.begin(), inputs.end())) {
      const auto topic = metadata.find_topic(name);
      const auto end = std::ranges::lower_bound(partitions, topic ? topic->partitions : 0);
      if (end != partitions.begin()) out.push_back({.topic = name, .partitions = {partitions.begin(), end}});
    }
  }
  return out;
}

}  // namespace

GroupResult<StreamsHeartbeatResult> StreamsGroups::heartbeat(Turn& turn, const RequestContext& context,
                                                             const HeartbeatRequest& request) {
  if (request.member_epoch < 0) return leave(turn, request);
  Heartbeat beat{.context = context, .request = request, .config = config_of(request.group_id)};
  DOHLE_TRY(open_group(beat));
  DOHLE_TRY(find_member(beat));
  beat.update_member();
  DOHLE_TRY(update_topology(beat));
  DOHLE_TRY(configure_topology(beat));
  beat.update_soft_state();
  update_epoch(beat);
  update_target(turn, beat);
  DOHLE_TRY(reconcile(turn, beat));
  for (auto& record : beat.records) turn.add(std::move(record));
  start_session(turn, beat.group->id(), beat.after->id, beat.config.session_timeout_ms);

  HeartbeatResponse& response = beat.result.response;
  response.member_id = Text(beat.after->id);
  response.member_epoch = beat.after->epoch;
  response.heartbeat_interval_ms = beat.config.heartbeat_interval_ms;
  response.task_offset_interval_ms = beat.config.task_offset_interval_ms;
  response.acceptable_recovery_lag = beat.config.acceptable_recovery_lag;
  if (beat.joins() || beat.tasks_changed()) {
    to_rows(beat.after->assigned, Role::kActive, response.active_tasks.emplace());
    to_rows(beat.after->assigned, Role::kStandby, response.standby_tasks.emplace());
    to_rows(beat.after->assigned, Role::kWarmup, response.warmup_tasks.emplace());
  }
  add_endpoints(beat);
  add_statuses(beat);
  return std::move(beat.result);
}

GroupResult<> StreamsGroups::open_group(Heartbeat& beat) const {
  const std::string_view id = beat.request.group_id;
  beat.group = groups_.find_as<StreamsGroup>(id);
  if (beat.group != nullptr) return {};
  if (const Group* other = groups_.find_any(id)) {
    // An application can switch from the classic protocol while it is stopped, and keeps its offsets.
    if (!beat.joins() || other->type() != GroupType::kClassic || !other->is_empty()) {
      return refuse(ErrorCode::kGroupIdNotFound, groups_.not_found_message(id, GroupType::kStreams));
    }
    other->add_tombstones(beat.records);
  } else if (!beat.joins()) {
    return refuse(ErrorCode::kGroupIdNotFound, fmt::format("Streams group {} not found.", id));
  }
  beat.created = std::make_unique<StreamsGroup>(std::string(id));
  beat.group = beat.created.get();
  return {};
}

GroupResult<> StreamsGroups::find_member(Heartbeat& beat) const {
  const StreamsGroup& group = *beat.group;
  const HeartbeatRequest& request = beat.request;
  const std::optional<std::string_view> instance_id = request.instance_id;
  beat.stored_id = request.member_id.str();
  if (!beat.joins()) {
    DOHLE_ASSIGN(beat.before, group.require(request.member_id, instance_id));
    return check_member_epoch(GroupType::kStreams, *beat.before, request.member_epoch,
                              [&] { return owns_only(request, beat.before->assigned); });
  }
  if (auto fits = group.check_capacity(request.member_id, instance_id, config_.streams.max_size); !fits) return fits;
  const auto predecessor = instance_id ? group.find_static(*instance_id) : nullptr;
  Member member = predecessor == nullptr ? group.copy_of(request.member_id) : *predecessor;
  if (predecessor != nullptr) {
    DOHLE_TRY(check_instance_released(*predecessor, request.member_id));
    member.id = request.member_id.str();
    member.epoch = member.previous_epoch = 0;
    beat.stored_id = predecessor->id;
    add_removal_records(group.id(), predecessor->id, beat.records);
    beat.records.push_back(metadata_record(group.id(), member));
    beat.records.push_back(target_record(group.id(), member.id, *group.target(predecessor->id)));
    beat.records.push_back(assignment_record(group.id(), member));
  }
  beat.before = std::make_shared<const Member>(std::move(member));
  return {};
}

void StreamsGroups::Heartbeat::update_member() {
  MemberMetadata updated = before->metadata();
  if (request.instance_id) updated.instance_id = request.instance_id->str();
  if (request.rack_id) updated.rack_id = request.rack_id->str();
  if (request.rebalance_timeout_ms != -1) updated.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.topology) updated.topology_epoch = request.topology->epoch;
  if (request.process_id) updated.process_id = request.process_id->str();
  if (joins()) updated.endpoint.reset();
  if (request.user_endpoint)
    updated.endpoint = Endpoint{request.user_endpoint->host.str(), request.user_endpoint->port};
  if (request.client_tags) {
    updated.tags.clear();
    for (const auto& tag : *request.client_tags) updated.tags[tag.key.str()] = tag.value.str();
  }
  updated.client_id = context.client_id;
  updated.client_host = context.client_host;
  after = before;
  if (updated == before->metadata()) return;

  // A static member restarts without a rebalance unless an input of the assignment has changed.
  const auto inputs = [](const MemberMetadata& of) {
    return std::tie(of.topology_epoch, of.rack_id, of.tags, of.process_id);
  };
  needs_new_epoch = !request.instance_id || inputs(updated) != inputs(*before);
  after = std::make_shared<const Member>(Member{std::move(updated), before->assignment()});
  records.push_back(metadata_record(group->id(), *after));
}

GroupResult<> StreamsGroups::update_topology(Heartbeat& beat) {
  beat.topology = beat.group->topology();
  if (const auto& sent = beat.request.topology) {
    auto topology = std::make_shared<const Topology>(sent->epoch, subtopologies_of(*sent));
    if (beat.topology == nullptr) {
      beat.records.push_back(topology_record(beat.group->id(), *topology));
      beat.topology = std::move(topology);
    } else if (topology->epoch() >= beat.topology->epoch() && !topology->equals(*beat.topology)) {
      return refuse(ErrorCode::kInvalidRequest, "Topology updates are not supported yet.");
    }
  }
  if (beat.topology == nullptr) {
    return refuse(ErrorCode::kFencedMemberEpoch, "The group has no topology. The member must rejoin.");
  }
  if (beat.after->topology_epoch < beat.topology->epoch()) {
    beat.add_status(StreamsStatus::kStaleTopology,
                    fmt::format("The member's topology epoch {} is behind the group's topology epoch {}.",
                                beat.after->topology_epoch, beat.topology->epoch()));
  }
  return {};
}

GroupResult<> StreamsGroups::configure_topology(Heartbeat& beat) const {
  SoftState& soft = beat.group->soft();
  beat.configured = soft.configured;
  if (beat.configured == nullptr || soft.configured_at != metadata_.topics_changed_at()) {
    DOHLE_ASSIGN(auto configured, configure(*beat.topology, metadata_));
    beat.configured = std::make_shared<const ConfiguredTopology>(std::move(configured));
    if (beat.topology == beat.group->topology()) {
      soft.configured = beat.configured;
      soft.configured_at = metadata_.topics_changed_at();
    }
  }
  return beat.configured->is_ready() ? check_owned_tasks(beat.request, *beat.configured) : GroupResult<>{};
}

void StreamsGroups::Heartbeat::update_soft_state() {
  SoftState& soft = group->soft();
  if (request.task_offsets) soft.offsets[after->id].current = offsets_of(*request.task_offsets);
  if (request.task_end_offsets) soft.offsets[after->id].end = offsets_of(*request.task_end_offsets);
  if (request.shutdown_application && !soft.shutdown_requested_by) soft.shutdown_requested_by = after->id;
}

void StreamsGroups::update_epoch(Heartbeat& beat) {
  const StreamsGroup& group = *beat.group;
  GroupDetails details = group.details();
  details.validated_topology_epoch = beat.configured->is_ready() ? beat.topology->epoch() : -1;
  details.assignment_settings = {{"num.standby.replicas", std::to_string(beat.config.standby_replicas)}};
  if (const auto& tags = beat.config.rack_aware_tags; !tags.empty()) {
    details.assignment_settings["rack.aware.assignment.tags"] = fmt::format("{}", fmt::join(tags, ","));
  }
  const std::int64_t hash = beat.configured->metadata_hash;
  beat.group_epoch = group.epoch();
  if (!beat.needs_new_epoch && hash == group.metadata_hash() && details == group.details()) return;
  beat.group_epoch = epoch_after(group.epoch());
  beat.records.push_back(epoch_record(group.id(), beat.group_epoch, hash, details));
  ++rebalances_;
  const auto& problem = beat.configured->problem;
  log::info("coordinator", "streams group {}: epoch {} after a heartbeat of member {}{}", group.id(), beat.group_epoch,
            beat.after->id, problem ? "; not ready: " + problem->detail : "");
}

void StreamsGroups::update_target(Turn& turn, Heartbeat& beat) {
  const StreamsGroup& group = *beat.group;
  if (group.is_empty()) delay_first_assignment(turn, group.id(), beat.config.initial_rebalance_delay_ms);
  beat.target_epoch = group.assignment_epoch();
  beat.target = group.target(beat.stored_id);
  if (delayed_.contains(group.id())) {
    return beat.add_status(StreamsStatus::kAssignmentDelayed,
                           "Assignment delayed due to the configured initial rebalance delay.");
  }
  if (group.assignment_epoch() >= beat.group_epoch) return;
  if (group.was_assigned_within(beat.config.assignment_interval_ms, turn.wall_ms())) {
    return beat.add_status(StreamsStatus::kAssignmentDelayed,
                           "Assignment delayed due to the configured assignment interval.");
  }
  const TargetAssignment assignment{.group = group,
                                    .topology = *beat.topology,
                                    .configured = *beat.configured,
                                    .standby_replicas = beat.config.standby_replicas,
                                    .changed = beat.after.get(),
                                    .changed_stored_id = beat.stored_id};
  beat.target_epoch = beat.group_epoch;
  beat.target = std::make_shared<const Tasks>(assignment.compute(beat.group_epoch, turn.wall_ms(), beat.records));
}

GroupResult<> StreamsGroups::reconcile(Turn& turn, Heartbeat& beat) {
  if (beat.after->has_reached(beat.target_epoch)) return {};
  const TaskReconciliation step{*beat.group,       *beat.after,  beat.stored_id,
                                beat.target_epoch, *beat.target, beat.request};
  DOHLE_ASSIGN(auto next, step.next());
  if (next == beat.after->assignment()) return {};
  beat.after = std::make_shared<const Member>(Member{beat.after->metadata(), std::move(next)});
  const Member& member = *beat.after;
  beat.records.push_back(assignment_record(beat.group->id(), member));
  if (member.is_revoking()) start_revocation(turn, beat.group->id(), member);
  return {};
}

void StreamsGroups::add_endpoints(Heartbeat& beat) const {
  std::int32_t& epoch = beat.group->soft().endpoint_epoch;
  if (beat.after->endpoint != beat.before->endpoint || (beat.after->endpoint && beat.tasks_changed())) {
    epoch = epoch_after(epoch);
  }
  HeartbeatResponse& response = beat.result.response;
  // The soft state of a new group is discarded, so its endpoint epoch starts again at 0.
  if (beat.created == nullptr) response.endpoint_information_epoch = epoch;
  if (epoch == beat.request.endpoint_information_epoch) return;
  auto& rows = response.partitions_by_user_endpoint.emplace();
  const auto add = [&](const Member& member) {
    if (!member.endpoint) return;
    auto& row = rows.emplace_back();
    row.user_endpoint.host = Text(member.endpoint->host);
    row.user_endpoint.port = member.endpoint->port;
    row.active_partitions = input_partitions(member, true, *beat.topology, metadata_);
    row.standby_partitions = input_partitions(member, false, *beat.topology, metadata_);
  };
  for (const auto& [id, member] : beat.group->members()) {
    if (id != beat.stored_id && id != beat.after->id) add(*member);
  }
  add(*beat.after);
}

void StreamsGroups::add_statuses(Heartbeat& beat) {
  if (const auto& problem = beat.configured->problem) beat.add_status(problem->status, problem->detail);
  for (const InternalTopic& topic : beat.configured->missing_topics) {
    beat.result.missing_topics.push_back(to_creatable(topic));
  }
  if (const auto& requester = beat.group->soft().shutdown_requested_by) {
    beat.add_status(StreamsStatus::kShutdownApplication,
                    fmt::format("Streams group member {} encountered a fatal error and requested a shutdown for the "
                                "entire application.",
                                *requester));
  }
  std::vector<std::string> missing_tags = beat.config.rack_aware_tags;
  std::erase_if(missing_tags, [&](const std::string& tag) { return beat.after->tags.contains(tag); });
  // Clients of version 0 do not know this status.
  if (missing_tags.empty() || beat.context.api_version < 1) return;
  beat.add_status(StreamsStatus::kMissingClientTags,
                  fmt::format("Missing required client tags for rack-aware standby assignment: [{}]. Configure them "
                              "via 'client.tag.<tagKey>' in your Streams config.",
                              fmt::join(missing_tags, ", ")));
}

}  // namespace dohle::coordinator::streams
