#include <controller/balancing/disk_client.h>

#include <chrono>
#include <utility>

#include <base/reader.h>
#include <placement/latency_report.h>
#include <protocol/error_code.h>
#include <protocol/messages/alter_replica_log_dirs_request.h>
#include <protocol/messages/describe_log_dirs_request.h>

namespace dohle::metadata {
namespace {

template <typename Request>
runtime::Task<Result<Blob>> call_disks_directly(std::shared_ptr<transport::Peer> peer, Request request,
                                                std::int16_t version) {
  constexpr std::chrono::seconds kTimeout{5};
  DOHLE_CO_ASSIGN(const auto reply, co_await peer->call(request, kTimeout));
  co_return encode_call_body(reply.message, version);
}

template <typename Request>
runtime::Task<Result<Blob>> call_disks(BrokerCalls& calls, BrokerRef broker, CallKind kind, const Request& request,
                                       std::int16_t version) {
  return calls.call(std::move(broker), kind, encode_call_body(request, version),
                    [request, version](std::shared_ptr<transport::Peer> peer) {
                      return call_disks_directly(std::move(peer), request, version);
                    });
}

// The response views `body`.
template <typename Response>
Result<Response> decode_disk_result(const Result<Blob>& body, std::int16_t version) {
  if (!body) return std::unexpected(body.error());
  Reader reader(body->get());
  return Response::decode(reader, version);
}

}  // namespace

runtime::Task<Result<Blob>> describe_disks(BrokerCalls* calls, BrokerRef broker) {
  protocol::DescribeLogDirsRequest request;
  request.topics.reset();
  placement::add_latency_report(request.unknown_tags);
  return call_disks(*calls, std::move(broker), CallKind::kDescribeLogDirs, request, kDescribeLogDirsCallVersion);
}

void add_disks(placement::Cluster& cluster, std::int32_t broker, const Result<Blob>& description) {
  const auto response = decode_disk_result<protocol::DescribeLogDirsResponse>(description, kDescribeLogDirsCallVersion);
  if (response) {
    cluster.add_log_dirs(broker, *response);
  } else {
    cluster.broker(broker)->why_disks_unknown = response.error().message;
  }
}

runtime::Task<std::map<TopicPartition, std::string>> start_disk_moves(BrokerCalls* calls, BrokerRef broker,
                                                                      std::vector<placement::DiskMove> moves) {
  std::map<std::string, std::map<std::string, std::vector<std::int32_t>>> by_path;
  for (const auto& [id, destination] : moves) by_path[destination.path][id.topic].push_back(id.partition);
  protocol::AlterReplicaLogDirsRequest request;
  for (auto& [path, topics] : by_path) {
    request.dirs.emplace_back().path = Text(path);
    for (auto& [topic, partitions] : topics)
      request.dirs.back().topics.push_back({Text(topic), std::move(partitions), {}});
  }
  const auto body = co_await call_disks(*calls, std::move(broker), CallKind::kAlterReplicaLogDirs, request,
                                        kAlterReplicaLogDirsCallVersion);
  const auto reply = decode_disk_result<protocol::AlterReplicaLogDirsResponse>(body, kAlterReplicaLogDirsCallVersion);
  std::map<TopicPartition, std::string> failures;
  if (!reply) {
    for (const placement::DiskMove& move : moves) failures[move.partition] = reply.error().message;
    co_return failures;
  }
  for (const auto& topic : reply->results) {
    for (const auto& partition : topic.partitions) {
      const protocol::ErrorCode error = protocol::error_code_from(partition.error_code);
      if (error == protocol::ErrorCode::kNone || error == protocol::ErrorCode::kReplicaNotAvailable) continue;
      failures[{topic.topic_name.str(), partition.partition_index}] = protocol::message(error);
    }
  }
  co_return failures;
}

}  // namespace dohle::metadata
