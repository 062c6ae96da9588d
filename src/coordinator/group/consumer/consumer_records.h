// The records of __consumer_offsets that consumer groups are kept in: keys 3 to 8 and 16.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <coordinator/core/turn.h>

#include "group/consumer/consumer_group.h"
#include "group/reconciled_replay.h"

namespace dohle::coordinator {

[[nodiscard]] CoordinatorRecord member_record(std::string_view group, const ConsumerMember& member);
[[nodiscard]] CoordinatorRecord current_assignment_record(std::string_view group, const ConsumerMember& member);
[[nodiscard]] CoordinatorRecord target_record(std::string_view group, std::string_view member,
                                              const Partitions& target);
[[nodiscard]] CoordinatorRecord epoch_record(std::string_view group, std::int32_t epoch, std::int64_t metadata_hash);
[[nodiscard]] CoordinatorRecord assignment_epoch_record(std::string_view group, std::int32_t epoch, std::int64_t at_ms);
[[nodiscard]] CoordinatorRecord pattern_record(std::string_view group, std::string_view pattern,
                                               const ResolvedPattern& resolved);
[[nodiscard]] CoordinatorRecord pattern_tombstone(std::string_view group, std::string_view pattern);
[[nodiscard]] CoordinatorRecord partition_metadata_tombstone(std::string_view group);

// In the order in which Kafka takes them: what a member has, what it shall have, the member.
void add_member_tombstones(std::string_view group, std::string_view member, Records& records);
// Deletes the group. `members` are the ids that have records, including those of the current turn.
void add_group_tombstones(const ConsumerGroup& group, const std::vector<std::string>& members, Records& records);
// What a new group with its members takes.
void add_group_records(const ConsumerGroup& group, Records& records);

// Ignores records of other types. Unlike in Kafka, a premature tombstone is no error: the last record of a key counts.
[[nodiscard]] Result<> replay_consumer_group(const GroupReplay& record);

}  // namespace dohle::coordinator
