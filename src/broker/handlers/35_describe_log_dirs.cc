// DescribeLogDirs (35): the log directories, their space, and the replicas in them.
#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <metadata/features.h>
#include <placement/latency_report.h>
#include <placement/tiering_report.h>
#include <protocol/messages/describe_log_dirs_request.h>
#include <runtime/shard.h>
#include <runtime/turn.h>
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

using WantedReplicas = std::vector<std::pair<std::string_view, std::int32_t>>;  // sorted

// None stands for all.
std::optional<WantedReplicas> wanted_replicas(const DescribeLogDirsRequest& request) {
  if (!request.topics) return std::nullopt;
  WantedReplicas wanted;
  for (const auto& topic : *request.topics) {
    for (const std::int32_t partition : topic.partitions) wanted.emplace_back(topic.topic.get(), partition);
  }
  std::ranges::sort(wanted);
  return wanted;
}

// The directory's replicas are sorted by partition.
runtime::Task<void> add_replicas(const std::optional<WantedReplicas>& wanted,
                                 const storage::DirectoryDescription& directory,
                                 DescribeLogDirsResponse::DescribeLogDirsResult& result) {
  for (const auto& replica : directory.replicas) {
    const std::string_view topic = replica.partition.topic;
    if (wanted && !std::ranges::binary_search(*wanted, std::pair(topic, replica.partition.partition))) continue;
    if (result.topics.empty() || result.topics.back().name.get() != topic) {
      co_await runtime::maybe_yield();
      result.topics.emplace_back().name = Text(replica.partition.topic);
    }
    auto& row = result.topics.back().partitions.emplace_back();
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
  // All replicas are collected, whichever the request names. The other shards have about as many as this one.
  constexpr std::uint64_t kReplicaBytes = 200;
  const std::uint64_t replicas = ctx.here.replicas().size() * ctx.broker.shard_count();
  if (!co_await ctx.request.reserve_response(replicas * kReplicaBytes)) co_return std::nullopt;
  co_return co_await describe_log_dirs(ctx.here, request, tierings);
}

Answer<DescribeLogDirsResponse> describe_log_dirs(BrokerShard& here, const DescribeLogDirsRequest& request,
                                                  AllShards<ShardTiering> tierings) {
  Broker& broker = here.broker();
  const auto directories =
      co_await runtime::submit_to(broker.at(0).shard(), [&broker] { return broker.logs().describe(); });
  const metadata::MetadataVersion version(here.image()->features().metadata_version());
  co_await runtime::maybe_yield();
  const auto wanted = wanted_replicas(request);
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
    co_await add_replicas(wanted, directory, result);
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
