// Group: what offsets, expiry, ListGroups and DeleteGroups need from a group of any type. Model: Kafka's Group.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/uuid.h>
#include <coordinator/core/turn.h>
#include <protocol/error_code.h>

namespace dohle::coordinator {

using Records = std::vector<CoordinatorRecord>;
using NameCounts = std::map<std::string, std::int32_t, std::less<>>;

// Erases a count that reaches zero.
inline void add_count(NameCounts& counts, const std::string& name, std::int32_t by) {
  counts[name] += by;
  if (counts[name] == 0) counts.erase(name);
}

enum class GroupType : std::uint8_t { kClassic, kConsumer, kShare, kStreams };

// As ListGroups reports it.
[[nodiscard]] constexpr std::string_view to_string(GroupType type) {
  constexpr std::array<std::string_view, 4> kTypeNames{"classic", "consumer", "share", "streams"};
  return kTypeNames[std::to_underlying(type)];
}

// The sender of an OffsetCommit or TxnOffsetCommit request.
struct Committer {
  std::string_view member_id;
  std::optional<std::string_view> instance_id;
  std::int32_t epoch = -1;  // the generation, in a classic group
  bool transactional = false;
  bool knows_member_epochs = true;  // false for OffsetCommit before version 9

  [[nodiscard]] bool is_anonymous() const { return member_id.empty() && !instance_id; }
};

// Returns kNone if the offset of a partition may be committed. An empty function allows all partitions.
using PartitionCheck =
    std::function<protocol::ErrorCode(std::string_view topic, const Uuid& topic_id, std::int32_t partition)>;
using CommitValidation = std::expected<PartitionCheck, protocol::ErrorCode>;

// How the offsets of topics that a group does not subscribe to expire.
struct OffsetExpiry {
  bool enabled = true;
  std::optional<std::int64_t> since_ms;  // start of the retention period; by default the time of each commit
};

class Group {
 public:
  virtual ~Group() = default;
  Group(const Group&) = delete;
  Group& operator=(const Group&) = delete;

  [[nodiscard]] const std::string& id() const { return id_; }
  [[nodiscard]] GroupType type() const { return type_; }
  // For ListGroups.
  [[nodiscard]] virtual std::string_view state_name() const = 0;
  [[nodiscard]] virtual std::string_view protocol_type_name() const { return to_string(type_); }

  // An empty group may be deleted.
  [[nodiscard]] virtual bool is_empty() const = 0;
  // Whether JoinGroup may replace the group with a classic group.
  [[nodiscard]] virtual bool may_become_classic() const { return is_empty(); }
  // Whether the share coordinators hold state that must be deleted before the group.
  [[nodiscard]] virtual bool has_share_state() const { return false; }
  // Whether the group is deleted once it has no offsets.
  [[nodiscard]] virtual bool may_expire() const { return is_empty(); }
  // Appends the records that delete the group, but not its offsets.
  virtual void add_tombstones(Records& records) const = 0;

  // The result is valid while the group is unchanged.
  [[nodiscard]] virtual CommitValidation validate_commit(const Committer& committer) const = 0;
  [[nodiscard]] virtual protocol::ErrorCode validate_fetch(const std::optional<std::string_view>& /*member_id*/,
                                                           std::int32_t /*epoch*/) const {
    return protocol::ErrorCode::kNone;
  }
  [[nodiscard]] virtual protocol::ErrorCode validate_offset_delete() const { return protocol::ErrorCode::kNone; }
  // Offsets of subscribed topics neither expire nor can be deleted.
  [[nodiscard]] virtual bool is_subscribed(std::string_view topic) const = 0;
  [[nodiscard]] virtual OffsetExpiry offset_expiry() const { return {}; }

 protected:
  Group(GroupType type, std::string id) : type_(type), id_(std::move(id)) {}

 private:
  GroupType type_;
  std::string id_;
};

}  // namespace dohle::coordinator
