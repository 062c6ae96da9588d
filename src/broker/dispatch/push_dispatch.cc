#include "dispatch/push_dispatch.h"

#include <cstddef>
#include <utility>
#include <vector>

#include <replication/push_protocol.h>
#include <replication/replicator.h>
#include <runtime/shard.h>
#include <runtime/start_all.h>
#include <security/authorizer.h>

#include "dispatch/dispatcher.h"

namespace dohle::broker {
namespace {

using replication::PushFrame;
using replication::PushResults;
using replication::Replicator;

runtime::Task<PushResults> deliver_heartbeat(Broker& broker, ServiceTable& services, const PushFrame& frame) {
  std::vector<runtime::Task<runtime::Unit>> calls;
  calls.reserve(broker.shard_count());
  for (std::size_t shard = 0; shard < broker.shard_count(); ++shard) {
    Replicator& replicator = services.get<Replicator>(shard);
    calls.push_back(runtime::submit_to(broker.at(shard).shard(), [&replicator, &frame] {
      replicator.on_heartbeat(frame.leader, frame.stream);
      return runtime::Unit{};
    }));
  }
  co_await runtime::start_all(std::move(calls));
  co_return PushResults();
}

// The rows view `bytes`.
runtime::Task<PushResults> deliver_rows(Broker& broker, ServiceTable& services, const PushFrame& frame,
                                        const Slice& bytes) {
  struct Share {
    std::vector<replication::PushRow> rows;
    std::vector<std::size_t> places;  // in the frame
  };
  std::vector<Share> shares(broker.shard_count());
  for (std::size_t i = 0; i < frame.rows.size(); ++i) {
    Share& share = shares[broker.shard_of(frame.rows[i].id)];
    share.rows.push_back(frame.rows[i]);
    share.places.push_back(i);
  }
  std::vector<runtime::Task<PushResults>> calls;
  for (std::size_t shard = 0; shard < shares.size(); ++shard) {
    if (shares[shard].rows.empty()) continue;
    auto take = [&replicator = services.get<Replicator>(shard), &frame, &rows = shares[shard].rows,
                 foreign = bytes.share()]() mutable {
      return replicator.take_pushed(frame.leader, frame.stream, Slice::adopt(std::move(foreign)), rows);
    };
    calls.push_back(runtime::submit_to(broker.at(shard).shard(), std::move(take)));
  }
  const std::vector<PushResults> parts = co_await runtime::start_all(std::move(calls));
  PushResults results(frame.rows.size());
  auto part = parts.begin();
  for (const Share& share : shares) {
    for (std::size_t i = 0; i < share.places.size(); ++i) results[share.places[i]] = (*part)[i];
    if (!share.places.empty()) ++part;
  }
  co_return results;
}

runtime::Task<PushResults> deliver(Broker& broker, ServiceTable& services, const PushFrame& frame, const Slice& bytes) {
  if (frame.rows.empty()) return deliver_heartbeat(broker, services, frame);
  if (broker.shard_count() > 1) return deliver_rows(broker, services, frame, bytes);
  return services.get<Replicator>(0).take_pushed(frame.leader, frame.stream, bytes, frame.rows);
}

}  // namespace

runtime::Task<void> serve_push(BrokerShard& here, ServiceTable& services, std::unique_ptr<transport::Request> request) {
  transport::ConnectionContext& connection = request->connection();
  const security::Access access{services.get<security::Authorizer>(here.index()), connection.principal,
                                connection.peer().host, "Push"};
  if (!access.allows_cluster(security::AclOperation::kClusterAction)) {
    co_return request->close_connection("pushing records needs CLUSTER_ACTION on the cluster");
  }
  const auto frame = PushFrame::decode(request->body());
  if (!frame) co_return request->close_connection(frame.error().message);
  // The memory of clients may be full of Produce requests that wait for this leader's followers.
  connection.set_privileged();
  connection.is_replica = true;
  request->enqueued();
  const replication::PushResponse response{co_await deliver(here.broker(), services, *frame, request->frame())};
  protocol::Writer writer = begin_answer(request->header());
  response.encode(writer);
  request->respond(writer.finish_frame());
}

}  // namespace dohle::broker
