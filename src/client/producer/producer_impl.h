// The state of a Producer. producer.cc accepts records, producer_partitioning.cc chooses their partitions,
// producer_sending.cc sends and retries batches, and producer_transactions.cc drives transactions.
// producer_backlog.cc holds submitted records until they have metadata and memory.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <client/partitioner.h>
#include <client/producer.h>
#include <client/record_queue.h>
#include <client/requests.h>
#include <protocol/messages/produce_request.h>
#include <runtime/sync.h>

#include "core/alarm.h"
#include "core/topic_problems.h"
#include "producer/accumulator.h"
#include "producer/transactions.h"

namespace dohle::client {

class Producer::Impl {
 public:
  Impl(Cluster& cluster, ProducerConfig config)
      : cluster_(cluster),
        config_(std::move(config)),
        accumulator_(config_),
        backoff_(retry_backoff(cluster)),
        id_backoff_(backoff_) {
    if (config_.transactional_id) transactions_.emplace(cluster_, config_);
    runtime::spawn(run());
  }
  ~Impl() { DOHLE_CHECK(gate_.count() == 0); }

 private:
  friend class Producer;

  static constexpr std::int64_t kBacklogCheckMs = 100;  // the precision of its deadlines
  struct TopicLookup {
    Answer<> outcome = failure(protocol::ErrorCode::kRequestTimedOut, "No broker has responded");
    std::int64_t finished_ms = INT64_MIN;  // of the last request
    std::int32_t wanted_partition = -1;    // the highest that was parked since then
  };

  // Whether new records are accepted, and whether accepted ones may still be sent.
  [[nodiscard]] Answer<> check_open();
  [[nodiscard]] Answer<> check_pending();
  // Nothing if metadata or memory is missing.
  std::optional<Answer<>> append(const ProducerRecord& record, std::int64_t sent_ms, Callback& callback);
  [[nodiscard]] bool has_backlog() const { return !backlog_.empty() || !parked_.empty(); }
  [[nodiscard]] bool has_unsettled() const { return has_backlog() || accumulator_.unsettled() > 0; }
  void admit();
  void admit_with_parked();
  [[nodiscard]] bool admit_front(RecordQueue& records, std::int64_t now, std::int64_t wall_offset_ms);
  [[nodiscard]] Answer<> request_metadata(const ProducerRecord& record, std::int64_t sent_ms, std::int64_t now);
  runtime::Task<void> look_up(std::string topic);
  runtime::Task<void> close(std::int64_t timeout_ms);
  runtime::Task<Answer<>> end_transaction(bool commit, std::int64_t timeout_ms);
  [[nodiscard]] Answer<> check(const ProducerRecord& record) const;
  [[nodiscard]] Metrics metrics() const;
  [[nodiscard]] std::int64_t now_ms() const { return cluster_.now().ms(); }
  // A request is this much of what is due for a node.
  struct Parcel {
    std::vector<BatchPtr> batches;
    std::size_t bytes = 0;
  };
  struct Choice {
    std::int32_t partition;
    bool exists = true;
    StickyPartitioner* sticky = nullptr;  // to be told of the record
    bool is_by_key = false;
  };
  [[nodiscard]] Choice choose_partition(const TopicInfo& topic, const ProducerRecord& record);
  [[nodiscard]] std::int32_t next_in_turn(const TopicInfo& topic);
  std::unexpected<KafkaError> lose_record(KafkaError error);
  void tend_transaction();
  runtime::Task<void> add_partitions();
  template <typename Open>
  runtime::Task<void> wait_while(Open open, std::int64_t deadline_ms);
  runtime::Task<void> leave_transaction(std::int64_t timeout_ms);
  runtime::Task<bool> wait_for_bytes(std::size_t bytes, std::int64_t deadline_ms);
  void announce_room();
  runtime::Task<void> run();
  runtime::Task<void> ask_for_producer_id();
  void dispatch();
  [[nodiscard]] bool reach(std::int32_t node);
  void refresh_leaders();
  runtime::Task<void> refresh(std::vector<std::string> topics);
  runtime::Task<void> send_batches(std::int32_t node, std::vector<BatchPtr> batches);
  // Lowers `options.max_version` to the last version that can carry the request.
  [[nodiscard]] protocol::ProduceRequest produce_request(const std::vector<BatchPtr>& batches, CallOptions& options);
  [[nodiscard]] bool add_to_request(const TopicPartition& partition, std::map<std::int32_t, Parcel>& parcels);
  void take_answers(std::vector<BatchPtr> batches, const protocol::ProduceResponse& response);
  void take_verdict(BatchPtr batch, protocol::ErrorCode code, const std::string& message);
  void take_failure(std::vector<BatchPtr> batches, const KafkaError& error);
  void retry_or_fail(BatchPtr batch, protocol::ErrorCode code, const std::string& message);
  void give_up(BatchPtr batch, const KafkaError& error);
  [[nodiscard]] std::int64_t retry_time_ms(const ProducerBatch& batch) const;

