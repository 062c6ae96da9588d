#include <placement/balancer.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include <base/collections.h>
#include <base/quantity_text.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <placement/move_watch.h>

#include "balancer/admission.h"
#include "balancer/history.h"

namespace dohle::placement {
namespace {

// The metadata that a client gets may be this far behind the controller.
constexpr std::int64_t kMaxMetadataLagMs = 5000;
// A move that was rejected or cancelled by somebody else is not tried again for this long.
constexpr std::int64_t kHoldMs = 60'000;
// A move whose destination is unhealthy or full for this long is cancelled, and planned again.
constexpr std::int64_t kMaxBlockedMs = 60'000;
// After a move has not gained on its producers for this long, the throttle rises regardless of latency.
constexpr std::int64_t kMaxStarvedMs = 15'000;

std::string count_text(std::int64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

// What the metadata and the disks show of a move that this balancer did not plan.
Move describe_running(const Cluster& cluster, const RunningMove& running) {
  const Partition& partition = *running.partition;
  Move move{.partition = partition.id, .to = partition.settled_replicas(), .bytes = running.bytes};
  for (const Replica& replica : partition.replicas) {
    if (!replica.is_adding) move.from.push_back(replica.broker);
    const std::vector<Disk>& disks = cluster.broker(replica.broker)->disks;
    const std::int32_t disk = replica.is_adding && disks.size() > 1 ? replica.disk : replica.future_disk;
    if (disk != kNoDisk) move.disks.push_back({replica.broker, disks[static_cast<std::size_t>(disk)].path});
  }
  return move;
}

// Changes when something happens that a plan has to take into account.
std::string fingerprint_of(const Cluster& cluster, const Settings& settings) {
  std::string fingerprint;
  for (const Broker& broker : cluster.brokers) {
    const auto over_limit = std::ranges::count_if(broker.disks, [&](const Disk& disk) {
      return disk.has_known_size() && disk.usable_bytes * 100 < disk.total_bytes * (100 - settings.disk_limit_percent);
    });
    fingerprint +=
        fmt::format("{} {} {} {} {} {};", broker.id, static_cast<int>(broker.liveness), broker.why_no_target().empty(),
                    broker.has_lost_disk, over_limit, std::ranges::count(broker.disks, kNoDisk, &Disk::file_system));
  }
  return fingerprint;
}

}  // namespace

struct Balancer::Memory {
  struct OwnMove {
    Move move;
    std::string reason;
    std::int64_t seen_at_ms = 0;  // when it was started, or last seen running
  };
  struct Hold {
    std::int64_t until_ms = 0;
    std::string cause;
  };

  BrokerHistory brokers;
  WriteRates write_rates;
  PendingDeletions deletions;
  Pace pace;
  Forecast forecast;
  MoveWatch watch;
  std::map<TopicPartition, OwnMove> own;
  std::map<TopicPartition, Hold> holds;
  std::map<TopicPartition, std::int64_t> hidden_at_ms;  // when a move between disks last may have run unseen
  RecentMoves recent_moves;
  std::vector<Move> cancelled;  // in the last round
  bool is_first_round = true;
  // The moves that are not started yet. A plan is followed to its end, unless its premises change: planning again
  // halfway would stop at the edge of the tolerance.
  Plan plan;
  std::optional<std::pair<Settings, std::string>> premises;
  std::int64_t completed_moves = 0;
  std::set<IssueKind> reported_issues;
  std::set<TopicPartition> reported_stuck;
  State reported_state = State::kUnknown;
};

// One call of step().
class Balancer::Round {
 public:
  Round(Memory& memory, Observation observation)
      : memory_(memory), seen_(std::move(observation)), admission_(cluster_, settings_, seen_.throttles) {}

