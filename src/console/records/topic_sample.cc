#include "records/topic_sample.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <client/admin.h>
#include <client/partitioner.h>

#include "records/record_scan.h"

namespace dohle::console {
namespace {

runtime::Task<client::Answer<TopicSample>> try_to_sample(client::Cluster& cluster, const std::string& topic,
                                                         std::int32_t partitions) {
  constexpr std::size_t kMaxPartitions = 64;
  constexpr std::int64_t kOffsetsPerPartition = 20;
  constexpr std::int64_t kMaxBytes = std::int64_t{16} << 20U;
  client::Admin admin(cluster);
  std::map<TopicPartition, std::int64_t> wanted;
  for (std::int32_t partition = 0; partition < partitions; ++partition)
    wanted[{topic, partition}] = client::kLatestTimestamp;
  const auto ends = co_await admin.list_offsets(wanted);
  for (auto& [partition, timestamp] : wanted) timestamp = client::kEarliestTimestamp;
  const auto starts = co_await admin.list_offsets(wanted);

  TopicSample sample;
  ScanRequest step{.topic = topic,
                   .is_newest_first = false,
                   .limit = kMaxPartitions * kOffsetsPerPartition,
                   .isolation = client::IsolationLevel::kReadUncommitted};
  step.describe = [&](const client::ConsumerRecord& record) {
    sample.add(record, partitions);
    return std::string();
  };
  // A partition that is offline does not keep the others from being written.
  std::optional<client::KafkaError> error;
  for (const auto& [id, end] : ends) {
    const auto& start = starts.at(id);
    if (!end || !start) error = end ? start.error() : end.error();
    if (end && start && start->offset < end->offset && step.cursor.size() < kMaxPartitions)
      step.cursor[id.partition] = {std::max(start->offset, end->offset - kOffsetsPerPartition), end->offset};
  }
  RecordView view({}, {}, {});
  for (std::int64_t bytes = 0; !step.cursor.empty() && bytes < kMaxBytes;) {
    ScanResult result = co_await scan_records(cluster, view, step);
    if (!result.errors.empty()) error = result.errors.begin()->second;
    bytes += result.scanned_bytes;
    step.cursor = std::move(result.cursor);
  }
  if (error && sample.keys.count + sample.values.count == 0) co_return std::unexpected(*error);
  co_return sample;
}

}  // namespace

void TopicSample::add(const client::ConsumerRecord& record, std::int32_t partitions) {
  constexpr std::size_t kMaxBodies = 32;
  for (const RecordPart part : {RecordPart::kKey, RecordPart::kValue}) {
    const std::optional<Bytes>& bytes = part == RecordPart::kKey ? record.key : record.value;
    if (!bytes) continue;
    PartSample& sample = part == RecordPart::kKey ? keys : values;
    ++sample.count;
    sample.binary += is_text(*bytes, SIZE_MAX) || is_mostly_text(*bytes, SIZE_MAX) ? 0 : 1;
    sample.sizes.insert(bytes->size());
    if (const auto tag = serde::find_schema_tag(part, *bytes, record.headers)) {
      ++sample.tagged;
      std::vector<std::string>& bodies = sample.bodies[std::string(tag->id)];
      if (bodies.size() < kMaxBodies)
        bodies.push_back(std::string(as_text(tag->indexes)).append(as_text(tag->without_id(*bytes))));
    }
  }
  if (!record.key) return;
  client::ProducerConfig config;
  std::erase_if(key_hashes, [&](client::KeyHash hash) {
    config.key_hash = hash;
    const auto partition = client::keyed_partition(config, record.key, static_cast<std::size_t>(partitions));
    return partition && *partition != record.partition;
  });
}

runtime::Task<client::Answer<TopicSample>> sample_topic(client::Cluster& cluster, std::string topic,
                                                        std::int32_t partitions) {
  for (const std::int64_t start_ms = cluster.now().ms();;) {
    auto sample = co_await try_to_sample(cluster, topic, partitions);
    if (sample || !sample.error().is_retriable() ||
        cluster.now().ms() - start_ms > cluster.config().default_api_timeout_ms)
      co_return sample;
    co_await runtime::sleep_for(std::chrono::milliseconds(100));
    static_cast<void>(co_await cluster.refresh_metadata(std::vector{topic}));
  }
}

}  // namespace dohle::console
