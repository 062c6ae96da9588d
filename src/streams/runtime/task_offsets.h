// What the brokers have to say before a task can start.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <client/admin.h>

#include "core/operator_times.h"
#include "core/store_summary.h"
#include "runtime/client_types.h"
#include "runtime/instance.h"

namespace dohle::v1::streams::detail {

struct OffsetRange {
  std::int64_t start = 0;
  std::int64_t end = 0;  // by default the high watermark, so that a restore waits for open transactions
  [[nodiscard]] bool contains(std::int64_t offset) const { return start <= offset && offset <= end; }
};

using OffsetRanges = std::map<Partition, OffsetRange>;
using PartitionOffsets = std::map<Partition, std::int64_t>;
using TopicInfos = std::vector<client::TopicInfo>;

struct TaskOffsets {
  std::shared_ptr<const TopologyPlan> plan;  // that they were looked up for
  std::string fingerprint;                   // of the stores and their topics
  OffsetRanges changelogs;                   // a source topic ends at the committed offset
  TopicIds changelog_ids;
  std::map<std::string, std::int64_t> tombstone_retention_ms;  // by changelog
  std::int64_t wall_ms = 0;                                    // when the ends of the changelogs were read
  TopicIds input_ids;
  std::int32_t task_count = 0;  // of the sub-topology
  Offsets committed;
  OperatorTimes::Values inherited_times_ms;  // of stores that had other inputs before an upgrade
  PartitionOffsets inputs;                   // where to start; lacks topics with too few partitions for this task
  bool has_reset = false;                    // an input starts somewhere else than at its committed offset
};

// Where a source topic is read from if it has no valid committed offset.
[[nodiscard]] client::OffsetReset reset_policy(const Instance& instance, const TopologyPlan& plan,
                                               const std::string& source_topic);

// Changes when rows that were written for `store` can no longer be read.
[[nodiscard]] std::string fingerprint_of(const StoreDefinition& store);

// Fresh metadata of these topics, or of all that the client may see. Those that do not exist are left out.
[[nodiscard]] runtime::Task<Result<TopicInfos>> existing_topics(client::Cluster& cluster,
                                                                std::optional<std::vector<std::string>> names);
// With fresh metadata. Fails if one of the topics does not exist.
[[nodiscard]] runtime::Task<Result<>> require_topics(client::Cluster& cluster, std::vector<std::string> topics);
// With kReadCommitted, a range ends at the last stable offset.
[[nodiscard]] runtime::Task<Result<OffsetRanges>> offset_ranges(
    client::Admin& admin, std::vector<Partition> partitions,
    client::IsolationLevel isolation = client::IsolationLevel::kReadUncommitted);

// A numeric setting of these topics. Those for which the brokers do not return it are left out.
[[nodiscard]] runtime::Task<std::map<std::string, std::int64_t>> topic_settings(client::Admin& admin,
                                                                                std::vector<std::string> topics,
                                                                                std::string name);

// The delete.retention.ms of each topic, or kEndOfTimeMs if it is not compacted. Kafka's default if that is unknown.
[[nodiscard]] runtime::Task<std::map<std::string, std::int64_t>> tombstone_retention(client::Admin& admin,
                                                                                     std::vector<std::string> topics);

// The group's offsets for these partitions, -1 where it has none; or all that it has. Fails if any partition does.
[[nodiscard]] runtime::Task<Result<client::Offsets>> group_offsets(client::Admin& admin, const std::string& group,
                                                                   std::optional<std::vector<Partition>> partitions,
                                                                   bool require_stable = false);

// One attempt. A standby has no inputs. `first_inputs` are the source topics as of the thread's first assignment; a
// newer partition starts at its beginning, whatever the reset policy.
[[nodiscard]] runtime::Task<Result<TaskOffsets>> look_up_offsets(client::Admin& admin, const Instance& instance,
                                                                 std::shared_ptr<const TopologyPlan> plan, TaskId id,
                                                                 bool is_active, const TopicInfos& first_inputs);

}  // namespace dohle::v1::streams::detail
