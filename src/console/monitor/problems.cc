#include "monitor/problems.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <base/collections.h>
#include <base/text_encoding.h>
#include <fmt/format.h>

#include "monitor/data_flow.h"

namespace dohle::console {
namespace {

constexpr std::size_t kMaxNames = 5;
constexpr std::string_view kRemoteMetadataTopic = "__remote_log_metadata";
constexpr double kMinFreeDiskShare = 0.1;
constexpr std::int64_t kVoterSilenceMs = 10'000;
// Longer than the usual interval between commits, and than a restart of a task.
constexpr std::int64_t kCommitPatienceMs = 60'000;
constexpr std::int64_t kConnectorPatienceMs = 30'000;
// Causes come before their effects, and unavailable data before delays.
constexpr auto kFirstKinds =
    std::to_array<std::string_view>({"cluster_unreachable", "no_active_controller", "broker_down", "log_dir_offline",
                                     "node_unhealthy", "broker_unresponsive", "offline_partitions",
                                     "under_min_isr_partitions", "voter_down", "under_replicated_partitions"});
// These pass by themselves, or show as another kind of problem.
constexpr std::array<std::string_view, 4> kUnlistedConditions{"starting", "stopping", "disk_slow", "disk_offline"};
// These follow from another problem of the node or the quorum, if there is one.
constexpr std::array<std::string_view, 3> kSecondaryConditions{"fenced", "out_of_sync", "no_quorum"};

class ProblemFinder {
 public:
  ProblemFinder(const Snapshot& snapshot, const History& history, std::int64_t lag_warning_ms)
      : snapshot_(&snapshot), history_(&history), lag_warning_ms_(lag_warning_ms) {}

  [[nodiscard]] std::vector<Problem> run() && {
    is_unreachable_ = std::ranges::count(snapshot_->gaps, "cluster", &Gap::part) > 0;
    if (is_unreachable_) problems_.push_back({.kind = "cluster_unreachable", .is_critical = true, .count = 1});
    // The first problem that is found for a node counts as the cause of its others.
    check_health_reports(false);
    for (const auto& [id, broker] : snapshot_->brokers) check_broker(id, broker);
    check_health_reports(true);
    check_quorum();
    for (const auto& [name, topic] : snapshot_->topics) check_topic(name, topic);
    for (const auto& [name, topic] : snapshot_->topics) check_tiering(name, topic);
    for (const TopicPartition& partition : snapshot_->hanging_transactions) {
      add("hanging_transactions", {}, true, partition.topic);
    }
    for (const auto& [id, group] : snapshot_->groups) check_group(id, group);
    check_connectors();
    for (const ServerState& server : snapshot_->servers) check_server(server);
    for (const client::ListedClient& listed : snapshot_->listing.clients) check_client(listed);
    for (const protocol::FailureSeries& logins : snapshot_->listing.failed_logins)
      add("failing_logins", {}, false, "", client::failures_text(logins));
    std::ranges::sort(problems_, {}, [](const Problem& one) {
      const auto rank = std::ranges::find(kFirstKinds, one.kind) - kFirstKinds.begin();
      return std::tuple(!one.is_critical, rank, one.kind, one.cause);
    });
    return std::move(problems_);
  }

 private:
  // Returns the root cause: `cause`, or else `kind`.
  std::string_view add(std::string_view kind, std::string_view cause, bool is_critical, const std::string& name,
                       const std::string& detail = {}) {
    if (is_unreachable_) cause = "cluster_unreachable";  // everything else is only the last known state
    if (cause == kind) cause = {};
    auto problem =
        std::ranges::find_if(problems_, [&](const Problem& one) { return one.kind == kind && one.cause == cause; });
    if (problem == problems_.end()) problem = problems_.insert(problem, {kind, cause, is_critical});
    problem->is_critical |= is_critical;
    ++problem->count;
    const auto list = [](std::vector<std::string>& texts, const std::string& text) {
      if (!text.empty() && texts.size() < kMaxNames && std::ranges::count(texts, text) == 0) texts.push_back(text);
    };
    list(problem->names, name);
    list(problem->details, detail);
    return cause.empty() ? kind : cause;
  }

