// ReconciledGroup: the state common to groups whose assignment the coordinator computes (KIP-848, KIP-932, KIP-1071):
// a group epoch, a target assignment, and members that move toward it at their own pace. Model: Kafka's ModernGroup.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <base/collections.h>
#include <base/mark.h>
#include <coordinator/core/undo_log.h>
#include <fmt/format.h>

#include "group/group.h"
#include "group/group_error.h"
#include "group/member_epoch.h"

namespace dohle::coordinator {

// `Member` has id, instance_id, epoch, previous_epoch and has_reached(). `Target` is one member's target assignment.
// Both are immutable values. The group changes only by replaying records.
template <typename Member, typename Target>
class ReconciledGroup : public Group {
 public:
  using Ref = std::shared_ptr<const Member>;
  using Members = std::map<std::string, Ref, std::less<>>;
  using TargetRef = std::shared_ptr<const Target>;
  using Targets = std::map<std::string, TargetRef, std::less<>>;

  // Grows with every change that may affect the assignment.
  [[nodiscard]] std::int32_t epoch() const { return epoch_.number; }
  [[nodiscard]] std::int64_t metadata_hash() const { return epoch_.metadata_hash; }
  // The group epoch that the target assignment was computed for.
  [[nodiscard]] std::int32_t assignment_epoch() const { return assignment_.epoch; }
  [[nodiscard]] std::int64_t assigned_at_ms() const { return assignment_.at_ms; }
  // Members that arrive within one interval share an assignment.
  [[nodiscard]] bool was_assigned_within(std::int32_t interval_ms, std::int64_t now_ms) const {
    return assignment_.at_ms != 0 && assignment_.at_ms <= now_ms && assignment_.at_ms > now_ms - interval_ms;
  }
  [[nodiscard]] bool is_reconciled() const {
    return std::ranges::all_of(members_,
                               [this](const auto& each) { return each.second->has_reached(assignment_.epoch); });
  }

  [[nodiscard]] bool is_empty() const final { return members_.empty(); }
  [[nodiscard]] const Members& members() const { return members_; }
  // Whether the member uses the classic protocol.
  [[nodiscard]] virtual bool is_classic(const Member& /*member*/) const { return false; }
  // Null if there is none.
  [[nodiscard]] Ref find(std::string_view member_id) const { return find_or(members_, member_id); }
  [[nodiscard]] Ref find_static(std::string_view instance_id) const {
    const auto at = static_members_.find(instance_id);
    return at == static_members_.end() ? nullptr : find(at->second);
  }
  // A copy of the member, or a new member with this id.
  [[nodiscard]] Member copy_of(std::string_view member_id) const {
    if (const Ref found = find(member_id)) return *found;
    Member member;
    member.id = member_id;
    return member;
  }
  // The member that sent a request, or UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID.
  [[nodiscard]] GroupResult<Ref> require(std::string_view member_id,
                                         const std::optional<std::string_view>& instance_id) const {
    using protocol::ErrorCode;
    Ref member = instance_id ? find_static(*instance_id) : find(member_id);
    if (member == nullptr) {
      return refuse(ErrorCode::kUnknownMemberId,
                    instance_id ? fmt::format("Instance id {} is unknown.", *instance_id)
                                : fmt::format("Member {} is not a member of group {}.", member_id, id()));
    }
    if (member->id == member_id) return member;
    return refuse(ErrorCode::kFencedInstanceId,
                  fmt::format("Static member {} with instance id {} was fenced by member {}.", member_id,
                              instance_id.value_or(""), member->id));
  }
  [[nodiscard]] GroupResult<> check_capacity(std::string_view member_id,
                                             const std::optional<std::string_view>& instance_id,
                                             std::int32_t max_size) const {
    if (instance_id && find_static(*instance_id) != nullptr) return {};
    if (members_.size() < static_cast<std::size_t>(max_size) || find(member_id) != nullptr) return {};
    return refuse(
        protocol::ErrorCode::kGroupMaxSizeReached,
        fmt::format("The {} group has reached its maximum capacity of {} members.", to_string(type()), max_size));
  }

  [[nodiscard]] const Targets& targets() const { return targets_; }
  // Never null; empty if the member has none.
  [[nodiscard]] TargetRef target(std::string_view member) const { return find_or(targets_, member, empty_target()); }

