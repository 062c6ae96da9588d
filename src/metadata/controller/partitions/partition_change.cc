#include <controller/partitions/partition_change.h>

#include <algorithm>
#include <set>
#include <utility>

#include <base/collections.h>
#include <image/partition_records.h>

namespace dohle::metadata {
namespace {

bool contains_all(const ReplicaIds& ids, const ReplicaIds& wanted) {
  return std::ranges::all_of(wanted, [&](std::int32_t id) { return has_replica_id(ids, id); });
}

bool is_no_op(const protocol::PartitionChangeRecord& record) {
  return !record.isr && !record.eligible_leader_replicas && !record.last_known_elr &&
         record.leader == kNoLeaderChange && !record.replicas && !record.removing_replicas && !record.adding_replicas &&
         record.leader_recovery_state == kNoRecoveryStateChange && !record.directories;
}

}  // namespace

bool is_unclean_election(const PartitionRegistration& before, const PartitionRegistration& after) {
  return after.has_leader() && after.leader != before.leader && !before.is_in_sync(after.leader) &&
         !has_replica_id(before.elr, after.leader) && after.leader_recovery_state == LeaderRecoveryState::kRecovering;
}

bool has_lost_directory(const PartitionRegistration& partition, std::int32_t broker, const BrokerRegistration* previous,
                        std::span<const Uuid> directories) {
  if (directories.empty()) return false;
  const auto is_missing = [directories](const Uuid& id) { return std::ranges::count(directories, id) == 0; };
  const Uuid directory = partition.directory(broker);
  if (!is_reserved_directory(directory)) return is_missing(directory);
  // A withdrawn replica has kept its files. One that failed is in a directory that the last registration no longer has.
  if (directory == kDirectoryLost) {
    return previous == nullptr || !std::ranges::is_permutation(previous->directories, directories);
  }
  // The broker never reported where the replica is, so it may have been in any directory.
  return previous == nullptr || std::ranges::any_of(previous->directories, is_missing);
}

PartitionChange::PartitionChange(const ControlView& view, const PartitionRegistration& before, std::int32_t min_isr,
                                 PartitionTarget target)
    : view_(view),
      before_(before),
      min_isr_(min_isr),
      elr_enabled_(view.elr_enabled()),
      target_(std::move(target)),
      isr_(without(target_.isr.value_or(before.isr), target_.leaving)),
      replicas_(target_.replicas.value_or(before.replicas)),
      removing_(target_.removing.value_or(before.removing_replicas)),
      adding_(target_.adding.value_or(before.adding_replicas)),
      elr_(before.elr),
      recovery_state_(target_.recovery_state.value_or(before.leader_recovery_state)) {}

void PartitionChange::complete_reassignment() {
  if (removing_.empty() && adding_.empty()) return;
  ReplicaIds isr = without(isr_, removing_);
  ReplicaIds replicas = without(replicas_, removing_);
  if (!removing_.empty() && (isr.empty() || replicas.empty())) return;
  // New replicas must have shown that they keep up; not those that were given up before they did.
  if (!contains_all(isr, without(adding_, removing_))) return;
  // With fewer replicas than before, all that stay must be in sync: ending now must not shrink the ISR further.
  if (replicas.size() < without(replicas_, adding_).size() && !contains_all(isr, replicas)) return;
  isr_ = std::move(isr);
  replicas_ = std::move(replicas);
  removing_.clear();
  adding_.clear();
}

void PartitionChange::plan_elr() {
  if (!elr_enabled_) return;
  if (std::cmp_greater_equal(isr_.size(), min_isr_)) {
    elr_.clear();
    return;
  }
  // Who was in sync or eligible and is no longer in sync stays eligible, but for those that lost data.
  std::set<std::int32_t> candidates(elr_.begin(), elr_.end());
  candidates.insert(before_.isr.begin(), before_.isr.end());
  elr_.clear();
  for (const std::int32_t id : candidates) {
    if (id == target_.unclean_shutdown) continue;
    if (!has_replica_id(isr_, id) && has_replica_id(replicas_, id)) elr_.push_back(id);
  }
  // Several brokers were fenced together. With min.insync.replicas=1 the first of them to lead commits alone, and a
  // controller of Apache Kafka would leave the others in the ELR although they fall behind.
  if (min_isr_ <= 1 && elr_.size() > 1) {
    elr_ = {has_replica_id(elr_, before_.leader) ? before_.leader : elr_.front()};
  }
}

bool PartitionChange::may_lead(std::int32_t replica) const {
  const BrokerRegistration* broker = view_.image.cluster().broker(replica);
  return broker != nullptr && (broker->is_active() || replica == target_.unfencing) &&
         !has_replica_id(target_.leaving, replica) && broker->has_online_directory(before_.directory(replica));
}

bool PartitionChange::is_valid_leader(std::int32_t replica) const {
  const bool eligible = has_replica_id(isr_, replica) || (isr_.empty() && has_replica_id(elr_, replica));
  return eligible && may_lead(replica);
}

bool PartitionChange::may_elect_last_known_leader() const {
  const ReplicaIds& last = before_.last_known_elr;
  if (!elr_enabled_ || !elr_.empty() || !isr_.empty() || last.size() != 1) return false;
  // With other replicas, unclean recovery compares the logs first.
  return last == replicas_ && may_lead(last.front());
}

PartitionChange::Elected PartitionChange::elect() const {
  const auto first_valid = [this](const auto& test) {
    const auto at = std::ranges::find_if(replicas_, test);
    return at == replicas_.end() ? kNoLeader : *at;
  };
  const auto is_healthy_leader = [this](std::int32_t id) { return is_valid_leader(id) && !view_.is_avoided(id); };
  if (target_.election == Election::kPreferred && !replicas_.empty() && is_healthy_leader(replicas_.front())) {
    return {replicas_.front(), false};
  }
  const std::int32_t healthy = first_valid(is_healthy_leader);
  const bool hands_over = target_.election == Election::kHandover && healthy != kNoLeader;
  if (is_valid_leader(before_.leader) && !hands_over) return {before_.leader, false};
  if (healthy != kNoLeader) return {healthy, false};
  const std::int32_t online = first_valid([this](std::int32_t id) { return is_valid_leader(id); });
  if (online != kNoLeader) return {online, false};
  const auto& recovered = target_.recovered;
  if (recovered && may_lead(recovered->leader)) return {recovered->leader, !recovered->lossless};
  if (may_elect_last_known_leader()) return {before_.last_known_elr.front(), true};
  if (target_.election == Election::kUnclean) {
    const ReplicaIds& last = before_.last_known_elr;
    if (elr_enabled_ && isr_.empty() && elr_.empty() && last.size() == 1 && has_replica_id(replicas_, last.front()) &&
        may_lead(last.front())) {
      return {last.front(), true};
    }
    const std::int32_t any = first_valid([this](std::int32_t id) { return may_lead(id); });
    if (any != kNoLeader) return {any, true};
  }
  return {kNoLeader, false};
}

void PartitionChange::run_election(protocol::PartitionChangeRecord& record) {
  const auto [leader, unclean] = elect();
  if (leader == before_.leader) return;
  const bool lossless_recovery = target_.recovered && target_.recovered->leader == leader && !unclean;
  if (has_replica_id(elr_, leader) || lossless_recovery) {
    isr_ = {leader};
    elr_ = min_isr_ <= 1 ? ReplicaIds{} : without(elr_, {leader});
  }
  if (lossless_recovery) recovery_state_ = LeaderRecoveryState::kRecovered;
  record.leader = leader;
  if (!unclean) return;
  // Data may be lost: the ISR starts over with the new leader, which has to recover first.
  record.isr = ReplicaIds{leader};
  if (before_.leader_recovery_state != LeaderRecoveryState::kRecovering) {
    record.leader_recovery_state = static_cast<std::int8_t>(LeaderRecoveryState::kRecovering);
  }
}

void PartitionChange::put_elr(protocol::PartitionChangeRecord& record) {
  // An unclean election has set the ISR already; it leaves nobody eligible.
  if (record.isr || !elr_enabled_) elr_.clear();
  if (elr_ != before_.elr) record.eligible_leader_replicas = elr_;
}

void PartitionChange::put_isr(protocol::PartitionChangeRecord& record) {
  // Without the ELR an ISR never becomes empty: its last member stays in it, leading or not.
  const bool allowed = !isr_.empty() || elr_enabled_ || target_.lost_directory.has_value();
  if (!record.isr && allowed && isr_ != before_.isr) record.isr = isr_;
}

void PartitionChange::put_last_known_leader(protocol::PartitionChangeRecord& record) const {
  if (!elr_enabled_) return;
  ReplicaIds last = before_.last_known_elr;
  if (record.leader == kNoLeader && last.empty() && before_.has_leader()) last = {before_.leader};
  if (record.leader >= 0) last.clear();
  std::erase_if(last, [&](std::int32_t id) { return id == target_.lost_directory || !has_replica_id(replicas_, id); });
  if (last != before_.last_known_elr) record.last_known_elr = std::move(last);
}

void PartitionChange::put_assignment(protocol::PartitionChangeRecord& record) const {
  if (!replicas_.empty()) {
    if (view_.version().has_directory_assignment()) {
      std::vector<Uuid> directories;
      for (const std::int32_t replica : replicas_) {
        const Uuid current =
            before_.is_replica(replica) ? before_.directory(replica) : view_.default_directory(replica);
        directories.push_back(find_or(target_.directories, replica, current));
      }
      if (directories != before_.directories) record.directories = std::move(directories);
    }
    if (replicas_ != before_.replicas) record.replicas = replicas_;
  }
  if (removing_ != before_.removing_replicas) record.removing_replicas = removing_;
  if (adding_ != before_.adding_replicas) record.adding_replicas = adding_;
}

std::optional<protocol::PartitionChangeRecord> PartitionChange::build(const TopicIdPartition& id) {
  protocol::PartitionChangeRecord record{.partition_id = id.partition, .topic_id = id.topic.uuid};

  complete_reassignment();
  plan_elr();
  run_election(record);
  // Naming the leader again makes a new leader epoch: replicas that leave must notice.
  if (record.leader == kNoLeaderChange && !contains_all(replicas_, before_.replicas)) record.leader = before_.leader;
  put_elr(record);
  put_isr(record);
  if (view_.version().bumps_leader_epoch_on_isr_shrink() && record.leader == kNoLeaderChange && record.isr &&
      !contains_all(*record.isr, before_.isr)) {
    record.leader = before_.leader;
  }
  put_last_known_leader(record);
  put_assignment(record);
  if (recovery_state_ != before_.leader_recovery_state) {
    record.leader_recovery_state = static_cast<std::int8_t>(recovery_state_);
  }
  if (is_no_op(record)) return std::nullopt;
  return record;
}

}  // namespace dohle::metadata
