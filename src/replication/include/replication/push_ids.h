// The identifiers of pushed replication (push_protocol.h). Both are random.
#pragma once

#include <cstdint>

namespace dohle::replication {

// One connection from a leader to a follower. The leader chooses it.
enum class StreamId : std::uint64_t {};
inline constexpr StreamId kNoStream{0};

// One stay of a partition on a stream. The follower chooses it.
enum class PushToken : std::uint64_t {};
inline constexpr PushToken kNoPushToken{0};

}  // namespace dohle::replication
