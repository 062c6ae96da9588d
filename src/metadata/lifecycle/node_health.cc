#include <metadata/node_health.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dohle::metadata {
namespace {

using protocol::HealthProblem;

HealthProblem health_problem(HealthCondition condition, std::string detail) {
  const ConditionTraits& traits = health_conditions()[static_cast<std::size_t>(condition)];
  return {std::string(traits.name), std::move(detail), traits.is_serious};
}

std::string join_details(std::span<const HealthProblem> problems, bool ConditionTraits::* effect) {
  std::string text;
  for (const HealthProblem& problem : problems) {
    if (!has_effect(problem, effect)) continue;
    text += (text.empty() ? "" : "; ") + (problem.detail.empty() ? "no reason was given" : problem.detail);
  }
  return text;
}

std::optional<HealthProblem> assess_disk(const DiskEvidence& disk, NodePhase phase) {
  using enum HealthCondition;
  const std::string name = "log directory " + disk.path;
  if (disk.is_offline) return health_problem(kDiskOffline, name + " is offline");
  if (disk.is_stalled) return health_problem(kDiskStalled, name + " has stalled");
  if (disk.rejects_writes || is_out_of_space(disk.total_bytes, disk.usable_bytes)) {
    return health_problem(kDiskFull, name + " is full");
  }
  if (!disk.write_age) {
    if (phase == NodePhase::kStarting) return std::nullopt;  // which is reported
    return health_problem(kDiskUnknown, fmt::format("the state of {} is unknown: no write has completed yet", name));
  }
  if (*disk.write_age < kMaxReliableWriteAge) return std::nullopt;
  const bool is_known = *disk.write_age < kMaxKnownWriteAge;
  const auto limit = std::chrono::floor<std::chrono::seconds>(is_known ? kMaxReliableWriteAge : kMaxKnownWriteAge);
  return health_problem(
      is_known ? kDiskSlow : kDiskUnknown,
      fmt::format("the state of {} is unknown: no write has completed in the last {} s", name, limit.count()));
}

// Under overload every broker drops out of many ISRs. Those that lead stay ready then, so that clients still find one.
bool has_left_isrs(const NodeEvidence& node, const RoleEvidence& role) {
  if (role.replicas.out_of_sync == 0) return false;
  if (std::ranges::any_of(node.disks, &DiskEvidence::is_offline)) return true;
  return role.replicas.is_mostly_out_of_sync() && !(role.most_brokers_lag && role.replicas.leaders > 0);
}

std::optional<HealthProblem> assess_phase(const NodeEvidence& node) {
  using enum HealthCondition;
  if (node.phase == NodePhase::kStopping) return health_problem(kStopping, "it is shutting down");
  const bool is_starting = node.phase == NodePhase::kStarting;
  // A running broker keeps serving its partitions without a controller.
  if (node.role && !node.role->knows_quorum_leader && (is_starting || !node.role->is_broker)) {
    return health_problem(kNoQuorum, "it is waiting for the metadata quorum to elect a leader");
  }
  if (is_starting) return health_problem(kStarting, "it is registering with the controller or loading its logs");
  if (node.role && !node.role->has_replayed_registration) {
    return health_problem(kStarting, "it is catching up with the metadata log");
  }
  return std::nullopt;
}

std::optional<HealthProblem> assess_broker(const NodeEvidence& node) {
  using enum HealthCondition;
  if (node.phase != NodePhase::kRunning || !node.role || !node.role->is_broker) return std::nullopt;
  const RoleEvidence& role = *node.role;
  if (role.is_fenced) return health_problem(kFenced, "it is fenced");
  // An unreachable broker stays ready, because DNS may publish its name only then.
  if (role.demotion && role.demotion->leaves_isrs()) return health_problem(kOutOfSync, role.demotion->describe());
  const std::size_t count = role.replicas.out_of_sync;
  if (count > 0 && !role.has_been_in_sync) {
    return health_problem(kOutOfSync, fmt::format("{} of its replicas are not in the ISR yet", count));
  }
  if (!has_left_isrs(node, role)) return std::nullopt;
  return health_problem(kOutOfSync, fmt::format("{} of its {} replicas have left the ISR", count, role.replicas.total));
}

std::optional<HealthProblem> assess_peers(const NodeEvidence& node) {
  if (node.older_brokers.empty() && !node.has_older_controller) return std::nullopt;
  const std::string peers = node.has_older_controller ? "the active controller"
                                                      : fmt::format("broker {}", fmt::join(node.older_brokers, ", "));
  return health_problem(HealthCondition::kOlderPeer,
                        fmt::format("failover may wait for the session timeout, and log comparison and the balancer "
                                    "work only if the controller can log in to the brokers, because Apache Kafka "
                                    "runs on {}",
                                    peers));
}

}  // namespace

