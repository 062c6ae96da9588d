// BrokerShard: the replicas, the metadata and the request counters of one shard. It holds no service: code that needs
// one takes it as a parameter of its own.
#pragma once

#include <cstddef>
#include <utility>

#include <metadata/publisher.h>
#include <protocol/error_code.h>
#include <records/failed_batches.h>
#include <replication/leadership_check.h>
#include <replication/shard_replicas.h>
#include <runtime/shard.h>

#include "metrics/shard_metrics.h"
#include "shard/broker.h"
#include "shard/sender_connections.h"
#include "shard/shard_settings.h"

namespace dohle::broker {

using replication::PartitionRef;

// Runs `work` now if `executor` is that of the calling shard, and otherwise posts it there.
void run_or_post(runtime::Executor& executor, auto work) {
  if (executor.is_current()) return work();
  executor.post(std::move(work));
}

class BrokerShard final : public replication::ShardReplicas {
 public:
  // `handlers`: the number of APIs that are counted.
  BrokerShard(runtime::Shard& shard, Broker& broker, metadata::ShardMetadata& metadata, storage::ShardLogs& logs,
              std::size_t handlers)
      : ShardReplicas(shard, broker, metadata, logs), broker_(broker), metrics_(handlers) {}

  [[nodiscard]] Broker& broker() { return broker_; }
  [[nodiscard]] ShardMetrics& metrics() { return metrics_; }
  [[nodiscard]] replication::LeadershipCheck& leadership_check() { return leadership_check_; }
  // Those with a retriable error.
  [[nodiscard]] records::FailedBatches<protocol::ErrorCode>& rejected_batches() { return rejected_batches_; }
  [[nodiscard]] const ShardSettings& settings() const { return settings_; }
  void set_settings(const ShardSettings& settings) { settings_ = settings; }
  // Runs `work(SenderConnections&)` on the shard that knows `sender`, and returns its result.
  [[nodiscard]] auto on_shard_of(SenderConnections::Sender sender, auto work) {
    BrokerShard& home = broker_.at(sender % broker_.shard_count());
    return runtime::submit_to(home.shard(), [&home, work] { return work(home.sender_connections_); });
  }

 private:
  static constexpr std::size_t kMaxRejectedBatches = 10'000;

  Broker& broker_;
  ShardMetrics metrics_;
  ShardSettings settings_;
  SenderConnections sender_connections_;
  records::FailedBatches<protocol::ErrorCode> rejected_batches_{kMaxRejectedBatches};
  replication::LeadershipCheck leadership_check_{*this};
};

}  // namespace dohle::broker