  // For a problem that keeps a node from doing its work.
  void add_outage(std::string_view kind, std::int32_t node, const std::string& name, const std::string& detail = {}) {
    node_causes_[node] = add(kind, cause_of(node), true, name, detail);
  }

  [[nodiscard]] std::string_view cause_of(std::int32_t node) const { return find_or(node_causes_, node); }

  void check_health_reports(bool secondary) {
    if (!snapshot_->quorum) return;
    for (const protocol::HealthReport& report : snapshot_->quorum->health) {
      for (const protocol::HealthProblem& problem : report.problems) {
        if (std::ranges::count(kUnlistedConditions, problem.condition) > 0) continue;
        const bool is_secondary = !problem.is_serious || report.age_ms > kMaxHealthReportAgeMs ||
                                  std::ranges::count(kSecondaryConditions, problem.condition) > 0;
        if (is_secondary != secondary) continue;
        const std::string name = fmt::format("{}: {}", report.node_id, problem.detail);
        if (problem.is_serious) {
          add_outage("node_unhealthy", report.node_id, name);
        } else {
          add("node_degraded", cause_of(report.node_id), false, name);
        }
      }
    }
  }

  void check_broker(std::int32_t id, const BrokerState& broker) {
    const std::string name = std::to_string(id);
    if (!broker.is_alive) add_outage("broker_down", id, name);
    if (broker.has_truncated_records) add("records_truncated", {}, true, name);
    for (const LogDirState& directory : broker.log_dirs) {
      constexpr std::int64_t kMinFreeBytes = 16 << 20;
      const auto usable = directory.usable_bytes;
      if (directory.is_offline) {
        add_outage("log_dir_offline", id, name, directory.path);
      } else if (usable >= 0 &&
                 static_cast<double>(usable) < static_cast<double>(directory.total_bytes) * kMinFreeDiskShare) {
        // Apache Kafka sends no health reports.
        if (usable < std::min(directory.total_bytes / 64, kMinFreeBytes) && cause_of(id).empty()) {
          add_outage("node_unhealthy", id, fmt::format("{}: log directory {} is full", id, directory.path));
        }
        add("disk_almost_full", cause_of(id), false, name);
      }
    }
    const auto silence = std::ranges::find_if(snapshot_->gaps, [id](const Gap& gap) {
      return gap.broker == id &&
             (gap.code == protocol::ErrorCode::kRequestTimedOut || gap.code == protocol::ErrorCode::kNetworkException);
    });
    if (silence != snapshot_->gaps.end()) add_outage("broker_unresponsive", id, name, silence->message);
  }

  void check_quorum() {
    if (!snapshot_->quorum) return;
    const QuorumState& quorum = *snapshot_->quorum;
    // Without a leader the voters are unknown, so the nodes that have failed are only the likely cause.
    if (quorum.leader < 0) {
      add("no_active_controller", node_causes_.empty() ? std::string_view() : node_causes_.begin()->second, true, "");
    }
    for (const QuorumMember& member : quorum.members) {
      const bool is_silent = member.last_fetch_ms < 0 || member.last_fetch_ms > kVoterSilenceMs;
      if (member.is_voter && member.id != quorum.leader && is_silent) {
        add("voter_down", cause_of(member.id), false, std::to_string(member.id));
      }
    }
  }

  [[nodiscard]] std::string_view cause_of(const PartitionState& partition) const {
    for (const std::int32_t replica : partition.replicas) {
      const bool is_involved =
          partition.is_offline() || partition.is_out_of_sync(replica) || replica == partition.leader;
      if (is_involved && !cause_of(replica).empty()) return cause_of(replica);
    }
    return {};
  }

