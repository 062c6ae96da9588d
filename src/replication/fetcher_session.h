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

namespace dohle::replication {

class FetcherSession {
 public:
  // `partition_bytes`: the most for one partition (replica.fetch.max.bytes).
  explicit FetcherSession(std::int32_t partition_bytes) : partition_bytes_(partition_bytes) {}

  // From now on the partition is asked for, at `position`. `max_bytes` may lower the limit for a new position.
  void want(const TopicIdPartition& id, const FetchPosition& position, std::uint32_t max_bytes = UINT32_MAX);
  // Not from now on. What still comes for it is not for us.
  void leave(const TopicIdPartition& id);
  // Partitions that are asked for.
  [[nodiscard]] std::size_t wanted() const { return wanted_; }

  // What is to be said of partitions and of the session. The caller adds who asks, and how long it waits.
  [[nodiscard]] protocol::FetchRequest next_request();

  struct Given {
    TopicIdPartition id;
    FetchPosition asked;
    const protocol::FetchResponse::PartitionData* data;  // in the answer
  };
  // The partitions of an answer to the last request that are still wanted where they were asked for. Of an answer with
  // an error nothing; the next request begins a new session.
  [[nodiscard]] std::vector<Given> take(const protocol::FetchResponse& answer);
  // There was no answer: who knows what the leader has noted.
  void lose();

 private:
  struct Entry {
    std::optional<FetchPosition> wanted;
    std::optional<FetchPosition> told;  // the leader's session has it
    std::int32_t max_bytes = 0;
  };
  using Entries = std::map<TopicIdPartition, Entry>;

  void tell_all(protocol::FetchRequest& request);
  void tell_changes(protocol::FetchRequest& request);
  static void add(const TopicIdPartition& id, Entry& entry, protocol::FetchRequest& request);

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