  [[nodiscard]] CommitValidation validate_commit(const Committer& committer) const override {
    using protocol::ErrorCode;
    if (committer.epoch < 0 && is_empty()) return PartitionCheck{};
    // Older versions of TxnOffsetCommit carry neither a member nor an epoch.
    if (committer.transactional && committer.epoch == -1 && committer.is_anonymous()) return PartitionCheck{};
    const Ref member = find(committer.member_id);
    if (member == nullptr) {
      DOHLE_MARK("coordinator.fenced_member_refused");
      return std::unexpected(ErrorCode::kUnknownMemberId);
    }
    if (!committer.knows_member_epochs && !is_classic(*member)) return std::unexpected(ErrorCode::kUnsupportedVersion);
    if (committer.epoch == member->epoch) return PartitionCheck{};
    if (committer.epoch > member->epoch) return std::unexpected(reject_commit(*member));
    // A member that has moved to a later epoch may still commit the partitions that it has owned since the given one.
    return
        [this, member, epoch = committer.epoch](std::string_view topic, const Uuid& topic_id, std::int32_t partition) {
          const auto since = owned_since(*member, topic, topic_id, partition);
          return since && *since <= epoch ? ErrorCode::kNone : reject_commit(*member);
        };
  }
  [[nodiscard]] protocol::ErrorCode validate_fetch(const std::optional<std::string_view>& member_id,
                                                   std::int32_t epoch) const override {
    if (!member_id && epoch < 0) return protocol::ErrorCode::kNone;
    const Ref member = member_id ? find(*member_id) : nullptr;
    if (member == nullptr) return protocol::ErrorCode::kUnknownMemberId;
    return member->epoch == epoch ? protocol::ErrorCode::kNone : stale_epoch_error(*member);
  }

  void set_epoch(std::int32_t epoch, std::int64_t metadata_hash, UndoLog& undo) {
    undo.assign(epoch_, {epoch, metadata_hash});
  }
  void set_assignment_epoch(std::int32_t epoch, std::int64_t at_ms, UndoLog& undo) {
    undo.assign(assignment_, {epoch, at_ms});
  }
  void put_member(Member value, UndoLog& undo) {
    Ref member = std::make_shared<const Member>(std::move(value));
    Ref before = find(member->id);
    exchange(before, member);
    undo.push([this, before = std::move(before), after = std::move(member)] { exchange(after, before); });
  }
  void remove_member(std::string_view member_id, UndoLog& undo) {
    Ref before = find(member_id);
    if (before == nullptr) return;
    exchange(before, nullptr);
    undo.push([this, before = std::move(before)] { exchange(nullptr, before); });
  }
  void put_target(std::string_view member_id, TargetRef target, UndoLog& undo) {
    undo.put(targets_, std::string(member_id), std::move(target));
  }
  void remove_target(std::string_view member_id, UndoLog& undo) {
    undo.put(targets_, std::string(member_id), std::nullopt);
  }

 protected:
  using Group::Group;

  [[nodiscard]] static const TargetRef& empty_target() {
    static const auto empty = std::make_shared<const Target>();
    return empty;
  }

 private:
  struct Epoch {
    std::int32_t number = 1;
    std::int64_t metadata_hash = 0;
  };
  struct AssignmentEpoch {
    std::int32_t epoch = 1;
    std::int64_t at_ms = 0;
  };

  // Called after a member was added, replaced or removed, and when that is undone. Either may be null.
  virtual void reindex(const Member* /*before*/, const Member* /*after*/) {}
  // The member epoch in which the member received the partition; nothing if it does not own it.
  [[nodiscard]] virtual std::optional<std::int32_t> owned_since(const Member& /*member*/, std::string_view /*topic*/,
                                                                const Uuid& /*topic_id*/,
                                                                std::int32_t /*partition*/) const {
    return std::nullopt;
  }

  [[nodiscard]] protocol::ErrorCode stale_epoch_error(const Member& member) const {
    return is_classic(member) ? protocol::ErrorCode::kIllegalGeneration : protocol::ErrorCode::kStaleMemberEpoch;
  }
  [[nodiscard]] protocol::ErrorCode reject_commit(const Member& member) const {
    DOHLE_MARK("coordinator.old_epoch_refused");
    return stale_epoch_error(member);
  }
  void exchange(const Ref& before, const Ref& after) {
    if (before != nullptr && before->instance_id) {
      // The instance id may already belong to a successor.
      const auto at = static_members_.find(*before->instance_id);
      if (at != static_members_.end() && at->second == before->id) static_members_.erase(at);
    }
    if (after == nullptr) {
      members_.erase(before->id);
    } else {
      if (after->instance_id) static_members_[*after->instance_id] = after->id;
      members_[after->id] = after;
    }
    reindex(before.get(), after.get());
  }

  Epoch epoch_;
  AssignmentEpoch assignment_;
  Members members_;
  Targets targets_;
  std::map<std::string, std::string, std::less<>> static_members_;  // instance id -> member id
};

}  // namespace dohle::coordinator
