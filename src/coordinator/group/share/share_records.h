// The records of __consumer_offsets that hold share groups: types 10 to 15, in Kafka's format.
#pragma once

#include <cstdint>
#include <string_view>

#include "group/reconciled_replay.h"
#include "group/share/share_group.h"

namespace dohle::coordinator::share {

[[nodiscard]] CoordinatorRecord metadata_record(std::string_view group, const Member& member);
[[nodiscard]] CoordinatorRecord epoch_record(std::string_view group, std::int32_t epoch, std::int64_t metadata_hash);
[[nodiscard]] CoordinatorRecord target_epoch_record(std::string_view group, std::int32_t epoch, std::int64_t at_ms);
[[nodiscard]] CoordinatorRecord target_record(std::string_view group, std::string_view member,
                                              const Partitions& target);
[[nodiscard]] CoordinatorRecord assignment_record(std::string_view group, const Member& member);
[[nodiscard]] CoordinatorRecord state_record(std::string_view group, const StatePartitions& state);
// In the order that Kafka requires on replay: current assignment, target, metadata.
void add_removal_records(std::string_view group, std::string_view member, Records& records);

// Ignores records of other types.
[[nodiscard]] Result<> replay(const GroupReplay& record);

}  // namespace dohle::coordinator::share
