// ReplicaFetcher: keeps those partitions of one shard up to date that follow the same leader: one connection, one fetch
// session. A partition that fails waits by itself; the others go on. If the leader offers a stream, partitions move from
// the session to it (push_protocol.h), and replica_fetcher_push.cc takes their rows.
//
// This class does the I/O. FetcherSession decides what a request says and which rows count, and FetchState which work
// and which messages are still current.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <protocol/messages/fetch_request.h>
#include <replication/partition.h>
#include <replication/push_protocol.h>
#include <runtime/network.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <runtime/task.h>
#include <transport/connection_security.h>

namespace dohle::transport {
class Peer;
}

namespace dohle::replication {

struct FetcherConfig {
  std::int32_t wait_max_ms = 500;                        // replica.fetch.wait.max.ms
  std::int32_t min_bytes = 1;                            // replica.fetch.min.bytes
  std::int32_t partition_bytes = 1 << 20;                // replica.fetch.max.bytes
  std::int32_t response_bytes = 10 << 20;                // this shard's part of the next
  std::int32_t window_bytes = 10 << 20;                  // replica.fetch.response.max.bytes
  int max_in_flight = 16;                                // replica.fetch.max.in.flight
  runtime::Duration backoff = std::chrono::seconds(1);   // replica.fetch.backoff.ms, the longest pause
  runtime::Duration timeout = std::chrono::seconds(30);  // replica.socket.timeout.ms
  transport::ClientSecurityRef security{};
  std::optional<PushLimits> push{};  // nothing: it only fetches
  // A pushed partition returns to Fetch if its flush takes longer.
  runtime::Duration push_patience = std::chrono::milliseconds(500);
};

class FetcherSession;

class ReplicaFetcher final : public std::enable_shared_from_this<ReplicaFetcher> {
 public:
  // `shard` and `host` outlive close().
  ReplicaFetcher(runtime::Shard& shard, ReplicaHost& host, BrokerId leader, FetcherConfig config);
  ~ReplicaFetcher();
  ReplicaFetcher(const ReplicaFetcher&) = delete;
  ReplicaFetcher& operator=(const ReplicaFetcher&) = delete;

  // Where the leader listens for brokers; nothing while nobody knows. Before the first partition, and when it moves.
  void reach(const std::optional<runtime::Endpoint>& endpoint);
  // From now on, under the partition's present epoch; again for each new one.
  void follow(const std::shared_ptr<Partition>& partition);
  void forget(const TopicIdPartition& id);
  // Continues the partition on another fetcher of the same leader. No effect unless this one has it.
  void move_to(ReplicaFetcher& other, const TopicIdPartition& id);
  // Opens the first connection before a partition needs it.
  void connect_early();
  // Keeps long polls short while `other` has partitions, because commits wait for them as soon as they move here.
  void expect_partitions_from(const std::shared_ptr<ReplicaFetcher>& other) { source_ = other; }
  [[nodiscard]] bool is_idle() const { return followed_.empty(); }
  // The leader's current stream.
  void on_heartbeat(StreamId stream);
  // Appends and flushes the rows of a frame, after those of earlier calls. They view `frame`, and outlive the task.
  [[nodiscard]] runtime::Task<PushResults> take_pushed(StreamId stream, Slice frame, std::span<const PushRow> rows);
  // Of records, so far.
  [[nodiscard]] std::uint64_t bytes_received() const { return bytes_received_; }
  // Ends the requests in flight, and sends no more.
  void stop();
  // Stops, and waits for what is under way.
  [[nodiscard]] runtime::Task<void> close();

 private:
  struct Followed;
  struct Claim;
  // A partition that has gone to another fetcher while a request of this one was in flight.
  struct Moved {
    TopicIdPartition id;
    std::weak_ptr<ReplicaFetcher> to;
  };
  struct Answer;
  struct Round;

