#include "node/node_health.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <metadata/features.h>
#include <protocol/messages/describe_quorum_request.h>
#include <protocol/messages/describe_quorum_response.h>
#include <protocol/messages/list_offsets_request.h>
#include <protocol/messages/list_offsets_response.h>
#include <replication/broker_peers.h>

#include "authentication/node_security.h"
#include "node/broker_part.h"
#include "node/quorum_part.h"

namespace dohle::broker {
namespace {

constexpr std::size_t kHealthTopicsPerTurn = 64;
// A check can wait for minutes, and must leave connections of the listener to probes and scrapes.
constexpr std::size_t kMaxStopChecks = 4;
constexpr unsigned kMaxStopWaitSeconds = 600;
constexpr std::chrono::seconds kImageCatchUpTimeout{2};

runtime::Task<runtime::Unit> do_nothing() { co_return runtime::Unit{}; }

// The peer is new, so this opens a connection and exchanges ApiVersions.
runtime::Task<bool> peer_responds(std::shared_ptr<transport::Peer> peer) {
  if (peer == nullptr) co_return false;
  co_return (co_await peer->ready(metadata::kLivenessProbeTimeout)).has_value();
}

runtime::Task<metadata::LogEnds> read_peer_log_ends(replication::BrokerPeers* peers, std::int32_t id,
                                                    protocol::ListOffsetsRequest request) {
  const auto peer = peers->to(id);
  if (peer == nullptr) co_return metadata::LogEnds{};
  const auto reply = co_await peer->call(request, metadata::kLivenessProbeTimeout);
  co_return reply ? metadata::log_ends_of(reply->message) : metadata::LogEnds{};
}

}  // namespace

std::size_t count_replicas_out_of_sync(const metadata::TopicImage& topic, std::int32_t broker) {
  std::size_t count = 0;
  for (const auto& [index, partition] : topic.partitions) {
    if (!partition->has_leader() || !partition->is_replica(broker) || partition->is_in_sync(broker)) continue;
    if (std::ranges::find(partition->adding_replicas, broker) == partition->adding_replicas.end()) ++count;
  }
  return count;
}

void NodeHealth::add_routes(http::Routes& routes) {
  routes.add("GET", kAlivePath, [this](const http::Request& /*request*/) { return alive(); });
  routes.add("GET", kReadyPath, [this](const http::Request& /*request*/) { return ready(); });
  routes.add("GET", "/health/safe-to-stop", [this](const http::Request& request) { return safe_to_stop(&request); });
}

void NodeHealth::set_phase(Phase phase) {
  phase_ = phase;
  if (phase == Phase::kStopping) stopping_.stop();
}

// A shard that is stuck makes the probe time out.
runtime::Task<http::Response> NodeHealth::alive() {
  for (std::size_t i = 0; i < parts_.shards.size(); ++i) {
    co_await runtime::submit_to(parts_.shards.at(i), [] { return do_nothing(); });
  }
  co_return http::Response::text(200, fmt::format("Node {} is alive.", parts_.config.node_id()));
}

runtime::Task<http::Response> NodeHealth::ready() {
  const std::string reason = co_await why_not_ready();
  const std::int32_t id = parts_.config.node_id();
  if (reason.empty()) co_return http::Response::text(200, fmt::format("Node {} is ready.", id));
  co_return http::Response::text(503, fmt::format("Node {} is not ready: {}.", id, reason));
}

// The registration is written after the start, so an image that has it proves that the node has caught up.
bool NodeHealth::has_replayed_own_controller_registration(const metadata::MetadataImage& image) const {
  const std::int16_t level = image.features().metadata_version();
  if (level > 0 && !metadata::MetadataVersion(level).has_controller_registration()) return true;
  const auto& controllers = image.cluster().controllers;
  const auto own = controllers.find(parts_.config.node_id());
  return own != controllers.end() && own->second->incarnation_id == parts_.incarnation;
}

runtime::Task<std::string> NodeHealth::why_not_ready() {
  if (phase_ == Phase::kStopping) co_return "it is shutting down";
  const bool is_broker = parts_.config.is_broker();
  // A running broker keeps serving its partitions without a controller.
  if (!parts_.quorum.raft().leader_and_epoch().leader && (phase_ == Phase::kStarting || !is_broker)) {
    co_return "it is waiting for the metadata quorum to elect a leader";
  }
  if (phase_ == Phase::kStarting) co_return "it is registering with the controller or loading its logs";
  if (const NodeSecurity* security = parts_.broker.broker().node_security()) {
    // Without the cause, because this endpoint needs no login.
    if (!security->why_closed().empty())
      co_return "a listener is closed, because its security settings cannot be applied";
  }
  const metadata::ImageRef image = parts_.quorum.metadata(0).image();
  if (!is_broker) {
    co_return has_replayed_own_controller_registration(*image) ? "" : "it is catching up with the metadata log";
  }
  const std::int32_t id = parts_.config.node_id();
  if (!image->cluster().is_active(id)) co_return "it is fenced";
  if (has_caught_up_) co_return "";
  std::size_t topics = 0;
  std::size_t out_of_sync = 0;
  for (const auto& [name, topic] : image->topics().by_name()) {
    if (++topics % kHealthTopicsPerTurn == 0) co_await runtime::yield();
    out_of_sync += count_replicas_out_of_sync(*topic, id);
  }
  if (out_of_sync > 0) co_return fmt::format("{} of its replicas are not in the ISR yet", out_of_sync);
  has_caught_up_ = true;
  co_return "";
}

runtime::Task<http::Response> NodeHealth::safe_to_stop(const http::Request* request) {
  const std::string wait = request->find_query("wait").value_or("0");
  unsigned wait_seconds = 0;
  const auto [end, error] = std::from_chars(wait.data(), wait.data() + wait.size(), wait_seconds);
  if (error != std::errc{} || end != wait.data() + wait.size() || wait_seconds > kMaxStopWaitSeconds) {
    co_return http::Response::text(400, fmt::format("wait must be 0 to {} seconds.", kMaxStopWaitSeconds));
  }
  const std::string ignore = request->find_query("ignore-unavoidable").value_or("false");
  if (!ignore.empty() && ignore != "true" && ignore != "false") {
    co_return http::Response::text(400, "ignore-unavoidable must be true or false.");
  }
  if (running_stop_checks_ == kMaxStopChecks) co_return http::Response::text(503, "Too many checks are running.");
  ++running_stop_checks_;
  const metadata::StopVerdict verdict = co_await metadata::wait_until_safe_to_stop(
      [this, ignore_unavoidable = ignore != "false"] { return check_stop(ignore_unavoidable); },
      parts_.shards.at(0).clock(), std::chrono::seconds(wait_seconds), &stopping_);
  --running_stop_checks_;
  co_return http::Response::text(verdict.is_safe ? 200 : 503, verdict.text);
}

runtime::Task<std::set<std::int32_t>> NodeHealth::live_nodes(const protocol::DescribeQuorumResponse* quorum) {
  // A dedicated controller has no replicas, and may have no access to the inter-broker listener.
  if (!parts_.config.is_broker()) co_return co_await metadata::find_live_nodes(quorum, {}, nullptr);
  const metadata::ImageRef image = parts_.quorum.metadata(0).image();
  std::vector<std::int32_t> others;
  for (const auto& [id, registration] : image->cluster().brokers) {
    if (id != parts_.config.node_id() && !registration->fenced) others.push_back(id);
  }
  replication::BrokerPeers peers(parts_.broker.broker().at(0), "health");
  auto live = co_await metadata::find_live_nodes(quorum, std::move(others),
                                                 [&peers](std::int32_t id) { return peer_responds(peers.to(id)); });
  co_await peers.close();
  co_return live;
}

// Brokers ask the quorum's leader too: its high watermark shows whether the local image is current.
runtime::Task<metadata::StopVerdict> NodeHealth::check_stop(bool ignore_unavoidable) {
  const std::int32_t id = parts_.config.node_id();
  protocol::DescribeQuorumRequest request;
  request.topics.emplace_back().topic_name = Text(raft::kMetadataTopic);
  request.topics.back().partitions.emplace_back().partition_index = 0;
  metadata::ControllerRequestContext context;
  context.api_version = protocol::DescribeQuorumRequest::kMaxVersion;
  context.from_this_node = true;
  const auto quorum = co_await parts_.quorum.channel().send(request, std::move(context));
  if (!quorum || quorum->topics.empty() || quorum->topics[0].partitions.empty() ||
      quorum->topics[0].partitions[0].error_code != 0) {
    metadata::StopCheck check(id, ignore_unavoidable, {});
    if (quorum) check.add_quorum(*quorum);
    if (!quorum) check.add_reason("the active controller is unreachable: " + quorum.error().message);
    co_return check.verdict();
  }
  const Offset committed(quorum->topics[0].partitions[0].high_watermark);
  if (committed > Offset(0)) co_await parts_.quorum.publisher().wait_published(committed.prev(), kImageCatchUpTimeout);
  const std::set<std::int32_t> live = co_await live_nodes(&*quorum);
  metadata::StopCheck check(id, ignore_unavoidable, live);
  check.add_quorum(*quorum);
  const metadata::ImageRef image = parts_.quorum.metadata(0).image();
  if (committed <= Offset(0) || image->last_offset() < committed.prev()) {
    check.add_reason("its metadata is not up to date");
  }
  if (!parts_.config.is_broker()) co_return check.verdict();
  std::vector<metadata::StopCheck::Partition> partitions;
  std::size_t topics = 0;
  for (const auto& [name, topic] : image->topics().by_name()) {
    if (++topics % kHealthTopicsPerTurn == 0) co_await runtime::yield();
    const std::int32_t min_isr = parts_.broker.log_config_for(*image, name).min_insync_replicas;
    for (const auto& [index, partition] : topic->partitions) {
      if (!partition->is_in_sync(id)) continue;
      partitions.push_back({name, index, partition->replicas.size(), partition->isr, min_isr});
    }
  }
  replication::BrokerPeers peers(parts_.broker.broker().at(0), "health");
  co_await metadata::mark_lagging_replicas(partitions, id, live, parts_.shards.at(0).clock(),
                                           std::bind_front(read_peer_log_ends, &peers));
  co_await peers.close();
  for (const auto& partition : partitions) check.add_partition(partition);
  co_return check.verdict();
}

}  // namespace dohle::broker
