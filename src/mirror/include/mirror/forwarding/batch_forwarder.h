// BatchForwarder: writes fetched batches to the target, in order, and without a failure of one partition stopping
// another. Lives on its cluster's shard.
//
// A partition has up to five batches in flight. The broker accepts one only after its predecessor: by its sequence
// number, or in a mirror topic by its offset. Without idempotence there is one in flight. After a retriable error all
// unacknowledged batches are sent again. After any other they are dropped, and the owner fetches them again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <client/cluster.h>
#include <client/producer_config.h>
#include <mirror/forwarding/batch_packer.h>
#include <protocol/messages/produce_request.h>
#include <runtime/sync.h>

namespace dohle::mirror {

struct Destination {
  TopicPartition partition;
  Uuid topic_id = {};              // zero if it is not known
  std::string mirror_source = {};  // the topic's mirror.source if offsets are kept; else empty
};

class BatchForwarder {
 public:
  // Partitions are named as on the source. The calls may use add(), start() and stop().
  struct Listener {
    // In order. `base_offset` is on the target, and -1 if it is not known.
    std::function<void(const TopicPartition&, const OutgoingBatch&, std::int64_t base_offset)> stored;
    // The partition has been stopped. `rejection` says why the target does not take its next record; it is empty if
    // the partition can be started again at once. `may_be_written`: the target may have some of the dropped batches.
    std::function<void(const TopicPartition&, const std::string& rejection, bool may_be_written)> dropped;
  };

  // `cluster` outlives this object.
  BatchForwarder(client::Cluster& cluster, client::ProducerConfig config, Listener listener);

  // Replaces what the partition has queued.
  void start(const TopicPartition& source, Destination destination, std::unique_ptr<BatchPacker> packer);
  // Drops what it has queued. Batches in flight may still be written, but are not reported.
  void stop(const TopicPartition& source);
  // For a partition that has been started; send_due() sends it.
  void add(client::FetchedBatches fetched);
  void send_due();

  // Of batches that are not acknowledged.
  [[nodiscard]] std::size_t bytes() const;
  [[nodiscard]] std::size_t bytes(const TopicPartition& source) const;
  [[nodiscard]] bool is_idle() const { return active_.empty(); }
  // Why the partition that has waited longest for an acknowledgement is waiting, if that is longer than `limit_ms`.
  [[nodiscard]] std::optional<std::string> stall(std::int64_t limit_ms) const;

  // From now on, only the responses to requests in flight are processed.
  void send_nothing_new() { stop_.stop(); }
  [[nodiscard]] bool has_requests() const;
  // Must be awaited before destruction, after the cluster's connections have been cut.
  [[nodiscard]] runtime::Task<void> close();

 private:
  struct Pending {
    OutgoingBatch batch;
    bool is_numbered = false;
    std::optional<client::Answer<std::int64_t>> response = {};  // with the base offset
  };
  // What a partition keeps when it is started again.
  struct History {
    ProducerId producer_id = kNoProducerId;
    std::int16_t producer_epoch = -1;
    std::size_t max_bytes = SIZE_MAX;  // lowered to find the record that the target rejects, or the size that it takes
    std::int64_t acknowledged = 0;     // batches since then
    bool was_rejected = false;         // the limit is lifted when the target accepts a record again
  };
  struct Lane {
    TopicPartition source;
    Destination destination;
    std::unique_ptr<BatchPacker> packer;
    History* history = nullptr;
    std::deque<Pending> pending = {};  // packed, and not acknowledged
    std::size_t sent = 0;              // of `pending`, in this attempt
    std::size_t in_flight = 0;
    std::int32_t node = client::kNoNode;  // of those in flight
    std::optional<std::int32_t> next_sequence = {};
    std::optional<std::int64_t> acknowledged_ms = {};  // since it was started
    std::int64_t progressed_ms = 0;
    std::int64_t not_before_ms = 0;
    std::string last_error = {};
    bool has_failed = false;  // nothing is sent until all responses have arrived
    bool is_active = false;
    bool is_stopped = false;

    [[nodiscard]] bool keeps_offsets() const { return !destination.mirror_source.empty(); }
    [[nodiscard]] std::size_t bytes() const;
  };
  using LaneRef = std::shared_ptr<Lane>;
  struct Request {
    std::vector<std::pair<LaneRef, Pending*>> batches;
    std::size_t bytes = 0;
  };

  [[nodiscard]] std::int64_t now_ms() const { return cluster_.now().ms(); }
  [[nodiscard]] std::int32_t connected_leader(Lane& lane);
  [[nodiscard]] bool has_window(const Lane& lane) const;
  [[nodiscard]] Pending* next_pending(Lane& lane);
  [[nodiscard]] bool number(Lane& lane, Pending& pending);
  [[nodiscard]] bool send_round();
  [[nodiscard]] protocol::ProduceRequest make_request(const Request& request) const;
  runtime::Task<void> send(std::int32_t node, Request request);
  void settle(const LaneRef& lane);
  void recover(Lane& lane, const client::KafkaError& error);
  runtime::Task<void> watch();
  runtime::Task<void> prepare();
  [[nodiscard]] runtime::Task<client::Answer<>> ask_for_producer_id();

  client::Cluster& cluster_;
  client::ProducerConfig config_;
  Listener listener_;
  std::map<TopicPartition, LaneRef> lanes_;
  std::map<TopicPartition, History> histories_;
  std::list<LaneRef> active_;                       // those with batches; the one that sent last is last
  std::map<std::int32_t, std::int32_t> in_flight_;  // requests by node
  ProducerId producer_id_ = kNoProducerId;
  std::int16_t producer_epoch_ = -1;
  std::int64_t min_latency_ms_ = INT64_MAX;  // of a request
  std::string connection_error_;             // of the last request for metadata or a producer ID
  bool wants_leaders_ = false;
  bool wants_producer_id_ = false;
  bool is_watching_ = false;
  bool is_asking_ = false;
  bool is_sending_ = false;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

// The destination's topic in a Produce request, without partitions.
[[nodiscard]] protocol::ProduceRequest::TopicProduceData topic_data_of(const Destination& destination);
// The base offset that the response has for the destination, or -1 for a duplicate whose offset is not known.
[[nodiscard]] client::Answer<std::int64_t> response_for(const protocol::ProduceResponse& response,
                                                        const Destination& destination);

}  // namespace dohle::mirror