HealthProblem demotion_problem(const Demotion& demotion) {
  return health_problem(HealthCondition::kDegraded, demotion.describe());
}

bool is_out_of_space(std::int64_t total_bytes, std::int64_t usable_bytes) {
  constexpr std::int64_t kMinFreeBytes = 16 << 20;
  constexpr std::int64_t kMinFreeDivisor = 64;  // for small disks
  return usable_bytes >= 0 && usable_bytes < std::min(total_bytes / kMinFreeDivisor, kMinFreeBytes);
}

std::vector<HealthProblem> assess_health(const NodeEvidence& evidence) {
  std::vector<HealthProblem> problems;
  if (auto problem = assess_phase(evidence)) problems.push_back(std::move(*problem));
  if (evidence.role && evidence.role->demotion) problems.push_back(demotion_problem(*evidence.role->demotion));
  for (const DiskEvidence& disk : evidence.disks) {
    if (disk.has_slow_flushes) {
      problems.push_back(health_problem(HealthCondition::kFlushesSlow,
                                        fmt::format("most flushes of log directory {} are slow", disk.path)));
    }
    if (auto problem = assess_disk(disk, evidence.phase)) problems.push_back(std::move(*problem));
  }
  if (evidence.blocked_shard) {
    problems.push_back(
        health_problem(HealthCondition::kShardBlocked, fmt::format("shard {} is blocked", *evidence.blocked_shard)));
  }
  if (evidence.has_closed_listener) {  // without the cause, because the health endpoints need no login
    problems.push_back(health_problem(HealthCondition::kListenerClosed,
                                      "a listener is closed, because its settings cannot be applied"));
  }
  for (const std::int32_t follower : evidence.suspended_followers) {
    problems.push_back(health_problem(
        HealthCondition::kSlowFollower,
        fmt::format("broker {} has held up commits of this leader; check that broker, and the link to it", follower)));
  }
  if (auto problem = assess_broker(evidence)) problems.push_back(std::move(*problem));
  if (evidence.is_short_of_descriptors) {
    problems.push_back(health_problem(HealthCondition::kDescriptorsLow,
                                      "it has closed connections because few file descriptors are left"));
  }
  if (!evidence.full_listener.empty()) {
    problems.push_back(
        health_problem(HealthCondition::kConnectionsFull,
                       fmt::format("new connections to listener {} wait, because max.connections is reached",
                                   evidence.full_listener)));
  }
  for (const std::string& description : evidence.weakened_settings) {
    problems.push_back(health_problem(HealthCondition::kDurabilityWeakened, description));
  }
  if (auto problem = assess_peers(evidence)) problems.push_back(std::move(*problem));
  // Serious problems first, because a report is cut off after kMaxHealthProblems.
  std::vector<HealthProblem> ordered;
  for (const bool is_serious : {true, false}) {
    for (const HealthProblem& problem : problems) {
      if (problem.is_serious == is_serious) ordered.push_back(problem);
    }
  }
  return ordered;
}

std::string why_not_ready(std::span<const HealthProblem> problems) {
  return join_details(problems, &ConditionTraits::blocks_readiness);
}

std::string why_unreliable(std::span<const HealthProblem> problems) {
  return join_details(problems, &ConditionTraits::is_serious);
}

}  // namespace dohle::metadata
