// ConsumerGroup: one group of the consumer protocol (KIP-848): what its records say, and what follows from them. It
// changes only by replaying records; decisions are made in consumer_groups.h. Model: Kafka's ConsumerGroup.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/collections.h>
#include <coordinator/core/undo_log.h>

#include "group/consumer/consumer_member.h"
#include "group/consumer/subscriptions.h"
#include "group/reconciled_group.h"

namespace dohle::coordinator {

inline constexpr std::array kConsumerStateNames{"Empty", "Assigning", "Reconciling", "Stable", "Dead"};

class ConsumerGroup final : public ReconciledGroup<ConsumerMember, Partitions> {
 public:
  static constexpr GroupType kType = GroupType::kConsumer;
  using Patterns = std::map<std::string, ResolvedPattern, std::less<>>;

  explicit ConsumerGroup(std::string id) : ReconciledGroup(kType, std::move(id)) {}

  [[nodiscard]] std::string_view state_name() const override;
  void add_tombstones(Records& records) const override;

  // What `member` shall have; a static one takes over from who had its instance id.
  [[nodiscard]] TargetRef target_of(const ConsumerMember& member) const;
  // Whether some member has the partition, or has not given it up yet.
  [[nodiscard]] bool is_owned(const Uuid& topic, std::int32_t partition) const;

  [[nodiscard]] const Subscriptions& subscriptions() const { return subscriptions_; }
  [[nodiscard]] bool is_subscribed(std::string_view topic) const override {
    return subscriptions_.topics.contains(topic);
  }
  [[nodiscard]] const Patterns& patterns() const { return patterns_; }
  // Nothing as long as the expression was not held against the topics.
  [[nodiscard]] const ResolvedPattern* find_pattern(std::string_view key) const { return find_or_null(patterns_, key); }
  // The one most members want, once `before` (may be null) has become `after`; nothing when none wants any.
  [[nodiscard]] std::optional<std::string> wanted_assignor(const ConsumerMember* before,
                                                           const ConsumerMember* after) const;

  [[nodiscard]] std::size_t classic_members() const { return classic_protocols_.members(); }
  [[nodiscard]] bool is_classic(const ConsumerMember& member) const override { return member.classic.has_value(); }
  // Whether a classic member with these can join: one of them is known to all other classic members.
  [[nodiscard]] bool supports(std::string_view protocol_type, const std::vector<MemberProtocol>& protocols) const;
  // Kafka before 4.1 kept a record with the topics' metadata; it is to go.
  [[nodiscard]] bool has_partition_metadata() const { return has_partition_metadata_; }

  // The version of topics and brokers that the metadata hash was last held against; not in any record.
  [[nodiscard]] std::int64_t checked_at() const { return checked_at_; }
  void set_checked_at(std::int64_t version, UndoLog& undo) { undo.assign(checked_at_, version); }

  // Removes the pattern if `resolved` is empty.
  void set_pattern(const std::string& pattern, std::optional<ResolvedPattern> resolved, UndoLog& undo);
  void set_has_partition_metadata(bool has, UndoLog& undo) { undo.assign(has_partition_metadata_, has); }

 private:
  void reindex(const ConsumerMember* before, const ConsumerMember* after) override;
  [[nodiscard]] std::optional<std::int32_t> owned_since(const ConsumerMember& member, std::string_view topic,
                                                        const Uuid& topic_id, std::int32_t partition) const override;
  void exchange_pattern(const std::string& pattern, std::optional<ResolvedPattern> after);
  void release(const ConsumerMember& member, const PartitionEpochs& partitions);

  Patterns patterns_;
  bool has_partition_metadata_ = false;
  std::int64_t checked_at_ = -1;

  // These follow from the members and the patterns.
  Subscriptions subscriptions_;
  NameCounts assignors_;  // wanted by how many
  SupportedProtocols classic_protocols_;
  PartitionEpochs owned_;  // with the epoch of the member that has it
};

}  // namespace dohle::coordinator
