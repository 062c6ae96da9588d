// SyncWriter: turns the target offsets of copied records into offset syncs. Used on the task's shard.
#pragma once

#include <string>

#include <client/producer.h>

#include "connectors/mirror/mirror_records.h"

namespace dohle::connect::mm2 {

class SyncWriter {
 public:
  SyncWriter(client::Cluster& cluster, client::ProducerConfig config, std::string topic)
      : topic_(std::move(topic)), producer_(cluster, std::move(config)) {}

  // The sync carries the partition's foreign ranges, so that compaction does not lose them. `partition` outlives this
  // object, and is told if the sync is lost.
  void write(mirror::PartitionCopy& partition, const mirror::OffsetRun& run);
  // Called every second.
  void check_acknowledgements();
  // Before destruction.
  [[nodiscard]] runtime::Task<void> close() { return producer_.close(/*timeout_ms=*/900); }
  // Why the last sync could not be written; empty if it was.
  [[nodiscard]] const std::string& error() const { return error_; }
  [[nodiscard]] const std::string& topic() const { return topic_; }

 private:
  std::string topic_;
  std::string error_;
  int unacknowledged_rounds_ = 0;  // checks with syncs in flight, since the last response
  client::Producer producer_;
};

}  // namespace dohle::connect::mm2
