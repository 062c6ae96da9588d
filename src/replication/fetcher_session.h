// FetcherSession: the follower's side of an incremental fetch session (KIP-227): what one shard wants from a leader,
// what the leader knows of that, and so what the next request has to say. Sans-I/O; a request costs what has changed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <base/ids.h>
#include <protocol/error_code.h>
#include <protocol/messages/fetch_request.h>
#include <replication/partition.h>
#include <replication/push_ids.h>

namespace dohle::replication {

// One request is in flight at a time. It names only positions that the caller has passed in, which must be durable.
class FetcherSession {
 public:
  // `partition_bytes`: the most for one partition (replica.fetch.max.bytes).
  explicit FetcherSession(std::int32_t partition_bytes) : partition_bytes_(partition_bytes) {}

  // From now on the partition is asked for, at `position`, and with no more bytes than `limit`.
  void want(const TopicIdPartition& id, const FetchPosition& position, std::uint32_t limit = UINT32_MAX);
  // The next request asks the leader to push a wanted partition. The token goes along until the next want().
  void offer(const TopicIdPartition& id, PushToken token);
  // The durable log start offset of a wanted partition has advanced.
  void report_log_start(const TopicIdPartition& id, Offset log_start);
  // The next request reports the position of a wanted partition, although it has not changed.
  void repeat(const TopicIdPartition& id);
  // Not from now on. What still comes for it is not for us.
  void leave(const TopicIdPartition& id);
  // Partitions that are asked for.
  [[nodiscard]] std::size_t wanted() const { return wanted_; }
  [[nodiscard]] std::vector<TopicIdPartition> wanted_ids() const;

  // What is to be said of partitions and of the session. The caller adds who asks, and how long it waits.
  [[nodiscard]] protocol::FetchRequest next_request();

  struct Given {
    TopicIdPartition id;
    FetchPosition asked;
    const protocol::FetchResponse::PartitionData* data;  // in the answer
  };
  // The rows of the response whose partitions are still wanted at the position that was sent. A response with an error
  // has none, and the next request begins a new session.
  [[nodiscard]] std::vector<Given> take(const protocol::FetchResponse& answer);
  // The request has no response, so the leader's state is unknown.
  void lose() { epoch_ = 0; }

 private:
  struct Entry {
    std::optional<FetchPosition> wanted;
    std::uint32_t limit = UINT32_MAX;
    PushToken token = kNoPushToken;
    bool is_position_sent = false;
    bool is_told = false;  // the leader's session may have it
  };
  using Entries = std::map<TopicIdPartition, Entry>;

  [[nodiscard]] Entry* find_wanted(const TopicIdPartition& id);
  void tell_all(protocol::FetchRequest& request);
  void tell_changes(protocol::FetchRequest& request);
  void add(const TopicIdPartition& id, Entry& entry, protocol::FetchRequest& request) const;

  std::int32_t partition_bytes_;
  Entries entries_;                     // in an order that puts a topic's partitions side by side
  std::set<TopicIdPartition> changed_;  // where what is wanted may not be what the leader was told
  std::size_t wanted_ = 0;
  std::int32_t session_id_ = 0;
  std::int32_t epoch_ = 0;  // 0: the next request begins a session
  // Whose records came last. Where there are no sessions the next ones are to be first.
  TopicIdPartition served_last_;
};

}  // namespace dohle::replication