  Decision run() {
    recall();
    running_ = memory_.watch.observe(cluster_, now_ms_);
    adapt_pace();
    follow_running_moves();
    follow_finished_moves();
    memory_.recent_moves.observe(cluster_, now_ms_);
    find_pause();
    const bool may_start = settings_.is_acting() && pause_.empty() && !was_cancelled_;
    is_plan_fresh_ = update_plan(may_start);
    const bool has_started = may_start && start_moves();
    const bool is_idle = !has_started && memory_.own.empty();
    if (is_idle) memory_.premises.reset();
    throttle();
    edit_settings(may_start && is_plan_fresh_ && is_idle && out_.elections.empty());
    out_.is_busy = !memory_.own.empty() || has_started || settings_.request != Request::kNone || !is_plan_fresh_ ||
                   seen_.throttles.has_own_values();
    list_moves();
    describe_cluster();
    std::tie(out_.status.totals.state, out_.status.summary) = judge();
    log();
    memory_.cancelled = std::move(cancelled_);
    memory_.is_first_round = false;
    return std::move(out_);
  }

 private:
  // Adds to the cluster what only earlier observations show.
  void recall() {
    pause_ = memory_.brokers.observe(cluster_, settings_, now_ms_);
    if (pause_.empty() && seen_.took_over_at_ms && now_ms_ - *seen_.took_over_at_ms < settings_.restart_wait_ms) {
      pause_ = "the active controller has just changed, and brokers may be restarting";
    }
    memory_.write_rates.observe(cluster_, now_ms_);
    memory_.deletions.observe(cluster_, now_ms_);
    if (memory_.is_first_round) memory_.recent_moves.load(stored_recent_moves(), now_ms_, seen_.wall_ms);
    std::erase_if(memory_.holds, [&](const auto& entry) { return now_ms_ >= entry.second.until_ms; });
    for (const auto& [partition, cause] : seen_.failures) {
      if (!cause.empty()) memory_.holds[partition] = {now_ms_ + kHoldMs, "the cluster rejected it: " + cause};
      memory_.own.erase(partition);
    }
  }

  void adapt_pace() {
    std::set<std::int32_t> busy;
    for (const auto& [partition, own] : memory_.own) {
      if (own.move.bytes == 0) continue;
      busy.insert(own.move.from.begin(), own.move.from.end());
      busy.insert(own.move.to.begin(), own.move.to.end());
    }
    const bool is_starving = std::ranges::any_of(running_, [&](const RunningMove& running) {
      return running.without_gain_ms >= kMaxStarvedMs && running.stuck_cause.empty() &&
             memory_.own.contains(running.partition->id);
    });
    memory_.pace.observe(cluster_, busy, is_starving);
  }

  [[nodiscard]] std::string stored_recent_moves() const {
    return find_or(seen_.throttles.cluster, kRecentMovesSetting);
  }

  // For a move that is not in the memory. One that began while this balancer was watching needs proof.
  [[nodiscard]] bool is_inherited(const Partition& partition) const {
    if (seen_.throttles.is_own_reassignment(partition)) return true;
    if (!partition.is_reassigning() && named_disk_moves_.contains(partition.id)) return true;
    const bool is_in_doubt = memory_.is_first_round || seen_.failures.contains(partition.id) ||
                             std::ranges::count(memory_.cancelled, partition.id, &Move::partition) > 0;
    return is_in_doubt && seen_.throttles.may_be_own_move(partition);
  }

  void follow_running_moves() {
    for (const RunningMove& running : running_) {
      const Partition& partition = *running.partition;
      auto own = memory_.own.find(partition.id);
      if (own == memory_.own.end() || own->second.move.to != partition.settled_replicas()) {
        memory_.own.erase(partition.id);
        if (!is_inherited(partition)) {
          ++manual_moves_;
          continue;
        }
        Memory::OwnMove inherited{describe_running(cluster_, running), "started by the balancer"};
        own = memory_.own.emplace(partition.id, std::move(inherited)).first;
      }
      own->second.seen_at_ms = now_ms_;
      admission_.add(own->second.move, std::max<std::int64_t>(running.bytes - running.copied, 0));
      if (settings_.request == Request::kCancel || is_hopeless(running)) cancel(running);
    }
  }

  // A destination that is only down may be restarting.
  [[nodiscard]] bool is_hopeless(const RunningMove& running) const {
    return std::ranges::any_of(running.partition->replicas, [&](const Replica& replica) {
      if (!replica.is_adding && replica.future_disk == kNoDisk) return false;
      const Broker& broker = *cluster_.broker(replica.broker);
      return broker.is_draining || broker.liveness == Liveness::kDead ||
             (broker.has_lost_disk && replica.disk == kNoDisk) ||
             (broker.liveness == Liveness::kUp && running.blocked_ms >= kMaxBlockedMs);
    });
  }

