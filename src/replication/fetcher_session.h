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

// Invariants:
// - A request names only positions that the caller has passed in, which must be durable.
// - An acknowledgement is never beyond the records that the leader has sent in this session.
// - A row is returned only if its request is no older than the one that last set the partition's position, and if every
//   earlier response of the session was taken.
class FetcherSession {
 public:
  // `partition_bytes`: the most for one partition (replica.fetch.max.bytes).
  FetcherSession(std::int32_t partition_bytes, bool offers_pipeline)
      : partition_bytes_(partition_bytes), offers_pipeline_(offers_pipeline) {}

  // From now on the partition is asked for, at `position`. With a `limit`, it gets records only once, and no more
  // bytes than that.
  void want(const TopicIdPartition& id, const FetchPosition& position, std::optional<std::uint32_t> limit = {});
  // The durable position of a wanted partition has advanced. Where possible, the leader's cursor stays ahead of it.
  void acknowledge(const TopicIdPartition& id, const FetchPosition& position);
  // The durable log start offset of a wanted partition has advanced.
  void report_log_start(const TopicIdPartition& id, Offset log_start);
  // The next request reports the position of a wanted partition, although it has not changed.
  void repeat(const TopicIdPartition& id);
  // Not from now on. What still comes for it is not for us.
  void leave(const TopicIdPartition& id);
  // Partitions that are asked for.
  [[nodiscard]] std::size_t wanted() const { return wanted_; }
  [[nodiscard]] bool has_changes() const { return !changed_.empty(); }
  // Whether a request may be sent before the previous one has its response. See <replication/fetch_pipeline.h>.
  [[nodiscard]] bool is_pipelined() const { return is_pipelined_; }

  // What is to be said of partitions and of the session. The caller adds who asks, and how long it waits.
  [[nodiscard]] protocol::FetchRequest next_request();
  // The number of the last request, from 1.
  [[nodiscard]] std::uint64_t last_request() const { return last_request_; }
  // Whether this request and all earlier ones have a response, or belong to a session that has ended.
  [[nodiscard]] bool is_settled(std::uint64_t request) const { return request <= last_settled_; }

  struct Given {
    TopicIdPartition id;
    FetchPosition asked;                                 // `from` is where the leader has read
    const protocol::FetchResponse::PartitionData* data;  // in the answer
    Offset next;  // where the leader continues; kNoOffset: the partition has left, and must be wanted again
  };
  // The rows of the response to request number `request` that are still wanted. A response with an error has none, and
  // the next request begins a new session.
  [[nodiscard]] std::vector<Given> take(std::uint64_t request, const protocol::FetchResponse& answer);
  // The request has no response, so the leader's state is unknown. Returns false if its session had already ended.
  bool lose(std::uint64_t request);

 private:
  static constexpr std::uint64_t kUnsent = UINT64_MAX;
  struct Entry {
    std::optional<FetchPosition> wanted;
    std::uint64_t positioned_by = kUnsent;  // the request that has set the leader's cursor
    Offset cursor = kNoOffset;              // as of the last response
    std::optional<std::uint32_t> limit;
    bool is_told = false;  // the leader's session may have it
  };
  using Entries = std::map<TopicIdPartition, Entry>;

  void tell_all(protocol::FetchRequest& request);
  void tell_changes(protocol::FetchRequest& request);
  void add(const TopicIdPartition& id, Entry& entry, protocol::FetchRequest& request) const;
  [[nodiscard]] Given take_row(const TopicIdPartition& id, Entry& entry,
                               const protocol::FetchResponse::PartitionData& data);

  std::int32_t partition_bytes_;
  bool offers_pipeline_;
  bool is_pipelined_ = false;
  std::uint64_t last_request_ = 0;
  std::uint64_t last_settled_ = 0;  // the requests up to this one have a response, or belong to an ended session
  Entries entries_;                     // in an order that puts a topic's partitions side by side
  std::set<TopicIdPartition> changed_;  // where what is wanted may not be what the leader was told
  std::size_t wanted_ = 0;
  std::int32_t session_id_ = 0;
  std::int32_t epoch_ = 0;  // 0: the next request begins a session
  // Whose records came last. Where there are no sessions the next ones are to be first.
  TopicIdPartition served_last_;
};

}  // namespace dohle::replication
