#include <replication/isr_updater.h>

#include <chrono>
#include <utility>

#include <base/log.h>
#include <protocol/messages/alter_partition_request.h>

namespace dohle::replication {
namespace {

using protocol::AlterPartitionRequest;
using protocol::ErrorCode;

constexpr auto kRetry = std::chrono::milliseconds(50);
constexpr auto kGather = std::chrono::milliseconds(5);

AlterPartitionRequest make_request(const LocalBroker& broker, const std::map<TopicIdPartition, IsrProposal>& batch) {
  AlterPartitionRequest request;
  request.broker_id = broker.id().value();
  request.broker_epoch = broker.epoch();
  for (const auto& [id, proposal] : batch) {
    if (request.topics.empty() || request.topics.back().topic_id != id.topic.uuid) {
      request.topics.emplace_back().topic_id = id.topic.uuid;
    }
    auto& row = request.topics.back().partitions.emplace_back();
    row.partition_index = id.partition;
    row.leader_epoch = proposal.epoch.value();
    row.partition_epoch = proposal.partition_epoch;
    for (const auto& replica : proposal.isr) {
      auto& member = row.new_isr_with_epochs.emplace_back();
      member.broker_id = replica.broker.value();
      member.broker_epoch = replica.broker == broker.id() ? broker.epoch() : replica.epoch;
    }
  }
  return request;
}

}  // namespace

void IsrUpdater::propose(const TopicIdPartition& partition, IsrProposal proposal) {
  waiting_[partition] = std::move(proposal);
  if (!std::exchange(sending_, true)) runtime::spawn(send_all());
}

runtime::Task<void> IsrUpdater::send_all() {
  const auto pass = gate_.enter();
  co_await runtime::yield();  // many partitions may have something to say in this turn
  while (!waiting_.empty() && !stop_.stopped()) {
    auto batch = std::exchange(waiting_, {});
    const bool taken = co_await send(batch);
    if (!taken) waiting_.merge(batch);  // what came up meanwhile is newer
    if (!co_await runtime::sleep_for(taken ? kGather : kRetry, &stop_)) break;
  }
  sending_ = false;
}

runtime::Task<bool> IsrUpdater::send(const Proposals& batch) {
  const auto request = make_request(broker_, batch);
  const auto answer = co_await broker_.controller().send(request, {.api_version = AlterPartitionRequest::kMaxVersion});
  const auto error = answer ? protocol::error_code_from(answer->error_code) : ErrorCode::kNotController;
  if (error != ErrorCode::kNone) {
    log::debug("broker", "The controller did not accept {} ISR updates: {}", batch.size(), protocol::name(error));
    co_return false;
  }
  settle(batch, *answer);
  co_return true;
}

void IsrUpdater::settle(const Proposals& batch, const protocol::AlterPartitionResponse& answer) {
  std::map<TopicIdPartition, IsrAnswer> told;
  for (const auto& topic : answer.topics) {
    for (const auto& row : topic.partitions) {
      auto& one = told[{{topic.topic_id}, row.partition_index}];
      one.error = protocol::error_code_from(row.error_code);
      one.epoch = LeaderEpoch(row.leader_epoch);
      one.partition_epoch = row.partition_epoch;
      for (const std::int32_t broker : row.isr) one.isr.emplace_back(broker);
    }
  }
  for (const auto& [id, proposal] : batch) {
    const auto at = told.find(id);
    // One that the answer leaves out is sent again.
    settle_(id, proposal, at != told.end() ? at->second : IsrAnswer{.error = ErrorCode::kUnknownServerError});
  }
}

runtime::Task<void> IsrUpdater::close() {
  stop_.stop();
  return gate_.wait_empty();
}

}  // namespace dohle::replication