  void cancel(const RunningMove& running) {
    const Partition& partition = *running.partition;
    if (partition.is_reassigning() && !is_safe_to_cancel(partition)) return;
    if (partition.is_reassigning()) out_.cancellations.push_back(partition.id);
    for (const Replica& replica : partition.replicas) {
      if (replica.future_disk == kNoDisk || replica.disk == kNoDisk) continue;
      const Disk& disk = cluster_.broker(replica.broker)->disks[static_cast<std::size_t>(replica.disk)];
      out_.disk_moves.push_back({partition.id, {replica.broker, disk.path}});
    }
    // Its throttle stays until it has ended.
    Move& move = memory_.own.at(partition.id).move;
    cancelled_.push_back(std::move(move));
    memory_.own.erase(partition.id);
    memory_.premises.reset();
  }

  // Empty while a broker's disks are unknown.
  [[nodiscard]] std::optional<bool> has_arrived(const Move& move, const Partition& partition) const {
    if (partition.settled_replicas() != move.to) return false;
    for (const auto& [id, path] : move.disks) {
      if (std::ranges::count(move.from, id) == 0) continue;
      const Broker& broker = *cluster_.broker(id);
      if (broker.disks.empty() && broker.liveness != Liveness::kDead) return std::nullopt;
      const std::int32_t disk = partition.replica_on(id)->disk;
      if (disk == kNoDisk || broker.disks[static_cast<std::size_t>(disk)].path != path) return false;
    }
    return true;
  }

  void follow_finished_moves() {
    const auto has_ended = [&](Memory::OwnMove& own) {
      auto& [move, reason, seen_at_ms] = own;
      const Partition* partition = cluster_.partition(move.partition);
      if (partition == nullptr) return true;
      if (partition->is_moving()) return false;
      const auto arrived = has_arrived(move, *partition);
      if (!arrived) seen_at_ms = now_ms_;
      if (arrived == true) {
        named_disk_moves_.erase(move.partition);
        complete(move, *partition);
        return true;
      }
      if (now_ms_ - seen_at_ms < kMaxMetadataLagMs) return false;
      memory_.holds[move.partition] = {now_ms_ + kHoldMs, "it has failed, or somebody has cancelled or changed it"};
      memory_.premises.reset();
      was_cancelled_ = settings_.request == Request::kApply;
      return true;
    };
    for (auto own = memory_.own.begin(); own != memory_.own.end();) {
      own = has_ended(own->second) ? memory_.own.erase(own) : std::next(own);
    }
  }

  void complete(const Move& move, const Partition& partition) {
    ++memory_.completed_moves;
    const Replica& preferred = partition.replicas.front();
    const bool can_lead = preferred.is_in_sync && cluster_.broker(preferred.broker)->why_no_target().empty();
    if (can_lead && partition.leader != preferred.broker) out_.elections.push_back(partition.id);
    if (move.reason < Reason::kDiskLimit) return;
    for (const std::int32_t id : move.from) {
      // An inherited move has no reason, and may have been a drain or a repair.
      const Broker* broker = cluster_.broker(id);
      if (broker == nullptr || broker->is_draining || broker->liveness == Liveness::kDead) continue;
      if (partition.replica_on(id) == nullptr) memory_.recent_moves.add(partition.id, id, now_ms_, seen_.wall_ms);
    }
  }

  void find_pause() {
    if (settings_.is_paused) pause_ = "an operator has paused the balancer";
    if (pause_.empty() && manual_moves_ > 0) {
      pause_ = fmt::format("it waits for {} that it did not start", count_text(manual_moves_, "move"));
    }
    if (pause_.empty() && seen_.voter_without_balancer && settings_.request != Request::kApply) {
      pause_ = fmt::format("controller {} has no balancer, and would leave throttles behind if it took over",
                           *seen_.voter_without_balancer);
    }
    for (const Broker& broker : cluster_.brokers) {
      if (broker.liveness != Liveness::kUp || broker.is_draining || !broker.disks.empty()) continue;
      if (pause_.empty()) pause_ = broker.why_no_target();
    }
  }

