// The state of a broker's tiered partitions on the wire: a tagged field of DescribeLogDirs, which Apache Kafka ignores.
// docs/development/PROTOCOL.md describes it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <base/ids.h>
#include <protocol/message.h>

namespace dohle::placement {

inline constexpr std::uint32_t kTieringReportTag = 10'003;
inline constexpr std::size_t kMaxTieringProblemBytes = 512;  // longer texts are truncated

// Only the leader knows the sizes and the upload problem. A size that is not known is -1.
struct TieringStatus {
  std::int64_t remote_bytes = -1;
  std::int64_t upload_lag_bytes = -1;  // of closed segments that are not uploaded
  std::string upload_problem = {};     // why uploads fail or stand still
  std::string read_problem = {};       // why remote records cannot be read
  std::string delete_problem = {};     // why local or remote segments outlive their retention
  std::int64_t unknown_segments = 0;   // in the store, but neither part of the log nor deleted
  friend bool operator==(const TieringStatus&, const TieringStatus&) = default;
};
using TieringReport = std::map<TopicPartition, TieringStatus>;

// Adds the field to a message that has no higher tag. In DescribeLogDirs it asks for the report; in
// AlterReplicaLogDirs it names the partitions whose unknown segments are to be deleted.
void add_tiering_report(protocol::UnknownTags& tags, const TieringReport& report = {});
[[nodiscard]] bool has_tiering_report(const protocol::UnknownTags& tags);
// Empty if the field is missing or malformed.
[[nodiscard]] std::optional<TieringReport> read_tiering_report(const protocol::UnknownTags& tags);

}  // namespace dohle::placement
