#include "connectors/mirror/verifying/mirror_history.h"

#include <algorithm>
#include <vector>

#include <client/producer.h>
#include <connect/json_text.h>
#include <connect/mirror_verifier.h>
#include <mirror/log_bounds.h>
#include <mirror/record_reader.h>

#include "connectors/mirror/mirror_clients.h"
#include "connectors/mirror/mirror_settings.h"
#include "connectors/mirror/topic_sync.h"

namespace dohle::connect::mm2 {

runtime::Task<client::Answer<>> MirrorHistory::read_new(std::string topic, Visitor visit) {
  constexpr std::size_t kChunkRecords = 4'096;
  const client::TopicInfo* info = target_.cluster().metadata().topic(topic);
  if (info == nullptr) co_return client::Answer<>{};
  const Uuid topic_id = info->id;
  std::vector<TopicPartition> partitions;
  partitions.reserve(info->partitions.size());
  for (const client::PartitionInfo& partition : info->partitions) partitions.push_back({topic, partition.index});
  const auto isolation = client::IsolationLevel::kReadCommitted;
  for (const auto& [key, bounds] : co_await mirror::list_log_bounds(target_, std::move(partitions), isolation)) {
    if (!bounds) co_return std::unexpected(bounds.error());
    std::int64_t& read_end = read_ends_[{topic_id, key}];
    mirror::RecordReader reader(target_.cluster(), key, std::max(read_end, bounds->start), bounds->end);
    reader.on_record(visit);
    for (bool has_more = true; has_more;) {
      DOHLE_CO_ASSIGN(const auto records, co_await reader.take(kChunkRecords));
      has_more = !records.empty();
    }
    read_end = bounds->end;
  }
  co_return client::Answer<>{};
}

// The key is [connector, source partition].
void MirrorHistory::take_offset(const client::ConsumerRecord& record) {
  const std::string_view key_text = as_text(record.key.value_or(Bytes{}));
  const auto key = parse_json(key_text);
  const auto* parts = key ? key->as<Value::List>() : nullptr;
  if (parts == nullptr || parts->size() != 2) return;
  const Value& source = parts->back();
  if (const auto warning = decode_warning(source)) {
    warnings_.erase(*warning);
    if (!record.value || !policy_.copies_topic(warning->topic)) return;
    warnings_[*warning] = {{std::string(record.topic), record.partition}, std::string(key_text)};
    return;
  }
  const auto partition = integer_at(source, "partition");
  if (!partition || source.find("cluster") == nullptr) return;
  const auto offset = parse_json(as_text(record.value.value_or(Bytes{})));
  positions_[{std::string(source.text_at("topic")), static_cast<std::int32_t>(*partition)}] =
      offset ? decode_source_position(*offset) : SourcePosition{};
}

runtime::Task<client::Answer<>> MirrorHistory::catch_up() {
  const auto take_position = [this](const client::ConsumerRecord& record) { take_offset(record); };
  DOHLE_CO_TRY(co_await read_new(policy_.offsets_topic(), take_position));
  // A MirrorMaker that keeps the names of topics may have any alias.
  std::vector<std::string> topics;
  for (const auto& [name, topic] : target_.cluster().metadata().topics) {
    if (name.ends_with(".checkpoints.internal")) topics.push_back(name);
  }
  if (target_.cluster().metadata().topic(policy_.checkpoints_topic()) != nullptr)
    topics = {policy_.checkpoints_topic()};
  const auto take_checkpoint = [this](const client::ConsumerRecord& record) {
    const auto checkpoint =
        decode_checkpoint(as_text(record.key.value_or(Bytes{})), as_text(record.value.value_or(Bytes{})));
    if (checkpoint) copied_groups_.emplace(checkpoint->group, checkpoint->partition);
  };
  for (const std::string& topic : topics) DOHLE_CO_TRY(co_await read_new(topic, take_checkpoint));
  co_return client::Answer<>{};
}

runtime::Task<client::Answer<std::map<std::string, mirror::ComparisonCheckpoint>>> MirrorHistory::read_verified() {
  std::map<std::string, mirror::ComparisonCheckpoint> checkpoints;
  const auto take = [&checkpoints](const client::ConsumerRecord& record) {
    const std::string key(as_text(record.key.value_or(Bytes{})));
    checkpoints.erase(key);
    if (const auto checkpoint = mirror::ComparisonCheckpoint::decode(as_text(record.value.value_or(Bytes{}))))
      checkpoints[key] = *checkpoint;
  };
  DOHLE_CO_TRY(co_await read_new(policy_.verified_topic(), take));
  co_return checkpoints;
}

runtime::Task<Result<>> MirrorHistory::store_verified(std::map<std::string, std::string> checkpoints,
                                                      std::int64_t replication_factor) {
  std::erase_if(checkpoints, [this](const auto& entry) {
    const auto stored = stored_verified_.find(entry.first);
    return stored != stored_verified_.end() && stored->second == entry.second;
  });
  if (checkpoints.empty()) co_return Result<>{};
  const std::string topic = policy_.verified_topic();
  // --promote reads all that has not been compacted.
  const PropertyMap configs{{"segment.ms", "600000"}};
  DOHLE_CO_TRY(co_await create_internal_topic(target_, topic, replication_factor, configs));
  client::Producer producer(target_.cluster(), client::ProducerConfig{});
  client::Answer<> outcome;
  for (const auto& entry : checkpoints) {
    client::ProducerRecord record;
    record.topic = topic;
    record.partition = 0;
    record.key = as_bytes(entry.first);
    if (!entry.second.empty()) record.value = as_bytes(entry.second);
    stored_verified_.erase(entry.first);
    client::Producer::Callback on_done = [this, &entry, &outcome](const client::Answer<client::RecordMetadata>& sent) {
      if (sent) stored_verified_.insert(entry);
      if (!sent) outcome = std::unexpected(sent.error());
    };
    if (const auto sent = co_await producer.send(record, std::move(on_done)); !sent) outcome = sent;
    if (!outcome) break;
  }
  co_await producer.close(target_.cluster().config().default_api_timeout_ms);
  if (!outcome) co_return failed_to("write to " + topic, outcome.error());
  co_return Result<>{};
}

}  // namespace dohle::connect::mm2

namespace dohle::connect {

runtime::Task<Result<std::vector<std::string>>> acknowledge_mirror_warnings(client::Admin& target, PropertyMap flow) {
  const Config config(mm2::mirror_keys(), flow);
  DOHLE_CO_ASSIGN(const mm2::ReplicationPolicy policy, mm2::ReplicationPolicy::from(config));
  mm2::MirrorHistory history(target, policy);
  client::Answer<> outcome = co_await target.refresh_metadata();
  if (outcome) outcome = co_await history.catch_up();
  if (!outcome) co_return mm2::failed_to("read the mirror's warnings", outcome.error());
  client::Producer producer(target.cluster(), client::ProducerConfig{});
  std::vector<std::string> texts;
  for (const auto& [warning, location] : history.warnings()) {
    client::ProducerRecord tombstone;
    tombstone.topic = location.partition.topic;
    tombstone.partition = location.partition.partition;
    tombstone.key = as_bytes(location.key);
    if (const auto sent = co_await producer.send_and_wait(tombstone); !sent) {
      outcome = std::unexpected(sent.error());
      break;
    }
    texts.push_back(warning.text);
  }
  co_await producer.close();
  if (!outcome) co_return mm2::failed_to("acknowledge the mirror's warnings", outcome.error());
  co_return texts;
}

}  // namespace dohle::connect
