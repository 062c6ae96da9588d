// Requests of other voters, of observers and of tools.
#include <algorithm>
#include <type_traits>

#include "raft_node.h"
#include "wire.h"

namespace dohle::raft {

namespace {

std::int64_t wall_of(TimeMs time, TimeMs now, std::int64_t wall_now_ms) {
  return time < 0 ? -1 : wall_now_ms - (now - time);
}

}  // namespace

bool RaftNodeImpl::is_our_cluster(const std::optional<Text>& cluster_id) const {
  return !cluster_id || *cluster_id == std::string_view(config_.cluster_id);
}

// ---- elections

template <typename Response, typename Request>
runtime::Task<Response> RaftNodeImpl::ask_core(const Request& request, RequestContext context) {
  if (!is_our_cluster(request.cluster_id)) co_return Response{.error_code = number(ErrorCode::kInconsistentClusterId)};
  const auto call = wire::to_call(request);
  if (!call) co_return Response{.error_code = number(ErrorCode::kInvalidRequest)};
  auto reply = core_.handle(*call, now());
  co_await settle();
  if (failed_) co_return Response{.error_code = number(ErrorCode::kUnknownServerError)};
  if constexpr (std::is_same_v<Response, protocol::VoteResponse>) {
    if (unsaved_state_) reply.granted = false;  // a restart would forget the vote
    if (!reply.granted) log_withheld_vote(*call);
  }
  co_return wire::to_response(reply, context);
}

runtime::Task<protocol::VoteResponse> RaftNodeImpl::handle(const protocol::VoteRequest& request,
                                                           RequestContext context) {
  return ask_core<protocol::VoteResponse>(request, context);
}

runtime::Task<protocol::BeginQuorumEpochResponse> RaftNodeImpl::handle(const protocol::BeginQuorumEpochRequest& request,
                                                                       RequestContext context) {
  return ask_core<protocol::BeginQuorumEpochResponse>(request, context);
}

runtime::Task<protocol::EndQuorumEpochResponse> RaftNodeImpl::handle(const protocol::EndQuorumEpochRequest& request,
                                                                     RequestContext context) {
  return ask_core<protocol::EndQuorumEpochResponse>(request, context);
}

// ---- replication

runtime::Task<protocol::FetchResponse> RaftNodeImpl::handle(const protocol::FetchRequest& request,
                                                            RequestContext context) {
  using Response = protocol::FetchResponse;
  if (!is_our_cluster(request.cluster_id)) co_return Response{.error_code = number(ErrorCode::kInconsistentClusterId)};
  const auto call = wire::to_call(request);
  if (!call) co_return Response{.error_code = number(ErrorCode::kInvalidRequest)};
  const std::int32_t max_bytes = request.max_bytes;
  TimeMs max_wait_ms = request.max_wait_ms;
  note_health_report(request);
  if (max_wait_ms < 0) {
    co_return wire::to_response(FetchReply{.head = core_.head(ErrorCode::kInvalidRequest)}, log_->start(), context);
  }
  const auto pass = gate_.enter();
  const TimeMs delay_ms = is_leader() ? std::min(core_.leading()->progress.fetch_delay(call->replica), max_wait_ms) : 0;
  if (delay_ms > 0) {
    co_await runtime::sleep_for(std::chrono::milliseconds(delay_ms), &stop_);
    max_wait_ms -= delay_ms;
  }
  Response response = co_await fetch_now(*call, max_bytes, context);
  const auto& partition = response.responses[0].partitions[0];
  const bool says_something = partition.error_code != 0 || !partition.records->empty() ||
                              partition.diverging_epoch.epoch >= 0 || partition.snapshot_id.epoch >= 0 ||
                              call->high_watermark.value() < partition.high_watermark;
  if (says_something || max_wait_ms == 0 || stopping_ || failed_) co_return response;

  const auto parked = parked_fetches_.emplace(parked_fetches_.end());
  const runtime::TimerId timer = around_.shard.executor().start_timer(
      std::chrono::milliseconds(max_wait_ms), [promise = *parked]() mutable { promise.try_set(false); });
  const bool woken = co_await parked->future();
  around_.shard.executor().cancel_timer(timer);
  parked_fetches_.erase(parked);
  if (!woken) co_return response;
  co_return co_await fetch_now(*call, max_bytes, context);
}

runtime::Task<protocol::FetchResponse> RaftNodeImpl::fetch_now(FetchCall call, std::int32_t max_bytes,
                                                               RequestContext context) {
  FetchReply reply = core_.handle(call, now());
  const LeaderEpoch epoch = core_.epoch();
  co_await settle();
  runtime::Fragments records;
  if (reply.head.error == ErrorCode::kNone && !reply.diverging && !reply.snapshot) {
    const auto limit = static_cast<std::uint32_t>(std::max(max_bytes, 1));
    auto read = co_await log_->read(call.offset, Offset(storage::kMaxLong), std::min(limit, kMaxFetchBytes));
    if (read) {
      records = std::move(*read);
    } else {
      reply.head.error = ErrorCode::kUnknownServerError;
    }
  }
  if (core_.epoch() != epoch || (reply.head.error == ErrorCode::kNone && !core_.is_leader())) {
    reply = core_.handle(call, now());  // the epoch ended while the log was read
    co_await settle();
    records.clear();
  }
  if (failed_) reply.head = {.error = ErrorCode::kUnknownServerError};  // its epoch may not be on disk
  auto response = wire::to_response(reply, log_->start(), context);
  response.responses[0].partitions[0].records = protocol::Records(std::move(records));
  co_return response;
}

void RaftNodeImpl::wake_fetches() {
  for (auto& parked : parked_fetches_) parked.try_set(true);
}

runtime::Task<protocol::FetchSnapshotResponse> RaftNodeImpl::handle(const protocol::FetchSnapshotRequest& request,
                                                                    RequestContext context) {
  using Response = protocol::FetchSnapshotResponse;
  if (!is_our_cluster(request.cluster_id)) co_return Response{.error_code = number(ErrorCode::kInconsistentClusterId)};
  const auto call = wire::to_call(request);
  if (!call) co_return Response{.error_code = number(ErrorCode::kInvalidRequest)};
  if (!wire::names_metadata(request)) {
    FetchSnapshotReply reply{.head = core_.head(ErrorCode::kUnknownTopicOrPartition)};
    Response response = wire::to_response(reply, context);
    response.topics[0].name = request.topics[0].name.str();
    response.topics[0].partitions[0].index = request.topics[0].partitions[0].partition;
    response.topics[0].partitions[0].current_leader = {};
    co_return response;
  }
  runtime::FileRef file;
  std::uint64_t size = 0;
  if (log_->has_snapshot(call->snapshot)) {
    if (auto opened = log_->snapshot_file(call->snapshot)) {
      file = std::move(*opened);
      size = file->size().value_or(0);
    }
  }
  const FetchSnapshotReply reply = core_.handle(*call, static_cast<std::int64_t>(size), now());
  const std::int32_t max_bytes = request.max_bytes;
  co_await settle();
  if (failed_) co_return Response{.error_code = number(ErrorCode::kUnknownServerError)};
  Response response = wire::to_response(reply, context);
  if (reply.head.error == ErrorCode::kNone) {
    const auto position = static_cast<std::uint64_t>(call->position);
    const auto length = std::min<std::uint64_t>(size - position, static_cast<std::uint64_t>(std::max(max_bytes, 0)));
    runtime::Fragments bytes;
    if (length > 0) bytes.emplace_back(runtime::FileRange{.file = file, .offset = position, .length = length});
    response.topics[0].partitions[0].unaligned_records = protocol::Records(std::move(bytes));
  }
  co_return response;
}

// ---- tools

runtime::Task<protocol::DescribeQuorumResponse> RaftNodeImpl::handle(const protocol::DescribeQuorumRequest& request,
                                                                     RequestContext context) {
  protocol::DescribeQuorumResponse response;
  const auto refuse = [&response](const Text& topic, std::int32_t index, ErrorCode error) {
    auto& out = response.topics.emplace_back();
    out.topic_name = topic.str();
    auto& partition = out.partitions.emplace_back();
    partition.partition_index = index;
    partition.error_code = number(error);
    partition.error_message = Text(protocol::message(error));
  };
  if (!wire::names_metadata(request)) {
    for (const auto& topic : request.topics) {
      for (const auto& partition : topic.partitions) {
        refuse(topic.topic_name, partition.partition_index, ErrorCode::kUnknownTopicOrPartition);
      }
    }
    co_return response;
  }
  if (!is_leader()) {
    refuse(Text(kMetadataTopic), 0, ErrorCode::kNotLeaderOrFollower);
    co_return response;
  }
  if (protocol::has_health_reports(request.unknown_tags)) {
    protocol::add_health_reports(response.unknown_tags, health_reports());
  }
  auto& topic = response.topics.emplace_back();
  topic.topic_name = kMetadataTopic;
  auto& out = topic.partitions.emplace_back();
  out.leader_id = config_.node_id;
  out.leader_epoch = core_.epoch().value();
  out.high_watermark = core_.high_watermark().value_or(kNoOffset).value();
  const TimeMs time = now();
  const auto state_of = [&](const ReplicaProgress& progress) {
    protocol::DescribeQuorumResponse::ReplicaState state;
    const bool self = progress.key.id == config_.node_id;
    state.replica_id = progress.key.id;
    state.log_end_offset = self ? log_->end().offset.value() : progress.end.value_or(kNoOffset).value();
    state.last_fetch_timestamp = self ? wall_ms() : wall_of(progress.last_fetch, time, wall_ms());
    state.last_caught_up_timestamp = self ? wall_ms() : wall_of(progress.last_caught_up, time, wall_ms());
    if (context.version >= 2) state.replica_directory_id = progress.key.directory_or_zero();
    return state;
  };
  for (const ReplicaProgress& voter : core_.leading()->progress.voters()) {
    out.current_voters.push_back(state_of(voter));
    if (context.version < 2) continue;
    auto& node = response.nodes.emplace_back();
    node.node_id = voter.key.id;
    fill_listeners(node.listeners, voter.endpoints);
  }
  for (const ReplicaProgress& observer : core_.observers(time)) out.observers.push_back(state_of(observer));
  co_return response;
}

}  // namespace dohle::raft
