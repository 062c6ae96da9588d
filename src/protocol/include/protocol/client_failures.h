// The recent failures that a broker's clients cannot repair by retrying: a tagged field beside the client report.
// docs/development/PROTOCOL.md describes the values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <base/bytes.h>
#include <base/result.h>
#include <protocol/client_usage.h>
#include <protocol/message.h>

namespace dohle::protocol {

inline constexpr std::uint32_t kClientFailuresTag = 10'016;
// A series ends after this time without a failure. Successful requests do not end it.
inline constexpr std::int64_t kFailureWindowMs = 300'000;

// The failed requests of one client for one resource, or its failed logins on one listener.
struct FailureSeries {
  ClientIdentity identity;  // of a login: only the address, and the principal that the client claimed
  bool is_login = false;
  UsageKind kind = UsageKind::kWrite;  // not for a login
  std::string name;                    // of the resource or listener
  std::int16_t code = 0;               // of the last request
  std::string reason;                  // of the last login
  std::int64_t count = 0;
  std::int64_t first_age_ms = 0;
  std::int64_t last_age_ms = 0;
  friend bool operator==(const FailureSeries&, const FailureSeries&) = default;
};

[[nodiscard]] Blob encode_client_failures(const std::vector<FailureSeries>& failures);
// Replaces invalid UTF-8. Fails with kMalformed.
[[nodiscard]] Result<std::vector<FailureSeries>> decode_client_failures(Bytes bytes);

}  // namespace dohle::protocol
