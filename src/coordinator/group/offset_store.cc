#include "group/offset_store.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <base/collections.h>

namespace dohle::coordinator {
namespace {

const CommittedOffset* find_in(const OffsetStore::ByGroup& offsets, std::string_view group, std::string_view topic,
                               std::int32_t partition) {
  const auto* by_topic = find_or_null(offsets, group);
  const auto* by_partition = by_topic == nullptr ? nullptr : find_or_null(*by_topic, topic);
  return by_partition == nullptr ? nullptr : find_or_null(*by_partition, partition);
}

// Stores `committed`, or removes the entry if it is empty. Returns the previous value.
std::optional<CommittedOffset> replace(OffsetStore::ByGroup& offsets, const std::string& group,
                                       const std::string& topic, std::int32_t partition,
                                       std::optional<CommittedOffset> committed) {
  const auto by_topic = offsets.try_emplace(group).first;
  const auto by_partition = by_topic->second.try_emplace(topic).first;
  const auto [entry, is_new] = by_partition->second.try_emplace(partition);
  auto before = is_new ? std::nullopt : std::optional(std::move(entry->second));
  if (committed) {
    entry->second = std::move(*committed);
    return before;
  }
  by_partition->second.erase(entry);
  if (by_partition->second.empty()) by_topic->second.erase(by_partition);
  if (by_topic->second.empty()) offsets.erase(by_topic);
  return before;
}

}  // namespace

const CommittedOffset* OffsetStore::find(std::string_view group, std::string_view topic, std::int32_t partition) const {
  return find_in(offsets_, group, topic, partition);
}

void OffsetStore::change(ByGroup& offsets, std::string_view group, std::string_view topic, std::int32_t partition,
                         std::optional<CommittedOffset> committed, UndoLog& undo) {
  std::string group_name(group);
  std::string topic_name(topic);
  auto before = replace(offsets, group_name, topic_name, partition, std::move(committed));
  undo.push([&offsets, group_name = std::move(group_name), topic_name = std::move(topic_name), partition,
             before = std::move(before)]() mutable {
    replace(offsets, group_name, topic_name, partition, std::move(before));
  });
}

void OffsetStore::put(std::string_view group, std::string_view topic, std::int32_t partition, CommittedOffset committed,
                      UndoLog& undo) {
  change(offsets_, group, topic, partition, std::move(committed), undo);
}

void OffsetStore::remove(std::string_view group, std::string_view topic, std::int32_t partition, UndoLog& undo) {
  change(offsets_, group, topic, partition, std::nullopt, undo);
  for (auto& [producer, offsets] : pending_) {
    if (find_in(offsets, group, topic, partition) != nullptr) {
      change(offsets, group, topic, partition, std::nullopt, undo);
    }
  }
}

void OffsetStore::put_pending(ProducerId producer, std::string_view group, std::string_view topic,
                              std::int32_t partition, CommittedOffset committed, UndoLog& undo) {
  change(pending_[producer], group, topic, partition, std::move(committed), undo);
}

bool OffsetStore::has_pending(std::string_view group, std::string_view topic, std::int32_t partition) const {
  return std::ranges::any_of(pending_, [&](const auto& each) { return find_in(each.second, group, topic, partition); });
}

bool OffsetStore::has_pending(std::string_view group) const {
  return std::ranges::any_of(pending_, [&](const auto& each) { return each.second.contains(group); });
}

void OffsetStore::end_transaction(ProducerId producer, bool committed, UndoLog& undo) {
  if (!pending_.contains(producer)) return;
  for (const auto& [group, by_topic] : pending_[producer]) {
    if (!committed) break;
    for (const auto& [topic, by_partition] : by_topic) {
      for (const auto& [partition, pending] : by_partition) {
        // The later record wins, whether it was part of a transaction or not.
        const CommittedOffset* present = find(group, topic, partition);
        if (present != nullptr && present->record_offset >= pending.record_offset) continue;
        put(group, topic, partition, pending, undo);
      }
    }
  }
  undo.put(pending_, producer, std::nullopt);  // earlier undo entries refer to these offsets by address
}

}  // namespace dohle::coordinator
