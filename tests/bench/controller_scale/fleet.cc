#include "fleet.h"

#include <chrono>
#include <string>
#include <type_traits>

#include <base/check.h>
#include <fmt/format.h>
#include <protocol/health_report.h>
#include <records/batch.h>
#include <runtime/start_all.h>

namespace dohle::scale {
namespace {

constexpr std::chrono::milliseconds kRetryBackoff{20};

template <typename Request>
constexpr bool kIsUsed = std::is_same_v<Request, protocol::BrokerHeartbeatRequest> ||
                         std::is_same_v<Request, protocol::BrokerRegistrationRequest> ||
                         std::is_same_v<Request, protocol::AlterPartitionRequest> ||
                         std::is_same_v<Request, protocol::AlterPartitionReassignmentsRequest> ||
                         std::is_same_v<Request, protocol::CreateTopicsRequest>;

template <typename Request>
runtime::Task<Result<typename Request::Response>> call_active(Machine& client, Quorum& quorum, const Request& request) {
  QuorumNode* active = quorum.active();
  if (active == nullptr) co_return fail(Errc::kNotLeader, "no active controller");
  auto reply = co_await call(client, *active, request);
  if (!reply) co_return fail(Errc::kTimedOut, "no response");
  co_return std::move(reply->response);
}

// The others are not instantiated, which halves the time to compile.
template <typename Request>
runtime::Task<Result<typename Request::Response>> call_if_used(Machine& client, Quorum& quorum,
                                                               const Request& request) {
  if constexpr (kIsUsed<Request>) return call_active(client, quorum, request);
  std::abort();
}

Uuid log_directory_of(std::int32_t broker) { return {71, static_cast<std::uint64_t>(broker)}; }

protocol::FetchRequest metadata_fetch(std::int32_t id, const Fleet::Broker& broker, LeaderEpoch epoch) {
  protocol::FetchRequest request;
  request.cluster_id = kClusterId;
  request.replica_state.replica_id = id;
  request.max_wait_ms = 500;
  request.max_bytes = 8 << 20;
  request.topics.emplace_back().topic_id = kMetadataTopicUuid;
  auto& partition = request.topics.back().partitions.emplace_back();
  partition.current_leader_epoch = epoch.value();
  partition.fetch_offset = broker.log_end.offset.value();
  partition.last_fetched_epoch = broker.log_end.epoch.value();
  partition.replica_directory_id = log_directory_of(id);
  partition.high_watermark = broker.high_watermark.value();
  const protocol::HealthReport report{.node_id = id};
  protocol::add_health_reports(request.unknown_tags, {&report, 1});
  return request;
}

}  // namespace

Fleet::Fleet(Quorum& quorum) : Machine(100), quorum_(quorum) { quorum.observer().images.add_listener(this); }

#define DOHLE_X(name)                                                                                           \
  runtime::Task<Result<protocol::name##Response>> Fleet::send(const protocol::name##Request& request,           \
                                                              metadata::ControllerRequestContext /*context*/) { \
    return call_if_used(*this, quorum_, request);                                                               \
  }
DOHLE_CONTROLLER_MESSAGES(DOHLE_X)
#undef DOHLE_X

void Fleet::on_metadata_update(const metadata::MetadataUpdate& update) {
  deliver([this, update] {
    images_.accept(update);
    quorum_.observer().deliver([update] {});  // the observer pays for freeing the previous image
  });
}

runtime::Task<void> Fleet::start(std::int32_t id) {
  Broker& broker = brokers[id];
  broker.lifecycle = std::make_unique<metadata::BrokerLifecycle>(
      metadata::BrokerLifecycleConfig{.broker_id = id,
                                      .cluster_id = kClusterId,
                                      .incarnation_id = shards.at(0).random().uuid(),
                                      .endpoints = {{"PLAINTEXT", fmt::format("broker-{}", id), 9092, 0}},
                                      .rack = fmt::format("rack-{}", id % 3),
                                      .directories = {log_directory_of(id)},
                                      .previous_broker_epoch = broker.clean_stop_epoch},
      shards.at(0), *this, images_);
  runtime::spawn(fetch_loop(id));
  broker.lifecycle->start();
  (co_await broker.lifecycle->wait_caught_up()).value();
  broker.lifecycle->set_ready();
  while (!image().cluster().is_active(id)) co_await runtime::sleep_for(kRetryBackoff);
}

