#include "scrape/scrape.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <fmt/format.h>
#include <metadata/node_health.h>
#include <placement/status.h>
#include <protocol/api_table.h>
#include <runtime/turn.h>
#include <security/audit_log.h>

#include "authentication/node_security.h"
#include "scrape/cleaner_samples.h"
#include "scrape/group_lag.h"
#include "scrape/shard_samples.h"
#include "shard/broker_shard.h"
#include "telemetry/client_telemetry.h"

namespace dohle::broker {
namespace {

using runtime::Task;

double number(bool value) { return value ? 1 : 0; }
double number(std::uint64_t value) { return static_cast<double>(value); }

void add_offline_directory(const std::string& path, bool offline, Samples& out) {
  out.add(Metric::kOfflineDirectories, number(offline));
  out.add(Metric::kDirectoryOffline, label_text({{"logdirectory", path}}), number(offline));
}

void add_directory(storage::LogDirectory& directory, Samples& out) {
  const std::string labels = label_text({{"logdirectory", directory.path()}});
  const auto counts = directory.counts();
  const auto& door = directory.disk();
  add_offline_directory(directory.path(), directory.offline(), out);
  out.add(Metric::kDirectoryFull, labels, number(door.space().is_full()));
  out.add(Metric::kDirectoryRefused, labels, number(counts.refused_appends));
  out.add(Metric::kDirectoryReserveBytes, labels, number(counts.reserve_bytes));
  out.add(Metric::kDirectoryCommits, labels, number(counts.commits));
  out.add(Metric::kDirectorySyncs, labels, number(counts.syncs));
  out.add(Metric::kDirectorySlow, labels, number(door.slow_writes().is_slow()));
  out.add(Metric::kDirectorySlowWrites, labels, number(counts.slow_writes));
  out.add(Metric::kDirectoryStalled, labels, number(door.is_stalled()));
  out.add(Metric::kDirectoryFlushDuration, labels, directory.disk().commit_log().flush_times().histogram());
  if (directory.offline() || door.is_stalled()) return;
  const auto space = directory.space();
  if (!space) return;
  out.add(Metric::kDirectoryTotalBytes, labels, number(space->total_bytes));
  out.add(Metric::kDirectoryFreeBytes, labels, number(space->usable_bytes));
}

void add_health(const std::vector<protocol::HealthProblem>& problems, bool is_broker, Samples& out) {
  const auto has = [&problems](std::string_view condition) {
    return std::ranges::count(problems, condition, &protocol::HealthProblem::condition) > 0;
  };
  if (is_broker) out.add(Metric::kBrokerState, has("stopping") ? 6 : has("starting") ? 1 : 3);
  out.add(Metric::kNodeReady, number(metadata::why_not_ready(problems).empty()));
  for (const metadata::ConditionTraits& traits : metadata::health_conditions()) {
    out.add(Metric::kNodeProblem, label_text({{"condition", traits.name}}), number(has(traits.name)));
  }
}

// What the controller would say, as this node knows it.
Task<void> add_cluster(metadata::ImageRef image, Samples& out) {
  for (const auto& [id, broker] : image->cluster().brokers) {
    out.add(Metric::kActiveBrokers, number(!broker->fenced));
    out.add(Metric::kFencedBrokers, number(broker->fenced));
    out.add(Metric::kLeavingBrokers, number(broker->in_controlled_shutdown && !broker->fenced));
  }
  out.add(Metric::kGlobalTopics, number(image->topics().size()));
  for (const Metric metric : {Metric::kGlobalPartitions, Metric::kOfflinePartitions, Metric::kNotPreferred}) {
    out.add(metric, 0);
  }
  for (const auto& [name, topic] : image->topics().by_name()) {
    co_await runtime::maybe_yield();
    out.add(Metric::kGlobalPartitions, number(topic->partitions.size()));
    for (const auto& [partition, registration] : topic->partitions) {
      if (!registration->has_leader()) out.add(Metric::kOfflinePartitions, 1);
      if (!registration->has_preferred_leader()) out.add(Metric::kNotPreferred, 1);
    }
  }
}

// kafka_exporter's view of the metadata. So that sums over all nodes are right, only its leader lists a partition, and
// the unfenced broker with the lowest id lists what has no leader.
Task<void> add_listing(metadata::ImageRef image, std::int32_t self, Samples& out) {
  std::vector<std::int32_t> unfenced;
  for (const auto& [id, broker] : image->cluster().brokers) {
    if (!broker->fenced) unfenced.push_back(id);
    if (id != self || broker->endpoints.empty()) continue;
    const std::string address = fmt::format("{}:{}", broker->endpoints[0].host, broker->endpoints[0].port);
    out.add(Metric::kBrokerInfo, label_text({{"id", std::to_string(id)}, {"address", address}}), 1);
  }
  const bool is_first = !unfenced.empty() && std::ranges::min(unfenced) == self;
  if (is_first) out.put(Metric::kListedBrokers, "", std::ssize(unfenced));
  for (const auto& [name, topic] : image->topics().by_name()) {
    for (const auto& [index, partition] : topic->partitions) {
      co_await runtime::maybe_yield();
      if (partition->has_leader() ? partition->leader != self : !is_first) continue;
      if (index == 0) out.put(Metric::kListedPartitions, label_text({{"topic", name}}), std::ssize(topic->partitions));
      const std::string labels = label_text({{"topic", name}, {"partition", std::to_string(index)}});
      out.put(Metric::kListedLeader, labels, partition->leader);
      out.put(Metric::kListedPreferred, labels, partition->has_preferred_leader() ? 1 : 0);
      const auto factor = std::ssize(partition->replicas) - std::ssize(partition->adding_replicas);
      out.put(Metric::kListedReplicas, labels, factor);
      out.put(Metric::kListedIsr, labels, std::ssize(partition->isr));
      out.put(Metric::kListedUnderReplicated, labels, std::ssize(partition->isr) < factor ? 1 : 0);
    }
  }
}

void add_elections(const ElectionCounts::Counts& counts, Samples& out) {
  out.add(Metric::kElections, number(counts.all));
  out.add(Metric::kEligibleElections, number(counts.eligible));
  out.add(Metric::kUncleanElections, number(counts.unclean));
}

void add_balancer(const placement::Totals& totals, Samples& out) {
  out.add(Metric::kBalancerState, label_text({{"state", placement::state_name(totals.state)}}), 1);
  out.add(Metric::kBalancerPlannedMoves, static_cast<double>(totals.planned_moves));
  out.add(Metric::kBalancerRunningMoves, static_cast<double>(totals.running_moves));
  out.add(Metric::kBalancerStuckMoves, static_cast<double>(totals.stuck_moves));
  out.add(Metric::kBalancerCompletedMoves, static_cast<double>(totals.completed_moves));
  if (totals.bytes_left >= 0) out.add(Metric::kBalancerBytesLeft, static_cast<double>(totals.bytes_left));
  out.add(Metric::kBalancerThrottle, static_cast<double>(totals.throttle));
}

void add_controller(const ScrapeSources& sources, Samples& out) {
  const metadata::Provenance applied = sources.broker.at(0).image()->provenance();
  out.put(Metric::kAppliedOffset, "", applied.last_offset.value());
  const std::int64_t age_ms = sources.shards.at(0).clock().wall_ms() - applied.last_append_ms;
  if (applied.last_append_ms > 0) out.put(Metric::kAppliedLag, "", std::max<std::int64_t>(age_ms, 0));
  const metadata::Controller* const controller = sources.controller();
  out.add(Metric::kActiveController, number(controller != nullptr && controller->is_active()));
  if (controller == nullptr) return;
  out.add(Metric::kMetadataErrors, number(controller->statistics().errors));
  if (controller->is_active()) out.add(Metric::kControllerProcessing, "", controller->statistics().processing_ms);
  if (const placement::Totals* totals = controller->balancer_totals()) add_balancer(*totals, out);
}

void add_quorum_statistics(const raft::RaftStatistics& raft, std::int64_t now_ms, Samples& out) {
  out.add(Metric::kQuorumVote, raft.vote);
  out.add(Metric::kQuorumAppendRate, raft.appended_records.at(now_ms).rate);
  out.add(Metric::kQuorumFetchRate, raft.fetched_records.at(now_ms).rate);
  out.add(Metric::kQuorumCommitAverage, raft.commit_latency_ms.at(now_ms).average);
  out.add(Metric::kQuorumCommitMax, raft.commit_latency_ms.at(now_ms).max);
  out.add(Metric::kQuorumElectionAverage, raft.election_latency_ms.at(now_ms).average);
  out.add(Metric::kQuorumElectionMax, raft.election_latency_ms.at(now_ms).max);
  if (raft.traffic == nullptr) return;
  out.add(Metric::kQuorumRequests, number(raft.traffic->requests.load()));
  out.add(Metric::kQuorumResponses, number(raft.traffic->responses.load()));
  out.add(Metric::kQuorumBytesOut, number(raft.traffic->outgoing_bytes.load()));
  out.add(Metric::kQuorumBytesIn, number(raft.traffic->incoming_bytes.load()));
}

void add_quorum(const raft::RaftNode& raft, const raft::ReplicaKey& self, Samples& out) {
  const auto [leader, epoch] = raft.leader_and_epoch();
  const auto voters = raft.voters();
  const std::string_view state = !leader                 ? "unattached"
                                 : *leader == self.id    ? "leader"
                                 : voters.is_voter(self) ? "follower"
                                                         : "observer";
  out.add(Metric::kQuorumState, label_text({{"state", state}}), 1);
  out.add(Metric::kQuorumRole, label_text({{"current_state", state}}), 1);
  out.add(Metric::kQuorumLeader, leader.value_or(-1));
  out.add(Metric::kQuorumEpoch, epoch.value());
  out.add(Metric::kQuorumHighWatermark, static_cast<double>(raft.high_watermark().value_or(kNoOffset).value()));
  out.add(Metric::kQuorumLogEnd, static_cast<double>(raft.log_end().value()));
  out.add(Metric::kQuorumVoters, number(std::uint64_t{voters.voters().size()}));
}

void add_listeners(const ScrapeSources& sources, std::int64_t now_ms, Samples& out) {
  for (const auto& [listener, counts] : sources.server.listener_counts()) {
    const std::string labels = label_text({{"listener", listener}});
    out.add(Metric::kListenerConnections, labels, number(counts.opened - counts.closed));
    out.add(Metric::kOpenedConnections, labels, number(counts.opened));
    out.add(Metric::kClosedConnections, labels, number(counts.closed));
    out.add(Metric::kOpenedConnectionRate, labels, sources.rates->rate("opened " + listener, number(counts.opened), now_ms));
    out.add(Metric::kClosedConnectionRate, labels, sources.rates->rate("closed " + listener, number(counts.closed), now_ms));
    out.put(Metric::kAcceptorBlocked, labels, std::chrono::nanoseconds(counts.blocked).count());
  }
}

void add_request_times(std::string_view request, const transport::RequestTimes& times, Samples& out) {
  const std::string labels = label_text({{"request", request}});
  out.add(Metric::kRequestQueueTime, labels, times.queue);
  out.add(Metric::kLocalTime, labels, times.local);
  out.add(Metric::kRemoteTime, labels, times.remote);
  out.add(Metric::kResponseQueueTime, labels, times.response_queue);
  out.add(Metric::kResponseSendTime, labels, times.send);
  out.add(Metric::kTotalTime, labels, times.total);
}

void add_kernel_counters(const ScrapeSources& sources, std::int64_t now_ms, Samples& out) {
  const runtime::KernelCounters counters = sources.kernel_counters();
  out.add(Metric::kIdleRatio, std::max(1 - sources.rates->rate("busy", counters.thread_busy_seconds, now_ms), 0.0));
  out.add(Metric::kDiskReadBytes, counters.disk_read_bytes);
  out.add(Metric::kDiskWriteBytes, counters.disk_write_bytes);
}

Task<Samples> samples_on(const ScrapeSources* sources, std::size_t shard) {
  Samples out = co_await shard_samples(sources->broker.at(shard), sources->services);
  const std::string shard_label = label_text({{"shard", std::to_string(shard)}});
  out.add(Metric::kShardBusy, shard_label, runtime::turn_durations().sum_seconds());
  out.add(Metric::kShardTurns, shard_label, runtime::turn_durations());
  const auto counts = sources->server.counts_on(shard);
  out.add(Metric::kConnections, number(counts.connections));
  out.add(Metric::kEvictedConnections, number(counts.evictions));
  out.add(Metric::kMovedConnections, number(counts.moves));
  for (const auto& [listener, of_listener] : counts.authentications) {
    const std::string labels = label_text({{"listener", listener}});
    out.add(Metric::kAuthentications, labels, number(of_listener.successful));
    out.add(Metric::kAuthenticationsWithoutReauthentication, labels,
            number(of_listener.successful_without_reauthentication));
    out.add(Metric::kFailedAuthentications, labels, number(of_listener.failed));
    out.add(Metric::kReauthentications, labels, number(of_listener.successful_reauthentications));
    out.add(Metric::kFailedReauthentications, labels, number(of_listener.failed_reauthentications));
    out.add(Metric::kExpiredConnections, labels, number(of_listener.expired));
  }
  for (const auto& [client, count] : counts.clients) {
    const std::string labels =
        label_text({{"listener", client[0]}, {"clientSoftwareName", client[1]}, {"clientSoftwareVersion", client[2]}});
    out.add(Metric::kClientSoftware, labels, number(count));
  }
  for (const auto& [kind, times] : counts.request_times) {
    const auto* api = protocol::find_api(kind.api_key);
    if (api == nullptr) continue;
    add_request_times(api->name, times, out);
    if (api->name == "Fetch") add_request_times(kind.is_replica ? "FetchFollower" : "FetchConsumer", times, out);
  }
  out.add(Metric::kRequestQueue, number(counts.queued_requests));
  out.add(Metric::kResponseQueue, number(counts.queued_responses));
  out.add(Metric::kFrameBytes, number(counts.frame_bytes));
  out.add(Metric::kFrameWaits, number(counts.waits_for_memory));
  out.add(Metric::kBufferWaits, number(counts.waits_for_buffers));
  out.add(Metric::kBufferBytes, number(std::uint64_t{sources->shards.at(shard).buffers().allocated_bytes()}));
  co_return out;
}

void add_protection(const storage::ProtectionCounts& counts, Samples& out) {
  const std::string labels = label_text({{"logdirectory", counts.directory}});
  out.add(Metric::kTruncatedFiles, labels, number(counts.committed_files));
  out.add(Metric::kTruncatedBytes, labels, number(counts.saved_bytes));
  out.add(Metric::kUnsavedOffsets, labels, number(counts.unsaved_offsets));
  out.add(Metric::kScannedBytes, labels, number(counts.scanned_bytes));
}

Task<Samples> cleaners(const ScrapeSources& sources) {
  std::vector<storage::CleanerStatus> found;
  for (std::size_t i = 0; i < sources.shards.size(); ++i) {
    storage::ShardLogs* const logs = &sources.logs.on(i);
    auto status = co_await runtime::submit_to(sources.shards.at(i), [logs] { return storage::cleaner_status(*logs); });
    if (status) found.push_back(std::move(*status));
  }
  co_return cleaner_samples(found, to_vector(sources.logs.directories(), &storage::LogDirectory::path));
}

}  // namespace

Task<Samples> scrape(const ScrapeSources& sources) {
  Samples out;
  const std::int64_t now_ms = sources.shards.at(0).clock().now().ms();
  const bool is_broker = sources.broker.config().from_file().is_broker();
  if (sources.shard_threads) out.add(Metric::kShardThreads, number(std::uint64_t{sources.shard_threads()}));
  if (sources.shard_traffic) {
    const runtime::ShardTraffic traffic = sources.shard_traffic();
    out.add(Metric::kShardMessages, number(traffic.messages));
    out.add(Metric::kShardWakeups, number(traffic.wakeups));
  }
  if (const NodeSecurity* security = sources.broker.node_security()) security->add_samples(out);
  if (const security::AuditLog* audit = sources.broker.audit_log()) {
    const security::AuditCounts counts = audit->counts();
    out.add(Metric::kAuditEvents, number(counts.written));
    out.add(Metric::kAuditDrops, number(counts.dropped));
    out.add(Metric::kAuditPendingBytes, number(counts.pending_bytes));
  }
  out.add(Metric::kMemoryLimit, number(sources.memory_bytes));
  out.add(Metric::kBufferLimit, number(sources.buffer_bytes));
  out.add(Metric::kShards, number(std::uint64_t{sources.shards.size()}));
  out.add(Metric::kBuildInfo, label_text({{"version", sources.version}}), 1);
  out.add(Metric::kOfflineDirectories, 0);
  for (const auto& directory : sources.logs.directories()) add_directory(*directory, out);
  for (const auto& path : sources.logs.failed_directories()) add_offline_directory(path, true, out);
  for (const auto& counts : sources.logs.protection_counts()) add_protection(counts, out);
  co_await add_cluster(sources.broker.at(0).image(), out);
  add_health(co_await sources.health(), is_broker, out);
  add_elections(sources.elections.counts(), out);
  add_controller(sources, out);
  add_listeners(sources, now_ms, out);
  add_quorum_statistics(sources.raft.statistics(), now_ms, out);
  add_quorum(sources.raft, raft::ReplicaKey::of(sources.broker.id().value(), sources.logs.metadata_directory().id()),
             out);
  sources.broker.meters().add_samples(sources.shards.at(0).clock().now(), out);
  out.add(Metric::kTelemetryClients, number(std::uint64_t{sources.broker.telemetry()->clients()}));
  out.add(Metric::kTelemetrySeries, number(std::uint64_t{sources.broker.telemetry()->series()}));
  for (std::size_t i = 0; i < sources.shards.size(); ++i) {
    const ScrapeSources* const from = &sources;
    out.merge(co_await runtime::submit_to(sources.shards.at(i), [from, i] { return samples_on(from, i); }));
    co_await runtime::maybe_yield();
  }
  out.merge(co_await cleaners(sources));
  out.merge(co_await group_lag_samples(sources.broker, sources.services.all<ShardGroups>(), *sources.lags));
  out.merge(co_await share_lag_samples(sources.broker, sources.services.all<ShardShareCoordinator>(),
                                       sources.services.get<ShardGroups>(0).end_offsets()));
  if (sources.naming == prometheus::Naming::kNone) co_return out;
  // Published dashboards count the brokers by this metric.
  if (!is_broker) out.erase(Metric::kLeaders);
  if (sources.kernel_counters) add_kernel_counters(sources, now_ms, out);
  co_await add_listing(sources.broker.at(0).image(), sources.broker.id().value(), out);
  co_return out;
}

}  // namespace dohle::broker
