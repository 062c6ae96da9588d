#include "node/controller_calls.h"

#include <chrono>
#include <utility>

#include <base/backoff.h>
#include <base/reader.h>
#include <protocol/messages/alter_replica_log_dirs_request.h>
#include <protocol/messages/broker_heartbeat_request.h>
#include <protocol/messages/describe_log_dirs_request.h>

#include "handlers/controller_requests.h"
#include "node/broker_part.h"
#include "node/quorum_part.h"
#include "shard/partition_calls.h"

namespace dohle::broker {
namespace {

constexpr std::chrono::milliseconds kFirstCallPollRetry{20};
constexpr std::chrono::milliseconds kMaxCallPollRetry{500};

runtime::Task<std::optional<metadata::ReplicaLog>> report_replica_log(BrokerShard& shard,
                                                                      metadata::ReplicaLogRequest request) {
  const auto replica = shard.replica_of(request.id);
  if (!replica || !(*replica)->check_epoch(request.current_leader_epoch)) co_return std::nullopt;
  co_return describe_replica_log((*replica)->log());
}

template <typename Request, typename Service>
runtime::Task<Blob> execute_kafka_call(Answer<typename Request::Response> (*execute)(BrokerShard&, const Request&,
                                                                                     AllShards<Service>),
                                       BrokerPart* part, Bytes body, std::int16_t version) {
  Reader reader(body);
  const auto request = Request::decode(reader, version);
  if (!request) co_return Blob();
  const auto response = co_await execute(part->broker().at(0), *request, part->services().all<Service>());
  co_return response ? metadata::encode_call_body(*response, version) : Blob();
}

runtime::Task<Blob> execute_call(BrokerPart* part, metadata::CallKind kind, Bytes body) {
  if (kind == metadata::CallKind::kReplicaLogs) {
    const auto logs =
        co_await call_partitions(part->broker().at(0), metadata::decode_log_requests(body), &report_replica_log);
    co_return metadata::encode_replica_logs(logs);
  }
  if (kind == metadata::CallKind::kDescribeLogDirs) {
    co_return co_await execute_kafka_call(&describe_log_dirs, part, body, metadata::kDescribeLogDirsCallVersion);
  }
  if (kind == metadata::CallKind::kAlterReplicaLogDirs) {
    co_return co_await execute_kafka_call(&alter_replica_log_dirs, part, body,
                                          metadata::kAlterReplicaLogDirsCallVersion);
  }
  co_return Blob();
}

}  // namespace

void ControllerCalls::start() { runtime::spawn(poll(gate_.enter())); }

runtime::Task<void> ControllerCalls::stop() {
  stop_.stop();
  co_await gate_.wait_empty();
}

runtime::Task<void> ControllerCalls::poll([[maybe_unused]] runtime::Gate::Pass pass) {
  std::int64_t last_id = 0;
  std::int64_t failures = 0;
  while (!stop_.stopped()) {
    std::optional<metadata::CallFrame> call;
    if (parts_.lifecycle.controller_has_calls()) {
      metadata::CallFrame frame{.broker_epoch = parts_.lifecycle.broker_epoch(), .id = last_id};
      call = co_await send(&parts_.quorum.poll_channel(), std::move(frame));
    }
    if (!call) {
      co_await runtime::sleep_for(exponential_backoff(kFirstCallPollRetry, kMaxCallPollRetry, failures++), &stop_);
      continue;
    }
    failures = 0;
    if (call->kind == metadata::CallKind::kNone || stop_.stopped()) continue;
    last_id = call->id;
    runtime::spawn(serve(gate_.enter(), std::move(*call)));
  }
}

// If the result is lost, the call times out, and the controller makes another.
runtime::Task<void> ControllerCalls::serve([[maybe_unused]] runtime::Gate::Pass pass, metadata::CallFrame call) {
  Blob result = co_await execute_call(&parts_.broker, call.kind, call.body.get());
  call.body = std::move(result);
  co_await send(&parts_.quorum.result_channel(), std::move(call));
}

runtime::Task<std::optional<metadata::CallFrame>> ControllerCalls::send(metadata::ControllerChannel* channel,
                                                                        metadata::CallFrame frame) {
  protocol::BrokerHeartbeatRequest request;
  request.broker_id = parts_.node_id;
  metadata::add_call_frame(request.unknown_tags, frame);
  metadata::ControllerRequestContext context;
  context.api_version = protocol::BrokerHeartbeatRequest::kMaxVersion;
  auto sent = channel->send(request, std::move(context));
  const auto response = co_await std::move(sent);
  co_return response ? metadata::read_call_frame(response->unknown_tags) : std::nullopt;
}

}  // namespace dohle::broker
