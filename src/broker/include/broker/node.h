// Node: one process as a broker, a controller, or both: everything from its log directories to its listeners. A single
// node and a cluster's member take the same path.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <broker/config/server_config.h>
#include <metadata/stop_safety.h>
#include <objects/object_store.h>
#include <runtime/kernel_counters.h>
#include <runtime/process_usage.h>
#include <runtime/shard_traffic.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <runtime/task.h>
#include <security/audit_log.h>
#include <security/record_validator.h>
#include <storage/log_manager.h>

namespace dohle::broker {

struct NodeOptions {
  std::uint64_t memory_bytes = 0;                 // for caches and requests; 0: their own defaults
  std::uint64_t journal_bytes = 64U << 20U;       // caps log.dir.journal.bytes; 0: no journal
  std::size_t open_segments_per_shard = 4096;     // files of logs that stay open
  bool advertise_peer_address = false;            // clients are sent back to the address they came by (dohle dev)
  std::function<void(const std::string&)> fatal;  // one sentence; the process should end. On shard 0
  // Stopped on shard 0 while the node starts: start() ends soon, with kClosed. Outlives the start.
  runtime::StopSource* unwanted = nullptr;
  std::function<runtime::ProcessUsage()> process_usage;  // for the metrics; on shard 0
  std::function<runtime::ShardTraffic()> shard_traffic;  // likewise
  std::function<std::size_t()> shard_threads;            // likewise
  std::function<runtime::KernelCounters()> kernel_counters;  // likewise; the mean over the shards' threads
  // On shard 0. True: it was shown, and needs no line in the log.
  std::function<bool(const storage::LoadProgress&)> on_load_progress;
  // From any thread. While true, the node closes connections and files. May be empty.
  std::function<bool()> is_short_of_descriptors;
  // For audit.log.topic, which needs a client; may be empty.
  decltype(security::AuditEnvironment::open_topic) open_audit_topic;
  // Replaces ${provider:key} in dynamic settings, on any thread; may be empty.
  std::function<Result<PropertyMap>(PropertyMap)> resolve_variables;
  std::string jvm_options;  // KAFKA_OPTS: may name a JAAS file
  std::string version;      // of the program, for the metrics
  // For tests: the object store of a shard, in place of the one in the settings. May be empty.
  std::function<std::unique_ptr<objects::ObjectStore>(runtime::Shard&)> make_object_store = {};
  // On shard 0, when the directories are locked and each listener's address could be bound, before the node waits for
  // the quorum. May be empty.
  std::function<void()> on_bound = {};
  std::string working_directory = {};  // of relative log directories; empty: unknown
  // The IP addresses of a host name. Blocks; from any thread. May be empty.
  std::function<Result<std::vector<std::string>>(const std::string& host)> look_up_host = {};
  security::RecordValidatorFactory make_record_validator = nullptr;  // for schema validation; may be null
  // For tests: the newest version to announce, by API key, as an older release would. -1 hides the API.
  std::map<std::int16_t, std::int16_t> max_api_versions = {};
};

class Node {
 public:
  // On shard 0 of `shards`. Completes when the node serves: registered, unfenced, listeners open. Every failure is one
  // sentence that says what is wrong and where.
  [[nodiscard]] static runtime::Task<Result<std::unique_ptr<Node>>> start(runtime::Shards& shards,
                                                                          config::ServerConfig config,
                                                                          NodeOptions options);
  virtual ~Node() = default;
  // The clean stop, in its one order: requests, timers, flush, snapshots, checkpoints, clean marker, locks.
  [[nodiscard]] virtual runtime::Task<void> stop() = 0;
  // What /health/safe-to-stop responds, without its options. On shard 0; must have completed before stop().
  [[nodiscard]] virtual runtime::Task<metadata::StopVerdict> check_safe_to_stop() = 0;
  // By listener name: the port it really has.
  [[nodiscard]] virtual const std::map<std::string, std::uint16_t>& ports() const = 0;
  // Of metrics.listener; 0 without one.
  [[nodiscard]] virtual std::uint16_t metrics_port() const = 0;
  [[nodiscard]] virtual const std::string& cluster_id() const = 0;
};

}  // namespace dohle::broker