  Cluster& cluster_;
  ProducerConfig config_;
  Accumulator accumulator_;
  std::deque<RecordQueue> backlog_;
  RecordQueue parked_;
  RecordQueue spare_;
  std::uint64_t parked_at_update_ = 0;  // ClusterMetadata::updates
  std::int64_t unpark_ms_ = 0;
  bool admitting_ = false;
  std::map<std::string, TopicLookup, std::less<>> lookups_;
  runtime::StopSource stop_lookups_;
  std::uint64_t rejected_ = 0;  // records that failed outside the accumulator
  KafkaError last_failure_;
  std::function<void()> on_progress_ = [] {};
  std::optional<Transactions> transactions_;  // with transactional.id
  bool adding_partitions_ = false;
  int sending_offsets_ = 0;
  std::set<std::string> unconfirmed_groups_;  // whose last send_offsets() in this transaction timed out
  bool ending_ = false;
  Partitioner partitioner_;
  std::function<bool()> may_send_ = [] { return true; };
  std::map<std::string, StickyPartitioner, std::less<>> sticky_;
  std::map<std::string, std::size_t, std::less<>> turns_;  // of round robin, by topic
  std::map<std::int32_t, std::int32_t> in_flight_;         // requests by node
  Average latency_ms_;                                     // of requests that were answered
  Backoff backoff_;
  TopicProblems topic_problems_;
  std::shared_ptr<Alarm> alarm_ = std::make_shared<Alarm>();  // connections that are being made may outlive this
  std::deque<runtime::Promise<runtime::Unit>*> room_waiters_;
  runtime::Event settled_;
  int flushing_ = 0;
  bool blocked_ = false;  // something waits that the last dispatch could not send
  bool armed_ = false;    // the sender sleeps towards a batch's time
  bool refreshing_ = false;
  std::int64_t refresh_not_before_ms_ = 0;
  bool wants_refresh_ = false;
  bool asking_for_id_ = false;
  Backoff id_backoff_;
  std::int64_t id_not_before_ms_ = 0;
  bool closing_ = false;
  bool stopped_ = false;
  runtime::Gate gate_;
};

// `open` is asked again whenever the fate of records is known.
template <typename Open>
runtime::Task<void> Producer::Impl::wait_while(Open open, std::int64_t deadline_ms) {
  const bool unlimited = deadline_ms == INT64_MAX;
  while (open() && now_ms() < deadline_ms) {
    runtime::TimerId timer = runtime::kNoTimer;
    if (!unlimited) {
      timer = cluster_.shard().executor().start_timer(std::chrono::milliseconds(deadline_ms - now_ms()),
                                                      [this] { announce_room(); });
    }
    co_await settled_.wait();
    cluster_.shard().executor().cancel_timer(timer);
  }
}

}  // namespace dohle::client
