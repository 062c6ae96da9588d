#include "monitor/problems.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

namespace dohle::console {
namespace {

constexpr std::size_t kMaxNames = 5;
constexpr double kMinFreeDiskShare = 0.1;
constexpr std::int64_t kVoterSilenceMs = 10'000;
// Causes come before their effects, and unavailable data before delays.
constexpr std::array<std::string_view, 8> kFirstKinds{
    "cluster_unreachable", "no_active_controller", "broker_down", "log_dir_offline",
    "node_unhealthy",      "offline_partitions",   "voter_down",  "under_replicated_partitions"};
// These pass by themselves, or show as another kind of problem.
constexpr std::array<std::string_view, 4> kUnlistedConditions{"starting", "stopping", "disk_slow", "disk_offline"};

class ProblemList {
 public:
  void add(std::string_view kind, bool is_critical, const std::string& name) {
    auto problem = std::ranges::find(problems_, kind, &Problem::kind);
    if (problem == problems_.end()) problem = problems_.insert(problem, {kind, is_critical});
    ++problem->count;
    auto& names = problem->names;
    if (!name.empty() && names.size() < kMaxNames && std::ranges::count(names, name) == 0) names.push_back(name);
  }
  [[nodiscard]] std::vector<Problem> sorted() && {
    std::ranges::sort(problems_, {}, [](const Problem& one) {
      return std::tuple(!one.is_critical, std::ranges::find(kFirstKinds, one.kind) - kFirstKinds.begin(), one.kind);
    });
    return std::move(problems_);
  }

 private:
  std::vector<Problem> problems_;
};

void check_brokers(const Snapshot& snapshot, ProblemList& problems) {
  for (const auto& [id, broker] : snapshot.brokers) {
    if (!broker.is_alive) problems.add("broker_down", true, std::to_string(id));
    if (broker.has_truncated_records) problems.add("records_truncated", true, std::to_string(id));
    for (const LogDirState& directory : broker.log_dirs) {
      const double min_free = static_cast<double>(directory.total_bytes) * kMinFreeDiskShare;
      if (directory.is_offline) {
        problems.add("log_dir_offline", true, std::to_string(id));
      } else if (directory.usable_bytes >= 0 && static_cast<double>(directory.usable_bytes) < min_free) {
        problems.add("disk_almost_full", false, std::to_string(id));
      }
    }
  }
  if (!snapshot.quorum) return;
  if (snapshot.quorum->leader < 0) problems.add("no_active_controller", true, "");
  for (const QuorumMember& member : snapshot.quorum->members) {
    const bool is_silent = member.last_fetch_ms < 0 || member.last_fetch_ms > kVoterSilenceMs;
    if (member.is_voter && member.id != snapshot.quorum->leader && is_silent) {
      problems.add("voter_down", false, std::to_string(member.id));
    }
  }
}

void check_health_reports(const QuorumState& quorum, ProblemList& problems) {
  for (const protocol::HealthReport& report : quorum.health) {
    for (const protocol::HealthProblem& problem : report.problems) {
      if (std::ranges::count(kUnlistedConditions, problem.condition) > 0) continue;
      problems.add(problem.is_serious ? "node_unhealthy" : "node_degraded", problem.is_serious,
                   std::to_string(report.node_id) + ": " + problem.detail);
    }
  }
}

}  // namespace

std::vector<Problem> find_problems(const Snapshot& snapshot, const History& history, std::int64_t lag_warning_ms) {
  ProblemList problems;
  if (std::ranges::count(snapshot.gaps, "cluster", &Gap::part) > 0) problems.add("cluster_unreachable", true, "");
  check_brokers(snapshot, problems);
  if (snapshot.quorum) check_health_reports(*snapshot.quorum, problems);
  for (const auto& [name, topic] : snapshot.topics) {
    for (const PartitionState& partition : topic.partitions) {
      if (partition.is_offline()) {
        problems.add("offline_partitions", true, name);
      } else if (partition.is_under_replicated()) {
        problems.add("under_replicated_partitions", false, name);
      }
    }
  }
  for (const TopicPartition& partition : snapshot.hanging_transactions) {
    problems.add("hanging_transactions", true, partition.topic);
  }
  for (const auto& [id, group] : snapshot.groups) {
    if (!group.members.empty() && group.lag_ms() > lag_warning_ms && history.lag_trend(id) >= 0) {
      problems.add("groups_behind", false, id);
    }
    const auto is_beyond_end = [&snapshot](const auto& entry) {
      const PartitionState* partition = snapshot.partition(entry.first.topic, entry.first.partition);
      return partition != nullptr && partition->end_offset >= 0 && entry.second.committed > partition->end_offset;
    };
    if (std::ranges::any_of(group.offsets, is_beyond_end)) problems.add("offsets_beyond_end", false, id);
  }
  for (const std::string& name : snapshot.failed_connectors) problems.add("failed_connectors", true, name);
  return std::move(problems).sorted();
}

}  // namespace dohle::console
