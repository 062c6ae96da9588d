// PushQueue: the partitions of one shard that are pushed to one follower on one stream. It reads their new records into
// frames, and counts the follower's acknowledgements.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <base/ids.h>
#include <protocol/writer.h>
#include <replication/partition.h>
#include <replication/push_protocol.h>
#include <replication/shard_replicas.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "push_stream.h"
#include "push_window.h"

namespace dohle::replication {

// Invariant: a partition leaves with a last row, unless the follower has rejected one or the stream has ended.
// Otherwise the follower would wait for records that never come.
class PushQueue final : public std::enable_shared_from_this<PushQueue> {
 public:
  // PushStream::send(), on whichever shard the stream lives.
  using Send = std::function<runtime::Task<std::optional<PushResults>>(PushRows)>;

  // `here` outlives the work that `gate` counts.
  PushQueue(ShardReplicas& here, runtime::Gate& gate, const PushOffer& stream, Send send);
  ~PushQueue();
  PushQueue(const PushQueue&) = delete;
  PushQueue& operator=(const PushQueue&) = delete;

  [[nodiscard]] StreamId stream() const { return stream_.stream; }
  [[nodiscard]] std::size_t partitions() const { return members_.size(); }
  // See PushSender::join().
  [[nodiscard]] std::optional<PartitionRead> join(Partition& partition, ReadRequest fetch);
  // The stream has ended: all partitions leave.
  void end();

 private:
  class Member;
  using MemberRef = std::shared_ptr<Member>;
  struct SentRow {
    MemberRef member;
    Offset next;  // kNoOffset: its last row
  };
  struct Frame {
    protocol::Writer writer;
    std::vector<SentRow> rows;
    PushWindow::Frame size;
  };

  void enqueue(Member& member);
  void send_soon();
  runtime::Task<void> send_due();
  [[nodiscard]] Frame build_frame();
  // False if the row has to wait for the next frame.
  [[nodiscard]] bool add_row(const MemberRef& member, Frame& frame);
  // Nothing if the partition has to return to Fetch.
  [[nodiscard]] std::optional<PartitionRead> read(Member& member, std::uint64_t max_bytes);
  void watch(const MemberRef& member, const PartitionRead& sent);
  runtime::Task<void> exchange(Frame frame);
  void acknowledge(const SentRow& row, Offset stored_log_start);
  void remove(Member& member);
  runtime::Task<void> send_high_watermarks();
  runtime::Task<void> ask_again(MemberRef member);

  ShardReplicas& here_;
  runtime::Gate& gate_;
  const PushOffer stream_;
  const Send send_;
  PushWindow window_;
  std::map<TopicIdPartition, MemberRef> members_;
  std::deque<MemberRef> due_;           // those that need a row
  std::vector<MemberRef> uncommitted_;  // those whose follower has records above the high watermark that it knows
  bool is_sending_ = false;
  runtime::TimerId timer_ = runtime::kNoTimer;  // until the window opens
  runtime::StopSource ended_;
};

}  // namespace dohle::replication
