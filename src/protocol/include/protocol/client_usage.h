// What brokers observe about client applications. Times are ages, so they do not depend on synchronized clocks.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace dohle::protocol {

// All fields are untrusted text, and empty when unknown.
struct ClientIdentity {
  std::string principal;  // User:alice
  std::string client_id;
  std::string address;  // without the port
  std::string software_name;
  std::string software_version;
  friend auto operator<=>(const ClientIdentity&, const ClientIdentity&) = default;
};

// The numbers are part of the wire format.
enum class UsageKind : std::uint8_t {
  kWrite = 0,        // Produce to a topic
  kRead = 1,         // Fetch or ShareFetch from a topic
  kLookup = 2,       // another request about a topic, such as Metadata; listed only after an error
  kGroup = 3,        // membership of a group, or commits for it
  kTransaction = 4,  // a transactional id, or an empty name for an idempotent producer; listed only after an error
};

[[nodiscard]] constexpr bool is_topic_usage(UsageKind kind) { return kind <= UsageKind::kLookup; }

struct UsageError {
  std::int16_t code = 0;     // of the last error
  std::int16_t api_key = 0;  // of the request that received it
  std::int64_t age_ms = 0;
  std::int64_t count = 0;        // all failed requests
  std::int64_t consecutive = 0;  // failed requests since the last successful one
  std::int64_t duration_ms = 0;  // from the first to the last of the consecutive failures
  // The request only looked up a topic that does not exist, and the client's library may do that without any need.
  bool is_inconclusive = false;
  friend bool operator==(const UsageError&, const UsageError&) = default;
};

// One client's use of one topic, group or transactional id.
struct ResourceUsage {
  UsageKind kind = UsageKind::kWrite;
  std::string name;
  std::int64_t idle_ms = 0;  // since the last request
  std::int64_t requests = 0;
  std::int64_t bytes = 0;             // of record batches as transferred, without rejected ones
  std::int64_t bytes_per_second = 0;  // recent, rounded up
  // Only for kWrite:
  std::int64_t records = 0;
  std::int64_t batches = 0;
  std::int16_t acks = 0;         // of the last request
  std::int16_t compression = 0;  // the codec number of the last batch
  std::optional<UsageError> error;
  friend bool operator==(const ResourceUsage&, const ResourceUsage&) = default;
};

struct ClientUsage {
  ClientIdentity identity;
  std::int64_t throttle_ms = 0;          // the sum of the throttle times in responses
  std::vector<ResourceUsage> resources;  // sorted by kind and name after merging
  friend bool operator==(const ClientUsage&, const ClientUsage&) = default;
};

}  // namespace dohle::protocol
