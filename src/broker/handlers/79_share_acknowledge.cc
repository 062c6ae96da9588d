// ShareAcknowledge (79): accepts, releases, rejects or renews acquired records, and can close the share session.
#include <protocol/messages/share_acknowledge_request.h>

#include "handlers/handlers.h"
#include "handlers/share_acknowledgements.h"
#include "share/request_limits.h"
#include "share/shard_shares.h"

namespace dohle::broker {

Answer<protocol::ShareAcknowledgeResponse> handle_share_acknowledge(RequestContext& ctx,
                                                                    const protocol::ShareAcknowledgeRequest& request,
                                                                    const Access& access,
                                                                    AllShards<ShardShares> all_shares) {
  protocol::ShareAcknowledgeResponse out;
  out.error_code = number(check_share_member(ctx, access, request.group_id, request.member_id));
  if (out.error_code != 0) co_return out;
  if (names_too_many_partitions(request.topics)) {
    co_return reject_request(request, protocol::ErrorCode::kInvalidRequest);
  }
  const ShareMember member{request.group_id->str(), request.member_id->str()};
  ShardShares& shares = all_shares.at(ctx.here.index());
  out.error_code = number(co_await shares.acknowledge_in_session(member, request.share_session_epoch));
  if (out.error_code != 0) co_return out;

  ShareAcknowledgements acknowledgements;
  acknowledgements.read(request);
  acknowledgements.start(ctx, access, member, all_shares);
  co_await acknowledgements.finish();
  if (request.share_session_epoch == kCloseShareSession) co_await shares.close_session(member);

  out.acquisition_lock_timeout_ms = shares.lock_duration_ms(member.group);
  ShareResponseRows rows(out);
  for (const auto& [id, ranges, result] : acknowledgements.rows()) {
    rows.set_error(ctx, id, result.error);
    if (result.error != protocol::ErrorCode::kNone) count_error(ctx, number(result.error));
    if (!result.message.empty()) rows.of(id).error_message = Text::view(result.message);
  }
  co_return out;
}

}  // namespace dohle::broker
