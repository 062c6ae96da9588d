#include "monitor/problems.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include <absl/time/time.h>
#include <base/collections.h>
#include <base/text_encoding.h>
#include <base/topic_name.h>
#include <fmt/format.h>
#include <re2/re2.h>

#include "monitor/data_flow.h"

namespace dohle::console {
namespace {

constexpr std::size_t kMaxNames = 5;
constexpr std::string_view kRemoteMetadataTopic = "__remote_log_metadata";
constexpr double kMinFreeDiskShare = 0.1;
constexpr std::int64_t kVoterSilenceMs = 10'000;
// How long a connector's failure or a dead letter is reported, unless the lag warning is shorter.
constexpr std::int64_t kRecentErrorMs = 300'000;
// Longer than a restart of a task.
constexpr std::int64_t kConnectorPatienceMs = 30'000;
// This many deleted offsets may have been only transaction markers and aborted records.
constexpr std::int64_t kMaxTrailingOffsets = 10;
// Causes come before their effects, and unavailable data before delays.
constexpr auto kFirstKinds =
    std::to_array<std::string_view>({"cluster_unreachable", "no_active_controller", "broker_down", "log_dir_offline",
                                     "node_unhealthy", "broker_unresponsive", "offline_partitions",
                                     "under_min_isr_partitions", "voter_down", "under_replicated_partitions"});
// These pass by themselves, or show as another kind of problem.
constexpr std::array<std::string_view, 4> kUnlistedConditions{"starting", "stopping", "disk_slow", "disk_offline"};
// These follow from another problem of the node or the quorum, if there is one.
constexpr std::array<std::string_view, 3> kSecondaryConditions{"fenced", "out_of_sync", "no_quorum"};

// The connector whose tasks are the members of `group`, if there is one.
const ConnectorState* sink_of(const Snapshot& snapshot, std::string_view group) {
  if (!group.starts_with(kSinkGroupPrefix)) return nullptr;
  const ConnectorState* connector = find_or_null(snapshot.connectors, group.substr(kSinkGroupPrefix.size()));
  return connector != nullptr && connector->is_sink ? connector : nullptr;
}

// False if the group is retired, or if a tool has made up its id: nobody expects it to read on.
bool is_expected_to_read(std::string_view id, const GroupState& group) {
  static const re2::RE2 kToolGroups(R"((console|perf)-consumer-\d+|(console|perf)-share-consumer)");
  return !(group.mark && group.mark->is_retired) && !re2::RE2::FullMatch({id.data(), id.size()}, kToolGroups);
}

std::int64_t allowed_lag_ms(const GroupState* group, std::int64_t lag_warning_ms) {
  return std::max(lag_warning_ms, group != nullptr && group->mark ? group->mark->max_lag_ms : 0);
}

bool is_running(const Snapshot& snapshot, std::string_view id, const GroupState& group) {
  const ConnectorState* sink = sink_of(snapshot, id);
  return !group.members.empty() && (sink == nullptr || !sink->is_halted);
}

// The partitions without a commit and without new records, of the members that have a commit for which `is_evidence`
// holds. Such a member may have started at the end: librdkafka commits only where it has received records.
std::set<TopicPartition> partitions_started_at_end(const Snapshot& snapshot, const GroupState& group,
                                                   bool (*is_evidence)(const GroupOffset&)) {
  const auto has_evidence = [&](const TopicPartition& partition) {
    const GroupOffset offset = find_or(group.offsets, partition);
    return offset.committed >= 0 && is_evidence(offset);
  };
  std::set<TopicPartition> partitions;
  for (const GroupMemberState& member : group.members) {
    if (std::ranges::none_of(member.partitions, has_evidence)) continue;
    for (const TopicPartition& partition : member.partitions) {
      const GroupOffset offset = find_or(group.offsets, partition);
      const PartitionState* state = snapshot.partition(partition);
      if (offset.committed < 0 && state != nullptr && state->end_offset == offset.progress.end_offset)
        partitions.insert(partition);
    }
  }
  return partitions;
}

// The records that a group has not processed.
struct GroupBacklog {
  std::optional<TopicPartition> overdue;  // the partition with the oldest record, if that is older than allowed
  std::int64_t age_ms = 0;                // of that record
  bool has_unknown_age = false;
  bool has_unknown_start = false;  // it may have started after old records
};

GroupBacklog backlog_of(const Snapshot& snapshot, std::string_view id, const GroupState& group,
                        std::int64_t lag_warning_ms) {
  GroupBacklog backlog;
  const ConnectorState* sink = sink_of(snapshot, id);
  if (!is_expected_to_read(id, group) || (sink != nullptr && sink->is_buffering)) return backlog;
  const std::int64_t limit_ms = allowed_lag_ms(&group, lag_warning_ms);
  const bool runs = is_running(snapshot, id, group);
  const auto likely_at_end =
      partitions_started_at_end(snapshot, group, [](const GroupOffset& one) { return one.progress.reached_ms >= 0; });
  const auto possibly_at_end =
      partitions_started_at_end(snapshot, group, [](const GroupOffset& one) { return one.lag == 0; });
  for (const auto& [partition, offset] : group.offsets) {
    if (runs && likely_at_end.contains(partition)) continue;
    // A record may have been old when it was written, as in a backfill or with event time.
    const std::int64_t reached_ms = offset.progress.reached_ms;
    const bool keeps_up = runs && reached_ms >= 0 && snapshot.time_ms - reached_ms <= limit_ms;
    if (offset.lag == 0 || keeps_up || snapshot.partition(partition) == nullptr) continue;
    backlog.has_unknown_age |= offset.lag_ms < 0;
    if (runs && sink == nullptr && possibly_at_end.contains(partition)) {
      backlog.has_unknown_start |= offset.lag_ms > limit_ms;
      continue;
    }
    if (offset.lag_ms <= std::max(limit_ms, backlog.age_ms)) continue;
    backlog.overdue = partition;
    backlog.age_ms = offset.lag_ms;
  }
  return backlog;
}

// Whether the members should be reading `topic`. During a rebalance they have no assignment.
bool is_subscribed(const GroupState& group, std::string_view topic) {
  const auto is_idle = [](const GroupMemberState& member) { return member.partitions.empty(); };
  const auto reads = [topic](const GroupMemberState& member) {
    return std::ranges::count(member.partitions, topic, &TopicPartition::topic) > 0;
  };
  return std::ranges::all_of(group.members, is_idle) || std::ranges::any_of(group.members, reads);
}

bool is_blocked(const Snapshot& snapshot, const ConnectorState& connector, std::int64_t lag_warning_ms) {
  return !connector.blocked_by.empty() &&
         snapshot.time_ms - connector.blocked_since_ms >= std::min(lag_warning_ms, kConnectorPatienceMs);
}

class ProblemFinder {
 public:
  ProblemFinder(const Snapshot& snapshot, std::int64_t lag_warning_ms)
      : snapshot_(&snapshot), lag_warning_ms_(lag_warning_ms) {}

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
    for (const auto& [name, topic] : snapshot_->topics) {
      if (is_recent(topic.last_dead_letter_ms)) add("share_dead_letters", {}, false, name);
    }
    check_connectors();
    for (const auto& [id, group] : snapshot_->groups) check_backlog(id, group);
    for (const auto& [id, group] : snapshot_->groups) check_offsets(id, group);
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

