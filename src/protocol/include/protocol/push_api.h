// The only API that Kafka does not have: a leader pushes records to a follower (replication/push_protocol.h). It is not
// in the API table or in ApiVersions, and is sent only to a broker that has asked for it.
#pragma once

#include <cstdint>

namespace dohle::protocol {

inline constexpr std::int16_t kPushApiKey = 10'009;
inline constexpr std::int16_t kPushVersion = 0;

}  // namespace dohle::protocol
