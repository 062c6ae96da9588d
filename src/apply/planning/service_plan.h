// Plans the changes to the Schema Registry and to Connect.
#pragma once

#include "planning/planner.h"

namespace dohle::apply {

void plan_subjects(Planner& planner);
void plan_connectors(Planner& planner);

}  // namespace dohle::apply
