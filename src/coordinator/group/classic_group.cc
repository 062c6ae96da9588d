#include "group/classic_group.h"

#include <algorithm>

#include <base/check.h>
#include <base/collections.h>
#include <base/mark.h>
#include <base/reader.h>

#include "group/record_codec.h"

namespace dohle::coordinator {
namespace {

using protocol::ErrorCode;

// The topics of a consumer's subscription (ConsumerProtocolSubscription, of which version 0 is a prefix of all).
bool read_topics(Bytes metadata, std::set<std::string, std::less<>>& topics) {
  Reader reader(metadata);
  if (reader.read<std::int16_t>() < 0) return false;
  const auto count = reader.read<std::int32_t>();
  if (count < 0 || static_cast<std::size_t>(count) > reader.remaining() / 2) return false;
  for (std::int32_t i = 0; i < count; ++i) {
    const auto length = reader.read<std::int16_t>();
    if (length < 0) return false;
    topics.emplace(as_text(reader.read_bytes(static_cast<std::size_t>(length))));
  }
  const auto user_data = reader.read<std::int32_t>();
  if (user_data > 0) (void)reader.read_bytes(static_cast<std::size_t>(user_data));
  return reader.ok();
}

bool has_edge(GroupState from, GroupState to) {
  switch (to) {
    case GroupState::kEmpty:
    case GroupState::kCompletingRebalance:
      return from == GroupState::kPreparingRebalance;
    case GroupState::kPreparingRebalance:
      return from != to;
    case GroupState::kStable:
      return from == GroupState::kCompletingRebalance;
    case GroupState::kDead:  // only describes missing groups
      break;
  }
  return false;
}

}  // namespace

void SupportedProtocols::count(const std::vector<MemberProtocol>& protocols, int by) {
  members_ += by;
  std::set<std::string_view> seen;  // a member may repeat a name
  for (const MemberProtocol& protocol : protocols) {
    if (seen.insert(protocol.name).second) add_count(supporters_, protocol.name, by);
  }
}

const MemberProtocol* SupportedProtocols::first_common(const std::vector<MemberProtocol>& protocols) const {
  for (const MemberProtocol& protocol : protocols) {
    if (find_or(supporters_, protocol.name) == members_) return &protocol;
  }
  return nullptr;
}

const ByteVector* ClassicMember::metadata(std::string_view protocol) const {
  auto at = std::ranges::find(protocols, protocol, &MemberProtocol::name);
  return at == protocols.end() ? nullptr : &at->metadata;
}

ClassicGroup::ClassicGroup(std::string id, bool has_members, std::int32_t generation,
                           std::optional<std::string> protocol_type, std::optional<std::string> protocol_name,
                           std::optional<std::string> leader, std::optional<std::int64_t> state_since_ms)
    : Group(kType, std::move(id)),
      state_(has_members ? GroupState::kStable : GroupState::kEmpty),
      generation_(generation),
      protocol_type_(std::move(protocol_type)),
      protocol_name_(std::move(protocol_name)),
      leader_(std::move(leader)),
      state_since_ms_(state_since_ms) {}

std::string_view ClassicGroup::protocol_type_name() const {
  return protocol_type_ ? std::string_view(*protocol_type_) : std::string_view();
}

void ClassicGroup::add_tombstones(Records& records) const { records.push_back(group_tombstone(id())); }

CommitValidation ClassicGroup::validate_commit(const Committer& committer) const {
  if (committer.epoch < 0 && is_empty()) return PartitionCheck{};
  if (committer.epoch < 0 && committer.is_anonymous()) {
    // Older versions of TxnOffsetCommit carry neither a member nor a generation.
    if (committer.transactional) return PartitionCheck{};
    return std::unexpected(ErrorCode::kUnknownMemberId);
  }
  const ErrorCode error = validate_member(committer.member_id, committer.instance_id);
  if (error != ErrorCode::kNone) return std::unexpected(error);
  if (committer.epoch != generation_) {
    DOHLE_MARK("coordinator.old_generation_refused");
    return std::unexpected(ErrorCode::kIllegalGeneration);
  }
  if (committer.transactional) return PartitionCheck{};  // a transaction may end during a rebalance
  // The member must first get this generation's assignment.
  if (is(GroupState::kCompletingRebalance)) return std::unexpected(ErrorCode::kRebalanceInProgress);
  return PartitionCheck{};
}

ErrorCode ClassicGroup::validate_offset_delete() const {
  // Subscriptions are known only for the consumer protocol type.
  return is_empty() || uses_consumer_protocol() ? ErrorCode::kNone : ErrorCode::kNonEmptyGroup;
}

OffsetExpiry ClassicGroup::offset_expiry() const {
  if (!protocol_type_) return {};
  if (is_empty()) return {.since_ms = state_since_ms_};
  return {.enabled = is(GroupState::kStable) && uses_consumer_protocol() && topics_.has_value()};
}

const std::string* ClassicGroup::static_member(std::string_view instance_id) const {
  return find_or_null(static_members_, instance_id);
}

ErrorCode ClassicGroup::validate_member(std::string_view member,
                                        const std::optional<std::string_view>& instance_id) const {
  if (instance_id) {
    const std::string* existing = static_member(*instance_id);
    if (existing == nullptr) return ErrorCode::kUnknownMemberId;
    if (*existing != member) return ErrorCode::kFencedInstanceId;
  }
  return has(member) ? ErrorCode::kNone : ErrorCode::kUnknownMemberId;
}

bool ClassicGroup::add(ClassicMember member) {
  if (has(member.id) || (member.instance_id && static_members_.contains(*member.instance_id))) return false;
  if (!members_.empty() && protocol_type_ != member.protocol_type) return false;
  if (members_.empty()) protocol_type_ = member.protocol_type;
  if (member.instance_id) static_members_[*member.instance_id] = member.id;
  if (!leader_) leader_ = member.id;
  protocols_.count(member.protocols, 1);
  if (member.awaiting_join) ++awaiting_join_;
  pending_join_.erase(member.id);
  std::string id = member.id;
  members_.emplace(std::move(id), std::move(member));
  return true;
}

void ClassicGroup::remove(std::string_view member) {
  if (auto at = members_.find(member); at != members_.end()) {
    protocols_.count(at->second.protocols, -1);
    if (at->second.awaiting_join) --awaiting_join_;
    if (at->second.instance_id) static_members_.erase(*at->second.instance_id);
    const bool led = is_leader(member);
    pending_sync_.erase(at->first);
    pending_join_.erase(at->first);
    members_.erase(at);
    if (led) leader_ = members_.empty() ? std::nullopt : std::optional(members_.begin()->first);
    return;
  }
  if (auto at = pending_join_.find(member); at != pending_join_.end()) pending_join_.erase(at);
}

ClassicMember& ClassicGroup::replace_static(const std::string& instance_id, const std::string& old_id,
                                            const std::string& new_id) {
  auto node = members_.extract(old_id);
  DOHLE_CHECK(!node.empty());
  ClassicMember& member = node.mapped();
  fail_parked(member, old_id, ErrorCode::kFencedInstanceId);

  member.id = new_id;
  member.is_new = false;
  node.key() = new_id;
  pending_sync_.erase(old_id);
  if (is_leader(old_id)) leader_ = new_id;
  static_members_[instance_id] = new_id;
  return members_.insert(std::move(node)).position->second;
}

void ClassicGroup::update(ClassicMember& member, std::vector<MemberProtocol> protocols,
                          std::int32_t rebalance_timeout_ms, std::int32_t session_timeout_ms, JoinReply reply) {
  protocols_.count(member.protocols, -1);
  member.protocols = std::move(protocols);
  protocols_.count(member.protocols, 1);
  member.rebalance_timeout_ms = rebalance_timeout_ms;
  member.session_timeout_ms = session_timeout_ms;
  if (reply && !member.awaiting_join) ++awaiting_join_;
  if (!reply && member.awaiting_join) --awaiting_join_;
  member.awaiting_join = std::move(reply);
}

bool ClassicGroup::supports(std::string_view protocol_type, const std::vector<MemberProtocol>& protocols) const {
  if (is(GroupState::kEmpty)) return !protocol_type.empty() && !protocols.empty();
  return protocol_type_ == protocol_type && protocols_.first_common(protocols) != nullptr;
}

std::string ClassicGroup::select_protocol() const {
  std::map<std::string_view, int> votes;
  for (const auto& [id, member] : members_) {
    const MemberProtocol* vote = protocols_.first_common(member.protocols);
    DOHLE_CHECK(vote != nullptr);
    ++votes[vote->name];
  }
  DOHLE_CHECK(!votes.empty());
  return std::string(std::ranges::max_element(votes, {}, [](const auto& vote) { return vote.second; })->first);
}

void ClassicGroup::choose_protocol() {
  protocol_name_ = members_.empty() ? std::nullopt : std::optional(select_protocol());
  compute_subscribed_topics();
}

std::int32_t ClassicGroup::rebalance_timeout_ms() const {
  std::int32_t longest = 0;
  for (const auto& [id, member] : members_) longest = std::max(longest, member.rebalance_timeout_ms);
  return longest;
}

bool ClassicGroup::elect_joined_leader() {
  if (!leader_) return false;
  const ClassicMember* current = find(*leader_);
  if (current != nullptr && current->awaiting_join) return true;
  for (const auto& [id, member] : members_) {
    if (!member.awaiting_join) continue;
    leader_ = id;
    return true;
  }
  return false;
}

void ClassicGroup::transition_to(GroupState state, std::int64_t now_ms) {
  DOHLE_CHECK(has_edge(state_, state));
  previous_state_ = state_;
  state_ = state;
  state_since_ms_ = now_ms;
}

void ClassicGroup::begin_next_generation(std::int64_t now_ms) {
  ++generation_;
  choose_protocol();
  transition_to(members_.empty() ? GroupState::kEmpty : GroupState::kCompletingRebalance, now_ms);
  pending_sync_.clear();
}

void ClassicGroup::complete_join(ClassicMember& member, protocol::JoinGroupResponse response) {
  if (!member.awaiting_join) return;
  --awaiting_join_;
  std::exchange(member.awaiting_join, nullptr)(std::move(response));
}

bool ClassicGroup::complete_sync(ClassicMember& member, protocol::SyncGroupResponse response) {
  if (!member.awaiting_sync) return false;
  std::exchange(member.awaiting_sync, nullptr)(std::move(response));
  return true;
}

void ClassicGroup::fail_parked(ClassicMember& member, std::string_view member_id, ErrorCode error) {
  complete_join(member, join_error(member_id, error));
  complete_sync(member, sync_error(error));
}

void ClassicGroup::fail_all_parked(ErrorCode error) {
  for (auto& [id, member] : members_) fail_parked(member, id, error);
}

protocol::SyncGroupResponse ClassicGroup::sync_response(const ClassicMember& member) const {
  return {.protocol_type = protocol_type_, .protocol_name = protocol_name_, .assignment = member.assignment};
}

protocol::JoinGroupResponse ClassicGroup::join_response(const std::string& member, bool with_members) const {
  protocol::JoinGroupResponse response;
  response.generation_id = generation_;
  response.protocol_type = protocol_type_;
  response.protocol_name = protocol_name_;
  response.leader = Text(leader_.value_or(""));
  response.member_id = Text(member);
  if (!with_members) return response;
  for (const auto& [id, each] : members_) {
    auto& out = response.members.emplace_back();
    out.member_id = Text(id);
    out.group_instance_id = each.instance_id;
    const ByteVector* metadata = protocol_name_ ? each.metadata(*protocol_name_) : nullptr;
    DOHLE_CHECK(metadata != nullptr);
    out.metadata = Blob(*metadata);
  }
  return response;
}

bool ClassicGroup::is_subscribed(std::string_view topic) const {
  return topics_ ? topics_->contains(topic) : uses_consumer_protocol();
}

void ClassicGroup::compute_subscribed_topics() {
  topics_.reset();
  if (!uses_consumer_protocol()) return;
  std::set<std::string, std::less<>> topics;
  for (const auto& [id, member] : members_) {
    const ByteVector* metadata = protocol_name_ ? member.metadata(*protocol_name_) : nullptr;
    if (metadata == nullptr || !read_topics(*metadata, topics)) return;
  }
  topics_ = std::move(topics);
}

}  // namespace dohle::coordinator
