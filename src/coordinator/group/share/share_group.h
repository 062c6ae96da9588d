// ShareGroup: one share group (KIP-932), as its records describe it. Decisions are made in share_groups.h. Model:
// Kafka's ShareGroup.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "group/consumer/consumer_member.h"
#include "group/reconciled_group.h"

namespace dohle::coordinator::share {

// Members share partitions, so nothing is revoked: a member takes its target assignment in one step.
struct Member {
  static constexpr std::optional<std::string> instance_id{};  // there is no static membership

  std::string id;
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  TopicNames topics;
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = -1;
  Partitions assigned;

  [[nodiscard]] bool has_reached(std::int32_t target_epoch) const { return epoch == target_epoch; }
  friend bool operator==(const Member&, const Member&) = default;
};

// Which share partitions of the group have state at the share coordinators: the content of the record
// ShareGroupStatePartitionMetadata. An operation is recorded before its request is sent, so that no state is orphaned.
struct StatePartitions {
  struct Topic {
    std::string name;
    std::set<std::int32_t> partitions;
    friend bool operator==(const Topic&, const Topic&) = default;
  };
  using Topics = std::map<Uuid, Topic>;

  Topics initializing;
  Topics initialized;                    // only these are assigned
  std::map<Uuid, std::string> deleting;  // topic names

  [[nodiscard]] bool empty() const { return initializing.empty() && initialized.empty() && deleting.empty(); }
  friend bool operator==(const StatePartitions&, const StatePartitions&) = default;
};

inline constexpr std::array<std::string_view, 3> kStateNames{"Empty", "Stable", "Dead"};

class ShareGroup final : public ReconciledGroup<Member, Partitions> {
 public:
  static constexpr GroupType kType = GroupType::kShare;

  explicit ShareGroup(std::string id) : ReconciledGroup(kType, std::move(id)) {}

  // Group. A share group has no committed offsets, and lasts until it is deleted.
  [[nodiscard]] std::string_view state_name() const override { return is_empty() ? "Empty" : "Stable"; }
  [[nodiscard]] bool may_expire() const override { return false; }
  [[nodiscard]] bool may_become_classic() const override { return false; }
  [[nodiscard]] bool has_share_state() const override { return state_ && !state_->empty(); }
  void add_tombstones(Records& records) const override;
  [[nodiscard]] CommitValidation validate_commit(const Committer& /*committer*/) const override {
    return std::unexpected(protocol::ErrorCode::kGroupIdNotFound);
  }
  [[nodiscard]] protocol::ErrorCode validate_fetch(const std::optional<std::string_view>& /*member_id*/,
                                                   std::int32_t /*epoch*/) const override {
    return protocol::ErrorCode::kNone;
  }
  [[nodiscard]] protocol::ErrorCode validate_offset_delete() const override {
    return protocol::ErrorCode::kGroupIdNotFound;
  }
  [[nodiscard]] bool is_subscribed(std::string_view /*topic*/) const override { return false; }

  [[nodiscard]] bool has_state_record() const { return state_.has_value(); }
  [[nodiscard]] const StatePartitions& state() const {
    static const StatePartitions none;
    return state_ ? *state_ : none;
  }
  void set_state(std::optional<StatePartitions> state, UndoLog& undo) {
    undo.assign(settled_, std::nullopt);
    undo.assign(state_, std::move(state));
  }

  // Soft state: a heartbeat found nothing to initialize or assign, with this MetadataView::topics_changed_at().
  [[nodiscard]] bool is_settled(std::int64_t metadata_version) const {
    return settled_ == Settled{metadata_version, epoch()};
  }
  void mark_settled(std::int64_t metadata_version, UndoLog& undo) {
    undo.assign(settled_, Settled{metadata_version, epoch()});
  }

  // Soft state: no request to initialize share state has been sent with a later state epoch.
  [[nodiscard]] std::int32_t last_state_epoch() const { return last_state_epoch_; }
  void set_last_state_epoch(std::int32_t epoch) { last_state_epoch_ = epoch; }

 private:
  using Settled = std::pair<std::int64_t, std::int32_t>;  // metadata version, group epoch

  std::optional<StatePartitions> state_;
  std::optional<Settled> settled_;
  std::int32_t last_state_epoch_ = 0;
};

}  // namespace dohle::coordinator::share
