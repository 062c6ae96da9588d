// Replays the records of consumer, share and streams groups. They may come in any order, because compaction may have
// removed earlier ones.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "group/group_map.h"
#include "group/record_bytes.h"

namespace dohle::coordinator {

// Applies one type of record to its group. `value` is null for a tombstone.
template <typename G, typename Key, typename Value>
using ApplyRecord = void (*)(G& group, const Key& key, const Value* value, UndoLog& undo);

struct GroupReplay {
  GroupMap& groups;
  std::int16_t type;
  Reader& key_reader;  // positioned after the type
  std::optional<Bytes> value_bytes;
  UndoLog& undo;

  // Has no effect unless the record has this type of key. A record with a value creates its group; a tombstone does
  // not. With `defines_group`, a tombstone removes the group and is not passed to `apply`.
  template <typename G, typename Key, typename Value>
  [[nodiscard]] Result<> with(ApplyRecord<G, Key, Value> apply, bool defines_group = false) const {
    if (type != Key::kType) return {};
    DOHLE_ASSIGN(const auto key, Key::decode(key_reader, 0));
    G* group = groups.find_as<G>(key.group_id);
    if (value_bytes) {
      DOHLE_ASSIGN(const auto value, decode_value<Value>(*value_bytes));
      if (group == nullptr) group = &groups.put(std::make_unique<G>(key.group_id.str()), undo);
      apply(*group, key, &value, undo);
    } else if (defines_group) {
      groups.remove(key.group_id, G::kType, undo);
    } else if (group != nullptr) {
      apply(*group, key, nullptr, undo);
    }
    return {};
  }
};

template <typename G, typename Key, typename Value>
void apply_epoch(G& group, const Key& /*key*/, const Value* value, UndoLog& undo) {
  group.set_epoch(value->epoch, value->metadata_hash, undo);
}

template <typename G, typename Key, typename Value>
void apply_target_epoch(G& group, const Key& /*key*/, const Value* value, UndoLog& undo) {
  if (value == nullptr) return group.set_assignment_epoch(-1, 0, undo);
  group.set_assignment_epoch(value->assignment_epoch, value->assignment_timestamp, undo);
}

}  // namespace dohle::coordinator
