#include "share/shard_shares.h"

#include <chrono>
#include <utility>

#include <base/collections.h>
#include <base/log.h>
#include <runtime/shard.h>
#include <runtime/start_all.h>

#include "metrics/samples.h"
#include "share/share_settings.h"

namespace dohle::broker {

using protocol::ErrorCode;
using runtime::Task;
using runtime::Unit;

ShardShares::ShardShares(BrokerShard& here, const runtime::PerShard<ShardShares>& all, ShareStateClient& state,
                         security::Authorizer& authorizer, const runtime::PerShard<SlowAppends>& slow_appends,
                         const runtime::PerShard<SchemaValidation>& validations)
    : here_(here),
      all_(all),
      state_(state),
      sessions_(static_cast<std::size_t>(
          here.broker().config().from_file().values().get_int("group.share.max.share.sessions"))),
      dead_letters_(here, authorizer, slow_appends, validations) {}

ShardShares& ShardShares::session_owner() const { return all_.at(0); }

Task<ShardShares::SessionPartitions> ShardShares::fetch_in_session(const ShareMember& member, ShareSessionUpdate update,
                                                                   transport::ConnectionContext& connection) {
  ShardShares& owner = session_owner();
  if (update.epoch != kOpenShareSession) {
    co_return co_await runtime::submit_to(owner.here_.shard(), [&] { return owner.sessions_.fetch(member, update); });
  }
  update.connection = connection.id();
  auto opened = co_await runtime::submit_to(owner.here_.shard(), [&] { return owner.open_session(member, update); });
  if (opened) watch_connection(connection);
  co_return opened;
}

Task<ShardShares::SessionPartitions> ShardShares::open_session(const ShareMember& member,
                                                               const ShareSessionUpdate& update) {
  const auto hold = co_await open_or_close_.lock();
  co_return sessions_.fetch(member, update);
}

Task<ErrorCode> ShardShares::acknowledge_in_session(const ShareMember& member, std::int32_t epoch) {
  ShardShares& owner = session_owner();
  return runtime::submit_to(owner.here_.shard(),
                            [&owner, &member, epoch] { return owner.sessions_.acknowledge(member, epoch); });
}

Task<void> ShardShares::close_session(const ShareMember& member) {
  ShardShares& owner = session_owner();
  co_await runtime::submit_to(owner.here_.shard(), [&] { return owner.end_session(member); });
}

Task<void> ShardShares::retire_if_unused(const ShareMember& member) {
  ShardShares& owner = session_owner();
  co_await runtime::submit_to(owner.here_.shard(), [&] { return owner.release_if_unused(member); });
}

void ShardShares::watch_connection(transport::ConnectionContext& connection) {
  if (watched_connections_.contains(connection.id())) return;
  auto watch = connection.closed().on_stop([this, id = connection.id()] {
    watched_connections_.erase(id);
    if (!is_stopped_) runtime::spawn(on_disconnect(id));
  });
  if (!connection.closed().stopped()) watched_connections_.emplace(connection.id(), std::move(watch));
}

Task<void> ShardShares::on_disconnect(std::string connection) {
  const auto pass = gate_.enter();
  ShardShares& owner = session_owner();
  co_await runtime::submit_to(owner.here_.shard(), [&] { return owner.end_sessions_of(connection); });
}

Task<Unit> ShardShares::end_session(const ShareMember& member) {
  const auto hold = co_await open_or_close_.lock();
  if (sessions_.close(member)) co_await release_on_all_shards(member);
  co_return Unit{};
}

Task<Unit> ShardShares::end_sessions_of(const std::string& connection) {
  const auto hold = co_await open_or_close_.lock();
  for (const ShareMember& member : sessions_.opened_by(connection)) {
    ++counts_.evicted_sessions;
    if (sessions_.close(member)) co_await release_on_all_shards(member);
  }
  co_return Unit{};
}

Task<Unit> ShardShares::release_if_unused(const ShareMember& member) {
  const auto hold = co_await open_or_close_.lock();
  if (!sessions_.has_group(member.group)) co_await release_on_all_shards(member);
  co_return Unit{};
}

Task<void> ShardShares::release_on_all_shards(const ShareMember& member) {
  const bool is_last = !sessions_.has_group(member.group);
  std::vector<Task<Unit>> released;
  for (ShardShares* shares : all_.instances()) {
    released.push_back(runtime::submit_to(shares->here_.shard(), [shares, &member, is_last] {
      shares->release(member, is_last);
      return Unit{};
    }));
  }
  co_await runtime::start_all(std::move(released));
}

template <typename Predicate>
ShardShares::Partitions ShardShares::partitions_if(Predicate predicate) const {
  Partitions out;
  for (const auto& [group, partitions] : by_group_) {
    for (const auto& [id, partition] : partitions) {
      if (predicate(id, *partition)) out.push_back(partition);
    }
  }
  return out;
}

void ShardShares::release(const ShareMember& member, bool is_last_of_group) {
  const auto partitions = find_or(by_group_, member.group);  // a copy: they may unload themselves
  for (const auto& [id, partition] : partitions) {
    partition->release(member.member);
    if (is_last_of_group) partition->retire();
  }
}

SharePartition* ShardShares::find(const std::string& group, const TopicIdPartition& id) const {
  const auto* partitions = find_or_null(by_group_, group);
  const auto* found = partitions == nullptr ? nullptr : find_or_null(*partitions, id);
  return found == nullptr ? nullptr : found->get();
}

std::expected<SharePartition*, ErrorCode> ShardShares::find_or_load(const std::string& group,
                                                                    const TopicIdPartition& id) {
  if (is_stopped_) return std::unexpected(ErrorCode::kNotLeaderOrFollower);
  const auto leader = here_.leader_of(id);
  if (!leader) return std::unexpected(leader.error());
  if ((*leader)->has_failed()) return std::unexpected(ErrorCode::kKafkaStorageError);
  if (SharePartition* const loaded = find(group, id)) return loaded;
  auto& partition = by_group_[group][id];
  partition = std::make_shared<SharePartition>(here_, *this, group, (*leader)->shared_from_this());
  partition->load();
  return partition.get();
}

void ShardShares::forget(const SharePartition& partition) {
  const auto group = by_group_.find(partition.group());
  group->second.erase(partition.partition().id());
  if (group->second.empty()) by_group_.erase(group);
}

void ShardShares::on_leading(const PartitionRef& partition) {
  Partitions affected;
  for (const auto& [group, partitions] : by_group_) {
    if (const auto* found = find_or_null(partitions, partition->id())) affected.push_back(*found);
  }
  for (const auto& each : affected) each->on_new_epoch();
}

void ShardShares::on_stopped_leading(const std::string& topic, std::int32_t partition) {
  const auto is_affected = [&](const TopicIdPartition& id, const SharePartition& each) {
    return id.partition == partition && each.partition().topic() == topic;
  };
  for (const auto& each : partitions_if(is_affected)) each->fence();
}

Task<void> ShardShares::stop() {
  is_stopped_ = true;
  for (const auto& each : partitions_if([](const auto&, const auto&) { return true; })) each->fence();
  co_await dead_letters_.close();
}

std::int32_t ShardShares::lock_duration_ms(const std::string& group) {
  const metadata::MetadataImage& image = *here_.image();
  auto& last = last_lock_duration_;
  if (!last || last->metadata_version != image.last_offset() || last->group != group) {
    const ShareSettings settings = share_settings(here_.broker().config().from_file(), image, group);
    const auto duration_ms = settings.limits.lock_duration / std::chrono::milliseconds(1);
    last = LockDuration{group, image.last_offset(), static_cast<std::int32_t>(duration_ms)};
  }
  return last->ms;
}

void ShardShares::count_acknowledged(std::span<const AcknowledgedRange> ranges) {
  for (const AcknowledgedRange& range : ranges) {
    counts_.acknowledged.at(static_cast<std::size_t>(range.type)) +=
        static_cast<std::uint64_t>(range.last) - static_cast<std::uint64_t>(range.first) + 1;
  }
}

void ShardShares::report_stuck_record(const SharePartition& partition, const AcquiredRange& record) {
  ++counts_.deliveries_beyond_limit;
  const auto now = here_.shard().clock().now();
  if (now < next_stuck_record_log_) return;
  next_stuck_record_log_ = now + runtime::Duration(std::chrono::minutes(1));
  log::warn("broker",
            "Share group {} has received offset {} of {}-{} {} times without accepting or rejecting it. To skip such "
            "records, set the group's errors.deadletterqueue.topic.name; to discard them, share.delivery.count.limit",
            partition.group(), record.first, partition.partition().topic(), partition.partition().id().partition,
            record.delivery_count);
}

void ShardShares::add_samples(Samples& out) const {
  out.add(Metric::kShareSessions, static_cast<double>(sessions_.size()));
  out.add(Metric::kShareSessionPartitions, static_cast<double>(sessions_.partition_count()));
  out.add(Metric::kShareSessionEvictions, static_cast<double>(counts_.evicted_sessions));
  std::size_t type = std::to_underlying(AcknowledgeType::kAccept);
  for (const std::string_view name : {"Accept", "Release", "Reject", "Renew"}) {
    out.add(Metric::kShareAcknowledgements, label_text({{"ackType", name}}),
            static_cast<double>(counts_.acknowledged.at(type++)));
  }
  out.add(Metric::kShareLockTimeouts, static_cast<double>(counts_.expired_locks));
  out.add(Metric::kShareDeliveriesBeyondLimit, static_cast<double>(counts_.deliveries_beyond_limit));
  out.add(Metric::kDeadLetters, static_cast<double>(dead_letters_.counts().written));
  out.add(Metric::kDeadLetterFailures, static_cast<double>(dead_letters_.counts().failed_writes));
  out.add(Metric::kDeadLettersDiscarded, static_cast<double>(dead_letters_.counts().discarded));
  for (const auto& [group, partitions] : by_group_) {
    for (const auto& [id, each] : partitions) {
      const std::string number = std::to_string(id.partition);
      out.put(Metric::kShareInFlight,
              label_text({{"group", group}, {"topic", each->partition().topic()}, {"partition", number}}),
              each->records().end_offset() - each->records().start_offset());
    }
  }
}

}  // namespace dohle::broker
