#include "group/machine/group_machine.h"

#include <base/reader.h>
#include <protocol/messages/group_metadata_key.h>
#include <protocol/messages/offset_commit_key.h>

#include "group/share/share_records.h"
#include "group/streams/streams_records.h"

namespace dohle::coordinator {
namespace {

constexpr std::int16_t kLegacyOffsetCommitType = 0;

}  // namespace

Result<> GroupMachine::replay(const ReplayedRecord& record, UndoLog& undo) {
  Reader key(record.key);
  const auto type = key.read<std::int16_t>();
  if (!key.ok()) return fail(Errc::kMalformed, "a record key without a type");
  if (type == kLegacyOffsetCommitType || type == protocol::OffsetCommitKey::kType) {
    return replay_offset(record, key, undo);
  }
  if (type == protocol::GroupMetadataKey::kType) return replay_group(record, key, undo);
  // A record of an unknown type is ignored by all three.
  const GroupReplay of_group{groups_, type, key, record.value, undo};
  DOHLE_TRY(replay_consumer_group(of_group));
  DOHLE_TRY(share::replay(of_group));
  return streams::replay(of_group);
}

Result<> GroupMachine::replay_offset(const ReplayedRecord& record, Reader& key_reader, UndoLog& undo) {
  DOHLE_ASSIGN(const auto key, protocol::OffsetCommitKey::decode(key_reader, 0));
  if (!record.value) {
    offsets_.remove(key.group, key.topic, key.partition, undo);
    return {};
  }
  DOHLE_ASSIGN(auto committed, decode_offset(record.offset, *record.value));
  if (groups_.find_any(key.group) == nullptr) {
    // Offsets without a group: a consumer that assigns itself its partitions.
    groups_.put(std::make_unique<ClassicGroup>(key.group.str(), committed.commit_timestamp_ms), undo);
  }
  if (record.producer_id == kNoProducerId) {
    offsets_.put(key.group, key.topic, key.partition, std::move(committed), undo);
  } else {
    offsets_.put_pending(record.producer_id, key.group, key.topic, key.partition, std::move(committed), undo);
  }
  return {};
}

Result<> GroupMachine::replay_group(const ReplayedRecord& record, Reader& key_reader, UndoLog& undo) {
  DOHLE_ASSIGN(const auto key, protocol::GroupMetadataKey::decode(key_reader, 0));
  if (!record.value) {
    groups_.remove(key.group, GroupType::kClassic, undo);
    return {};
  }
  DOHLE_ASSIGN(auto group, decode_group(key.group, *record.value));
  groups_.put(std::move(group), undo);
  return {};
}

void GroupMachine::replay_transaction_end(ProducerId producer_id, bool committed, UndoLog& undo) {
  offsets_.end_transaction(producer_id, committed, undo);
}

void GroupMachine::on_loaded(Turn& turn) {
  classic_.on_loaded(turn);
  consumer_.on_loaded(turn);
  share_.on_loaded(turn);
  streams_.on_loaded(turn);
  added_partitions_.on_loaded(turn);
  truncated_offsets_.on_loaded();
  // Not early: as in Kafka, consumers have a whole interval to return after a long outage.
  const std::int64_t interval_ms = config_.offsets_retention_check_interval_ms;
  schedule_periodic(turn, "expire-offsets", interval_ms, [this](Turn& later) { expire(later); }, interval_ms);
}

}  // namespace dohle::coordinator
