// How workers share their tasks: what the leader of their group decides. No I/O.
#pragma once

#include <map>
#include <set>
#include <string>

#include <base/result.h>

#include "state/config_state.h"

namespace dohle::connect {

using TasksByMember = std::map<std::string, std::set<TaskId>>;

// `held` is what each member runs. A task stays where it runs; a member that has more than its share lets some go,
// which others get once they have ended: no task ever runs twice, and none stops for another's sake.
[[nodiscard]] TasksByMember share(const std::set<TaskId>& tasks, const TasksByMember& held);

// As members tell each other.
[[nodiscard]] std::string to_text(const std::set<TaskId>& tasks);
[[nodiscard]] Result<std::set<TaskId>> tasks_of(std::string_view text);

}  // namespace dohle::connect
