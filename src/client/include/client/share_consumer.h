// ShareConsumer: a member of a share group (KIP-932). The broker locks each record for one member, which acknowledges
// it. Lives on its cluster's shard. A member calls poll() at least every max.poll.interval.ms.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <client/admin.h>
#include <client/cluster.h>
#include <client/consumer.h>
#include <client/kafka_error.h>
#include <client/metrics.h>
#include <runtime/task.h>

namespace dohle::client {

// The values are those of the protocol. kGap is for acquired offsets without a record; only the client uses it.
enum class AcknowledgeType : std::int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3, kRenew = 4 };
enum class ShareAcquireMode : std::int8_t { kBatchOptimized = 0, kRecordLimit = 1 };

// By Kafka's names; times in ms.
struct ShareConsumerConfig {
  std::string group_id;
  bool explicit_acknowledgement = false;  // share.acknowledgement.mode
  ShareAcquireMode acquire_mode = ShareAcquireMode::kBatchOptimized;
  std::int32_t fetch_min_bytes = 1;
  std::int32_t fetch_max_wait_ms = 500;
  std::int32_t fetch_max_bytes = 52'428'800;
  std::int32_t max_poll_records = 500;
  std::int64_t max_poll_interval_ms = 300'000;
  bool check_crcs = true;
  bool allow_auto_create_topics = true;

  // kInvalidConfig without a group.id, and for settings that apply only to consumer groups.
  [[nodiscard]] static Result<ShareConsumerConfig> from(const Properties& properties);
};

// The broker took the lock at some time between `requested_at` and `received_at`.
struct AcquisitionLock {
  std::int32_t node = kNoNode;
  runtime::MonotonicTime requested_at;
  runtime::MonotonicTime received_at;
  std::int32_t timeout_ms = 0;
};

// The outcome of the acknowledgements that one commit or poll sent for one partition. `offsets` ascend.
using AcknowledgementCallback =
    std::function<void(const TopicPartition& partition, const std::vector<std::int64_t>& offsets, const Answer<>&)>;

class ShareConsumer {
 public:
  // `cluster` outlives the consumer, and serves no other share consumer: the broker ties a share session to its
  // connection, and a long poll blocks that connection.
  ShareConsumer(Cluster& cluster, ShareConsumerConfig config);
  ~ShareConsumer();
  ShareConsumer(const ShareConsumer&) = delete;
  ShareConsumer& operator=(const ShareConsumer&) = delete;

  // Replaces the subscription. `topics` is not empty. The next poll() joins the group.
  void subscribe(std::vector<std::string> topics);
  [[nodiscard]] std::vector<std::string> subscription() const;
  // Sends the explicit acknowledgements, releases all other records and leaves the group.
  [[nodiscard]] runtime::Task<void> unsubscribe();

  // Sends the acknowledgements of the previous poll, and returns the next records; never null. In implicit mode it
  // accepts the previous records; in explicit mode it fails with kInvalidRequest unless all are acknowledged. Renewed
  // records are returned again before any others. After kCorruptMessage the corrupt batch is released.
  [[nodiscard]] runtime::Task<Answer<std::shared_ptr<const ConsumerRecords>>> poll(std::int64_t timeout_ms);
  // Frees the keys, values and headers of the last poll, and returns its records without them. They can still be
  // acknowledged, but must not be renewed.
  [[nodiscard]] std::shared_ptr<const ConsumerRecords> discard_payloads();
  // Makes a waiting poll(), or the next one, return at once.
  void wakeup();

  // Explicit mode only. It can be changed until it is sent. kInvalidRecordState: the last poll did not return the
  // record, or its acknowledgement was sent.
  [[nodiscard]] Answer<> acknowledge(std::string_view topic, std::int32_t partition, std::int64_t offset,
                                     AcknowledgeType type);
  // Implicit mode accepts only the first `count` records of the last poll. The next poll() releases the others.
  void limit_implicit_accept(std::size_t count);
  // Both send the acknowledgements made so far; in implicit mode they accept the records of the last poll.
  [[nodiscard]] runtime::Task<PerPartition<void>> commit_sync(std::int64_t timeout_ms);
  void commit_async();
  // Called inside poll(), commit_sync(), unsubscribe() and close().
  void set_acknowledgement_callback(AcknowledgementCallback callback);

  // Of a record that the last poll returned.
  [[nodiscard]] std::optional<AcquisitionLock> lock_of(const ConsumerRecord& record) const;
  // The lock duration that a broker reported last; nothing before the first records.
  [[nodiscard]] std::optional<std::int32_t> acquisition_lock_timeout_ms() const;
  [[nodiscard]] Metrics metrics() const;

  // Unsubscribes and stops. Must be awaited before destruction.
  [[nodiscard]] runtime::Task<void> close();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace dohle::client
