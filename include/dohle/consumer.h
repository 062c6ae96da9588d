// Consumer: reads records, of partitions that it names or as a member of a group.
//
//   auto consumer = dohle::Consumer::open({{"bootstrap.servers", "localhost:9092"}, {"group.id", "shop"}});
//   consumer->subscribe({"orders"});
//   for (;;) {
//     auto records = consumer->poll(1s).get();
//     if (!records) return complain(records.error());
//     for (const auto& record : *records) sell(record.key.text(), record.value.text());
//   }
//
// Threads: one thread at a time, apart from wakeup(), which any may call. A consumer without a loop keeps its place in
// the group from a thread of its own; that also runs its callbacks, but only while poll() or close() is waited for. One
// on a loop does everything in the thread that runs the loop. An exception that leaves a callback is logged and goes no
// further, except that one in RebalanceListener::assigned also fails that poll().
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <dohle/future.h>
#include <dohle/loop.h>
#include <dohle/record.h>
#include <dohle/record_iterator.h>
#include <dohle/result.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1 {

namespace detail {
class ConsumerCore;
}

// What one poll() gave: partition by partition, in the order of offsets. A copy shares the memory.
// The consumer notes which of them the program accesses; size() and empty() access none.
class Records {
 public:
  Records() = default;
  Records(std::span<const ConsumerRecord> records, std::shared_ptr<const void> memory,
          std::shared_ptr<detail::ReadProgress> progress = nullptr)
      : records_(records), memory_(std::move(memory)), progress_(std::move(progress)) {}
  [[nodiscard]] bool empty() const { return records_.empty(); }
  [[nodiscard]] std::size_t size() const {
    if (progress_) progress_->is_counted.store(true, std::memory_order_relaxed);
    return records_.size();
  }
  [[nodiscard]] auto begin() const { return detail::RecordIterator(records_.data(), 0, progress_); }
  [[nodiscard]] auto end() const { return detail::RecordIterator(records_.data(), std::ssize(records_), progress_); }
  [[nodiscard]] const ConsumerRecord& operator[](std::size_t index) const {
    if (progress_) progress_->access_and_leave(static_cast<std::ptrdiff_t>(index));
    return records_[index];
  }

 private:
  std::span<const ConsumerRecord> records_;
  std::shared_ptr<const void> memory_;
  std::shared_ptr<detail::ReadProgress> progress_;
};

// Told when the group gives partitions to this consumer or takes them. None of these may wait for the consumer; seek(),
// pause() and their kin work.
struct RebalanceListener {
  using Partitions = std::vector<TopicPartition>;
  std::function<void(const Partitions&)> assigned = {};
  // They are about to go. The offsets that this returns are committed first; none with {}.
  std::function<Offsets(const Partitions&)> revoked = {};
  // They have gone already: the group went on without this consumer.
  std::function<void(const Partitions&)> lost = {};
};

struct ConsumerInterceptor {
  std::function<void(const Records&)> on_consume = {};  // before poll() gives them
  std::function<void(const Offsets&)> on_commit = {};   // after they were committed
};

struct ConsumerOptions {
  Loop* loop = nullptr;  // outlives the consumer; none: a thread of its own
  std::vector<ConsumerInterceptor> interceptors = {};
};

// An offset found by its time.
struct OffsetAndTimestamp {
  std::int64_t offset = -1;  // -1: no record is that young
  std::int64_t timestamp_ms = -1;
  std::int32_t leader_epoch = -1;
};

class Consumer {
 public:
  // Connects when it is first needed. Fails when a setting makes no sense.
  [[nodiscard]] static Result<Consumer> open(const Settings& settings, ConsumerOptions options = {});
  // Closes, with the default of close().
  ~Consumer();
  Consumer(Consumer&&) noexcept;
  Consumer& operator=(Consumer&&) noexcept;

  // Joins the group of group.id for these topics, or for all whose name `matches`. Replaces what was subscribed before.
  Result<> subscribe(std::vector<std::string> topics, RebalanceListener listener = {});
  Result<> subscribe(std::function<bool(std::string_view)> matches, RebalanceListener listener = {});
  // With group.protocol=consumer: all topics whose whole name matches this regular expression (RE2), by the
  // coordinator.
  Result<> subscribe_pattern(std::string pattern, RebalanceListener listener = {});
  // Exactly these, without a group's help. A subscriber leaves its group, without a commit. Fails in a listener.
  Future<> assign(std::vector<TopicPartition> partitions);
  // Commits and leaves the group, with the errors of close().
  Future<> unsubscribe();
  [[nodiscard]] std::vector<TopicPartition> assignment() const;
  // Has the group share its partitions anew, with the next poll(). Needs a subscription and the classic protocol.
  Future<> enforce_rebalance(std::string reason);

