// PushSender: one shard's part in pushing records to followers (push_protocol.h). It has a queue for each follower that
// has a stream, and owns the streams of some followers.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include <base/ids.h>
#include <replication/partition.h>
#include <replication/push_protocol.h>
#include <replication/shard_replicas.h>
#include <runtime/future.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::replication {

class PushQueue;
class PushStream;
struct PushRows;

class PushSender {
 public:
  // Adds itself to the broker's push_senders(). `here` outlives it.
  explicit PushSender(ShardReplicas& here);
  PushSender(const PushSender&) = delete;
  PushSender& operator=(const PushSender&) = delete;

  // For each Fetch with an offer: opens a stream to the follower unless there is one.
  void open_stream(BrokerId follower, const PushLimits& limits);
  // Counts the position of a follower's Fetch that has a token, and pushes the partition from there. Returns its
  // offsets for the response. Nothing if the Fetch is to be served as usual.
  [[nodiscard]] std::optional<PartitionRead> join(Partition& partition, const ReadRequest& fetch, StreamId stream);
  // Ends the streams to brokers that were fenced, have restarted or have moved.
  void on_brokers_changed();
  // The number of follower replicas that this shard pushes to.
  [[nodiscard]] std::size_t pushed_replicas() const;
  // Ends the streams that this shard uses, also for the other shards.
  [[nodiscard]] runtime::Task<void> close();

 private:
  [[nodiscard]] PushSender& owner_of(BrokerId follower);
  runtime::Task<void> ask_for_stream(BrokerId follower, PushLimits limits);
  runtime::Task<void> run_stream(BrokerId follower, PushLimits limits);
  runtime::Task<void> announce(BrokerId follower, PushOffer stream);
  runtime::Unit set_stream(BrokerId follower, const PushOffer& stream);
  runtime::Task<std::optional<PushResults>> send(BrokerId follower, StreamId stream, PushRows rows);
  runtime::Unit stop_streams();

  ShardReplicas& here_;
  std::map<BrokerId, std::shared_ptr<PushQueue>> queues_;
  std::map<BrokerId, std::shared_ptr<PushStream>> streams_;
  std::set<BrokerId> unreachable_;  // and reported as such
  std::set<BrokerId> used_;         // the followers that ever had a queue
  bool is_stopping_ = false;
  bool is_closed_ = false;
  runtime::Gate gate_;
};

}  // namespace dohle::replication
