// Fetcher: a consumer's partitions: where each stands, what has been fetched for it, and what is under way. No
// partition waits for another: each has its own position, leader and time to be tried again.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <base/collections.h>
#include <client/admin.h>
#include <client/cluster.h>
#include <client/consumer.h>
#include <client/consumer_config.h>
#include <client/metrics.h>
#include <client/requests.h>
#include <protocol/messages/fetch_request.h>
#include <protocol/messages/list_offsets_response.h>
#include <protocol/messages/offset_for_leader_epoch_response.h>
#include <runtime/sync.h>

#include <client/fetched_records.h>
#include "consumer/fetch_session.h"
#include "consumer/group_starts.h"

namespace dohle::client {

class Fetcher {
 public:
  // `wake` is called when there is something new. All outlive the fetcher.
  Fetcher(Cluster& cluster, const ConsumerConfig& config, std::function<void()> wake)
      : cluster_(cluster),
        config_(config),
        admin_(cluster),
        wake_(std::move(wake)),
        refresh_backoff_(retry_backoff(cluster)) {}

  // Exactly these from now on; what is known of those that stay is kept.
  void set_partitions(const std::vector<TopicPartition>& partitions);
  [[nodiscard]] std::vector<TopicPartition> partitions() const { return map_keys(states_); }
  [[nodiscard]] bool has(const TopicPartition& partition) const { return states_.contains(partition); }
  // Metadata is kept of these topics too, and asked for until they exist. `may_create`: asking may create them.
  void watch_topics(std::set<std::string> topics, bool may_create);
  // The partitions that are still where a new group began. Without an offset, they would be read from the log
  // start once the group has committed any other.
  [[nodiscard]] Offsets uncommitted_starts() const;
  // Reads the group's offsets, and forgets the starts of the partitions that have one. Returns whether any of the
  // others is in a topic that has offsets.
  [[nodiscard]] runtime::Task<bool> has_lost_starts();
  // Call it before joining the group for these topics.
  void request_starts(const std::vector<std::string>& topics);

  void seek(const TopicPartition& partition, std::int64_t offset, std::int32_t leader_epoch = -1);
  // Finds the position by a special timestamp when next asked to.
  void seek_by(const TopicPartition& partition, std::int64_t timestamp);
  // Forgets where all stand: they begin at their committed offsets again.
  void rewind();
  [[nodiscard]] std::size_t prefetched_bytes() const;
  void give_back(const ConsumerPositions& unread);
  [[nodiscard]] std::vector<TopicPartition> take_recreated() { return to_vector(std::exchange(recreated_, {})); }
  void set_paused(const TopicPartition& partition, bool paused);
  [[nodiscard]] std::vector<TopicPartition> paused() const;
  [[nodiscard]] std::optional<ConsumerPosition> position(const TopicPartition& partition) const;
  // Of all partitions that have one.
  [[nodiscard]] Offsets positions() const;
  [[nodiscard]] std::optional<std::int64_t> lag(const TopicPartition& partition) const;
  // The id of the topic that the position belongs to; zero if it is not known.
  [[nodiscard]] Uuid topic_id(const TopicPartition& partition) const;
  // Removes the offsets that were read from a topic before it was re-created.
  void remove_obsolete(Offsets& offsets);
  // Makes work() ask the leader for the end offset, if it is unknown and fetching will not provide it.
  void request_end_offset(const TopicPartition& partition);

  // Finds out, in the background, where partitions without a position begin: at the committed offset, else by
  // auto.offset.reset; and after a change of leader, whether the new one's log still holds the position (KIP-320).
  // Sends fetches to the nodes that are free. Call often.
  void work();
  // Moves records that have arrived into `out`, and the positions with them.
  [[nodiscard]] Answer<> take(ConsumerRecords& out);
  // The same in whole batches.
  [[nodiscard]] Answer<> take(std::vector<FetchedBatches>& out);
  // `observer` gets the bytes of each response for a partition, before they can be taken.
  void on_fetch(std::function<void(const TopicPartition&, Bytes)> observer) { observer_ = std::move(observer); }
  // What the caller must decide; each once.
  [[nodiscard]] std::optional<KafkaError> take_error() { return std::exchange(error_, std::nullopt); }
  // The sorted topics of the last metadata refresh that has succeeded since the previous call.
  [[nodiscard]] std::vector<std::string> take_refreshed() { return std::exchange(refreshed_topics_, {}); }

  // For enable.auto.offset.store=false. An offset is kept while its partition stays assigned, as it must be now.
  void store_offset(const TopicPartition& partition, const CommittedOffset& offset);
  [[nodiscard]] Offsets stored_offsets() const;
  // Forgets the stored offsets that are not beyond these, so that they do not undo the commit.
  void note_committed(const Offsets& offsets);

  struct Counts {
    std::uint64_t records = 0;  // given to the program
    std::uint64_t bytes = 0;
    Average latency_ms;  // of fetches that were answered; most of it is waiting for records
    Average fetch_bytes;
  };
  [[nodiscard]] const Counts& counts() const { return counts_; }

  [[nodiscard]] runtime::Task<void> stop();

