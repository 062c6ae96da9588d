// ConsumerGroups: decides what members of consumer groups (KIP-848) ask for: ConsumerGroupHeartbeat, and the requests
// of members that speak the classic protocol in such a group. Turns groups of one kind into the other while they live.
// Sans-I/O: time comes with the turn, timers and records leave with it. Model: Kafka's GroupMetadataManager.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <protocol/messages/consumer_group_describe_response.h>
#include <protocol/messages/consumer_group_heartbeat_request.h>
#include <protocol/messages/heartbeat_request.h>
#include <protocol/messages/join_group_request.h>
#include <protocol/messages/leave_group_request.h>
#include <protocol/messages/sync_group_request.h>
#include <runtime/random.h>

#include "group/classic_groups.h"
#include "group/consumer/consumer_group.h"
#include "group/consumer/consumer_records.h"
#include "group/group_error.h"
#include "group/reconciled_groups.h"

namespace dohle::coordinator {

class ConsumerGroups final : public ReconciledGroups<ConsumerGroup> {
 public:
  ConsumerGroups(GroupMap& groups, ClassicGroups& classic, const GroupConfig& config, runtime::Random& random,
                 const MetadataView& metadata)
      : ReconciledGroups(groups, config, metadata), classic_(classic), random_(random) {}

  // Requests must have passed check_heartbeat(). After an error nothing has changed.
  [[nodiscard]] GroupResult<protocol::ConsumerGroupHeartbeatResponse> heartbeat(
      Turn& turn, const RequestContext& context, const protocol::ConsumerGroupHeartbeatRequest& request);
  [[nodiscard]] protocol::ConsumerGroupDescribeResponse::DescribedGroup describe(const ConsumerGroup& group) const;

  // Of members that speak the classic protocol; `group` has members. As in ClassicGroups.
  void join(Turn& turn, ConsumerGroup& group, const RequestContext& context, const protocol::JoinGroupRequest& request,
            JoinReply reply);
  void sync(Turn& turn, const ConsumerGroup& group, const protocol::SyncGroupRequest& request, SyncReply reply);
  [[nodiscard]] protocol::ErrorCode heartbeat(Turn& turn, const ConsumerGroup& group,
                                              const protocol::HeartbeatRequest& request);
  void leave(Turn& turn, ConsumerGroup& group, const protocol::LeaveGroupRequest& request,
             protocol::LeaveGroupResponse& response);

 private:
  // What a request changes, as long as it may still be refused.
  struct Change {
    ConsumerGroup* group = nullptr;       // without the change
    std::unique_ptr<ConsumerGroup> made;  // holds `group` when there is none of that id yet
    ClassicGroup* upgraded = nullptr;     // the group it was until now, with members
    MemberRef before;                     // new members: as they would be without the request
    MemberRef after;
    Records records;
  };
  struct Target {
    std::int32_t epoch = 0;
    ConsumerGroup::TargetRef partitions;
  };
  struct Identity {
    std::string id;
    std::optional<std::string_view> instance_id;
    bool joins = false;
    bool classic = false;
    // Of consumer members: what they take for their epoch, and what they say they have.
    std::int32_t epoch = 0;
    const std::optional<Partitions>* owned = nullptr;
  };
  enum class PatternChange : std::uint8_t { kNone, kUnresolved, kResolved };

  // heartbeat.cc
  [[nodiscard]] GroupResult<> open(std::string_view group_id, bool joins, Change& change);
  [[nodiscard]] GroupResult<> find_member(const Identity& identity, Change& change) const;
  // Writes the member down when it has changed; true when it now wants other topics by name.
  [[nodiscard]] static bool note_member(Change& change);
  [[nodiscard]] GroupResult<protocol::ConsumerGroupHeartbeatResponse> leave(
      Turn& turn, const protocol::ConsumerGroupHeartbeatRequest& request);
  void finish(Turn& turn, Change& change);

  // target.cc
  // The group's epoch once this change is part of it.
  [[nodiscard]] std::int32_t next_epoch(Turn& turn, Change& change, bool changed);
  [[nodiscard]] Target update_target(const Turn& turn, Change& change, std::int32_t epoch) const;
  [[nodiscard]] GroupResult<> reconcile(Turn& turn, Change& change, const Target& target, bool subscription_changed,
                                        const std::optional<Partitions>& owned);
  [[nodiscard]] std::set<Uuid> topics_of(const ConsumerGroup& group, const ConsumerMember& member) const;

  // patterns.cc
  [[nodiscard]] GroupResult<PatternChange> update_pattern(Turn& turn, const RequestContext& context, Change& change);
  void resolve_patterns(Turn& turn, const RequestContext& context, const std::string& group_id);

  // fencing.cc
  void remove_members(Turn& turn, ConsumerGroup& group, const std::vector<MemberRef>& members);
  [[nodiscard]] std::int32_t session_timeout_ms(std::string_view group_id) const override;
  void remove_member(Turn& turn, ConsumerGroup& group, std::string_view member_id) override;
  // Of classic members: each of these is out when it takes too long.
  void expect_rejoin(Turn& turn, const std::string& group_id, const ConsumerMember& member);
  void has_rejoined(Turn& turn, const std::string& group_id, const std::string& member_id);
  void expect_sync(Turn& turn, const std::string& group_id, const std::string& member_id, std::int32_t timeout_ms);
  static void has_synced(Turn& turn, const std::string& group_id, const std::string& member_id);
  void cancel_timers(Turn& turn, const std::string& group_id, const std::string& member_id);

  // classic_members.cc
  struct Joined {
    std::string member_id;
    std::int32_t generation = 0;
    std::string protocol;
    bool downgraded = false;
    bool needs_id = false;  // it is only told its id, and joins with it then
  };
  [[nodiscard]] GroupResult<Joined> join_member(Turn& turn, ConsumerGroup& group, const RequestContext& context,
                                                const protocol::JoinGroupRequest& request);

  // conversion.cc
  [[nodiscard]] GroupResult<> upgrade(ClassicGroup& classic, Change& change) const;
  // `joining` members come with the same turn.
  [[nodiscard]] bool may_downgrade(const ConsumerGroup& group, const std::vector<MemberRef>& leaving,
                                   std::size_t joining = 0) const;
  // Null when what a member has told about itself cannot be read.
  [[nodiscard]] std::unique_ptr<ClassicGroup> to_classic(const Turn& turn, const ConsumerGroup& group,
                                                         const std::vector<MemberRef>& leaving,
                                                         const ConsumerMember* joining) const;
  void downgrade(Turn& turn, ConsumerGroup& group, std::unique_ptr<ClassicGroup> classic, const ConsumerMember* joining,
                 const std::optional<std::string>& rebalance_reason);

  ClassicGroups& classic_;
  runtime::Random& random_;
  std::set<std::string> rejoining_;  // keys of timers that run
};

// What is wrong with a request whatever the groups are. `assignors` are those of the configuration.
[[nodiscard]] GroupResult<> check_heartbeat(const protocol::ConsumerGroupHeartbeatRequest& request,
                                            std::int16_t api_version, const std::vector<std::string>& assignors);

}  // namespace dohle::coordinator
