#include "group/member_timers.h"

#include <base/mark.h>

#include "core/retried_timer.h"

namespace dohle::coordinator {

// The separator keeps "a-b" + "c" apart from "a" + "b-c".
std::string member_timer_key(std::string_view kind, std::string_view group_id, std::string_view member_id) {
  return std::string(kind).append(1, '\0').append(group_id).append(1, '\0').append(member_id);
}

void schedule_removal(Turn& turn, const std::string& key, std::int64_t delay_ms, TimerAction action) {
  schedule_with_retry(turn.timers(), key, delay_ms, std::move(action));
}

void MemberTimers::start_session(Turn& turn, const std::string& group_id, const std::string& member_id,
                                 std::int32_t timeout_ms) {
  schedule_removal(turn, member_timer_key(session_, group_id, member_id), timeout_ms,
                   [this, group_id, member_id](Turn& later) {
                     DOHLE_MARK("coordinator.consumer_session_expired");
                     expire_(later, group_id, member_id, "no heartbeat within its session timeout");
                   });
}

void MemberTimers::start_revocation(Turn& turn, const std::string& group_id, const std::string& member_id,
                                    std::int32_t epoch, std::int32_t timeout_ms) {
  schedule_removal(turn, member_timer_key(revocation_, group_id, member_id), timeout_ms,
                   [this, group_id, member_id, epoch](Turn& later) {
                     if (!is_revoking_(group_id, member_id, epoch)) return;
                     DOHLE_MARK("coordinator.revocation_expired");
                     expire_(later, group_id, member_id, "its partitions were not revoked in time");
                   });
}

}  // namespace dohle::coordinator
