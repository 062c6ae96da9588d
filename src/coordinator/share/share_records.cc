#include "share/share_records.h"

#include <type_traits>

#include <protocol/messages/share_snapshot_key.h>
#include <protocol/messages/share_snapshot_value.h>
#include <protocol/messages/share_update_key.h>
#include <protocol/messages/share_update_value.h>

#include "group/record_bytes.h"

namespace dohle::coordinator {
namespace {

using protocol::ShareSnapshotKey;
using protocol::ShareSnapshotValue;
using protocol::ShareUpdateKey;
using protocol::ShareUpdateValue;

template <typename Key>
Key share_key(const SharePartitionKey& key) {
  return {.group_id = Text::view(key.group_id), .topic_id = key.topic_id, .partition = key.partition};
}

template <typename Value>
Value share_value(const ShareState& state) {
  Value value;
  value.snapshot_epoch = state.snapshot_epoch;
  value.leader_epoch = state.leader_epoch;
  value.start_offset = state.start_offset;
  value.delivery_complete_count = state.delivery_complete_count;
  append_state_batches(value.state_batches, state.batches);
  if constexpr (std::is_same_v<Value, ShareSnapshotValue>) {
    value.state_epoch = state.state_epoch;
    value.create_timestamp = state.create_timestamp_ms;
    value.write_timestamp = state.write_timestamp_ms;
  }
  return value;
}

template <typename Key, typename Value>
Result<std::optional<ShareRecord>> decode_typed_record(Reader& key_reader, std::optional<Bytes> value_bytes) {
  constexpr bool kIsSnapshot = std::is_same_v<Value, ShareSnapshotValue>;
  DOHLE_ASSIGN(const Key key, Key::decode(key_reader, 0));
  ShareRecord record;
  record.key = {.group_id = key.group_id.str(), .topic_id = key.topic_id, .partition = key.partition};
  if (!value_bytes) {
    if (!kIsSnapshot) return fail(Errc::kMalformed, "a ShareUpdate has no value");
    return record;
  }
  DOHLE_ASSIGN(const Value value, decode_value<Value>(*value_bytes));
  record.type = kIsSnapshot ? ShareRecord::Type::kSnapshot : ShareRecord::Type::kUpdate;
  ShareState& state = record.state;
  state.snapshot_epoch = value.snapshot_epoch;
  state.leader_epoch = value.leader_epoch;
  state.start_offset = value.start_offset;
  state.delivery_complete_count = value.delivery_complete_count;
  append_state_batches(state.batches, value.state_batches);
  if constexpr (kIsSnapshot) {
    state.state_epoch = value.state_epoch;
    state.create_timestamp_ms = value.create_timestamp;
    state.write_timestamp_ms = value.write_timestamp;
  }
  return record;
}

}  // namespace

CoordinatorRecord share_snapshot_record(const SharePartitionKey& key, const ShareState& state) {
  return make_record(share_key<ShareSnapshotKey>(key), share_value<ShareSnapshotValue>(state));
}

CoordinatorRecord share_update_record(const SharePartitionKey& key, const ShareState& update) {
  return make_record(share_key<ShareUpdateKey>(key), share_value<ShareUpdateValue>(update));
}

CoordinatorRecord share_tombstone_record(const SharePartitionKey& key) {
  return tombstone(share_key<ShareSnapshotKey>(key));
}

Result<std::optional<ShareRecord>> decode_share_record(Bytes key, std::optional<Bytes> value) {
  Reader reader(key);
  const auto type = reader.read<std::int16_t>();
  if (!reader.ok()) return fail(Errc::kMalformed, "a record's key has no type");
  if (type == ShareSnapshotKey::kType) return decode_typed_record<ShareSnapshotKey, ShareSnapshotValue>(reader, value);
  if (type == ShareUpdateKey::kType) return decode_typed_record<ShareUpdateKey, ShareUpdateValue>(reader, value);
  return std::nullopt;
}

}  // namespace dohle::coordinator
