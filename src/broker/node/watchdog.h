// Watchdog: the one loop that measures this node's disks, shards, descriptors and pauses, has a broker's measurements
// reported, and applies metadata::decide_fitness(). On shard 0.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <metadata/broker_lifecycle.h>
#include <metadata/fitness.h>
#include <metadata/node_health.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <storage/log_manager.h>
#include <transport/server.h>

#include "node/disk_watch.h"

namespace dohle::broker {

class BrokerPart;
class DelayReporter;
class QuorumPart;

class Watchdog {
 public:
  // All of them outlive the watchdog.
  struct Parts {
    runtime::Shards& shards;
    storage::LogManager& logs;
    QuorumPart& quorum;
    BrokerPart& broker;
    transport::Server& server;
    runtime::Duration stall_timeout;                // log.dir.stall.timeout.ms
    std::function<bool()> is_short_of_descriptors;  // may be empty
  };
  explicit Watchdog(Parts parts);

  // Once the logs are loaded. `lifecycle` is null on a dedicated controller.
  void start(metadata::BrokerLifecycle* lifecycle);
  // Once the broker serves requests. `reporter` outlives stop().
  void start_reports(DelayReporter& reporter) { reporter_ = &reporter; }
  // Before a controlled shutdown. Waits until the followers have what this broker has acknowledged early.
  [[nodiscard]] runtime::Task<void> drain();
  // Completes when every disk has been probed once, or after a second.
  [[nodiscard]] runtime::Task<void> first_probes();
  // Ends the ticks, and waits for the probes that are running.
  [[nodiscard]] runtime::Task<void> stop();

  // Without the phase and the role. Does no I/O.
  [[nodiscard]] metadata::NodeEvidence evidence() const;

 private:
  // How long the pending messages to a shard have waited; empty if none is pending.
  struct ShardWaits {
    std::optional<runtime::Duration> to_run;
    std::optional<runtime::Duration> to_apply_metadata;
  };

  runtime::Task<void> run();
  void watch_disks(runtime::Duration elapsed);
  void watch_shards(runtime::Duration elapsed);
  runtime::Task<void> ping_shard(std::size_t shard);
  [[nodiscard]] std::map<std::string, metadata::Delay> measure_flushes(bool was_paused);
  [[nodiscard]] metadata::FitnessEvidence fitness_evidence() const;
  void apply(const metadata::Fitness& fitness);
  [[nodiscard]] bool has_stalled_disk() const;

  Parts parts_;
  metadata::BrokerLifecycle* lifecycle_ = nullptr;
  DelayReporter* reporter_ = nullptr;
  bool is_metadata_disk_hung_ = false;
  bool has_resigned_ = false;  // for the current cause
  bool is_stopping_ = false;
  std::vector<std::unique_ptr<DiskWatch>> disks_;
  std::vector<ShardWaits> shard_waits_;
  std::optional<std::size_t> blocked_shard_;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::broker
