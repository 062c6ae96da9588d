#include "handlers/share_acknowledgements.h"

#include <utility>

#include "handlers/share_request.h"
#include "share/shard_shares.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;

// Of one request. A range takes one byte on the wire and 24 in memory.
constexpr std::size_t kMaxAcknowledgedRanges = 1'000'000;

struct AcknowledgeItem {
  TopicIdPartition id;
  const ShareMember* member = nullptr;
  std::span<const AcknowledgedRange> ranges;
};

runtime::ValueTask<AcknowledgeResult> acknowledge_on_partition(BrokerShard& /*shard*/, AcknowledgeItem item,
                                                               ShardShares& shares) {
  SharePartition* const partition = shares.find(item.member->group, item.id);
  if (partition != nullptr) return partition->acknowledge(item.member->member, item.ranges);
  return AcknowledgeResult{ErrorCode::kUnknownTopicOrPartition, protocol::message(ErrorCode::kUnknownTopicOrPartition)};
}

}  // namespace

ErrorCode check_share_member(const RequestContext& ctx, const Access& access, const std::optional<Text>& group,
                             const std::optional<Text>& member) {
  if (!serves_share_groups(ctx)) return ErrorCode::kUnsupportedVersion;
  if (!group) return ErrorCode::kInvalidRequest;
  if (!access.allows_group(AclOperation::kRead, *group)) return ErrorCode::kGroupAuthorizationFailed;
  if (!member || member->empty() || member->size() > kMaxShareMemberIdLength) return ErrorCode::kInvalidRequest;
  return ErrorCode::kNone;
}

// A batch has one type for all its offsets, or one for each.
void ShareAcknowledgements::add_batch(Row& row, std::int64_t first, std::int64_t last,
                                      std::span<const std::int8_t> types, bool may_renew) {
  if (row.result.error != ErrorCode::kNone) return;
  const auto max_type = std::to_underlying(may_renew ? AcknowledgeType::kRenew : AcknowledgeType::kReject);
  const bool is_valid =
      first <= last && first >= (row.ranges.empty() ? -1 : row.ranges.back().last) &&
      (types.size() == 1 || (!types.empty() && Offset(last) - Offset(first) == std::ssize(types) - 1)) &&
      std::ranges::all_of(types, [&](std::int8_t type) { return type >= 0 && type <= max_type; });
  if (!is_valid) {
    row.result.error = ErrorCode::kInvalidRequest;
    return;
  }
  for (std::int64_t begin = 0, end = 1; begin < std::ssize(types); begin = end++) {
    const std::int8_t type = types[static_cast<std::size_t>(begin)];
    while (end < std::ssize(types) && types[static_cast<std::size_t>(end)] == type) ++end;
    row.ranges.push_back(
        {first + begin, types.size() == 1 ? last : first + end - 1, static_cast<AcknowledgeType>(type)});
    if (++range_count_ > kMaxAcknowledgedRanges) {
      row.result.error = ErrorCode::kInvalidRequest;
      return;
    }
  }
}

void ShareAcknowledgements::start(RequestContext& ctx, const Access& access, const ShareMember& member,
                                  AllShards<ShardShares> shares) {
  const metadata::MetadataImage& image = *ctx.here.image();
  std::vector<AcknowledgeItem> items;
  for (std::size_t i = 0; i < rows_.size(); ++i) {
    ErrorCode& error = rows_[i].result.error;
    const auto* topic = image.topics().find(rows_[i].id.topic);
    if (topic == nullptr) error = ErrorCode::kUnknownTopicId;
    if (error != ErrorCode::kNone) continue;
    if (!access.allows_topic(AclOperation::kRead, topic->name)) {
      error = ErrorCode::kTopicAuthorizationFailed;
    } else if (topic->find(rows_[i].id.partition) == nullptr) {
      error = ErrorCode::kUnknownTopicOrPartition;
    } else if (!rows_[i].ranges.empty()) {
      items.push_back({rows_[i].id, &member, rows_[i].ranges});
      started_.push_back(i);
    }
  }
  if (!items.empty()) pending_.emplace(start_calls(ctx.here, std::span(items), &acknowledge_on_partition, shares));
}

runtime::Task<void> ShareAcknowledgements::finish() {
  if (!pending_) {
    // As in Kafka, partitions without acknowledgements are listed only beside others that were processed.
    std::erase_if(rows_, [](const Row& row) { return row.result.error == ErrorCode::kNone; });
    co_return;
  }
  const auto results = co_await std::move(*pending_);
  for (std::size_t i = 0; i < started_.size(); ++i) rows_[started_[i]].result = results[i];
}

}  // namespace dohle::broker
