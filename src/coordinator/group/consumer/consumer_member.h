// ConsumerMember: a member of a consumer group (KIP-848) as its coordinator knows it. A value: whoever changes a member
// makes a new one. Model: Kafka's ConsumerGroupMember.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <base/uuid.h>
#include <coordinator/group/metadata_view.h>

#include "group/classic_group.h"
#include "group/member_epoch.h"

namespace dohle::coordinator {

using TopicNames = std::set<std::string, std::less<>>;
// By topic id.
using Partitions = std::map<Uuid, std::set<std::int32_t>>;
// With the member's epoch in which it got each of them.
using PartitionEpochs = std::map<Uuid, std::map<std::int32_t, std::int32_t>>;

// Immutable names that copies share. The members of a group usually have the same, perhaps thousands.
class SharedTopicNames {
 public:
  SharedTopicNames() = default;
  explicit SharedTopicNames(TopicNames names) : names_(std::make_shared<const TopicNames>(std::move(names))) {}

  [[nodiscard]] const TopicNames& get() const {
    static const TopicNames empty;
    return names_ == nullptr ? empty : *names_;
  }
  friend bool operator==(const SharedTopicNames& a, const SharedTopicNames& b) {
    return a.names_ == b.names_ || a.get() == b.get();
  }
  friend std::strong_ordering operator<=>(const SharedTopicNames& a, const SharedTopicNames& b) {
    return a.names_ == b.names_ ? std::strong_ordering::equal : a.get() <=> b.get();
  }

 private:
  std::shared_ptr<const TopicNames> names_;
};

// How far a member is on its way to its target assignment. The numbers stand in records.
enum class MemberState : std::int8_t {
  kStable = 0,
  kUnrevokedPartitions = 1,   // it still has partitions that it is to give up
  kUnreleasedPartitions = 2,  // others still have partitions that it is to get
  kUnknown = 127,             // written by a newer Kafka
};

// Of members that speak the classic protocol in a consumer group.
struct ClassicSide {
  std::int32_t session_timeout_ms = 0;
  std::vector<MemberProtocol> protocols;
  friend bool operator==(const ClassicSide&, const ClassicSide&) = default;
};

struct ConsumerMember {
  std::string id;
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = -1;
  MemberState state = MemberState::kStable;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  std::int32_t rebalance_timeout_ms = -1;
  std::string client_id;
  std::string client_host;
  SharedTopicNames topics;              // subscribed by name
  std::string pattern;                  // subscribed by regular expression; empty: none
  std::optional<std::string> assignor;  // wanted from the coordinator
  PartitionEpochs assigned;
  PartitionEpochs revoking;  // to be given up, still its own
  std::optional<ClassicSide> classic;

  [[nodiscard]] bool has_reached(std::int32_t target_epoch) const {
    return state == MemberState::kStable && epoch == target_epoch;
  }
  [[nodiscard]] bool is_revoking() const { return state == MemberState::kUnrevokedPartitions; }
  friend bool operator==(const ConsumerMember&, const ConsumerMember&) = default;
};
using MemberRef = std::shared_ptr<const ConsumerMember>;

[[nodiscard]] inline TopicNames topic_names(const std::vector<Text>& names) { return {names.begin(), names.end()}; }

// Skips topics that do not exist.
[[nodiscard]] inline std::set<Uuid> topic_ids(const TopicNames& names, const MetadataView& metadata) {
  std::set<Uuid> ids;
  for (const std::string& name : names) {
    if (const auto topic = metadata.find_topic(name)) ids.insert(topic->id);
  }
  return ids;
}

template <typename Numbers>
[[nodiscard]] bool holds(const std::map<Uuid, Numbers>& partitions, const Uuid& topic, std::int32_t partition) {
  const auto at = partitions.find(topic);
  return at != partitions.end() && at->second.contains(partition);
}

[[nodiscard]] inline Partitions without_epochs(const PartitionEpochs& partitions) {
  Partitions out;
  for (const auto& [topic, epochs] : partitions) {
    auto& numbers = out[topic];
    for (const auto& [partition, epoch] : epochs) numbers.insert(numbers.end(), partition);
  }
  return out;
}

// These two convert to and from the rows of a message, which have a topic_id and partitions.
template <typename Row>
void add_partition_rows(const Partitions& partitions, std::vector<Row>& rows) {
  for (const auto& [topic, numbers] : partitions) {
    rows.push_back({.topic_id = topic, .partitions = {numbers.begin(), numbers.end()}});
  }
}

template <typename Row>
[[nodiscard]] Partitions partitions_of(const std::vector<Row>& rows) {
  Partitions partitions;
  for (const Row& row : rows) partitions[row.topic_id].insert(row.partitions.begin(), row.partitions.end());
  return partitions;
}

// For the rows of a description, which also have a topic_name. Skips deleted topics.
template <typename Row>
void add_named_rows(const Partitions& partitions, const MetadataView& metadata, std::vector<Row>& rows) {
  for (const auto& [id, numbers] : partitions) {
    const auto topic = metadata.find_topic(id);
    if (!topic) continue;
    rows.push_back({.topic_id = id, .topic_name = topic->name, .partitions = {numbers.begin(), numbers.end()}});
  }
}

// Replays the record of a member's target assignment. `value` is null for a tombstone.
template <typename G, typename Key, typename Value>
void apply_target_partitions(G& group, const Key& key, const Value* value, UndoLog& undo) {
  if (value == nullptr) return group.remove_target(key.member_id, undo);
  group.put_target(key.member_id, std::make_shared<const Partitions>(partitions_of(value->topic_partitions)), undo);
}

}  // namespace dohle::coordinator
