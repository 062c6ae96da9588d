#include <client/partition_reader.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "consumer/fetcher.h"
#include "core/alarm.h"

namespace dohle::client {

struct PartitionReader::Impl {
  Impl(Cluster& own_cluster, ConsumerConfig own_config)
      : cluster(own_cluster), config(std::move(own_config)), fetcher(cluster, config, [this] { alarm.ring(); }) {
    config.group_id.reset();
  }

  // `take(out)` moves what has been fetched into an empty `Out`.
  template <typename Out, typename Take>
  runtime::Task<Answer<Out>> poll(std::int64_t timeout_ms, Take take) {
    const std::int64_t deadline_ms = cluster.now().ms() + timeout_ms;
    for (;;) {
      if (auto error = fetcher.take_error()) co_return std::unexpected(std::move(*error));
      Out out;
      if (const Answer<> taken = take(out); !taken) co_return std::unexpected(taken.error());
      fetcher.work();
      const std::int64_t left_ms = deadline_ms - cluster.now().ms();
      if (!out.empty() || left_ms <= 0 || std::exchange(is_woken, false)) co_return out;
      // Nothing rings when a backoff ends.
      const std::int64_t wait_ms = std::min(left_ms, std::max<std::int64_t>(cluster.config().retry_backoff_ms, 1));
      co_await alarm.wait(cluster.shard().executor(), std::chrono::milliseconds(wait_ms));
    }
  }

  Cluster& cluster;
  ConsumerConfig config;
  Alarm alarm;
  Fetcher fetcher;
  bool is_woken = false;
};

PartitionReader::PartitionReader(Cluster& cluster, ConsumerConfig config)
    : impl_(std::make_unique<Impl>(cluster, std::move(config))) {}
PartitionReader::~PartitionReader() = default;

void PartitionReader::assign(const std::vector<TopicPartition>& partitions) {
  impl_->fetcher.set_partitions(partitions);
  impl_->alarm.ring();
}

void PartitionReader::seek(const TopicPartition& partition, std::int64_t offset, std::int32_t leader_epoch) {
  impl_->fetcher.seek(partition, offset, leader_epoch);
  impl_->alarm.ring();
}

void PartitionReader::seek_to_beginning(const std::vector<TopicPartition>& partitions) {
  for (const TopicPartition& partition : partitions) impl_->fetcher.seek_by(partition, kEarliestTimestamp);
  impl_->alarm.ring();
}

void PartitionReader::pause(const std::vector<TopicPartition>& partitions) {
  for (const TopicPartition& partition : partitions) impl_->fetcher.set_paused(partition, true);
}

void PartitionReader::resume(const std::vector<TopicPartition>& partitions) {
  for (const TopicPartition& partition : partitions) impl_->fetcher.set_paused(partition, false);
  impl_->alarm.ring();
}

Offsets PartitionReader::positions() const { return impl_->fetcher.positions(); }

runtime::Task<Answer<ConsumerRecords>> PartitionReader::poll(std::int64_t timeout_ms) {
  return impl_->poll<ConsumerRecords>(
      timeout_ms, [this](ConsumerRecords& out) { return impl_->fetcher.take(impl_->config.max_poll_records, out); });
}

runtime::Task<Answer<std::vector<FetchedBatches>>> PartitionReader::poll_batches(std::int64_t timeout_ms) {
  return impl_->poll<std::vector<FetchedBatches>>(
      timeout_ms, [this](std::vector<FetchedBatches>& out) { return impl_->fetcher.take_batches(out); });
}

void PartitionReader::on_fetch(std::function<void(const TopicPartition&, Bytes)> observer) {
  impl_->fetcher.on_fetch(std::move(observer));
}

void PartitionReader::wakeup() {
  impl_->is_woken = true;
  impl_->alarm.ring();
}

runtime::Task<void> PartitionReader::close() { return impl_->fetcher.stop(); }

}  // namespace dohle::client
