// The timers that remove members from groups.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <coordinator/core/turn.h>

namespace dohle::coordinator {

[[nodiscard]] std::string member_timer_key(std::string_view kind, std::string_view group_id,
                                           std::string_view member_id);
// Schedules an action that removes a member. It fires again if the removal cannot be written.
void schedule_removal(Turn& turn, const std::string& key, std::int64_t delay_ms, TimerAction action);

}  // namespace dohle::coordinator
