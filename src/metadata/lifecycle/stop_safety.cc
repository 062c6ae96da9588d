#include <metadata/stop_safety.h>

#include <algorithm>
#include <utility>

#include <base/collections.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <metadata/node_health.h>
#include <protocol/error_code.h>
#include <protocol/health_report.h>
#include <protocol/messages/describe_log_dirs_request.h>
#include <protocol/messages/describe_quorum_response.h>
#include <protocol/messages/list_offsets_request.h>
#include <runtime/start_all.h>

namespace dohle::metadata {
namespace {

constexpr std::size_t kMaxListedPartitions = 10;
constexpr std::chrono::seconds kStopCheckInterval{1};
constexpr std::chrono::milliseconds kCatchUpPollInterval{200};
constexpr std::string_view kUnavoidable = " (unavoidable)";

// The leader reports its own clock as its timestamp. A leader that is removing itself is not among the voters.
std::int64_t leader_clock_ms(const protocol::DescribeQuorumResponse& response) {
  std::int64_t now_ms = 0;
  for (const auto& voter : response.topics[0].partitions[0].current_voters) {
    now_ms = std::max({now_ms, voter.last_caught_up_timestamp, voter.last_fetch_timestamp});
  }
  return now_ms;
}

std::set<std::int32_t> recent_fetchers(const protocol::DescribeQuorumResponse& response) {
  std::set<std::int32_t> nodes;
  if (response.topics.empty() || response.topics[0].partitions.empty()) return nodes;
  const auto& quorum = response.topics[0].partitions[0];
  const std::int64_t since_ms = leader_clock_ms(response) - kMaxFetchAge.count();
  for (const auto* members : {&quorum.current_voters, &quorum.observers}) {
    for (const auto& member : *members) {
      if (member.last_fetch_timestamp >= std::max<std::int64_t>(since_ms, 0)) nodes.insert(member.replica_id);
    }
  }
  return nodes;
}

// The replicas of one broker that have yet to reach their targets, and their log end offsets at the last request.
struct PendingReplicas {
  std::set<TopicPartition> partitions;
  LogEnds ends;
};

protocol::ListOffsetsRequest log_end_request(const std::set<TopicPartition>& partitions) {
  constexpr std::int32_t kDebuggingReplicaId = -2;  // followers respond too, and not just up to the high watermark
  constexpr std::int64_t kLatestTimestamp = -1;
  protocol::ListOffsetsRequest request;
  request.replica_id = kDebuggingReplicaId;
  for (const auto& [topic, index] : partitions) {
    if (request.topics.empty() || request.topics.back().name.get() != topic) {
      request.topics.emplace_back().name = Text(topic);
    }
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = index;
    partition.timestamp = kLatestTimestamp;
  }
  return request;
}

runtime::Task<void> refresh_log_ends(std::map<std::int32_t, PendingReplicas>* by_broker, const ReadLogEnds* read) {
  auto ends = co_await runtime::start_all(to_vector(*by_broker, [read](const auto& entry) {
    return (*read)(entry.first, log_end_request(entry.second.partitions));
  }));
  for (std::size_t i = 0; auto& [id, pending] : *by_broker) pending.ends = std::move(ends[i++]);
}

void erase_caught_up(std::map<std::int32_t, PendingReplicas>& by_broker, const LogEnds& targets) {
  for (auto& [id, pending] : by_broker) {
    for (const auto& [partition, end] : pending.ends) {
      const auto target = targets.find(partition);
      if (target == targets.end() || end >= target->second) pending.partitions.erase(partition);
    }
  }
  std::erase_if(by_broker, [](const auto& entry) { return entry.second.partitions.empty(); });
}

}  // namespace

runtime::Task<std::set<std::int32_t>> find_live_nodes(const protocol::DescribeQuorumResponse* quorum,
                                                      std::vector<std::int32_t> brokers,
                                                      std::function<runtime::Task<bool>(std::int32_t)> responds) {
  std::set<std::int32_t> live = recent_fetchers(*quorum);
  // Waiting for a broker that is known to be down would only age the other responses.
  std::erase_if(brokers, [&live](std::int32_t id) { return !live.contains(id); });
  const auto responded = co_await runtime::start_all(to_vector(brokers, std::ref(responds)));
  for (std::size_t i = 0; i < brokers.size(); ++i) {
    if (!responded[i]) live.erase(brokers[i]);
  }
  co_return live;
}

std::optional<std::string> full_directory_of(const protocol::DescribeLogDirsResponse& response) {
  if (response.error_code != 0 || response.results.empty()) return std::nullopt;
  for (const auto& directory : response.results) {
    if (is_out_of_space(directory.total_bytes, directory.usable_bytes)) return directory.log_dir.str();
  }
  return "";
}

runtime::Task<ClusterHealth> read_cluster_health(const protocol::DescribeQuorumResponse* quorum,
                                                 std::set<std::int32_t> live_nodes, std::vector<std::int32_t> brokers,
                                                 FindFullDirectory find_full_directory) {
  ClusterHealth health{.unreliable = {}, .unreported = std::move(live_nodes)};
  const auto reports = protocol::read_health_reports(quorum->unknown_tags);
  if (!reports) {
    for (const std::int32_t id : health.unreported) {
      health.unreliable[id] = "its health is unknown: " + reports.error().message;
    }
    co_return health;
  }
  for (const protocol::HealthReport& report : *reports) {
    const bool is_live = health.unreported.erase(report.node_id) > 0;
    std::string reason = why_unreliable(report.problems);
    // A node that is down is reported as such, whatever it said last.
    if (report.age_ms > kMaxFetchAge.count()) reason = is_live ? "its health is unknown: its last report is old" : "";
    if (!reason.empty()) health.unreliable[report.node_id] = std::move(reason);
  }
  std::erase_if(brokers, [&health](std::int32_t id) { return !health.unreported.contains(id); });
  protocol::DescribeLogDirsRequest request;
  request.topics.emplace();  // no partitions
  auto requests = to_vector(brokers, [&](std::int32_t id) { return find_full_directory(id, request); });
  const auto found = co_await runtime::start_all(std::move(requests));
  for (std::size_t i = 0; i < brokers.size(); ++i) {
    const std::optional<std::string>& full = found[i];
    if (!full) health.unreliable[brokers[i]] = "the state of its log directories is unknown: DescribeLogDirs failed";
    if (full && !full->empty()) health.unreliable[brokers[i]] = fmt::format("log directory {} is full", *full);
  }
  co_return health;
}

LogEnds log_ends_of(const protocol::ListOffsetsResponse& response) {
  LogEnds ends;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code == 0) ends[{topic.name.str(), partition.partition_index}] = partition.offset;
    }
  }
  return ends;
}

