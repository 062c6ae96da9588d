#include "scripted_coordinator.h"

#include <optional>
#include <utility>

#include <fmt/core.h>
#include <protocol/messages/add_offsets_to_txn_request.h>
#include <protocol/messages/add_partitions_to_txn_request.h>
#include <protocol/messages/end_txn_request.h>
#include <protocol/messages/find_coordinator_request.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/messages/txn_offset_commit_request.h>

namespace dohle::client {

using protocol::ErrorCode;

ScriptedCoordinator::ScriptedCoordinator(ScriptedCluster& cluster, std::int16_t transaction_version)
    : version_(transaction_version) {
  for (std::int32_t id = 1; cluster.runs(id); ++id) {
    cluster.broker(id).finalize({{"transaction.version", version_}});
    cluster.broker(id).on<protocol::FindCoordinatorRequest>([](const auto& request) {
      protocol::FindCoordinatorResponse response;
      for (const auto& key : request.coordinator_keys) {
        auto& found = response.coordinators.emplace_back();
        found.key = key.str();
        found.node_id = 1;
        found.host = "host";
        found.port = ScriptedCluster::kPort + 1;
      }
      return std::optional(std::move(response));
    });
  }
  cluster.admit = [this](std::int32_t partition, std::int64_t producer, std::int16_t batch_epoch) {
    if (producer != kProducerId || batch_epoch != epoch) return ErrorCode::kInvalidProducerEpoch;
    if (version_ >= 2) partitions_.insert(partition);
    return partitions_.contains(partition) ? ErrorCode::kNone : ErrorCode::kInvalidTxnState;
  };
  script_producers(cluster.broker(1));
  script_offsets(cluster.broker(1));
}

void ScriptedCoordinator::script_producers(ScriptedBroker& broker) {
  broker.on<protocol::InitProducerIdRequest>([this](const auto&) {
    if (!partitions_.empty()) events.push_back(fmt::format("abort {}", epoch));
    partitions_.clear();
    events.push_back(fmt::format("init {}", ++epoch));
    protocol::InitProducerIdResponse response;
    response.producer_id = kProducerId;
    response.producer_epoch = epoch;
    return std::optional(std::move(response));
  });
  broker.on<protocol::AddPartitionsToTxnRequest>([this](const auto& request) {
    protocol::AddPartitionsToTxnResponse response;
    for (const auto& topic : request.v3_and_below_topics) {
      auto& answer = response.results_by_topic_v3_and_below.emplace_back();
      answer.name = topic.name.str();
      for (const std::int32_t partition : topic.partitions) {
        answer.results_by_partition.emplace_back().partition_index = partition;
        partitions_.insert(partition);
        events.push_back(fmt::format("add {}-{}", topic.name.get(), partition));
      }
    }
    return std::optional(std::move(response));
  });
  broker.on<protocol::EndTxnRequest>([this](const auto& request) -> std::optional<protocol::EndTxnResponse> {
    protocol::EndTxnResponse response;
    const ErrorCode refused = refuse_end ? refuse_end() : ErrorCode::kNone;
    const bool repeats = version_ >= 2 && request.producer_epoch == epoch - 1;
    if (refused != ErrorCode::kNone) {
      response.error_code = number(refused);
    } else if (request.producer_epoch != epoch && !repeats) {
      response.error_code = number(ErrorCode::kProducerFenced);
    } else {
      if (!repeats) events.push_back(fmt::format("{} {}", request.committed ? "commit" : "abort", epoch));
      if (!repeats && version_ >= 2) ++epoch;
      partitions_.clear();
      if (version_ >= 2) {
        response.producer_id = kProducerId;
        response.producer_epoch = epoch;
      }
      if (lose_end && lose_end()) return std::nullopt;
    }
    return response;
  });
}

void ScriptedCoordinator::script_offsets(ScriptedBroker& broker) {
  broker.on<protocol::AddOffsetsToTxnRequest>([this](const auto& request) {
    events.push_back(fmt::format("group {}", request.group_id.get()));
    return std::optional(protocol::AddOffsetsToTxnResponse{});
  });
  broker.on<protocol::TxnOffsetCommitRequest>([this](const auto& request) {
    protocol::TxnOffsetCommitResponse response;
    const ErrorCode refused = refuse_offsets ? refuse_offsets() : ErrorCode::kNone;
    for (const auto& topic : request.topics) {
      auto& answer = response.topics.emplace_back();
      answer.name = topic.name.str();
      for (const auto& partition : topic.partitions) {
        auto& one = answer.partitions.emplace_back();
        one.partition_index = partition.partition_index;
        one.error_code = number(refused);
        if (refused != ErrorCode::kNone) continue;
        events.push_back(fmt::format("offset {}-{} {} of {} {}", topic.name.get(), partition.partition_index,
                                     partition.committed_offset, request.member_id.get(),
                                     request.generation_id_or_member_epoch));
      }
    }
    return std::optional(std::move(response));
  });
}

}  // namespace dohle::client