  void check_topic(const std::string& name, const TopicState& topic) {
    for (const PartitionState& partition : topic.partitions) {
      if (!partition.is_offline() && partition.has_full_isr()) continue;
      std::string_view cause = cause_of(partition);
      if (partition.is_offline() || topic.is_under_min_isr(partition)) {
        cause = add(partition.is_offline() ? "offline_partitions" : "under_min_isr_partitions", cause, true, name);
        if (name == "__consumer_offsets") commit_failure_ = cause;
        if (name == kRemoteMetadataTopic) remote_metadata_failure_ = cause;
      }
      if (!partition.is_offline() && partition.is_under_replicated())
        add("under_replicated_partitions", cause, false, name);
    }
  }

  void check_tiering(const std::string& name, const TopicState& topic) {
    for (const auto& [index, status] : topic.remote) {
      if (!status.upload_problem.empty()) {
        const bool is_blocked = std::ranges::count(snapshot_->hanging_transactions, TopicPartition{name, index}) > 0;
        add("uploads_blocked", is_blocked ? "hanging_transactions" : remote_metadata_failure_, false, name,
            status.upload_problem);
      } else if (!status.delete_problem.empty()) {
        add("deletions_blocked", {}, false, name, status.delete_problem);
      }
      if (!status.read_problem.empty()) add("remote_reads_failing", {}, true, name, status.read_problem);
    }
  }

  [[nodiscard]] bool is_stuck(const GroupState& group, const TopicPartition& partition, const Stall& stall) const {
    if (stall.since_ms < 0) return false;
    // A record's timestamp alone proves nothing: it may have been old when it was written.
    const bool is_old = find_or(group.offsets, partition).lag_ms > lag_warning_ms_;
    return snapshot_->time_ms - stall.since_ms >= std::min(lag_warning_ms_, is_old ? kCommitPatienceMs : INT64_MAX);
  }

  void check_group(const std::string& id, const GroupState& group) {
    const ConnectorState* sink = sink_of(id);
    const bool is_vouched_for = sink != nullptr && sink->is_following;  // it may hold records back by design
    std::string_view cause = commit_failure_;
    if (cause.empty() && sink != nullptr) cause = sink->has_failed ? "failed_connectors" : "blocked_connectors";
    std::string_view root;
    for (const auto& [partition, stall] : group.stalls) {
      if (is_vouched_for || !is_stuck(group, partition, stall)) continue;
      const PartitionState* state = snapshot_->partition(partition);
      const bool is_blocked = state != nullptr && stall.offset >= state->stable_offset &&
                              std::ranges::count(snapshot_->hanging_transactions, partition) > 0;
      root = add("stuck_partitions", is_blocked ? "hanging_transactions" : cause, true, id,
                 fmt::format("{}: {}-{}", id, partition.topic, partition.partition));
    }
    if (!root.empty()) stuck_groups_.insert(id);
    if (!is_vouched_for && !group.members.empty() && group.lag_ms() > lag_warning_ms_ && history_->lag_trend(id) >= 0) {
      add("groups_behind", root, false, id);
    }
    // A consumer that crashes on a record is mostly not a member. A sink has a verdict of its own.
    if (sink == nullptr && group.had_members && group.members.empty() && group.lag_ms() > lag_warning_ms_) {
      add("stopped_groups", commit_failure_, false, id);
    }
    for (const auto& [partition, offset] : group.offsets) {
      constexpr std::int64_t kLateReportMs = 86'400'000;
      if (offset.late.count > 0 && offset.late.last_drop_ms > snapshot_->time_ms - kLateReportMs) {
        add("late_records_dropped", {}, false, id,
            fmt::format("{}: {}-{}: {} records", id, partition.topic, partition.partition, offset.late.count));
      }
      if (offset.deleted_unread == 0) continue;
      add("unread_records_deleted", {}, group.had_members, id,
          fmt::format("{}: {}-{}: {} offsets", id, partition.topic, partition.partition, offset.deleted_unread));
    }
    const auto is_beyond_end = [this](const auto& entry) {
      const PartitionState* partition = snapshot_->partition(entry.first);
      return partition != nullptr && partition->end_offset >= 0 && entry.second.committed > partition->end_offset;
    };
    if (std::ranges::any_of(group.offsets, is_beyond_end)) add("offsets_beyond_end", {}, false, id);
  }

