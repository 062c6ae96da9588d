#include <coordinator/group/group_coordinator.h>

#include <array>
#include <tuple>

#include <base/log.h>
#include <coordinator/core/partition_runtime.h>

#include "group/machine/group_machine.h"
#include "group/machine/group_partition.h"

namespace dohle::coordinator {

using protocol::ErrorCode;
using runtime::Task;

namespace {

Task<void> remove_deleted_topics(GroupPin found, std::vector<DeletedTopic> topics) {
  const auto done = co_await found.run([&](Turn& turn) { found->machine().topics_deleted(turn, topics); });
  if (done) co_return;
  log::info("coordinator", "offsets of deleted topics cannot be removed yet: {}", protocol::name(done.error()));
}

Task<void> start_added_partitions(GroupPin found, TopicGrowth growth) {
  // The turn only starts timers, which retry their writes.
  std::ignore = co_await found.run([&](Turn& turn) { found->machine().added_partitions().on_growth(turn, growth); });
}

}  // namespace

GroupCoordinator::GroupCoordinator(runtime::Shard& shard, PartitionWriter& writer, ShareStatePersister& persister,
                                   runtime::SettledClock& clock, const MetadataView& metadata, GroupConfig config)
    : shard_(shard),
      writer_(writer),
      persister_(persister),
      clock_(clock),
      metadata_(metadata),
      config_(std::move(config)) {}

void GroupCoordinator::elected(std::int32_t partition, LeaderEpoch epoch) {
  // A runtime that has closed itself is replaced even in the same epoch.
  const auto led = partitions_.pin(partition);
  if (led.partition != nullptr && led->state() == PartitionRuntime::State::kClosed) partitions_.resign(partition);
  auto machine = std::make_unique<GroupMachine>(config_, shard_.random(), metadata_);
  const RuntimeConfig config{.load_buffer_bytes = static_cast<std::size_t>(config_.offsets_load_buffer_bytes),
                             .max_batch_bytes = static_cast<std::size_t>(config_.max_batch_bytes),
                             .append_linger_ms = config_.append_linger_ms,
                             .commit_timeout_ms = config_.offsets_commit_timeout_ms,
                             .compression = config_.offsets_compression};
  if (!partitions_.elect(partition, epoch, std::move(machine), writer_, persister_, clock_, config)) return;
  log::debug("coordinator", "partition {}: loading in epoch {}", partition, epoch.value());
}

void GroupCoordinator::resigned(std::int32_t partition, std::optional<LeaderEpoch> epoch) {
  const auto led = partitions_.pin(partition);
  if (led.partition == nullptr || (epoch && *epoch < led->epoch())) return;
  log::debug("coordinator", "partition {}: unloaded", partition);
  partitions_.resign(partition);
}

Task<void> GroupCoordinator::stop() { return partitions_.stop(); }

bool GroupCoordinator::is_active(std::int32_t partition) const { return partitions_.is_active(partition); }

std::vector<CommittedPosition> GroupCoordinator::committed_positions(std::int32_t partition) const {
  std::vector<CommittedPosition> out;
  if (!is_active(partition)) return out;
  for (const auto& [group, topics] : partitions_.all().at(partition)->machine().offsets().all()) {
    for (const auto& [topic, partitions] : topics) {
      for (const auto& [number, committed] : partitions) out.push_back({group, {topic, number}, committed.offset});
    }
  }
  return out;
}

GroupCounts GroupCoordinator::counts() const {
  GroupCounts out;
  for (const std::string_view state : kClassicStateNames) out.classic[std::string(state)] = 0;
  for (const std::string_view state : kConsumerStateNames) out.consumer[std::string(state)] = 0;
  for (const std::string_view state : streams::kStateNames) out.streams[std::string(state)] = 0;
  for (const std::string_view state : share::kStateNames) out.share[std::string(state)] = 0;
  const std::map by_type{std::pair(GroupType::kClassic, &out.classic), std::pair(GroupType::kConsumer, &out.consumer),
                         std::pair(GroupType::kShare, &out.share), std::pair(GroupType::kStreams, &out.streams)};
  for (const auto& [id, partition] : partitions_.all()) {
    if (partition->state() != PartitionRuntime::State::kActive) continue;
    GroupMachine& machine = partition->machine();
    for (const auto& [name, group] : machine.groups().all()) {
      ++(*by_type.at(group->type()))[std::string(group->state_name())];
    }
    out.share_rebalances += machine.share().rebalances();
    out.streams_rebalances += machine.streams().rebalances();
    out.consumer_rebalances += machine.consumer().rebalances();
  }
  return out;
}

void GroupCoordinator::topics_deleted(const std::vector<DeletedTopic>& topics) {
  for (const auto& [id, partition] : partitions_.all()) {
    runtime::spawn(remove_deleted_topics(partitions_.pin(id), topics));
  }
}

void GroupCoordinator::partitions_added(const TopicGrowth& growth) {
  for (const auto& [id, partition] : partitions_.all()) {
    runtime::spawn(start_added_partitions(partitions_.pin(id), growth));
  }
}

void GroupCoordinator::logs_truncated(const std::set<TopicIdPartition>& partitions) {
  for (const auto& [id, partition] : partitions_.all()) {
    if (is_active(id)) partition->machine().truncated_offsets().on_truncation(partitions);
  }
}

std::optional<std::set<TopicIdPartition>> GroupCoordinator::unverified_partitions() const {
  std::set<TopicIdPartition> unverified;
  bool is_loading = false;
  for (const auto& [id, partition] : partitions_.all()) {
    is_loading |= partition->state() == PartitionRuntime::State::kLoading;
    if (is_active(id)) partition->machine().truncated_offsets().add_unverified(unverified);
  }
  if (unverified.empty() && !is_loading) return std::nullopt;
  return unverified;
}

Task<void> GroupCoordinator::verify_offsets(std::map<TopicIdPartition, std::int64_t> ends) {
  for (const std::int32_t id : map_keys(partitions_.all())) {
    const auto found = partitions_.pin(id);
    std::ignore = co_await found.run([&](Turn& turn) { found->machine().truncated_offsets().verify(turn, ends); });
  }
}

Task<protocol::JoinGroupResponse> GroupCoordinator::join_group(std::int32_t partition, RequestContext context,
                                                               const protocol::JoinGroupRequest& request) {
  ErrorCode invalid = check_group_id(request.group_id);
  if (invalid == ErrorCode::kNone && (request.session_timeout_ms < config_.min_session_timeout_ms ||
                                      request.session_timeout_ms > config_.max_session_timeout_ms)) {
    invalid = ErrorCode::kInvalidSessionTimeout;
  }
  const auto found = partitions_.pin(partition, invalid);
  protocol::JoinGroupResponse response;
  if (found.error != ErrorCode::kNone) {
    // Kafka names the member in what it finds before it asks the partition, and not after.
    response = join_error(found.error == ErrorCode::kNotCoordinator ? "" : request.member_id.get(), found.error);
  } else {
    runtime::Promise<protocol::JoinGroupResponse> promise;
    auto future = promise.future();
    auto done = co_await found.run([&](Turn& turn) {
      found->machine().join(turn, context, request,
                            [promise](auto answer) mutable { promise.try_set(std::move(answer)); });
    });
    if (!done) promise.try_set(join_error({}, done.error()));
    response = co_await future;
  }
  // "No protocol" is the empty string before version 7, and null from then on.
  if (context.api_version < 7 && !response.protocol_name) response.protocol_name = Text();
  if (context.api_version >= 7 && response.protocol_name && response.protocol_name->empty()) {
    response.protocol_name.reset();
  }
  co_return response;
}

Task<protocol::SyncGroupResponse> GroupCoordinator::sync_group(std::int32_t partition, RequestContext context,
                                                               const protocol::SyncGroupRequest& request) {
  // From version 5 on they are mandatory, though nullable.
  if (context.api_version >= 5 && (!request.protocol_type || !request.protocol_name)) {
    co_return sync_error(ErrorCode::kInconsistentGroupProtocol);
  }
  const auto found = partitions_.pin(partition, check_group_id(request.group_id));
  runtime::Promise<protocol::SyncGroupResponse> promise;
  auto future = promise.future();
  auto done = co_await found.run([&](Turn& turn) {
    found->machine().sync(turn, request, [promise](auto answer) mutable { promise.try_set(std::move(answer)); });
  });
  if (!done) promise.try_set(sync_error(done.error()));
  co_return co_await future;
}

Task<protocol::HeartbeatResponse> GroupCoordinator::heartbeat(std::int32_t partition, RequestContext,
                                                              const protocol::HeartbeatRequest& request) {
  const auto found = partitions_.pin(partition, check_group_id(request.group_id));
  const auto done = co_await found.run([&](Turn& turn) -> Decision<runtime::Unit> {
    const ErrorCode refused = found->machine().heartbeat(turn, request);
    if (refused != ErrorCode::kNone) return std::unexpected(refused);
    return runtime::Unit{};
  });
  protocol::HeartbeatResponse response;
  // While loading nobody can know better: the member is to carry on.
  if (!done && done.error() != ErrorCode::kCoordinatorLoadInProgress) response.error_code = number(done.error());
  co_return response;
}

Task<protocol::LeaveGroupResponse> GroupCoordinator::leave_group(std::int32_t partition, RequestContext context,
                                                                 const protocol::LeaveGroupRequest& request) {
  const auto found = partitions_.pin(partition, check_group_id(request.group_id));
  auto done = co_await found.run([&](Turn& turn) -> Decision<protocol::LeaveGroupResponse> {
    protocol::LeaveGroupResponse out;
    found->machine().leave(turn, normalized(request, context.api_version), out);
    return out;
  });
  if (!done) co_return protocol::LeaveGroupResponse{.error_code = number(done.error())};
  if (context.api_version < 3) co_return protocol::LeaveGroupResponse{.error_code = done->members.at(0).error_code};
  co_return std::move(*done);
}

}  // namespace dohle::coordinator
