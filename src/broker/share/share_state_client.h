// ShareStateClient: reads and writes the state of share partitions at their share coordinators (KIP-932).
#pragma once

#include <memory>

#include <coordinator/group/share_state_persister.h>
#include <coordinator/share/state_messages.h>
#include <runtime/per_shard.h>
#include <runtime/task.h>

namespace dohle::broker {

class AutoTopicCreator;
class BrokerShard;
class ShardShareCoordinator;

// One for each shard; call it on that shard.
//
// Every partition of a request goes to its own coordinator, on this node or another. __share_group_state is created if
// it is missing. Partitions of concurrent calls for one group and one remote coordinator share a request. A partition
// whose coordinator is unknown, unreachable, loading or has moved is retried with backoff, for a limited time.
//
// A call always returns a response with the topics and partitions of its request, in the same order; failures are
// error codes of partitions. A write that failed with a retriable error may still have been applied. Concurrent calls
// are not ordered: wait for a write before the next one that covers the same offsets.
//
// If the group id of a request is a view, it must stay valid until the call completes.
class ShareStateClient final : public coordinator::ShareStatePersister {
 public:
  // On the shard of `here`. The arguments must outlive this object; `coordinators` is first used by a call.
  ShareStateClient(BrokerShard& here, AutoTopicCreator& topic_creator,
                   const runtime::PerShard<ShardShareCoordinator>& coordinators);
  ~ShareStateClient() override;

  [[nodiscard]] runtime::Task<protocol::InitializeShareGroupStateResponse> initialize(
      protocol::InitializeShareGroupStateRequest request) override;
  [[nodiscard]] runtime::Task<protocol::ReadShareGroupStateResponse> read(protocol::ReadShareGroupStateRequest request);
  [[nodiscard]] runtime::Task<protocol::WriteShareGroupStateResponse> write(
      protocol::WriteShareGroupStateRequest request);
  [[nodiscard]] runtime::Task<protocol::DeleteShareGroupStateResponse> remove(
      protocol::DeleteShareGroupStateRequest request) override;
  [[nodiscard]] runtime::Task<protocol::ReadShareGroupStateSummaryResponse> read_summary(
      protocol::ReadShareGroupStateSummaryRequest request);

  // Ends all retries. Later calls fail at once with COORDINATOR_NOT_AVAILABLE.
  [[nodiscard]] runtime::Task<void> stop();

 private:
  class Sender;
  std::unique_ptr<Sender> sender_;
};

}  // namespace dohle::broker