runtime::Task<void> mark_lagging_replicas(std::span<StopCheck::Partition> partitions, std::int32_t node_id,
                                          std::set<std::int32_t> live_nodes, const runtime::Clock& clock,
                                          ReadLogEnds read) {
  std::map<std::int32_t, PendingReplicas> by_broker;
  for (const auto& partition : partitions) {
    if (partition.isr.size() < 2 || std::ranges::count(partition.isr, node_id) == 0) continue;
    for (const std::int32_t id : partition.isr) {
      if (live_nodes.contains(id)) by_broker[id].partitions.insert({std::string(partition.topic), partition.index});
    }
  }
  co_await refresh_log_ends(&by_broker, &read);
  LogEnds targets;
  for (const auto& [id, pending] : by_broker) {
    for (const auto& [partition, end] : pending.ends) targets[partition] = std::max(targets[partition], end);
  }
  by_broker.erase(node_id);  // it may lag, or be unreachable
  erase_caught_up(by_broker, targets);

  // The last requests are sent after the deadline, so that a pause of this process is not taken for lag.
  const auto deadline = clock.now() + kMaxCatchUpTime;
  for (bool is_last = false; !is_last && !by_broker.empty();) {
    co_await runtime::sleep_for(kCatchUpPollInterval);
    is_last = clock.now() >= deadline;
    co_await refresh_log_ends(&by_broker, &read);
    erase_caught_up(by_broker, targets);
  }
  for (const auto& [id, pending] : by_broker) {
    for (auto& partition : partitions) {
      if (pending.partitions.contains({std::string(partition.topic), partition.index})) partition.lagging.insert(id);
    }
  }
}