 private:
  struct State {
    std::optional<ConsumerPosition> position;
    Uuid topic_id;
    std::int64_t uncommitted_start = 0;    // where a new group began, or a timestamp; 0 after a commit
    bool is_from_commit = false;           // the position is a committed offset that no fetch has confirmed yet
    std::int64_t obsolete_end = 0;         // the last position before the topic was re-created
    std::optional<std::int64_t> reset_to;  // a timestamp, kByPolicy or kByGroup
    std::int32_t leader_epoch = -1;        // the leader's that is known
    bool unvalidated = false;              // the position was reached under another leader, whose log may differ
    bool asking = false;                   // for the position, whether it holds, or the end offset
    bool paused = false;
    std::int32_t fetching_from = kNoNode;
    std::uint64_t change =
        0;  // other for each State and after each seek: answers to what was asked before are not used
    std::optional<std::int64_t> end_offset;
    bool wants_end_offset = false;
    bool was_omitted = false;   // from the last fetch response: a fetch session omits unchanged partitions
    bool brought_some = false;  // the last fetch did: there may be more
    std::int32_t read_replica = kNoNode;
    runtime::MonotonicTime read_replica_until;
    runtime::MonotonicTime not_before;
    std::unique_ptr<FetchedRecords> fetched;
    bool is_partly_taken = false;  // with `fetched`, which may then have a decompressor
    std::optional<CommittedOffset> stored;
    protocol::ErrorCode logged_error = protocol::ErrorCode::kNone;  // since the last successful fetch

    [[nodiscard]] bool needs_end_offset() const { return wants_end_offset && !end_offset && (paused || was_omitted); }
  };
  // What was asked about a partition: an offset, or the timestamp to find one by.
  struct Asked {
    TopicPartition partition;
    std::int64_t offset = 0;
    std::uint64_t change = 0;
    // Of a fetch: as known when its node was chosen. With a later one, a former leader would respond as a follower.
    std::int32_t leader_epoch = -1;
  };
  // What may be fetched from a node.
  struct Round {
    std::vector<Asked> rested;   // may have nothing new
    std::vector<Asked> behind;   // are known to have more
    bool holds_records = false;  // of this node some wait to be taken
  };
  static constexpr std::int64_t kByPolicy = INT64_MIN;
  static constexpr std::int64_t kByGroup = INT64_MIN + 1;  // by GroupStarts

  // Moves the position past what was taken from `state.fetched`.
  static void advance(State& state);
  void outdate(State& state);
  // Forgets the position, and all that was fetched or requested for it.
  void drop_position(State& state);
  // The state that a question was about, unless it has changed since.
  [[nodiscard]] State* still(const Asked& asked);
  // `asked` is sorted.
  [[nodiscard]] static const Asked* find(const std::vector<Asked>& asked, const TopicPartition& partition);
  void back_off(State& state, std::int64_t delay_ms);
  void raise(const TopicPartition& partition, protocol::ErrorCode code);

  // Where to begin: fetcher_positions.cc.
  void notice_leaders();
  void notice_topic_id(const TopicPartition& partition, State& state);
  void find_positions();
  [[nodiscard]] bool begin_by_policy(const TopicPartition& partition, State& state);
  [[nodiscard]] bool begin_by_group(const TopicPartition& partition, State& state);
  [[nodiscard]] std::int64_t timestamp_of(std::int64_t reset_to) const;
  runtime::Task<void> find_committed(std::vector<Asked> asked);
  runtime::Task<void> list_offsets(std::int32_t leader, std::vector<Asked> asked);
  void take_listed(const Asked& asked, const protocol::ListOffsetsResponse::ListOffsetsPartitionResponse& answer);
  runtime::Task<void> validate(std::int32_t leader, std::vector<Asked> asked);
  void take_end_offset(const Asked& asked, const protocol::OffsetForLeaderEpochResponse::EpochEndOffset& answer);
  void end_question(const std::vector<Asked>& asked, const std::optional<KafkaError>& error);

  void send_fetches();
  [[nodiscard]] std::map<std::int32_t, Round> rounds();
  [[nodiscard]] std::int32_t node_for(State& state, const PartitionInfo& info) const;
  // `waits`: the node may keep the request until there is something.
  runtime::Task<void> fetch(std::int32_t node, std::vector<Asked> asked, bool waits);
  runtime::Task<Answer<Reply<protocol::FetchResponse>>> ask(std::int32_t node, const std::vector<Asked>& asked,
                                                            bool waits);
  [[nodiscard]] protocol::FetchRequest fetch_request(std::vector<Asked> asked, bool by_id, bool waits) const;
  void take_answers(const std::vector<Asked>& asked, const Reply<protocol::FetchResponse>& reply);
  void take_answer(const Asked& asked, const Slice& frame, const protocol::FetchResponse::PartitionData& answer);
  void take_fetch_error(State& state, const Asked& asked, protocol::ErrorCode code);

  void refresh_metadata();
  runtime::Task<void> refresh(std::vector<std::string> topics);
  [[nodiscard]] bool knows_topics() const;
  [[nodiscard]] bool knows_leaders() const;

  Cluster& cluster_;
  const ConsumerConfig& config_;
  Admin admin_;
  std::function<void()> wake_;
  GroupStarts starts_{cluster_, config_, wake_};
  std::function<void(const TopicPartition&, Bytes)> observer_;
  Counts counts_;
  std::map<TopicPartition, State> states_;
  std::set<TopicPartition> recreated_;  // since take_recreated(); all are assigned
  std::uint64_t changes_ = 0;
  std::set<std::int32_t> busy_nodes_;
  std::map<std::int32_t, FetchSession> sessions_;                        // by node
  std::map<std::int32_t, runtime::MonotonicTime> all_asked_not_before_;  // by node, while some of it waits to be taken
  std::optional<TopicPartition> last_taken_;
  std::optional<KafkaError> error_;
  bool finding_committed_ = false;
  std::set<std::string> watched_topics_;
  std::vector<std::string> refreshed_topics_;
  bool may_create_topics_ = true;
  std::optional<std::uint64_t> seen_metadata_;  // ClusterMetadata::updates
  bool refreshing_ = false;
  bool wants_refresh_ = false;
  Backoff refresh_backoff_;
  runtime::MonotonicTime refresh_not_before_;
  bool stopped_ = false;
  runtime::Gate gate_;
};

}  // namespace dohle::client