  // The part of a disk's excess over the limit that its broker is about to delete. No more counts as free, so that
  // balancing does not use space before it is there.
  [[nodiscard]] std::int64_t excess_being_deleted(const Broker& broker, const Disk& disk) const {
    if (!disk.has_known_size()) return 0;
    const std::int64_t min_free =
        std::max(disk.reserve_bytes(), disk.total_bytes - (disk.total_bytes * settings_.disk_limit_percent / 100));
    return std::clamp<std::int64_t>(min_free - disk.usable_bytes, 0, memory_.deletions.bytes_on(broker.id, disk));
  }

  // Returns whether the plan was made in this round.
  bool update_plan(bool may_start) {
    std::pair premises(settings_, fingerprint_of(cluster_, settings_));
    if (may_start && memory_.premises == premises) return false;
    std::vector<Broker> measured = cluster_.brokers;
    for (Broker& broker : cluster_.brokers) {
      for (Disk& disk : broker.disks) disk.usable_bytes += excess_being_deleted(broker, disk);
    }
    memory_.plan = make_plan(cluster_, {.excluded_topics = settings_.excluded_topics,
                                        .disk_limit_percent = settings_.disk_limit_percent,
                                        .tolerance_percent = settings_.tolerance_percent});
    cluster_.brokers = std::move(measured);
    memory_.premises.reset();
    if (may_start) memory_.premises = std::move(premises);
    return true;
  }

  [[nodiscard]] bool is_outdated(const Move& move) const {
    const Partition* partition = cluster_.partition(move.partition);
    if (partition == nullptr || partition->is_moving() || partition->leader == kNoBroker) return true;
    if (partition->settled_replicas() != move.from || memory_.own.contains(move.partition)) return true;
    // Only a repair or a drain may move a partition that is short of in-sync replicas.
    return move.reason >= Reason::kRacks && std::ranges::any_of(partition->replicas, [&](const Replica& replica) {
             return !replica.is_in_sync && std::ranges::count(move.to, replica.broker) > 0;
           });
  }

  bool start_moves() {
    bool has_started = false;
    std::erase_if(memory_.plan.moves, [&](const Move& move) {
      if (is_outdated(move)) return true;
      if (memory_.holds.contains(move.partition) || !admission_.admits(move)) return false;
      has_started = true;
      admission_.add(move, move.bytes);
      if (move.from == move.to && move.disks.empty()) {
        out_.elections.push_back(move.partition);
        return true;
      }
      for (const DiskChoice& disk : move.disks) out_.disk_moves.push_back({move.partition, disk});
      if (move.from != move.to) out_.reassignments.push_back(move);
      memory_.own[move.partition] = {move, move.reason_text(), now_ms_};
      return true;
    });
    return has_started;
  }

  void throttle() {
    WantedThrottles& wanted = out_.throttles;
    wanted.rate = memory_.pace.rate(settings_.throttle);
    const auto add = [&](const Move& move) {
      wanted.add_reassignment(move.partition, move.from, move.to);
      for (const DiskChoice& disk : move.disks) {
        if (std::ranges::count(move.from, disk.broker) > 0) wanted.disk_moves.insert(move.partition);
      }
    };
    for (const auto& [partition, own] : memory_.own) add(own.move);
    std::ranges::for_each(cancelled_, add);
    for (const TopicPartition& id : named_disk_moves_) {
      if (may_hide_disk_move(id)) memory_.hidden_at_ms[id] = now_ms_;
    }
    // A broker that has just returned does not list all of them at once.
    std::erase_if(memory_.hidden_at_ms, [&](const auto& entry) {
      return memory_.own.contains(entry.first) || now_ms_ - entry.second >= kMaxMetadataLagMs;
    });
    for (const auto& [id, at_ms] : memory_.hidden_at_ms) wanted.disk_moves.insert(id);
    if (wanted.topics.empty() && wanted.disk_moves.empty()) return;
    describe_throttle();
  }

  // A broker resumes its moves between disks after a restart, and only its own report shows them.
  [[nodiscard]] bool may_hide_disk_move(const TopicPartition& id) const {
    const Partition* partition = cluster_.partition(id);
    return partition != nullptr && std::ranges::any_of(partition->replicas, [&](const Replica& replica) {
             const Broker& broker = *cluster_.broker(replica.broker);
             return broker.disks.empty() && broker.liveness != Liveness::kDead;
           });
  }

