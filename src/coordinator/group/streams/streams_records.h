// The records of __consumer_offsets that hold streams groups: types 17 and 19 to 23, in Kafka's format.
#pragma once

#include <cstdint>
#include <string_view>

#include "group/reconciled_replay.h"
#include "group/streams/streams_group.h"

namespace dohle::coordinator::streams {

[[nodiscard]] CoordinatorRecord epoch_record(std::string_view group, std::int32_t epoch, std::int64_t metadata_hash,
                                             const GroupDetails& details);
[[nodiscard]] CoordinatorRecord topology_record(std::string_view group, const Topology& topology);
[[nodiscard]] CoordinatorRecord metadata_record(std::string_view group, const Member& member);
[[nodiscard]] CoordinatorRecord assignment_record(std::string_view group, const Member& member);
[[nodiscard]] CoordinatorRecord target_record(std::string_view group, std::string_view member, const Tasks& target);
[[nodiscard]] CoordinatorRecord target_epoch_record(std::string_view group, std::int32_t epoch, std::int64_t at_ms);
// In the order that Kafka requires on replay: current assignment, target, metadata.
void add_removal_records(std::string_view group, std::string_view member, Records& records);

// Ignores records of other types.
[[nodiscard]] Result<> replay(const GroupReplay& record);

}  // namespace dohle::coordinator::streams
