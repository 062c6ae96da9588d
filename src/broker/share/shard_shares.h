// ShardShares: the share partitions of one shard, and its way to the broker's share sessions, which live on shard 0.
//
// A share partition is loaded by the first fetch that names it. It is unloaded when this broker stops leading the
// partition, when the share coordinator fences it, and when the group's last session on this broker ends.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <replication/leadership_listener.h>
#include <runtime/per_shard.h>
#include <runtime/sync.h>
#include <runtime/task.h>
#include <transport/request.h>

#include "shard/broker_shard.h"
#include "share/dead_letter_writer.h"
#include "share/share_partition.h"
#include "share/share_sessions.h"
#include "share/share_state_client.h"

namespace dohle::broker {

class Samples;

struct ShareCounts {
  std::array<std::uint64_t, 5> acknowledged{};  // records, by AcknowledgeType
  std::uint64_t expired_locks = 0;
  std::uint64_t deliveries_beyond_limit = 0;
  std::uint64_t evicted_sessions = 0;
};

class ShardShares final : public replication::LeadershipListener {
 public:
  // On the shard of `here`. The arguments must outlive this object.
  ShardShares(BrokerShard& here, const runtime::PerShard<ShardShares>& all, ShareStateClient& state,
              security::Authorizer& authorizer, const runtime::PerShard<SlowAppends>& slow_appends,
              const runtime::PerShard<SchemaValidation>& validations);

  // Sessions, from any shard; see ShareSessions. A session that is opened ends with `connection` at the latest.
  using SessionPartitions = std::expected<std::vector<SessionPartition>, protocol::ErrorCode>;
  [[nodiscard]] runtime::Task<SessionPartitions> fetch_in_session(const ShareMember& member, ShareSessionUpdate update,
                                                                  transport::ConnectionContext& connection);
  [[nodiscard]] runtime::Task<protocol::ErrorCode> acknowledge_in_session(const ShareMember& member,
                                                                          std::int32_t epoch);
  // Also releases the records that the member holds.
  [[nodiscard]] runtime::Task<void> close_session(const ShareMember& member);
  // After a fetch that may have outlived its session, and loaded partitions after the group's last session ended.
  [[nodiscard]] runtime::Task<void> retire_if_unused(const ShareMember& member);

  // Partitions of this shard. find() gives null for one that is not loaded.
  [[nodiscard]] std::expected<SharePartition*, protocol::ErrorCode> find_or_load(const std::string& group,
                                                                                 const TopicIdPartition& id);
  [[nodiscard]] SharePartition* find(const std::string& group, const TopicIdPartition& id) const;

  // share.record.lock.duration.ms
  [[nodiscard]] std::int32_t lock_duration_ms(const std::string& group);
  void add_samples(Samples& out) const;

  // For SharePartition.
  void forget(const SharePartition& partition);
  void count_acknowledged(std::span<const AcknowledgedRange> ranges);
  // Counts a delivery beyond the delivery count limit, and logs at most one a minute.
  void report_stuck_record(const SharePartition& partition, const AcquiredRange& record);
  [[nodiscard]] ShareCounts& counts() { return counts_; }
  [[nodiscard]] ShareStateClient& state() { return state_; }
  [[nodiscard]] DeadLetterWriter& dead_letters() { return dead_letters_; }
  [[nodiscard]] runtime::Gate::Pass enter() { return gate_.enter(); }

  // Before the partitions close: unloads everything. close(), after them, waits for what is still running.
  [[nodiscard]] runtime::Task<void> stop();
  [[nodiscard]] runtime::Task<void> close() { return gate_.wait_empty(); }

  // LeadershipListener
  void on_leading(const PartitionRef& partition) override;
  void on_stopped_leading(const std::string& topic, std::int32_t partition) override;
  void on_topics_deleted(const std::vector<TopicId>& /*ids*/, const std::vector<std::string>& /*names*/) override {}

 private:
  using Partitions = std::vector<std::shared_ptr<SharePartition>>;

  [[nodiscard]] ShardShares& session_owner() const;
  void watch_connection(transport::ConnectionContext& connection);
  runtime::Task<void> on_disconnect(std::string connection);
  // On shard 0.
  runtime::Task<SessionPartitions> open_session(const ShareMember& member, const ShareSessionUpdate& update);
  runtime::Task<runtime::Unit> end_session(const ShareMember& member);
  runtime::Task<runtime::Unit> end_sessions_of(const std::string& connection);
  runtime::Task<runtime::Unit> release_if_unused(const ShareMember& member);
  runtime::Task<void> release_on_all_shards(const ShareMember& member);

  void release(const ShareMember& member, bool is_last_of_group);
  // A copy, because partitions unload themselves.
  template <typename Predicate>
  [[nodiscard]] Partitions partitions_if(Predicate predicate) const;

  BrokerShard& here_;
  const runtime::PerShard<ShardShares>& all_;
  ShareStateClient& state_;
  std::map<std::string, std::map<TopicIdPartition, std::shared_ptr<SharePartition>>> by_group_;
  ShareSessions sessions_;        // only on shard 0
  runtime::Mutex open_or_close_;  // so that a release cannot overtake the member's next session
  std::map<std::string, runtime::StopRegistration> watched_connections_;
  struct LockDuration {
    std::string group;
    Offset metadata_version;
    std::int32_t ms = 0;
  };
  std::optional<LockDuration> last_lock_duration_;
  DeadLetterWriter dead_letters_;
  ShareCounts counts_;
  runtime::MonotonicTime next_stuck_record_log_;
  bool is_stopped_ = false;
  runtime::Gate gate_;
};

}  // namespace dohle::broker