  // The lowest rate that limits one of the moves, and the operator's rates that apply instead of the balancer's.
  void describe_throttle() {
    const std::int64_t own_rate = out_.throttles.rate;
    std::optional<std::int64_t> lowest;
    std::optional<std::pair<std::int64_t, std::int32_t>> lowest_of_operator;  // with its broker
    const auto add = [&](std::string_view name, std::int32_t broker) {
      const auto rate = seen_.throttles.operator_rate(name, broker);
      lowest = std::min(lowest.value_or(INT64_MAX), rate.value_or(own_rate));
      if (rate && (!lowest_of_operator || *rate < lowest_of_operator->first)) lowest_of_operator = {*rate, broker};
    };
    for (const auto& [id, own] : memory_.own) {
      for (const std::int32_t broker : own.move.to) {
        if (std::ranges::count(own.move.from, broker) > 0) continue;
        add(kLeaderRateSetting, cluster_.partition(id)->leader);
        add(kFollowerRateSetting, broker);
      }
      for (const DiskChoice& disk : own.move.disks) {
        if (std::ranges::count(own.move.from, disk.broker) > 0) add(kDiskRateSetting, disk.broker);
      }
    }
    out_.status.totals.throttle = lowest.value_or(own_rate);
    out_.status.is_slowed = out_.status.totals.throttle == own_rate && memory_.pace.is_slowed();
    if (!lowest_of_operator) return;
    out_.status.issues.push_back(
        fmt::format("An operator's throttle of {}/s applies to broker {} instead of the balancer's.",
                    size_text(lowest_of_operator->first), lowest_of_operator->second));
  }

  // A request ends only after an observation without moves and throttles of the balancer.
  void edit_settings(bool has_nothing_to_start) {
    const bool is_quiet = memory_.own.empty() && cancelled_.empty() && !seen_.throttles.has_own_values();
    const bool is_done = is_quiet && (settings_.request == Request::kCancel || has_nothing_to_start);
    const auto edit = [this](std::string_view name, const std::string& value) {
      out_.setting_edits.push_back({"", std::string(name), value.empty() ? std::nullopt : std::optional(value)});
    };
    if (settings_.request != Request::kNone && (is_done || was_cancelled_)) edit(kRequestSetting, "");
    if (const auto text = memory_.recent_moves.text(); text != stored_recent_moves()) edit(kRecentMovesSetting, text);
    // An id that is no longer registered may be given to a new broker.
    std::set<std::int32_t> drained = settings_.drained_brokers;
    if (std::erase_if(drained, [&](std::int32_t id) { return cluster_.broker(id) == nullptr; }) > 0) {
      edit(kDrainedSetting, fmt::format("{}", fmt::join(drained, ",")));
    }
  }

  void list(const Move& move, MoveState state, const std::string& reason, std::int64_t copied,
            const std::string& cause) {
    Totals& totals = out_.status.totals;
    ++(state == MoveState::kPlanned ? totals.planned_moves : totals.running_moves);
    const bool is_unknown = totals.bytes_left == kUnknown || move.bytes == kUnknown;
    totals.bytes_left = is_unknown ? kUnknown : totals.bytes_left + move.bytes - copied;
    if (!cause.empty()) ++totals.stuck_moves;
    if (cause.empty() && out_.status.moves.size() >= Status::kMaxListedMoves) return;
    out_.status.moves.push_back({move, cause.empty() ? state : MoveState::kStuck, reason, copied, cause});
  }

