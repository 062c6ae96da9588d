#include <controller/partitions/unclean_recovery.h>

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dohle::metadata {
namespace {

// A witness had every committed record on disk when it stopped, so a crash took none of them.
bool is_witness(const ReplicaState& replica) { return replica.was_complete && replica.log && replica.log->flushes; }

// Whether `log` lacks records that `other` knows to be committed. If it also has a later epoch, an unclean election has
// replaced those records, and `other` has not learned of it yet.
bool is_behind(const ReplicaLog& log, const ReplicaLog& other) {
  const bool has_later_epoch = log.last_epoch && other.last_epoch && *log.last_epoch > *other.last_epoch;
  return log.end_offset < other.high_watermark.value_or(0) && !has_later_epoch;
}

bool is_behind_any(const RecoveryState& state, const ReplicaState& replica) {
  return replica.log && std::ranges::any_of(state.replicas, [&](const ReplicaState& other) {
           return other.log && is_behind(*replica.log, *other.log);
         });
}

bool ends_below_a_high_watermark(const RecoveryState& state, const ReplicaLog& log) {
  return std::ranges::any_of(state.replicas, [&log](const ReplicaState& other) {
    return other.log && log.end_offset < other.log->high_watermark.value_or(0);
  });
}

// The metadata says which replicas were complete; the reported logs can prove it wrong.
RecoveryState without_disproved_claims(const RecoveryState& state) {
  RecoveryState out = state;
  for (ReplicaState& replica : out.replicas) {
    if (is_behind_any(state, replica)) replica.was_complete = false;
  }
  return out;
}

bool is_complete_replica_away(const RecoveryState& state) {
  return std::ranges::any_of(state.replicas, [](const ReplicaState& replica) {
    return !replica.log && (replica.was_complete || replica.eligible);
  });
}

// Of the record at `offset`; empty if the report does not reach back to it.
std::optional<std::int32_t> reported_epoch_at(const ReplicaLog& log, std::int64_t offset) {
  const auto next = log.epoch_starts.upper_bound(offset);
  return next == log.epoch_starts.begin() ? std::nullopt : std::optional(std::prev(next)->second);
}

// Whether `log` is known to continue `base`. A later last epoch does not show that: it may belong to a deposed leader
// whose records were never committed.
bool extends_log(const ReplicaLog& log, const ReplicaLog& base) {
  if (log.end_offset <= base.end_offset) return false;
  // The high watermark of a log with an earlier epoch may cover records that an unclean election has replaced.
  if (log.last_epoch && log.last_epoch < base.last_epoch) return false;
  if (log.high_watermark.value_or(0) >= base.end_offset) return true;
  return base.last_epoch &&
         (log.last_epoch == base.last_epoch || reported_epoch_at(log, base.end_offset - 1) == base.last_epoch);
}

// Whether the best reported log is known to hold every committed record. An empty log can also be the result of a
// wiped directory that kept its id, so a single empty witness needs confirmation. So does a doubtful one. Of two
// doubtful witnesses, at most one is assumed to be corrupt: the other has only lost a torn write.
bool is_proven_complete(const RecoveryState& state, const ReplicaState& best, bool all_reported) {
  if (ends_below_a_high_watermark(state, *best.log)) return false;
  if (std::ranges::count_if(state.replicas, is_witness) >= 2) return true;
  const auto witness = std::ranges::find_if(state.replicas, is_witness);
  if (witness == state.replicas.end() || witness->log->is_doubtful) return false;
  if (witness->log->end_offset > 0) return true;
  return best.log->end_offset == 0 && (all_reported || witness->directory_has_data);
}

std::ptrdiff_t count_reported(const RecoveryState& state) {
  return std::ranges::count_if(state.replicas, [](const ReplicaState& replica) { return replica.log.has_value(); });
}

bool is_reported_complete(const ReplicaState& replica) { return replica.was_complete && replica.log; }

bool is_expected_soon(const ReplicaState& replica) { return (replica.online || replica.starting) && !replica.log; }

// A single witness may have lost its end unnoticed: to corruption, or to a snapshot of its last run. While a complete
// replica is away, it waits if it is the only one back of three or more, or if a longer log may have newer records.
bool needs_second_witness(const RecoveryState& state, const ReplicaLog& best) {
  const bool is_alone = count_reported(state) == 1 && state.replicas.size() > 2;
  const bool is_contradicted = std::ranges::any_of(state.replicas, [&best](const ReplicaState& other) {
    if (!other.log || other.log->end_offset <= best.end_offset) return false;
    return !other.log->last_epoch || !best.last_epoch || *other.log->last_epoch > *best.last_epoch;
  });
  return std::ranges::count_if(state.replicas, is_witness) == 1 && is_complete_replica_away(state) &&
         (is_alone || is_contradicted);
}

// Whether waiting cannot lead to a better election: every complete replica has reported, and no other report is due.
// `best` is the candidate.
bool has_compared_all_complete_logs(const RecoveryState& state, const ReplicaState& best) {
  const auto reported = std::ranges::count_if(state.replicas, is_reported_complete);
  const bool may_be_wiped = best.log->end_offset == 0 && reported == 1 && !best.directory_has_data;
  return reported > 0 && !may_be_wiped && !is_complete_replica_away(state) &&
         std::ranges::none_of(state.replicas, is_expected_soon);
}

}  // namespace

const ReplicaState* most_complete_replica(const RecoveryState& state) {
  const auto is_candidate = [&state](const ReplicaState& replica) {
    return replica.log && !is_behind_any(state, replica);
  };
  // The logs of replicas that were complete differ only above the high watermark, so the longest lost the least.
  const ReplicaState* base = nullptr;
  for (const ReplicaState& replica : state.replicas) {
    if (!replica.was_complete || !is_candidate(replica)) continue;
    if (base == nullptr || replica.log->end_offset > base->log->end_offset) base = &replica;
  }
  std::vector<const ReplicaState*> candidates;
  for (const ReplicaState& replica : state.replicas) {
    if (is_candidate(replica) && (base == nullptr || extends_log(*replica.log, *base->log))) {
      candidates.push_back(&replica);
    }
  }
  if (candidates.empty()) return base;
  const bool epochs_known = std::ranges::all_of(candidates, [](const ReplicaState* replica) {
    return replica->log->last_epoch || replica->log->end_offset == 0;
  });
  return *std::ranges::max_element(candidates, {}, [epochs_known](const ReplicaState* replica) {
    return std::pair(epochs_known ? replica->log->last_epoch.value_or(-1) : -1, replica->log->end_offset);
  });
}

// The numbers are those of the rules in docs/decisions/012-unclean-recovery.md.
std::optional<RecoveryChoice> choose_recovery_leader(const RecoveryState& claimed) {
  const RecoveryState state = without_disproved_claims(claimed);
  const ReplicaState* best = most_complete_replica(state);
  const bool is_overdue = state.waited >= kRecoveryShortWait;
  const bool is_settled = std::ranges::none_of(state.replicas, is_expected_soon);
  if (best != nullptr) {
    const bool all_reported = count_reported(state) == std::ssize(state.replicas);
    const bool proven = is_proven_complete(state, *best, all_reported) && !needs_second_witness(state, *best->log);
    const RecoveryChoice choice{best->broker, proven};
    const bool is_confirmed = is_settled && std::ranges::count_if(state.replicas, is_witness) >= 2;
    if (all_reported) return choice;                                                                        // 1
    if (proven && (is_overdue || is_confirmed)) return choice;                                              // 2
    if (state.unclean_allowed && (is_overdue || (is_settled && best->log->end_offset > 0))) return choice;  // 4
  } else if (state.unclean_allowed && is_overdue) {
    const auto online = std::ranges::find_if(state.replicas, &ReplicaState::online);
    if (online != state.replicas.end()) return RecoveryChoice{online->broker, false};  // 4
  }
  // 3. A member of the ISR or ELR that has not restarted may be the only one with every record.
  if (best == nullptr || !is_overdue || std::ranges::any_of(state.replicas, &ReplicaState::eligible))
    return std::nullopt;
  return has_compared_all_complete_logs(state, *best) ? std::optional(RecoveryChoice{best->broker, false})
                                                      : std::nullopt;
}

std::string describe_replica_logs(const RecoveryState& state) {
  std::vector<std::string> parts;
  for (const ReplicaState& replica : state.replicas) {
    std::string text = replica.online ? "has not responded" : "is offline";
    if (replica.log) text = fmt::format("ends at offset {}", replica.log->end_offset);
    if (replica.log && replica.log->last_epoch) text += fmt::format(" in epoch {}", *replica.log->last_epoch);
    if (replica.log && replica.log->high_watermark) {
      text += fmt::format(" with high watermark {}", *replica.log->high_watermark);
    }
    if (replica.log && replica.log->is_doubtful) text += " after a torn write or corruption";
    parts.push_back(fmt::format("broker {} {}", replica.broker, text));
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

}  // namespace dohle::metadata
