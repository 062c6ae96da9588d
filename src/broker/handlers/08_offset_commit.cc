// OffsetCommit (8): checks that the partitions exist, and lets the group's coordinator keep the offsets.
#include <runtime/turn.h>

#include "handlers/committed_topics.h"
#include "handlers/group_request.h"

namespace dohle::broker {
namespace {

using protocol::OffsetCommitRequest;
using protocol::OffsetCommitResponse;

constexpr std::int16_t kFirstVersionWithTopicIds = 10;

}  // namespace

Answer<OffsetCommitResponse> handle_offset_commit(RequestContext& ctx, const OffsetCommitRequest& request,
                                                  const Access& access, ShardGroups& groups) {
  // A coordinator on this shard decides in the same task. A later yield would let a topic's deletion overtake the commit.
  co_await runtime::maybe_yield();
  const bool by_id = ctx.version() >= kFirstVersionWithTopicIds;
  OffsetCommitResponse response;
  OffsetCommitRequest known;
  known.group_id = request.group_id;
  known.generation_id_or_member_epoch = request.generation_id_or_member_epoch;
  known.member_id = request.member_id;
  known.group_instance_id = request.group_instance_id;
  known.retention_time_ms = request.retention_time_ms;
  sort_out_topics(*ctx.here.image(), access, request, by_id, known, response);
  if (known.topics.empty()) co_return response;
  join_topics(response, by_id, co_await ask_coordinator(ctx, groups, &GroupCoordinator::commit_offsets, known));
  co_return response;
}

}  // namespace dohle::broker