runtime::Task<void> Fleet::stop(std::int32_t id, bool is_clean) {
  Broker& broker = brokers.at(id);
  if (is_clean) {
    const bool has_left = co_await broker.lifecycle->controlled_shutdown(std::chrono::seconds(30));
    DOHLE_CHECK(has_left);
  }
  broker.clean_stop_epoch = is_clean ? broker.lifecycle->broker_epoch() : -1;
  co_await broker.lifecycle->stop();
  broker.lifecycle.reset();
  co_await broker.fetching.wait_empty();
}

runtime::Task<void> Fleet::fetch_loop(std::int32_t id) {
  Broker& broker = brokers.at(id);
  const auto pass = broker.fetching.enter();
  while (broker.lifecycle != nullptr) {
    QuorumNode* leader = quorum_.active();
    if (leader == nullptr) {
      co_await runtime::sleep_for(kRetryBackoff);
      continue;
    }
    const auto request = metadata_fetch(id, broker, leader->raft->leader_and_epoch().epoch);
    const auto reply = co_await call(*this, *leader, request);
    if (!reply) continue;
    const auto& partition = reply->response.responses.at(0).partitions.at(0);
    DOHLE_CHECK(partition.error_code == 0 && partition.snapshot_id.epoch < 0 && partition.diverging_epoch.epoch < 0);
    if (!partition.records->empty()) broker.log_end = end_of(broker.log_end.offset, *partition.records);
    broker.high_watermark = std::min(Offset(partition.high_watermark), broker.log_end.offset);
  }
}

raft::OffsetAndEpoch Fleet::end_of(Offset fetch_offset, const protocol::Records& fetched) {
  const auto [known, is_new] = ends_.try_emplace({fetch_offset, fetched.size()});
  if (!is_new) return known->second;
  const std::vector<std::uint8_t> bytes = flatten(fetched.fragments());
  records::BatchCursor cursor(bytes);
  while (const auto batch = cursor.next().value()) known->second = {batch->next_offset(), batch->leader_epoch()};
  return known->second;
}

runtime::Task<void> Fleet::rejoin_isrs(std::int32_t id) {
  std::map<std::int32_t, protocol::AlterPartitionRequest> by_leader;
  for (const auto& [topic_id, topic] : image().topics().by_id()) {
    for (const auto& [index, partition] : topic->partitions) {
      if (!partition->is_replica(id)) continue;
      DOHLE_CHECK(partition->has_leader() && !partition->is_in_sync(id));
      auto& topics = by_leader[partition->leader].topics;
      if (topics.empty() || topics.back().topic_id != topic_id.uuid) topics.emplace_back().topic_id = topic_id.uuid;
      auto& change = topics.back().partitions.emplace_back();
      change.partition_index = index;
      change.leader_epoch = partition->leader_epoch;
      change.partition_epoch = partition->partition_epoch;
      for (const std::int32_t replica : partition->replicas) {
        change.new_isr_with_epochs.push_back({replica, image().cluster().broker(replica)->epoch, {}});
      }
    }
  }
  std::vector<runtime::Task<runtime::Unit>> requests;
  for (auto& [leader, request] : by_leader) {
    request.broker_id = leader;
    request.broker_epoch = image().cluster().broker(leader)->epoch;
    requests.push_back(alter_partitions(std::move(request)));
  }
  co_await runtime::start_all(std::move(requests));
}

runtime::Task<runtime::Unit> Fleet::alter_partitions(protocol::AlterPartitionRequest request) {
  co_await runtime::sleep_for(std::chrono::microseconds(shards.at(0).random().below(1'000'000)));
  const auto response = (co_await send(request, {})).value();
  DOHLE_CHECK(response.error_code == 0);
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) DOHLE_CHECK(partition.error_code == 0);
  }
  co_return runtime::Unit{};
}

}  // namespace dohle::scale
