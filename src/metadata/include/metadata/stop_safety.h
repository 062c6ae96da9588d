// Whether a node can be stopped without making a partition or the metadata quorum unavailable. The endpoint
// /health/safe-to-stop and the command `dohle safe-to-stop` collect the facts in their own ways, and both decide here.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/ids.h>
#include <runtime/clock.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::protocol {
struct DescribeLogDirsRequest;
struct DescribeLogDirsResponse;
struct DescribeQuorumResponse;
struct ListOffsetsRequest;
struct ListOffsetsResponse;
}  // namespace dohle::protocol

namespace dohle::metadata {

// A voter counts toward the majority if it was caught up this recently, by the leader's clock. This is the default of
// controller.quorum.fetch.timeout.ms.
inline constexpr std::chrono::milliseconds kMaxVoterLag{2000};
// A live node fetches the metadata log at least once in each long poll of 500 ms.
inline constexpr std::chrono::milliseconds kMaxFetchAge{1000};
inline constexpr std::chrono::milliseconds kLivenessProbeTimeout{5000};
// A replica counts if it needs at most this long to fetch the records that its partition has when the check begins.
inline constexpr std::chrono::milliseconds kMaxCatchUpTime{5000};
// Longer than kMaxVoterLag plus one long poll, so that a voter that stopped just before the check no longer counts.
inline constexpr std::chrono::milliseconds kStopConfirmationDelay{3000};

struct StopVerdict {
  bool is_safe = false;
  std::string text;  // the verdict and then one line for each reason, without a final newline
};

// The nodes that are alive now. A node that hangs or has lost its host stays in the ISRs until its session expires, so
// it counts only if it has fetched from the leader of `quorum` within kMaxFetchAge. Each of `brokers` must also pass
// `responds`, which sends it a request; the requests run concurrently. `quorum` outlives the task.
[[nodiscard]] runtime::Task<std::set<std::int32_t>> find_live_nodes(
    const protocol::DescribeQuorumResponse* quorum, std::vector<std::int32_t> brokers,
    std::function<runtime::Task<bool>(std::int32_t)> responds);

// What is known about the health of the nodes that must carry on.
struct ClusterHealth {
  std::map<std::int32_t, std::string> unreliable;  // with the reason
  // Live nodes that send no health report, or whose quorum leader keeps none: Apache Kafka and earlier releases.
  std::set<std::int32_t> unreported;
};

// Sends the request to a broker, and returns full_directory_of() its response, or nothing if the request failed.
using FindFullDirectory =
    std::function<runtime::Task<std::optional<std::string>>(std::int32_t broker, protocol::DescribeLogDirsRequest)>;

// The path of a directory that is out of space; empty if there is none, and nothing if the response is an error.
[[nodiscard]] std::optional<std::string> full_directory_of(const protocol::DescribeLogDirsResponse& response);

// Reads the health reports in `quorum`, whose request must have asked for them. Those of `brokers` that are live and
// have no report are asked for their free space. `quorum` outlives the task.
[[nodiscard]] runtime::Task<ClusterHealth> read_cluster_health(const protocol::DescribeQuorumResponse* quorum,
                                                               std::set<std::int32_t> live_nodes,
                                                               std::vector<std::int32_t> brokers,
                                                               FindFullDirectory find_full_directory);

// Decision logic for one snapshot of the cluster; no I/O.
class StopCheck {
 public:
  struct Partition {
    std::string_view topic;
    std::int32_t index = 0;
    std::size_t replica_count = 0;
    std::span<const std::int32_t> isr;
    std::int32_t min_insync_replicas = 1;  // as configured; like the controller, the check caps it at replica_count
    std::set<std::int32_t> lagging = {};   // members of the ISR that do not count; see mark_lagging_replicas
  };

  // `ignore_unavoidable` accepts the downtime of what is fully in sync and still cannot lose a member: a partition with
  // no more replicas than min.insync.replicas, and a quorum of one or two voters. Replicas and voters outside
  // `live_nodes` do not count, and neither do those that `health` calls unreliable.
  StopCheck(std::int32_t node_id, bool ignore_unavoidable, std::set<std::int32_t> live_nodes, ClusterHealth health = {})
      : node_id_(node_id),
        ignore_unavoidable_(ignore_unavoidable),
        live_nodes_(std::move(live_nodes)),
        health_(std::move(health)) {}

  void add_partition(const Partition& partition);
  // Takes the response of the quorum's leader. One with an error makes the stop unsafe.
  void add_quorum(const protocol::DescribeQuorumResponse& response);
  // Makes the stop unsafe for a reason of the caller's, such as a failed request. A clause without a full stop.
  void add_reason(std::string reason) { reasons_.push_back(std::move(reason)); }

  [[nodiscard]] StopVerdict verdict() const;

 private:
  std::int32_t node_id_;
  bool ignore_unavoidable_;
  std::set<std::int32_t> live_nodes_;
  ClusterHealth health_;
  std::set<std::int32_t> unreliable_causes_;  // nodes whose health makes the stop unsafe
  std::vector<std::string> reasons_;
  std::size_t partitions_at_risk_ = 0;  // only the first few are in reasons_
};

using LogEnds = std::map<TopicPartition, std::int64_t>;
// Sends the request to a broker, and returns log_ends_of() its response, or nothing if the request failed.
using ReadLogEnds = std::function<runtime::Task<LogEnds>(std::int32_t broker, protocol::ListOffsetsRequest request)>;

// Omits partitions with an error.
[[nodiscard]] LogEnds log_ends_of(const protocol::ListOffsetsResponse& response);

// A follower that falls behind stays in the ISR for replica.lag.time.max.ms. For each partition with `node_id` in its
// ISR, this reads the log end offsets of the ISR's live members, and adds to `lagging` the other members that do not
// reach the highest of them within kMaxCatchUpTime. The target is fixed, so the rate of writes does not matter to a
// follower that keeps up. Returns as soon as all have reached it. `partitions` and `clock` outlive the task.
[[nodiscard]] runtime::Task<void> mark_lagging_replicas(std::span<StopCheck::Partition> partitions,
                                                        std::int32_t node_id, std::set<std::int32_t> live_nodes,
                                                        const runtime::Clock& clock, ReadLogEnds read);

// Repeats `check` until it is safe twice in a row, kStopConfirmationDelay apart, and returns the last verdict. An
// unsafe verdict ends it once `wait` has passed. `stop` may be null; it ends the wait with an unsafe verdict.
[[nodiscard]] runtime::Task<StopVerdict> wait_until_safe_to_stop(std::function<runtime::Task<StopVerdict>()> check,
                                                                 const runtime::Clock& clock, runtime::Duration wait,
                                                                 runtime::StopSource* stop);

}  // namespace dohle::metadata
