#include "state/offset_state.h"

#include <algorithm>

#include <base/collections.h>
#include <connect/json_text.h>

namespace dohle::connect {
namespace {

std::string sorted_text(const Value& partition) {
  Value sorted = partition;
  if (auto* map = sorted.as<Value::Map>()) {
    std::ranges::sort(*map, {}, [](const Value::Entry& entry) { return to_json(entry.key); });
  }
  return to_json(sorted);
}

}  // namespace

void OffsetState::apply(const StateRecord& record) {
  const auto key = parse_json(record.key);
  const auto* parts = key ? key->as<Value::List>() : nullptr;
  if (parts == nullptr || parts->size() != 2 || parts->front().as<std::string>() == nullptr) return;
  const auto hold = monitor_.enter();
  auto& partitions = connectors_[*parts->front().as<std::string>()];
  const std::string partition = sorted_text(parts->back());
  auto offset = record.value ? parse_json(*record.value) : Result<Value>(Value());
  if (!offset) return;
  if (offset->is_null()) {
    partitions.erase(partition);
  } else {
    partitions[partition] = {record.key, parts->back(), std::move(*offset)};
  }
}

OffsetState::Known OffsetState::find_known(const std::string& connector, const Value& partition) const {
  const auto hold = monitor_.enter();
  const auto* partitions = find_or_null(connectors_, connector);
  return partitions == nullptr ? Known{} : find_or(*partitions, sorted_text(partition));
}

Value OffsetState::find(const std::string& connector, const Value& partition) const {
  return find_known(connector, partition).offset;
}

std::vector<std::pair<Value, Value>> OffsetState::all(const std::string& connector) const {
  const auto hold = monitor_.enter();
  return to_vector(find_or(connectors_, connector),
                   [](const auto& entry) { return std::pair(entry.second.partition, entry.second.offset); });
}

StateRecord OffsetState::record(const std::string& connector, const Value& partition, const Value& offset) const {
  StateRecord out{to_json(Value::List{connector, partition}), std::nullopt};
  if (!offset.is_null()) out.value = to_json(offset);
  if (auto known = find_known(connector, partition); !known.key.empty()) out.key = std::move(known.key);
  return out;
}

}  // namespace dohle::connect
