// AlterReplicaLogDirs (34, KIP-113): in which log directories of this broker replicas are to lie. The answer says that
// the moves have begun; DescribeLogDirs tells how far they are.
#include <algorithm>
#include <string_view>

#include <placement/tiering_report.h>
#include <protocol/messages/alter_replica_log_dirs_request.h>
#include <replication/directory_mover.h>
#include <storage/log_manager.h>

#include "handlers/controller_requests.h"
#include "handlers/first_places.h"
#include "handlers/handlers.h"
#include "remote/shard_tiering.h"
#include "shard/partition_calls.h"

namespace dohle::broker {
namespace {

using protocol::AlterReplicaLogDirsRequest;
using protocol::AlterReplicaLogDirsResponse;
using protocol::ErrorCode;

constexpr std::size_t kMaxTopicNameBytes = 249;

struct Item {
  TopicIdPartition id;
  Uuid directory;
};

runtime::Task<ErrorCode> move_there(BrokerShard& /*shard*/, Item item, replication::DirectoryMover& mover) {
  return mover.move(item.id, item.directory);
}

// A directory of log.dirs is known by its absolute path, and as the setting spells it, also with a trailing slash.
std::expected<Uuid, ErrorCode> find_directory(Broker& broker, std::string_view path) {
  while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  const auto is_meant = [&](const std::string& own) { return own == path || broker.absolute_path(own) == path; };
  for (const auto& directory : broker.logs().log_directories()) {
    if (!is_meant(directory->path())) continue;
    if (directory->offline()) return std::unexpected(ErrorCode::kKafkaStorageError);
    if (directory->is_cordoned()) return std::unexpected(ErrorCode::kInvalidReplicaAssignment);
    return directory->id();
  }
  const bool has_failed = std::ranges::any_of(broker.logs().failed_directories(), is_meant);
  return std::unexpected(has_failed ? ErrorCode::kKafkaStorageError : ErrorCode::kLogDirNotFound);
}

runtime::Task<placement::TieringReport> delete_unknown_remote_segments(Broker& broker, AllShards<ShardTiering> tierings,
                                                                       placement::TieringReport partitions) {
  placement::TieringReport accepted;
  for (std::size_t i = 0; i < broker.shard_count(); ++i) {
    ShardTiering* const part = tierings.instances()[i];
    const auto start = [part, &partitions] { return part->delete_unknown_segments(partitions); };
    if (part != nullptr) accepted.merge(co_await runtime::submit_to(broker.at(i).shard(), start));
  }
  co_return accepted;
}

}  // namespace

Answer<AlterReplicaLogDirsResponse> handle_alter_replica_log_dirs(RequestContext& ctx,
                                                                  const AlterReplicaLogDirsRequest& request,
                                                                  AllShards<replication::DirectoryMover> movers,
                                                                  AllShards<ShardTiering> tierings) {
  auto out = co_await alter_replica_log_dirs(ctx.here, request, movers);
  if (const auto partitions = placement::read_tiering_report(request.unknown_tags); out && partitions) {
    const auto accepted = co_await delete_unknown_remote_segments(ctx.broker, tierings, *partitions);
    placement::add_tiering_report(out->unknown_tags, accepted);
  }
  co_return out;
}

Answer<AlterReplicaLogDirsResponse> alter_replica_log_dirs(BrokerShard& here, const AlterReplicaLogDirsRequest& request,
                                                           AllShards<replication::DirectoryMover> movers) {
  const auto image = here.image();
  AlterReplicaLogDirsResponse out;
  FirstPlaces<std::string_view> topics;
  std::vector<Item> items;
  std::vector<std::pair<TopicPartition, Uuid>> wishes;
  std::vector<std::pair<std::size_t, std::size_t>> rows;
  for (const auto& asked : request.dirs) {
    const auto directory = find_directory(here.broker(), asked.path.get());
    for (const auto& topic : asked.topics) {
      const auto [at, fresh] = topics.add(topic.name.get(), out.results.size());
      if (fresh) out.results.emplace_back().topic_name = topic.name;
      const auto* known = image->topics().find(topic.name.get());
      for (const std::int32_t partition : topic.partitions) {
        auto& row = out.results[at].partitions.emplace_back();
        row.partition_index = partition;
        const auto* there = known == nullptr ? nullptr : known->find(partition);
        if (!directory) {
          row.error_code = number(directory.error());
        } else if (there == nullptr) {
          row.error_code = number(ErrorCode::kUnknownTopicOrPartition);
          if (topic.name.get().size() > kMaxTopicNameBytes) continue;
          wishes.push_back({{topic.name.str(), partition}, *directory});
        } else {
          items.push_back({{known->id, partition}, *directory});
          rows.emplace_back(at, out.results[at].partitions.size() - 1);
        }
      }
    }
  }
  // The shard of a partition depends on its topic's id, which is not known yet.
  for (std::size_t i = 0; i < here.broker().shard_count() && !wishes.empty(); ++i) {
    replication::DirectoryMover* const mover = movers.instances()[i];
    co_await runtime::submit_to(here.broker().at(i).shard(), [mover, &wishes] {
      for (const auto& [name, directory] : wishes) mover->add_wish(name, directory);
      return runtime::Unit{};
    });
  }
  const auto errors = co_await call_partitions(here, std::move(items), &move_there, movers);
  for (std::size_t i = 0; i < errors.size(); ++i) {
    out.results[rows[i].first].partitions[rows[i].second].error_code = number(errors[i]);
  }
  co_return out;
}

}  // namespace dohle::broker
