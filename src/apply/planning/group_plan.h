// Plans the resets and deletions of groups that an Edit asks for.
#pragma once

#include "planning/planner.h"

namespace dohle::apply {

void plan_groups(Planner& planner);

}  // namespace dohle::apply