void StopCheck::add_partition(const Partition& partition) {
  if (std::ranges::find(partition.isr, node_id_) == partition.isr.end()) return;
  const auto configured = static_cast<std::size_t>(std::max(partition.min_insync_replicas, 1));
  const std::size_t needed = std::min(configured, partition.replica_count);
  std::vector<std::int32_t> down;
  std::vector<std::int32_t> unhealthy;
  for (const std::int32_t id : partition.isr) {
    if (id == node_id_ || partition.lagging.contains(id)) continue;
    if (health_.unreliable.contains(id)) {
      unhealthy.push_back(id);
    } else if (!live_nodes_.contains(id)) {
      down.push_back(id);
    }
  }
  const std::size_t unusable = down.size() + unhealthy.size() + partition.lagging.size();
  if (partition.isr.size() - 1 - unusable >= needed) return;
  const bool is_unavoidable = partition.isr.size() == partition.replica_count && unusable == 0;
  if (is_unavoidable && ignore_unavoidable_) return;
  unreliable_causes_.insert(unhealthy.begin(), unhealthy.end());
  if (++partitions_at_risk_ > kMaxListedPartitions) return;
  std::string effect = partition.isr.size() == 1 ? "lose its only in-sync replica"
                                                 : fmt::format("fall below min.insync.replicas={}: its ISR is {}",
                                                               needed, fmt::join(partition.isr, ","));
  if (!down.empty()) effect += fmt::format("; not responding: {}", fmt::join(down, ","));
  if (!unhealthy.empty()) effect += fmt::format("; unhealthy: {}", fmt::join(unhealthy, ","));
  if (!partition.lagging.empty()) effect += fmt::format("; lagging: {}", fmt::join(partition.lagging, ","));
  reasons_.push_back(fmt::format("partition {}-{} would {}{}", partition.topic, partition.index, effect,
                                 is_unavoidable ? kUnavoidable : ""));
}

void StopCheck::add_quorum(const protocol::DescribeQuorumResponse& response) {
  const bool has_partition = !response.topics.empty() && !response.topics[0].partitions.empty();
  const auto error = protocol::error_code_from(
      response.error_code == 0 && has_partition ? response.topics[0].partitions[0].error_code : response.error_code);
  if (!has_partition || error != protocol::ErrorCode::kNone) {
    add_reason(fmt::format("the state of the metadata quorum is unknown: {}", protocol::name(error)));
    return;
  }
  const auto& quorum = response.topics[0].partitions[0];
  const auto& voters = quorum.current_voters;
  const auto id_of = [](const auto& voter) { return voter.replica_id; };
  if (std::ranges::find(voters, node_id_, id_of) == voters.end()) return;

  const std::int64_t now_ms = leader_clock_ms(response);
  std::vector<std::int32_t> lagging;
  for (const auto& voter : voters) {
    const std::int64_t caught_up_ms = voter.last_caught_up_timestamp;
    const bool is_caught_up = caught_up_ms >= 0 && now_ms - caught_up_ms <= kMaxVoterLag.count();
    const bool counts =
        is_caught_up && live_nodes_.contains(voter.replica_id) && !health_.unreliable.contains(voter.replica_id);
    if (voter.replica_id != node_id_ && !counts) lagging.push_back(voter.replica_id);
  }
  const std::size_t remaining = voters.size() - 1 - lagging.size();
  if (remaining > voters.size() / 2 || (lagging.empty() && ignore_unavoidable_)) return;
  for (const std::int32_t id : lagging) {
    if (health_.unreliable.contains(id)) unreliable_causes_.insert(id);
  }
  add_reason(fmt::format(
      "the metadata quorum would lose its majority, with {} of {} voters left{}", remaining, voters.size(),
      lagging.empty() ? std::string(kUnavoidable) : fmt::format("; down or lagging: {}", fmt::join(lagging, ","))));
}

StopVerdict StopCheck::verdict() const {
  if (reasons_.empty()) {
    std::string text = fmt::format("Node {} is safe to stop.", node_id_);
    std::set<std::int32_t> unreported = health_.unreported;
    unreported.erase(node_id_);
    if (!unreported.empty()) {
      text += fmt::format("\n- a disk that hangs would not be noticed on nodes without health reports: {}",
                          fmt::join(unreported, ","));
    }
    return {true, std::move(text)};
  }
  std::string text = fmt::format("Node {} is not safe to stop:\n- {}", node_id_, fmt::join(reasons_, "\n- "));
  if (partitions_at_risk_ > kMaxListedPartitions) {
    text += fmt::format("\n- {} partitions are affected in total", partitions_at_risk_);
  }
  for (const std::int32_t id : unreliable_causes_) {
    text += fmt::format("\n- node {} does not count: {}", id, health_.unreliable.at(id));
  }
  return {false, std::move(text)};
}

runtime::Task<StopVerdict> wait_until_safe_to_stop(std::function<runtime::Task<StopVerdict>()> check,
                                                   const runtime::Clock& clock, runtime::Duration wait,
                                                   runtime::StopSource* stop) {
  const auto deadline = clock.now() + wait;
  bool was_safe = false;
  for (;;) {
    StopVerdict verdict = co_await check();
    if (verdict.is_safe ? was_safe : clock.now() >= deadline) co_return verdict;
    was_safe = verdict.is_safe;
    const runtime::Duration pause = was_safe ? kStopConfirmationDelay : kStopCheckInterval;
    if (!co_await runtime::sleep_for(pause, stop)) co_return StopVerdict{false, "The check was interrupted."};
  }
}

}  // namespace dohle::metadata