  runtime::Task<void> run();
  runtime::Task<Result<>> exchange(std::shared_ptr<transport::Peer> peer);
  [[nodiscard]] protocol::FetchRequest next_request(std::int16_t version);
  runtime::Task<void> accept(std::shared_ptr<const Answer> answer);
  void repeat_moved_positions();
  void add(std::shared_ptr<Followed> followed);
  // Takes the partition out of the session or the stream, and abandons its rows that are on their way.
  [[nodiscard]] Claim pause(std::shared_ptr<Followed> followed);
  runtime::Task<Result<>> verify(Claim claim);
  // Returns a paused partition to the session: once its log is durable, and after a delay if `before` is an error.
  runtime::Task<void> resume(Claim claim, Result<> before);
  runtime::Task<void> work(std::shared_ptr<const Answer> answer, std::size_t row, Claim claim,
                           std::shared_ptr<Round> round);
  // DeleteRecords waits until each follower reports a log start offset that survives a crash. No append waits for that.
  void store_log_start_soon(const Partition& partition);
  runtime::Task<void> store_log_start(TopicIdPartition id);
  [[nodiscard]] bool is_throttled(const Partition& partition) const;
  runtime::Task<Result<>> carry_out(const Answer& answer, std::size_t row, Partition& partition);
  runtime::Task<Result<>> append(Partition& partition, FetchPosition asked, Slice records, LeaderMarks marks);
  runtime::Task<Result<>> fit_into_leader(Partition& partition, FetchPosition asked);
  runtime::Task<Result<>> skip_tiered(Partition& partition, FetchPosition asked);
  runtime::Task<Result<storage::EpochEndOffset>> ask_epoch_end(const Partition& partition, FetchPosition asked,
                                                               LeaderEpoch epoch);
  runtime::Task<Result<Offset>> ask_offset(const Partition& partition, FetchPosition asked, std::int64_t timestamp);
  void note_failure(Followed& followed, const Error& error) const;
  [[nodiscard]] bool is_current(const Claim& claim) const;
  runtime::Task<void> stay_away(runtime::Duration pause);
  [[nodiscard]] std::int32_t longest_wait_ms() const;
  [[nodiscard]] runtime::Duration pause_after(int failures) const;

  // In replica_fetcher_push.cc.
  void offer(const Followed& followed);
  void set_stream(StreamId stream);
  runtime::Task<void> watch_stream();
  void on_pushed(Followed& followed);
  // Without a partition if the row is rejected.
  [[nodiscard]] Claim admit(StreamId stream, const PushRow& row);
  runtime::Task<void> work_on_pushed(PushRow row, Slice records, std::shared_ptr<Round> round, std::size_t index);
  void leave_stream(const Claim& claim, Result<> reason);
  runtime::Task<Result<>> flush(Followed& followed);

  runtime::Shard& shard_;
  ReplicaHost& host_;
  BrokerId leader_;
  FetcherConfig config_;
  std::shared_ptr<transport::Peer> peer_;  // null while nobody knows where the leader is
  std::map<TopicIdPartition, std::shared_ptr<Followed>> followed_;
  std::vector<Moved> moved_;
  std::set<TopicIdPartition> storing_log_start_;
  std::unique_ptr<FetcherSession> session_;
  bool is_request_in_flight_ = false;
  StreamId stream_ = kNoStream;
  runtime::MonotonicTime stream_heard_at_;
  bool is_watching_stream_ = false;
  std::uint64_t last_token_;
  runtime::Mutex frames_;    // keeps them in order
  std::size_t in_work_ = 0;  // partitions
  std::weak_ptr<ReplicaFetcher> source_;
  std::uint64_t bytes_received_ = 0;
  std::multiset<runtime::MonotonicTime> back_at_;  // of partitions that pause
  runtime::Event news_;                            // something to ask for, or somebody to ask
  runtime::StopSource stop_;
  bool running_ = false;
  bool has_connected_early_ = false;
  runtime::Gate gate_;
};

}  // namespace dohle::replication
