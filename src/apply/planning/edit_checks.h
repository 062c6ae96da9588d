// Rejects an Edit that creates something that exists, or changes something that does not.
#pragma once

#include "planning/planner.h"

namespace dohle::apply {

void check_edit(Planner& planner);

}  // namespace dohle::apply
