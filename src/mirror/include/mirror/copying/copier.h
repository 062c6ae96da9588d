// Copier: the I/O around the PartitionCopy of each assigned partition. It reads the source, does the work of each
// state, and forwards batches. Lives on its clusters' shard.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <client/admin.h>
#include <client/partition_reader.h>
#include <mirror/copying/partition_copy.h>

namespace dohle::mirror {

class Copier {
 public:
  // The clusters outlive the copier.
  struct Options {
    CopyRules rules;
    client::Admin& source;
    client::Admin& target;
    client::Cluster& reading;  // the source, with the consumer's settings
    client::ConsumerConfig consumer;
    client::Cluster* writing = nullptr;  // the target; null for CopyMode::kRecords, whose records the owner writes
    client::ProducerConfig producer = {};
    std::function<SourcePosition(const TopicPartition&)> stored_position = {};
    std::function<void(PartitionCopy&)> on_assigned = {};  // also if it replaces an earlier assignment, in place
    std::function<void(PartitionCopy&, const OutgoingBatch&)> on_forwarded = {};
    std::function<void()> on_outdated = {};  // a topic may have been deleted or re-created
  };
  explicit Copier(Options options);
  Copier(const Copier&) = delete;
  Copier& operator=(const Copier&) = delete;

  // Sorted by source partition. Not while prepare() runs.
  void assign(const std::vector<CopyAssignment>& assignments);
  // Does the pending work of all states. Halted partitions whose retry time is after `settled_ms` wait. With
  // `has_transactions`, the owner writes in transactions. The error is a sentence about one of the partitions.
  [[nodiscard]] runtime::Task<client::Answer<>> prepare(std::int64_t settled_ms, bool has_transactions = false);
  // Must be awaited before destruction, after the connections have been cut and all other calls have returned.
  [[nodiscard]] runtime::Task<void> close();

  // Entries are never erased.
  [[nodiscard]] std::map<TopicPartition, PartitionCopy>& partitions() { return partitions_; }
  // The partitions whose positions have changed and have to be stored. The owner removes them.
  [[nodiscard]] std::set<TopicPartition>& changed() { return changed_; }
  [[nodiscard]] client::Offsets read_positions() const { return reader_.positions(); }
  void on_fetch(std::function<void(const TopicPartition&, Bytes)> observer) { reader_.on_fetch(std::move(observer)); }
  // Follows the reader where it has moved without a record: over markers, to the log start offset, or back after a
  // truncation. All that has been fetched must have been taken.
  void follow_reader();
  // Drops what the partition has fetched and queued. `rejection` is the target's reason, or empty.
  void halt(PartitionCopy& partition, std::int64_t retry_ms, const std::string& rejection);

  // For batches; null for single records.
  [[nodiscard]] BatchForwarder* forwarder() { return forwarder_ ? &*forwarder_ : nullptr; }
  // Does nothing while fetched batches wait for forward().
  [[nodiscard]] runtime::Task<client::Answer<>> fetch_batches(std::int64_t wait_ms);
  [[nodiscard]] const std::vector<client::FetchedBatches>& batches() const { return batches_; }
  void forward();

  // For single records.
  [[nodiscard]] runtime::Task<client::Answer<client::ConsumerRecords>> fetch_records(std::int64_t wait_ms);
  // Null if the partition's records of the last fetch are not to be copied.
  [[nodiscard]] PartitionCopy* fetched_partition(const TopicPartition& key);

 private:
  [[nodiscard]] std::vector<TopicPartition> in_state(PartitionCopy::State state) const;
  [[nodiscard]] std::int64_t now_ms() const { return options_.reading.now().ms(); }
  void note_failure(std::string_view action, const TopicPartition& key, const client::KafkaError& cause);
  void start_if_ready(PartitionCopy& partition, bool is_copy_empty = false);
  void stop(const TopicPartition& key);
  runtime::Task<void> inspect(bool has_transactions);
  runtime::Task<client::Answer<ForeignRange>> find_foreign(const PartitionCopy& partition, LogBounds original,
                                                           LogBounds copy);
  runtime::Task<void> locate();
  runtime::Task<void> validate();
  runtime::Task<client::Answer<>> validate_partition(PartitionCopy& partition,
                                                     client::Answer<client::ListedOffset> epoch_end);
  runtime::Task<client::Answer<bool>> is_replaced(const PartitionCopy& partition,
                                                  std::optional<client::ListedOffset> epoch_end);
  runtime::Task<void> resume();
  runtime::Task<void> check_gaps();
  void add(client::FetchedBatches fetched);
  void throttle(PartitionCopy& partition);
  void on_stored(const TopicPartition& key, const OutgoingBatch& batch, std::int64_t base_offset);
  void on_dropped(const TopicPartition& key, const std::string& rejection, bool may_be_written);

  Options options_;
  client::PartitionReader reader_;
  std::optional<BatchForwarder> forwarder_;
  std::map<TopicPartition, PartitionCopy> partitions_;
  std::set<TopicPartition> changed_;
  std::set<TopicPartition> restarted_;  // since the last fetch, which therefore does not fit their positions
  std::vector<client::FetchedBatches> batches_;
  client::Answer<> outcome_;  // of the running prepare()
};

}  // namespace dohle::mirror