  // The connector whose tasks are the members of `group`, if there is one.
  [[nodiscard]] const ConnectorState* sink_of(std::string_view group) const {
    if (!group.starts_with(kSinkGroupPrefix)) return nullptr;
    const auto connector = snapshot_->connectors.find(group.substr(kSinkGroupPrefix.size()));
    return connector != snapshot_->connectors.end() && connector->second.is_sink ? &connector->second : nullptr;
  }

  void check_connectors() {
    if (const Gap* gap = find_by(snapshot_->gaps, &Gap::part, "connect"); gap != nullptr && !gap->is_denied()) {
      add("connect_unreachable", {}, false, "", gap->message);
    }
    for (const auto& [name, connector] : snapshot_->connectors) {
      const auto detail = [&name](std::string_view text) { return fmt::format("{}: {}", name, text); };
      const bool is_blocked = !connector.blocked_by.empty() && snapshot_->time_ms - connector.blocked_since_ms >=
                                                                   std::min(lag_warning_ms_, kConnectorPatienceMs);
      if (connector.has_failed) {
        add("failed_connectors", {}, true, name);
      } else if (is_blocked) {
        add("blocked_connectors", {}, true, name, detail(connector.blocked_by));
      } else if (connector.is_sink && stuck_groups_.contains(std::string(kSinkGroupPrefix) + name)) {
        add("blocked_connectors", commit_failure_, true, name, detail("its consumer group does not advance"));
      } else if (!connector.warning.empty()) {
        add("connector_warnings", {}, false, name, detail(connector.warning));
      } else if (connector.lag_ms > lag_warning_ms_) {
        add("connectors_behind", {}, false, name);
      }
    }
  }

  void check_server(const ServerState& server) {
    using enum ServerStatus;
    if (server.status == kUp || server.status == kStandby || server.status == kUnknownStatus) return;
    // If no worker responds, check_connectors() has reported that.
    if (server.kind == ServerKind::kConnect && !snapshot_->is_complete("connect")) return;
    constexpr auto kKinds =
        std::to_array<std::string_view>({"registry_down", "worker_down", "mirror_unhealthy", "backup_unhealthy"});
    add(kKinds.at(std::to_underlying(server.kind)), {}, server.kind == ServerKind::kRegistry, server.url, server.error);
  }

  void check_client(const client::ListedClient& listed) {
    const protocol::ClientUsage& usage = listed.usage;
    const auto use =
        std::ranges::find_if(usage.resources, [&](const auto& one) { return failure_of(listed, one) != 0; });
    if (use == usage.resources.end()) return;
    const auto code = static_cast<protocol::ErrorCode>(failure_of(listed, *use));
    const protocol::FailureSeries* series = client::recent_failures(listed, *use);
    const bool is_series = series != nullptr && series->code == protocol::number(code);
    const std::string detail = fmt::format(
        "{} ({}): {}: {}, from {}", usage.identity.client_id, usage.identity.principal, use->name,
        is_series ? client::failures_text(*series) : std::string(protocol::name(code)), usage.identity.address);
    // During a node's outage, retriable errors are most likely its symptoms.
    const bool is_symptom = !node_causes_.empty() && client::KafkaError{code}.is_retriable();
    const std::string_view cause = is_symptom ? node_causes_.begin()->second : std::string_view();
    add("failing_clients", cause, false, "", replace_invalid_utf8(detail));
  }

