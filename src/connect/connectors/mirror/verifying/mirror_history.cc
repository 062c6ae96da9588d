#include "connectors/mirror/verifying/mirror_history.h"

#include <vector>

#include <base/collections.h>
#include <client/producer.h>
#include <connect/json_text.h>
#include <connect/mirror_verifier.h>
#include <mirror/log_bounds.h>

#include "connectors/mirror/mirror_clients.h"
#include "connectors/mirror/mirror_settings.h"
#include "connectors/mirror/topic_sync.h"
#include "data/json_members.h"

namespace dohle::connect::mm2 {
namespace {

// An empty value is a tombstone.
using StateRecords = std::vector<std::pair<MirrorHistory::Location, std::string>>;

runtime::Task<client::Answer<>> write_state(client::Cluster& cluster, StateRecords records) {
  client::Producer producer(cluster, client::ProducerConfig{});
  client::Answer<> outcome;
  const auto on_done = [&outcome](const client::Answer<client::RecordMetadata>& sent) {
    if (!sent) outcome = std::unexpected(sent.error());
  };
  for (const auto& [location, value] : records) {
    client::ProducerRecord record;
    record.topic = location.partition.topic;
    record.partition = location.partition.partition;
    record.key = as_bytes(location.key);
    if (!value.empty()) record.value = as_bytes(value);
    if (const auto sent = co_await producer.send(record, on_done); !sent) outcome = sent;
    if (!outcome) break;
  }
  co_await producer.close(cluster.config().default_api_timeout_ms);
  co_return outcome;
}

}  // namespace

// The key is [connector, source partition].
void MirrorHistory::take_offset(const client::ConsumerRecord& record) {
  const std::string_view key_text = text_or_empty(record.key);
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
  const auto partition = json_integer(source, "partition");
  if (!partition || source.find("cluster") == nullptr) return;
  const auto offset = parse_json(text_or_empty(record.value));
  positions_[{std::string(source.text_at("topic")), static_cast<std::int32_t>(*partition)}] =
      offset ? decode_source_position(*offset) : SourcePosition{};
}

runtime::Task<client::Answer<>> MirrorHistory::catch_up() {
  const auto take_position = [this](const client::ConsumerRecord& record) { take_offset(record); };
  DOHLE_CO_TRY(co_await follower_.read_new(target_, mirror::partitions_of(target_.cluster(), {policy_.offsets_topic()}),
                                           take_position));
  // A MirrorMaker that keeps the names of topics may have any alias.
  std::vector<std::string> topics = map_keys(target_.cluster().metadata().topics);
  std::erase_if(topics, [](const std::string& name) { return !name.ends_with(".checkpoints.internal"); });
  if (target_.cluster().metadata().topic(policy_.checkpoints_topic()) != nullptr)
    topics = {policy_.checkpoints_topic()};
  const auto take_checkpoint = [this](const client::ConsumerRecord& record) {
    const auto checkpoint = decode_checkpoint(text_or_empty(record.key), text_or_empty(record.value));
    if (checkpoint) copied_groups_.emplace(checkpoint->group, checkpoint->partition);
  };
  co_return co_await follower_.read_new(target_, mirror::partitions_of(target_.cluster(), topics), take_checkpoint);
}

runtime::Task<client::Answer<std::map<std::string, mirror::ComparisonCheckpoint>>> MirrorHistory::read_verified() {
  std::map<std::string, mirror::ComparisonCheckpoint> checkpoints;
  const auto take = [&checkpoints](const client::ConsumerRecord& record) {
    const std::string key(text_or_empty(record.key));
    checkpoints.erase(key);
    if (const auto checkpoint = mirror::ComparisonCheckpoint::decode(text_or_empty(record.value)))
      checkpoints[key] = *checkpoint;
  };
  DOHLE_CO_TRY(
      co_await follower_.read_new(target_, mirror::partitions_of(target_.cluster(), {policy_.verified_topic()}), take));
  co_return checkpoints;
}

runtime::Task<Result<>> MirrorHistory::store_verified(std::map<std::string, std::string> checkpoints,
                                                      std::int64_t replication_factor) {
  const std::string topic = policy_.verified_topic();
  StateRecords changes;
  for (const auto& [key, value] : checkpoints) {
    if (!stored_verified_.contains(key) || stored_verified_.at(key) != value)
      changes.push_back({{{topic, 0}, key}, value});
  }
  if (changes.empty()) co_return Result<>{};
  // --promote reads all that has not been compacted.
  const PropertyMap configs{{"segment.ms", "600000"}};
  DOHLE_CO_TRY(co_await create_internal_topic(target_, topic, replication_factor, configs));
  stored_verified_.clear();
  DOHLE_CO_TRY(result_of(co_await write_state(target_.cluster(), std::move(changes)), "write to " + topic));
  stored_verified_ = std::move(checkpoints);
  co_return Result<>{};
}

}  // namespace dohle::connect::mm2

namespace dohle::connect {

runtime::Task<Result<std::vector<std::string>>> acknowledge_mirror_warnings(client::Admin& target, PropertyMap flow) {
  const Config config(mm2::mirror_keys(), flow);
  DOHLE_CO_ASSIGN(const mm2::ReplicationPolicy policy, mm2::ReplicationPolicy::from(config));
  mm2::MirrorHistory history(target, policy);
  DOHLE_CO_TRY(mm2::result_of(co_await target.refresh_metadata(), "read the mirror's warnings"));
  DOHLE_CO_TRY(mm2::result_of(co_await history.catch_up(), "read the mirror's warnings"));
  mm2::StateRecords tombstones;
  for (const auto& [warning, location] : history.warnings()) tombstones.emplace_back(location, "");
  const auto outcome = co_await mm2::write_state(target.cluster(), std::move(tombstones));
  if (!outcome) co_return mm2::failed_to("acknowledge the mirror's warnings", outcome.error());
  co_return to_vector(map_keys(history.warnings()), &mm2::StoredWarning::text);
}

}  // namespace dohle::connect