  [[nodiscard]] bool is_recent(std::int64_t time_ms) const {
    return time_ms >= 0 && snapshot_->time_ms - time_ms <= std::min(lag_warning_ms_, kRecentErrorMs);
  }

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
        const bool is_hanging = std::ranges::count(snapshot_->hanging_transactions, TopicPartition{name, index}) > 0;
        add("uploads_blocked", is_hanging ? "hanging_transactions" : remote_metadata_failure_, false, name,
            status.upload_problem);
      } else if (!status.delete_problem.empty()) {
        add("deletions_blocked", {}, false, name, status.delete_problem);
      }
      if (!status.read_problem.empty()) add("remote_reads_failing", {}, true, name, status.read_problem);
    }
  }

  void check_backlog(const std::string& id, const GroupState& group) {
    const GroupBacklog backlog = backlog_of(*snapshot_, id, group, lag_warning_ms_);
    if (!backlog.overdue) return;
    const TopicPartition& partition = *backlog.overdue;
    const GroupOffset& offset = group.offsets.at(partition);
    std::string_view cause = commit_failure_;
    if (const ConnectorState* sink = sink_of(*snapshot_, id); sink != nullptr && cause.empty()) {
      const std::string name = id.substr(kSinkGroupPrefix.size());
      cause = sink->is_halted ? add("paused_connectors", {}, false, name) : find_or(connector_causes_, name);
    }
    if (offset.committed >= snapshot_->partition(partition)->stable_offset &&
        std::ranges::count(snapshot_->hanging_transactions, partition) > 0) {
      cause = "hanging_transactions";
    }
    const bool is_read = !group.members.empty() && is_subscribed(group, partition.topic);
    add(is_read ? "groups_behind" : "stopped_groups", cause, false, id,
        fmt::format("{}: {}-{}: {}{}", id, partition.topic, partition.partition,
                    absl::FormatDuration(absl::Seconds(backlog.age_ms / 1000)),
                    offset.committed < 0 ? ", no committed offset" : ""));
  }

  void check_offsets(const std::string& id, const GroupState& group) {
    if (!is_expected_to_read(id, group)) return;
    for (const auto& [partition, offset] : group.offsets) {
      constexpr std::int64_t kLateReportMs = 86'400'000;
      if (offset.late.count > 0 && offset.late.last_drop_ms > snapshot_->time_ms - kLateReportMs) {
        add("late_records_dropped", {}, false, id,
            fmt::format("{}: {}-{}: {} records", id, partition.topic, partition.partition, offset.late.count));
      }
      if (offset.deleted_unread <= 0 || !is_subscribed(group, partition.topic)) continue;
      add("unread_records_deleted", {}, true, id,
          fmt::format("{}: {}-{}: {} offsets", id, partition.topic, partition.partition, offset.deleted_unread));
    }
    const auto is_beyond_end = [this](const auto& entry) {
      const PartitionState* partition = snapshot_->partition(entry.first);
      return partition != nullptr && partition->end_offset >= 0 && entry.second.committed > partition->end_offset;
    };
    if (std::ranges::any_of(group.offsets, is_beyond_end)) add("offsets_beyond_end", {}, false, id);
  }

  void check_connectors() {
    if (const Gap* gap = find_by(snapshot_->gaps, &Gap::part, "connect"); gap != nullptr && !gap->is_denied()) {
      add("connect_unreachable", {}, false, "", gap->message);
    }
    for (const auto& [name, connector] : snapshot_->connectors) check_connector(name, connector);
  }

  void check_connector(const std::string& name, const ConnectorState& connector) {
    const auto detail = [&name](std::string_view text) { return fmt::format("{}: {}", name, text); };
    const GroupState* group = find_or_null(snapshot_->groups, std::string(kSinkGroupPrefix) + name);
    const bool is_judged_by_group = connector.is_sink && !connector.is_buffering && group != nullptr;
    if (is_recent(connector.last_skip_ms)) add("dead_letters", {}, false, name);
    if (connector.has_failed) {
      connector_causes_[name] = add("failed_connectors", {}, true, name);
    } else if (is_blocked(*snapshot_, connector, lag_warning_ms_)) {
      connector_causes_[name] = add("blocked_connectors", {}, true, name, detail(connector.blocked_by));
    } else if (is_recent(connector.last_failure_ms)) {
      connector_causes_[name] = add("restarted_connectors", {}, false, name);
    } else if (!connector.warning.empty()) {
      add("connector_warnings", {}, false, name, detail(connector.warning));
    } else if (!is_judged_by_group && connector.lag_ms > allowed_lag_ms(group, lag_warning_ms_)) {
      add("connectors_behind", {}, false, name);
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
  std::int64_t lag_warning_ms_;
  bool is_unreachable_ = false;
  std::map<std::int32_t, std::string_view> node_causes_;  // root causes
  std::string_view commit_failure_;                       // why __consumer_offsets rejects writes, if it does
  std::string_view remote_metadata_failure_;              // the same for kRemoteMetadataTopic
  std::map<std::string, std::string_view> connector_causes_;
  std::vector<Problem> problems_;
};

// Keeps one end offset until the group has reached it. An idle partition is no evidence that the group reads.
ReadProgress next_progress(ReadProgress progress, const GroupOffset& offset, std::int64_t end_offset,
                           std::int64_t time_ms) {
  if (progress.seen_ms >= 0 && (offset.lag == 0 || offset.committed >= progress.end_offset))
    progress.reached_ms = std::exchange(progress.seen_ms, kUnknown);
  if (progress.seen_ms >= 0 || end_offset < 0 || end_offset == progress.end_offset) return progress;
  if (progress.end_offset >= 0 || offset.lag != 0) progress.seen_ms = time_ms;
  progress.end_offset = end_offset;
  return progress;
}

// For a log that starts at `start`. kUnknown if the deleted offsets were never sampled, and may not have had records.
std::int64_t count_deleted_unread(const Snapshot& snapshot, const GroupOffset& offset, std::int64_t start, bool runs) {
  const std::int64_t position = std::max(offset.committed, offset.read_up_to);
  if (position < 0) return start > 0 && !runs ? kUnknown : 0;
  const std::int64_t deleted = std::max<std::int64_t>(start - position, 0);
  const bool may_have_markers =
      snapshot.topics.contains(kTransactionStateTopic) || snapshot.denies(AclOperation::kDescribe);
  if (offset.read_up_to >= 0 || !may_have_markers || deleted > kMaxTrailingOffsets) return deleted;
  // A running consumer commonly stays before the marker of the last transaction.
  return deleted <= (runs ? 1 : 0) ? 0 : kUnknown;
}

// Commits are compared with the log starts of the snapshot before, because an application may commit and then delete
// its records while a snapshot is taken.
void track_offsets(const Snapshot& before, const Snapshot& snapshot, const std::string& id, GroupState& group) {
  const GroupState* earlier = find_or_null(before.groups, id);
  const bool runs = is_running(snapshot, id, group);
  // A consumer may have started at the end, and some sinks keep their offsets elsewhere.
  const ConnectorState* sink = sink_of(snapshot, id);
  const bool may_read_without_commit = runs && (sink == nullptr || sink->is_buffering);
  for (auto& [partition, offset] : group.offsets) {
    const PartitionState* state = snapshot.partition(partition);
    if (state == nullptr) continue;
    const GroupOffset last = earlier == nullptr ? GroupOffset() : find_or(earlier->offsets, partition);
    const bool is_rewound = offset.committed < last.committed;
    offset.progress =
        next_progress(is_rewound ? ReadProgress() : last.progress, offset, state->end_offset, snapshot.time_ms);
    if (offset.committed < 0 && may_read_without_commit) continue;
    if (last.committed == offset.committed) offset.read_up_to = last.read_up_to;
    const std::int64_t position = std::max(offset.committed, offset.read_up_to);
    // Without a commit, the first waiting record becomes the position.
    const bool is_intact = position < 0 ? state->start_offset == 0 || offset.lag > 0 : position >= state->start_offset;
    if (is_intact && offset.lag >= 0 && group.type != "share")
      offset.read_up_to = std::max(position, state->end_offset - offset.lag);
    const PartitionState* old_state = before.partition(partition);
    if (old_state == nullptr) continue;
    const std::int64_t start = std::min(old_state->start_offset, state->start_offset);
    offset.deleted_unread = count_deleted_unread(snapshot, offset, start, runs);
  }
}

bool has_unknown_loss(std::string_view id, const GroupState& group) {
  return is_expected_to_read(id, group) && std::ranges::any_of(group.offsets, [&group](const auto& entry) {
           return entry.second.deleted_unread < 0 && is_subscribed(group, entry.first.topic);
         });
}

// Whether the members own records and have never committed: they are stuck, or keep their offsets outside Kafka.
bool has_unknown_progress(const Snapshot& snapshot, std::string_view id, const GroupState& group) {
  if (group.is_hidden || !group.offsets.empty() || !is_expected_to_read(id, group)) return false;
  const auto has_records = [&snapshot](const TopicPartition& partition) {
    const PartitionState* state = snapshot.partition(partition);
    return state != nullptr && state->end_offset > state->start_offset;
  };
  return std::ranges::any_of(group.members, [&](const GroupMemberState& member) {
    return std::ranges::any_of(member.partitions, has_records);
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

std::vector<Problem> find_problems(const Snapshot& snapshot, std::int64_t lag_warning_ms) {
  return ProblemFinder(snapshot, lag_warning_ms).run();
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

void track_progress(const Snapshot* previous, std::int64_t lag_warning_ms, Snapshot& snapshot) {
  const Snapshot empty;
  const Snapshot& before = previous == nullptr ? empty : *previous;
  std::vector<std::string> without_offsets;
  std::vector<std::string> without_age;
  std::vector<std::string> with_unknown_loss;
  bool may_need_mark = false;
  for (auto& [id, group] : snapshot.groups) {
    track_offsets(before, snapshot, id, group);
    const GroupBacklog backlog = backlog_of(snapshot, id, group, lag_warning_ms);
    if (has_unknown_progress(snapshot, id, group) || (backlog.has_unknown_start && !backlog.overdue))
      without_offsets.push_back(id);
    if (has_unknown_loss(id, group)) with_unknown_loss.push_back(id);
    if (backlog.has_unknown_age && !backlog.overdue) without_age.push_back(id);
    may_need_mark |= backlog.has_unknown_age || backlog.overdue;
  }
  // Marks only relax the verdict, so a good one does not depend on them.
  if (!may_need_mark && with_unknown_loss.empty())
    std::erase_if(snapshot.gaps, [](const Gap& gap) { return gap.part == "group_marks"; });
  std::vector<std::string> waiting;
  for (auto& [name, connector] : snapshot.connectors) {
    if (connector.blocked_by.empty()) continue;
    connector.blocked_since_ms = connector.is_stall_proven ? 0 : snapshot.time_ms;
    if (const ConnectorState* last = find_or_null(before.connectors, name);
        last != nullptr && !last->blocked_by.empty())
      connector.blocked_since_ms = std::min(connector.blocked_since_ms, last->blocked_since_ms);
    if (!connector.has_failed && !is_blocked(snapshot, connector, lag_warning_ms)) waiting.push_back(name);
  }
  snapshot.add_named_gap("group_progress", std::move(without_offsets));
  snapshot.add_named_gap("group_lag", std::move(without_age));
  snapshot.add_named_gap("group_loss", std::move(with_unknown_loss));
  snapshot.add_named_gap("connector_wait", std::move(waiting));
  snapshot.add_named_gap("upload_progress", topics_with_unknown_uploads(snapshot));
  snapshot.add_named_gap("awaited_topics", find_awaited_topics(snapshot));
}

}  // namespace dohle::console
