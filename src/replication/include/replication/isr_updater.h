// IsrUpdater: asks the controller for the in-sync sets that leaders of this shard propose (AlterPartition, KIP-497).
// One request at a time; what comes up meanwhile goes with the next.
#pragma once

#include <functional>
#include <map>

#include <base/ids.h>
#include <replication/in_sync_set.h>
#include <replication/local_broker.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::protocol {
struct AlterPartitionResponse;
}

namespace dohle::replication {

class IsrUpdater {
 public:
  using Settle = std::function<void(const TopicIdPartition&, const IsrProposal&, const IsrAnswer&)>;
  IsrUpdater(LocalBroker& broker, Settle settle) : broker_(broker), settle_(std::move(settle)) {}

  // Takes the place of an older one that is not sent yet.
  void propose(const TopicIdPartition& partition, IsrProposal proposal);
  [[nodiscard]] runtime::Task<void> close();

 private:
  using Proposals = std::map<TopicIdPartition, IsrProposal>;
  runtime::Task<void> send_all();
  // False when the controller took nothing of it.
  runtime::Task<bool> send(const Proposals& batch);
  void settle(const Proposals& batch, const protocol::AlterPartitionResponse& answer);

  LocalBroker& broker_;
  Settle settle_;
  Proposals waiting_;
  bool sending_ = false;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::replication
