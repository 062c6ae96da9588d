#include "runtime/classic_member.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/log.h>
#include <fmt/format.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/leave_group_request.h>

#include "runtime/client_types.h"
#include "runtime/task_offsets.h"

namespace dohle::v1::streams::detail {
namespace {

runtime::Task<Result<>> create_topics(client::Cluster& cluster, std::vector<InternalTopic> topics,
                                      std::int16_t replication_factor) {
  if (topics.empty()) co_return Result<>();
  protocol::CreateTopicsRequest request;
  request.timeout_ms = static_cast<std::int32_t>(cluster.config().request_timeout_ms);
  for (const InternalTopic& topic : topics) {
    request.topics.push_back(
        {.name = topic.name, .num_partitions = topic.partitions, .replication_factor = replication_factor});
    for (const auto& [name, value] : topic.config)
      request.topics.back().configs.push_back({.name = name, .value = Text(value)});
  }
  client::Admin admin(cluster);
  STREAMS_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  for (const auto& topic : reply.body.topics) {
    const auto code = static_cast<ErrorCode>(topic.error_code);
    if (topic.error_code == 0 || code == ErrorCode::kTopicAlreadyExists) continue;
    const auto cause = client::outcome_of(topic);
    co_return Error{code, fmt::format("Cannot create topic {}: {}", topic.name.get(), cause.error().message)};
  }
  co_return Result<>();
}

Ownership ownership_of(const std::shared_ptr<const TopologyPlan>& plan, const ClassicAssignment& assignment) {
  Ownership ownership;
  ownership.plan = plan;
  ownership.partition_counts = assignment.partitions;
  for (const HostedTasks& host : assignment.hosts) {
    for (const TopicPartition& input : input_partitions(*plan, assignment.partitions, host.tasks.active)) {
      ownership.active[input] = host.server;
    }
    for (const TopicPartition& input : input_partitions(*plan, assignment.partitions, host.tasks.standby)) {
      ownership.standby[input].insert(host.server);
    }
  }
  return ownership;
}

std::vector<AssignedTasks> assign_to(const std::vector<ClassicSubscription>& subscriptions, const TopologyPlan& plan,
                                     const TopicLayout& layout, std::int64_t standby_replicas) {
  const auto groups = to_vector(plan.subtopologies, [&](const Subtopology& subtopology) {
    return TaskGroup{layout.task_counts[subtopology.id], !subtopology.changelog_topics.empty()};
  });
  return assign_tasks(to_vector(subscriptions, &ClassicSubscription::tasks), groups, standby_replicas);
}

}  // namespace

ClassicMember::ClassicMember(Instance& instance, std::size_t thread, client::Cluster& cluster,
                             std::function<void()> wake)
    : Membership(instance, thread, cluster, std::move(wake)),
      protocol_name_(classic_protocol_name(*instance.plan)),
      plan_(instance.plan) {
  if (!metadata_.group_instance_id) metadata_.group_instance_id = thread_id_;
}

runtime::Task<void> ClassicMember::run() {
  constexpr std::int64_t kJoinBackoffMs = 500;
  const auto pass = gate_.enter();
  while (!is_closed_ && !error_) {
    if (must_resign_) lose_membership();
    if (must_leave_) {
      co_await leave(false);
      if (rejected_since_ms_) co_await sleep(kJoinBackoffMs);
      continue;
    }
    if (!is_lost_ && !participant_) join();
    co_await sleep(topic_watch_interval(cluster_).count());
    if (!is_closed_ && !is_waiting() && participant_ && participant_->identity().leads) runtime::spawn(watch_topics());
  }
}

// No coordinator tells a classic group that a topic has been created, deleted or given more partitions.
runtime::Task<void> ClassicMember::watch_topics() {
  if (std::exchange(is_watching_, true)) co_return;
  const auto pass = watch_gate_.enter();
  const Result<Topics> topics = co_await look_up_topics();
  is_watching_ = false;
  const bool has_changed = topics ? !topics->layout.missing.empty() || topics->layout.partitions != partitions_
                                  : !is_recoverable(topics.error());
  if (has_changed && !is_waiting() && participant_) participant_->rejoin("the topics have changed");
}

void ClassicMember::join() {
  const client::ConsumerConfig& consumer = instance_.config.consumer.own;
  // A member joins in the background, so one that misses a rebalance has lost its session too.
  client::GroupConfig config{group_id(), metadata_.group_instance_id, consumer.session_timeout_ms,
                             std::min(consumer.heartbeat_interval_ms, consumer.session_timeout_ms / 3 + 1),
                             std::max(consumer.max_poll_interval_ms, consumer.session_timeout_ms)};
  client::GroupParticipant::Listener listener;
  listener.rebalancing = [this] {
    is_rebalancing_ = true;
    wake_();
  };
  listener.assigned = [this](const client::GroupIdentity&, const auto& bytes) { handle_assignment(bytes); };
  listener.lost = [this] { lose_membership(); };
  listener.refused = [this](const client::KafkaError& failure) { handle_rejection(failure); };
  listener.confirmed = [this](const auto& identity, auto sent) { handle_confirmation(identity, sent); };
  participant_ = std::make_unique<client::GroupParticipant>(
      cluster_, std::move(config), static_cast<client::GroupProtocol&>(*this), std::move(listener));
}

// By instance id, which also removes a crashed predecessor.
runtime::Task<void> ClassicMember::leave(bool keeps_place) {
  constexpr std::int64_t kLeaveTimeoutMs = 5000;
  constexpr std::int16_t kFirstStaticVersion = 3;
  must_leave_ = true;
  if (const auto participant = std::move(participant_)) co_await participant->close();
  must_leave_ = false;
  if (keeps_place || is_fenced_) co_return;
  protocol::LeaveGroupRequest request;
  request.group_id = Text(group_id());
  request.members.emplace_back().group_instance_id = Text(*metadata_.group_instance_id);
  (void)co_await client::send_to_group(cluster_, group_id(), std::move(request),
                                       {.timeout_ms = kLeaveTimeoutMs, .min_version = kFirstStaticVersion});
}

runtime::Task<void> ClassicMember::leave_for_good() {
  // The leader tells all members, in the assignment that follows.
  if (instance_.stops_application && participant_ && !error_) {
    participant_->rejoin("the application is shutting down");
    const std::int64_t deadline_ms = runtime::deadline_ms(now_ms(), instance_.config.consumer.own.session_timeout_ms);
    while (!error_ && !must_leave_ && !cluster_.closed() && now_ms() < deadline_ms) {
      co_await runtime::sleep_for(std::chrono::milliseconds(50));
    }
  }
  if (participant_) co_await leave(instance_.config.consumer.own.group_instance_id && !error_);
  cluster_.cut();
  co_await watch_gate_.wait_empty();
}

void ClassicMember::lose_membership() {
  if (!must_resign_ && !is_lost_)
    log::warn("streams", "Lost membership of group {}; closing tasks and joining again", group_id());
  mark_lost();
  held_.clear();
  must_rejoin_ = false;
  must_leave_ = true;
  interrupt();
  wake_();
}

void ClassicMember::acknowledge() {
  if (!target_) return;
  held_ = target_->active;
  if (std::exchange(must_rejoin_, false) && participant_) participant_->rejoin("it has released tasks");
}

// The thread keeps its tasks through a rebalance, and commits under the new generation as soon as it is known.
void ClassicMember::handle_confirmation(const client::GroupIdentity& identity, runtime::MonotonicTime sent) {
  if (must_leave_) return;
  metadata_.member_id = identity.member_id;
  metadata_.generation = identity.generation;
  lease_end_ms_ = std::max(lease_end_ms_, sent.ms() + instance_.config.consumer.own.session_timeout_ms * 2 / 3);
  rejected_since_ms_.reset();
  wake_();
}

void ClassicMember::handle_rejection(const client::KafkaError& failure) {
  const auto code = static_cast<ErrorCode>(failure.code);
  if (must_leave_) return;
  if (code == ErrorCode::kInconsistentGroupProtocol) {
    if (target_) lose_membership();
    wait_to_join(
        code, fmt::format(
                  "Its members run another topology, use another group.protocol, or are not C++ instances; stop all of "
                  "them{}",
                  plan_->graph.has_patterns() ? ". A topology with a topic pattern needs group.protocol=classic" : ""));
    must_leave_ = true;
  } else if (code != ErrorCode::kBrokerNotAvailable) {
    is_fenced_ = code == ErrorCode::kFencedInstanceId;
    if (is_fenced_) mark_lost();
    fail_to_join(code, failure.message);
  }
  interrupt();
  wake_();
}

void ClassicMember::handle_assignment(const std::vector<std::uint8_t>& bytes) {
  if (must_leave_ || error_) return;
  const std::optional<ClassicAssignment> assignment = decode_classic_assignment(bytes);
  // The coordinator gives a static member its predecessor's assignment, which may be out of date.
  const bool is_inherited = !assignment || assignment->join_id != join_id_;
  if (assignment && assignment->error_code == 0) {
    if (const Result<> adopted = adopt(*assignment); !adopted) error_ = adopted.error();
  } else if (!is_inherited) {
    error_ = {static_cast<ErrorCode>(assignment->error_code),
              fmt::format("Group {}: {}", group_id(), assignment->error_message), true};
  }
  is_rebalancing_ = is_inherited;
  if (is_inherited) participant_->rejoin("it has replaced a member");
  wake_();
}

Result<> ClassicMember::adopt(const ClassicAssignment& assignment) {
  if (plan_->graph.has_patterns() && map_keys(assignment.partitions) != map_keys(partitions_)) {
    STREAMS_ASSIGN(plan_, resolve_patterns(*instance_.plan, map_keys(assignment.partitions)));
  }
  partitions_ = assignment.partitions;
  for (const auto* tasks : {&assignment.tasks.active, &assignment.tasks.standby}) {
    for (const TaskId task : *tasks) {
      if (task.partition >= 0 && !input_partitions(*plan_, partitions_, {task}).empty()) continue;
      return Error{ErrorCode::kStreamsInvalidTopology, "The leader assigned the unknown task " + task.to_string(),
                   true};
    }
  }
  target_ = {plan_, assignment.tasks.active, assignment.tasks.standby};
  held_.insert(target_->active.begin(), target_->active.end());
  // The coordinator lets the offsets of a topic expire unless a member has subscribed to it.
  must_rejoin_ = assignment.tasks.must_rejoin || (plan_ != subscribed_plan_ && participant_->identity().leads);
  instance_.set_ownership(ownership_of(plan_, assignment));
  return {};
}

std::vector<client::GroupProtocol::Offer> ClassicMember::offers(std::int32_t generation) {
  if (generation < 0 && target_) lose_membership();  // the coordinator has not recognized it
  join_id_ = cluster_.shard().random().uuid().low;
  ClassicSubscription subscription{.join_id = join_id_,
                                   .server = instance_.config.server.value_or(HostInfo()),
                                   .stops_application = is_closed_ && instance_.stops_application,
                                   .tasks = {.process_id = instance_.directory.process_id(), .active = held_}};
  if (target_) subscription.tasks.standby = target_->standby;
  subscription.tasks.stored = instance_.directory.stored_tasks();
  subscribed_plan_ = plan_;
  return {{protocol_name_, encode(subscription, *plan_)}};
}

runtime::Task<Result<ClassicMember::Topics>> ClassicMember::look_up_topics() {
  std::shared_ptr<const TopologyPlan> plan = instance_.plan;
  std::optional<std::vector<std::string>> names;
  if (!plan->graph.has_patterns()) {
    names.emplace();
    for (const Subtopology& subtopology : plan->subtopologies) {
      for (std::string& topic : input_topics_of(subtopology)) names->push_back(std::move(topic));
      for (const InternalTopic& topic : subtopology.changelog_topics) names->push_back(topic.name);
    }
  }
  STREAMS_CO_ASSIGN(const auto topics, co_await existing_topics(cluster_, std::move(names)));
  PartitionCounts existing;
  for (const client::TopicInfo& topic : topics) {
    if (!topic.internal) existing[topic.name] = static_cast<std::int32_t>(topic.partitions.size());
  }
  if (plan->graph.has_patterns()) {
    STREAMS_CO_ASSIGN(plan, resolve_patterns(*plan, map_keys(existing)));
  }
  STREAMS_CO_ASSIGN(TopicLayout layout, lay_out_topics(*plan, existing));
  co_return Topics{plan, std::move(layout)};
}

runtime::Task<Result<ClassicMember::Topics>> ClassicMember::prepare_topics() {
  // A source topic that has just been created may not have reached every broker.
  constexpr int kMaxAttempts = 7;
  Result<Topics> topics = co_await look_up_topics();
  for (int attempt = 1; attempt < kMaxAttempts; ++attempt) {
    if (topics || topics.error().code != ErrorCode::kUnknownTopicOrPartition || is_closed_) break;
    co_await runtime::sleep_for(std::chrono::milliseconds(500));
    topics = co_await look_up_topics();
  }
  if (!topics) co_return topics;
  const auto replication_factor = static_cast<std::int16_t>(instance_.config.replication_factor);
  STREAMS_CO_TRY(co_await create_topics(cluster_, topics->layout.missing, replication_factor));
  co_return topics;
}

// An error that no retry can fix is sent to all members.
runtime::Task<client::Answer<client::GroupProtocol::Assignments>> ClassicMember::lead(std::string /*protocol*/,
                                                                                      std::vector<Member> members) {
  Result<Topics> topics = co_await prepare_topics();
  if (!topics && is_recoverable(topics.error())) {
    co_return client::failure(protocol::ErrorCode::kRequestTimedOut, topics.error().message);
  }
  std::ranges::sort(members, {}, &Member::instance_id);
  std::vector<ClassicSubscription> subscriptions;
  for (const Member& member : members) {
    const std::optional<ClassicSubscription> subscription = decode_classic_subscription(member.metadata);
    subscriptions.push_back(subscription.value_or(ClassicSubscription()));
    if (!subscription) {
      topics = Error{ErrorCode::kInvalidRequest, fmt::format("The subscription of member {} is malformed", member.id)};
    } else if (subscription->stops_application) {
      topics = Error{ErrorCode::kUnknownServerError,
                     fmt::format("Member {} has requested a shutdown of the application", member.id)};
    }
  }
  ClassicAssignment assignment;
  std::vector<AssignedTasks> tasks(members.size());
  if (topics) {
    tasks = assign_to(subscriptions, *topics->plan, topics->layout, instance_.config.standby_replicas);
    assignment.partitions = topics->layout.partitions;
  } else {
    assignment.error_code = static_cast<std::int16_t>(topics.error().code);
    assignment.error_message = topics.error().message;
  }
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (!subscriptions[i].server.host.empty()) assignment.hosts.push_back({subscriptions[i].server, tasks[i]});
  }
  Assignments encoded;
  for (std::size_t i = 0; i < members.size(); ++i) {
    assignment.join_id = subscriptions[i].join_id;
    assignment.tasks = tasks[i];
    encoded[members[i].id] = encode(assignment, topics ? *topics->plan : *instance_.plan);
  }
  co_return encoded;
}

}  // namespace dohle::v1::streams::detail