  void list_moves() {
    for (const RunningMove& running : running_) {
      const auto own = memory_.own.find(running.partition->id);
      const bool is_cancelled = std::ranges::count(cancelled_, running.partition->id, &Move::partition) > 0;
      const std::string other = is_cancelled ? "being cancelled" : "not started by the balancer";
      Move move = own == memory_.own.end() ? describe_running(cluster_, running) : own->second.move;
      move.bytes = running.bytes;
      list(move, MoveState::kRunning, own == memory_.own.end() ? other : own->second.reason, running.copied,
           running.stuck_cause);
    }
    for (const auto& [id, own] : memory_.own) {
      if (!cluster_.partition(id)->is_moving()) list(own.move, MoveState::kRunning, own.reason, 0, "");
    }
    for (const Move& move : memory_.plan.moves) {
      list(move, MoveState::kPlanned, move.reason_text(), 0, find_or(memory_.holds, move.partition).cause);
    }
    std::ranges::sort(out_.status.moves, {},
                      [](const MoveStatus& one) { return std::tie(one.state, one.move.reason, one.move.partition); });
    out_.status.moves.resize(std::min(out_.status.moves.size(), Status::kMaxListedMoves));
  }

  void describe_cluster() {
    Status& status = out_.status;
    status.settings = settings_;
    status.totals.completed_moves = memory_.completed_moves;
    const std::vector<BrokerLoad> loads = current_loads(cluster_);
    for (std::size_t i = 0; i < loads.size(); ++i) {
      const Broker& broker = cluster_.brokers[i];
      status.brokers.push_back(
          {broker.rack, broker.why_no_target(), !broker.disks.empty(), loads[i], memory_.plan.after[i]});
      for (const Disk& disk : broker.disks) {
        if (excess_being_deleted(broker, disk) == 0) continue;
        status.issues.push_back(
            fmt::format("{} of broker {} is above the limit, and the broker is about to delete {} from it.", disk.path,
                        broker.id, size_text(memory_.deletions.bytes_on(broker.id, disk))));
      }
    }
    if (seen_.voter_without_balancer && settings_.request == Request::kApply) {
      status.issues.push_back(
          fmt::format("Controller {} has no balancer. If it takes over, the throttles stay unless dohle balance "
                      "--apply --wait is running.",
                      *seen_.voter_without_balancer));
    }
    for (const Issue& issue : memory_.plan.issues) status.issues.push_back(issue.summary());
    // Planned moves take an unknown time unless they follow the running ones.
    const Totals& totals = status.totals;
    const bool will_continue = totals.planned_moves == 0 || (settings_.is_acting() && pause_.empty());
    if (totals.running_moves > 0 && totals.stuck_moves == 0 && totals.bytes_left != kUnknown && will_continue) {
      status.seconds_left = memory_.forecast.observe(totals.bytes_left, now_ms_);
    } else {
      memory_.forecast.reset();
    }
  }

  // The verdict on a cluster in which nothing moves and nothing is planned.
  [[nodiscard]] std::pair<State, std::string> judge_resting_cluster() const {
    const std::vector<Issue>& issues = memory_.plan.issues;
    if (const auto issue = std::ranges::find_if(issues, &Issue::blocks_goal); issue != issues.end()) {
      return {State::kBlocked, "A goal cannot be reached. " + issue->summary()};
    }
    for (const BrokerStatus& status : out_.status.brokers) {
      const Broker& broker = *cluster_.broker(status.now.id);
      const bool is_up = broker.liveness == Liveness::kUp;
      if (status.note.empty() || broker.is_draining || (!is_up && status.now.replicas == 0)) continue;
      if (!is_up) return {State::kUnknown, fmt::format("The balance is unknown, because {}.", status.note)};
      return {State::kBlocked, fmt::format("The cluster cannot be balanced, because {}.", status.note)};
    }
    for (const Partition& partition : cluster_.partitions) {
      for (const Replica& replica : partition.replicas) {
        // The last replica of an offline partition may stay in the ISR.
        if ((replica.is_in_sync && partition.leader != kNoBroker) || replica.disk != kNoDisk) continue;
        return {State::kUnknown, fmt::format("The balance is unknown, because {} is on no online disk of broker {}.",
                                             partition_name(partition.id), replica.broker)};
      }
    }
    if (std::ranges::count(issues, IssueKind::kLeaderOutsideRacks, &Issue::kind) > 0) {
      return {State::kLimited, "Some leaders cannot move to the racks that their topics prefer."};
    }
    if (std::ranges::count(issues, IssueKind::kUneven, &Issue::kind) > 0) {
      return {State::kLimited,
              fmt::format("No move improves the balance, but not all brokers are within {} % of the mean.",
                          settings_.tolerance_percent)};
    }
    return {State::kBalanced, "The cluster is balanced."};
  }