  const Snapshot* snapshot_;
  const History* history_;
  std::int64_t lag_warning_ms_;
  bool is_unreachable_ = false;
  std::map<std::int32_t, std::string_view> node_causes_;  // root causes
  std::string_view commit_failure_;                       // why __consumer_offsets rejects writes, if it does
  std::string_view remote_metadata_failure_;              // the same for kRemoteMetadataTopic
  std::set<std::string> stuck_groups_;
  std::vector<Problem> problems_;
};

// The partitions that the members should be reading. Offsets of a topic that they no longer subscribe to never move.
std::set<TopicPartition> subscribed_partitions(const GroupState& group) {
  std::set<TopicPartition> partitions;
  std::set<std::string_view> topics;
  for (const GroupMemberState& member : group.members) {
    partitions.insert(member.partitions.begin(), member.partitions.end());
    for (const TopicPartition& partition : member.partitions) topics.insert(partition.topic);
  }
  for (const auto& [partition, offset] : group.offsets) {
    if (topics.empty() || topics.contains(partition.topic)) partitions.insert(partition);  // none during a rebalance
  }
  return partitions;
}

void track_group(const Snapshot& snapshot, const std::map<TopicPartition, Stall>& earlier, GroupState& group) {
  // A group without any offset may keep them outside Kafka.
  if (group.members.empty() || group.offsets.empty()) return;
  for (const TopicPartition& partition : subscribed_partitions(group)) {
    const PartitionState* state = snapshot.partition(partition);
    if (state == nullptr) continue;
    const auto before = earlier.find(partition);
    const auto offset = group.offsets.find(partition);
    const bool is_committed = offset != group.offsets.end();
    Stall stall{is_committed ? offset->second.committed : state->end_offset, is_committed};
    if (before != earlier.end() && before->second.is_committed == is_committed &&
        (!is_committed || before->second.offset == stall.offset)) {
      stall = before->second;
    }
    if (is_committed ? offset->second.lag == 0 : stall.offset < 0) continue;
    const bool has_backlog = is_committed ? offset->second.lag > 0 : state->end_offset > stall.offset;
    if (has_backlog && stall.since_ms < 0) stall.since_ms = snapshot.time_ms;
    group.stalls.emplace(partition, stall);
  }
}

// Commits are compared with the log starts of the snapshot before, because an application may commit and then delete
// its records while a snapshot is taken.
void track_offsets(const Snapshot& before, const Snapshot& snapshot, const std::string& id, GroupState& group) {
  const GroupState* earlier = find_or_null(before.groups, id);
  for (const TopicPartition& partition : subscribed_partitions(group)) {
    GroupOffset* offset = find_or_null(group.offsets, partition);
    const PartitionState* state = snapshot.partition(partition);
    if (offset == nullptr || state == nullptr) continue;
    const GroupOffset last = earlier == nullptr ? GroupOffset() : find_or(earlier->offsets, partition);
    offset->has_advanced = last.has_advanced || (last.committed >= 0 && last.committed != offset->committed);
    if (last.committed == offset->committed) offset->read_up_to = last.read_up_to;
    const std::int64_t position = std::max(offset->committed, offset->read_up_to);
    if (position >= state->start_offset && offset->lag >= 0 && group.type != "share")
      offset->read_up_to = std::max(position, state->end_offset - offset->lag);
    const PartitionState* old_state = before.partition(partition);
    if (old_state == nullptr) continue;
    const std::int64_t start = std::max<std::int64_t>(std::min(old_state->start_offset, state->start_offset), 0);
    // A single offset that was never sampled is most likely the marker of the last transaction.
    if (start - position > (offset->read_up_to < 0 ? 1 : 0)) offset->deleted_unread = start - position;
  }
}

// The groups whose consumers the brokers have seen during the last day, which includes the time before the first
// snapshot. A tool that only resets offsets reads nothing, and a person who reads with a tool is not an application.
std::set<std::string_view> groups_with_recent_consumers(const Snapshot& snapshot) {
  std::set<std::string_view> ids;
  for (const client::ListedClient& listed : snapshot.listing.clients) {
    const auto& uses = listed.usage.resources;
    if (listed.usage.identity.client_id.starts_with("console-") ||
        find_by(uses, &protocol::ResourceUsage::kind, protocol::UsageKind::kRead) == nullptr)
      continue;
    for (const protocol::ResourceUsage& use : uses) {
      if (use.kind == protocol::UsageKind::kGroup) ids.insert(use.name);
    }
  }
  return ids;
}

// A group is not listed while its coordinator is down or moving, which must not erase the fact that it had members.
void remember_missing_groups(const Snapshot& before, Snapshot& snapshot) {
  constexpr std::int64_t kCoordinatorMoveMs = 60'000;
  constexpr std::int64_t kMaxOutageMs = 86'400'000;
  const auto lists_all = [](const Snapshot& one) {
    return one.is_complete("groups") && one.live_brokers().size() == one.brokers.size();
  };
  const std::int64_t memory_ms = lists_all(before) && lists_all(snapshot) ? kCoordinatorMoveMs : kMaxOutageMs;
  for (const auto& [id, listed_ms] : before.missing_groups) {
    if (!snapshot.groups.contains(id) && snapshot.time_ms - listed_ms <= memory_ms)
      snapshot.missing_groups[id] = listed_ms;
  }
  for (const auto& [id, group] : before.groups) {
    if (group.had_members && !snapshot.groups.contains(id)) snapshot.missing_groups[id] = before.time_ms;
  }
}

// A sink has a verdict of its own.
bool is_sink_group(const Snapshot& snapshot, std::string_view id) {
  return id.starts_with(kSinkGroupPrefix) && snapshot.connectors.contains(id.substr(kSinkGroupPrefix.size()));
}

// Whether the members own records and have never committed: they are stuck, or keep their offsets outside Kafka.
bool has_unknown_progress(const Snapshot& snapshot, std::string_view id, const GroupState& group) {
  if (is_sink_group(snapshot, id) || group.is_hidden || !group.offsets.empty()) return false;
  return std::ranges::any_of(subscribed_partitions(group), [&snapshot](const TopicPartition& partition) {
    const PartitionState* state = snapshot.partition(partition);
    return state != nullptr && state->end_offset > state->start_offset;
  });
}

// Tiered topics with a partition of which neither the upload lag nor a problem is known.
std::vector<std::string> topics_with_unknown_uploads(const Snapshot& snapshot) {
  std::vector<std::string> names;
  for (const auto& [name, topic] : snapshot.topics) {
    const auto is_known = [](const auto& entry) {
      return entry.second.upload_lag_bytes >= 0 || !entry.second.upload_problem.empty();
    };
    if (topic.is_tiered() && std::ranges::count_if(topic.remote, is_known) < std::ssize(topic.partitions))
      names.push_back(name);
  }
  return names;
}

// Whether the client probably waits for a missing topic. librdkafka also looks up a deleted topic that it once used, or
// that an admin client once described, but only with its refresh every five minutes.
bool waits_for_topic(const protocol::ClientUsage& usage, const protocol::ResourceUsage& lookup) {
  using protocol::UsageKind;
  constexpr std::int64_t kMetadataRefreshMs = 300'000;
  constexpr std::int64_t kMinExtraLookups = 10;
  if (!lookup.error || !client::looks_up_missing_topic(lookup)) return false;
  const auto is_earlier_use = [&lookup](const protocol::ResourceUsage& use) {
    return use.name == lookup.name && (use.kind == UsageKind::kWrite || use.kind == UsageKind::kRead);
  };
  if (std::ranges::any_of(usage.resources, is_earlier_use)) return false;
  const bool is_subscriber = std::ranges::count(usage.resources, UsageKind::kGroup, &protocol::ResourceUsage::kind) > 0;
  return is_subscriber || lookup.error->count - lookup.error->duration_ms / kMetadataRefreshMs >= kMinExtraLookups;
}

std::vector<std::string> find_awaited_topics(const Snapshot& snapshot) {
  std::set<std::string> names;
  for (const client::ListedClient& listed : snapshot.listing.clients) {
    for (const protocol::ResourceUsage& use : listed.usage.resources) {
      if (waits_for_topic(listed.usage, use)) names.insert(use.name);
    }
  }
  return {names.begin(), names.end()};
}

}  // namespace

std::vector<Problem> find_problems(const Snapshot& snapshot, const History& history, std::int64_t lag_warning_ms) {
  return ProblemFinder(snapshot, history, lag_warning_ms).run();
}

std::vector<std::string> find_suspects(const Snapshot& snapshot, std::int64_t lag_warning_ms) {
  std::vector<std::string> names;
  for (const auto& [id, group] : snapshot.groups) {
    for (const auto& [partition, stall] : group.stalls) {
      const GroupOffset offset = find_or(group.offsets, partition);
      if (stall.since_ms < 0 || offset.has_advanced || offset.lag_ms <= lag_warning_ms ||
          snapshot.time_ms - stall.since_ms >= std::min(lag_warning_ms, kCommitPatienceMs) ||
          is_sink_group(snapshot, id))
        continue;
      names.push_back(id);
      break;
    }
  }
  for (const auto& [name, connector] : snapshot.connectors) {
    const bool is_reported =
        snapshot.time_ms - connector.blocked_since_ms >= std::min(lag_warning_ms, kConnectorPatienceMs);
    if (!connector.blocked_by.empty() && !connector.has_failed && !is_reported) names.push_back(name);
  }
  return names;
}

std::vector<std::string> find_missing_topics(const Snapshot& snapshot) {
  std::map<std::string_view, std::int64_t> durations_ms;
  for (const client::ListedClient& listed : snapshot.listing.clients) {
    for (const protocol::ResourceUsage& use : listed.usage.resources) {
      if (!use.error || !client::looks_up_missing_topic(use)) continue;
      std::int64_t& shortest_ms = durations_ms.try_emplace(use.name, use.error->duration_ms).first->second;
      shortest_ms = std::min(shortest_ms, use.error->duration_ms);
    }
  }
  auto names = to_vector(durations_ms, [](const auto& entry) { return std::string(entry.first); });
  std::ranges::sort(names, {}, [&](const std::string& name) { return std::tie(durations_ms.at(name), name); });
  return names;
}

void track_progress(const Snapshot* previous, Snapshot& snapshot) {
  const Snapshot empty;
  const Snapshot& before = previous == nullptr ? empty : *previous;
  const std::map<TopicPartition, Stall> no_stalls;
  const std::set<std::string_view> recently_used = groups_with_recent_consumers(snapshot);
  std::vector<std::string> unknown;
  for (auto& [id, group] : snapshot.groups) {
    if (has_unknown_progress(snapshot, id, group)) unknown.push_back(id);
    const auto earlier = before.groups.find(id);
    group.had_members = !group.members.empty() || before.missing_groups.contains(id) || recently_used.contains(id) ||
                        (earlier != before.groups.end() && earlier->second.had_members);
    track_group(snapshot, earlier == before.groups.end() ? no_stalls : earlier->second.stalls, group);
    track_offsets(before, snapshot, id, group);
  }
  remember_missing_groups(before, snapshot);
  snapshot.add_named_gap("group_progress", std::move(unknown));
  snapshot.add_named_gap("upload_progress", topics_with_unknown_uploads(snapshot));
  snapshot.add_named_gap("awaited_topics", find_awaited_topics(snapshot));
  for (auto& [name, connector] : snapshot.connectors) {
    if (connector.blocked_by.empty()) continue;
    connector.blocked_since_ms = connector.is_stall_proven ? 0 : snapshot.time_ms;
    const auto earlier = before.connectors.find(name);
    if (earlier == before.connectors.end() || earlier->second.blocked_by.empty()) continue;
    connector.blocked_since_ms = std::min(connector.blocked_since_ms, earlier->second.blocked_since_ms);
  }
}

}  // namespace dohle::console
