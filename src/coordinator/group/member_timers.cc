#include "group/member_timers.h"

namespace dohle::coordinator {

// The separator keeps "a-b" + "c" apart from "a" + "b-c".
std::string member_timer_key(std::string_view kind, std::string_view group_id, std::string_view member_id) {
  return std::string(kind).append(1, '\0').append(group_id).append(1, '\0').append(member_id);
}

void schedule_removal(Turn& turn, const std::string& key, std::int64_t delay_ms, TimerAction action) {
  schedule_with_retry(turn.timers(), key, delay_ms, std::move(action));
}

}  // namespace dohle::coordinator