  // Up to max.poll.records; none when `timeout` is over first. A member of a group calls it at least every
  // max.poll.interval.ms. Records are committed only once they are taken from the Future. If they are still in it at
  // the next poll(), seek or close(), it becomes empty and they are read again.
  //
  // A later poll() returns the records again if an exception has left a loop over the Records or destroyed them. With
  // automatic commits, it also returns those that were not accessed before the Records were destroyed, beginning with
  // the one at which the loop has stopped. No automatic commit includes them; commit() or a seek skips them. If the
  // program has never accessed a record, but has called size() on them, one poll() fails with kInvalidRequest first.
  [[nodiscard]] Future<Records> poll(std::chrono::milliseconds timeout);
  // Ends a poll() that waits, or the next one, without records. From any thread.
  void wakeup();

  // The seeks, pause() and resume() take effect before any later call. They fail with kUnknownTopicOrPartition if a
  // partition is not assigned, and still apply to the others. After subscribe(), call them in
  // RebalanceListener::assigned. A partition that is revoked loses its position and its pause.
  Future<> seek(TopicPartition partition, std::int64_t offset);
  Future<> seek_to_beginning(std::vector<TopicPartition> partitions = {});  // none named: all assigned
  Future<> seek_to_end(std::vector<TopicPartition> partitions = {});
  // Back to the committed offsets, for all assigned partitions: after a transaction was aborted.
  Future<> rewind();
  // The offset of the next record that poll() will give.
  [[nodiscard]] Future<std::int64_t> position(TopicPartition partition);
  Future<> pause(std::vector<TopicPartition> partitions);
  Future<> resume(std::vector<TopicPartition> partitions);
  [[nodiscard]] std::vector<TopicPartition> paused() const;
  // How many records are behind the position, as of the last fetch.
  // While that is unknown, returns nothing, and later polls request it from the leader, also for a paused partition.
  [[nodiscard]] std::optional<std::int64_t> lag(const TopicPartition& partition) const;

  // With enable.auto.offset.store=false: marks a record, and those before it in its partition, as processed. Fails with
  // kUnknownTopicOrPartition if the partition is no longer assigned. Each call waits for the consumer's thread, so at
  // high rates store only the last record of each partition in a poll.
  Result<> store_offset(const ConsumerRecord& record);
  // The same for several partitions, all or none: record.offset + 1.
  Result<> store_offsets(const Offsets& offsets);

  // Commits everything that poll() has returned or, with enable.auto.offset.store=false, the stored offsets. Needs
  // group.id. Leaves out a poll if an exception has left a loop over its Records or destroyed them.
  Future<> commit();
  // Commits these: the offset after the last record that is done, so record.offset + 1.
  Future<> commit(Offsets offsets);
  // Partitions without a committed offset have -1.
  [[nodiscard]] Future<Offsets> committed(std::vector<TopicPartition> partitions);

  // The first records that are at least as young as these times, in ms since 1970.
  [[nodiscard]] Future<std::map<TopicPartition, OffsetAndTimestamp>> offsets_for_times(
      std::map<TopicPartition, std::int64_t> timestamps);
  [[nodiscard]] Future<std::map<TopicPartition, std::int64_t>> beginning_offsets(
      std::vector<TopicPartition> partitions);
  [[nodiscard]] Future<std::map<TopicPartition, std::int64_t>> end_offsets(std::vector<TopicPartition> partitions);

  [[nodiscard]] Future<std::vector<PartitionInfo>> partitions_for(std::string topic);
  // As whom this consumer was given its partitions: for Producer::send_offsets_to_transaction().
  [[nodiscard]] GroupMetadata group_metadata() const;
  [[nodiscard]] Metrics metrics() const;
  // Commits with enable.auto.commit, leaves the group, ends. Fails if that commit or the listener's fails; the consumer
  // is closed in any case. Like any automatic commit, it leaves out records that were not accessed. It also stops before
  // the record at which the program has stopped, and leaves out the whole last poll if the caller is unwinding or
  // handling an exception. It cannot notice a stop at a poll's last record in a loop over indexes.
  Future<> close(std::chrono::milliseconds timeout = std::chrono::seconds(30));

 private:
  explicit Consumer(std::shared_ptr<detail::ConsumerCore> core);
  std::shared_ptr<detail::ConsumerCore> core_;
};

}  // namespace dohle::DOHLE_V1
