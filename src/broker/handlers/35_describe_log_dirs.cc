// DescribeLogDirs (35): the log directories, their space, and the replicas in them.
#include <algorithm>
#include <map>

#include <metadata/features.h>
#include <placement/latency_report.h>
#include <placement/tiering_report.h>
#include <protocol/messages/describe_log_dirs_request.h>
#include <runtime/shard.h>
#include <storage/log_manager.h>

#include "handlers/controller_requests.h"
#include "handlers/handlers.h"
#include "remote/shard_tiering.h"
#include "shard/broker_shard.h"

namespace dohle::broker {
namespace {

using protocol::DescribeLogDirsRequest;
using protocol::DescribeLogDirsResponse;
using protocol::ErrorCode;

// Null stands for everything.
bool is_wanted(const DescribeLogDirsRequest& request, const TopicPartition& replica) {
  if (!request.topics) return true;
  return std::ranges::any_of(*request.topics, [&](const auto& topic) {
    return topic.topic.get() == replica.topic &&
           std::ranges::find(topic.partitions, replica.partition) != topic.partitions.end();
  });
}

void add_replicas(const DescribeLogDirsRequest& request, const storage::DirectoryDescription& directory,
                  DescribeLogDirsResponse::DescribeLogDirsResult& result) {
  std::map<std::string, std::size_t> row_of_topic;
  for (const auto& replica : directory.replicas) {
    if (!is_wanted(request, replica.partition)) continue;
    const auto [at, fresh] = row_of_topic.try_emplace(replica.partition.topic, result.topics.size());
    if (fresh) result.topics.emplace_back().name = Text(replica.partition.topic);
    auto& row = result.topics[at->second].partitions.emplace_back();
    row.partition_index = replica.partition.partition;
    row.partition_size = static_cast<std::int64_t>(replica.size_bytes);
    row.is_future_key = replica.is_copy;
    row.offset_lag = std::max<std::int64_t>(0, replica.high_watermark - replica.log_end);
  }
}

runtime::Task<placement::ProduceLatency> produce_latency(Broker& broker) {
  constexpr std::size_t kProduceRow = 0;  // handlers are in the order of their API keys
  placement::ProduceLatency total;
  for (std::size_t i = 0; i < broker.shard_count(); ++i) {
    BrokerShard& shard = broker.at(i);
    const DurationHistogram part =
        co_await runtime::submit_to(shard.shard(), [&shard] { return shard.metrics().apis()[kProduceRow].durations; });
    part.for_each_bucket([&total](std::int64_t bound, std::uint64_t count) { total[bound] += static_cast<std::int64_t>(count); });
  }
  co_return total;
}

runtime::Task<placement::TieringReport> tiering_status(Broker& broker, AllShards<ShardTiering> tierings) {
  placement::TieringReport report;
  for (std::size_t i = 0; i < broker.shard_count(); ++i) {
    const ShardTiering* const part = tierings.instances()[i];
    if (part == nullptr) continue;
    report.merge(co_await runtime::submit_to(broker.at(i).shard(), [part] { return part->status_report(); }));
  }
  co_return report;
}

}  // namespace

Answer<DescribeLogDirsResponse> handle_describe_log_dirs(RequestContext& ctx, const DescribeLogDirsRequest& request,
                                                         AllShards<ShardTiering> tierings) {
  return describe_log_dirs(ctx.here, request, tierings);
}

Answer<DescribeLogDirsResponse> describe_log_dirs(BrokerShard& here, const DescribeLogDirsRequest& request,
                                                  AllShards<ShardTiering> tierings) {
  Broker& broker = here.broker();
  const auto directories =
      co_await runtime::submit_to(broker.at(0).shard(), [&broker] { return broker.logs().describe(); });
  const metadata::MetadataVersion version(here.image()->features().metadata_version());
  DescribeLogDirsResponse out;
  for (const auto& directory : directories) {
    auto& result = out.results.emplace_back();
    result.log_dir = Text(broker.absolute_path(directory.path));
    if (!directory.online) {
      result.error_code = number(ErrorCode::kKafkaStorageError);
      continue;
    }
    result.total_bytes = static_cast<std::int64_t>(directory.total_bytes);
    result.usable_bytes = static_cast<std::int64_t>(directory.usable_bytes);
    result.is_cordoned = directory.is_cordoned && version.has_cordoned_directories();
    add_replicas(request, directory, result);
  }
  if (placement::read_latency_report(request.unknown_tags)) {
    placement::add_latency_report(out.unknown_tags, co_await produce_latency(broker));
  }
  if (placement::has_tiering_report(request.unknown_tags)) {
    placement::add_tiering_report(out.unknown_tags, co_await tiering_status(broker, tierings));
  }
  co_return out;
}

}  // namespace dohle::broker