  [[nodiscard]] std::pair<State, std::string> judge() const {
    const Totals& totals = out_.status.totals;
    if (const Issue* unknown = find_by(memory_.plan.issues, &Issue::kind, IssueKind::kUnknownSizes)) {
      return {State::kUnknown, "The balance is unknown. " + unknown->summary()};
    }
    if (settings_.is_acting() && !pause_.empty()) return {State::kPaused, fmt::format("Paused: {}.", pause_)};
    const std::string bytes = totals.bytes_left == kUnknown ? "an unknown amount" : size_text(totals.bytes_left);
    const std::int64_t planned = totals.planned_moves;
    if (totals.running_moves > 0 || !out_.elections.empty() || !is_plan_fresh_) {
      return {State::kMoving, fmt::format("{} running and {} planned, with {} to copy.",
                                          count_text(totals.running_moves, "move"), planned, bytes)};
    }
    if (planned == 0) return judge_resting_cluster();
    if (settings_.is_acting()) return {State::kBlocked, count_text(planned, "planned move") + " cannot start."};
    return {State::kUnbalanced, fmt::format("The plan has {}, with {} to copy.", count_text(planned, "move"), bytes)};
  }

  void log() {
    const Status& status = out_.status;
    const bool is_new_state = std::exchange(memory_.reported_state, status.totals.state) != status.totals.state;
    if (is_new_state && settings_.is_acting()) out_.events.push_back(status.summary);
    // An issue cannot be seen to have ended while brokers are unknown.
    std::set<IssueKind> kinds =
        status.totals.state == State::kUnknown ? memory_.reported_issues : std::set<IssueKind>{};
    for (const Issue& issue : memory_.plan.issues) {
      kinds.insert(issue.kind);
      const bool is_routine = issue.kind == IssueKind::kLagging || issue.kind == IssueKind::kUneven ||
                              (issue.kind == IssueKind::kUnknownSizes && !settings_.is_acting());
      if (!is_routine && !memory_.reported_issues.contains(issue.kind)) out_.warnings.push_back(issue.summary());
    }
    memory_.reported_issues = std::move(kinds);
    std::set<TopicPartition> stuck;
    bool has_reported = false;
    for (const MoveStatus& one : status.moves) {
      if (one.state != MoveState::kStuck) break;
      stuck.insert(one.move.partition);
      if (memory_.reported_stuck.contains(one.move.partition) || std::exchange(has_reported, true)) continue;
      out_.warnings.push_back(fmt::format("The move of {} is stuck: {}. Stuck moves: {}.",
                                          partition_name(one.move.partition), one.stuck_cause,
                                          status.totals.stuck_moves));
    }
    memory_.reported_stuck = std::move(stuck);
    if (!cancelled_.empty()) {
      out_.events.push_back(fmt::format("Cancelling {}, because {}.", count_text(std::ssize(cancelled_), "move"),
                                        settings_.request == Request::kCancel
                                            ? "an operator asked for it"
                                            : "the destination cannot take the replica"));
    }
  }

  Memory& memory_;
  Observation seen_;
  Cluster& cluster_ = seen_.cluster;
  const Settings& settings_ = seen_.settings;
  std::int64_t now_ms_ = seen_.now_ms;
  std::set<TopicPartition> named_disk_moves_ = seen_.throttles.own_disk_moves();
  Admission admission_;
  std::vector<RunningMove> running_;
  std::vector<Move> cancelled_;
  std::int64_t manual_moves_ = 0;
  std::string pause_;  // why no move may start
  bool is_plan_fresh_ = false;
  bool was_cancelled_ = false;  // a move of a request to apply, by somebody else
  Decision out_;
};

Balancer::Balancer() : memory_(std::make_unique<Memory>()) {}
Balancer::~Balancer() = default;

Decision Balancer::step(Observation observation) { return Round(*memory_, std::move(observation)).run(); }

bool is_safe_to_cancel(const Partition& partition) {
  return partition.leader != kNoBroker && std::ranges::none_of(partition.replicas, [](const Replica& replica) {
           return replica.is_adding && replica.is_in_sync;
         });
}

}  // namespace dohle::placement
