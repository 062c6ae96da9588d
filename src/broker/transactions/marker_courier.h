// MarkerCourier: brings markers from the transaction coordinators of this shard to the leaders of their partitions, on
// any node, until they have them. What is for the same broker goes together while an earlier request is under way.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include <coordinator/transaction/marker_writer.h>
#include <protocol/error_code.h>
#include <protocol/messages/write_txn_markers_response.h>
#include <replication/broker_peers.h>
#include <runtime/future.h>

#include "shard/broker_shard.h"
#include "transactions/markers.h"

namespace dohle::broker {

class MarkerCourier final : public coordinator::MarkerWriter {
 public:
  MarkerCourier(BrokerShard& here, const runtime::PerShard<coordinator::GroupCoordinator>& groups)
      : here_(here), groups_(groups), peers_(here, "txn-markers") {}

  [[nodiscard]] runtime::Task<bool> write(coordinator::TransactionEnd end, std::vector<TopicPartition> partitions,
                                          runtime::StopSource& stop) override;
  // Nobody waits for what is under way any more: before the coordinators stop.
  void give_up();
  // Waits for it: after the partitions have closed.
  [[nodiscard]] runtime::Task<void> close();

 private:
  using Errors = std::map<TopicPartition, protocol::ErrorCode>;  // what is missing was not answered
  struct Parcel {
    coordinator::TransactionEnd end;
    std::vector<TopicPartition> partitions;
    runtime::Promise<Errors> delivered;
  };
  struct Route {
    std::deque<Parcel> waiting;
    std::deque<Parcel> under_way;
    bool is_busy = false;
  };

  [[nodiscard]] runtime::Task<Errors> send(std::int32_t broker, coordinator::TransactionEnd end,
                                           std::vector<TopicPartition> partitions);
  runtime::Task<void> serve(std::int32_t broker);
  [[nodiscard]] runtime::Task<std::vector<Errors>> deliver(std::int32_t broker, const std::deque<Parcel>& parcels);

  BrokerShard& here_;
  const runtime::PerShard<coordinator::GroupCoordinator>& groups_;
  replication::BrokerPeers peers_;
  std::map<std::int32_t, Route> routes_;
  bool gave_up_ = false;
  runtime::Gate gate_;
};

}  // namespace dohle::broker
