#include "scrape/shard_samples.h"

#include <chrono>
#include <iterator>
#include <string>
#include <utility>

#include <protocol/api_table.h>
#include <replication/replicator.h>
#include <runtime/turn.h>

#include "dispatch/handler_table.h"
#include "fetch/fetch_session.h"
#include "groups/shard_groups.h"
#include "produce/schema_validation.h"
#include "remote/shard_tiering.h"
#include "shard/broker.h"
#include "shard/broker_shard.h"
#include "share/shard_share_coordinator.h"
#include "share/shard_shares.h"
#include "transactions/shard_transactions.h"

namespace dohle::broker {
namespace {

void add_requests(const ShardMetrics& metrics, Samples& out) {
  const auto handlers = handler_table();
  out.add(Metric::kFetchRequests, label_text({{"request", "FetchConsumer"}}), static_cast<double>(metrics.fetches(false)));
  out.add(Metric::kFetchRequests, label_text({{"request", "FetchFollower"}}), static_cast<double>(metrics.fetches(true)));
  out.add(Metric::kLateTransactionRequests, static_cast<double>(metrics.late_requests()));
  for (std::size_t i = 0; i < handlers.size(); ++i) {
    const ApiTraffic& traffic = metrics.apis()[i];
    const std::string_view api = protocol::find_api(handlers[i].api_key)->name;
    const std::string labels = label_text({{"request", api}});
    out.add(Metric::kRequests, labels, static_cast<double>(traffic.requests));
    out.add(Metric::kRequestSeconds, labels, traffic.durations.sum_seconds());
    if (traffic.requests > 0) out.add(Metric::kRequestDuration, labels, traffic.durations);
    for (const auto& [error, count] : traffic.errors) {
      out.add(Metric::kRequestErrors, label_text({{"request", api}, {"error", protocol::name(error)}}),
              static_cast<double>(count));
    }
  }
}

void add_traffic(const TopicTraffic& traffic, const std::string& labels, Samples& out) {
  out.add(Metric::kMessagesIn, labels, static_cast<double>(traffic.messages_in));
  out.add(Metric::kBytesIn, labels, static_cast<double>(traffic.bytes_in));
  out.add(Metric::kBytesOut, labels, static_cast<double>(traffic.bytes_out));
  out.add(Metric::kTopicProduces, labels, static_cast<double>(traffic.appends + traffic.failed_appends));
  out.add(Metric::kTopicFailedProduces, labels, static_cast<double>(traffic.failed_appends));
  out.add(Metric::kTopicFetches, labels, static_cast<double>(traffic.reads));
  out.add(Metric::kTopicFailedFetches, labels, static_cast<double>(traffic.failed_reads));
  if (!traffic.has_schema_validation) return;
  out.add(Metric::kSchemaViolations, labels, static_cast<double>(traffic.schema_violations));
  out.add(Metric::kSchemaUnchecked, labels, static_cast<double>(traffic.unchecked_records));
}

void add_schema_lookups(const SchemaValidation& validation, Samples& out) {
  if (validation.validator() == nullptr) return;
  const auto [found, missing, failed] = validation.validator()->lookups();
  for (const auto& [result, count] : {std::pair("found", found), {"missing", missing}, {"failed", failed}}) {
    out.add(Metric::kSchemaLookups, label_text({{"result", result}}), static_cast<double>(count));
  }
}

std::string max_lag_labels() { return label_text({{"clientId", "Replica"}}); }

void add_partition(replication::Partition& partition, const metadata::MetadataImage& image, Samples& out) {
  const storage::Log& log = partition.log();
  const std::string labels =
      label_text({{"topic", partition.topic()}, {"partition", std::to_string(partition.id().partition)}});
  out.put(Metric::kLogSize, labels, static_cast<std::int64_t>(log.size_bytes()));
  out.put(Metric::kLogStart, labels, log.log_start().value());
  if (log.config().tiering.enabled) out.put(Metric::kLocalLogStart, labels, log.local_log_start().value());
  out.put(Metric::kLogEnd, labels, log.log_end().value());
  out.put(Metric::kLogSegments, labels, static_cast<std::int64_t>(log.segment_count()));
  out.add(Metric::kPartitions, 1);
  out.add(Metric::kOfflineReplicas, partition.has_failed() ? 1 : 0);
  out.add(Metric::kDamagedReplicas, log.has_damage() ? 1 : 0);
  const auto* registration = image.topics().find(partition.id());
  const bool leads = partition.is_leader();
  out.add(Metric::kLeaders, leads ? 1 : 0);
  if (leads) out.put(Metric::kHighWatermark, labels, partition.high_watermark().value());
  // As in Kafka, replicas that a reassignment is adding do not count.
  const bool is_short = leads && registration != nullptr &&
                        registration->isr.size() + registration->adding_replicas.size() < registration->replicas.size();
  out.add(Metric::kUnderReplicated, is_short ? 1 : 0);
  out.add(Metric::kReassigning, leads && registration != nullptr && registration->is_reassigning() ? 1 : 0);
  if (partition.is_follower()) {
    out.put(Metric::kFollowerLag, labels, partition.lag());
    out.raise(Metric::kMaxLag, max_lag_labels(), static_cast<double>(partition.lag()));
  }
  const std::size_t in_sync = partition.in_sync().isr_size();
  const std::size_t needed = partition.in_sync().needed(log.config().min_insync_replicas);
  out.add(Metric::kUnderMinIsr, leads && in_sync < needed ? 1 : 0);
  out.add(Metric::kAtMinIsr, leads && in_sync == needed ? 1 : 0);
  if (!leads || registration == nullptr) return;
  out.put(Metric::kOldestOffset, labels, log.log_start().value());
  out.put(Metric::kPartitionReplicas, labels, std::ssize(registration->replicas) - std::ssize(registration->adding_replicas));
  out.put(Metric::kPartitionIsr, labels, static_cast<std::int64_t>(in_sync));
  out.put(Metric::kPartitionUnderReplicated, labels, is_short ? 1 : 0);
  out.put(Metric::kPartitionUnderMinIsr, labels, in_sync < needed ? 1 : 0);
  out.put(Metric::kPartitionAtMinIsr, labels, in_sync == needed ? 1 : 0);
}

void add_replication(BrokerShard& shard, const replication::Replicator& replicator, Samples& out) {
  const replication::ReplicaTraffic& traffic = shard.traffic();
  out.add(Metric::kReplicationBytesIn, static_cast<double>(replicator.bytes_received()));
  out.add(Metric::kReplicationBytesOut, static_cast<double>(traffic.bytes_out));
  out.add(Metric::kPushedReplicas, static_cast<double>(replicator.push_sender().pushed_replicas()));
  out.add(Metric::kPushedFrames, static_cast<double>(traffic.pushed_frames));
  out.add(Metric::kIsrShrinks, static_cast<double>(traffic.isr_shrinks));
  out.add(Metric::kIsrExpands, static_cast<double>(traffic.isr_expands));
  out.add(Metric::kIsrFailures, static_cast<double>(traffic.isr_failures));
  out.add(Metric::kRepairedOffsets, static_cast<double>(traffic.repaired_offsets));
  out.add(Metric::kLostOffsets, static_cast<double>(traffic.lost_offsets));
}

void add_follower_pace(const replication::FollowerPace& pace, BrokerId self, Samples& out) {
  const auto labels_of = [](BrokerId follower) { return label_text({{"follower", std::to_string(follower.value())}}); };
  pace.for_each_histogram([&](BrokerId broker, const DurationHistogram& delays) {
    if (broker != self) out.add(Metric::kFollowerDelay, labels_of(broker), delays);
  });
  for (const BrokerId broker : pace.excluded()) {
    if (broker != self) out.raise(Metric::kFollowerExcluded, labels_of(broker), 1);
  }
  for (const auto& [broker, demotion] : pace.demotions()) {
    out.raise(Metric::kBrokerDegraded,
              label_text({{"broker", std::to_string(broker)}, {"cause", metadata::cause_name(demotion.cause)}}), 1);
  }
}

void add_share_coordinator(const ShardShareCoordinator& share_coordinator, Samples& out) {
  const auto metrics = share_coordinator.metrics();
  out.add(Metric::kShareStatePartitions, static_cast<double>(metrics.share_partitions));
  out.add(Metric::kShareStateWrites, static_cast<double>(metrics.writes));
  out.add(Metric::kShareStateWriteSeconds, std::chrono::duration<double>(metrics.write_time).count());
  for (const auto& [partition, offset] : metrics.pruned_offsets) {
    out.put(Metric::kShareStatePrunedOffset, label_text({{"partition", std::to_string(partition)}}), offset.value());
  }
}

void add_transactions(BrokerShard& shard, ShardTransactions& transactions, Samples& out) {
  out.add(Metric::kOpenTransactions, 0);
  for (const auto& open : transactions.coordinator().open_transactions()) {
    out.add(Metric::kOpenTransactions, static_cast<double>(open.count));
    const std::int64_t lasts_ms = open.count == 0 ? 0 : shard.settled_clock().wall_ms() - open.oldest_started_ms;
    out.add(Metric::kOldestTransaction, label_text({{"partition", std::to_string(open.partition)}}),
            std::chrono::duration<double>(std::chrono::milliseconds(lasts_ms)).count());
  }
}

void add_groups(ShardGroups& groups, Samples& out) {
  const auto counts = groups.coordinator().counts();
  const auto add = [&out](Metric metric, std::string_view protocol, const auto& by_state) {
    double all = 0;
    for (const auto& [state, count] : by_state) {
      out.add(metric, label_text({{"state", state}}), static_cast<double>(count));
      all += static_cast<double>(count);
    }
    out.add(Metric::kGroups, label_text({{"protocol", protocol}}), all);
  };
  add(Metric::kClassicGroups, "classic", counts.classic);
  for (const auto& [state, metric] : {std::pair("Empty", Metric::kEmptyGroups), {"Stable", Metric::kStableGroups},
                                      {"PreparingRebalance", Metric::kPreparingGroups}, {"Dead", Metric::kDeadGroups},
                                      {"CompletingRebalance", Metric::kCompletingGroups}}) {
    const auto count = static_cast<double>(counts.classic.contains(state) ? counts.classic.at(state) : 0);
    out.add(metric, count);
    out.add(Metric::kAllClassicGroups, count);
  }
  add(Metric::kConsumerGroups, "consumer", counts.consumer);
  out.add(Metric::kConsumerRebalances, static_cast<double>(counts.consumer_rebalances));
  add(Metric::kShareGroups, "share", counts.share);
  out.add(Metric::kShareRebalances, static_cast<double>(counts.share_rebalances));
  add(Metric::kStreamsGroups, "streams", counts.streams);
  out.add(Metric::kStreamsRebalances, static_cast<double>(counts.streams_rebalances));
}

// By topic: what comes in where its partitions live, what goes out wherever it was asked for.
runtime::Task<void> add_topics(const ShardMetrics& metrics, metadata::ImageRef image, Samples& out) {
  for (const auto& [name, topic] : image->topics().by_name()) {
    if (const auto* traffic = metrics.find(topic->id)) add_traffic(*traffic, label_text({{"topic", name}}), out);
    co_await runtime::maybe_yield();
  }
}

}  // namespace

runtime::Task<Samples> shard_samples(BrokerShard& shard, ServiceTable& services) {
  Samples out;
  const ShardMetrics& metrics = shard.metrics();
  const metadata::ImageRef image = shard.image();
  add_requests(metrics, out);
  const FetchSessions& sessions = services.get<FetchSessions>(shard.index());
  out.add(Metric::kFetchSessions, static_cast<double>(sessions.size()));
  out.add(Metric::kFetchSessionEvictions, static_cast<double>(sessions.evictions()));
  add_traffic(metrics.all(), {}, out);
  co_await add_topics(metrics, image, out);
  add_schema_lookups(services.get<SchemaValidation>(shard.index()), out);
  auto& replicator = services.get<replication::Replicator>(shard.index());
  add_replication(shard, replicator, out);
  add_follower_pace(replicator.pace_watch().pace(), shard.broker().id(), out);
  services.get<ShardShares>(shard.index()).add_samples(out);
  add_share_coordinator(services.get<ShardShareCoordinator>(shard.index()), out);
  add_transactions(shard, services.get<ShardTransactions>(shard.index()), out);
  add_groups(services.get<ShardGroups>(shard.index()), out);
  if (const auto* tiering = services.all<ShardTiering>().instances()[shard.index()]) tiering->add_samples(out);
  for (const Metric metric : {Metric::kPartitions, Metric::kLeaders, Metric::kUnderReplicated, Metric::kUnderMinIsr,
                              Metric::kAtMinIsr, Metric::kReassigning}) {
    out.add(metric, 0);
  }
  out.raise(Metric::kMaxLag, max_lag_labels(), 0);
  out.add(Metric::kOfflineReplicas, static_cast<double>(shard.missing_logs()));
  for (auto at = shard.replicas().begin(); at != shard.replicas().end();) {
    add_partition(*at->second, *image, out);
    const TopicIdPartition id = at->first;
    const bool has_yielded = co_await runtime::maybe_yield();
    at = has_yielded ? shard.replicas().upper_bound(id) : std::next(at);
  }
  co_return out;
}

}  // namespace dohle::broker
